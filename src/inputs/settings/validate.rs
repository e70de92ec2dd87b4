//! Validates `gantrycd.hcl`, the editor's settings or the GitHub settings file against a table of
//! known keys.
//!
//! The validator reports each mistake and returns the values that are valid, so a typo in one
//! setting doesn't discard the others. This file handles the structure: unknown, repeated and
//! missing keys, and block labels. The submodules check individual values.

mod backend;
mod values;

use std::collections::{HashMap, HashSet};

use gantrycd_base::text::Span;
use gantrycd_language::syntax::{Body, EntryExpression, Expression, Name, NestedBlock};
use hcl::Value;

use crate::config::ConfigFile;

use super::keys::SettingsValue::{Block, Objects};
use super::keys::{CHECK_CODE, SettingsKey, SettingsKeys, SettingsLabel, SettingsSource};
use super::problem::{Quotes, SettingsFix, SettingsProblem};

/// Validated settings, by key.
pub(crate) type SettingsMap = hcl::Map<String, Value>;

/// Validates the settings from one file or editor, collecting the mistakes as it goes.
pub(crate) struct SettingsValidator<'a> {
    file: &'a ConfigFile,
    source: SettingsSource,
    /// The keys and labels leading to the value being read.
    path: Vec<&'a str>,
    pub problems: Vec<SettingsProblem>,
    /// The span of each valid value, keyed by a path such as `checks.syntax.severity`.
    pub(super) spans: HashMap<String, Span>,
    /// The labels of `stack` blocks, which the caller checks against the discovered stacks.
    pub(super) stack_labels: Vec<&'a Name>,
}

/// An attribute (`name = value`) or a block (`name { … }`).
#[derive(Clone, Copy)]
struct SettingsItem<'a> {
    name: &'a str,
    span: Span,
    content: ItemContent<'a>,
}

#[derive(Clone, Copy)]
enum ItemContent<'a> {
    Value(&'a Expression),
    Block(&'a NestedBlock),
}

/// The block or object whose keys are being validated.
#[derive(Clone, Copy)]
struct KeyHolder<'a> {
    /// The key of the block or object itself, or an empty string at the top level.
    name: &'a str,
    span: Span,
    keys: SettingsKeys,
}

impl<'a> SettingsValidator<'a> {
    pub(crate) fn new(file: &'a ConfigFile, source: SettingsSource) -> Self {
        Self {
            file,
            source,
            path: Vec::new(),
            problems: Vec::new(),
            spans: HashMap::new(),
            stack_labels: Vec::new(),
        }
    }

    /// Validates a file's top-level attributes and blocks, and returns the valid settings.
    pub(super) fn read_body(&mut self, keys: SettingsKeys, body: &'a Body) -> SettingsMap {
        self.read_items(KeyHolder::top_level(keys), &body_items(body))
    }

    /// Validates a file that was read as a single object, and returns the valid settings.
    ///
    /// In a list of objects, an element that isn't an object becomes null so that the others keep
    /// their indices.
    pub(crate) fn read_entries(
        &mut self,
        keys: SettingsKeys,
        entries: impl IntoIterator<Item = &'a EntryExpression>,
    ) -> SettingsMap {
        let items = self.object_items(entries);
        self.read_items(KeyHolder::top_level(keys), &items)
    }

