//! Validates a setting's value against the type that its key declares (`SettingsValue`), and
//! converts it to an `hcl::Value`.
//!
//! An invalid value is reported and dropped. Most lists and maps only lose the invalid element. If
//! the value already contains a syntax error, we avoid reporting it a second time.

use gantrycd_language::eval::{ValueData, constant};
use gantrycd_language::syntax::{Expression, ExpressionKind};
use hcl::Value;

use crate::settings::constants::{constant_text, find_unknown};
use crate::settings::globs::{is_below_root, parse_glob};
use crate::settings::keys::SettingsValue::{
    BackendConfig, Block, Bool, Environment, EnvironmentNames, Globs, Number, Objects, Path,
    Section, StackFiles, Text, Texts, TextsOrNulls, Variables, Word,
};
use crate::settings::keys::{SettingsKey, SettingsKeys, SettingsSource, SettingsValue};
use crate::settings::problem::{Quotes, SettingsFix};

use super::{ItemContent, KeyHolder, SettingsItem, SettingsValidator, key_names};

impl<'a> SettingsValidator<'a> {
    /// Validates and converts the value of `key`. Returns `None` if the value is invalid or leaves
    /// the setting unset. `keys` are the keys nested inside `key`.
    pub(super) fn read_value(
        &mut self,
        name: &'a str,
        key: &SettingsKey,
        keys: SettingsKeys,
        value: &'a Expression,
    ) -> Option<Value> {
        let is_editor = self.source == SettingsSource::Editor;
        let literal = value.literal().map(|(text, _)| text);
        let valid = match (&key.value, &value.kind) {
            (_, ExpressionKind::Null) => return self.read_null(key, value),
            // Neovim serializes an empty object as `[]`.
            (expected, ExpressionKind::Tuple(elements))
                if is_editor && elements.is_empty() && expected.takes_object() =>
            {
                return None;
            }
            (Block(..), _) if !is_editor => {
                let title = format!("`{name}` is a block: write it without `=`");
                self.report(value.text_span(), &title);
                return None;
            }
            (Block(..) | Section(_) | Word(_, [_, ..]), ExpressionKind::Object(_)) => {
                return Some(self.read_object(name, keys, value));
            }
            (Section(_), ExpressionKind::Tuple(_)) => {
                let items = keys.find("items").expect("each section has it");
                return self.read_value(name, items, keys.within(items), value);
            }
            (Objects(_), ExpressionKind::Tuple(elements)) => {
                let read = |element| self.read_list_item(name, keys, element);
                return Some(elements.iter().map(read).collect());
            }
            (Word(_, [first, ..]), _) if literal.is_some_and(|word| first.value.has_word(word)) => {
                self.path.push(first.name);
                let word = self.read_value(name, first, keys, value);
                self.path.pop();
                return Some(Value::from_iter([(first.name, word?)]));
            }
            (Word(..), _) => literal.filter(|it| key.value.has_word(it)).map(Value::from),
            (Globs, ExpressionKind::Tuple(globs)) => {
                let read = |glob| self.read_glob(glob, true);
                Some(globs.iter().filter_map(read).collect())
            }
            (Path, _) if literal.is_some() => Some(self.read_glob(value, false)?),
            (StackFiles, ExpressionKind::Tuple(paths)) => {
                let paths: Vec<_> = paths
                    .iter()
                    .map(|path| self.read_stack_file(path))
                    .collect();
                Some(paths.into_iter().collect::<Option<_>>()?)
            }
            (Number(range), _) => {
                let number = self.whole_number(value).filter(|it| range.contains(it));
                number.map(Value::from)
            }
            (Bool(_), _) => match constant(value, &self.file.path).data {
                ValueData::Bool(flag) => Some(Value::from(flag)),
                _ => None,
            },
            (Text, _) => Some(self.read_text(name, &key.value, value)?),
            (Texts, ExpressionKind::Tuple(texts)) => {
                let read = |text| self.read_text(name, &key.value, text);
                Some(texts.iter().filter_map(read).collect())
            }
            (Environment, ExpressionKind::Object(_)) => {
                Some(self.read_map(value, |this, _, text| {
                    this.read_text(name, &key.value, text)
                }))
            }
            (TextsOrNulls, ExpressionKind::Object(_)) => {
                Some(self.read_map(value, |this, _, text| match text.kind {
                    ExpressionKind::Null => Some(Value::Null),
                    _ => this.read_text(name, &key.value, text),
                }))
            }
            (BackendConfig, ExpressionKind::Object(_)) => Some(self.read_backend_arguments(value)?),
            (EnvironmentNames, ExpressionKind::Tuple(names)) => {
                let read = |name| self.read_environment_name(key, name);
                Some(names.iter().filter_map(read).collect())
            }
            (Variables, ExpressionKind::Object(_)) => {
                self.check_variables(value);
                return Some(Value::Object(Default::default()));
            }
            _ => None,
        };
        match valid {
            Some(_) => self.record_span(value),
            None => self.report_value(name, &key.value, value),
        }
        valid
    }

