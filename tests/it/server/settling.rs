//! Tests the two mechanisms that the other language server tests rely on.
//!
//! Before the test editor returns a result, it *settles*: it sends `gantrycd/settle`, which the
//! server answers once it is idle. The server's clock is also frozen, and only moves when a test
//! calls `advance`. Debounce delays are skipped, unless a test enables them with `Hold::Pauses`.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::repositories::{TOPIC, add_stack};
use gantrycd_support::test_editor::{Hold, TestEditor};
use serde_json::json;

/// The error on line 1 when both topics have the same name.
const DUPLICATE: &str = "1 error duplicate-identity";

/// Creates stack `a` with a topic named `orders`, and stack `b` with one named `events`. Giving
/// them the same name makes them duplicates.
fn two_topics() -> Example {
    let workspace = Example::empty();
    add_stack(
        &workspace,
        "a",
        "a",
        &TOPIC.replace("= \"events", "= \"orders"),
    );
    add_stack(&workspace, "b", "b", TOPIC);
    workspace
}

#[test]
fn test_editor_always_sees_the_result_of_the_last_edit_or_write() {
    let workspace = two_topics();
    let mut editor = TestEditor::start(workspace.root());
    // Repeat the changes, so that a race would be likely to show up.
    for _ in 0..25 {
        editor.replace("a/main.tf", "orders", "events");
        assert_eq!(editor.problems("b/main.tf"), [DUPLICATE]);
        workspace.write("b/main.tf", TOPIC.replace("events", "others"));
        assert!(editor.problems("a/main.tf").is_empty());
        workspace.write("b/main.tf", TOPIC);
        assert_eq!(editor.problems("b/main.tf"), [DUPLICATE]);
        editor.replace("a/main.tf", "= \"events", "= \"orders");
        assert!(editor.problems("b/main.tf").is_empty());
    }
}

#[test]
fn stacks_are_compared_150_milliseconds_after_the_last_edit() {
    let workspace = two_topics();
    let mut editor = TestEditor::start(workspace.root());
    editor.hold(Hold::Pauses);
    editor.replace("a/main.tf", "orders", "events");
    editor.advance(Duration::from_millis(149));
    assert!(editor.problems("b/main.tf").is_empty());
    editor.advance(Duration::from_millis(1));
    assert_eq!(editor.problems("b/main.tf"), [DUPLICATE]);
}

#[test]
fn stacks_are_compared_after_a_second_of_edits_without_a_pause() {
    let workspace = two_topics();
    let mut editor = TestEditor::start(workspace.root());
    editor.hold(Hold::Pauses);
    editor.replace("a/main.tf", "orders", "events");
    // An edit every 100 ms never leaves the 150 ms pause that would start a comparison.
    for _ in 0..10 {
        assert!(editor.problems("b/main.tf").is_empty());
        editor.replace("a/main.tf", "}", "/* note */ }");
        editor.advance(Duration::from_millis(100));
    }
    assert_eq!(editor.problems("b/main.tf"), [DUPLICATE]);
}

#[test]
fn progress_is_shown_once_startup_has_taken_300_milliseconds() {
    let workspace = two_topics();
    for (milliseconds, expected) in [(299, &[][..]), (300, &["begin", "report", "end"])] {
        // Pause the first analysis, so that startup takes exactly this long.
        let mut editor = TestEditor::builder(workspace.root())
            .capabilities(json!({ "window": { "workDoneProgress": true } }))
            .hold(Hold::Plans)
            .start();
        editor.advance(Duration::from_millis(milliseconds));
        editor.release(Hold::Plans);
        editor.advance(Duration::from_secs(1));
        let progress = editor.take("$/progress");
        let kinds: Vec<_> = progress.iter().map(|it| &it["value"]["kind"]).collect();
        assert_eq!(kinds, expected);
    }
}

#[test]
fn settle_request_is_unavailable_outside_of_tests() {
    let workspace = two_topics();
    // With the real clock, the server runs as it does for users.
    let mut editor = TestEditor::builder(workspace.root()).real_clock().start();
    let params = json!({ "milliseconds": 0, "held": ["Job"] });
    let refusal = editor.try_request("gantrycd/settle", params).unwrap_err();
    assert_eq!(refusal["message"], "Method not found");
}