    /// Converts an object's entries to items, reporting and skipping keys that aren't literals.
    fn object_items(
        &mut self,
        entries: impl IntoIterator<Item = &'a EntryExpression>,
    ) -> Vec<SettingsItem<'a>> {
        let mut items = Vec::new();
        for entry in entries {
            match entry.key.literal() {
                Some((name, span)) => items.push(SettingsItem {
                    name,
                    span,
                    content: ItemContent::Value(&entry.value),
                }),
                None => {
                    let title = "A key must be a name, not an expression";
                    self.report_with_help(entry.key.span(), title, "use a literal name");
                }
            }
        }
        items
    }

    fn read_items(&mut self, holder: KeyHolder, items: &[SettingsItem<'a>]) -> SettingsMap {
        let mut values = SettingsMap::new();
        let mut seen = HashSet::new();
        let mut seen_in_blocks = HashSet::new();
        let mut unknown_keys = Vec::new();
        for item in items {
            let Some(key) = holder.keys.find(item.name) else {
                unknown_keys.push(self.problems.len());
                self.report_unknown_key(holder, item, items);
                continue;
            };
            let is_repeated = !seen.insert((item.name, item.labels()));
            let keys = holder.keys.within(key);
            self.path.push(item.name);
            let value = match (item.content, &key.value) {
                (ItemContent::Value(_), _) if is_repeated => {
                    self.report_repeated_key(item);
                    None
                }
                (ItemContent::Value(value), _) => self.read_value(item.name, key, keys, value),
                (ItemContent::Block(block), Block(label, _)) => {
                    // Blocks with the same label are merged, so that users can paste each suggested
                    // snippet as is. They are only reported if they set the same key.
                    let mut has_repeated_key = false;
                    for inner in body_items(&block.body) {
                        has_repeated_key |=
                            !seen_in_blocks.insert((item.name, item.labels(), inner.name));
                    }
                    if is_repeated && (label.is_none() || has_repeated_key) {
                        let title =
                            format!("`{}` appears twice in this file", self.text(block.header));
                        self.report(block.header, &title).consequence =
                            "if both blocks set the same key, the last one wins";
                    }
                    self.read_block(keys, *label, block)
                }
                (ItemContent::Block(block), _) => {
                    self.report_block(key, block, items);
                    None
                }
            };
            self.path.pop();
            let setting = value.map(|value| (item.name.to_owned(), value));
            merge_settings(&mut values, setting);
        }
        self.drop_colliding_fixes(&unknown_keys);
        // A seemingly missing key may just be misspelled, or hidden by a syntax error.
        if unknown_keys.is_empty() && self.file.syntax_errors().is_empty() {
            self.report_missing_keys(holder, items);
        }
        values
    }

    fn read_block(
        &mut self,
        keys: SettingsKeys,
        label: Option<SettingsLabel>,
        block: &'a NestedBlock,
    ) -> Option<Value> {
        let name = &*block.keyword.text;
        let span = block.header;
        if let Some(extra) = block.labels.get(usize::from(label.is_some())) {
            let allowed = label.map_or("no label", |_| "one label");
            self.report(extra.span, &format!("`{name}` takes {allowed}"));
        }
        let holder = KeyHolder { name, span, keys };
        let items = body_items(&block.body);
        let Some(label) = label else {
            return Some(Value::Object(self.read_items(holder, &items)));
        };
        let written = block.labels.first();
        self.path.push(written.map_or("", |label| &label.text));
        let values = Value::Object(self.read_items(holder, &items));
        self.path.pop();
        let Some(written) = written.filter(|label| !label.text.is_empty()) else {
            let label_span = written.map(|label| label.span).filter(|it| !it.is_empty());
            let title = format!("The `{name}` block needs a name in quotes");
            self.report(label_span.unwrap_or(span), &title);
            return None;
        };
        if label == SettingsLabel::Stack {
            self.stack_labels.push(written);
        }
        Some(Value::from_iter([(&*written.text, values)]))
    }

    fn report_unknown_key(&mut self, holder: KeyHolder, item: &SettingsItem, all: &[SettingsItem]) {
        let name = item.name;
        let keys = holder.keys;
        if let Some(source) = keys.other_source(name) {
            let problem = self.report(item.span, &format!("`{name}` can only be set in {source}"));
            if (holder.name, name) == ("index", "server") {
                problem.consequence = "it is ignored; set `GANTRYCD_LS_INDEX` instead";
            }
            return;
        }
        let is_check = keys.iter().any(|(_, key)| key.name == CHECK_CODE);
        let title = match holder.name {
            _ if is_check => format!("Unknown check `{name}`"),
            "" if item.labels().is_some() => format!("Unknown block `{name}`"),
            "" => format!("Unknown setting `{name}`"),
            section => format!("Unknown key `{name}` in `{section}`"),
        };
        // Mistakes in the editor's settings share one short message, with no room for a list of
        // keys.
        let lists_keys = !is_check && self.source != SettingsSource::Editor;
        let source = self.file.source();
        let problem = self.report(item.span, &title);
        problem.help = lists_keys.then(|| format!("valid keys are {}", key_names(keys)));
        let known = keys.iter().map(|(name, _)| name);
        problem.suggest(source, name, known, Quotes::None);
        // Only offer the fix if the corrected key has the same form (block or attribute, and number
        // of labels) and isn't already set. Labeled blocks may repeat.
        problem.fix = problem.fix.take().filter(|fix| {
            let labels = match keys.find(&fix.new_text).map(|key| &key.value) {
                Some(Block(label, _)) => Some(usize::from(label.is_some())),
                _ => None,
            };
            let is_set = all.iter().any(|other| other.name == fix.new_text);
            labels == item.labels().map(|it| it.len()) && (labels == Some(1) || !is_set)
        });
    }

    /// Drops the fixes that would rename two misspelled keys to the same name. `indexes` are the
    /// positions of the unknown-key problems in `self.problems`.
    fn drop_colliding_fixes(&mut self, indexes: &[usize]) {
        let mut by_name = HashMap::new();
        for &index in indexes {
            if let Some(fix) = &self.problems[index].fix
                && let Some(other) = by_name.insert(fix.new_text.clone(), index)
            {
                self.problems[index].fix = None;
                self.problems[other].fix = None;
            }
        }
    }

    fn report_repeated_key(&mut self, item: &SettingsItem) {
        let errors = self.file.syntax_errors();
        if !errors.iter().any(|error| error.span() == item.span) {
            let title = format!("`{}` is set twice", item.name);
            self.report_with_help(item.span, &title, "remove one of them");
        }
    }

    fn report_missing_keys(&mut self, holder: KeyHolder, items: &[SettingsItem]) {
        for (name, key) in holder.keys.iter().filter(|(_, key)| key.is_required) {
            if items.iter().all(|item| item.name != name) {
                let help = match key.value {
                    Objects(_) => "add it, using an empty list if there are none",
                    _ => "add it",
                };
                self.report_with_help(
                    holder.span,
                    &format!("The required key `{name}` is missing"),
                    help,
                )
                .consequence = "the block is ignored";
            }
        }
    }

    /// Reports a key that was written as a block but must be an attribute.
    fn report_block(&mut self, key: &SettingsKey, block: &NestedBlock, items: &[SettingsItem]) {
        let name = &*block.keyword.text;
        let end = block.keyword.span.end;
        let is_object = block.labels.is_empty() && block.body.blocks.is_empty();
        let is_only = items.iter().filter(|item| item.name == name).count() == 1;
        let problem = self.report(block.header, &format!("`{name}` must be set with `=`"));
        problem.fix = (key.value.takes_object() && is_object && is_only).then(|| SettingsFix {
            title: format!("Change to `{name} = {{`"),
            span: Span { start: end, end },
            new_text: " =".to_owned(),
            is_safe: true,
        });
    }

    /// Records a mistake along with help text on how to correct it.
    pub(crate) fn report_with_help(
        &mut self,
        span: Span,
        title: &str,
        help: &str,
    ) -> &mut SettingsProblem {
        let problem = self.report(span, title);
        problem.help = Some(help.to_owned());
        problem
    }

    fn report(&mut self, span: Span, title: &str) -> &mut SettingsProblem {
        let problem = SettingsProblem::new(self.file.source(), span, title);
        self.problems.push_mut(problem)
    }

    fn text(&self, span: Span) -> &'a str {
        self.file.source().slice(span)
    }
}

