//! Tests that setting a data source's argument to `null` is the same as omitting it, so that the
//! data source's attributes can still be evaluated.
//!
//! Each test uses such an attribute in a new resource in stack `a`, which then conflicts with stack
//! `b`. No finding means that the attribute is unknown. In a fixture, `#- path` starts a file, and
//! each line of a state is a resource address followed by its attributes.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Returns the codes of the findings, given the configuration and state of `a` and the state of
/// `b`.
fn finding_codes(configuration: &str, state_of_a: &str, state_of_b: &str) -> Vec<&'static str> {
    let snapshot = Fixture::new(&formatdoc! {r#"
        #- a/main.tf
        provider "aws" {{
          region = "eu-west-1"
          profile = null
          allowed_account_ids = ["111122223333"]
        }}
        {configuration}
        #- a/terraform.tfstate
        {state_of_a}
        #- b/terraform.tfstate
        {state_of_b}
    "#})
    .snapshot();
    let findings = gantrycd_checks::run(&snapshot, &Default::default());
    let mut codes = Vec::from_iter(findings.iter().map(|it| it.code));
    codes.dedup();
    codes
}

#[test]
fn null_data_source_argument_is_treated_as_unset() {
    let record = indoc! {r#"
        resource "aws_route53_record" "r" {
          zone_id = data.aws_route53_zone.z.zone_id
          name = "www.example.com"
          type = "A"
        }"#};
    let state_of_a = "data.aws_route53_zone.z arn=arn:aws:route53:::hostedzone/Z1 \
                      .id=Z1 .zone_id=Z1 .name=example.com";
    let state_of_b =
        "aws_route53_record.r .zone_id=Z1 .name=www.example.com .fqdn=www.example.com .type=A";
    // `same-slot` reports that both stacks manage the same DNS record.
    for (argument, expected) in [
        ("", &["same-slot"][..]),
        ("zone_id = null", &["same-slot"]),
        ("zone_id = false ? timestamp() : null", &["same-slot"]),
        // A dynamic block without elements is unset too.
        (
            indoc! {r#"
                dynamic "filter" {
                  for_each = []
                  content {}
                }"#},
            &["same-slot"],
        ),
        // An unknown argument may select a different zone from the one in the state.
        ("zone_id = timestamp()", &[]),
    ] {
        let data = formatdoc! {r#"
            data "aws_route53_zone" "z" {{
              name = "example.com"
              {argument}
            }}
        "#};
        assert_eq!(
            finding_codes(&(data + record), state_of_a, state_of_b),
            expected,
            "{argument}"
        );
    }
}

#[test]
fn aws_region_with_a_null_name_resolves_to_the_provider_region() {
    let unrelated_state = "aws_vpc.v";
    let bucket = r#"resource "aws_s3_bucket" "b" { bucket = "files-${data.aws_region.r.name}" }"#;
    let state_of_b = "aws_s3_bucket.b arn=arn:aws:s3:::files-eu-west-1";
    // `timestamp()` is unknown, so it could name any region.
    for (value, expected) in [("null", &["duplicate-identity"][..]), ("timestamp()", &[])] {
        let data = format!("data \"aws_region\" \"r\" {{ name = {value} }}\n");
        assert_eq!(
            finding_codes(&(data + bucket), unrelated_state, state_of_b),
            expected,
            "{value}"
        );
    }
}
