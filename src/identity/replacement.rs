//! Knows which arguments make a provider replace an object.
//!
//! Each cloud has a `replaces.json`, which `.ci/update-provider-tables` generates by asking the
//! provider. A state keeps only a [`ValueDigest`] of each such argument.

mod comparison;
mod digest;
mod recorded;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde_json::Value as Json;
use smallvec::SmallVec;

use super::line_table::{CloudTables, LineTable};
use super::{CLOUDS, Mode, ResourceType};

pub(crate) use comparison::{ArgumentChange, ConfiguredArgument};
pub(crate) use digest::ValueDigest;
pub(crate) use recorded::{FoundValue, PathHash, RecordedArguments};

/// An argument whose recorded value is compared with the configuration.
#[derive(Debug)]
pub(crate) struct ComparedArgument {
    /// Its name, after those of the blocks around it: `root_block_device.encrypted`.
    pub path: &'static str,
    /// The hash of each start of `path`, the shortest first.
    path_hashes: SmallVec<[PathHash; 3]>,
    traits: SmallVec<[Trait; 8]>,
    /// The value that the provider plans if the argument is not written.
    default: Box<[ValueDigest]>,
}

/// A fact about an argument. Without [`Trait::May`] and [`Trait::Updates`], each new value replaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Trait {
    /// Only some new values replace the object.
    May,
    /// A new value only updates the object, but `replace_triggered_by` can follow that update.
    Updates,
    /// The provider chooses the value if the argument is not written.
    Computed,
    Switch,
    List,
    /// Its value can have any type, so all its parts at any depth count.
    Dynamic,
    /// A value that is known only after the apply replaces the object.
    Unknown,
    /// Removing the argument replaces the object.
    Removed,
    /// Adding the block of the argument replaces the object.
    NewBlock,
    /// Removing an element of its list replaces the object.
    LostElement,
    /// Some kinds of objects ignore it, and their state has no value for it.
    Ignorable,
}

/// One element of the list that a table has for an argument.
#[derive(Deserialize)]
#[serde(untagged)]
enum TableFact {
    Trait(Trait),
    Default { default: Json },
}

/// The compared arguments of one type, sorted by path.
#[derive(Default, Deserialize)]
#[serde(
    from = "BTreeMap<&'static str, Vec<TableFact>>",
    bound(deserialize = "'de: 'static")
)]
pub(super) struct ArgumentList(Box<[ComparedArgument]>);

impl From<BTreeMap<&'static str, Vec<TableFact>>> for ArgumentList {
    fn from(arguments: BTreeMap<&'static str, Vec<TableFact>>) -> Self {
        let arguments = arguments.into_iter();
        Self(Box::from_iter(
            arguments.map(|(path, facts)| ComparedArgument::new(path, facts)),
        ))
    }
}

/// The attributes of a data source that stay the same as long as its arguments do.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub(crate) struct StableResults {
    /// Each is a list of texts that are no secrets. The state reader keeps them.
    pub lists: Vec<&'static str>,
    arguments: ArgumentList,
}

impl ComparedArgument {
    fn new(path: &'static str, facts: Vec<TableFact>) -> Self {
        let (mut traits, mut default) = (SmallVec::new(), Vec::new());
        for fact in facts {
            match fact {
                TableFact::Trait(fact) => traits.push(fact),
                TableFact::Default {
                    default: Json::Array(elements),
                } => default.extend(elements.iter().map(ValueDigest::from_json)),
                TableFact::Default { default: value } => {
                    default.push(ValueDigest::from_json(&value));
                }
            }
        }
        let starts = path.split('.').scan(PathHash::ROOT, |hash, name| {
            *hash = hash.join(name);
            Some(*hash)
        });
        Self {
            path,
            path_hashes: starts.collect(),
            traits,
            default: default.into(),
        }
    }

    /// The arguments of a resource or a data source. Empty for most data sources, and for a provider
    /// without a table.
    pub(crate) fn list(mode: Mode, resource_type: &str) -> &'static [Self] {
        let written = || ResourceType::find(resource_type);
        let list = match mode {
            Mode::Data => written().stable_results.as_ref().map(|it| &it.arguments),
            Mode::Managed => match ReplacementTable::for_type(resource_type) {
                Some(table) => table.0.find(resource_type),
                None => Some(&written().compared_arguments),
            },
        };
        list.map_or(&[], |list| &list.0)
    }

    pub(crate) fn has(&self, wanted: Trait) -> bool {
        self.traits.contains(&wanted)
    }
}

static TABLES: CloudTables<ArgumentList> = CloudTables::new(|cloud| (cloud.replaces)());

/// The content of one `replaces.json`.
#[derive(Clone, Copy)]
pub(crate) struct ReplacementTable(&'static LineTable<ArgumentList>);

impl ReplacementTable {
    /// `None` for a type of no cloud.
    pub(crate) fn for_type(resource_type: &str) -> Option<Self> {
        TABLES.for_type(resource_type).map(Self)
    }

    /// Differs between two releases if one of their tables does.
    pub(crate) fn checksum_of_all() -> u32 {
        static CHECKSUM: LazyLock<u32> = LazyLock::new(|| {
            let mut hasher = crc32fast::Hasher::new();
            // Git for Windows can change the line ends.
            for line in CLOUDS.iter().flat_map(|cloud| (cloud.replaces)().lines()) {
                hasher.update(line.as_bytes());
            }
            hasher.finalize()
        });
        *CHECKSUM
    }

    /// Whether a provider has a newer major version than the one that was asked. It may replace less.
    pub(crate) fn is_older_than(&self, version: &str) -> bool {
        let major = |version: &str| version.split('.').next()?.parse::<u32>().ok();
        major(self.0.version) < major(version)
    }
}
