//! Tests for objects that the provider doesn't really delete. Destroying such a resource only
//! removes it from the state, so the predicted action is `Forget` rather than `Destroy`.
//!
//! In the fixtures, `#- path` starts a file. A state has one line per resource instance: its
//! address, followed by attributes written as `.NAME=VALUE` or `arn=VALUE`.

use gantrycd_plan::Action;
use gantrycd_support::fixture::{Fixture, check};
use indoc::formatdoc;

/// Checks the predicted action for the resource named `x` in `state`, once its block has been
/// deleted from the configuration.
#[track_caller]
fn assert_removal(state: &str, expected: Action) {
    let text = formatdoc! {"
        #- main.tf
        locals {{}}
        #- terraform.tfstate
        {state}
    "};
    let snapshot = Fixture::new(&text).snapshot();
    let stack = snapshot.stacks.plan_at(0);
    let mut instances = stack.rows.unpack_all().iter_enumerated();
    let (_, instance) = instances
        .find(|(id, _)| &*stack.address(*id).name == "x")
        .unwrap();
    assert_eq!(instance.change.action, expected, "{state}");
}

/// Stacks `a` and `b` both manage the service identity, and `c` has deleted its block. The fixture
/// marks no expected findings, so `check` asserts that there are none.
#[test]
fn google_service_identity_can_be_shared_and_removed_without_findings() {
    let stack = |name: &str, block: &str| {
        formatdoc! {"
            #- {name}/main.tf
            {block}
            #- {name}/terraform.tfstate
            google_project_service_identity.x .id=projects/shop-prod/services/pubsub.googleapis.com
        "}
    };
    let block = r#"resource "google_project_service_identity" "x" {}"#;
    check(
        &[
            stack("a", block),
            stack("b", block),
            stack("c", "locals {}"),
        ]
        .concat(),
    );
}

#[test]
fn object_that_the_provider_never_deletes_is_forgotten_instead_of_destroyed() {
    for (state, expected) in [
        // The provider never deletes an object of this type.
        (
            "google_identity_platform_config.x .id=projects/shop-prod/config",
            Action::Forget,
        ),
        // Only the built-in `_Default` and `_Required` log sinks and buckets survive.
        (
            "google_logging_project_sink.x .id=projects/shop-prod/sinks/_Default",
            Action::Forget,
        ),
        (
            "google_logging_project_sink.x .id=projects/shop-prod/sinks/audit",
            Action::Destroy,
        ),
        (
            "google_logging_folder_bucket_config.x \
             .id=folders/1/locations/global/buckets/_Required",
            Action::Forget,
        ),
        (
            "google_logging_project_bucket_config.x \
             .id=projects/shop-prod/locations/eu/buckets/my_Default",
            Action::Destroy,
        ),
        // These types are never deleted either.
        (
            "aws_servicequotas_service_quota.x \
             arn=arn:aws:servicequotas:eu-west-1:111122223333:vpc/L-1",
            Action::Forget,
        ),
        ("azurerm_role_management_policy.x", Action::Forget),
    ] {
        assert_removal(state, expected);
    }
}

/// A zone's own SOA and NS records, at its apex, can't be deleted. Each case is a record's name and
/// type, and the action with and without its zone in the state. Without the zone, we can't tell
/// whether an NS record is at the apex.
#[test]
fn apex_soa_and_ns_records_are_forgotten_but_other_records_are_destroyed() {
    // These return two state lines: the record, and its zone `example.com`.
    let google = |name: &str, record_type: &str| {
        let zone = "projects/shop-prod/managedZones/z";
        [
            format!("google_dns_record_set.x .id={zone}/rrsets/{name}./{record_type}\n"),
            format!("google_dns_managed_zone.z .id={zone} .dns_name=example.com."),
        ]
    };
    let aws = |name: &str, record_type: &str| {
        [
            format!("aws_route53_record.x .zone_id=Z1 .fqdn={name} .type={record_type}\n"),
            "data.aws_route53_zone.z .zone_id=Z1 .name=example.com".to_owned(),
        ]
    };
    for (name, record_type, with_zone, without_zone) in [
        ("example.com", "SOA", Action::Forget, Action::Forget),
        ("example.com", "NS", Action::Forget, Action::Unknown),
        ("dev.example.com", "NS", Action::Destroy, Action::Unknown),
        ("example.com", "A", Action::Destroy, Action::Destroy),
    ] {
        for [record, zone] in [google(name, record_type), aws(name, record_type)] {
            assert_removal(&format!("{record}{zone}"), with_zone);
            assert_removal(&record, without_zone);
        }
    }
}
