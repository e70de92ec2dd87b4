//! Tests conflicts between resources that are matched by something other than their ID, such as DNS
//! records by name and type. `same-slot` is the finding for two stacks that compete for a name or
//! setting that can exist only once.
//!
//! In a fixture, `#- path` starts a file. A state lists one resource per line, with attributes as
//! `.NAME=VALUE`, and `untaggable` if it has no tag attributes.

use gantrycd_checks as checks;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const RESOURCE_GROUP: &str = "/subscriptions/0a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6/resourceGroups/g";

const PROVIDERS: &str = indoc! {r#"
    provider "aws" { region = "eu-west-1" }
    provider "google" { project = "shop-4821" }
    provider "azurerm" { subscription_id = "0a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6" }
"#};

/// Adds the blocks `a` and `b` to two stacks, and returns the code of the resulting findings, or
/// `""` if there are none. Each state contains only an output, which shows that the stack is
/// deployed but hasn't created these resources yet.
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
    // Each closure builds a record of the given type for `a.shop.example`, in one of the clouds.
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
        // Several such types can also share the name within one stack.
        assert_eq!(codes(&(record("AAAA") + &record("A")), &record("TXT")), "");
    }
    // Route 53 allows several records with the same name and type if their set identifiers differ.
    let route53_cname = records[0]("CNAME");
    let weighted =
        |name| route53_cname.replace("}\n", &format!("set_identifier = \"{name}\"\n}}\n"));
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
fn azure_private_endpoints_for_one_key_vault_conflict_only_in_the_same_dns_zone() {
    let endpoint = |name, zone| {
        formatdoc! {r#"
            resource "azurerm_private_endpoint" "e" {{
              name                = "{name}"
              resource_group_name = "g"
              private_service_connection {{
                private_connection_resource_id = "{RESOURCE_GROUP}/providers/Microsoft.KeyVault/vaults/v"
                subresource_names              = ["vault"]
              }}
              private_dns_zone_group {{
                private_dns_zone_ids = ["{RESOURCE_GROUP}/providers/Microsoft.Network/privateDnsZones/{zone}"]
              }}
            }}"#}
    };
    assert_eq!(
        codes(&endpoint("a", "one"), &endpoint("b", "one")),
        "same-slot"
    );
    assert_eq!(codes(&endpoint("a", "one"), &endpoint("b", "two")), "");
}

/// Stack `a` renames the repository `shop` to `store`. That only deserves a note, because GitHub
/// redirects the old name. The repository's node ID doesn't change at all.
#[test]
fn github_repository_rename_is_reported_only_if_another_stack_uses_the_old_name() {
    // Returns the findings' severities if stack `b` contains `block` and `state_line`.
    let severities = |state_line: &str, block: &str| {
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
            {state_line} untaggable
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
