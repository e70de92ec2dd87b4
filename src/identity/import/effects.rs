//! Knows the arguments that an import does not read.
//!
//! The cloud does not return `snapshot_identifier` of a database. So an import records none, the
//! block seems to add it, and the apply replaces the database. Each cloud has a generated
//! `imports.json` with such arguments.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value as Json;

use crate::line_table::CloudTables;
use crate::replacement::ValueDigest;
use crate::template::split_path;
use crate::{ResourceType, StateRow};

static TABLES: CloudTables<ImportEffects> = CloudTables::new(|cloud| cloud.imports);

/// One line of `imports.json`, or `effects` in the import rule of a type without that table.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ImportEffects {
    /// By a path such as `access_config.bootstrap_cluster_creator_admin_permissions`.
    unread: BTreeMap<&'static str, UnreadRule>,
    /// The further optional arguments that would do harm if an import did not read them. No real
    /// import has shown that it does.
    pub unconfirmed: Vec<&'static str>,
    /// Whether the real provider has imported the type with its optional arguments.
    pub run: bool,
    /// The first version of the provider that takes the import id of the template.
    pub since: Option<&'static str>,
    /// Whether each new object gets other credentials.
    pub generates_secret: bool,
}

/// The action of the apply, if a block sets an argument that the import has not read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ImportEffect {
    /// The apply writes a secret or a content again, which a person or a rotation may have changed since.
    Overwrites,
    Replaces,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UnreadRule {
    pub effect: ImportEffect,
    /// The values that do no harm, beside null and empty ones. A last `*` stands for any text.
    #[serde(default)]
    imported: Vec<Json>,
    /// Whether a block that leaves the argument out does the harm too.
    #[serde(default)]
    pub omitted: bool,
    /// The top-level switch without which the argument does no harm.
    pub with: Option<&'static str>,
    /// The entries for `ignore_changes`, with commas between them, if that is not the top-level name.
    ignore: Option<&'static str>,
    /// Whether the evidence for the harm is not certain.
    #[serde(default)]
    pub may: bool,
}

/// An argument that an import does not read.
#[derive(Clone, Copy, Debug)]
pub struct UnreadArgument {
    pub path: &'static str,
    pub rule: &'static UnreadRule,
}

impl ImportEffects {
    /// Finds the effects of importing a resource of this type. Returns `None` if nothing is known
    /// about the type.
    pub fn find(resource_type: &str) -> Option<&'static Self> {
        match TABLES.for_type(resource_type) {
            Some(table) => table.find(resource_type),
            None => Some(&ResourceType::find(resource_type).import.as_ref()?.effects),
        }
    }

    pub fn unread(&'static self) -> impl Iterator<Item = UnreadArgument> {
        self.unread
            .iter()
            .map(|(path, rule)| UnreadArgument { path, rule })
    }
}

impl UnreadArgument {
    /// The entries of `ignore_changes` that keep the object.
    pub fn ignore_entries(self) -> impl Iterator<Item = &'static str> {
        let entries = self.rule.ignore.unwrap_or(split_path(self.path).0);
        entries.split(", ")
    }

    /// The paths that `ignore_changes` must cover. An import can put the value into another argument,
    /// as it puts `user_data_base64` into `user_data`.
    pub fn ignored_paths(self) -> impl Iterator<Item = &'static str> {
        let own = split_path(self.path).0;
        let others = self
            .ignore_entries()
            .filter(move |it| it.split('[').next() != Some(own));
        others.chain([self.path])
    }

    pub fn has_harmless_values(self) -> bool {
        !self.rule.imported.is_empty()
    }

    /// Whether a block can set this value, because the import records it.
    pub fn is_imported(self, text: &str) -> bool {
        self.rule.imported.iter().any(|value| match value {
            Json::String(imported) => match imported.strip_suffix('*') {
                Some(start) => text.starts_with(start),
                None => imported == text,
            },
            _ => text.parse::<Json>().is_ok_and(|written| written == *value),
        })
    }

    /// Whether the block of a row had a harmful value. `None` if the state does not show it.
    pub fn is_harmful_in(self, row: &StateRow) -> Option<bool> {
        let (_, digests) = row
            .compared_arguments()
            .find(|(argument, _)| argument.path == self.path)?;
        if digests.contains(&ValueDigest::Unknown) {
            return None;
        }
        let is_imported = |digest: ValueDigest| {
            self.rule.imported.iter().any(|value| match value.as_str() {
                Some(pattern) if pattern.ends_with('*') => {
                    ValueDigest::from_text(pattern).has_form_of(digest)
                }
                _ => ValueDigest::from_json(value).matches(digest),
            })
        };
        let mut values = digests.iter().filter(|it| **it != ValueDigest::NoBlock);
        Some(values.any(|digest| !is_imported(*digest)))
    }
}
