//! Tests that cached state reveals when changing an argument other than the name forces
//! replacement. The cache stores digests of those arguments rather than their values.
//!
//! `Repository::new` commits each stack's `main.tf`, and `edit` replaces a string in a file.
//! `new_findings` runs `check --since=HEAD`, and `findings` runs `check` with the given options.
//! Both list `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::{NOTHING, Repository, Value, json};

/// The code of stack `network`: a subnet, and an unrelated instance whose arguments hold a
/// password.
const SUBNET: &str = indoc! {r#"
    variable "range" { default = "10.0.0.0/16" }
    resource "aws_subnet" "jobs" {
      cidr_block = cidrsubnet(var.range, 8, 1)
    }
    resource "aws_instance" "vault" {
      user_data = "export PASSWORD=hunter2"
    }
"#};
const INSTANCE: &str = indoc! {r#"
    resource "aws_instance" "job" {
      subnet_id = "subnet-0a0a0a0a"
    }
"#};
/// The finding for replacing the subnet while another stack's instance is in it.
const DESTROYS_PARENT: [&str; 1] = ["warning destroys-parent network"];

/// Commits stack `network` with a subnet, and stack `jobs` with an instance in that subnet, and
/// caches both states.
fn applied_repository() -> Repository {
    let repository = Repository::new(&[("network", SUBNET), ("jobs", INSTANCE)]);
    let arn = |end: &str| format!("arn:aws:ec2:eu-west-1:111122223333:{end}");
    let subnet = json!({ "arn": arn("subnet/subnet-0a0a0a0a"), "cidr_block": "10.0.1.0/24" });
    let vault = json!({
        "arn": arn("instance/i-0b0b0b0b"), "key_name": "hunter2", "user_data": "export PASSWORD=hunter2",
    });
    repository.import_state(
        "network",
        &[("aws_subnet.jobs", subnet), ("aws_instance.vault", vault)],
    );
    let job = json!({ "arn": arn("instance/i-0c0c0c0c"), "subnet_id": "subnet-0a0a0a0a" });
    repository.import_state("jobs", &[("aws_instance.job", job)]);
    repository
}

#[test]
fn cached_state_stores_digests_instead_of_the_values_of_arguments_that_force_replacement() {
    let stored = applied_repository().read(".gantrycd/state/network.json");
    // The digests are stored in the `arguments` field.
    assert!(stored.contains(r#""arguments":""#), "{stored}");
    for text in ["hunter2", "PASSWORD", "user_data"] {
        assert!(!stored.contains(text), "{stored}");
    }
}

#[test]
fn subnet_replacement_that_depends_on_a_variable_default_warns_only_with_the_since_flag() {
    // Edit the variable's default, or the expression that uses it. With `--since`, the old code
    // reproduces the CIDR block in the state, which confirms that the default is used.
    for (old, new) in [("10.0.0.0/16", "10.1.0.0/16"), ("8, 1)", "8, 2)")] {
        let repository = applied_repository();
        assert_eq!(repository.new_findings(), NOTHING);
        repository.edit("network/main.tf", old, new);
        assert_eq!(repository.new_findings(), DESTROYS_PARENT, "{new}");

        // Without a base to compare with, the pipeline might be overriding the default.
        let checked = repository.run("check");
        assert_eq!(checked.code, Some(0));
        assert!(
            checked
                .out
                .contains("Replacement can't be ruled out (`aws_subnet.jobs` in stack `network`)"),
            "{checked:?}"
        );
        // `explain` also says that the subnet may be replaced, and that its planned action is
        // unknown.
        let explained = json(&repository.run("explain network/aws_subnet.jobs --format=json"));
        let resource = &explained["resources"][0];
        assert_eq!(
            [&resource["not_compared"], &resource["planned"]["action"]],
            ["may-replace", "unknown"]
        );
    }
}

#[test]
fn baselined_subnet_replacement_stays_suppressed_when_the_cidr_block_changes_again() {
    let repository = applied_repository();
    repository.edit(
        "network/main.tf",
        "cidrsubnet(var.range, 8, 1)",
        "\"10.0.2.0/24\"",
    );
    assert_eq!(repository.findings(""), DESTROYS_PARENT);
    repository.run("check --write-baseline=baseline.json");
    repository.edit("network/main.tf", "10.0.2", "10.0.3");
    assert_eq!(repository.findings("--baseline=baseline.json"), NOTHING);
}

/// Edits a resource that another stack uses, asserts that `check --since` passes, and returns its
/// report. Stack `a` declares the resource with the arguments in `body`, and has `state` as its
/// cached attributes. Stack `b` refers to its ID. The edit replaces `old` with `new` in `a`.
fn check_edit_to_used_object(
    resource_type: &str,
    body: &str,
    state: Value,
    [old, new]: [&str; 2],
) -> String {
    let id = &state["id"];
    // Pick a consumer from the same cloud, which is either Azure or Google Cloud.
    let (consumer_type, argument) = match resource_type.split_once('_') {
        Some(("azurerm", _)) => ("azurerm_role_assignment", "scope"),
        _ => ("google_cloud_scheduler_job", "target"),
    };
    let repository = Repository::new(&[
        (
            "a",
            &formatdoc! {r#"
                resource "{resource_type}" "x" {{
                  {body}
                }}
            "#},
        ),
        (
            "b",
            &formatdoc! {r#"
                resource "{consumer_type}" "g" {{
                  {argument} = {id}
                }}
            "#},
        ),
    ]);
    repository.import_state(
        "b",
        &[(&format!("{consumer_type}.g"), json!({ argument: id }))],
    );
    repository.import_state("a", &[(&format!("{resource_type}.x"), state)]);
    repository.edit("a/main.tf", old, new);
    let checked = repository.run("check --since=HEAD");
    assert_eq!(checked.code, Some(0), "{checked:?}");
    checked.out
}

#[test]
fn edit_that_only_sometimes_forces_replacement_is_listed_as_not_checked() {
    let group = "/subscriptions/aaaaaaaa-2222-3333-4444-555555555555/resourceGroups/rg-shop";
    let in_group = |path| format!("{group}/providers/Microsoft.{path}/shop");
    // Each case is a resource type, its arguments, its attributes in the state, and an edit that
    // forces replacement only under conditions that the provider decides.
    for (resource_type, body, state, edit) in [
        // In the first two cases, only the capitalization of the name changes.
        (
            "azurerm_resource_group",
            r#"name = "rg-shop""#,
            json!({ "id": group, "name": "rg-shop" }),
            ["rg-shop", "RG-Shop"],
        ),
        (
            "google_bigquery_dataset",
            r#"dataset_id = "sales""#,
            json!({ "id": "projects/shop-prod/datasets/sales", "dataset_id": "sales" }),
            ["sales", "Sales"],
        ),
        // The other cases change the replication mode, the kind of account and the network plugin.
        (
            "google_secret_manager_secret",
            indoc! {r#"
                secret_id = "db"
                replication {
                  auto {}
                }"#},
            json!({ "id": "projects/shop-prod/secrets/db", "secret_id": "db" }),
            ["auto", "user_managed"],
        ),
        (
            "azurerm_cognitive_account",
            indoc! {r#"
                kind = "OpenAI"
                name = "shop"
                resource_group_name = "rg-shop""#},
            json!({ "id": in_group("CognitiveServices/accounts"), "kind": "OpenAI" }),
            ["OpenAI", "AIServices"],
        ),
        (
            "azurerm_kubernetes_cluster",
            indoc! {r#"
                network_profile { network_plugin = "kubenet" }
                name = "shop"
                resource_group_name = "rg-shop""#},
            json!({ "id": in_group("ContainerService/managedClusters"), "network_profile": [{ "network_plugin": "kubenet" }] }),
            ["kubenet", "azure"],
        ),
    ] {
        let report = check_edit_to_used_object(resource_type, body, state.clone(), edit);
        assert!(
            report.contains(&format!("stack `a` may replace `{resource_type}.x`")),
            "{report}"
        );
        assert!(report.contains("1 edit not checked"), "{report}");
        // By contrast, adding a description is known to be an update in place.
        let report = check_edit_to_used_object(
            resource_type,
            body,
            state,
            ["\"x\" {", "\"x\" {\ndescription = \"new\""],
        );
        assert!(
            report.contains(&format!("stack `a` updates `{resource_type}.x`")),
            "{report}"
        );
    }
}
