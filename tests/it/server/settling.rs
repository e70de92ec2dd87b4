//! Tests the language server's timing (its debounce delays and its progress report at startup), and
//! the test harness that makes timing predictable.
//!
//! Before the test editor returns a result, it sends the test-only request `gantrycd/settle`, which
//! the server answers once it is idle. The server's clock is also frozen, and only moves when a
//! test calls `advance`. Debounce delays are skipped, unless a test enables them with
//! `Hold::Pauses`.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::repositories::{TOPIC, add_stack};
use gantrycd_support::test_editor::{Hold, TestEditor};
use serde_json::json;

/// The error on line 1 when both topics have the same name.
const DUPLICATE: &str = "1 error duplicate-identity";

/// Creates stack `b` with [`TOPIC`], an SNS topic with `name = "events"`, and stack `a` with the
/// same block but `name = "orders"`. Giving them the same name makes them duplicates.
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
fn test_harness_waits_until_the_server_has_analyzed_the_last_edit_or_file_write() {
    let workspace = two_topics();
    let mut editor = TestEditor::start(workspace.root());
    // Rename the topics in turn, `a` in the editor and `b` on disk, so that the duplicate comes and
    // goes. Repeat this, so that a race would be likely to show up.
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
fn cross_stack_checks_run_150_milliseconds_after_the_last_edit() {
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
fn cross_stack_checks_run_after_one_second_even_if_typing_never_pauses() {
    let workspace = two_topics();
    let mut editor = TestEditor::start(workspace.root());
    editor.hold(Hold::Pauses);
    editor.replace("a/main.tf", "orders", "events");
    // Insert a comment every 100 ms, which never leaves the 150 ms pause that starts the checks.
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
    // Each case has the duration of startup, and the kinds of `$/progress` notifications expected.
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
fn test_only_settle_request_is_refused_by_a_normally_started_server() {
    let workspace = two_topics();
    // With the real clock, the server runs as it does for users.
    let mut editor = TestEditor::builder(workspace.root()).real_clock().start();
    let params = json!({ "milliseconds": 0, "held": ["Job"] });
    let refusal = editor.try_request("gantrycd/settle", params).unwrap_err();
    assert_eq!(refusal["message"], "Method not found");
}
