//! Reads a provider's rules from `src/identity/providers`, keeping only the fields that determine
//! when an object is replaced.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::value;

#[derive(Deserialize)]
pub struct ProviderFile {
    scopes: BTreeMap<String, Vec<String>>,
    rules: Vec<Rule>,
}

#[derive(Deserialize)]
pub struct Rule {
    /// A resource type, or a list of them.
    #[serde(rename = "type")]
    types: Json,
    pub role: String,
    scope: Option<String>,
    key: Vec<String>,
    #[serde(default)]
    replaces: bool,
    #[serde(default)]
    replaced_by: Vec<String>,
    #[serde(default)]
    pub renames: bool,
}

impl ProviderFile {
    pub fn read(provider: &str) -> Result<Self> {
        let path = crate::in_repository(&format!("src/identity/providers/{provider}.json"));
        serde_json::from_slice(&fs::read(&path)?).with_context(|| format!("cannot read {path:?}"))
    }

    /// Returns the slot and parent rules, which describe objects that other stacks lose if they are
    /// replaced.
    pub fn slots_and_parents(&self) -> impl Iterator<Item = &Rule> {
        let rules = self.rules.iter();
        rules.filter(|rule| matches!(&*rule.role, "slot" | "parent"))
    }

    /// Returns the names used in a rule's key, scope and `replaced_by`. Not all of them are
    /// attributes: they can also be terms such as `@endpoint` and `=default`.
    pub fn names<'a>(&'a self, rule: &'a Rule) -> BTreeSet<&'a str> {
        let scope = rule.scope.iter().filter_map(|name| self.scopes.get(name));
        let parts = rule.key.iter().chain(scope.flatten());
        let terms = parts.flat_map(|part| part.split([',', '+']));
        let names = terms.filter_map(|term| term.trim().split('|').next());
        let names = names.map(|name| name.trim_start_matches("written."));
        names
            .chain(rule.replaced_by.iter().map(String::as_str))
            .collect()
    }
}

impl Rule {
    pub fn type_names(&self) -> impl Iterator<Item = &str> {
        value::elements(&self.types).iter().filter_map(Json::as_str)
    }

    /// Whether the rule claims that changing `path` forces replacement.
    pub fn is_replaced_by(&self, path: &str) -> bool {
        self.replaces || self.replaced_by.iter().any(|it| it == path)
    }
}
