//! Tests for editing a module that many stacks share. To respond quickly, the language server first
//! evaluates the module for a single stack and publishes *draft* findings. It replaces them once it
//! has planned (evaluated) every stack that calls the module.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{Hold, TestEditor};
use indoc::indoc;

const MODULE: &str = "m/main.tf";
const MODULE_TEXT: &str = indoc! {r#"
    resource "aws_sqs_queue" "q" {
      tags = { "gantrycd:resource-identity-realm" = "ab" }
    }
"#};
/// An insertion that makes the realm malformed, because it contains spaces.
const PASTED: &str = " pasted ";
/// The part of the finding that only the full analysis can know.
const ALL_STACKS_MESSAGE: &str = "20 resources in 20 stacks";

/// Creates [`MODULE`] and 20 stacks that call it.
fn workspace() -> Example {
    let example = Example::empty();
    example.write(MODULE, MODULE_TEXT);
    for stack in 0..20 {
        example.write(
            &format!("s{stack}/main.tf"),
            indoc! {r#"
                terraform {
                  backend "local" {}
                }
                module "m" {
                  source = "../m"
                }
            "#},
        );
    }
    example
}

/// Checks that the malformed realm is the module's only diagnostic, and returns it as JSON text.
fn describe_finding(editor: &mut TestEditor) -> String {
    assert_eq!(editor.problems(MODULE), ["2 error malformed-realm"]);
    let diagnostics = editor.diagnostics(MODULE);
    // Opening the file was version 1, so this is the result of the edit.
    assert_eq!(diagnostics.version, Some(2));
    diagnostics.list[0].to_string()
}

/// Makes the realm malformed while planning is paused, and checks that a draft finding appears.
fn show_draft(editor: &mut TestEditor) {
    editor.open(MODULE);
    editor.hold(Hold::Plans);
    // Paste into the middle of the realm, at `$0`.
    editor.edit_at(MODULE, r#""a$0b""#, PASTED);
    assert!(!describe_finding(editor).contains(ALL_STACKS_MESSAGE));
}

#[test]
fn preliminary_finding_in_a_module_is_replaced_once_all_calling_stacks_are_analyzed() {
    let example = workspace();
    let mut editor = TestEditor::start(example.root());
    show_draft(&mut editor);
    editor.release(Hold::Plans);
    assert!(describe_finding(&mut editor).contains(ALL_STACKS_MESSAGE));

    editor.replace(MODULE, PASTED, "");
    assert!(editor.problems(MODULE).is_empty());
    editor.finish();
}

#[test]
fn undoing_a_module_edit_during_the_analysis_removes_its_preliminary_finding() {
    let example = workspace();
    let mut editor = TestEditor::start(example.root());
    show_draft(&mut editor);
    editor.replace(MODULE, PASTED, "");
    assert!(editor.problems(MODULE).is_empty());
    // Resuming the analysis must not publish the outdated finding.
    editor.take_all();
    editor.release(Hold::Plans);
    assert!(editor.take_all().is_empty());
    editor.finish();
}

#[test]
fn client_that_pulled_preliminary_diagnostics_is_asked_to_pull_again_after_the_full_analysis() {
    let example = workspace();
    let mut editor = TestEditor::builder(example.root())
        .pull_diagnostics()
        .start();
    show_draft(&mut editor);
    editor.release(Hold::Plans);
    // There was no further edit, so the editor only pulled again because the server asked it to.
    assert!(describe_finding(&mut editor).contains(ALL_STACKS_MESSAGE));
    editor.finish();
}
