//! Knows which arguments force replacement, so that we can predict from an edit that an object will
//! be destroyed without running `terraform plan`.
//!
//! Each cloud has a `replaces.json`, which `.ci/update-provider-tables` generates by querying the
//! provider, and a `replaces_by_version.json` that lists where older versions differ. Because state
//! contains secrets, we only keep a [`ValueDigest`] of each listed argument to compare with the
//! configuration.
//!
//! A digest has 16 bits, so about one edit in 65,536 is missed. Provider versions older than our
//! tables use the oldest one. Newer ones use the newest, so that a release that we haven't seen
//! never turns a check off.

mod comparison;
mod digest;
mod recorded;
mod value_rule;
mod versions;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde_json::Value as Json;
use smallvec::SmallVec;

use super::line_table::{CloudTables, LineTable};
use super::{CLOUDS, Mode, ResourceType};

pub use comparison::{AppliedArgument, ArgumentChange, ConfiguredArgument};
pub use digest::ValueDigest;
pub use recorded::{FoundValue, PathHash, RecordedArguments};
pub use value_rule::ValueRule;
pub use versions::ProviderVersion;
use versions::{VersionEffect, VersionEffects};

/// An argument whose value in the state is compared with the configuration to detect a replacement.
#[derive(Clone, Debug)]
pub struct ComparedArgument {
    /// The argument's name, prefixed by any enclosing blocks: `root_block_device.encrypted`.
    pub path: &'static str,
    /// The hash of each prefix of `path`, shortest first.
    path_hashes: SmallVec<PathHash, 3>,
    traits: SmallVec<ArgumentTrait, 8>,
    /// The value that the provider plans when the argument is omitted.
    default: Box<[ValueDigest]>,
    /// The same value as a string, for [`Self::rule`] to compare.
    default_text: Box<str>,
    /// Decides which new values force replacement. Only [`Self::in_version`] returns arguments that
    /// have one.
    rule: Option<&'static ValueRule>,
    /// A copy of the argument for each of its value rules, oldest first.
    ruled: Vec<Self>,
    /// How the effect varies by provider version. `None` if all versions agree.
    versions: Option<Box<VersionedArgument>>,
}

#[derive(Clone, Debug)]
struct VersionedArgument {
    effects: VersionEffects,
    /// A copy of the argument with [`ArgumentTrait::May`] added, for versions in which replacement
    /// is uncertain.
    possible: ComparedArgument,
}

/// A property of an argument. Any new value forces replacement unless the argument has
/// [`ArgumentTrait::May`] or [`ArgumentTrait::Updates`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ArgumentTrait {
    /// Only some new values force replacement.
    May,
    /// A new value updates the object in place, which can still set off another resource's
    /// `replace_triggered_by`.
    Updates,
    /// The provider chooses the value if the argument is omitted.
    Computed,
    Switch,
    List,
    /// The value can have any type, so everything nested in it is compared.
    Dynamic,
    /// A value that is only known after the apply forces replacement.
    Unknown,
    /// Removing the argument forces replacement.
    Removed,
    /// Adding the block that contains the argument forces replacement.
    NewBlock,
    /// Removing an element from the list forces replacement.
    LostElement,
    /// Some kinds of object ignore the argument, and their state records no value for it.
    Ignorable,
    /// The newest provider version no longer has the argument, usually because it was renamed.
    #[serde(skip)]
    Retired,
    /// The provider adds one element to the list, unless the configuration already includes it.
    Extended,
}

/// One element of the list that describes an argument in the JSON tables.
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
    /// Merges in a line from `replaces_by_version.json`. For an argument that is already listed,
    /// the line only supplies the per-version effects.
    fn add_differences(&mut self, differences: Self) {
        let mut arguments = std::mem::take(&mut self.0).into_vec();
        for mut other in differences.0 {
            if other.versions.is_none() {
                other.traits.push(ArgumentTrait::Retired);
            }
            match arguments.binary_search_by_key(&other.path, |it| it.path) {
                Ok(at) => arguments[at].set_versions(other.versions.map(|it| it.effects)),
                Err(at) => arguments.insert(at, other),
            }
        }
        self.0 = arguments.into();
    }

    /// Attaches a type's value rules, and adds their arguments if the tables lack them.
    fn add_rules(&mut self, rules: &'static [ValueRule]) {
        let mut arguments = std::mem::take(&mut self.0).into_vec();
        for rule in rules {
            let found = arguments.binary_search_by_key(&rule.argument, |it| it.path);
            let at = found.unwrap_or_else(|at| {
                let computed = rule.is_computed.then_some(ArgumentTrait::Computed);
                let traits = computed.into_iter().chain([ArgumentTrait::May]);
                let facts = traits.map(TableFact::ArgumentTrait).collect();
                arguments.insert(at, ComparedArgument::new(rule.argument, facts));
                at
            });
            let ruled = ComparedArgument {
                rule: Some(rule),
                ..arguments[at].to_possible()
            };
            arguments[at].ruled.push(ruled);
        }
        self.0 = arguments.into();
    }
}

