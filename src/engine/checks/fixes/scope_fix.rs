//! Generates the edits that declare scopes in `gantrycd.hcl`. A scope is the account, project or
//! subscription that a provider configuration deploys to. We need it to tell whether two stacks
//! refer to the same object, and users can declare it when we can't infer it:
//!
//! ```hcl
//! stack "live/shop" {
//!   scopes = { aws = "444455556666", "aws.dns" = "111122223333" }
//! }
//! ```
//!
//! Each scope is added to the `stack` block with the requested label, or to a new block if there
//! isn't one. Adding a block is harmless, because one that only sets `scopes` doesn't shadow other
//! blocks.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::WORKSPACE_FILE;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{BlockId, ExpressionKind, string_literal};
use gantrycd_plan::ScopeKey;

use super::Edit;
use super::object_editor::ObjectEditor;

/// The scopes to add, grouped by the label of their `stack` block.
pub type NewScopes<'a> = BTreeMap<&'a str, BTreeMap<&'a ScopeKey, &'a str>>;

/// Returns the edits that add `scopes` to the `gantrycd.hcl` in the directory `top`. Returns `None`
/// if the file has an error that editing could make worse, or if it doesn't apply to all stacks
/// below `top`.
pub fn add_scopes(snapshot: &Snapshot, top: &Path, scopes: &NewScopes) -> Option<Vec<Edit>> {
    let settings = snapshot.settings_files().at(top);
    let file = settings.file.as_ref();
    if !snapshot.has_common_settings(top)
        || settings.problem.is_some()
        || file.is_some_and(|it| !it.is_complete())
    {
        return None;
    }
    let text = file.map_or("", |file| file.source().text());
    let line_ending = file.map_or("\n", |file| file.source().line_ending());
    let mut edits = Vec::new();
    let mut blocks = Vec::new();
    for (label, entries) in scopes {
        match file.and_then(|file| Some((file, find_block(file, label)?))) {
            Some((file, block)) => edits.extend(extend_block(file, block, entries)?),
            None => blocks.push(scope_block(label, entries)),
        }
    }
    if !blocks.is_empty() {
        let gap = match text.chars().last() {
            None => "",
            Some('\n') => "\n",
            Some(_) => "\n\n",
        };
        let path: Arc<Path> = top.join(WORKSPACE_FILE).into();
        let end = Location::new(&path, Span::empty_at(text.len()));
        let new_text = format!("{gap}{}", blocks.join("\n"));
        edits.push(Edit::new(end, new_text.replace('\n', line_ending)));
    }
    Some(edits)
}

/// Formats a `stack` block that only sets `scopes`.
pub fn scope_block(label: &str, entries: &BTreeMap<&ScopeKey, &str>) -> String {
    let label = string_literal(label);
    let entries = format_entries(entries);
    format!("stack {label} {{\n  scopes = {{ {entries} }}\n}}\n")
}

fn find_block(file: &ConfigFile, label: &str) -> Option<BlockId> {
    let blocks = file.blocks().filter(|block| block.keyword == "stack");
    let blocks = blocks.filter(|block| block.label() == Some(label));
    let block = blocks.max_by_key(|block| file.body(block.id).attribute("scopes").is_some())?;
    Some(block.id)
}

fn extend_block(
    file: &Arc<ConfigFile>,
    id: BlockId,
    entries: &BTreeMap<&ScopeKey, &str>,
) -> Option<Vec<Edit>> {
    let body = file.body(id);
    let source = file.source();
    let attribute = format!("{{ {} }}", format_entries(entries));
    match body.attribute("scopes") {
        Some(old) if matches!(old.kind, ExpressionKind::Null) => {
            Some(vec![Edit::in_file(file, old.span, attribute)])
        }
        Some(old) => {
            // Inserting the entries one by one would produce overlapping edits, so we insert just
            // the last one and prepend the others to its key.
            let mut earlier = entries.clone();
            let (key, value) = earlier.pop_last()?;
            let separator = if earlier.is_empty() { "" } else { ", " };
            let key = [&*format_entries(&earlier), separator, &format_key(key)].concat();
            ObjectEditor::new(file, old)?.insert(&key, &string_literal(value))
        }
        None => {
            let block = file.find_block(id)?;
            let start = block.header.range().end;
            let end = block.span.range().end;
            let open = start + source.text()[start..end].find('{')? + 1;
            let inner = source.text()[open..end].strip_suffix('}')?;
            let line_ending = source.line_ending();
            let before = match inner.trim() {
                "" => String::new(),
                _ if inner.contains('\n') => [inner.trim_end(), line_ending].concat(),
                line => format!("{line_ending}  {line}{line_ending}"),
            };
            let text = format!("{before}{line_ending}  scopes = {attribute}{line_ending}");
            Some(vec![Edit::in_file(file, Span::new(open, end - 1), text)])
        }
    }
}

fn format_entries(entries: &BTreeMap<&ScopeKey, &str>) -> String {
    let entries = entries.iter();
    let entries =
        entries.map(|(key, value)| format!("{} = {}", format_key(key), string_literal(value)));
    entries.into_iter().collect::<Vec<_>>().join(", ")
}

/// Formats a key of the `scopes` map, quoting it if it includes a provider alias: `"aws.dns"`.
pub fn format_key(key: &ScopeKey) -> String {
    if key.as_str() == key.provider() {
        key.as_str().to_owned()
    } else {
        string_literal(key.as_str())
    }
}
