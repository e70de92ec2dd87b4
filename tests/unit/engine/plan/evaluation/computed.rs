//! Tests that an argument set to `null` is treated as unset when evaluating attributes that the
//! provider computes.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Returns the finding codes when stack `a` has `configuration` and the state `own_row`, and stack
/// `b` has the state `other_row`. The two only conflict if the data source in `a` can be evaluated.
fn codes(configuration: &str, own_row: &str, other_row: &str) -> Vec<&'static str> {
    let snapshot = Fixture::new(&formatdoc! {r#"
        #- a/main.tf
        provider "aws" {{
          region = "eu-west-1"
          profile = null
          allowed_account_ids = ["111122223333"]
        }}
        {configuration}
        #- a/terraform.tfstate
        {own_row}
        #- b/terraform.tfstate
        {other_row}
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
    let zone = "data.aws_route53_zone.z arn=arn:aws:route53:::hostedzone/Z1 .id=Z1 .zone_id=Z1 \
                .name=example.com";
    let other =
        "aws_route53_record.r .zone_id=Z1 .name=www.example.com .fqdn=www.example.com .type=A";
    for (argument, expected) in [
        ("", &["same-slot"][..]),
        ("zone_id = null", &["same-slot"]),
        ("zone_id = false ? timestamp() : null", &["same-slot"]),
        (
            indoc! {r#"
                dynamic "filter" {
                  for_each = []
                  content {}
                }"#},
            &["same-slot"],
        ),
        ("zone_id = timestamp()", &[]),
    ] {
        let data = formatdoc! {r#"
            data "aws_route53_zone" "z" {{
              name = "example.com"
              {argument}
            }}
        "#};
        assert_eq!(codes(&(data + record), zone, other), expected, "{argument}");
    }
}

#[test]
fn aws_region_with_a_null_name_resolves_to_the_provider_region() {
    let bucket = r#"resource "aws_s3_bucket" "b" { bucket = "files-${data.aws_region.r.name}" }"#;
    let other = "aws_s3_bucket.b arn=arn:aws:s3:::files-eu-west-1";
    for (value, expected) in [("null", &["duplicate-identity"][..]), ("timestamp()", &[])] {
        let data = format!("data \"aws_region\" \"r\" {{ name = {value} }}\n");
        assert_eq!(
            codes(&(data + bucket), "aws_vpc.v", other),
            expected,
            "{value}"
        );
    }
}
