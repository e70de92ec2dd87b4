//! Helpers that simulate a user who fetches state from an editor and responds to its messages.

use std::time::Duration;

use gantrycd_support::test_editor::TestEditor;
use serde_json::{Value, json};

pub const QUESTION: &str = "window/showMessageRequest";

/// After this time, a new server asks its question or runs its first round.
pub const FIRST_ROUND: Duration = Duration::from_millis(500);

/// The time between two rounds.
pub const ROUND: Duration = Duration::from_secs(30);

/// The time between two rounds for a state that no open file needs.
pub const UNWATCHED_ROUND: Duration = Duration::from_secs(5 * 60);

#[track_caller]
pub fn refresh(editor: &mut TestEditor, argument: Value) -> Value {
    editor
        .execute("gantrycd.refresh", json!([argument]))
        .unwrap()
}

/// Clicks a button of the oldest open question, and returns its text.
#[track_caller]
pub fn choose(editor: &mut TestEditor, title: &str) -> String {
    // The user has seen these, so they no longer count as new messages.
    editor.take(QUESTION);
    let button = json!({ "title": title });
    let question = editor.answer_question(QUESTION, button.clone());
    let buttons = question["actions"].as_array().unwrap();
    assert!(buttons.contains(&button), "{question}");
    question["message"].as_str().unwrap().to_owned()
}

/// Takes the only new message, which may have buttons.
#[track_caller]
pub fn take_message(editor: &mut TestEditor) -> String {
    let mut messages = take_messages(editor);
    assert_eq!(messages.len(), 1, "{messages:#?}");
    messages.remove(0)
}

#[track_caller]
pub fn assert_no_message(editor: &mut TestEditor) {
    assert_eq!(take_messages(editor), [""; 0]);
}

fn take_messages(editor: &mut TestEditor) -> Vec<String> {
    ["window/showMessage", QUESTION]
        .into_iter()
        .flat_map(|method| editor.take(method))
        .map(|params| params["message"].as_str().unwrap().to_owned())
        .collect()
}
