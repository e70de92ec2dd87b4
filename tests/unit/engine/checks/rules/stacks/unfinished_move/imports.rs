//! Tests what happens when a moved resource is imported into its new stack: which import ID the fix
//! writes, and whether the apply then replaces the object or overwrites a secret. That usually
//! happens because `terraform import` can't read an argument from the cloud, so the argument looks
//! new.
//!
//! `stack(name, blocks, rows)` builds a stack in AWS account 111122223333, where each *row* is a
//! resource in its state: an address followed by attributes. `pasted(blocks, rows)` builds stack
//! `a` with only the rows and stack `b` with only the blocks, as after a cut and paste. `forget`
//! returns a `removed` block that keeps the object. `assert_findings` expects a prefix of
//! `SEVERITY in STACK: TITLE` for each finding, and returns the messages. `finish` applies the
//! "Finish the move" fix, asserts that it works, and returns the edited files. `assert_refused`
//! expects part of the reason why there's no fix.

use std::time::SystemTime;

use gantrycd_analysis::count_coverage;
use gantrycd_checks::Finding;
use gantrycd_plan::GapReason;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};
use serde_json::json;

use super::fix::{assert_refused, finish};
use super::{assert_findings, forget, import, pasted, stack, summarize};

const DATABASE: &str = "aws_rds_cluster.main";
const DATABASE_ROW: &str = "aws_rds_cluster.main .id=shop .cluster_identifier=shop \
                            arn=arn:aws:rds:eu-west-1:111122223333:cluster:shop";
