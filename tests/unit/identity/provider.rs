//! Tests for finding a resource type's provider, and for a provider configuration's placement: the
//! account, region or similar location where it puts its objects.

use gantrycd_identity::{Mode, PlacementPart, ProviderBehavior, ProviderRules, ResourceType};
use gantrycd_language::eval::Value;

#[test]
fn type_of_an_unsupported_provider_has_no_registry_source_or_id_attributes() {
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
    // For comparison, a supported provider is found by the type's prefix.
    assert_eq!(
        ProviderRules::for_type("cloudflare_record")
            .public_source()
            .unwrap(),
        "registry.terraform.io/cloudflare/cloudflare"
    );
}

#[test]
fn provider_can_define_a_custom_location_such_as_a_cluster() {
    // An imaginary provider whose `host` argument says which cluster its objects are in.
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
