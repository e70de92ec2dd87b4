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
fn a_provider_can_add_a_part_to_the_placement() {
    struct Clusters;
    impl ProviderBehavior for Clusters {
        fn placement_settings(&self) -> &'static [(PlacementPart, &'static str)] {
            &[(PlacementPart::Other("cluster"), "host")]
        }
    }
    let placement = Clusters.configured_placement(&|name| Value::text(name));
    assert_eq!(**placement.get("cluster".into()).unwrap(), *"host");
    assert_eq!(placement.get(PlacementPart::Account), None);
}