const PARAMETER: &str = indoc! {r#"
    resource "aws_ssm_parameter" "key" {
      name             = "key"
      type             = "SecureString"
      value_wo         = "placeholder"
      value_wo_version = 1
    }"#};
const PARAMETER_ROW: &str = "aws_ssm_parameter.key .id=key .name=key \
                             arn=arn:aws:ssm:eu-west-1:111122223333:parameter/key";
/// An argument that an import doesn't read, and that forces replacement when it changes.
const SNAPSHOT_ARGUMENT: &str = "  snapshot_identifier = \"last\"\n";

/// Returns the resource block for [`DATABASE`], with `lines` added to its body.
fn database(lines: &str) -> String {
    formatdoc! {r#"
        resource "aws_rds_cluster" "main" {{
          cluster_identifier  = "shop"
        {lines}}}"#}
}

/// Returns stack `b`, which declares `block` and imports the object `id` at `address`.
fn importing_stack(block: &str, address: &str, id: &str) -> String {
    stack("b", &[block, &import(address, id)], &[])
}

/// Returns a saved plan that imports the database and then performs `actions`. `replacing` lists
/// the attributes that force replacement.
fn plan(actions: &[&str], replacing: &[&str]) -> serde_json::Value {
    let paths = Vec::from_iter(replacing.iter().map(|name| [name]));
    let values = json!({
        "cluster_identifier": "shop",
        "arn": "arn:aws:rds:eu-west-1:111122223333:cluster:shop",
    });
    json!({
        "format_version": "1.2",
        "planned_values": {},
        "configuration": {},
        "prior_state": {"values": {}},
        "resource_changes": [{
            "address": DATABASE, "mode": "managed", "type": "aws_rds_cluster", "name": "main",
            "provider_name": "hashicorp/aws",
            "change": {
                "actions": actions,
                "importing": {"id": "shop"},
                "replace_paths": paths,
                "before": values,
                "after": values,
            },
        }],
    })
}

#[test]
fn fix_adds_ignore_changes_to_any_form_of_lifecycle_block() {
    // Each case is the existing `lifecycle` block and an excerpt of the result, with its exact
    // whitespace.
    for (lifecycle, expected) in [
        (
            "",
            "  lifecycle {\n    ignore_changes = [snapshot_identifier]\n  }\n}",
        ),
        (
            "  lifecycle {}\n",
            "  lifecycle {\n    ignore_changes = [snapshot_identifier]\n  }\n}",
        ),
        (
            "  lifecycle { prevent_destroy = true }\n",
            indoc! {"
                [snapshot_identifier]

                    prevent_destroy = true
                  }
                }"},
        ),
        (
            "  lifecycle { # for ever\n    prevent_destroy = true\n  }\n",
            "# for ever\n    ignore_changes = [snapshot_identifier]\n\n    prevent_destroy",
        ),
        (
            "  lifecycle {\n    ignore_changes = [tags]\n  }\n",
            "ignore_changes = [snapshot_identifier, tags]",
        ),
        (
            "  lifecycle {\n    ignore_changes = [\n      tags,\n    ]\n  }\n",
            "[\n      snapshot_identifier,\n      tags,\n    ]",
        ),
    ] {
        let block = database(&format!("{SNAPSHOT_ARGUMENT}{lifecycle}"));
        let written = finish(&pasted(&[&block], &[DATABASE_ROW]));
        let reason = "  # An import cannot read `snapshot_identifier`, so the apply would replace";
        assert!(
            written.contains(expected) && written.contains(reason),
            "{written}"
        );
    }
    let on_one_line = r#"resource "aws_rds_cluster" "main" { snapshot_identifier = "last" }"#;
    assert!(finish(&pasted(&[on_one_line], &[DATABASE_ROW])).contains("ignore_changes"));
    // Without the argument, there's nothing to ignore.
    assert!(!finish(&pasted(&[&database("")], &[DATABASE_ROW])).contains("ignore_changes"));
}

#[test]
fn importing_a_database_with_a_snapshot_identifier_is_an_error_until_changes_to_it_are_ignored() {
    let (block, imported) = (database(SNAPSHOT_ARGUMENT), import(DATABASE, "shop"));
    let old = stack("a", &[&forget(DATABASE)], &[DATABASE_ROW]);
    let text = old + &stack("b", &[&block, &imported], &[]);
    let error = "error in b: Stack `b` imports this cluster from stack `a` and then destroys it";
    let messages = assert_findings(&text, &["information in a", error]);
    assert!(
        messages.contains("ignore_changes = [snapshot_identifier]"),
        "{messages}"
    );
    // The fix doesn't add a second `import` block.
    assert_eq!(finish(&text).matches("import {").count(), 1);

    // The error and its fix also apply if the cluster doesn't come from another stack.
    let fixture = Fixture::new(&importing_stack(&block, DATABASE, "shop"));
    let snapshot = fixture.snapshot();
    let findings = run_without_data_loss(&snapshot, &Default::default());
    assert_eq!(summarize(&findings), [error.replace(" from stack `a`", "")]);
    let edits = &findings[0].fixes(&snapshot)[0].edits;
    let path = &edits[0].location.path;
    std::fs::write(path, gantrycd_support::fixture::apply_edits(path, edits)).unwrap();
    assert!(run_without_data_loss(&fixture.snapshot(), &Default::default()).is_empty());

    // Once the cluster is in the state of `b`, the `import` block has no effect.
    assert_findings(&stack("b", &[&block, &imported], &[DATABASE_ROW]), &[]);
}

#[test]
fn eks_import_is_reported_only_if_a_bootstrap_argument_differs_from_what_the_import_records() {
    let access = |flag: &str| {
        formatdoc! {"
            access_config {{
              {flag}
            }}"}
    };
    let creator = |value| {
        access(&format!(
            "bootstrap_cluster_creator_admin_permissions = {value}"
        ))
    };
    // An import records both `bootstrap_*` arguments as `true`.
    for (lines, is_reported) in [
        (String::new(), false),
        ("bootstrap_self_managed_addons = true".to_owned(), false),
        ("bootstrap_self_managed_addons = null".to_owned(), false),
        ("bootstrap_self_managed_addons = false".to_owned(), true),
        (creator(true), false),
        (creator(false), true),
        // Omitting this argument from an `access_config` block also differs from `true`.
        (access(""), true),
    ] {
        let block = formatdoc! {r#"
            resource "aws_eks_cluster" "k" {{
              name = "k"
              {lines}
            }}"#};
        let error = "error in b: Stack `b` imports this cluster and then destroys it";
        let expected: &[&str] = if is_reported { &[error] } else { &[] };
        assert_findings(&importing_stack(&block, "aws_eks_cluster.k", "k"), expected);
    }
}

/// An import may store `user_data_base64` as `user_data`, so both appear to change. That only
/// replaces the instance if `user_data_replace_on_change` is set.
#[test]
fn import_of_an_ec2_instance_is_an_error_if_its_user_data_forces_replacement() {
    let machine = |lines: &str| {
        let block = formatdoc! {r#"
            resource "aws_instance" "m" {{
              user_data_base64 = "YQ=="
              {lines}
            }}"#};
        importing_stack(&block, "aws_instance.m", "i-0123456789abcdef0")
    };
    assert_findings(&machine(""), &[]);
    let ignoring = |entries: &str| {
        machine(&format!(
            "user_data_replace_on_change = true\nlifecycle {{ ignore_changes = [{entries}] }}"
        ))
    };
    // Ignoring one of the two arguments isn't enough.
    assert_findings(&ignoring("user_data_base64"), &["error in b"]);
    assert_findings(&ignoring("user_data_base64, user_data"), &[]);
}

#[test]
fn import_with_an_unknown_snapshot_identifier_is_a_warning_only_if_the_old_state_has_one() {
    let block = database("  snapshot_identifier = var.snapshot\n");
    // `variable` is the variable block's body, and `recorded` the argument's value in the old
    // state.
    let text = |variable: &str, recorded: &str| {
        let row = format!("{DATABASE_ROW} .snapshot_identifier={recorded}");
        let variable = format!(r#"variable "snapshot" {{ {variable} }}"#);
        stack("a", &[&forget(DATABASE)], &[&row])
            + &stack("b", &[&block, &variable, &import(DATABASE, "shop")], &[])
    };
    // The value is unknown either way, since a default may be overridden.
    for variable in ["", "default = null"] {
        let uncertainty =
            "warning in b: Stack `b` imports this cluster from stack `a` and may then destroy it";
        assert_findings(&text(variable, "last"), &["information in a", uncertainty]);
        assert_findings(
            &text(variable, ""),
            &["information in a: Apply stack `b` first"],
        );
    }
}

#[test]
fn import_that_would_overwrite_a_write_only_secret_is_reported_and_fixed() {
    let text = pasted(&[PARAMETER], &[PARAMETER_ROW]);
    assert!(finish(&text).contains("ignore_changes = [value_wo_version]"));
    assert_findings(
        &importing_stack(PARAMETER, "aws_ssm_parameter.key", "key"),
        &["error in b: Stack `b` imports this parameter and then overwrites its secret"],
    );
}

#[test]
fn fix_is_refused_if_ignore_changes_cannot_safely_be_added_to_the_block() {
    let call = r#"module "m" { source = "../m" }"#;
    let module = |block: &str, row: &str| {
        pasted(&[call], &[&format!("module.m.{row}")]) + &format!("#- m/main.tf\n{block}\n")
    };
    let (secret, restored) = (
        module(PARAMETER, PARAMETER_ROW),
        module(&database(SNAPSHOT_ARGUMENT), DATABASE_ROW),
    );
    // The fix can edit a module that only this stack calls, but not once `c` calls it too.
    finish(&secret);
    let other_row = format!("module.m.{PARAMETER_ROW}").replace("111122223333", "444455556666");
    let other = stack("c", &[call], &[&other_row]).replace("111122223333", "444455556666");
    assert_refused(
        &(secret + &other),
        "would also freeze that value in stack `c`",
    );
    let overridden = indoc! {r#"
        #- m/override.tf
        resource "aws_rds_cluster" "main" {}
    "#};
    assert_refused(&(restored + overridden), "the fix can't edit this block");
}

#[test]
fn imported_random_password_with_nondefault_arguments_is_reported() {
    let password = |line: &str| {
        let block = formatdoc! {r#"
            resource "random_password" "p" {{
              length = 9
              {line}
            }}"#};
        importing_stack(&block, "random_password.p", "abcdefghi")
    };
    for line in ["special = false", "min_upper = 1", "keepers = { a = 1 }"] {
        assert_findings(
            &password(line),
            &["error in b: Stack `b` imports this password"],
        );
    }
    for line in [
        "special = true",
        "special = false\nlifecycle { ignore_changes = [special] }",
    ] {
        assert_findings(&password(line), &[]);
    }
}

#[test]
fn saved_plan_overrides_the_prediction_that_an_imported_object_is_replaced() {
    // Remove the placeholder output from the state, which is empty in the plan too.
    let fixture = Fixture::new(
        &importing_stack(&database(SNAPSHOT_ARGUMENT), DATABASE, "shop").replace("output.x", ""),
    );
    let messages = |actions: &[&str], replacing: &[&str]| {
        let snapshot = fixture.snapshot_with_plan("b", &plan(actions, replacing));
        let findings = run_without_data_loss(&snapshot, &Default::default());
        String::from_iter(findings.iter().map(Finding::message))
    };
    assert_eq!(messages(&["update"], &[]), "");
    let replace = ["delete", "create"];
    assert!(messages(&replace, &["snapshot_identifier"]).contains("ignore_changes = [snapshot"));
    // `engine` really differs, so ignoring the snapshot wouldn't prevent the replacement.
    assert!(
        messages(&replace, &["engine", "snapshot_identifier"]).contains("make the resource match")
    );
}

/// A disk's `type` forces replacement, and no real import has confirmed that it's read. The fix
/// says so in a comment, and the coverage report lists the import as not checked.
#[test]
fn argument_that_an_import_may_not_read_is_listed_as_unchecked() {
    let disk = indoc! {r#"
        provider "google" { project = "acme-live" }
        resource "google_compute_disk" "d" {
          name = "files"
          zone = "us-east1-b"
          type = "pd-ssd"
        }"#};
    let id = "projects/acme-live/zones/us-east1-b/disks/files";
    let written = finish(&pasted(
        &[disk],
        &[&format!("google_compute_disk.d .id={id} .name=files")],
    ));
    assert!(written.contains("an import reads `type`"), "{written}");
    let is_listed_as_unchecked = |block: &str| {
        let snapshot =
            Fixture::new(&importing_stack(block, "google_compute_disk.d", id)).snapshot();
        let coverage = count_coverage(&snapshot, &Default::default(), SystemTime::now());
        (coverage.gaps.iter()).any(|gap| gap.reason == GapReason::UnconfirmedImport)
    };
    assert!(
        // With `type` commented out, there's nothing left to confirm.
        is_listed_as_unchecked(disk) && !is_listed_as_unchecked(&disk.replace("type", "# type"))
    );
}

#[test]
fn google_import_id_uses_the_project_of_the_resource_not_the_provider() {
    let provider = r#"provider "google" { project = "acme-tools" }"#;
    // Each case is a type, its further attributes in the state, and the end of the import ID.
    for (resource_type, attributes, id) in [
        (
            "google_sql_database_instance",
            ".id=orders",
            "acme-live/orders",
        ),
        (
            "google_spanner_instance",
            ".id=acme-live/orders",
            "acme-live/orders",
        ),
        (
            "google_storage_bucket",
            ".id=orders .self_link=https://www.googleapis.com/storage/v1/b/orders",
            "acme-live/orders",
        ),
    ] {
        let block = formatdoc! {r#"
            resource "{resource_type}" "x" {{
              name    = "orders"
              project = "acme-live"
            }}"#};
        let row = format!("{resource_type}.x .name=orders .project=acme-live {attributes}");
        let text = stack("a", &[provider], &[&row]) + &stack("b", &[provider, &block], &[]);
        assert!(
            finish(&text).contains(&format!("{id}\"")),
            "{resource_type}"
        );
    }
}

#[test]
fn fix_is_refused_if_the_provider_version_cannot_import_the_type() {
    let group =
        "arn:aws:elasticloadbalancing:eu-west-1:111122223333:targetgroup/web/0123456789abcdef";
    let block = formatdoc! {r#"
        resource "aws_lb_target_group_attachment" "x" {{
          target_group_arn = "{group}"
          target_id = "10.0.0.1"
        }}"#};
    let row = format!(
        "aws_lb_target_group_attachment.x .target_group_arn={group} .target_id=10.0.0.1 \
         .availability_zone=all"
    );
    let text = pasted(&[&block], &[&row]);
    let lock = |version: &str| {
        formatdoc! {r#"
            {text}
            #- b/.terraform.lock.hcl
            provider "registry.terraform.io/hashicorp/aws" {{
              version = "{version}"
            }}
        "#}
    };
    // The provider can import this type since 6.34. The ID is `GROUP,TARGET,PORT,ZONE`.
    assert!(finish(&lock("6.46.0")).contains(",10.0.0.1,,all\""));
    let required = indoc! {r#"
        #- b/versions.tf
        terraform {
          required_providers {
            aws = { version = "~> 5.0" }
          }
        }
    "#};
    for text in [lock("5.100.0"), format!("{text}{required}")] {
        assert_refused(&text, "requires provider version 6.");
    }
}

#[test]
fn import_is_reported_if_a_change_from_the_old_state_forces_replacement() {
    let (address, id) = ("aws_efs_file_system.x", "fs-0123456789abcdef0");
    let row = format!(
        "{address} .id={id} .creation_token=shop \
         arn=arn:aws:elasticfilesystem:eu-west-1:111122223333:file-system/{id}"
    );
    let text = |token: &str| {
        let block =
            format!(r#"resource "aws_efs_file_system" "x" {{ creation_token = "{token}" }}"#);
        stack("a", &[&forget(address)], &[&row]) + &importing_stack(&block, address, id)
    };
    assert_findings(&text("shop"), &["information in a: Apply stack `b` first"]);
    let messages = assert_findings(&text("orders"), &["information in a", "warning in b"]);
    assert!(messages.contains("`creation_token` changes"), "{messages}");
}

/// Ignoring a generated password would keep its next rotation from reaching the database.
#[test]
fn fix_ignores_changes_to_a_password_unless_another_resource_generates_it() {
    let written = |value: &str| {
        let block = database(&format!("  master_password = {value}\n"));
        let generator = r#"resource "random_password" "db" {}"#;
        finish(&pasted(&[&block, generator], &[DATABASE_ROW]))
    };
    assert!(written("\"initial\"").contains("ignore_changes = [master_password]"));
    assert!(!written("random_password.db.result").contains("ignore_changes"));
}
