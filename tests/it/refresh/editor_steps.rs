//! Helpers that simulate a user who fetches state from an editor and responds to its messages.

use std::time::Duration;

use gantrycd_support::test_editor::TestEditor;
use serde_json::{Value, json};

/// The LSP method for a prompt, which is a message with buttons.
pub const QUESTION: &str = "window/showMessageRequest";

/// How long a new language server waits before it asks for consent to fetch state, or first polls
/// the backends for newer state.
pub const FIRST_POLL_DELAY: Duration = Duration::from_millis(500);

/// The time between background polls for the stacks of open files.
pub const POLL_INTERVAL: Duration = Duration::from_secs(30);

/// The time between background polls for all other stacks.
pub const SLOW_POLL_INTERVAL: Duration = Duration::from_secs(5 * 60);

/// Executes the `gantrycd.refresh` command, and returns its result.
#[track_caller]
pub fn refresh(editor: &mut TestEditor, argument: Value) -> Value {
    editor
        .execute("gantrycd.refresh", json!([argument]))
        .unwrap()
}

/// The ID and title of each button. Editor plugins rely on the IDs, and older ones on the titles.
const BUTTONS: [(&str, &str); 7] = [
    ("keep", "Fetch and keep current"),
    ("once", "Fetch once"),
    ("never", "Not for this repository"),
    ("retry", "Retry"),
    ("replace", "Replace the outdated states"),
    ("fetch-again", "Fetch again"),
    ("show-log", "Show Log"),
];

/// Clicks the button `title` on the oldest unanswered prompt, and returns the prompt's text.
/// Asserts that the prompt really has that button, with the ID from [`BUTTONS`].
#[track_caller]
pub fn choose(editor: &mut TestEditor, title: &str) -> String {
    // The user has now seen the prompts, so `take_message` shouldn't return them.
    editor.take(QUESTION);
    let prompt = editor.answer_question(QUESTION, json!({ "title": title }));
    let (id, _) = BUTTONS.iter().find(|(_, it)| *it == title).expect(title);
    let button = json!({ "id": id, "title": title });
    let buttons = prompt["actions"].as_array().unwrap();
    assert!(buttons.contains(&button), "{prompt}");
    prompt["message"].as_str().unwrap().to_owned()
}

/// Asserts that exactly one message or prompt was shown since the last call, and returns its text.
#[track_caller]
pub fn take_message(editor: &mut TestEditor) -> String {
    let mut messages = take_messages(editor);
    assert_eq!(messages.len(), 1, "{messages:#?}");
    messages.remove(0)
}

/// Asserts that no new message or prompt was shown.
#[track_caller]
pub fn assert_no_message(editor: &mut TestEditor) {
    assert_eq!(take_messages(editor), [""; 0]);
}

/// Returns the line and column where `text` first occurs in an open file.
#[track_caller]
pub fn position_of(editor: &TestEditor, file: &str, text: &str) -> (u32, u32) {
    editor.find_position(file, editor.text(file).find(text).unwrap())
}

/// Returns the text of each message and prompt shown since the last call.
fn take_messages(editor: &mut TestEditor) -> Vec<String> {
    ["window/showMessage", QUESTION]
        .into_iter()
        .flat_map(|method| editor.take(method))
        .map(|params| params["message"].as_str().unwrap().to_owned())
        .collect()
}
