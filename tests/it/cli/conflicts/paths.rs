//! Tests for path arguments, mainly those of `check`. A path selects stacks, whose findings are
//! reported even if the block is outside that path, for example in a shared module. The last test
//! covers the paths that `affected` takes.
//!
//! Findings are written as `STACK CODE`. `breaks-reader` means that the stack destroys something
//! that another stack consumes. `write_topic_consumer` writes a stack that looks up the SNS topic
//! `pages`, and `write_with_state` writes a stack from its configuration and the resources in its
//! state.

use indoc::{formatdoc, indoc};

use super::*;

const MODULE: &str = indoc! {r#"
    variable "name" {}
    resource "aws_sns_topic" "t" {
      name = var.name
    }
"#};
const NO_FINDINGS: [&str; 0] = [];

/// Writes a stack that calls [`MODULE`]. Its topic is named `old_name` in the state and `new_name`
/// in the configuration.
fn call_module(workspace: &Example, stack: &str, old_name: &str, new_name: &str) {
    let call = formatdoc! {r#"
        module "m" {{
          source = "../../modules/m"
          name = "{new_name}"
        }}
    "#};
    let resource = topic_in_state("module.m.aws_sns_topic.t", old_name);
    workspace.write("modules/m/main.tf", MODULE);
    write_with_state(workspace, stack, &call, &[resource]);
}

/// Creates a workspace in which `live/a` renames a topic that `live/b` looks up. The topic is
/// declared in a module that the unrelated stack `live/c` also calls.
fn renamed_in_module() -> Example {
    let workspace = empty_workspace();
    call_module(&workspace, "live/a", "pages", "other");
    write_topic_consumer(&workspace, "live/b");
    call_module(&workspace, "live/c", "own", "own");
    workspace
}

#[test]
fn breaking_change_in_a_shared_module_is_reported_for_the_stack_that_causes_it() {
    let workspace = renamed_in_module();
    for path in [".", "live", "live/a", "live/a/main.tf", "modules"] {
        assert_eq!(
            list_findings(&workspace, &[path]),
            ["live/a breaks-reader"],
            "{path}"
        );
    }
    assert_eq!(run(&workspace.path("live/a"), &["check"]).code, Some(1));
    // Neither the affected stack nor the module's other caller causes the problem.
    for path in ["live/b", "live/c", "live/c/main.tf"] {
        assert_eq!(list_findings(&workspace, &[path]), NO_FINDINGS, "{path}");
    }
}

#[test]
fn breaking_change_in_a_terragrunt_source_is_reported_for_the_unit() {
    let workspace = empty_workspace();
    workspace.write("modules/m/main.tf", format!("{PROVIDER}{MODULE}"));
    write_with_state(
        &workspace,
        "live/a",
        "",
        &[topic_in_state("aws_sns_topic.t", "pages")],
    );
    // Turn `live/a` into a Terragrunt unit that renames the topic in its state.
    workspace.remove("live/a/main.tf");
    let unit = indoc! {r#"
        terraform {
          source = "../../modules/m"
        }
        inputs = {
          name = "other"
        }
    "#};
    workspace.write("live/a/terragrunt.hcl", unit);
    write_topic_consumer(&workspace, "live/b");
    for path in ["live/a", "live/a/terragrunt.hcl"] {
        assert_eq!(list_findings(&workspace, &[path]), ["live/a breaks-reader"]);
    }
}

#[test]
fn summary_counts_problems_outside_the_checked_paths() {
    let workspace = renamed_in_module();
    let inside = run(&workspace.path("live/c"), &["check"]);
    assert_eq!(inside.code, Some(0));
    let note = "Outside the checked paths: 1 error, 0 warnings, 0 notes.";
    assert!(inside.out.contains(note), "{}", inside.out);
    let counts = json!({ "errors": 1, "warnings": 0, "notes": 0 });
    assert_eq!(
        check_json(&workspace, &["live/c"])["summary"]["outside_paths"],
        counts
    );
    let markdown = run(
        workspace.root(),
        &["check", "live/c", "--format", "markdown"],
    )
    .out;
    assert!(markdown.starts_with("## gantrycd-ls: no problems in the checked paths\n"));
    // The count is omitted if the problem is inside the path, or its check is excluded.
    for options in [&["live/a"][..], &["live/c", "--exclude", "breaks-reader"]] {
        assert_eq!(
            check_json(&workspace, options)["summary"].get("outside_paths"),
            None
        );
    }
}

#[test]
fn duplicate_in_a_shared_module_is_reported_for_each_stack_involved() {
    let workspace = empty_workspace();
    call_module(&workspace, "live/a", "pages", "pages");
    call_module(&workspace, "live/b", "pages", "pages");
    call_module(&workspace, "live/c", "own", "own");
    // `live/d` manages the same topic through a module that isn't installed.
    let call = indoc! {r#"
        module "m" {
          source = "acme/topic/aws"
        }
    "#};
    write_with_state(
        &workspace,
        "live/d",
        call,
        &[topic_in_state("module.m.aws_sns_topic.t", "pages")],
    );
    // The one finding is attributed to `live/a`, but checking any of the three stacks shows it.
    for path in ["live/a", "live/b", "live/d"] {
        assert_eq!(
            list_findings(&workspace, &[path]),
            ["live/a duplicate-identity"],
            "{path}"
        );
    }
    assert_eq!(list_findings(&workspace, &["live/c"]), NO_FINDINGS);
}

/// `aws_iam_policy_attachment` is authoritative, so applying `a` removes the attachment that `b`
/// adds. The finding is on the block in `a`, but checking `b` shows it until `b` has been applied.
#[test]
fn checking_a_stack_warns_that_another_stack_would_remove_its_new_iam_policy_attachment() {
    let workspace = empty_workspace();
    let arn = "arn:aws:iam::111122223333:policy/read";
    let list = formatdoc! {r#"
        resource "aws_iam_policy_attachment" "all" {{
          name = "all"
          roles = ["a"]
          policy_arn = "{arn}"
        }}
    "#};
    let attributes = json!({ "id": "all", "name": "all", "policy_arn": arn, "roles": ["a"] });
    let resource = resource_in_state("aws_iam_policy_attachment.all", attributes);
    write_with_state(
        &workspace,
        "a",
        &list,
        &[resource, topic_in_state("aws_sns_topic.t", "a")],
    );
    let entry = formatdoc! {r#"
        resource "aws_iam_role_policy_attachment" "b" {{
          role = "b"
          policy_arn = "{arn}"
        }}
    "#};
    let mut resources = vec![topic_in_state("aws_sns_topic.t", "b")];
    write_with_state(&workspace, "b", &entry, &resources);
    assert_eq!(list_findings(&workspace, &["b"]), ["a exclusive-list"]);

    // Now `b` has been applied.
    let attributes = json!({ "id": "b-1", "role": "b", "policy_arn": arn });
    resources.push(resource_in_state(
        "aws_iam_role_policy_attachment.b",
        attributes,
    ));
    write_with_state(&workspace, "b", &entry, &resources);
    assert_eq!(list_findings(&workspace, &["a"]), ["a exclusive-list"]);
    assert_eq!(list_findings(&workspace, &["b"]), NO_FINDINGS);
}

#[test]
fn checking_one_stack_reports_only_the_module_findings_that_apply_to_that_stack() {
    let workspace = empty_workspace();
    let module = indoc! {r#"
        variable "realm" {}
        resource "aws_sns_topic" "t" {
          tags = {
            "gantrycd:resource-identity" = null
            "gantrycd:resource-identity-realm" = "a${var.realm}"
          }
        }
    "#};
    workspace.write("modules/m/main.tf", module);
    // Both callers get a `bare-null` finding for the unquoted `null`, but only `b` passes a realm
    // that is malformed, because it contains a space. Stack `c` doesn't call the module.
    for (stack, realm) in [("a", "b"), ("b", " b")] {
        let call = formatdoc! {r#"
            module "m" {{
              source = "../modules/m"
              realm = "{realm}"
            }}
        "#};
        write_with_state(&workspace, stack, &call, &[]);
    }
    write_with_state(&workspace, "c", "", &[]);
    let count = |path, code| list_findings(&workspace, &[path, "--only", code]).len();
    assert_eq!(
        ["a", "b", "c"].map(|path| count(path, "bare-null")),
        [1, 1, 0]
    );
    assert_eq!(
        ["a", "b", "c"].map(|path| count(path, "malformed-realm")),
        [0, 1, 0]
    );
    workspace.write("modules/m/broken.tf", "resource {");
    assert_eq!(["a", "c"].map(|path| count(path, "syntax")), [1, 0]);
}

#[test]
fn fix_does_not_edit_files_outside_the_checked_paths() {
    let workspace = renamed_in_module();
    // Put a misspelled comment above the module's resource. It has `.` instead of `:` after
    // `gantrycd`, which `--fix` can correct.
    let typo = MODULE.replace(
        "resource",
        "# gantrycd.resource-identity: ignore=false\nresource",
    );
    workspace.write("modules/m/main.tf", &typo);
    let options = ["--only", "malformed-ignore", "--fix"];
    // `live/c` calls the module, so the typo is reported, but the file is outside `live/c`.
    assert_eq!(
        list_findings(&workspace, &[&["live/c"], &options[..]].concat()).len(),
        1
    );
    assert_eq!(workspace.read("modules/m/main.tf"), typo);
    // Without a path, the module is included and gets fixed.
    assert_eq!(list_findings(&workspace, &options), NO_FINDINGS);
}

#[cfg(unix)]
#[test]
fn duplicate_in_a_symlinked_file_is_reported_for_each_stack_that_links_it() {
    let workspace = empty_workspace();
    let block = indoc! {r#"
        resource "aws_sns_topic" "t" {
          name = "pages"
        }
    "#};
    workspace.write("shared/topic.tf", block);
    for stack in ["a", "b"] {
        write_with_state(
            &workspace,
            stack,
            "",
            &[topic_in_state("aws_sns_topic.t", "pages")],
        );
        let link = workspace.path(&format!("{stack}/topic.tf"));
        std::os::unix::fs::symlink("../shared/topic.tf", link).unwrap();
    }
    // The one finding is attributed to `a`, but checking either stack shows it.
    for path in ["a", "b"] {
        assert_eq!(list_findings(&workspace, &[path]), ["a duplicate-identity"]);
    }
}

#[test]
fn affected_lists_the_stacks_that_use_the_files_in_a_directory() {
    let workspace = renamed_in_module();
    let affected = |path| run(workspace.root(), &["affected", path]).out;
    assert_eq!(affected("live/b"), "live/b\n");
    assert_eq!(affected("live/"), "live/a\nlive/b\nlive/c\n");
    assert_eq!(affected("modules"), "live/a\nlive/c\n");
    workspace.write("docs/index.md", "");
    assert_eq!(affected("docs"), "");
    // A deleted module still affects the stacks that call it.
    std::fs::remove_dir_all(workspace.path("modules/m")).unwrap();
    assert_eq!(affected("modules/m"), "live/a\nlive/c\n");
}
