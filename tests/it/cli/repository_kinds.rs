//! Tests the output for particular kinds of repositories: those with copied stacks, those with
//! Terraform 0.11 syntax, and module libraries.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use crate::cli::{json, run};

#[test]
fn shared_state_is_reported_once_in_text_but_per_stack_in_json() {
    let workspace = Example::empty();
    // The stacks declare different resources but use the same backend key, as after copying a
    // directory.
    for name in ["a", "b"] {
        let text = formatdoc! {r#"
            terraform {{
              backend "s3" {{
                bucket = "states"
                key = "k"
              }}
            }}
            resource "aws_vpc" "{name}" {{}}
        "#};
        workspace.write(&format!("{name}/main.tf"), text);
    }
    let text = run(workspace.root(), &["check"]).out;
    assert_eq!(text.matches("[shared-state]").count(), 1, "{text}");
    for part in ["a/main.tf", "b/main.tf", "0 errors, 1 warning,"] {
        assert!(text.contains(part), "{text}");
    }
    let document = json(&run(workspace.root(), &["check", "--format", "json"]));
    assert_eq!(document["findings"].as_array().unwrap().len(), 2);
    assert_eq!(document["summary"]["warnings"], 2);
}

#[test]
fn terraform_0_11_syntax_fails_the_check_only_for_later_versions() {
    let workspace = Example::empty();
    // A dotted argument name such as `a.b` is only valid up to Terraform 0.11.
    workspace.write(
        "main.tf",
        indoc! {r#"
            resource "aws_vpc" "v" {
              a.b = 1
            }
        "#},
    );
    for (version, code) in [("0.11.14", 0), ("0.12.31", 1)] {
        workspace.write(".terraform-version", version);
        let checked = run(workspace.root(), &["check"]);
        assert_eq!(checked.code, Some(code), "{checked:?}");
    }
}

#[test]
fn check_passes_in_a_module_library_without_stacks() {
    let workspace = Example::empty();
    for directory in ["modules/vpc", "examples/vpc"] {
        let path = format!("{directory}/main.tf");
        workspace.write(&path, "resource \"aws_vpc\" \"v\" {}\n");
    }
    let checked = run(workspace.root(), &["check"]);
    assert_eq!(checked.code, Some(0), "{checked:?}");
    assert!(checked.out.contains("in 0 stacks"), "{checked:?}");
}
