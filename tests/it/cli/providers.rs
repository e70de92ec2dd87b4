//! Tests how a resource's *identity*, the ID by which we match it across stacks, is read from state
//! when there is no usable ARN. That applies to Google Cloud, Azure and some AWS types. One source
//! is the `identity` object that Terraform and OpenTofu record in state. Secrets that sit next to
//! the ID must not be kept.
//!
//! A resource without an identity has a reason code instead. In those codes, `unanchored` means
//! that the ID doesn't identify a single object, and `foreign` that it belongs to another object.

use gantrycd_support::example::{self, Example};
use serde_json::Value;

use super::{json, run};

/// Exports `state`, and returns `ADDRESS ID` or `ADDRESS REASON` for each resource whose ID isn't
/// an ARN.
fn identities(state: &str) -> Vec<String> {
    let example = Example::empty();
    example.write("terraform.tfstate", state);
    let export = json(&run(example.root(), &["export", "--format", "json"]));
    let resources = export["stacks"][0]["resources"].as_array().unwrap().iter();
    let lines = resources.map(|resource| {
        let result = resource["cloud_identity_id"]
            .as_str()
            .or(resource["no_identity"]["reason"].as_str());
        format!(
            "{} {}",
            resource["address"].as_str().unwrap(),
            result.unwrap()
        )
    });
    lines.filter(|it| !it.contains(" arn:")).collect()
}

#[test]
fn aws_resources_without_an_arn_are_identified_by_the_identity_object_in_state() {
    let expected = [
        // Such an ID has the form `aws:ACCOUNT:REGION:KEY=VALUE&…`.
        "aws_network_acl_rule.all \
         aws:123456789012:eu-west-1:egress=false&network_acl_id=acl-14f510550a4d9aa12&protocol=-1&rule_number=7",
        "aws_route.out \
         aws:123456789012:eu-west-1:destination_cidr_block=0.0.0.0/0&route_table_id=rtb-79e6b2007825c8180",
        "aws_s3_bucket_notification.logs aws:123456789012:eu-west-1:bucket=acme-logs",
        "aws_s3_bucket_public_access_block.hidden unanchored-identity",
    ];
    assert_eq!(
        identities(include_str!(
            "../../data/cases/formats/opentofu-1.12/terraform.tfstate"
        )),
        expected
    );
    assert_eq!(
        identities(include_str!(
            "../../data/cases/formats/opentofu-1.12/show.json"
        )),
        expected
    );
    // Version 5 of the AWS provider doesn't record the `identity` object.
    assert_eq!(
        identities(include_str!(
            "../../data/cases/formats/opentofu-1.12/provider-5.tfstate"
        )),
        ["aws_s3_bucket_notification.logs no-recorded-identity"]
    );
}

