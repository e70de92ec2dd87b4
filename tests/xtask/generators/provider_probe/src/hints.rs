//! Reads `hints.json`, which supplies what the probe can't work out by itself: sample values,
//! starting configurations (seeds) and exceptions.
//!
//! The probe learns which arguments force replacement by having a real provider plan changes to
//! them. Each such plan is a *trial*, and the results go into `replaces.json`. Arguments are
//! identified by dotted paths, such as `rule.type`.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context, Result, ensure};
use regex_lite::Regex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::protocol::Block;
use crate::value;
use crate::versions::Effect;

/// Arguments and blocks to add to a configuration, in the JSON format of state. Each block's
/// required arguments are filled in automatically.
pub type Seed = Map<String, Json>;

/// The contents of `hints.json`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Hints {
    /// Values to try for string arguments. The first matching rule wins.
    pub samples: Vec<Samples>,
    /// Pairs of strings that a provider may treat as equal, such as the versions `5.7.38` and
    /// `5.7`. Trials try them to see whether the difference is ignored.
    pub spellings: Vec<Spelling>,
    /// Flags to add to arguments in `replaces.json` even though no trial shows them, by flag name.
    /// For example, `computed` means that the provider chooses the value if the argument is
    /// omitted.
    pub traits: BTreeMap<String, Vec<Exception>>,
    /// Behavior changes in provider versions that we can't install, and therefore can't probe.
    pub releases: Vec<Release>,
    /// The arguments to leave out of `replaces.json` because they may hold a secret.
    pub secrets: Secrets,
    /// Accepted mismatches for `provider-probe --keys`. That command checks that our rules in
    /// `src/identity/providers` agree with the real provider on whether renaming an object replaces
    /// it.
    pub keys: Vec<Exception>,
    /// The hints for individual resource types, by type name.
    pub types: BTreeMap<String, TypeHints>,
}

/// A regular expression that is searched for in `TYPE.PATH`, such as `aws_vpc.cidr_block`.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub struct Pattern(Regex);

impl TryFrom<String> for Pattern {
    type Error = regex_lite::Error;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Regex::new(&text).map(Self)
    }
}

impl Pattern {
    pub fn as_str(&self) -> &str {
        self.0.as_str()
    }

    pub fn matches(&self, type_name: &str, path: &str) -> bool {
        self.0.is_match(&format!("{type_name}.{path}"))
    }
}

/// The values to try for all arguments that match a pattern.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Samples {
    pub arguments: Pattern,
    pub values: Vec<Json>,
}

/// Two strings that gantrycd-ls considers different but a provider may treat as equal: one
/// `recorded` in the state, and one `written` in the configuration.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spelling {
    pub arguments: Pattern,
    pub recorded: String,
    pub written: String,
}

/// A pattern of arguments that need special treatment. The reason is only there for readers of the
/// JSON file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Exception {
    pub arguments: Pattern,
    #[serde(rename = "because")]
    _reason: String,
}

/// Says whether changing the matching arguments forces replacement, from provider `version` on.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Release {
    arguments: Pattern,
    version: String,
    effect: Effect,
    #[serde(rename = "because")]
    _reason: String,
}

/// Patterns for string arguments that may hold a secret, script or document, because schemas don't
/// mark all of those as sensitive.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Secrets {
    names: Vec<Pattern>,
    /// Names that merely refer to a secret, such as `secret_id`.
    except: Vec<Pattern>,
}

impl Secrets {
    pub fn contains(&self, type_name: &str, path: &str) -> bool {
        let matches = |pattern: &Pattern| pattern.matches(type_name, path);
        self.names.iter().any(matches) && !self.except.iter().any(matches)
    }
}

/// The hints for one resource type.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TypeHints {
    /// Added to every configuration, because the provider fails or crashes without it.
    pub seed: Seed,
    /// Additional seeds for probing one argument or block, by path. `"$value"` is replaced with the
    /// value being tried.
    pub with: BTreeMap<String, Seed>,
    /// The values to try for an argument. For a list, these are single elements.
    pub values: BTreeMap<String, Vec<Json>>,
    /// Arguments to mark as `may`, meaning that they only sometimes force replacement, whatever the
    /// trials show. Maps each path to the reason.
    pub may: BTreeMap<String, String>,
    /// Limits probing to these arguments, for when the others are too slow or need too many seeds.
    pub only: Vec<String>,
    /// Skips the type, for the given reason.
    pub unanswered: Option<String>,
}

impl Hints {
    pub fn read() -> Result<Self> {
        let path = crate::in_repository("tests/xtask/generators/provider_probe/hints.json");
        serde_json::from_slice(&fs::read(&path)?).with_context(|| format!("cannot read {path:?}"))
    }

    /// Whether [`Self::traits`] gives the flag `name` to the argument at `path`.
    pub fn adds_trait(&self, name: &str, type_name: &str, path: &str) -> bool {
        let mut exceptions = self.traits.get(name).into_iter().flatten();
        exceptions.any(|it| it.arguments.matches(type_name, path))
    }

    /// Lists the provider versions in which changing this argument took on a new effect.
    pub fn effects_by_version(&self, type_name: &str, path: &str) -> Vec<(&String, Effect)> {
        let releases = self.releases.iter();
        let own = releases.filter(|it| it.arguments.matches(type_name, path));
        own.map(|it| (&it.version, it.effect)).collect()
    }

    pub fn for_type(&self, type_name: &str) -> TypeHints {
        self.types.get(type_name).cloned().unwrap_or_default()
    }
}

impl TypeHints {
    /// Fails if a hint names something that isn't in the schema, since it would silently do
    /// nothing.
    pub fn check_names(&self, schema: &Block) -> Result<()> {
        let keys = self.with.keys().chain(self.values.keys());
        let mut paths = Vec::from_iter(keys.chain(self.may.keys()).chain(&self.only).cloned());
        for seed in self.with.values().chain([&self.seed]) {
            collect_paths(seed, "", &mut paths);
        }
        paths.retain(|path| schema.attribute(path).is_none() && schema.nested(path).is_none());
        ensure!(paths.is_empty(), "the schema lacks {paths:?}");
        Ok(())
    }
}

/// Appends the path of every argument and nested block in `seed`, which is located at `block`.
fn collect_paths(seed: &Seed, block: &str, paths: &mut Vec<String>) {
    for (name, content) in seed {
        let path = value::join(block, name);
        let items = content.as_array().into_iter().flatten();
        for nested in items.filter_map(Json::as_object) {
            collect_paths(nested, &path, paths);
        }
        paths.push(path);
    }
}
