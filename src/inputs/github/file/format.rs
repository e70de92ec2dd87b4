//! Formats values as HCL or YAML for the GitHub settings file, either to write a whole file or to
//! insert a single entry or list item into an existing one.
//!
//! To keep the file short, keys are omitted if their value is GitHub's default or an empty list.

use gantrycd_language::syntax::{string_literal, yaml_string};
use hcl::Value;

use crate::github::paths::{HCL_SETTINGS, YAML_SETTINGS};

use super::Environment;

/// The line width beyond which an HCL list or object is split into one item per line.
pub(super) const MAX_WIDTH: usize = 100;

/// The language of a settings file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub enum SettingsFormat {
    Hcl,
    Yaml,
}

impl SettingsFormat {
    /// Returns the settings file's path for this format, relative to the repository root.
    pub fn path(self) -> &'static str {
        match self {
            Self::Hcl => HCL_SETTINGS,
            Self::Yaml => YAML_SETTINGS,
        }
    }

    /// Formats a whole file, with one top-level section for each entry in the object `sections`.
    pub fn document(self, sections: &Value) -> String {
        let sections = written_entries(sections);
        sections
            .map(|(key, value)| self.entry(key, value, 0) + "\n")
            .collect()
    }

    /// Formats `value` on a single line.
    pub fn inline(self, value: &Value) -> String {
        match value {
            Value::String(text) if self == Self::Yaml => yaml_string(text),
            Value::String(text) => string_literal(text),
            Value::Array(items) => {
                let items: Vec<_> = items.iter().map(|item| self.inline(item)).collect();
                format!("[{}]", items.join(", "))
            }
            Value::Object(_) if written_entries(value).next().is_none() => "{}".to_owned(),
            Value::Object(_) => {
                let entries =
                    written_entries(value).map(|(key, value)| self.inline_entry(key, value));
                format!("{{ {} }}", Vec::from_iter(entries).join(", "))
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => value.to_string(),
        }
    }

    pub(super) fn inline_entry(self, key: &str, value: &Value) -> String {
        let separator = if self == Self::Hcl { " =" } else { ":" };
        format!("{key}{separator} {}", self.inline(value))
    }

    /// Formats a key and value that start their own line at `column`. The column only affects
    /// wrapping, so the caller must indent the result.
    pub(super) fn entry(self, key: &str, value: &Value, column: usize) -> String {
        match (self, value) {
            (Self::Hcl, _) => format!("{key} = {}", wrap_hcl(value, column, key.len() + 3)),
            (Self::Yaml, Value::Array(items)) if items.iter().any(Value::is_object) => {
                let items = items.iter().map(|item| self.item(item, column + 2));
                format!("{key}:{}", indented_lines(items))
            }
            (Self::Yaml, _) => self.inline_entry(key, value),
        }
    }

    /// Formats a list item that starts its own line at `column`. The result includes the dash in
    /// YAML, but not the trailing comma in HCL.
    pub(super) fn item(self, value: &Value, column: usize) -> String {
        let is_environment = value
            .as_object()
            .is_some_and(|it| it.contains_key("variables"));
        match self {
            Self::Hcl => wrap_hcl(value, column, 1),
            Self::Yaml if is_environment => {
                let entries =
                    written_entries(value).map(|(key, value)| self.entry(key, value, column + 2));
                format!("- {}", indented_lines(entries).trim_start())
            }
            Self::Yaml => format!("- {}", self.inline(value)),
        }
    }
}

/// Formats `value` as HCL on one line if it fits at `column` with `reserved` characters to spare,
/// and on several lines otherwise.
fn wrap_hcl(value: &Value, column: usize, reserved: usize) -> String {
    let format = SettingsFormat::Hcl;
    let inline = format.inline(value);
    match value {
        _ if column + reserved + inline.len() <= MAX_WIDTH => inline,
        Value::Array(items) => {
            let items = items.iter().map(|item| format.item(item, column + 2) + ",");
            format!("[{}\n]", indented_lines(items))
        }
        Value::Object(_) => {
            let entries =
                written_entries(value).map(|(key, value)| format.entry(key, value, column + 2));
            format!("{{{}\n}}", indented_lines(entries))
        }
        _ => inline,
    }
}

/// Puts each of `texts` on a new line, indented by one level.
pub(super) fn indented_lines(texts: impl Iterator<Item = String>) -> String {
    texts
        .map(|text| format!("\n{text}").replace('\n', "\n  "))
        .collect()
}

fn written_entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    let entries = object.as_object().into_iter().flatten();
    entries.filter(|(key, value)| !is_default(key, value))
}

/// Whether `value` is what `key` defaults to when it isn't declared: an empty list, or GitHub's
/// default for a new environment.
pub(super) fn is_default(key: &str, value: &Value) -> bool {
    let mut defaults = Environment::GITHUB_DEFAULT.fields();
    value.as_array().is_some_and(Vec::is_empty)
        || defaults.any(|(name, default)| name == key && default == *value)
}