/// Describes the results of a data source that stay the same as long as its arguments do.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct StableResults {
    /// The attributes for the state reader to keep. Each is a list of non-secret strings.
    pub lists: Vec<&'static str>,
    arguments: ArgumentList,
}

impl ComparedArgument {
    fn new(path: &'static str, facts: Vec<TableFact>) -> Self {
        let mut traits = SmallVec::new();
        let mut default = Vec::new();
        let mut default_text = Box::default();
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
                    default_text = value.to_string().trim_matches('"').into();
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
            default_text,
            rule: None,
            ruled: Vec::new(),
            versions: None,
        };
        argument.set_versions(effects);
        argument
    }

    fn set_versions(&mut self, effects: Option<VersionEffects>) {
        self.versions = effects.map(|effects| {
            let possible = self.to_possible();
            Box::new(VersionedArgument { effects, possible })
        });
    }

    /// Returns a copy for which a new value alone doesn't prove a replacement.
    fn to_possible(&self) -> Self {
        let mut possible = Self {
            ruled: Vec::new(),
            versions: None,
            ..self.clone()
        };
        possible.traits.push(ArgumentTrait::May);
        possible
    }

    /// Returns the argument as a given provider version treats it. Returns `None` if it never
    /// forces replacement in that version, or if the version matters but is unknown.
    pub fn in_version(&self, version: impl Fn() -> Option<ProviderVersion>) -> Option<&Self> {
        let is_in_force = |it: &&Self| it.rule.is_some_and(|rule| rule.since <= version());
        if let Some(ruled) = self.ruled.iter().rfind(is_in_force) {
            return Some(ruled);
        }
        let Some(versions) = &self.versions else {
            return Some(self);
        };
        match versions.effects.find(version()?) {
            VersionEffect::Replaces => Some(self),
            VersionEffect::May => Some(&versions.possible),
            VersionEffect::Never => None,
        }
    }

    /// Returns the compared arguments of a resource type or data source across all provider
    /// versions. Use [`Self::in_version`] to narrow each one down. The list is empty for most data
    /// sources, and for types that no table covers.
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

    /// Whether comparing the argument takes its actual values, rather than just their digests.
    pub fn has_value_rule(&self) -> bool {
        self.rule.is_some() || !self.ruled.is_empty()
    }
}

static TABLES: CloudTables<ArgumentList> = CloudTables::new(|cloud| cloud.replaces);
static DIFFERENCES: CloudTables<ArgumentList> = CloudTables::new(|cloud| cloud.replaces_by_version);

/// The contents of one cloud's `replaces.json`.
#[derive(Clone, Copy)]
pub struct ReplacementTable(&'static LineTable<ArgumentList>);

impl ReplacementTable {
    /// Finds the table for a resource type's cloud. Returns `None` if the type doesn't belong to a
    /// supported cloud.
    pub fn for_type(resource_type: &str) -> Option<Self> {
        TABLES.for_type(resource_type).map(Self)
    }

    fn find(self, resource_type: &str) -> Option<&'static ArgumentList> {
        let differences = || DIFFERENCES.for_type(resource_type);
        let known = self.0.find_with(resource_type, |list| {
            let line = differences().and_then(|it| it.parse(resource_type));
            list.add_differences(line.unwrap_or_default());
            list.add_rules(&ResourceType::find(resource_type).value_rules);
        });
        // The type may only exist in older provider versions.
        known.or_else(|| differences()?.find(resource_type))
    }

    /// Returns a checksum of all replacement tables, which reveals whether they differ between two
    /// releases.
    pub fn checksum_of_all() -> u32 {
        static CHECKSUM: LazyLock<u32> = LazyLock::new(|| {
            let mut hasher = crc32fast::Hasher::new();
            // Hash line by line, because Git for Windows may change the line endings.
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
}
