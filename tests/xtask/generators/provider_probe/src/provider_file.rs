//! Reads a provider's rules from `src/identity/providers`, keeping only the fields that determine
//! when an object is replaced. A rule describes how resources of some types can conflict across
//! stacks. It identifies the object with *templates*, which say how to build a value from the
//! resource's attributes: `name|lower` is the name in lowercase, for example.
//!
//! The full format is in `docs/reference/provider-files.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::value;

#[derive(Deserialize)]
pub struct ProviderFile {
    /// Named lists of templates that say where a key is unique, such as on one server.
    scopes: BTreeMap<String, Vec<String>>,
    rules: Vec<Rule>,
}

#[derive(Deserialize)]
pub struct Rule {
    /// A resource type, or a list of them.
    #[serde(rename = "type")]
    types: Json,
    /// The resource's part in a conflict, such as `slot` or `parent`.
    pub role: String,
    /// The name of an entry in the file's `scopes`.
    scope: Option<String>,
    /// Templates for the values that identify the object, such as its namespace and name.
    key: Vec<String>,
    /// Whether any change to the key forces replacement.
    #[serde(default)]
    replaces: bool,
    /// The attributes that force replacement when `replaces` is false.
    #[serde(default)]
    replaced_by: Vec<String>,
    /// Whether changing the key renames the object in place.
    #[serde(default)]
    pub renames: bool,
}

impl ProviderFile {
    pub fn read(provider: &str) -> Result<Self> {
        let path = crate::in_repository(&format!("src/identity/providers/{provider}.json"));
        serde_json::from_slice(&fs::read(&path)?).with_context(|| format!("cannot read {path:?}"))
    }

    /// Returns the rules for slots (names that only one resource can occupy) and parents (objects
    /// that contain others). Other stacks lose these objects if they are replaced.
    pub fn slots_and_parents(&self) -> impl Iterator<Item = &Rule> {
        let rules = self.rules.iter();
        rules.filter(|rule| matches!(&*rule.role, "slot" | "parent"))
    }

    /// Returns the attribute names used in a rule's key, scope and `replaced_by`.
    ///
    /// A template such as `written.name|lower, id + arn` yields `name`, `id` and `arn`: `,` and `+`
    /// separate its terms, while the prefix `written.` and the suffix `|lower` only affect how a
    /// value is read. Terms that aren't attributes, such as the constant `=default`, are returned
    /// as is.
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

    /// Whether the rule says that changing the attribute at `path` forces replacement.
    pub fn is_replaced_by(&self, path: &str) -> bool {
        self.replaces || self.replaced_by.iter().any(|it| it == path)
    }
}
