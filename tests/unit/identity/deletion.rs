//! Tests for objects that the provider doesn't really delete. Destroying such a resource only
//! removes it from the state, so the predicted action is `Forget` rather than `Destroy`.

use gantrycd_plan::Action;
use gantrycd_support::fixture::{Fixture, check};
use indoc::formatdoc;

/// Checks the predicted action for the resource named `x` once its block has been deleted. `rows`
/// is the state, in the fixture format.
#[track_caller]
fn assert_removal(rows: &str, expected: Action) {
    let text = formatdoc! {"
        #- main.tf
        locals {{}}
        #- terraform.tfstate
        {rows}
    "};
    let snapshot = Fixture::new(&text).snapshot();
    let stack = snapshot.stacks.plan_at(0);
    let mut rows_of_stack = stack.rows.unpack_all().iter_enumerated();
    let (_, row) = rows_of_stack
        .find(|(id, _)| &*stack.address(*id).name == "x")
        .unwrap();
    assert_eq!(row.change.action, expected, "{rows}");
}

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
fn types_and_names_that_the_provider_does_not_delete_are_forgotten() {
    for (row, expected) in [
        (
            "google_identity_platform_config.x .id=projects/shop-prod/config",
            Action::Forget,
        ),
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
        (
            "aws_servicequotas_service_quota.x \
             arn=arn:aws:servicequotas:eu-west-1:111122223333:vpc/L-1",
            Action::Forget,
        ),
        ("azurerm_role_management_policy.x", Action::Forget),
    ] {
        assert_removal(row, expected);
    }
}

/// Each case is a record's name and type, and the action with and without its zone in the state.
/// Without the zone, we can't tell whether an NS record is at the apex.
#[test]
fn apex_soa_and_ns_records_are_forgotten_but_other_records_are_destroyed() {
    let google = |name: &str, kind: &str| {
        let zone = "projects/shop-prod/managedZones/z";
        [
            format!("google_dns_record_set.x .id={zone}/rrsets/{name}./{kind}\n"),
            format!("google_dns_managed_zone.z .id={zone} .dns_name=example.com."),
        ]
    };
    let aws = |name: &str, kind: &str| {
        [
            format!("aws_route53_record.x .zone_id=Z1 .fqdn={name} .type={kind}\n"),
            "data.aws_route53_zone.z .zone_id=Z1 .name=example.com".to_owned(),
        ]
    };
    for (name, kind, with_zone, without_zone) in [
        ("example.com", "SOA", Action::Forget, Action::Forget),
        ("example.com", "NS", Action::Forget, Action::Unknown),
        ("dev.example.com", "NS", Action::Destroy, Action::Unknown),
        ("example.com", "A", Action::Destroy, Action::Destroy),
    ] {
        for rows in [google(name, kind), aws(name, kind)] {
            assert_removal(&rows.concat(), with_zone);
            assert_removal(&rows[0], without_zone);
        }
    }
}
