//! Knows which arguments make a provider replace an object.
//!
//! Each cloud has a `replaces.json`, which `.ci/update-provider-tables` generates by asking the
//! provider. `replaces_by_version.json` has the differences of older versions. A state keeps only a [`ValueDigest`] of each such argument.

mod comparison;
mod digest;
mod recorded;
mod versions;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde_json::Value as Json;
use smallvec::SmallVec;

use super::line_table::{CloudTables, LineTable};
use super::{CLOUDS, Mode, ResourceType};

pub use comparison::{ArgumentChange, ConfiguredArgument};
pub use digest::ValueDigest;
pub use recorded::{FoundValue, PathHash, RecordedArguments};
pub use versions::ProviderVersion;
use versions::{VersionEffect, VersionEffects};

/// An argument whose recorded value is compared with the configuration.
#[derive(Clone, Debug)]
pub struct ComparedArgument {
    /// Its name, after those of the blocks around it: `root_block_device.encrypted`.
    pub path: &'static str,
    /// The hash of each start of `path`, the shortest first.
    path_hashes: SmallVec<[PathHash; 3]>,
    traits: SmallVec<[ArgumentTrait; 8]>,
    /// The value that the provider plans if the argument is not written.
    default: Box<[ValueDigest]>,
    /// `None` if all versions of the provider agree.
    versions: Option<Box<VersionedArgument>>,
}

#[derive(Clone, Debug)]
struct VersionedArgument {
    effects: VersionEffects,
    /// The same argument with [`ArgumentTrait::May`].
    possible: ComparedArgument,
}

/// A fact about an argument. Without [`ArgumentTrait::May`] and [`ArgumentTrait::Updates`], each new value replaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ArgumentTrait {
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
    /// The provider adds one element to its list, unless that is written.
    Extended,
}

/// One element of the list that a table has for an argument.
#[derive(Deserialize)]
#[serde(untagged)]
enum TableFact {
    ArgumentTrait(ArgumentTrait),
    Versions { versions: VersionEffects },
    Default { default: Json },
}

/// The compared arguments of one type, sorted by path.
#[derive(Default, Deserialize)]
#[serde(
    from = "BTreeMap<&'static str, Vec<TableFact>>",
    bound(deserialize = "'de: 'static")
)]
pub struct ArgumentList(pub Box<[ComparedArgument]>);

impl From<BTreeMap<&'static str, Vec<TableFact>>> for ArgumentList {
    fn from(arguments: BTreeMap<&'static str, Vec<TableFact>>) -> Self {
        let arguments = arguments.into_iter();
        Self(
            arguments
                .map(|(path, facts)| ComparedArgument::new(path, facts))
                .collect(),
        )
    }
}

impl ArgumentList {
    /// Adds a line of `replaces_by_version.json`. Of a known argument, it has only the versions.
    fn add_differences(&mut self, differences: Self) {
        let mut arguments = std::mem::take(&mut self.0).into_vec();
        for other in differences.0 {
            match arguments.binary_search_by_key(&other.path, |it| it.path) {
                Ok(at) => arguments[at].set_versions(other.versions.map(|it| it.effects)),
                Err(at) => arguments.insert(at, other),
            }
        }
        self.0 = arguments.into();
    }
}

/// The attributes of a data source that stay the same as long as its arguments do.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct StableResults {
    /// Each is a list of texts that are no secrets. The state reader keeps them.
    pub lists: Vec<&'static str>,
    arguments: ArgumentList,
}

impl ComparedArgument {
    fn new(path: &'static str, facts: Vec<TableFact>) -> Self {
        let mut traits = SmallVec::new();
        let mut default = Vec::new();
        let mut effects = None;
        for fact in facts {
            match fact {
                TableFact::ArgumentTrait(fact) => traits.push(fact),
                TableFact::Versions { versions } => effects = Some(versions),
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
        let mut argument = Self {
            path,
            path_hashes: starts.collect(),
            traits,
            default: default.into(),
            versions: None,
        };
        argument.set_versions(effects);
        argument
    }

    fn set_versions(&mut self, effects: Option<VersionEffects>) {
        self.versions = effects.map(|effects| {
            let mut possible = self.clone();
            possible.traits.push(ArgumentTrait::May);
            Box::new(VersionedArgument { effects, possible })
        });
    }

    /// The argument as one version of its provider treats it. `None` if it never replaces there.
    pub fn in_version(&self, version: impl FnOnce() -> Option<ProviderVersion>) -> Option<&Self> {
        let Some(versions) = &self.versions else {
            return Some(self);
        };
        match versions.effects.find(version()?) {
            VersionEffect::Replaces => Some(self),
            VersionEffect::May => Some(&versions.possible),
            VersionEffect::Never => None,
        }
    }

    /// The arguments of a resource or a data source. Empty for most data sources, and for a provider
    /// without a table. It has those of all versions: see [`Self::in_version`].
    pub fn list(mode: Mode, resource_type: &str) -> &'static [Self] {
        let written = || ResourceType::find(resource_type);
        let list = match mode {
            Mode::Data => written().stable_results.as_ref().map(|it| &it.arguments),
            Mode::Managed => match ReplacementTable::for_type(resource_type) {
                Some(table) => table.find(resource_type),
                None => Some(&written().compared_arguments),
            },
        };
        list.map_or(&[], |list| &list.0)
    }

    pub fn has(&self, wanted: ArgumentTrait) -> bool {
        self.traits.contains(&wanted)
    }
}

static TABLES: CloudTables<ArgumentList> = CloudTables::new(|cloud| cloud.replaces);
static DIFFERENCES: CloudTables<ArgumentList> = CloudTables::new(|cloud| cloud.replaces_by_version);

/// The content of one `replaces.json`.
#[derive(Clone, Copy)]
pub struct ReplacementTable(&'static LineTable<ArgumentList>);

impl ReplacementTable {
    /// Finds the replacement table of the type's cloud. Returns `None` for a type of no cloud.
    pub fn for_type(resource_type: &str) -> Option<Self> {
        TABLES.for_type(resource_type).map(Self)
    }

    fn find(self, resource_type: &str) -> Option<&'static ArgumentList> {
        let differences = || DIFFERENCES.for_type(resource_type);
        let known = self.0.find_with(resource_type, |list| {
            let line = differences().and_then(|it| it.parse(resource_type));
            list.add_differences(line.unwrap_or_default());
        });
        // A newer version may have dropped the type.
        known.or_else(|| differences()?.find(resource_type))
    }

    /// Differs between two releases if one of their tables does.
    pub fn checksum_of_all() -> u32 {
        static CHECKSUM: LazyLock<u32> = LazyLock::new(|| {
            let mut hasher = crc32fast::Hasher::new();
            // Git for Windows can change the line ends.
            let tables = CLOUDS
                .iter()
                .flat_map(|cloud| [cloud.replaces, cloud.replaces_by_version]);
            for line in tables.flat_map(str::lines) {
                hasher.update(line.as_bytes());
            }
            hasher.finalize()
        });
        *CHECKSUM
    }

    /// The version of the provider that was asked.
    pub fn version(self) -> ProviderVersion {
        ProviderVersion::parse(self.0.version).expect("the table ships with the build")
    }
}
