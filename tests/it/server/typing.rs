//! Tests that new findings are held back until the user has stopped typing for 500 ms.
//!
//! A diagnostic is written as `LINE SEVERITY CODE`. To cause one, most tests type `!` into the
//! realm tag of the first queue, which makes the realm malformed.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::repositories::{TOPIC, add_stack};
use gantrycd_support::test_editor::{Hold, TestEditor};
use indoc::indoc;

const EDITED_FILE: &str = "a/main.tf";
const OTHER_FILE: &str = "b/main.tf";
const MALFORMED: &str = "3 error malformed-realm";
const DUPLICATE: &str = "1 error duplicate-identity";
const QUEUES: &str = indoc! {r#"
    resource "aws_sqs_queue" "first" {
      name = "first"
      tags = { "gantrycd:resource-identity-realm" = "dev" }
    }
    resource "aws_sqs_queue" "second" {
      name = "second"
      tags = { "gantrycd:resource-identity-realm" = "test" }
    }
"#};

/// Opens stack `a`, which has [`QUEUES`] and an SNS topic with `name = "even"`. Stack `b` has the
/// same topic with `name = "events"`. The server's debounce delays only pass when the test calls
/// [`wait`].
fn start() -> (Example, TestEditor) {
    let workspace = Example::empty();
    add_stack(
        &workspace,
        "a",
        "a",
        &(QUEUES.to_owned() + &TOPIC.replace("= \"events", "= \"even")),
    );
    add_stack(&workspace, "b", "b", TOPIC);
    let mut editor = TestEditor::start(workspace.root());
    editor.open(EDITED_FILE);
    editor.hold(Hold::Pauses);
    (workspace, editor)
}

/// Types `keys` after the first occurrence of `before`. Each keystroke is followed by 200 ms, which
/// is long enough for the server to compare the stacks.
fn type_after(editor: &mut TestEditor, before: &str, keys: &str) {
    let start = editor.text(EDITED_FILE).find(before).unwrap() + before.len();
    for (offset, key) in keys.char_indices() {
        editor.replace_bytes(
            EDITED_FILE,
            start + offset..start + offset,
            &key.to_string(),
        );
        wait(editor, 200);
    }
}

fn wait(editor: &mut TestEditor, milliseconds: u64) {
    editor.advance(Duration::from_millis(milliseconds));
}

/// Returns the errors that are currently shown in [`EDITED_FILE`].
fn errors(editor: &mut TestEditor) -> Vec<String> {
    let mut problems = editor.problems(EDITED_FILE);
    problems.retain(|it| it.contains("error"));
    problems
}

#[test]
fn new_finding_is_delayed_by_500_ms_but_a_resolved_one_disappears_at_once() {
    let (_workspace, mut editor) = start();
    type_after(&mut editor, "\"dev", "!");
    // 200 ms have already passed since the keystroke.
    wait(&mut editor, 299);
    assert!(errors(&mut editor).is_empty());
    wait(&mut editor, 1);
    assert_eq!(errors(&mut editor), [MALFORMED]);
    editor.replace(EDITED_FILE, "!", "");
    assert!(errors(&mut editor).is_empty());
}

#[test]
fn existing_finding_stays_visible_while_a_new_one_is_delayed() {
    let (_workspace, mut editor) = start();
    // A paste isn't treated as typing, so its finding appears at once.
    editor.replace(EDITED_FILE, "\"test\"", "\"a pasted test\"");
    assert_eq!(errors(&mut editor), ["7 error malformed-realm"]);
    // Keep typing in that realm, and then make the other one malformed too.
    type_after(&mut editor, "pasted test", "s");
    type_after(&mut editor, "\"dev", "!");
    assert_eq!(errors(&mut editor), ["7 error malformed-realm"]);
    wait(&mut editor, 300);
    assert_eq!(errors(&mut editor), [MALFORMED, "7 error malformed-realm"]);
}

#[test]
fn half_typed_name_is_not_reported_as_a_duplicate_in_another_file() {
    let (_workspace, mut editor) = start();
    // On the way to `events2`, the name briefly matches the topic in the other stack.
    type_after(&mut editor, "= \"even", "ts");
    assert!(editor.problems(OTHER_FILE).is_empty());
    // Pause the background job that compares stacks, so that its latest result still contains the
    // duplicate when the delay ends. That outdated result must not be shown.
    editor.hold(Hold::Job);
    type_after(&mut editor, "= \"events", "2");
    wait(&mut editor, 1000);
    assert!(editor.problems(OTHER_FILE).is_empty());
    editor.release(Hold::Job);
    assert!(editor.problems(OTHER_FILE).is_empty());

    // If the user goes back to `events` and stops there, the duplicate is reported.
    editor.replace(EDITED_FILE, "2\"", "\"");
    wait(&mut editor, 500);
    assert_eq!(editor.problems(OTHER_FILE), [DUPLICATE]);
}

#[test]
fn pasting_or_saving_immediately_shows_findings_that_were_held_back_during_typing() {
    // Either paste a new name into the second queue, or save the file.
    let steps: [fn(&mut TestEditor); 2] = [
        |editor| editor.replace(EDITED_FILE, "= \"second", "= \"pasted"),
        |editor| editor.save(EDITED_FILE),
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
fn syntax_error_is_reported_without_delay() {
    let (_workspace, mut editor) = start();

    type_after(&mut editor, r#"= "first""#, ")");
    assert!(
        editor
            .problems(EDITED_FILE)
            .contains(&"2 hint syntax".to_owned())
    );
}

#[test]
fn client_that_pulls_diagnostics_sees_new_findings_500_ms_after_the_last_keystroke() {
    let (workspace, _) = start();
    let mut editor = TestEditor::builder(workspace.root())
        .pull_diagnostics()
        .start();
    editor.open(EDITED_FILE);
    editor.hold(Hold::Pauses);
    type_after(&mut editor, "\"dev", "!");
    assert!(errors(&mut editor).is_empty());
    wait(&mut editor, 300);
    assert_eq!(errors(&mut editor), [MALFORMED]);
}
