//! Completion and hover in `gantrycd.hcl`, the workspace's settings file.
//!
//! Most keys and values come straight from the settings schema, via `KeyCursor`. This module adds
//! what depends on the workspace: the names of its stacks, and the entries of `scopes`.

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{CHECK_CODES, Check};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::settings::keys::{CHECK_CODE, SettingsKeys, SettingsLabel, SettingsSource};

use super::completion::{Completion, CompletionKind};
use super::hover::Hover;
use super::key_cursor::{KeyCursor, SettingsPosition};
use super::scope_settings::ScopePosition;

fn find_cursor(file: &ConfigFile, offset: u32) -> Option<(KeyCursor<'_>, SettingsPosition)> {
    let cursor = KeyCursor::find(file, offset)?;
    let position = cursor.position(SettingsKeys::new(SettingsSource::File, CHECK_CODES))?;
    Some((cursor, position))
}

/// Builds the hover for the key or value at byte `offset`.
pub(super) fn hover(file: &ConfigFile, offset: u32) -> Option<Hover> {
    let (cursor, position) = find_cursor(file, offset)?;
    let markdown = match position {
        SettingsPosition::Key(keys) if keys.find(cursor.text())?.name == CHECK_CODE => {
            Check::by_code(cursor.text())?.description().to_owned()
        }
        _ => cursor.describe(position)?.to_owned(),
    };
    let span = cursor.word.span;
    Some(Hover { markdown, span })
}

/// Completes the key, value or stack name at byte `offset`.
pub(super) fn complete(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Vec<Completion> {
    if let Some(cursor) = KeyCursor::find(file, offset)
        && let Some(position) = ScopePosition::find(&cursor)
    {
        return position.complete(snapshot, &cursor);
    }
    let Some((cursor, position)) = find_cursor(file, offset) else {
        return Vec::new();
    };
    let SettingsPosition::Label(SettingsLabel::Stack) = position else {
        return cursor.complete(position);
    };
    let labels = file
        .blocks()
        .filter_map(|block| block.labels.first().copied());
    let others = labels.filter(|label| !label.span.touches(offset));
    let used: Vec<_> = others.map(|label| label.text).collect();
    let names = snapshot.stacks.iter_lazy().map(|stack| &*stack.name);
    let free = names.filter(|name| !used.contains(name));
    free.map(|name| cursor.complete_text(name, CompletionKind::Stack, ""))
        .collect()
}
