//! Tracks whether the user is typing, so that findings about half-typed text can be held back.
//!
//! While the user types `outputs.subnet_ids`, the configuration briefly refers to an output named
//! `subnet_i`, which doesn't exist. A finding about that would only flicker, so new findings wait
//! until the typing pauses. Larger edits, such as a paste or a quick fix, aren't treated as typing.

use std::sync::Arc;
use std::time::Duration;

use gantrycd_base::text::TextChange;
use tower_lsp::ls_types::TextDocumentContentChangeEvent;

use super::Session;
use crate::runtime::clock;

/// How long after the last keystroke the user is considered to have stopped typing.
const REST: Duration = Duration::from_millis(500);

/// The most non-whitespace characters that an edit can insert and still be considered typing. One
/// keystroke may also insert closing brackets, and some clients batch a few keystrokes.
const MAX_TYPED_CHARACTERS: usize = 3;

/// Whether the user is typing (`Active`), has stopped but the checks haven't caught up yet
/// (`Rested`), or nothing needs to be held back (`Over`).
#[derive(Clone, Copy, PartialEq, Default)]
pub(crate) enum Typing {
    Active,
    /// The user has stopped typing, but cross-stack findings may still refer to half-typed text or
    /// to the text before an undo. Contains the first revision whose results can be shown.
    Rested(u64),
    #[default]
    Over,
}

/// Whether an edit from `old` to `new` looks like a keystroke rather than a paste, a cut or a quick
/// fix.
pub(super) fn is_key_press(edit: &TextDocumentContentChangeEvent, old: &str, new: &str) -> bool {
    let change = TextChange::new(old, new);
    let removed = &old.as_bytes()[change.old.range()];
    let added = match edit.range {
        Some(_) => edit.text.as_str().into(),
        None => String::from_utf8_lossy(&new.as_bytes()[change.new.range()]),
    };
    // A keystroke can replace a selected word or change indentation, so a removal only rules out
    // typing if it includes both a line break and non-whitespace text.
    let cuts_line = removed.contains(&b'\n') && !removed.trim_ascii().is_empty();
    !cuts_line
        && added
            .chars()
            .filter(|c| !c.is_whitespace())
            .nth(MAX_TYPED_CHARACTERS)
            .is_none()
}

impl Session {
    /// Updates the typing state for an edit. Must be called before the edit is recorded as a
    /// change, because it refers to the next revision.
    pub(super) fn note_edit(&self, is_typed: bool) {
        self.typing.send_replace(if is_typed {
            Typing::Active
        } else {
            Typing::Rested(self.revision() + 1)
        });
    }

    /// Marks the user as having stopped typing, so that new findings can be shown from the next
    /// revision on.
    pub(crate) fn mark_typing_paused(&self) {
        self.typing.send_if_modified(|typing| {
            let is_active = *typing == Typing::Active;
            if is_active {
                *typing = Typing::Rested(self.revision() + 1);
            }
            is_active
        });
    }

    /// Records that all checks, including the cross-stack ones, have run for `revision`. If the
    /// typing had stopped by that revision, nothing is held back any longer.
    pub(crate) fn note_all_checked(&self, revision: u64) {
        self.typing.send_if_modified(|typing| {
            let is_over = matches!(*typing, Typing::Rested(since) if since <= revision);
            if is_over {
                *typing = Typing::Over;
            }
            is_over
        });
    }

    pub(crate) async fn wait_until_typing_pauses(&self) {
        _ = self
            .typing
            .subscribe()
            .wait_for(|it| *it != Typing::Active)
            .await;
    }

    /// Waits for each pause in typing, and then wakes the analysis so that withheld findings are
    /// published. Never returns.
    pub(crate) async fn watch_typing(self: Arc<Self>) {
        let mut typing = self.typing.subscribe();
        loop {
            _ = typing.wait_for(|it| *it == Typing::Active).await;
            if clock::before(clock::pause(REST), typing.changed())
                .await
                .is_none()
            {
                self.mark_typing_paused();
                self.wake_analysis();
            }
        }
    }
}
