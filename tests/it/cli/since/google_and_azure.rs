//! Tests for dependencies and conflicts that are specific to Google Cloud and Azure, most of which
//! `check --since` finds without state.
//!
//! The `same-slot` check reports two resources that claim something only one can have, such as a
//! queue name in a namespace or a subnet's route table. We call that a *slot*. `exclusive-list`
//! reports a resource that would remove the list entries which others add. Exit code 1 means that
//! the check found a conflict.

use indoc::{formatdoc, indoc};

use super::*;

const GOOGLE: &str = r#"provider "google" { project = "acme-prod" }"#;

const AZURE: &str = indoc! {r#"
    provider "azurerm" {
      subscription_id = "0a1b2c3d-0000-4000-8000-0a1b2c3d4e5f"
      features {}
    }
"#};

/// The part of a managed identity's Azure ID between its resource group and its name.
const IDENTITIES: &str = "providers/Microsoft.ManagedIdentity/userAssignedIdentities";

/// Returns a repository with the stacks `a` and `b`, which both configure `provider`.
fn with_provider(provider: &str, [a, b]: [&str; 2]) -> Repository {
    let repository = Repository::new(&[("a", a), ("b", b)]);
    repository.write("a/provider.tf", provider);
    repository.write("b/provider.tf", provider);
    repository.commit();
    repository
}

#[test]
fn deleted_secret_warns_only_if_a_cloud_run_service_mounts_it() {
    let secret = r#"resource "google_secret_manager_secret" "db" { secret_id = "orders-db-url" }"#;
    let service = indoc! {r#"
        resource "google_cloud_run_v2_service" "api" {
          name     = "api"
          location = "us-central1"
          template {
            volumes {
              secret { secret = "orders-db-url" }
            }
          }
        }
    "#};
    for (name, expected) in [
        ("orders-db-url", &["warning breaks-reader a"][..]),
        ("billing-db-url", &[]),
    ] {
        let repository = with_provider(GOOGLE, [secret, &service.replace("orders-db-url", name)]);
        repository.write("a/main.tf", "");
        assert_eq!(repository.new_findings(), expected);
    }
}

#[test]
fn iam_member_conflicts_with_a_binding_that_omits_its_service_account() {
    let binding = indoc! {r#"
        resource "google_project_iam_binding" "sql" {
          project = "acme-prod"
          role    = "roles/cloudsql.client"
          members = ["serviceAccount:LISTED@acme-prod.iam.gserviceaccount.com"]
        }
    "#};
    let grant = indoc! {r#"
        resource "google_service_account" "worker" { account_id = "worker" }
        resource "google_project_iam_member" "sql" {
          project = "acme-prod"
          role    = "roles/cloudsql.client"
          member  = MEMBER
        }
    "#};
    // These expressions replace `MEMBER`. Both can be predicted from `account_id`, before the
    // service account exists.
    for member in [
        "google_service_account.worker.member",
        r#""serviceAccount:${google_service_account.worker.email}""#,
    ] {
        // `listed` replaces `LISTED`. A binding removes every member that it doesn't list.
        for (listed, exit_code) in [("backup", 1), ("worker", 0)] {
            let repository = with_provider(GOOGLE, [&binding.replace("LISTED", listed), ""]);
            repository.write("b/main.tf", grant.replace("MEMBER", member));
            let report = repository.run("check --since=HEAD --only=exclusive-list");
            assert_eq!(report.code, Some(exit_code), "{report:?}");
        }
    }
}

#[test]
fn renaming_one_of_two_duplicate_service_accounts_is_only_a_note() {
    let accounts = indoc! {r#"
        resource "google_service_account" "first" { account_id = "deployer" }
        resource "google_service_account" "second" { account_id = "deployer" }
        output "id" { value = google_service_account.second.email }
    "#};
    let grant = indoc! {r#"
        resource "google_project_iam_member" "deploy" {
          project = "acme-prod"
          role    = "roles/run.admin"
          member  = "serviceAccount:${data.terraform_remote_state.other.outputs.id}"
        }
    "#};
    let consumer = remote_state("a") + grant;
    let repository = with_provider(r#"provider "google" {}"#, [accounts, &consumer]);
    // Change the `account_id` of `second` to `releaser`. Only one of the two can have been created,
    // so this resolves a duplicate rather than breaking stack `b`, which reads the output.
    let second = r#""second" { account_id = "#;
    repository.edit(
        "a/main.tf",
        &format!("{second}\"deployer"),
        &format!("{second}\"releaser"),
    );
    let findings = repository.new_findings();
    assert_contains_but_not(
        &findings.join("\n"),
        "information duplicate-in-stack",
        "warning",
    );
}

/// The arguments of a firewall rule collection, whose priority has to be unique.
const RULE_COLLECTION_ARGUMENTS: &str = r#"
  resource_group_name = "hub"
  azure_firewall_name = "egress"
  priority            = KEY
"#;

/// Resources that occupy a slot. Each entry is a resource type, its arguments, and the type of the
/// data source that looks up its parent, if any. [`declare_slots`] replaces `PARENT` with the
/// parent's ID, and `KEY` with the value that decides whether two resources collide.
const SLOTS: &[(&str, &str, &str)] = &[
    (
        "azurerm_firewall_application_rule_collection",
        RULE_COLLECTION_ARGUMENTS,
        "",
    ),
    (
        "azurerm_firewall_nat_rule_collection",
        RULE_COLLECTION_ARGUMENTS,
        "",
    ),
    (
        "azurerm_firewall_network_rule_collection",
        RULE_COLLECTION_ARGUMENTS,
        "",
    ),
    (
        "azurerm_firewall_policy_rule_collection_group",
        "firewall_policy_id = PARENT",
        "azurerm_firewall_policy",
    ),
    (
        "azurerm_mssql_database",
        "server_id = PARENT",
        "azurerm_mssql_server",
    ),
    (
        "azurerm_mssql_firewall_rule",
        "server_id = PARENT",
        "azurerm_mssql_server",
    ),
    (
        "azurerm_postgresql_flexible_server_firewall_rule",
        "server_id = PARENT",
        "azurerm_postgresql_flexible_server",
    ),
    (
        "azurerm_servicebus_namespace_authorization_rule",
        "namespace_id = PARENT",
        "azurerm_servicebus_namespace",
    ),
    (
        "azurerm_servicebus_queue",
        "namespace_id = PARENT",
        "azurerm_servicebus_namespace",
    ),
    (
        "azurerm_servicebus_queue_authorization_rule",
        "queue_id = PARENT",
        "azurerm_servicebus_queue",
    ),
    (
        "azurerm_servicebus_subscription_rule",
        "subscription_id = PARENT",
        "azurerm_servicebus_subscription",
    ),
    (
        "azurerm_servicebus_topic",
        "namespace_id = PARENT",
        "azurerm_servicebus_namespace",
    ),
    (
        "azurerm_servicebus_topic_authorization_rule",
        "topic_id = PARENT",
        "azurerm_servicebus_topic",
    ),
    (
        "azurerm_storage_account_network_rules",
        "storage_account_id = PARENT",
        "azurerm_storage_account",
    ),
    (
        "azurerm_storage_management_policy",
        "storage_account_id = PARENT",
        "azurerm_storage_account",
    ),
    (
        "azurerm_subnet_network_security_group_association",
        "subnet_id = PARENT",
        "azurerm_subnet",
    ),
    (
        "azurerm_subnet_route_table_association",
        "subnet_id = PARENT",
        "azurerm_subnet",
    ),
    (
        "google_logging_folder_sink",
        r#"folder = "folders/KEY""#,
        "",
    ),
    ("google_logging_organization_sink", r#"org_id = "KEY""#, ""),
];

/// Declares every resource in [`SLOTS`], each with a parent of its own. `key` is part of the
/// parent's name, or is the priority of a rule collection, so only equal keys collide.
fn declare_slots(key: &str) -> String {
    let mut code = String::new();
    for (resource_type, arguments, parent) in SLOTS {
        let arguments = arguments.replace("PARENT", &format!("data.{parent}.{resource_type}.id"));
        code += &formatdoc! {r#"
            resource "{resource_type}" "this" {{
              name = "shop"
              {arguments}
            }}
        "#};
        if !parent.is_empty() {
            code += &formatdoc! {r#"
                data "{parent}" "{resource_type}" {{
                  name = "shopKEY"
                  resource_group_name = "hub"
                }}
            "#};
        }
    }
    code.replace("KEY", key)
}

#[test]
fn child_resources_with_the_same_name_collide_only_under_the_same_parent_resource() {
    let repository = with_provider(&format!("{GOOGLE}\n{AZURE}"), [&declare_slots("100"), ""]);
    repository.write("b/main.tf", declare_slots("200"));
    assert_eq!(repository.findings("--only=same-slot"), NOTHING);

    repository.write("b/main.tf", declare_slots("100"));
    let report = json(&repository.run("check --since=HEAD --format=json --only=same-slot"));
    let findings = report["findings"].as_array().unwrap();
    for (resource_type, ..) in SLOTS {
        let address = format!("{resource_type}.this");
        assert!(
            findings.iter().any(|it| it["address"] == address),
            "{address}"
        );
    }
}

#[test]
fn adding_a_subscription_to_a_management_group_conflicts_if_the_groups_own_list_omits_it() {
    let group = indoc! {r#"
        resource "azurerm_management_group" "shop" {
          name             = "shop"
          subscription_ids = ["LISTED"]
        }
    "#};
    let association = indoc! {r#"
        resource "azurerm_management_group_subscription_association" "web" {
          management_group_id = "/providers/Microsoft.Management/managementGroups/shop"
          subscription_id     = "/subscriptions/0a1b2c3d-0000-4000-8000-000000000002"
        }
    "#};
    // The association is for the subscription that ends in 2, so the group has to list that one.
    for (last_digit, exit_code) in [(1, 1), (2, 0)] {
        let listed = format!("0a1b2c3d-0000-4000-8000-00000000000{last_digit}");
        let repository = with_provider(AZURE, [&group.replace("LISTED", &listed), ""]);
        repository.write("b/main.tf", association);
        let report = repository.run("check --since=HEAD --only=exclusive-list");
        assert_eq!(report.code, Some(exit_code), "{report:?}");
    }
}

#[test]
fn two_assignments_of_a_role_to_the_same_managed_identity_collide() {
    let scope = "/subscriptions/0a1b2c3d-0000-4000-8000-0a1b2c3d4e5f";
    let principal_id = |last_digit: u8| format!("0a1b2c3d-0000-4000-8000-00000000000{last_digit}");
    let assign = |principal: &str| {
        formatdoc! {r#"
            resource "azurerm_role_assignment" "reader" {{
              scope                = "{scope}"
              role_definition_name = "Reader"
              principal_id         = {principal}
            }}
        "#}
    };
    let lookup = indoc! {r#"
        data "azurerm_user_assigned_identity" "app" {
          name                = "orders"
          resource_group_name = "identities"
        }
    "#};
    // Stack `a` assigns the role to the principal that ends in 1. Only the state of `b` shows
    // whether its lookup finds the same one.
    for (last_digit, exit_code) in [(1, 1), (2, 0)] {
        let repository = with_provider(AZURE, [&assign(&format!("{:?}", principal_id(1))), lookup]);
        let identity = json!({
            "id": format!("{scope}/resourceGroups/identities/{IDENTITIES}/orders"),
            "name": "orders",
            "principal_id": principal_id(last_digit),
        });
        repository.import_state(
            "b",
            &[("data.azurerm_user_assigned_identity.app", identity)],
        );
        let assignment = assign("data.azurerm_user_assigned_identity.app.principal_id");
        repository.write("b/roles.tf", assignment);
        let report = repository.run("check --since=HEAD --only=same-slot");
        assert_eq!(report.code, Some(exit_code), "{report:?}");
    }
}
