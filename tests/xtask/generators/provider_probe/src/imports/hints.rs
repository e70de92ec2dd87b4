//! Reads `import_hints.json`, which supplies facts that analyzing the provider's source doesn't
//! reveal.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::hints::Exception;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportHints {
    pub unread: Vec<UnreadHint>,
    /// Arguments that look unread, but that an import reads or that a plain update sets.
    pub harmless: Vec<Exception>,
    /// Arguments that the import id gives, so that they need no confirmation.
    pub id_parts: Vec<Exception>,
    /// Arguments for which an update writes a password again.
    pub passwords: Vec<Exception>,
    pub since: BTreeMap<String, Since>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UnreadHint {
    /// Each is `TYPE.PATH`.
    pub arguments: Vec<String>,
    /// The value after an import, if it is not empty.
    #[serde(default)]
    pub recorded: Json,
    /// Further values that an import records, for objects that have them. A last `*` is any text.
    #[serde(default)]
    pub imported: Vec<Json>,
    /// Whether an update of the argument writes a secret or content again.
    #[serde(default)]
    pub overwrites: bool,
    /// The switch without which the argument does not replace.
    pub with: Option<String>,
    /// The argument into which an import puts the value, so that `ignore_changes` needs it too.
    pub imported_as: Option<String>,
    #[serde(default)]
    pub may: bool,
    #[serde(rename = "because")]
    _reason: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Since {
    pub version: String,
    #[serde(rename = "because")]
    _reason: String,
}

impl ImportHints {
    pub fn read() -> Result<Self> {
        let path = crate::in_repository("tests/xtask/generators/provider_probe/import_hints.json");
        serde_json::from_slice(&fs::read(&path)?).with_context(|| format!("cannot read {path:?}"))
    }

    pub fn find_unread(&self, type_name: &str, path: &str) -> Option<&UnreadHint> {
        let argument = format!("{type_name}.{path}");
        let mut hints = self.unread.iter();
        hints.find(|hint| hint.arguments.contains(&argument))
    }
}

pub fn has_match(exceptions: &[Exception], type_name: &str, path: &str) -> bool {
    let mut patterns = exceptions.iter().map(|it| &it.arguments);
    patterns.any(|pattern| pattern.matches(type_name, path))
}
