//! Tests for finding a resource type's provider, and for a provider configuration's placement: the
//! account, region or similar location where it puts its objects.

use gantrycd_identity::{Mode, PlacementPart, ProviderBehavior, ProviderRules, ResourceType};
use gantrycd_language::eval::Value;

#[test]
fn an_unknown_type_has_no_provider() {
    for name in ["awscc_s3_bucket", "random_id", ""] {
        let provider = ProviderRules::for_type(name);
        assert_eq!(provider.public_source(), None);
        assert_eq!(provider.behavior.lookup_argument(), None);
        assert!(
            ResourceType::find(name)
                .id_source(Mode::Managed)
                .attributes()
                .is_empty()
        );
    }
    assert_eq!(
        ProviderRules::for_type("cloudflare_record")
            .public_source()
            .unwrap(),
        "registry.terraform.io/cloudflare/cloudflare"
    );
}

#[test]
fn provider_can_define_a_custom_location_such_as_a_cluster() {
    struct Clusters;
    impl ProviderBehavior for Clusters {
        fn placement_settings(&self) -> &'static [(PlacementPart, &'static str)] {
            &[(PlacementPart::Other("cluster"), "host")]
        }
    }
    // Every provider argument evaluates to its own name here.
    let placement = Clusters.configured_placement(&|name| Value::text(name));
    assert_eq!(**placement.get("cluster".into()).unwrap(), *"host");
    assert_eq!(placement.get(PlacementPart::Account), None);
}
