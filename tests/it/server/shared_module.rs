//! Tests for editing a module that many stacks share. The server first reports draft findings from
//! a single stack, and then replaces them with the findings from all stacks.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{Hold, TestEditor};
use indoc::indoc;

const MODULE: &str = "m/main.tf";
const TEXT: &str = indoc! {r#"
    resource "aws_sqs_queue" "q" {
      tags = { "gantrycd:resource-identity-realm" = "ab" }
    }
"#};
const SPACE_IN_REALM: ([u32; 4], &str) = ([1, 50, 1, 50], " pasted ");
const UNDO: ([u32; 4], &str) = ([1, 50, 1, 58], "");
const ALL_STACKS: &str = "20 resources in 20 stacks";

fn workspace() -> Example {
    let example = Example::empty();
    example.write(MODULE, TEXT);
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

/// The only diagnostic, which must be about the realm, with its notes.
fn describe_finding(editor: &mut TestEditor) -> String {
    assert_eq!(editor.problems(MODULE), ["2 error malformed-realm"]);
    let diagnostics = editor.diagnostics(MODULE);
    assert_eq!(diagnostics.version, Some(2));
    diagnostics.list[0].to_string()
}

/// Breaks the realm while the plans are held, so that a draft gives the finding.
fn show_draft(editor: &mut TestEditor) {
    editor.open(MODULE);
    editor.hold(Hold::Plans);
    editor.edit(MODULE, &[SPACE_IN_REALM]);
    assert!(!describe_finding(editor).contains(ALL_STACKS));
}

#[test]
fn the_published_draft_is_replaced() {
    let example = workspace();
    let mut editor = TestEditor::start(example.root());
    show_draft(&mut editor);
    editor.release(Hold::Plans);
    assert!(describe_finding(&mut editor).contains(ALL_STACKS));

    editor.edit(MODULE, &[UNDO]);
    assert!(editor.problems(MODULE).is_empty());
    editor.finish();
}

#[test]
fn an_undo_during_the_analysis_removes_the_draft() {
    let example = workspace();
    let mut editor = TestEditor::start(example.root());
    show_draft(&mut editor);
    editor.edit(MODULE, &[UNDO]);
    assert!(editor.problems(MODULE).is_empty());
    editor.take_all();
    editor.release(Hold::Plans);
    assert!(editor.take_all().is_empty());
    editor.finish();
}

#[test]
fn a_client_that_requested_a_draft_is_told_to_ask_again() {
    let example = workspace();
    let mut editor = TestEditor::builder(example.root())
        .pull_diagnostics()
        .start();
    show_draft(&mut editor);
    editor.release(Hold::Plans);
    // Without an edit, the editor asks again only at the server's request.
    assert!(describe_finding(&mut editor).contains(ALL_STACKS));
    editor.finish();
}
