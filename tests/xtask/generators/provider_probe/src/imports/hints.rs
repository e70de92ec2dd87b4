//! Reads `import_hints.json`, which corrects the automatic analysis of a provider's source. That
//! analysis looks for *unread* arguments: those whose real value is missing from the state after an
//! import, so that the next apply may replace the object or overwrite a secret.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::hints::Exception;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportHints {
    /// Arguments that an import doesn't read, but that the analysis misses or is unsure about.
    pub unread: Vec<UnreadHint>,
    /// False positives: arguments that an import does read, or that a harmless update sets.
    pub harmless: Vec<Exception>,
    /// Arguments that come from the import ID, and are therefore known to be read.
    pub id_parts: Vec<Exception>,
    /// Arguments whose update sends a password again.
    pub passwords: Vec<Exception>,
    /// The first provider version that accepts each type's import ID. This overrides the changelog.
    pub since: BTreeMap<String, Since>,
}

/// Declares arguments to be unread, and describes the consequences.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UnreadHint {
    /// The arguments that this hint applies to, as `TYPE.PATH`.
    pub arguments: Vec<String>,
    /// The value in the state after an import, if it isn't empty.
    #[serde(default)]
    pub recorded: Json,
    /// Configured values that are harmless, because an import does read these particular values. A
    /// trailing `*` matches any text.
    #[serde(default)]
    pub imported: Vec<Json>,
    /// Whether updating the argument overwrites a secret or other content.
    #[serde(default)]
    pub overwrites: bool,
    /// A boolean argument that must be enabled for this one to force replacement.
    pub with: Option<String>,
    /// Another argument that the import stores the value in, which `ignore_changes` must also list.
    pub imported_as: Option<String>,
    /// Whether the damage is only possible, as opposed to confirmed.
    #[serde(default)]
    pub may: bool,
    /// Required for readers of the JSON file, and otherwise unused.
    #[serde(rename = "because")]
    _reason: String,
}

/// The provider version from which a type can be imported.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Since {
    pub version: String,
    /// Required for readers of the JSON file, and otherwise unused.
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

/// Whether the pattern of any of the `exceptions` matches the argument `TYPE.PATH`.
pub fn has_match(exceptions: &[Exception], type_name: &str, path: &str) -> bool {
    let mut patterns = exceptions.iter().map(|it| &it.arguments);
    patterns.any(|pattern| pattern.matches(type_name, path))
}
