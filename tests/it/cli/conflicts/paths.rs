//! Tests that a path argument to `check` selects stacks, whose findings are reported even if the
//! block is outside that path, for example in a shared module. Findings are written as
//! `STACK CODE`.

use indoc::{formatdoc, indoc};

use super::*;

const MODULE: &str = indoc! {r#"
    variable "name" {}
    resource "aws_sns_topic" "t" {
      name = var.name
    }
"#};
const NONE: [&str; 0] = [];

/// Writes a stack that calls [`MODULE`]. Its topic is named `recorded` in the state and `planned`
/// in the configuration.
fn call_module(workspace: &Example, stack: &str, recorded: &str, planned: &str) {
    let call = formatdoc! {r#"
        module "m" {{
          source = "../../modules/m"
          name = "{planned}"
        }}
    "#};
    let row = topic("module.m.aws_sns_topic.t", recorded);
    workspace.write("modules/m/main.tf", MODULE);
    write_with_state(workspace, stack, &call, &[row]);
}

/// Creates a workspace in which `live/a` renames a topic that `live/b` looks up. The topic is
/// declared in a module that the unrelated stack `live/c` also calls.
fn renamed_in_module() -> Example {
    let workspace = workspace();
    call_module(&workspace, "live/a", "pages", "other");
    write_reader(&workspace, "live/b");
    call_module(&workspace, "live/c", "own", "own");
    workspace
}

#[test]
fn breaking_change_in_a_shared_module_is_reported_for_the_stack_that_causes_it() {
    let workspace = renamed_in_module();
    for path in [".", "live", "live/a", "live/a/main.tf", "modules"] {
        assert_eq!(
            reported(&workspace, &[path]),
            ["live/a breaks-reader"],
            "{path}"
        );
    }
    assert_eq!(run(&workspace.path("live/a"), &["check"]).code, Some(1));
    for path in ["live/b", "live/c", "live/c/main.tf"] {
        assert_eq!(reported(&workspace, &[path]), NONE, "{path}");
    }
}

#[test]
fn breaking_change_in_a_terragrunt_source_is_reported_for_the_unit() {
    let workspace = workspace();
    workspace.write("modules/m/main.tf", format!("{PROVIDER}{MODULE}"));
    write_with_state(
        &workspace,
        "live/a",
        "",
        &[topic("aws_sns_topic.t", "pages")],
    );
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
    write_reader(&workspace, "live/b");
    for path in ["live/a", "live/a/terragrunt.hcl"] {
        assert_eq!(reported(&workspace, &[path]), ["live/a breaks-reader"]);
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
        check(&workspace, &["live/c"])["summary"]["outside_paths"],
        counts
    );
    let markdown = run(
        workspace.root(),
        &["check", "live/c", "--format", "markdown"],
    )
    .out;
    assert!(markdown.starts_with("## gantrycd-ls: no problems in the checked paths\n"));
    for options in [&["live/a"][..], &["live/c", "--exclude", "breaks-reader"]] {
        assert_eq!(
            check(&workspace, options)["summary"].get("outside_paths"),
            None
        );
    }
}

#[test]
fn duplicate_in_a_shared_module_is_reported_for_each_stack_involved() {
    let workspace = workspace();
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
        &[topic("module.m.aws_sns_topic.t", "pages")],
    );
    for path in ["live/a", "live/b", "live/d"] {
        assert_eq!(
            reported(&workspace, &[path]),
            ["live/a duplicate-identity"],
            "{path}"
        );
    }
    assert_eq!(reported(&workspace, &["live/c"]), NONE);
}

/// `aws_iam_policy_attachment` is authoritative, so applying `a` removes the attachment that `b`
/// adds.
#[test]
fn exclusive_list_conflict_is_reported_for_the_stack_adding_an_entry_until_applied() {
    let workspace = workspace();
    let arn = "arn:aws:iam::111122223333:policy/read";
    let list = formatdoc! {r#"
        resource "aws_iam_policy_attachment" "all" {{
          name = "all"
          roles = ["a"]
          policy_arn = "{arn}"
        }}
    "#};
    let attributes = json!({ "id": "all", "name": "all", "policy_arn": arn, "roles": ["a"] });
    let row = resource("aws_iam_policy_attachment.all", attributes);
    write_with_state(
        &workspace,
        "a",
        &list,
        &[row, topic("aws_sns_topic.t", "a")],
    );
    let entry = formatdoc! {r#"
        resource "aws_iam_role_policy_attachment" "b" {{
          role = "b"
          policy_arn = "{arn}"
        }}
    "#};
    let mut rows = vec![topic("aws_sns_topic.t", "b")];
    write_with_state(&workspace, "b", &entry, &rows);
    assert_eq!(reported(&workspace, &["b"]), ["a exclusive-list"]);

    let attributes = json!({ "id": "b-1", "role": "b", "policy_arn": arn });
    rows.push(resource("aws_iam_role_policy_attachment.b", attributes));
    write_with_state(&workspace, "b", &entry, &rows);
    assert_eq!(reported(&workspace, &["a"]), ["a exclusive-list"]);
    assert_eq!(reported(&workspace, &["b"]), NONE);
}

#[test]
fn module_findings_are_reported_only_for_the_stacks_they_apply_to() {
    let workspace = workspace();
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
    // Both stacks get the `null` tag, but only `b` passes a realm that is malformed by a space.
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
    let count = |path, code| reported(&workspace, &[path, "--only", code]).len();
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
    let typo = MODULE.replace(
        "resource",
        "# gantrycd.resource-identity: ignore=false\nresource",
    );
    workspace.write("modules/m/main.tf", &typo);
    let options = ["--only", "malformed-ignore", "--fix"];
    assert_eq!(
        reported(&workspace, &[&["live/c"], &options[..]].concat()).len(),
        1
    );
    assert_eq!(workspace.read("modules/m/main.tf"), typo);
    assert_eq!(reported(&workspace, &options), NONE);
}

#[cfg(unix)]
#[test]
fn duplicate_in_a_symlinked_file_is_reported_for_each_stack_that_links_it() {
    let workspace = workspace();
    let block = indoc! {r#"
        resource "aws_sns_topic" "t" {
          name = "pages"
        }
    "#};
    workspace.write("shared/topic.tf", block);
    for stack in ["a", "b"] {
        write_with_state(&workspace, stack, "", &[topic("aws_sns_topic.t", "pages")]);
        let link = workspace.path(&format!("{stack}/topic.tf"));
        std::os::unix::fs::symlink("../shared/topic.tf", link).unwrap();
    }
    for path in ["a", "b"] {
        assert_eq!(reported(&workspace, &[path]), ["a duplicate-identity"]);
    }
}

#[test]
fn a_directory_affects_the_stacks_that_use_its_files() {
    let workspace = renamed_in_module();
    let affected = |path| run(workspace.root(), &["affected", path]).out;
    assert_eq!(affected("live/b"), "live/b\n");
    assert_eq!(affected("live/"), "live/a\nlive/b\nlive/c\n");
    assert_eq!(affected("modules"), "live/a\nlive/c\n");
    workspace.write("docs/index.md", "");
    assert_eq!(affected("docs"), "");
    std::fs::remove_dir_all(workspace.path("modules/m")).unwrap();
    assert_eq!(affected("modules/m"), "live/a\nlive/c\n");
}
