//! Checks settings against the table of keys. Reports what is wrong, and returns the rest.

use std::collections::{BTreeSet, HashMap};

use hcl::edit::expr::{Expression, Object, ObjectKey};
use hcl::edit::structure::{Block, Body, Structure};
use hcl::{Map, Value};

use crate::base::text::nearest::nearest;
use crate::base::text::{Span, capitalize, end_sentence};
use crate::inputs::config::ConfigFile;
use crate::language::eval::{Location, ValueData, constant};
use crate::language::syntax::{self, ExpressionKind, parse_expression, string_literal};

use super::globs::{compile_glob, is_below_root, parse_glob};
use super::keys::SettingsValue::{
    self, Block as BlockOf, Bool, Environment, Globs, Number, Path, StackFiles, Variables, Word,
};
use super::keys::{SettingsKey, SettingsKeys, SettingsLabel};
use super::{StackName, label_directory};

/// Something wrong in the settings.
pub(crate) struct SettingsProblem {
    /// What to underline; empty for settings of an editor.
    pub span: Span,
    /// The mistake. Like the other texts, it has no full stop.
    pub(crate) title: String,
    /// Details of the mistake.
    pub(crate) label: Option<String>,
    pub(crate) consequence: String,
    pub(crate) help: Option<String>,
    /// The correction, if there is only one.
    pub fix: Option<SettingsFix>,
}

impl SettingsProblem {
    pub(super) fn new(span: Span, title: &str, consequence: &str) -> Self {
        Self {
            span,
            title: title.to_owned(),
            label: None,
            consequence: consequence.to_owned(),
            help: None,
            fix: None,
        }
    }

    /// The mistake and its consequence, as two sentences.
    pub(super) fn message(&self) -> String {
        let parts = [&self.title]
            .into_iter()
            .chain(&self.label)
            .chain(&self.help);
        let mistake = Vec::from_iter(parts.map(String::as_str)).join(": ");
        format!(
            "{} {}.",
            end_sentence(mistake),
            capitalize(&self.consequence)
        )
    }
}

/// A correction in a settings file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SettingsFix {
    /// What it does.
    pub title: String,
    /// The text to replace.
    pub span: Span,
    /// The text to insert.
    pub new_text: String,
    /// Whether the user can have meant nothing else.
    pub(crate) is_safe: bool,
}

/// Checks the settings of one file or editor.
#[derive(Default)]
pub(super) struct SettingsValidator<'a> {
    /// `None` for settings of an editor.
    pub(super) file: Option<&'a ConfigFile>,
    /// The names of all stacks. Without them, labels of `stack` blocks are not checked.
    pub(super) stacks: Option<&'a [StackName<'a>]>,
    pub(super) problems: Vec<SettingsProblem>,
    /// Where each valid value is, by path, such as `checks.syntax.severity`.
    pub(super) locations: HashMap<String, Option<Location>>,
    /// Corrected keys by section and new name, with the position of their problem.
    pub(super) corrected_keys: HashMap<(Span, String), usize>,
}

/// `name = value` or `name { … }`.
struct SettingsItem<'a> {
    name: &'a str,
    span: Span,
    content: ItemContent<'a>,
}

