//! Completion and hover in `gantrycd.hcl`, the workspace's settings file.
//!
//! Most keys and values come straight from the settings schema, via `KeyCursor`. This module adds
//! what depends on the workspace: stack names and the effective settings of each check.

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{CHECK_CODES, Check, Severity};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::settings::Settings;
use gantrycd_inputs::settings::keys::{CHECK_CODE, SettingsKeys, SettingsLabel, SettingsSource};

use crate::report::markdown;

use super::completion::{Completion, CompletionKind};
use super::hover::{Hover, LinkBuilder};
use super::key_cursor::{KeyCursor, SettingsPosition};

fn find_cursor(file: &ConfigFile, offset: u32) -> Option<(KeyCursor<'_>, SettingsPosition)> {
    let cursor = KeyCursor::find(file, offset)?;
    let position = cursor.position(SettingsKeys::new(SettingsSource::File, CHECK_CODES))?;
    Some((cursor, position))
}

/// Builds the hover for the key or value at byte `offset`. `editor` contains the settings made in
/// the editor.
pub(super) fn hover(
    snapshot: &Snapshot,
    editor: &Settings,
    file: &ConfigFile,
    offset: u32,
    link: LinkBuilder,
) -> Option<Hover> {
    let (cursor, position) = find_cursor(file, offset)?;
    let markdown = match position {
        SettingsPosition::Key(keys) if keys.find(cursor.text())?.name == CHECK_CODE => {
            describe_check(
                &snapshot.merged_settings_at(&file.path, editor),
                Check::by_code(cursor.text())?,
                link,
            )
        }
        _ => cursor.describe(position)?.to_owned(),
    };
    let span = cursor.word.span;
    Some(Hover { markdown, span })
}

/// Describes a check in Markdown: its effective severity and exclusions, where they are set, and
/// what it reports.
fn describe_check(settings: &Settings, check: &Check, link: LinkBuilder) -> String {
    let source = |name: &str| match settings.location(&format!("checks.{}.{name}", check.code)) {
        Some(location) => format!("set {}", markdown::link("here", &link(location))),
        None => "set in your editor settings".to_owned(),
    };
    let default = check.severity.as_str();
    let in_editor = check.severity_in_editor().as_str();
    let check_settings = settings.check(check.code);
    let mut text = match check_settings.and_then(|it| it.severity) {
        Some(severity) => {
            let severity = Severity::from_setting(severity).map_or("off", |it| it.as_str());
            format!("Severity `{severity}`, {}", source("severity"))
        }
        None if default == in_editor => format!("Default severity `{default}`"),
        None => format!("Default severity `{default}` (`{in_editor}` in editors)"),
    };
    if let Some(exclude) = check_settings.and_then(|it| it.exclude.as_ref()) {
        let globs = exclude
            .texts
            .iter()
            .map(markdown::code)
            .collect::<Vec<_>>()
            .join(", ");
        text += &format!("  \nNot reported in {globs}, {}", source("exclude"));
    }
    format!("{text}\n\n{}", check.description())
}

/// Completes the key, value or stack name at byte `offset`.
pub(super) fn complete(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Vec<Completion> {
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
