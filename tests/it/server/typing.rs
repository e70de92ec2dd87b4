//! Tests that new findings are held back until the user pauses typing.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::repositories::{TOPIC, add_stack};
use gantrycd_support::test_editor::{Hold, TestEditor};
use indoc::indoc;

const FILE: &str = "a/main.tf";
const OTHER: &str = "b/main.tf";
const MALFORMED: &str = "3 error malformed-realm";
const DUPLICATE: &str = "1 error duplicate-identity";
const CODE: &str = indoc! {r#"
    resource "aws_sqs_queue" "first" {
      name = "first"
      tags = { "gantrycd:resource-identity-realm" = "dev" }
    }
    resource "aws_sqs_queue" "second" {
      name = "second"
      tags = { "gantrycd:resource-identity-realm" = "test" }
    }
"#};

fn start() -> (Example, TestEditor) {
    let workspace = Example::empty();
    add_stack(
        &workspace,
        "a",
        "a",
        &(CODE.to_owned() + &TOPIC.replace("= \"events", "= \"even")),
    );
    add_stack(&workspace, "b", "b", TOPIC);
    let mut editor = TestEditor::start(workspace.root());
    editor.open(FILE);
    editor.hold(Hold::Pauses);
    (workspace, editor)
}

/// Types with 200 ms after each key, so that the stacks are compared in between.
fn type_after(editor: &mut TestEditor, before: &str, keys: &str) {
    let start = editor.text(FILE).find(before).unwrap() + before.len();
    for (offset, key) in keys.char_indices() {
        editor.replace_bytes(FILE, start + offset..start + offset, &key.to_string());
        wait(editor, 200);
    }
}

fn wait(editor: &mut TestEditor, milliseconds: u64) {
    editor.advance(Duration::from_millis(milliseconds));
}

fn errors(editor: &mut TestEditor) -> Vec<String> {
    let mut problems = editor.problems(FILE);
    problems.retain(|it| it.contains("error"));
    problems
}

#[test]
fn a_new_finding_waits_for_half_a_second_and_a_resolved_one_goes_at_once() {
    let (_workspace, mut editor) = start();
    type_after(&mut editor, "\"dev", "!");
    wait(&mut editor, 299);
    assert!(errors(&mut editor).is_empty());
    wait(&mut editor, 1);
    assert_eq!(errors(&mut editor), [MALFORMED]);
    editor.replace(FILE, "!", "");
    assert!(errors(&mut editor).is_empty());
}

#[test]
fn a_shown_finding_stays_while_another_one_of_its_kind_waits() {
    let (_workspace, mut editor) = start();
    editor.replace(FILE, "\"test\"", "\"a pasted test\"");
    assert_eq!(errors(&mut editor), ["7 error malformed-realm"]);
    type_after(&mut editor, "pasted test", "s");
    type_after(&mut editor, "\"dev", "!");
    assert_eq!(errors(&mut editor), ["7 error malformed-realm"]);
    wait(&mut editor, 300);
    assert_eq!(errors(&mut editor), [MALFORMED, "7 error malformed-realm"]);
}

#[test]
fn a_name_on_the_way_marks_no_other_file() {
    let (_workspace, mut editor) = start();
    type_after(&mut editor, "= \"even", "ts");
    assert!(editor.problems(OTHER).is_empty());
    // The last comparison has seen the duplicate.
    editor.hold(Hold::Job);
    type_after(&mut editor, "= \"events", "2");
    wait(&mut editor, 1000);
    assert!(editor.problems(OTHER).is_empty());
    editor.release(Hold::Job);
    assert!(editor.problems(OTHER).is_empty());

    editor.replace(FILE, "2\"", "\"");
    wait(&mut editor, 500);
    assert_eq!(editor.problems(OTHER), [DUPLICATE]);
}

#[test]
fn a_paste_and_a_save_do_not_wait() {
    let steps: [fn(&mut TestEditor); 2] = [
        |editor| editor.replace(FILE, "= \"second", "= \"pasted"),
        |editor| editor.save(FILE),
    ];
    for step in steps {
        let (_workspace, mut editor) = start();
        type_after(&mut editor, "\"dev", "!");
        assert!(errors(&mut editor).is_empty());
        step(&mut editor);
        assert_eq!(errors(&mut editor), [MALFORMED]);
    }
}

#[test]
fn a_syntax_error_does_not_wait() {
    let (_workspace, mut editor) = start();

    type_after(&mut editor, r#"= "first""#, ")");
    assert!(editor.problems(FILE).contains(&"2 hint syntax".to_owned()));
}

#[test]
fn a_client_that_pulls_is_told_to_ask_again() {
    let (workspace, _) = start();
    let mut editor = TestEditor::builder(workspace.root())
        .pull_diagnostics()
        .start();
    editor.open(FILE);
    editor.hold(Hold::Pauses);
    type_after(&mut editor, "\"dev", "!");
    assert!(errors(&mut editor).is_empty());
    wait(&mut editor, 300);
    assert_eq!(errors(&mut editor), [MALFORMED]);
}