impl KeyHolder<'_> {
    fn top_level(keys: SettingsKeys) -> Self {
        Self {
            name: "",
            span: Span::empty_at(0),
            keys,
        }
    }
}

impl<'a> SettingsItem<'a> {
    /// Returns the block's labels, or `None` if the item is an attribute.
    fn labels(&self) -> Option<Vec<&'a str>> {
        match self.content {
            ItemContent::Value(_) => None,
            ItemContent::Block(block) => Some(block.labels.iter().map(|it| &*it.text).collect()),
        }
    }
}

/// Lists a body's attributes and blocks in source order.
fn body_items(body: &Body) -> Vec<SettingsItem<'_>> {
    let attributes = body
        .attributes
        .iter()
        .map(|it| (&it.name, ItemContent::Value(&it.value)));
    let blocks = body
        .blocks
        .iter()
        .map(|block| (&block.keyword, ItemContent::Block(block)));
    let items = attributes
        .chain(blocks)
        .map(|(name, content)| SettingsItem {
            name: &name.text,
            span: name.span,
            content,
        });
    let mut items: Vec<_> = items.collect();
    items.sort_by_key(|item| item.span);
    items
}

fn key_names(keys: SettingsKeys) -> String {
    keys.iter()
        .map(|(name, _)| format!("`{name}`"))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Recursively merges `new` into `settings`. Where both set a key, the value in `new` wins.
pub(super) fn merge_settings(
    settings: &mut SettingsMap,
    new: impl IntoIterator<Item = (String, Value)>,
) {
    for (name, value) in new {
        match (settings.entry(name).or_insert(Value::Null), value) {
            (Value::Object(old), Value::Object(new)) => merge_settings(old, new),
            (old, new) => *old = new,
        }
    }
}
