//! Measures the time from a keystroke until its completions arrive.

use std::path::Path;
use std::time::Duration;

use gantrycd_support::test_editor::TestEditor;

use crate::editor::{connect, wait_for_analysis};
use crate::table::Times;

const BEFORE_CURSOR: &str = "\nresource \"aws_sqs_queue\" \"completed\" {\n  tags = {\n    \"";
const AFTER_CURSOR: &str = "\" = \"\"\n  }\n}\n";
const TYPED: &str = "gantrycd:resource-id";

/// Longer than the server's pause, so that the next key meets a running analysis.
const PAUSE: Duration = Duration::from_millis(200);

/// Types the key of a tag into an open file, and removes it again.
pub fn after_keys(editor: &mut TestEditor, file: &str) -> Times {
    let end = editor.text(file).len();
    editor.replace_bytes(file, end..end, &[BEFORE_CURSOR, AFTER_CURSOR].concat());
    let mut times = Times::default();
    for (at, letter) in (end + BEFORE_CURSOR.len()..).zip(TYPED.chars()) {
        editor.replace_bytes(file, at..at, &letter.to_string());
        let pressed = editor.connection.sent_at;
        let id = editor.send_request_at("textDocument/completion", file, at + 1);
        let answer = editor.answer(id).unwrap();
        times.add(pressed.elapsed());
        assert!(answer["items"][0].is_object(), "no completion in {file}");
        editor.read_until(PAUSE, |_| false);
    }
    editor.replace_bytes(file, end..editor.text(file).len(), "");
    wait_for_analysis(editor);
    times
}

/// The same in a server that has just started. The cache must be empty.
pub fn during_start(root: &Path, program: &Path, cache: &Path, file: &str) -> Times {
    let mut editor = connect(root, program, cache);
    editor.open(file);
    let times = after_keys(&mut editor, file);
    editor.finish();
    times
}
