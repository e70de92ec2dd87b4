//! Formats an evaluated value as a single line of HCL, so that it can be shown to the user.
//!
//! Sensitive parts are redacted and unknown parts are labeled, as in `{ name = "app-${…}", password
//! = sensitive, size = unknown }`.

use crate::syntax::string_literal;

use super::hole::{Part, split_holes};
use super::value::{Value, ValueData};

/// Shown for the unknown part of a string, and for any further keys that an object may have.
const GAP: &str = "…";
const HIDDEN: &str = "sensitive";

impl Value {
    /// Formats the value as one line of HCL. Unknown and sensitive values appear as `unknown` and
    /// `sensitive`, and an unknown part of a string appears as `${…}`.
    pub fn preview(&self) -> String {
        match &self.data {
            _ if self.is_sensitive() => HIDDEN.to_owned(),
            ValueData::Null(_) => "null".to_owned(),
            ValueData::Bool(value) => value.to_string(),
            ValueData::Number(number) => number.to_string(),
            ValueData::Text(text) => string_literal(text),
            ValueData::Tuple(elements)
            | ValueData::List(_, elements)
            | ValueData::Set(_, elements) => {
                format!(
                    "[{}]",
                    Vec::from_iter(elements.iter().map(Self::preview)).join(", ")
                )
            }
            ValueData::Map(..) | ValueData::Object(_) => self.preview_entries(None),
            ValueData::Partial(partial) if !partial.entries.is_empty() => {
                self.preview_entries((!partial.all_keys_known()).then_some(GAP))
            }
            ValueData::Partial(_) | ValueData::Unknown(_) => self
                .preview_known_parts()
                .unwrap_or_else(|| "unknown".to_owned()),
        }
    }

    fn preview_entries(&self, rest: Option<&str>) -> String {
        let entries = self.entries().iter().map(|entry| {
            let key = hcl::Identifier::new(&*entry.key)
                .map_or_else(|_| string_literal(&entry.key), |it| it.to_string());
            format!("{key} = {}", entry.value.preview())
        });
        match &entries.chain(rest.map(String::from)).collect::<Vec<_>>()[..] {
            [] => "{}".to_owned(),
            entries => format!("{{ {} }}", entries.join(", ")),
        }
    }

    /// Formats a partly known string, such as `"app-${…}"`. Returns `None` unless the string has
    /// both text and holes.
    fn preview_known_parts(&self) -> Option<String> {
        let text = self
            .known_parts()
            .filter(|it| it.as_whole_text().is_none())?;
        let written = split_holes(text).map(|part| match part {
            Part::Text(text) => {
                let quoted = string_literal(text);
                quoted[1..quoted.len() - 1].to_owned()
            }
            Part::Hole(_) => format!("${{{GAP}}}"),
        });
        Some(format!("\"{}\"", String::from_iter(written)))
    }
}
