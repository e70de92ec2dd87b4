//! Updates an existing GitHub settings file to match the environments and variables on GitHub, for
//! `github export --write`. The file is edited rather than regenerated, so that comments and
//! formatting survive.
//!
//! The update finds the first difference, makes one edit, reparses the file and repeats. Edits
//! therefore never overlap, and the final pass, which finds no difference, confirms that the file
//! contains the exported values.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{EntryExpression, Expression, ExpressionKind};
use hcl::Value;

use crate::config::ConfigFile;
use crate::github::names::{environment_key, stored_variable_name};
use crate::settings::{constant_text, read_tree};

use super::edit::{SettingsEditor, SpanEdit, has_alias};
use super::format::is_default;
use super::{SettingPath, SettingsFile, rejection_message};

/// The reason a settings file can't be updated automatically.
#[derive(Debug, thiserror::Error)]
pub enum UpdateError {
    #[error("it uses YAML aliases, so one edit could change several settings")]
    Aliases,
    #[error("the updated file would be invalid: {0}")]
    InvalidResult(String),
    #[error("changing `{0}` would delete a comment")]
    DeletesComment(SettingPath),
    #[error("`{0}` is formatted in a way that can't be edited automatically")]
    UnsupportedLayout(SettingPath),
    #[error("changing `{0}` would also change a multi-line string next to it")]
    ChangesNeighbor(SettingPath),
}

impl SettingsFile {
    /// Returns the file's text, edited to match the `exported` settings. With `prune`, environments
    /// and variables that aren't in `exported` are removed.
    pub fn updated_text(&self, exported: &Value, prune: bool) -> Result<String, UpdateError> {
        if has_alias(&self.tree) {
            return Err(UpdateError::Aliases);
        }
        let mut file = self.file.clone();
        let mut edited = HashSet::new();
        loop {
            let editor = SettingsEditor::new(&file);
            let finder = EditFinder { editor, prune };
            let mut text = file.source().text().to_owned();
            let root = SettingPath::new("settings");
            let tree = read_tree(&file);
            let Some((path, edit)) = finder.in_object(&root, &tree, exported) else {
                return match Self::read(&file).problems.first() {
                    Some(problem) => Err(UpdateError::InvalidResult(rejection_message(problem))),
                    None => Ok(text),
                };
            };
            let (span, new) = edit.ok_or_else(|| UpdateError::DeletesComment(path.clone()))?;
            text.replace_range(span.range(), &new);
            file = Arc::new(ConfigFile::parse(file.path.clone(), Source::new(&text)));
            // Editing the same path twice means that the first edit didn't work. Giving up also
            // ensures that the loop ends.
            if !file.syntax_errors().is_empty() || !edited.insert(path.clone()) {
                return Err(UpdateError::UnsupportedLayout(path));
            }
            if file
                .yaml()
                .is_some_and(|new| !preserves_strings_outside_edit(span, &tree, new))
            {
                return Err(UpdateError::ChangesNeighbor(path));
            }
        }
    }
}

/// Whether an edit left every string outside its span unchanged. In YAML that isn't a given,
/// because blank lines and comments below a block scalar can be part of its value.
fn preserves_strings_outside_edit(edit: Span, old: &Expression, new: &Expression) -> bool {
    let old = texts(old);
    let new = texts(new);
    let before = old.iter().filter(|(_, span)| span.end <= edit.start);
    let after = old.iter().filter(|(_, span)| span.start >= edit.end);
    before
        .zip(&new)
        .chain(after.rev().zip(new.iter().rev()))
        .all(|((old, _), (new, _))| old == new)
}

/// Returns every string literal in `value` with its span, in source order.
fn texts(value: &Expression) -> Vec<(&str, Span)> {
    let nested = value.children().into_iter().flat_map(texts);
    value.literal().into_iter().chain(nested).collect()
}

/// Finds the first difference between the file and the exported settings, and builds the edit that
/// resolves it.
struct EditFinder<'a> {
    editor: SettingsEditor<'a>,
    prune: bool,
}

