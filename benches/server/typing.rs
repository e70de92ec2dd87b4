//! Measures how the server keeps up with fast typing that doesn't wait for its responses.

use std::collections::VecDeque;
use std::path::Path;
use std::time::{Duration, Instant};

use gantrycd_support::process::processor_time;
use gantrycd_support::test_editor::TestEditor;

use crate::editor::{read_until_silent, save};
use crate::generate::saved_workspace::Restored;
use crate::table::{Column, Times};
use crate::{BLOCK, MAX_WAIT};

const KEYS_A_SECOND: u32 = 30;

/// The number of key presses between two saves.
const SAVED: usize = 60;

/// Types in a file for a time. Each key press changes the findings or their positions, so the editor
/// notices diagnostics that do not fit their version of the text.
pub fn measure(
    editor: &mut TestEditor,
    root: &Path,
    file: &str,
    seconds: Duration,
    column: &mut Column,
) {
    let _restored = Restored::new(root.join(file));
    editor.open(file);
    let (before, after) = BLOCK.split_once('|').expect("there is a cursor");
    let mut cursor = editor.text(file).len();
    editor.replace_bytes(file, cursor..cursor, &[before, after].concat());
    cursor += before.len();
    read_until_silent(editor, Duration::from_millis(500));

    let server = editor.connection.process_id();
    let (begin, spent) = (Instant::now(), processor_time(server));
    let mut behind = Times::default();
    let mut waiting = VecDeque::new();
    let mut next = begin;
    for key in 1.. {
        next += Duration::from_secs(1) / KEYS_A_SECOND;
        let version = match key % 10 {
            // moves everything below
            0 => {
                cursor += 1;
                editor.replace_bytes(file, 0..0, "\n")
            }
            9 => {
                cursor -= 2;
                editor.replace_bytes(file, cursor..cursor + 2, "")
            }
            _ => {
                cursor += 1;
                editor.replace_bytes(file, cursor - 1..cursor - 1, "x")
            }
        };
        waiting.push_back((version, editor.connection.sent_at));
        if key % SAVED == 0 {
            save(editor, file);
        }
        while Instant::now() < next {
            editor.read_message(next.saturating_duration_since(Instant::now()));
            answered(editor, file, &mut waiting, &mut behind);
        }
        // The last key must give a new list, even if a busy server skips the keys before it.
        if key % 10 == 0 && begin.elapsed() >= seconds {
            break;
        }
    }
    let (took, spent) = (begin.elapsed(), processor_time(server) - spent);
    let is_complete = editor.read_until(MAX_WAIT, |it| {
        answered(it, file, &mut waiting, &mut behind);
        waiting.is_empty()
    });
    assert!(is_complete, "no diagnostics of the last text");
    let cores = spent.as_secs_f64() / took.as_secs_f64();
    column.add("typing: key to a list as new", "", behind);
    column.add("typing: cores", "< 1", format!("{cores:.2}"));
    editor.close(file);
}

/// Removes the key presses that the server has handled.
fn answered(
    editor: &mut TestEditor,
    file: &str,
    waiting: &mut VecDeque<(i64, Instant)>,
    behind: &mut Times,
) {
    let seen = editor.diagnostics(file).version;
    while let Some((version, sent)) = waiting.front()
        && Some(*version) <= seen
    {
        behind.add(editor.connection.received_at - *sent);
        waiting.pop_front();
    }
}
