//! Tests for resources that are matched by something other than their ID, such as DNS records by
//! name and type, or Azure security rules by priority and direction.

use gantrycd_checks as checks;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const GROUP: &str = "/subscriptions/0a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6/resourceGroups/g";

const PROVIDERS: &str = indoc! {r#"
    provider "aws" { region = "eu-west-1" }
    provider "google" { project = "shop-4821" }
    provider "azurerm" { subscription_id = "0a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6" }
"#};

/// Returns the codes of the findings, or "" if there are none, when two applied stacks add the
/// resources `a` and `b`.
fn codes(a: &str, b: &str) -> String {
    let fixture = Fixture::new(&formatdoc! {"
        #- a/main.tf
        {PROVIDERS}{a}
        #- a/terraform.tfstate
        output.a
        #- b/main.tf
        {PROVIDERS}{b}
        #- b/terraform.tfstate
        output.b
    "});
    let findings = checks::run(&fixture.snapshot(), &Default::default());
    let mut codes = Vec::from_iter(findings.iter().map(|it| it.code));
    codes.dedup();
    codes.concat()
}

#[test]
fn only_a_cname_conflicts_with_other_record_types_of_the_same_name() {
    let records: [&dyn Fn(&str) -> String; 3] = [
        &|kind| {
            formatdoc! {r#"
                resource "aws_route53_record" "{kind}" {{
                  zone_id = "Z1"
                  name = "a.shop.example"
                  type = "{kind}"
                }}
            "#}
        },
        &|kind| {
            formatdoc! {r#"
                resource "google_dns_record_set" "{kind}" {{
                  managed_zone = "shop"
                  name = "a.shop.example."
                  type = "{kind}"
                }}
            "#}
        },
        &|kind| {
            let kind = kind.to_lowercase();
            formatdoc! {r#"
                resource "azurerm_dns_{kind}_record" "r" {{
                  zone_name = "shop.example"
                  resource_group_name = "g"
                  name = "a"
                }}
            "#}
        },
    ];
    for record in records {
        assert_eq!(
            codes(&record("CNAME"), &record("A")),
            "same-slot",
            "{}",
            record("A")
        );
        assert_eq!(codes(&record("TXT"), &record("A")), "");
        assert_eq!(codes(&(record("AAAA") + &record("A")), &record("TXT")), "");
    }
    let weighted =
        |name| records[0]("CNAME").replace("}\n", &format!("set_identifier = \"{name}\"\n}}\n"));
    assert_eq!(codes(&weighted("blue"), &weighted("green")), "");
}

#[test]
fn azure_rules_with_the_same_priority_conflict_only_in_the_same_direction() {
    let rule = |name, direction| {
        formatdoc! {r#"
            resource "azurerm_network_security_rule" "r" {{
              name = "{name}"
              priority = 100
              direction = "{direction}"
              resource_group_name = "g"
              network_security_group_name = "web"
            }}
        "#}
    };
    assert_eq!(
        codes(&rule("a", "Inbound"), &rule("b", "Inbound")),
        "same-slot"
    );
    assert_eq!(codes(&rule("a", "Inbound"), &rule("b", "Outbound")), "");
}

#[test]
fn private_endpoints_for_one_target_conflict_only_in_the_same_dns_zone() {
    let endpoint = |name, zone| {
        formatdoc! {r#"
            resource "azurerm_private_endpoint" "e" {{
              name                = "{name}"
              resource_group_name = "g"
              private_service_connection {{
                private_connection_resource_id = "{GROUP}/providers/Microsoft.KeyVault/vaults/v"
                subresource_names              = ["vault"]
              }}
              private_dns_zone_group {{
                private_dns_zone_ids = ["{GROUP}/providers/Microsoft.Network/privateDnsZones/{zone}"]
              }}
            }}"#}
    };
    assert_eq!(
        codes(&endpoint("a", "one"), &endpoint("b", "one")),
        "same-slot"
    );
    assert_eq!(codes(&endpoint("a", "one"), &endpoint("b", "two")), "");
}

/// GitHub redirects a repository's old name, and its node ID doesn't change.
#[test]
fn renamed_github_repository_is_a_note_if_used_by_name_and_silent_if_used_by_id() {
    let severities = |row: &str, block: &str| {
        let fixture = Fixture::new(&formatdoc! {r#"
            #- a/main.tf
            provider "github" {{ owner = "acme" }}
            resource "github_repository" "r" {{ name = "store" }}
            #- a/terraform.tfstate
            github_repository.r .name=shop .node_id=R_1 untaggable
            #- b/main.tf
            provider "github" {{ owner = "acme" }}
            {block}
            #- b/terraform.tfstate
            {row} untaggable
        "#});
        let findings = checks::run(&fixture.snapshot(), &Default::default());
        Vec::from_iter(findings.iter().map(|it| it.severity.as_str()))
    };
    let by_name = r#"resource "github_issue_label" "l" { repository = "shop" }"#;
    assert_eq!(
        severities("github_issue_label.l .repository=shop", by_name),
        ["information"]
    );
    let by_id = r#"resource "github_branch_protection" "p" { repository_id = "R_1" }"#;
    assert!(severities("github_branch_protection.p .repository_id=R_1", by_id).is_empty());
}
