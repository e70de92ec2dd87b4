//! Tests for finding a resource type's provider, and for a provider configuration's placement: the
//! account, region or similar location where it puts its objects.

use gantrycd_identity::{Mode, PlacementPart, ProviderBehavior, ProviderRules, ResourceType};
use gantrycd_language::eval::Value;

/// A supported provider has a registry source, an argument with which its data sources look up an
/// ID (`arn` for AWS), and attributes that hold each type's ID.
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
fn provider_with_a_cluster_setting_yields_a_placement_with_a_cluster_and_no_account() {
    // An imaginary provider whose `host` argument says which cluster its objects are in.
    struct Clusters;
    impl ProviderBehavior for Clusters {
        fn placement_settings(&self) -> &'static [(PlacementPart, &'static str)] {
            &[(PlacementPart::Other("cluster"), "host")]
        }
    }
    // The closure stands in for the provider block, and sets `host` to the string "host".
    let placement = Clusters.configured_placement(&|name| Value::text(name));
    assert_eq!(**placement.get("cluster".into()).unwrap(), *"host");
    assert_eq!(placement.get(PlacementPart::Account), None);
}