    fn record_span(&mut self, value: &Expression) {
        self.spans.insert(self.path.join("."), value.span);
    }

    /// Reads a `null`, which normally leaves the setting unset.
    ///
    /// In the GitHub settings it could also mean "remove the value", so it is reported as a mistake
    /// there. The exception is a `Word` setting, for which `null` is one of the accepted forms.
    fn read_null(&mut self, key: &SettingsKey, null: &Expression) -> Option<Value> {
        match (self.source, &key.value) {
            (SettingsSource::File | SettingsSource::Editor, _) => None,
            (SettingsSource::Github, Word(..)) => Some(Value::Null),
            (SettingsSource::Github, _) => {
                let help = if key.is_required {
                    "set a value"
                } else {
                    "remove the key to keep the current value on GitHub"
                };
                self.report_with_help(null.span, &format!("`{}` is null", key.name), help);
                None
            }
        }
    }

    fn read_object(&mut self, name: &str, keys: SettingsKeys, object: &'a Expression) -> Value {
        let span = object.span;
        let items = self.object_items(object.entries());
        Value::Object(self.read_items(KeyHolder { name, span, keys }, &items))
    }

    fn read_list_item(&mut self, name: &str, keys: SettingsKeys, item: &'a Expression) -> Value {
        if self.expect_object("Each item in this list", keys, item) {
            self.read_object(name, keys, item)
        } else {
            Value::Null
        }
    }

    /// Returns whether `value` is an object, and reports a mistake if it isn't.
    pub(crate) fn expect_object(
        &mut self,
        subject: &str,
        keys: SettingsKeys,
        value: &Expression,
    ) -> bool {
        let is_object = matches!(value.kind, ExpressionKind::Object(_));
        if !is_object && !self.has_syntax_error(value) {
            let help = format!("valid keys are {}", key_names(keys));
            self.report_with_help(value.span, &format!("{subject} must be an object"), &help);
        }
        is_object
    }

    /// Reads an object with user-chosen keys, calling `read` on each entry and its value. As in
    /// HCL, the last value wins if a key is repeated.
    pub(super) fn read_map(
        &mut self,
        object: &'a Expression,
        read: impl Fn(&mut Self, SettingsItem<'a>, &'a Expression) -> Option<Value>,
    ) -> Value {
        let mut entries = Vec::new();
        for item in self.object_items(object.entries()) {
            if let ItemContent::Value(written) = item.content
                && let Some(value) = read(self, item, written)
            {
                self.path.push(item.name);
                self.record_span(written);
                self.path.pop();
                entries.push((item.name, value));
            }
        }
        entries.into_iter().collect()
    }

    /// Reads a constant string, and reports any other value. `expected` is the type of setting
    /// `name`, which may be a list or map that contains the string.
    pub(super) fn read_text(
        &mut self,
        name: &str,
        expected: &SettingsValue,
        value: &Expression,
    ) -> Option<Value> {
        if let Some(text) = constant_text(value, self.file) {
            return Some(Value::from(text));
        }
        let unknown = find_unknown(value, self.file).filter(|_| !self.has_syntax_error(value));
        let Some(span) = unknown.map(|span| self.file.source().first_line(span)) else {
            self.report_value(name, expected, value);
            return None;
        };
        let title = format!(
            "`{name}` must be constant, but `{}` is not",
            self.text(span)
        );
        let template = self.file.source().text()[..span.range().start].strip_suffix("${");
        let help = match template {
            Some(_) => "escape it as `$${` to get a literal `${`",
            None => "use a literal value, and put strings in quotes",
        };
        self.report_with_help(span, &title, help).fix =
            template.map(|before| SettingsFix::escape_template(before.len(), false));
        None
    }

