//! Checks settings against a table of keys: those of `gantrycd.hcl`, of an editor, and for GitHub.
//! Reports the mistakes, and returns the valid values. This file checks keys and blocks.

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

/// Valid settings, by key.
pub(crate) type SettingsMap = hcl::Map<String, Value>;

/// Checks the settings of one file or editor.
pub(crate) struct SettingsValidator<'a> {
    file: &'a ConfigFile,
    source: SettingsSource,
    /// The keys and labels that lead to the current value.
    path: Vec<&'a str>,
    pub problems: Vec<SettingsProblem>,
    /// The span of each valid value, by its path, such as `checks.syntax.severity`.
    pub(super) spans: HashMap<String, Span>,
    /// The labels that must name a stack.
    pub(super) stack_labels: Vec<&'a Name>,
}

/// `name = value` or `name { … }`.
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

/// A block or an object.
#[derive(Clone, Copy)]
struct KeyHolder<'a> {
    /// Its key. It is empty for the top level.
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

    /// Returns the valid settings of a file with blocks.
    pub(super) fn read_body(&mut self, keys: SettingsKeys, body: &'a Body) -> SettingsMap {
        self.read_items(KeyHolder::top_level(keys), &body_items(body))
    }

    /// Returns the valid settings of a file that is one object. An invalid element of a list of
    /// objects is null, so the others keep their index.
    pub(crate) fn read_entries(
        &mut self,
        keys: SettingsKeys,
        entries: impl IntoIterator<Item = &'a EntryExpression>,
    ) -> SettingsMap {
        let items = self.object_items(entries);
        self.read_items(KeyHolder::top_level(keys), &items)
    }

    /// The entries of an object. Reports keys that are not constant.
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
                    // Blocks with one label add up, so that users can paste each advice as it is.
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
        self.drop_equal_fixes(&unknown_keys);
        // A missing key may be misspelt, or in the text that could not be read.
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
        // An editor shows the mistakes in its settings in one short message.
        let lists_keys = !is_check && self.source != SettingsSource::Editor;
        let source = self.file.source();
        let problem = self.report(item.span, &title);
        problem.help = lists_keys.then(|| format!("valid keys are {}", key_names(keys)));
        let known = keys.iter().map(|(name, _)| name);
        problem.suggest(source, name, known, Quotes::None);
        // The new key must not be set yet, and must have the same form.
        problem.fix = problem.fix.take().filter(|fix| {
            let labels = match keys.find(&fix.new_text).map(|key| &key.value) {
                Some(Block(label, _)) => Some(usize::from(label.is_some())),
                _ => None,
            };
            let is_set = all.iter().any(|other| other.name == fix.new_text);
            labels == item.labels().map(|it| it.len()) && (labels == Some(1) || !is_set)
        });
    }

    /// Drops the fixes that would give two misspelt keys the same name. `indexes` are the positions
    /// of the keys' problems.
    fn drop_equal_fixes(&mut self, indexes: &[usize]) {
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

    /// Reports a block whose key takes a value.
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

    /// Adds a mistake, with the action that corrects it.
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
        self.problems.push(problem);
        self.problems.last_mut().expect("it was just added")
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
    /// The labels of the block, or `None` if the item is no block.
    fn labels(&self) -> Option<Vec<&'a str>> {
        match self.content {
            ItemContent::Value(_) => None,
            ItemContent::Block(block) => Some(block.labels.iter().map(|it| &*it.text).collect()),
        }
    }
}

/// The attributes and blocks of a body, in the order of the file.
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

/// Merges `new` into `settings`, key by key. If both have a value, the new one wins.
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
