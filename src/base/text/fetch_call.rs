//! Names the fetch of states as the user starts it: by a command, or by the action of an editor.

use std::fmt::Display;
use std::sync::atomic::{AtomicBool, Ordering};

/// The title of the editor's action.
pub const FETCH_ACTION: &str = "Fetch the states";

/// Like a locale, it holds for all texts of the process.
static WRITES_FOR_EDITOR: AtomicBool = AtomicBool::new(false);

/// Must be called before the first text is written.
pub fn write_for_editor() {
    WRITES_FOR_EDITOR.store(true, Ordering::Relaxed);
}

pub fn writes_for_editor() -> bool {
    WRITES_FOR_EDITOR.load(Ordering::Relaxed)
}

/// `command` starts with `refresh`. It must lack `--force`, because the action never forces.
pub fn fetch_call(command: impl Display) -> String {
    if writes_for_editor() {
        format!("\"{FETCH_ACTION}\"")
    } else {
        format!("`gantrycd-ls {command}`")
    }
}
