//! Tells whether the user is typing.
//!
//! On the way to `outputs.subnet_ids`, the text reads the output `subnet_i`, which does not exist.
//! A finding about that would only flash, so new findings wait until the keys rest.

use std::sync::Arc;
use std::time::Duration;

use gantrycd_base::text::TextChange;
use tower_lsp::ls_types::TextDocumentContentChangeEvent;

use super::Session;
use crate::runtime::clock;

/// The keys rest if none was pressed for this long.
const REST: Duration = Duration::from_millis(500);

/// One key can add closing brackets too, and some clients join a few keys.
const MAX_TYPED_CHARACTERS: usize = 3;

#[derive(Clone, Copy, PartialEq, Default)]
pub(crate) enum Typing {
    Active,
    /// The keys rest, but the findings between stacks can still be about a half-typed text, or about
    /// the text before an undo. Has the first revision with the present text.
    Rested(u64),
    #[default]
    Over,
}

/// Whether an edit from `old` to `new` looks like a key press, and not like a paste, a cut or a fix.
pub(super) fn is_key_press(edit: &TextDocumentContentChangeEvent, old: &str, new: &str) -> bool {
    let change = TextChange::new(old, new);
    let removed = &old.as_bytes()[change.old.range()];
    let added = match edit.range {
        Some(_) => edit.text.as_str().into(),
        None => String::from_utf8_lossy(&new.as_bytes()[change.new.range()]),
    };
    // A key can replace a selected word, and it can add or remove indentation.
    let cuts_line = removed.contains(&b'\n') && !removed.trim_ascii().is_empty();
    !cuts_line
        && added
            .chars()
            .filter(|c| !c.is_whitespace())
            .nth(MAX_TYPED_CHARACTERS)
            .is_none()
}

impl Session {
    /// Records whether an edit was typed. It must be called before the edit is recorded.
    pub(super) fn note_edit(&self, is_typed: bool) {
        self.typing.send_replace(if is_typed {
            Typing::Active
        } else {
            Typing::Rested(self.revision() + 1)
        });
    }

    /// Lets the next change show all new findings.
    pub(crate) fn rest_keys(&self) {
        self.typing.send_if_modified(|typing| {
            let is_active = *typing == Typing::Active;
            if is_active {
                *typing = Typing::Rested(self.revision() + 1);
            }
            is_active
        });
    }

    /// Records that all findings, also those between stacks, belong to this revision.
    pub(crate) fn note_all_checked(&self, revision: u64) {
        self.typing.send_if_modified(|typing| {
            let is_over = matches!(*typing, Typing::Rested(since) if since <= revision);
            if is_over {
                *typing = Typing::Over;
            }
            is_over
        });
    }

    pub(crate) async fn wait_until_keys_rest(&self) {
        _ = self
            .typing
            .subscribe()
            .wait_for(|it| *it != Typing::Active)
            .await;
    }

    /// Ends each run of keys after a rest. It never returns.
    pub(crate) async fn watch_typing(self: Arc<Self>) {
        let mut typing = self.typing.subscribe();
        loop {
            _ = typing.wait_for(|it| *it == Typing::Active).await;
            if clock::before(clock::pause(REST), typing.changed())
                .await
                .is_none()
            {
                self.rest_keys();
                self.wake_analysis();
            }
        }
    }
}