enum ItemContent<'a> {
    Value(&'a Expression),
    Block(&'a Block),
}

/// Whether a misspelt word is in quotes, and whether it has to be.
enum Quotes {
    None,
    Present,
    Missing,
}

const IGNORED: &str = "it is ignored";
const OTHER_GLOBS: &str = "the other globs count";

impl SettingsValidator<'_> {
    /// Returns the valid settings of a block or a file. `path` is the path of its key.
    pub(super) fn read_body(&mut self, path: &str, keys: SettingsKeys, body: &Body) -> Value {
        let items = body.iter().map(|structure| match structure {
            Structure::Attribute(attribute) => SettingsItem {
                name: &attribute.key,
                span: self.span(&attribute.key),
                content: ItemContent::Value(&attribute.value),
            },
            Structure::Block(block) => SettingsItem {
                name: &block.ident,
                span: self.span(&block.ident),
                content: ItemContent::Block(block),
            },
        });
        let items: Vec<_> = items.collect();
        self.read_items(path, keys, &items)
    }

    /// The entries of an object. Reports keys that are not constant.
    fn object_items<'o>(&mut self, object: &'o Object) -> Vec<SettingsItem<'o>> {
        let mut items = Vec::new();
        for (key, value) in object.iter() {
            let name = match key {
                ObjectKey::Ident(name) => Some(name.as_str()),
                ObjectKey::Expression(name) => name.as_str(),
            };
            match name {
                Some(name) => items.push(SettingsItem {
                    name,
                    span: self.text_span(key),
                    content: ItemContent::Value(value.expr()),
                }),
                None => _ = self.report(self.span(key), "A key must be a constant name", IGNORED),
            }
        }
        items
    }

    fn read_items(&mut self, path: &str, keys: SettingsKeys, items: &[SettingsItem]) -> Value {
        let mut values = Value::Object(Map::new());
        let mut headers = BTreeSet::new();
        for item in items {
            let Some(key) = keys.find(item.name) else {
                self.report_unknown_key(path, keys, item, items);
                continue;
            };
            let path = format!("{path}.{}", item.name);
            let path = path.trim_start_matches('.');
            let value = match (&item.content, &key.value) {
                (ItemContent::Value(value), _) => self.read_value(path, keys, key, value),
                (ItemContent::Block(block), BlockOf(label, _)) => {
                    let labels: Vec<_> = block.labels.iter().map(|it| it.as_str()).collect();
                    if !headers.insert((item.name, labels)) {
                        let header = self.header(block);
                        let what = format!("`{}` is in this file twice", self.text(header));
                        self.report(header, &what, "if both set a key, the last one counts");
                    }
                    self.read_block(path, keys.within(key), *label, block)
                }
                (ItemContent::Block(block), _) => {
                    self.report_block(key, block, items);
                    None
                }
            };
            if let Some(value) = value {
                merge_settings(&mut values, Value::from_iter([(item.name, value)]));
            }
        }
        values
    }

    fn report_unknown_key(
        &mut self,
        path: &str,
        keys: SettingsKeys,
        item: &SettingsItem,
        items: &[SettingsItem],
    ) {
        let name = item.name;
        if keys.is_only_elsewhere(name) {
            let allowed_source = self.file.map_or("gantrycd.hcl", |_| "an editor's settings");
            let what = format!("`{name}` can only be set in {allowed_source}");
            let consequence = match (path, name) {
                ("index", "server") => "it is ignored; set `GANTRYCD_LS_INDEX` instead",
                _ => IGNORED,
            };
            self.report(item.span, &what, consequence);
            return;
        }
        let what = match last_key(path) {
            "checks" => format!("There is no check `{name}`"),
            "" => format!("There is no setting `{name}`"),
            section => format!("`{section}` has no key `{name}`"),
        };
        let known = keys.iter().map(|(name, _)| name);
        let index = self.problems.len();
        let problem = self.report_word(item.span, &what, name, known, Quotes::None);
        // the new key must not be set yet, and must have the same form
        let own_labels = match item.content {
            ItemContent::Value(_) => None,
            ItemContent::Block(block) => Some(block.labels.len()),
        };
        problem.fix = problem.fix.take().filter(|fix| {
            let labels = match keys.find(&fix.new_text).map(|key| &key.value) {
                Some(BlockOf(label, _)) => Some(usize::from(label.is_some())),
                _ => None,
            };
            let is_set = items.iter().any(|other| other.name == fix.new_text);
            labels == own_labels && (labels == Some(1) || !is_set)
        });
        // two misspelt keys must not get the same name
        if let Some(new_text) = problem.fix.as_ref().map(|fix| fix.new_text.clone())
            && let Some(other) = self.corrected_keys.insert((items[0].span, new_text), index)
        {
            self.problems[index].fix = None;
            self.problems[other].fix = None;
        }
    }

    fn read_block(
        &mut self,
        path: &str,
        keys: SettingsKeys,
        label: Option<SettingsLabel>,
        block: &Block,
    ) -> Option<Value> {
        let header = self.header(block);
        let keyword = block.ident.as_str();
        if let Some(extra) = block.labels.get(usize::from(label.is_some())) {
            let allowed = label.map_or("no label", |_| "one label");
            let what = format!("`{keyword}` takes {allowed}");
            self.report(self.text_span(extra), &what, IGNORED);
        }
        for (name, _) in keys.iter().filter(|(_, key)| key.is_required) {
            if !block.body.has_attribute(name) {
                let what = format!("`{}` has no `{name}`", self.text(header));
                self.report(header, &what, IGNORED);
            }
        }
        let values = self.read_body(path, keys, &block.body);
        let Some(label) = label else {
            return Some(values);
        };
        let name = block.labels.first();
        let span = name.map_or(header, |it| self.text_span(it));
        let Some(name) = name.filter(|it| !it.is_empty()) else {
            let what = format!("`{keyword}` needs a name in quotes");
            self.report(span, &what, IGNORED);
            return None;
        };
        if label == SettingsLabel::Stack {
            self.check_stack(name, span);
        }
        Some(Value::from_iter([(name.as_str(), values)]))
    }

    /// Checks the label of a `stack` block. Any Terraform workspace of a known directory is valid,
    /// because not all of them have a cached state.
    fn check_stack(&mut self, name: &str, span: Span) {
        let Some(stacks) = self.stacks else { return };
        let exists = [name, label_directory(name)].into_iter().any(|pattern| {
            let mut directories = stacks.iter().map(|stack| stack.directory);
            directories.clone().any(|directory| directory == pattern)
                || compile_glob(pattern).is_ok_and(|glob| directories.any(|it| glob.is_match(it)))
        });
        if !exists {
            let what = format!("No stack of this workspace is called \"{name}\"");
            let stacks = stacks.iter().map(|stack| stack.full);
            let problem = self.report_word(span, &what, name, stacks, Quotes::Present);
            if let Some(fix) = &mut problem.fix {
                // names of stacks can be similar
                fix.is_safe = false;
            }
        }
    }

    fn read_value(
        &mut self,
        path: &str,
        keys: SettingsKeys,
        key: &SettingsKey,
        value: &Expression,
    ) -> Option<Value> {
        let is_word = |text: &str| key.value.words().iter().any(|word| word.name == text);
        let valid = match (&key.value, value) {
            (_, Expression::Null(_)) => return None,
            // Neovim writes an empty object as `[]`
            (Word(_, [_, ..]) | Variables, Expression::Array(empty))
                if self.file.is_none() && empty.is_empty() =>
            {
                return None;
            }
            (Word(_, [_, ..]), Expression::Object(object)) => {
                let items = self.object_items(object);
                return Some(self.read_items(path, keys.within(key), &items));
            }
            (Word(_, object), Expression::String(text)) if is_word(text) => {
                if let [first, ..] = object {
                    let path = format!("{path}.{}", first.name);
                    let severity = self.read_value(&path, keys, first, value)?;
                    return Some(Value::from_iter([(first.name, severity)]));
                }
                Some(Value::from(text.as_str()))
            }
            (Globs, Expression::Array(globs)) => {
                let valid = globs
                    .iter()
                    .filter(|glob| self.check_glob(glob, OTHER_GLOBS));
                Some(valid.filter_map(Expression::as_str).collect())
            }
            (StackFiles, Expression::Array(paths)) => {
                let valid = paths.iter().filter(|path| self.check_stack_file(path));
                let valid: Vec<_> = valid.filter_map(Expression::as_str).collect();
                return (valid.len() == paths.len()).then(|| Value::from_iter(valid));
            }
            (Path, Expression::String(text)) => {
                let is_valid = self.check_glob(value, IGNORED);
                return is_valid.then(|| Value::from(text.as_str()));
            }
            (Number(range), _) => {
                let number = self
                    .whole_number(value)
                    .filter(|number| range.contains(number));
                number.map(Value::from)
            }
            (SettingsValue::Text, Expression::String(text)) => Some(Value::from(text.as_str())),
            (Bool(_), Expression::Bool(flag)) => Some(Value::from(**flag)),
            (Environment, Expression::Object(object)) => {
                let entries = self.object_items(object).into_iter().map(|item| {
                    let ItemContent::Value(value) = item.content else {
                        return None;
                    };
                    Some((item.name.to_owned(), value.as_str()?))
                });
                entries.collect()
            }
            (Variables, Expression::Object(object)) => {
                self.check_variables(object);
                return None;
            }
            _ => None,
        };
        if valid.is_none() {
            self.report_value(last_key(path), &key.value, value);
            return None;
        }
        let location = self
            .file
            .map(|it| Location::new(&it.path, self.span(value)));
        self.locations.insert(path.to_owned(), location);
        valid
    }

    /// Whether a glob is valid. Those in a list must match paths below the workspace root.
    fn check_glob(&mut self, glob: &Expression, consequence: &str) -> bool {
        let (what, label) = match glob.as_str().map(|text| (text, parse_glob(text))) {
            None => ("A glob must be in quotes".to_owned(), None),
            Some((text, Err(error))) => (
                format!("\"{text}\" is not a valid glob"),
                Some(error.kind().to_string()),
            ),
            Some((text, Ok(_))) if consequence == OTHER_GLOBS && !is_below_root(text) => (
                format!("\"{text}\" matches no file"),
                Some("it is not a path below the workspace root, such as \"sandbox/**\"".into()),
            ),
            Some(_) => return true,
        };
        self.report(self.text_span(glob), &what, consequence).label = label;
        false
    }

    /// Whether an element of `var_files` or `backend_files` is valid.
    fn check_stack_file(&mut self, path: &Expression) -> bool {
        let what = match path.as_str() {
            None => "A path must be in quotes".to_owned(),
            Some(text) if text.is_empty() || text.starts_with('/') => {
                format!("\"{text}\" is not a path relative to the directory of the stack")
            }
            Some(text) if text.contains("**") || text.contains(['?', '[', '{']) => {
                format!("\"{text}\" has a wildcard other than `*`")
            }
            Some(_) => return true,
        };
        self.report(self.text_span(path), &what, "the list is ignored");
        false
    }

    fn whole_number(&self, value: &Expression) -> Option<u64> {
        let Some(file) = self.file else {
            return value.as_number()?.as_u64();
        };
        let value = parse_expression(file.source(), self.span(value));
        match constant(&value, &file.path).data {
            ValueData::Number(number) => number.as_integer()?.try_into().ok(),
            _ => None,
        }
    }

    /// Reports variables that are not constant. `FileVariables` reads their values.
    fn check_variables(&mut self, variables: &Object) {
        for SettingsItem { name, content, .. } in self.object_items(variables) {
            if let (Some(file), ItemContent::Value(value)) = (self.file, content)
                && let value = parse_expression(file.source(), self.span(value))
                && let Some(span) = find_unknown(&value, file)
            {
                let span = file.source().first_line(span);
                let unknown = self.text(span);
                let what =
                    format!("The value of `{name}` must be constant, but `{unknown}` is not");
                self.report(span, &what, "the variable is unknown to gantrycd-ls");
            }
        }
    }

    /// Reports a value that the key does not take.
    fn report_value(&mut self, name: &str, expected: &SettingsValue, value: &Expression) {
        let span = self.text_span(value);
        if let (BlockOf(..), Some(_)) = (expected, self.file) {
            let what = format!("`{name}` is a block: write it without `=`");
            self.report(span, &what, IGNORED);
            return;
        }
        let code = value.to_string();
        let code = code.trim().lines().next().unwrap_or_default();
        let (written, word, quotes) = match value {
            Expression::String(text) => (format!("\"{}\"", **text), text.as_str(), Quotes::Present),
            Expression::Variable(word) => (format!("`{code}`"), word.as_str(), Quotes::Missing),
            _ => (format!("`{code}`"), "", Quotes::Missing),
        };
        let what = format!("`{name}` has an invalid value");
        let words = expected.words().iter().map(|word| word.name);
        self.report_word(span, &what, word, words, quotes).label =
            Some(format!("it takes {expected}, not {written}"));
    }

    /// Reports a block whose key takes a value.
    fn report_block(&mut self, key: &SettingsKey, block: &Block, items: &[SettingsItem]) {
        let name = block.ident.as_str();
        let end = self.span(&block.ident).end;
        let takes_object = matches!(key.value, Environment | Variables | Word(_, [_, ..]));
        let is_object = block.labels.is_empty() && block.body.blocks().next().is_none();
        let is_only = items.iter().filter(|item| item.name == name).count() == 1;
        let what = format!("`{name}` must be set with `=`");
        let problem = self.report(self.header(block), &what, IGNORED);
        problem.fix = (takes_object && is_object && is_only).then(|| SettingsFix {
            title: format!("Write `{name} = {{`"),
            span: Span { start: end, end },
            new_text: " =".to_owned(),
            is_safe: true,
        });
    }

    /// Reports an unknown word, with the similar word that the user probably meant.
    fn report_word<'w>(
        &mut self,
        span: Span,
        what: &str,
        word: &str,
        known: impl IntoIterator<Item = &'w str>,
        quotes: Quotes,
    ) -> &mut SettingsProblem {
        let Some(near) = nearest(word, known) else {
            return self.report(span, what, IGNORED);
        };
        let literal = string_literal(near.word);
        let (meant, new_text) = match quotes {
            Quotes::None => (format!("`{}`", near.word), near.word.to_owned()),
            Quotes::Present => (literal.clone(), literal[1..literal.len() - 1].to_owned()),
            Quotes::Missing => (literal.clone(), literal),
        };
        let fix = (near.is_only && self.file.is_some()).then(|| SettingsFix {
            title: format!("Change `{}` to `{new_text}`", self.text(span)),
            span,
            new_text,
            is_safe: true,
        });
        let problem = self.report(span, what, IGNORED);
        problem.help = Some(format!("did you mean {meant}?"));
        problem.fix = fix;
        problem
    }

    fn report(&mut self, span: Span, what: &str, consequence: &str) -> &mut SettingsProblem {
        self.problems
            .push(SettingsProblem::new(span, what, consequence));
        self.problems.last_mut().expect("it was just added")
    }

    /// The text of a span; empty for settings of an editor.
    fn text(&self, span: Span) -> &str {
        self.file.map_or("", |file| file.source().slice(span))
    }

    fn span(&self, node: &impl hcl::edit::Span) -> Span {
        let range = node.span().unwrap_or_default();
        Span::new(range.start, range.end)
    }

    /// The first line of a node. For a string that is not empty: the text between its quotes.
    fn text_span(&self, node: &impl hcl::edit::Span) -> Span {
        let span = self.span(node);
        let text = self.text(span);
        match text.strip_prefix('"').and_then(|it| it.strip_suffix('"')) {
            Some(inner) if !inner.is_empty() && !inner.contains('"') => Span {
                start: span.start + 1,
                end: span.end - 1,
            },
            _ => self
                .file
                .map_or(span, |file| file.source().first_line(span)),
        }
    }

    /// From the keyword of a block to its last label.
    fn header(&self, block: &Block) -> Span {
        let keyword = self.span(&block.ident);
        let end = block.labels.last().map_or(keyword, |it| self.span(it)).end;
        Span { end, ..keyword }
    }
}

/// Merges `new` into `settings`, key by key. If both have a value, the new one wins.
pub(super) fn merge_settings(settings: &mut Value, new: Value) {
    match (settings, new) {
        (Value::Object(settings), Value::Object(new)) => {
            for (name, value) in new {
                merge_settings(settings.entry(name).or_insert(Value::Null), value);
            }
        }
        (_, Value::Null) => {}
        (settings, new) => *settings = new,
    }
}

fn last_key(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

/// The innermost part of a value that is unknown.
pub(crate) fn find_unknown(value: &syntax::Expression, file: &ConfigFile) -> Option<Span> {
    if constant(value, &file.path).is_wholly_known() {
        return None;
    }
    let parts = match &value.kind {
        ExpressionKind::Template(_)
        | ExpressionKind::Tuple(_)
        | ExpressionKind::Object(_)
        | ExpressionKind::Parenthesis(_) => value.children(),
        _ => Vec::new(),
    };
    let mut parts = parts.into_iter();
    let part = parts.find_map(|part| find_unknown(part, file));
    Some(part.unwrap_or(value.span))
}
