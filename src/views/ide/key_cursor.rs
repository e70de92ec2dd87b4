//! Schema-driven completion and hover, shared by `gantrycd.hcl` and the GitHub settings file.
//!
//! [`KeyCursor`] works out the path of keys that leads to the cursor in an HCL or YAML file, even
//! if the file is incomplete. Looking that path up in a schema (`SettingsKeys`) tells us which keys
//! or values are allowed there, and provides their documentation.

use gantrycd_base::text::Span;
use gantrycd_checks::Check;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::settings::keys::{
    CHECK_CODE, SettingsKey, SettingsKeys, SettingsLabel, SettingsValue,
};
use gantrycd_inputs::settings::read_tree;
use gantrycd_language::syntax::{
    CursorWord, Expression, KeyPath, LIST_ITEM, WordKind, yaml_key_path, yaml_string,
};

use super::completion::{Completion, CompletionKind, name_at};

/// A cursor in an HCL or YAML file, with the path of keys that leads to it.
pub(super) struct KeyCursor<'a> {
    file: &'a ConfigFile,
    offset: u32,
    pub(super) path: KeyPath<'a>,
    /// Whether the cursor is where a block label would go: after the last key, with no `=` in
    /// between.
    pub(super) is_label: bool,
    pub(super) word: CursorWord,
}

/// What the cursor is on, in terms of the schema.
#[derive(Clone, Copy)]
pub(super) enum SettingsPosition {
    /// A key, in the section that allows the given keys.
    Key(SettingsKeys),
    /// The value of the given key.
    Value(&'static SettingsKey),
    /// A block label.
    Label(SettingsLabel),
}

impl<'a> KeyCursor<'a> {
    pub(super) fn find(file: &'a ConfigFile, offset: u32) -> Option<Self> {
        let Some(syntax) = file.syntax() else {
            return Self::find_in_yaml(file, offset);
        };
        let cursor = syntax.cursor_context(offset)?;
        let first_word = |words: &[CursorWord]| Some(file.source().slice(words.first()?.span));
        let mut keys = Vec::new();
        for open in &cursor.open_brackets {
            keys.extend(first_word(&open.words_before));
            keys.extend((open.bracket == b'[').then_some(LIST_ITEM));
        }
        keys.extend(first_word(&cursor.words_before));
        let innermost = cursor.open_brackets.last();
        let (is_value, is_label) = match &cursor.words_before[..] {
            _ if cursor.word.kind == WordKind::Other => return None,
            [] if innermost.is_none_or(|open| open.bracket == b'{') => (false, false),
            [_] => (false, true),
            [_, equals] if equals.kind == WordKind::Equals => (true, false),
            _ => return None,
        };
        let mut word = cursor.word;
        // An unterminated string extends to the end of the line, so end it at the cursor instead.
        if word.kind == WordKind::Text(false) {
            word.span.end = offset;
        }
        let rest = file.source().text().get(offset as usize..)?;
        let is_before_string =
            word.span.is_empty() && word.kind == WordKind::Name && rest.starts_with('"');
        (!is_before_string).then_some(Self {
            file,
            offset,
            path: KeyPath { keys, is_value },
            is_label,
            word,
        })
    }

    fn find_in_yaml(file: &'a ConfigFile, offset: u32) -> Option<Self> {
        let span = word_at(file.source().text(), offset)?;
        let before = file.source().slice(0..span.start);
        let unquoted = before.strip_suffix(['"', '\'']);
        let kind = unquoted.map_or(WordKind::Name, |_| WordKind::Text(true));
        let path = yaml_key_path(unquoted.unwrap_or(before))?;
        (!before.ends_with(':')).then_some(Self {
            file,
            offset,
            path,
            is_label: false,
            word: CursorWord { kind, span },
        })
    }

    /// Returns the word at the cursor.
    pub(super) fn text(&self) -> &'a str {
        self.file.source().slice(self.word.span)
    }

    /// Looks up the cursor's key path in a schema whose top-level keys are `keys`.
    pub(super) fn position(&self, mut keys: SettingsKeys) -> Option<SettingsPosition> {
        let mut innermost = None;
        for name in &self.path.keys {
            let key = match (*name, keys.find("items")) {
                // A section may be written directly as a list, which stands for its `items` key.
                (LIST_ITEM, Some(items)) => items,
                (LIST_ITEM, None) => continue,
                _ => keys.find(name)?,
            };
            (innermost, keys) = (Some(key), keys.within(key));
        }
        match innermost.map(|key| &key.value) {
            _ if self.path.is_value => innermost.map(SettingsPosition::Value),
            _ if !self.is_label => Some(SettingsPosition::Key(keys)),
            Some(SettingsValue::Block(Some(label), _)) => Some(SettingsPosition::Label(*label)),
            _ => None,
        }
    }