    /// Reads a glob, and reports it if it is invalid. A glob in a list must also stay inside the
    /// workspace root.
    fn read_glob(&mut self, glob: &Expression, is_in_list: bool) -> Option<Value> {
        let (title, label) = match glob.literal().map(|(text, _)| (text, parse_glob(text))) {
            None => ("A glob must be in quotes".to_owned(), None),
            Some((text, Err(error))) => (
                format!("\"{text}\" is not a valid glob"),
                Some(error.kind().to_string()),
            ),
            Some((text, Ok(_))) if is_in_list && !is_below_root(text) => (
                format!("\"{text}\" can't match any files"),
                Some("expected a path inside the workspace root, such as \"sandbox/**\"".into()),
            ),
            Some((text, Ok(_))) => return Some(Value::from(text)),
        };
        let problem = self.report(glob.text_span(), &title);
        problem.label = label;
        if is_in_list {
            problem.consequence = "the other globs still apply";
        }
        None
    }

    /// Reads one path in `var_files`, `backend_files` or `provider_files`.
    fn read_stack_file(&mut self, path: &Expression) -> Option<Value> {
        let title = match path.literal().map(|(text, _)| text) {
            None => "A path must be in quotes".to_owned(),
            Some(text) if text.is_empty() || text.starts_with('/') => {
                format!("\"{text}\" must be a path relative to the stack's directory")
            }
            Some(text) if text.contains("**") || text.contains(['?', '[', '{']) => {
                format!("\"{text}\" uses a wildcard other than `*`")
            }
            Some(text) => return Some(Value::from(text)),
        };
        self.report(path.text_span(), &title).consequence = "the whole list is ignored";
        None
    }

    fn whole_number(&self, value: &Expression) -> Option<u64> {
        match constant(value, &self.file.path).data {
            ValueData::Number(number) => number.as_integer()?.try_into().ok(),
            _ => None,
        }
    }

    /// Reports variables whose values aren't constant. The values themselves are read by
    /// `FileVariables`.
    fn check_variables(&mut self, variables: &'a Expression) {
        for item in self.object_items(variables.entries()) {
            if let (SettingsSource::File, ItemContent::Value(value)) = (self.source, item.content)
                && let Some(span) = find_unknown(value, self.file)
            {
                let name = item.name;
                let unknown = self.text(self.file.source().first_line(span));
                let title =
                    format!("The value of `{name}` must be constant, but `{unknown}` is not");
                self.report(span, &title).consequence =
                    "the variable's value is treated as unknown";
            }
        }
    }

    /// Reports a value that its key doesn't accept, suggesting a similar word if there is one.
    fn report_value(&mut self, name: &str, expected: &SettingsValue, value: &Expression) {
        if self.has_syntax_error(value) {
            return;
        }
        let source = self.file.source();
        let code = source.slice(source.first_line(value.span));
        let (written, word, quotes) = match (value.literal(), &value.kind) {
            (Some((text, _)), _) if !text.contains('\n') => {
                (format!("\"{text}\""), text, Quotes::Present)
            }
            (_, ExpressionKind::Variable(word)) => (format!("`{code}`"), &**word, Quotes::Missing),
            _ => (format!("`{code}`"), "", Quotes::Missing),
        };
        let problem = self.report(value.text_span(), &format!("`{name}` has an invalid value"));
        problem.label = Some(format!("expected {expected}, but found {written}"));
        let words = expected.words().iter().map(|word| word.name);
        problem.suggest(source, word, words, quotes);
    }

    /// Whether a syntax error already explains why `value` is invalid.
    fn has_syntax_error(&self, value: &Expression) -> bool {
        let is_unreadable = matches!(value.kind, ExpressionKind::Unreadable);
        self.file
            .syntax_errors()
            .iter()
            .any(|error| is_unreadable || value.span.contains(error.span()))
    }
}
