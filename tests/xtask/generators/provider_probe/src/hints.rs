//! Reads `hints.json`, which supplies what the probe can't work out by itself: sample values,
//! starting configurations (seeds) and exceptions.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context, Result, ensure};
use regex_lite::Regex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::protocol::Block;
use crate::value;
use crate::versions::Effect;

/// Arguments and blocks, as a state has them. The required arguments of each block are added.
pub type Seed = Map<String, Json>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Hints {
    /// The first rule that matches gives the values of a text.
    pub samples: Vec<Samples>,
    pub spellings: Vec<Spelling>,
    /// For each trait of the table, the arguments that have it although no trial shows that.
    pub traits: BTreeMap<String, Vec<Exception>>,
    /// Changes in versions that cannot be installed, and so are not asked.
    pub releases: Vec<Release>,
    pub secrets: Secrets,
    /// The arguments for which a provider file may differ from the pinned provider.
    pub keys: Vec<Exception>,
    pub types: BTreeMap<String, TypeHints>,
}

/// A regular expression. It is searched in `TYPE.PATH`, such as `aws_vpc.cidr_block`.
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

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Samples {
    pub arguments: Pattern,
    pub values: Vec<Json>,
}

/// Two texts that a provider can take as equal, although the product sees a difference.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spelling {
    pub arguments: Pattern,
    pub recorded: String,
    pub written: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Exception {
    pub arguments: Pattern,
    #[serde(rename = "because")]
    _reason: String,
}

/// A version from which on a new value has another effect.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Release {
    arguments: Pattern,
    version: String,
    effect: Effect,
    #[serde(rename = "because")]
    _reason: String,
}

/// Names of texts that can be a secret, a script or a document. The schemas do not mark them all.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Secrets {
    names: Vec<Pattern>,
    /// Names that only refer to such a thing, as `secret_id` does.
    except: Vec<Pattern>,
}

impl Secrets {
    pub fn contains(&self, type_name: &str, path: &str) -> bool {
        let matches = |pattern: &Pattern| pattern.matches(type_name, path);
        self.names.iter().any(matches) && !self.except.iter().any(matches)
    }
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TypeHints {
    /// Part of each configuration, because the provider refuses or crashes without it.
    pub seed: Seed,
    /// Further seeds for the trials of one argument or block. `"$value"` is the argument's value.
    pub with: BTreeMap<String, Seed>,
    /// The values to try for an argument. For a list, these are single elements.
    pub values: BTreeMap<String, Vec<Json>>,
    /// Arguments that may replace whatever the trials say, each with the reason.
    pub may: BTreeMap<String, String>,
    /// Restricts the trials to these arguments, if the others are too slow or need too many seeds.
    pub only: Vec<String>,
    /// The reason why the type is not probed.
    pub unanswered: Option<String>,
}

impl Hints {
    pub fn read() -> Result<Self> {
        let path = crate::in_repository("tests/xtask/generators/provider_probe/hints.json");
        serde_json::from_slice(&fs::read(&path)?).with_context(|| format!("cannot read {path:?}"))
    }

    pub fn adds_trait(&self, name: &str, type_name: &str, path: &str) -> bool {
        let mut exceptions = self.traits.get(name).into_iter().flatten();
        exceptions.any(|it| it.arguments.matches(type_name, path))
    }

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
    /// Fails for a name that the schema lacks, because such a hint would have no effect.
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