/// The next edit with the path of the setting it changes, or `None` if there is no difference. The
/// path identifies list items by name instead of by index. The inner edit is `None` if it would
/// delete a comment.
type NamedEdit = Option<(SettingPath, Option<SpanEdit>)>;

impl EditFinder<'_> {
    fn in_object(&self, path: &SettingPath, written: &Expression, exported: &Value) -> NamedEdit {
        // Items are matched by their name keys, so leave the user's spelling of those alone.
        let mut entries = exported
            .as_object()?
            .iter()
            .filter(|(key, _)| !NAME_KEYS.contains(&key.as_str()));
        entries.find_map(|(key, value)| {
            let path = path.join(key);
            let Some(entry) = written.entry(key) else {
                let add = || (path, Some(self.editor.add_entry(written, key, value)));
                return (!is_default(key, value)).then(add);
            };
            let entry = entry.value.entry("items").unwrap_or(entry);
            let text = constant_text(&entry.value, self.editor.file);
            match (&entry.value.kind, value) {
                (ExpressionKind::Tuple(_), Value::Array(items)) => {
                    self.in_list(&path, key, entry, items)
                }
                (ExpressionKind::Object(_), Value::Object(_)) => {
                    self.in_object(&path, &entry.value, value)
                }
                (ExpressionKind::Null, Value::Null) => None,
                (ExpressionKind::Bool(old), Value::Bool(new)) if old == new => None,
                (_, Value::Number(new)) if text == Some(new.to_string()) => None,
                (_, Value::String(new)) if text.as_ref() == Some(new) => None,
                _ => Some((path, self.editor.replace_value(entry, value))),
            }
        })
    }

    fn in_list(
        &self,
        path: &SettingPath,
        key: &str,
        entry: &EntryExpression,
        exported: &[Value],
    ) -> NamedEdit {
        let items = entry.value.elements();
        let names: Vec<_> = items
            .iter()
            .map(|item| self.written_name(key, item))
            .collect();
        let mut unmatched: HashMap<_, _> = names.iter().zip(items).collect();
        for value in exported {
            let name = exported_name(key, value);
            let edit = match unmatched.remove(&name) {
                Some(item) => self.in_object(&path.join(name), item, value),
                None => Some((path.join(name), Some(self.editor.add_item(entry, value)))),
            };
            if edit.is_some() {
                return edit;
            }
        }
        // Without `prune`, keep extra environments and variables. Extra reviewers and patterns are
        // removed regardless, because they are part of their environment's value.
        if !self.prune && matches!(key, "environments" | "variables") {
            return None;
        }
        let index = names
            .iter()
            .rposition(|name| unmatched.contains_key(name))?;
        let path = path.join(&names[index]).join(index);
        Some((path, Some(self.editor.remove_item(&entry.value, index))))
    }

    fn written_name(&self, list: &str, item: &Expression) -> String {
        let named = NAME_KEYS
            .iter()
            .find_map(|key| Some((*key, item.get(key)?)));
        let (key, name) = named.unwrap_or(("", item));
        comparable_name(
            list,
            key,
            &constant_text(name, self.editor.file).unwrap_or_default(),
        )
    }
}

/// The keys that identify an item in a list. A branch or tag pattern is a plain string, so it has
/// none.
const NAME_KEYS: [&str; 3] = ["name", "user", "team"];

fn exported_name(list: &str, item: &Value) -> String {
    let named = NAME_KEYS
        .iter()
        .find_map(|key| Some((*key, item.as_object()?.get(*key)?)));
    let (key, name) = named.unwrap_or(("", item));
    comparable_name(list, key, name.as_str().unwrap_or_default())
}

/// Normalizes the name of an item in `list`, so that all spellings of the same item compare equal.
fn comparable_name(list: &str, key: &str, name: &str) -> String {
    match list {
        "environments" => environment_key(name),
        "variables" => stored_variable_name(name),
        "reviewers" => format!("{key} {}", name.to_lowercase()),
        _ => name.to_owned(),
    }
}