/// Returns a state file with one instance of `resource_type`, named `x`.
fn state(resource_type: &str, instance: &Value) -> String {
    let (provider, _) = resource_type.split_once('_').unwrap();
    let provider = format!(r#"provider["registry.opentofu.org/hashicorp/{provider}"]"#);
    let resource = json!({
        "mode": "managed", "type": resource_type, "name": "x", "provider": provider,
        "instances": [instance],
    });
    json!({ "version": 4, "resources": [resource] }).to_string()
}

#[test]
fn explain_says_why_a_resource_has_no_identity() {
    let example = Example::empty();
    // Sets our identity label, where `null` opts out. `terraform_labels` includes the provider's
    // default labels.
    let labels = |value| json!({ "terraform_labels": { "gantrycd_resource-identity": value } });
    // Each case is a resource type, its attributes, the reason code, and the name of the rule that
    // `explain` prints after "decided by". A type that ends in `_x` is made up, and stands for any
    // type of its provider.
    #[rustfmt::skip]
    let cases = [
        ("azapi_x", json!({}), "unsupported-provider", "provider"),
        // The label opts out. Any other value in the default labels would give every resource the
        // same ID.
        ("google_x", labels("null"), "opted-out-by-tag", "opt-out-tag"),
        ("google_x", labels("x"), "identity-in-default-tags", "default-tags-id"),
        ("azurerm_x", json!({ "tags": { "gantrycd:resource-identity-realm": "" } }), "malformed-realm", "realm"),
        // A route has no ARN, so it needs an `identity` object, and one with a region.
        ("aws_route", json!({}), "no-recorded-identity", "terraform-identity"),
        ("aws_route", json!({ "region": null }), "unanchored-identity", "terraform-identity"),
        // The `arn` of an event target is that of the object it invokes.
        ("aws_cloudwatch_event_target", json!({}), "foreign-arn", "foreign-arn"),
        ("aws_glue_connection", json!({ "arn": "arn:aws:s3:::x" }), "other-catalog", "other-catalog"),
        ("aws_acmpca_policy", json!({}), "no-arn", "arn-attribute"),
        ("aws_x", json!({ "arn": "x" }), "unanchored-arn", "arn"),
        ("aws_sqs_queue_policy", json!({}), "no-id", "queue-url"),
        ("azurerm_x", json!({ "id": "x" }), "unanchored-id", "id"),
        ("google_bigquery_job", json!({}), "foreign-id", "foreign-id"),
        // This link points at an emulator.
        ("google_x", json!({ "self_link": "http://localhost/x" }), "other-universe", "other-universe"),
    ];
    for (resource_type, values, reason, rule) in cases {
        // Only this case has Terraform's `identity` object, and its region is null.
        let identity = (reason == "unanchored-identity").then_some(&values);
        let instance = json!({ "attributes": values, "identity": identity });
        example.write("terraform.tfstate", state(resource_type, &instance));
        let text = run(example.root(), &["explain", &format!("{resource_type}.x")]).out;
        assert!(text.contains(&format!("decided by     {rule}\n")), "{text}");
        let json = run(
            example.root(),
            &["explain", &format!("{resource_type}.x"), "--format", "json"],
        )
        .out;
        assert!(json.contains(&format!("\"{reason}\"")), "{json}");
        // Google Cloud calls them labels, so its explanations shouldn't speak of tags.
        let mentions_tags = text.contains(" tag") || text.contains("_tags");
        assert!(
            !(resource_type.starts_with("google") && mentions_tags),
            "{text}"
        );
    }
}

#[test]
fn explain_finds_an_azure_id_with_the_capitalization_used_by_the_portal() {
    // We store this ID from `tests/example` in lowercase, so the lookup has to ignore case.
    let id = "/subscriptions/11111111-2222-3333-4444-555555555555/resourceGroups/RG-Office";
    let text = run(&example::original(), &["explain", id]).out;
    assert!(
        text.contains("`azurerm_resource_group.office` in stack `other-clouds/azure`  manages it"),
        "{text}"
    );
}

#[test]
fn sensitive_and_unneeded_values_are_dropped_when_reading_state() {
    let secret = "not-a-real-secret";
    // Our identity tag is spelled with `_` as a Google Cloud label, and with `:` elsewhere.
    let label = json!({ "gantrycd_resource-identity": secret });
    let tag = json!({ "gantrycd:resource-identity": secret });
    // Each case is a resource type, its attributes, and the attribute marked as sensitive, if any.
    // The secret is also in every instance's `identity` object. It must never be kept: where an
    // attribute is marked, because it is sensitive, and otherwise because this type doesn't take
    // its identity from that place.
    for (resource_type, attributes, sensitive) in [
        ("random_string", json!({ "id": secret }), ""),
        (
            "aws_iam_access_key",
            json!({ "id": secret, "secret_id": secret, "tags": label }),
            "",
        ),
        ("aws_route", json!({ "id": secret }), ""),
        ("aws_nat_gateway", json!({}), "id"),
        ("google_project_iam_member", json!({ "id": secret }), ""),
        (
            "google_x",
            json!({ "labels": label, "user_labels": label }),
            "",
        ),
        (
            "google_x",
            json!({ "terraform_labels": tag, "effective_labels": label }),
            "",
        ),
        (
            "google_x",
            json!({ "terraform_labels": label }),
            "terraform_labels",
        ),
        (
            "azurerm_x",
            json!({ "tags": tag, "self_link": secret }),
            "tags",
        ),
        ("azurerm_x", json!({ "id": secret }), "id"),
    ] {
        let instance = json!({
            "attributes": attributes, "identity": { "id": secret },
            "sensitive_attributes": [[{ "type": "get_attr", "value": sensitive }]],
        });
        let read =
            gantrycd_inputs::state::read(state(resource_type, &instance).as_bytes()).unwrap();
        // `rows` has one entry per resource instance, whose debug output shows everything that was
        // kept.
        assert!(
            !format!("{:?}", read.rows.unpack_all()[0]).contains(secret),
            "{read:?}"
        );
    }
}
