//! Describes the arguments that importing a resource doesn't populate ("unread" arguments), and
//! what the apply then does to the object.
//!
//! For example, the cloud doesn't return a database's `snapshot_identifier`. After an import, the
//! block therefore appears to add that argument, and the apply replaces the database. Each cloud
//! has a generated `imports.json` that lists such arguments, which lets us warn about the import
//! and suggest `ignore_changes`.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value as Json;

use crate::line_table::CloudTables;
use crate::replacement::{AppliedArgument, ValueDigest};
use crate::template::split_path;
use crate::{ResourceType, StateRow};

static TABLES: CloudTables<ImportEffects> = CloudTables::new(|cloud| cloud.imports);

/// The side effects of importing one resource type. They come from a line of `imports.json` or, for
/// providers without that table, from `effects` in the type's import rule.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ImportEffects {
    /// The arguments that an import doesn't populate, keyed by a path such as
    /// `access_config.bootstrap_cluster_creator_admin_permissions`.
    unread: BTreeMap<&'static str, UnreadRule>,
    /// Other optional arguments that would cause damage if an import didn't populate them, and that
    /// no real import has shown to be safe.
    pub unconfirmed: Vec<&'static str>,
    /// Whether importing this type with its optional arguments has been tested with the real
    /// provider.
    pub run: bool,
    /// The first provider version that accepts the import ID our template produces.
    pub since: Option<&'static str>,
    /// Whether each newly created object gets different credentials.
    pub generates_secret: bool,
}

/// What the apply does if a block sets an argument that the import didn't populate.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ImportEffect {
    /// The apply rewrites a secret or other content, which may have been rotated or edited by hand
    /// in the meantime.
    Overwrites,
    Replaces,
}

/// Describes when an argument that an import doesn't populate causes damage, and how to prevent it.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UnreadRule {
    pub effect: ImportEffect,
    /// The values that are harmless, in addition to null and empty ones. A trailing `*` matches any
    /// text.
    #[serde(default)]
    imported: Vec<Json>,
    /// Whether the damage also occurs if the block omits the argument.
    #[serde(default)]
    pub omitted: bool,
    /// A top-level flag that must be enabled for the argument to cause damage.
    pub with: Option<&'static str>,
    /// The comma-separated entries for `ignore_changes`, if they differ from the argument's
    /// top-level name.
    ignore: Option<&'static str>,
    /// Whether the damage is only possible, as opposed to confirmed.
    #[serde(default)]
    pub may: bool,
}

/// An argument that an import doesn't populate.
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
    /// Lists the `ignore_changes` entries that protect the object.
    pub fn ignore_entries(self) -> impl Iterator<Item = &'static str> {
        let entries = self.rule.ignore.unwrap_or(split_path(self.path).0);
        entries.split(", ")
    }

    /// Lists the paths that `ignore_changes` must cover. There can be several, because an import
    /// may store the value under a different argument, as it does with `user_data_base64` and
    /// `user_data`.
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

    /// Whether a block can safely set the argument to `text`, because the import records that same
    /// value.
    pub fn is_imported(self, text: &str) -> bool {
        self.rule.imported.iter().any(|value| match value {
            Json::String(imported) => match imported.strip_suffix('*') {
                Some(start) => text.starts_with(start),
                None => imported == text,
            },
            _ => text.parse::<Json>().is_ok_and(|written| written == *value),
        })
    }

    /// Whether a resource instance was last applied with a value that would be harmful after an
    /// import. Returns `None` if the state doesn't show the value.
    pub fn is_harmful_in(self, row: &StateRow) -> Option<bool> {
        let (_, AppliedArgument { digests, .. }) = row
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
