//! Marks likely secrets as sensitive, even if Terraform doesn't, so that they aren't shown to the
//! user. The evaluator only does this during an inspection: an evaluation whose values will be
//! displayed, as in a hover.
//!
//! A secret is recognized by its name (`{ password = "…" }`) or by its content (a private key, for
//! example). The name is lost once the value is taken out of its object, so objects are marked as
//! soon as they are created. The content only becomes unrecognizable in a function such as
//! `base64encode`, so strings are marked when they are passed as arguments. From there, the mark
//! propagates to derived values just like Terraform's own.

use compact_str::CompactString;
use gantrycd_base::text::secrets::{
    NAMED_VALUES, contains_secret, holds_secret, is_secret_option, is_switch,
};

use super::convert::EvalResult;
use super::evaluate::Evaluator;
use super::types::Type;
use super::value::{Marks, Value, ValueData};

impl Evaluator<'_> {
    /// During an inspection, marks the entries whose keys suggest a secret. Must be called for
    /// every expression that can create keys.
    pub(super) fn mark_secret_entries(&self, result: EvalResult) -> EvalResult {
        if !self.scope.is_inspection() {
            return result;
        }
        Ok(result?.mark_secrets_by_name(""))
    }

    pub(super) fn mark_secret_arguments(&self, function: &str, arguments: &mut [Value]) {
        if !self.scope.is_inspection() {
            return;
        }
        let known = self.scope.secret_texts();
        match (function.trim_start_matches("core::"), arguments) {
            // An extra mark would make the result differ from Terraform's.
            ("issensitive", _) => {}
            // Decoding preserves keys and strings, so secrets can still be recognized afterward.
            // Leave the other entries visible, unless the whole document is a known secret.
            ("jsondecode" | "yamldecode", [document]) => {
                if known.iter().any(|it| document.as_text() == Some(it)) {
                    document.marks |= Marks::SENSITIVE;
                }
            }
            ("file" | "filebase64", [path]) => {
                let name = path.as_text().and_then(|path| path.rsplit('/').next());
                if name.is_some_and(holds_secret) {
                    path.marks |= Marks::SENSITIVE;
                }
            }
            (_, arguments) => {
                for argument in arguments {
                    *argument = argument.mark_secrets_by_content(known);
                }
            }
        }
    }

    /// Returns the marks for a value computed from a file's content. During an inspection, the
    /// value is sensitive if the file contains a secret.
    pub(super) fn file_mark(&self, bytes: &[u8]) -> Marks {
        if !self.scope.is_inspection() {
            return Marks::default();
        }
        let content = Value::text(&String::from_utf8_lossy(bytes));
        content
            .mark_secrets_by_content(self.scope.secret_texts())
            .marks
    }
}

impl Value {
    /// Marks the strings and unknown values in this value as sensitive if `name`, or the key they
    /// are stored under, suggests a secret. Many modules forget to declare their secrets as
    /// `sensitive`.
    ///
    /// Name-value pairs such as `{ name = "PASSWORD", value = "…" }` are recognized too. On/off
    /// values such as `"true"` stay visible.
    pub fn mark_secrets_by_name(self, name: &str) -> Self {
        let is_secret = holds_secret(name);
        let mut keys = self.entries().iter().map(|entry| &*entry.key);
        // In `["--password", "…"]`, the option serves as the name of the next element.
        let options = self
            .elements()
            .iter()
            .map(|element| element.as_text().filter(|text| is_secret_option(text)));
        let mut options = std::iter::once(None).chain(options);
        let data = self.map_children(&mut |child| {
            let key = keys
                .next()
                .or(options.next().flatten())
                .filter(|_| !is_secret);
            child.clone().mark_secrets_by_name(key.unwrap_or(name))
        });
        match self.with_data(data) {
            value @ Self {
                data: ValueData::Text(_) | ValueData::Unknown(_),
                ..
            } if is_secret && !value.is_switch() => value.into_secret(),
            value => value.with_sensitive_entries(|key| {
                let mut pairs = NAMED_VALUES
                    .iter()
                    .filter(|(_, value_key)| key == *value_key);
                let has_secret_name = pairs.any(|(name_key, _)| {
                    value
                        .entry_value(name_key)
                        .and_then(Self::as_text)
                        .is_some_and(holds_secret)
                });
                has_secret_name && !value.entry_value(key).is_some_and(Self::is_switch)
            }),
        }
    }

    /// Marks a value as sensitive, including the text around its holes.
    fn into_secret(mut self) -> Self {
        self.known_parts = None;
        self.with_marks(Marks::SENSITIVE)
    }

    fn is_switch(&self) -> bool {
        matches!(
            self.data,
            ValueData::Bool(_) | ValueData::Unknown(Type::Bool)
        ) || self.as_text().is_some_and(is_switch)
    }

    /// Marks an entry's value as sensitive if `is_hidden` returns true for its key.
    pub fn with_sensitive_entries(&self, is_hidden: impl Fn(&str) -> bool) -> Self {
        let mut keys = self.entries().iter().map(|entry| &*entry.key);
        self.with_data(self.map_children(&mut |child| match keys.next() {
            Some(key) if is_hidden(key) => child.clone().into_secret(),
            _ => child.clone(),
        }))
    }

    /// Marks strings as sensitive if they look like a secret or contain one of the `known` secrets.
    /// An object is marked as a whole if one of its keys does.
    pub fn mark_secrets_by_content(&self, known: &[String]) -> Self {
        let is_secret =
            |text: &str| contains_secret(text) || known.iter().any(|secret| text.contains(secret));
        self.map_all(&mut |part| {
            let has_secret = match &part.data {
                ValueData::Text(text) => is_secret(text),
                ValueData::Unknown(_) => part
                    .known_parts()
                    .is_some_and(|it| is_secret(&it.to_glob())),
                _ => part.entries().iter().any(|entry| is_secret(&entry.key)),
            };
            if has_secret { part.into_secret() } else { part }
        })
    }

    /// Marks the nested values at `path` as sensitive. A `None` step matches any key, and list
    /// elements match any step.
    pub fn mark_sensitive_at(self, path: &[Option<CompactString>]) -> Self {
        let Some((wanted, rest)) = path.split_first() else {
            return self.into_secret();
        };
        let mut keys = self.entries().iter().map(|entry| &*entry.key);
        self.with_data(self.map_children(&mut |child| match (wanted, keys.next()) {
            (Some(wanted), Some(key)) if wanted != key => child.clone(),
            _ => child.clone().mark_sensitive_at(rest),
        }))
    }

    /// Copies the sensitive marks from `marked`, which is another evaluation of the same
    /// expression.
    pub fn copy_sensitive_marks(self, marked: &Self) -> Self {
        if self.entries().is_empty() || marked.entries().is_empty() {
            return self.with_marks(marked.all_marks().only_sensitive());
        }
        let mut others = self.entries().iter().map(|it| marked.entry_value(&it.key));
        let data = self.map_children(&mut |child| match others.next().flatten() {
            Some(other) => child.clone().copy_sensitive_marks(other),
            None => child.clone(),
        });
        self.with_data(data)
            .with_marks(marked.marks.only_sensitive())
    }
}