    /// Returns the documentation for the key or predefined value at the cursor.
    pub(super) fn describe(&self, position: SettingsPosition) -> Option<&'static str> {
        match position {
            SettingsPosition::Key(keys) => Some(keys.find(self.text())?.about),
            SettingsPosition::Value(key) => {
                let mut words = key.value.words().iter();
                Some(words.find(|word| word.name == self.text())?.about)
            }
            SettingsPosition::Label(_) => None,
        }
    }

    /// Offers the keys or values that the schema allows at `position`.
    pub(super) fn complete(&self, position: SettingsPosition) -> Vec<Completion> {
        match position {
            SettingsPosition::Key(keys) => self.complete_keys(keys),
            SettingsPosition::Value(key) if matches!(key.value, SettingsValue::Bool(_)) => {
                let complete = |it| Completion::new(it, CompletionKind::Value, "", self.word.span);
                ["true", "false"].map(complete).into()
            }
            SettingsPosition::Value(key) => {
                let words = key.value.words().iter();
                let texts =
                    words.map(|it| self.complete_text(it.name, CompletionKind::Value, it.about));
                texts.collect()
            }
            SettingsPosition::Label(_) => Vec::new(),
        }
    }

    /// Builds a completion that inserts `text` as a string, adding any quotes it needs.
    pub(super) fn complete_text(
        &self,
        text: &str,
        kind: CompletionKind,
        about: &str,
    ) -> Completion {
        Completion {
            new_text: match (self.file.syntax(), self.word.kind) {
                (None, WordKind::Name) => yaml_string(text),
                (_, word_kind) => word_kind.complete_string(text),
            },
            ..Completion::new(text, kind, about, self.word.span)
        }
    }

    /// Offers the keys that the enclosing section doesn't contain yet. Labeled blocks can repeat,
    /// so they are offered regardless.
    fn complete_keys(&self, keys: SettingsKeys) -> Vec<Completion> {
        let tree = read_tree(self.file);
        let entries = self
            .section_in(&tree)
            .into_iter()
            .flat_map(Expression::entries);
        let names = entries.filter_map(|entry| entry.key.literal());
        let others = names.filter(|(_, span)| !span.touches(self.offset));
        let used: Vec<_> = others.map(|(name, _)| name).collect();
        let free = keys.iter().filter(|(name, key)| {
            matches!(key.value, SettingsValue::Block(Some(_), _)) || !used.contains(name)
        });
        let completions = free.map(|(name, key)| {
            let kind = match key.value {
                SettingsValue::Block(..) => CompletionKind::Block,
                _ => CompletionKind::Key,
            };
            let check = if key.name == CHECK_CODE {
                Check::by_code(name)
            } else {
                None
            };
            let about = check.map_or(key.about, |check| check.description());
            Completion::new(name, kind, about, self.word.span)
        });
        completions.collect()
    }

    /// Finds the block or object in `tree` that encloses the cursor.
    fn section_in<'t>(&self, tree: &'t Expression) -> Option<&'t Expression> {
        self.path.keys.iter().try_fold(tree, |outer, name| {
            if *name == LIST_ITEM {
                return outer
                    .elements()
                    .iter()
                    .rfind(|it| it.span.start < self.offset);
            }
            let entry = outer
                .entries()
                .iter()
                .rfind(|entry| entry.key.span().start < self.offset)?;
            entry.key.literal().filter(|(key, _)| key == name)?;
            // In the tree, a labeled block is an object that maps the label to the body, and both
            // have the same span. Skip that extra level.
            let value = &entry.value;
            let mut inner = value.entries().iter().map(|entry| &entry.value);
            Some(inner.find(|body| body.span == value.span).unwrap_or(value))
        })
    }
}

/// Returns the span of the name at the cursor in a YAML file.
pub(super) fn word_at(text: &str, offset: u32) -> Option<Span> {
    // A leading dash starts a list item and isn't a name.
    name_at(text, offset).filter(|name| !text[name.range().start..].starts_with('-'))
}
