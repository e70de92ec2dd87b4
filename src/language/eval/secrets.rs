//! Marks the secrets that Terraform does not mark, in an evaluation whose values a user will read.
//!
//! A secret is recognised by its name or by its content. It loses its name when it is taken from its
//! object, so each new object is marked at once. It loses its content only in a function, so texts
//! are marked as arguments. From there, the mark passes to all results, as that of Terraform does.

use compact_str::CompactString;
use gantrycd_base::text::secrets::{
    NAMED_VALUES, contains_secret, holds_secret, is_secret_option, is_switch,
};

use super::convert::EvalResult;
use super::evaluate::Evaluator;
use super::types::Type;
use super::value::{Marks, Value, ValueData};

impl Evaluator<'_> {
    /// Marks the entries whose keys suggest a secret, but only in an inspection. Call it for each
    /// expression that can create keys.
    pub(super) fn mark_secret_entries(&self, result: EvalResult) -> EvalResult {
        if !self.scope.is_inspection() {
            return result;
        }
        Ok(result?.hidden_by_name(""))
    }

    pub(super) fn mark_secret_arguments(&self, function: &str, arguments: &mut [Value]) {
        if !self.scope.is_inspection() {
            return;
        }
        let known = self.scope.secret_texts();
        match (function.trim_start_matches("core::"), arguments) {
            // Its result must be that of Terraform.
            ("issensitive", _) => {}
            // The result has the keys and texts of the document, so its other entries stay visible.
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
                    *argument = argument.hidden_by_content(known);
                }
            }
        }
    }

    /// The mark for a result that is computed from the content of a file.
    pub(super) fn file_mark(&self, bytes: &[u8]) -> Marks {
        if !self.scope.is_inspection() {
            return Marks::default();
        }
        let content = Value::text(&String::from_utf8_lossy(bytes));
        content.hidden_by_content(self.scope.secret_texts()).marks
    }
}

impl Value {
    /// Marks its texts as sensitive if `name` says that they are secrets. Many modules forget that mark.
    pub fn hidden_by_name(self, name: &str) -> Self {
        let is_secret = holds_secret(name);
        let mut keys = self.entries().iter().map(|entry| &*entry.key);
        // In `["--password", "…"]`, the option is the name of the next element.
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
            child.clone().hidden_by_name(key.unwrap_or(name))
        });
        match self.with_data(data) {
            value @ Self {
                data: ValueData::Text(_) | ValueData::Unknown(_),
                ..
            } if is_secret && !value.is_switch() => value.with_marks(Marks::SENSITIVE),
            value => value.with_hidden_entries(|key| {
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

    fn is_switch(&self) -> bool {
        matches!(
            self.data,
            ValueData::Bool(_) | ValueData::Unknown(Type::Bool)
        ) || self.as_text().is_some_and(is_switch)
    }

    /// Marks the values of some keys as sensitive.
    pub fn with_hidden_entries(&self, is_hidden: impl Fn(&str) -> bool) -> Self {
        let mut keys = self.entries().iter().map(|entry| &*entry.key);
        self.with_data(self.map_children(&mut |child| match keys.next() {
            Some(key) if is_hidden(key) => child.clone().with_marks(Marks::SENSITIVE),
            _ => child.clone(),
        }))
    }

    /// Marks the texts that have the form of a secret, or that contain one of the `known` secrets.
    pub fn hidden_by_content(&self, known: &[String]) -> Self {
        let is_secret =
            |text: &str| contains_secret(text) || known.iter().any(|secret| text.contains(secret));
        self.map_all(&mut |part| {
            let has_secret = match &part.data {
                ValueData::Text(text) => is_secret(text),
                ValueData::Unknown(_) => part.join_pieces().is_some_and(|text| is_secret(&text)),
                _ => part.entries().iter().any(|entry| is_secret(&entry.key)),
            };
            if has_secret {
                part.with_marks(Marks::SENSITIVE)
            } else {
                part
            }
        })
    }

    /// A partly known text, with `*` for each unknown piece.
    fn join_pieces(&self) -> Option<String> {
        let pieces = self.pieces()?.iter();
        Some(
            pieces
                .map(|piece| piece.known_text().unwrap_or("*"))
                .collect(),
        )
    }

    /// Marks the parts to which some keys lead. `None` stands for any key or index.
    pub fn hidden_at(self, path: &[Option<CompactString>]) -> Self {
        let Some((wanted, rest)) = path.split_first() else {
            return self.with_marks(Marks::SENSITIVE);
        };
        let mut keys = self.entries().iter().map(|entry| &*entry.key);
        self.with_data(self.map_children(&mut |child| match (wanted, keys.next()) {
            (Some(wanted), Some(key)) if wanted != key => child.clone(),
            _ => child.clone().hidden_at(rest),
        }))
    }

    /// Marks the parts that are sensitive in `marked`, another evaluation of the same expression.
    pub fn hidden_like(self, marked: &Self) -> Self {
        if self.entries().is_empty() || marked.entries().is_empty() {
            return self.with_marks(marked.all_marks().only_sensitive());
        }
        let mut others = self.entries().iter().map(|it| marked.entry_value(&it.key));
        let data = self.map_children(&mut |child| match others.next().flatten() {
            Some(other) => child.clone().hidden_like(other),
            None => child.clone(),
        });
        self.with_data(data)
            .with_marks(marked.marks.only_sensitive())
    }
}
