//! Tests that losing data fails `check --since`, and that an `allow` comment accepts the loss for
//! one change only.
//!
//! Findings are listed as `SEVERITY CODE STACK`. Stacks have no state unless a test imports one.

use indoc::{formatdoc, indoc};

use super::unchecked_edits::list_unchecked;
use super::*;

const ALLOW: &str = "# gantrycd-ls: allow data-loss a/aws_dynamodb_table.fares hash_key";
pub(super) const LOSS: [&str; 1] = ["warning data-loss a"];
pub(super) const TABLE: &str = indoc! {r#"
    resource "aws_dynamodb_table" "fares" {
      name     = "fares"
      hash_key = "id"
    }
"#};
pub(super) const TABLE_LOOKUP: &str =
    "data \"aws_dynamodb_table\" \"fares\" { name = \"fares\" }\n";
const MACHINE: &str = "resource \"aws_instance\" \"web\" { ami = \"ami-01\" }\n";
const TABLE_ARN: &str = "arn:aws:dynamodb:eu-west-1:111122223333:table/fares";

pub(super) fn table_attributes(hash_key: &str) -> Value {
    json!({ "arn": TABLE_ARN, "name": "fares", "hash_key": hash_key })
}

/// Commits `code` as stack `a`, whose state contains the table.
pub(super) fn with_applied_table(code: &str) -> Repository {
    let repository = Repository::new(&[("a", code)]);
    repository.import_state("a", &[("aws_dynamodb_table.fares", table_attributes("id"))]);
    repository
}

/// Checks the last commit as an apply job would, with a plan that replaces or deletes the table.
pub(super) fn check_before_apply(repository: &Repository, actions: &[&str]) -> Vec<String> {
    let after = actions.contains(&"create").then(|| table_attributes("day"));
    let paths = Vec::from_iter(after.iter().map(|_| ["hash_key"]));
    let change = json!({ "actions": actions, "after": after, "replace_paths": paths });
    check_plan(repository, json!({ "change": change }))
}

/// Like [`check_before_apply`], given the fields that describe the table's change in the plan.
pub(super) fn check_plan(repository: &Repository, mut change: Value) -> Vec<String> {
    let provider = "registry.terraform.io/hashicorp/aws";
    let mut prior = json!({
        "address": "aws_dynamodb_table.fares", "mode": "managed", "type": "aws_dynamodb_table",
        "name": "fares", "provider_name": provider,
    });
    (change.as_object_mut().unwrap()).extend(prior.as_object().unwrap().clone());
    prior["values"] = table_attributes("id");
    change["change"]["before"] = table_attributes("id");
    let plan = json!({
        "format_version": "1.2", "planned_values": {}, "resource_changes": [change],
        "prior_state": { "values": { "root_module": { "resources": [prior] } } },
    });
    let outside = Example::empty();
    outside.write("plan.json", plan.to_string());
    let file = outside.path("plan.json");
    repository.findings(&format!(
        "--since=HEAD^ --before-apply --plan=a={}",
        file.display()
    ))
}

#[test]
fn replacing_a_table_fails_the_check_but_replacing_a_machine_does_not() {
    for (code, old, new, finding, exit_code) in [
        (TABLE, "\"id\"", "\"day\"", "warning data-loss a", 1),
        (MACHINE, "ami-01", "ami-02", "information data-loss a", 0),
    ] {
        let repository = Repository::new(&[("a", code)]);
        repository.edit("a/main.tf", old, new);
        assert_eq!(repository.findings("--since=HEAD"), [finding]);
        assert_eq!(repository.run("check --since=HEAD").code, Some(exit_code));
    }
}

#[test]
fn configured_severity_turns_a_loss_back_into_a_note() {
    let repository = with_applied_table(TABLE);
    repository.write("a/main.tf", "");
    assert_eq!(repository.findings(""), LOSS);
    repository.write("gantrycd.hcl", "checks { data-loss = \"information\" }\n");
    assert_eq!(repository.run("check").code, Some(0));
}

#[test]
fn configured_severity_also_applies_to_a_minor_loss() {
    let repository = Repository::new(&[("a", MACHINE)]);
    repository.write("a/main.tf", "\n");
    assert_eq!(
        repository.findings("--since=HEAD"),
        ["information data-loss a"]
    );
    repository.write("gantrycd.hcl", "checks { data-loss = \"warning\" }\n");
    assert_eq!(repository.findings("--since=HEAD"), LOSS);
}

#[test]
fn every_format_with_messages_says_how_to_accept_a_loss() {
    for new in ["", &TABLE.replace("\"id\"", "\"day\"")] {
        let repository = with_applied_table(TABLE);
        repository.write("a/main.tf", new);
        for format in [
            "text", "json", "sarif", "github", "gitlab", "markdown", "junit",
        ] {
            let report = repository
                .run(&format!("check --since=HEAD --format={format}"))
                .out;
            assert!(report.contains("allow data-loss"), "{format}: {report}");
        }
    }
}

#[test]
fn accepted_loss_still_passes_when_it_is_applied_two_commits_later() {
    // Each case is the new `main.tf`, or `None` to delete the file, and the plan's actions.
    let new_key = TABLE.replace("\"id\"", "\"day\"");
    let switched_off = TABLE.replace("  name ", "  count = 0\n  name ");
    for (new, actions) in [
        (Some(&*new_key), &["delete", "create"][..]),
        (Some(&switched_off), &["delete"]),
        (Some("\n"), &["delete"]),
        (None, &["delete"]),
    ] {
        let repository = with_applied_table(TABLE);
        match new {
            Some(code) => repository.write("a/main.tf", code),
            None => repository.remove("a/main.tf"),
        }
        assert_eq!(repository.findings("--since=HEAD"), LOSS);
        repository.accept_in_editor(new.map_or("a/setup.tf", |_| "a/main.tf"));
        assert_eq!(repository.findings("--since=HEAD"), NOTHING, "{new:?}");
        repository.commit();
        assert_eq!(check_before_apply(&repository, actions), NOTHING, "{new:?}");
        // The later commits edit another file of the repository, and then the same stack.
        for file in ["README.md", "a/other.tf"] {
            repository.write(file, "locals {\n  other = 1\n}\n");
            repository.commit();
            assert_eq!(check_before_apply(&repository, actions), NOTHING, "{new:?}");
        }
        assert_eq!(repository.findings(""), NOTHING, "{new:?}");
    }
}

#[test]
fn comment_from_an_earlier_change_does_not_accept_a_new_loss() {
    for code in [
        format!("{ALLOW}\n{TABLE}"),
        TABLE.replace("  hash_key", &format!("  {ALLOW}\n  hash_key")),
        TABLE.replace("\"id\"", &format!("\"id\" {ALLOW}")),
    ] {
        let repository = with_applied_table(&code);
        repository.edit("a/main.tf", "\"id\"", "\"day\"");
        assert_eq!(repository.findings("--since=HEAD"), LOSS, "{code}");
        let report = repository.run("check --since=HEAD").out;
        assert!(report.contains("earlier loss"), "{report}");
        assert_eq!(TestEditor::start(repository.root()).all_problems().len(), 1);

        // Moving the block to another file doesn't renew its comment, and neither does a plan.
        repository.rename("a/main.tf", "a/tables.tf");
        repository.commit();
        assert_eq!(
            check_before_apply(&repository, &["delete", "create"]),
            LOSS,
            "{code}"
        );

        repository.edit("a/tables.tf", ALLOW, &format!("{ALLOW} -- a new key"));
        assert_eq!(repository.findings("--since=HEAD^"), NOTHING, "{code}");
    }
}

#[test]
fn old_comment_on_a_module_call_does_not_accept_a_new_move_into_it() {
    let call = indoc! {r#"
        # gantrycd-ls: allow unfinished-move a/aws_s3_bucket.logs delete
        module "m" {
          source = "../m"
        }
    "#};
    let repository = Repository::new(&[("a", BUCKET), ("b", call)]);
    repository.write("m/main.tf", TOPIC);
    repository.commit();
    repository.write("a/main.tf", "");
    repository.write("m/bucket.tf", BUCKET);
    assert_eq!(repository.run("check --since=HEAD").code, Some(1));
    repository.edit("b/main.tf", "delete", "delete -- start empty");
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn accepting_a_new_output_value_also_covers_the_downstream_apply() {
    let downstream = indoc! {r#"
        data "terraform_remote_state" "a" {
          backend = "s3"
          config  = { bucket = "states", key = "a", region = "eu-west-1" }
        }
        resource "aws_dynamodb_table" "fares" {
          name     = data.terraform_remote_state.a.outputs.table
          hash_key = "id"
        }
    "#};
    let output = "output \"table\" { value = \"fares\" }\n";
    let repository = Repository::new(&[("a", output), ("b", downstream)]);
    repository.edit("a/main.tf", "fares", "trips");
    assert_eq!(repository.run("check --since=HEAD").code, Some(1));
    repository.accept_from_report();
    assert_eq!(repository.findings("--since=HEAD"), NOTHING);

    // Stack `a` is applied first, which leaves the loss to stack `b`.
    repository.commit();
    repository.import_state("a", &[("output.table", json!("trips"))]);
    repository.import_state("b", &[("aws_dynamodb_table.fares", table_attributes("id"))]);
    assert_eq!(repository.findings(""), NOTHING);
    repository.write("a/main.tf", output.replace("fares", "trips"));
    assert_eq!(repository.run("check").code, Some(1));
}

#[test]
fn restoring_one_table_does_not_hide_the_deletion_of_another() {
    let other = TABLE.replace("fares", "trips");
    let repository = Repository::new(&[("a", &other)]);
    let trips = json!({ "arn": TABLE_ARN.replace("fares", "trips"), "name": "trips" });
    let fares = table_attributes("id");
    repository.import_state(
        "a",
        &[
            ("aws_dynamodb_table.fares", fares),
            ("aws_dynamodb_table.trips", trips),
        ],
    );
    repository.write("a/main.tf", TABLE);
    assert_eq!(repository.findings("--since=HEAD"), LOSS);
}

#[test]
fn help_does_not_single_out_one_of_several_stacks_that_lose_data() {
    let call = "module \"m\" {\n  source = \"../m\"\n}\n";
    let repository = Repository::new(&[("dev", call), ("prod", call)]);
    let logs = indoc! {r#"
        variable "audit" { default = true }
        resource "aws_cloudwatch_log_group" "audit" {
          count = var.audit ? 1 : 0
          name  = "audit"
        }
    "#};
    repository.write("m/main.tf", logs);
    repository.edit("prod/setup.tf", "111122223333", "444455556666");
    repository.commit();
    repository.edit("m/main.tf", "true", "false");
    let report = repository.run("check --since=HEAD").out;
    assert_contains_but_not(&report, "revert it", "revert it for");
}

#[test]
fn default_of_a_new_variable_is_assumed_when_it_would_replace_a_table() {
    for (old, default, expected) in [
        ("= \"fares\"", "trips", &LOSS[..]),
        ("= \"id\"", "day", &LOSS),
        ("= \"fares\"", "fares", &NOTHING),
    ] {
        let repository = with_applied_table(TABLE);
        repository.edit("a/main.tf", old, "= var.new");
        repository.write(
            "a/new.tf",
            format!("variable \"new\" {{ default = {default:?} }}\n"),
        );
        assert_eq!(repository.findings("--since=HEAD"), expected, "{default}");
        let report = repository.run("check --since=HEAD").out;
        assert_eq!(
            report.contains("default of `var.new`"),
            !expected.is_empty(),
            "{report}"
        );
    }
}

#[test]
fn unknown_tags_do_not_hide_a_loss() {
    let table = TABLE.replace("  name ", "  tags = var.tags\n  name ");
    let code = format!("variable \"tags\" {{}}\n{table}");
    for (old, new) in [("\"id\"", "\"day\""), ("  tags", "  count = 0\n  tags")] {
        let repository = Repository::new(&[("a", &code), ("b", TABLE_LOOKUP)]);
        repository.edit("a/main.tf", old, new);
        let findings = repository.findings("--since=HEAD");
        assert_eq!(findings, ["warning breaks-reader a", LOSS[0]]);
    }
    // The tags may contain a realm, so a table of the same name isn't a duplicate.
    let repository = Repository::new(&[("a", &code), ("b", TABLE)]);
    repository.edit("a/main.tf", "\"id\"", "\"day\"");
    assert_eq!(repository.findings("--since=HEAD"), LOSS);
}

#[test]
fn argument_renamed_by_a_provider_upgrade_is_only_a_possible_replacement() {
    let container = |version: &str, key: &str| {
        formatdoc! {r#"
            terraform {{
              required_providers {{
                azurerm = {{ source = "hashicorp/azurerm", version = "~> {version}" }}
              }}
            }}
            provider "azurerm" {{
              subscription_id = "11111111-2222-3333-4444-555555555555"
            }}
            resource "azurerm_cosmosdb_sql_container" "carts" {{
              name                = "carts"
              resource_group_name = "shop"
              account_name        = "shop"
              database_name       = "shop"
              {key}
            }}
        "#}
    };
    let renamed = container("4.0", r#"partition_key_paths = ["/id"]"#);
    let repository =
        Repository::new(&[("a", &container("3.116", r#"partition_key_path = "/id""#))]);
    repository.write("a/main.tf", &renamed);
    assert_eq!(repository.findings("--since=HEAD"), NOTHING);
    let lines = list_unchecked(&repository).concat();
    assert!(
        lines.contains("may replace") && lines.contains("its data"),
        "{lines}"
    );

    // A new value under either name still forces replacement.
    for code in [container("3.116", r#"partition_key_path = "/id""#), renamed] {
        let repository = Repository::new(&[("a", &code)]);
        repository.edit("a/main.tf", "/id", "/day");
        assert_eq!(repository.findings("--since=HEAD"), LOSS);
    }
}

#[test]
fn grant_that_may_be_removed_with_its_table_is_only_a_note() {
    let policy = formatdoc! {r#"
        variable "stream" {{}}
        resource "aws_iam_role_policy" "app" {{
          name   = "app"
          role   = "app"
          policy = jsonencode({{ Statement = [{{ Resource = [var.stream, "{TABLE_ARN}"] }}] }})
        }}
    "#};
    let repository = Repository::new(&[("a", TABLE), ("b", &policy)]);
    repository.import_state("a", &[("aws_dynamodb_table.fares", table_attributes("id"))]);
    let document = json!({ "Statement": [{ "Effect": "Allow", "Resource": [TABLE_ARN] }] });
    let grant = json!({ "name": "app", "role": "app", "policy": document.to_string() });
    repository.import_state("b", &[("aws_iam_role_policy.app", grant)]);
    repository.write("a/main.tf", "");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);

    repository.edit("b/main.tf", &format!(", \"{TABLE_ARN}\""), "");
    assert_eq!(repository.new_findings(), NOTHING);
    let without_base = repository.findings("--exclude=data-loss");
    assert_eq!(without_base, ["information breaks-reader a"]);
}

#[test]
fn queue_is_not_paired_with_a_namesake_if_its_storage_account_is_destroyed() {
    let old = indoc! {r#"
        provider "azurerm" {
          subscription_id = "11111111-2222-3333-4444-555555555555"
        }
        resource "azurerm_storage_account" "old" {
          name                = "shopold"
          resource_group_name = "shop"
        }
        resource "azurerm_storage_queue" "old" {
          name                 = "jobs"
          storage_account_name = azurerm_storage_account.old.name
        }
    "#};
    let repository = Repository::new(&[("a", old)]);
    let new = indoc! {r#"
        module "storage" {
          source = "acme/storage/azurerm"
        }
        resource "azurerm_storage_queue" "new" {
          name                 = "jobs"
          storage_account_name = module.storage.name
        }
    "#};
    let provider = &old[..old.find("resource ").unwrap()];
    repository.write("a/main.tf", [provider, new].concat());
    let report = repository.run("check --since=HEAD --details").out;
    assert_contains_but_not(&report, "data-loss", "`moved`");
}
