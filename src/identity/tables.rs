//! Loads `types.json` of each provider.

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::LazyLock;

use rustc_hash::FxHashMap;
use serde::Deserialize;

use super::mention::IdSuffix;
use super::overlap::{OverlapRule, RuleId, Scopes};
use super::template::ValueTemplate;
use super::{PROVIDERS, ProviderRules, ResourceType};

pub(super) static TABLES: LazyLock<TypeTables> = LazyLock::new(|| {
    let mut tables = TypeTables::default();
    PROVIDERS.iter().for_each(|it| tables.add_provider(it));
    tables
});

/// The content of one `types.json`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
struct TypesFile {
    scopes: Scopes,
    /// If several suffixes fit an id, the first one counts.
    id_suffixes: Vec<IdSuffix>,
    /// `*ENDING` stands for all types of the provider with that ending. They inherit from its row.
    types: BTreeMap<Box<str>, Box<ResourceType>>,
    /// The noun and the overlaps of the types that each family has, by their ending.
    family_types: BTreeMap<&'static str, ResourceType>,
    /// The common start of the types of each family, with the key of their object.
    families: BTreeMap<&'static str, Vec<ValueTemplate>>,
}

/// The rows of all providers.
#[derive(Default)]
pub(super) struct TypeTables {
    types: FxHashMap<Box<str>, Box<ResourceType>>,
    /// The name of a provider, an ending and its row. Of several that fit, the last counts.
    endings: Vec<(&'static str, Box<str>, Box<ResourceType>)>,
    unknown: ResourceType,
    pub rules: Vec<&'static OverlapRule>,
    pub id_suffixes: Vec<IdSuffix>,
}

impl TypesFile {
    fn add_family_types(&mut self) {
        for (family, key) in &self.families {
            for (ending, common) in &self.family_types {
                let row = self
                    .types
                    .entry(format!("{family}{ending}").into())
                    .or_default();
                let rules = common.overlaps.iter();
                row.overlaps
                    .extend(rules.map(|rule| rule.for_family(family, key)));
                row.noun = row.noun.or(common.noun);
            }
        }
    }
}

impl TypeTables {
    pub(super) fn find(&self, resource_type: &str) -> &ResourceType {
        match self.types.get(resource_type) {
            Some(row) => row,
            None => self.find_ending(ProviderRules::for_type(resource_type), resource_type),
        }
    }

    /// All rows, each with its type or ending.
    pub(super) fn rows(&self) -> impl Iterator<Item = (&str, &ResourceType)> {
        let endings = self.endings.iter().map(|(_, ending, row)| (ending, row));
        self.types
            .iter()
            .chain(endings)
            .map(|(name, row)| (&**name, &**row))
    }

    fn find_ending(&self, provider: &ProviderRules, resource_type: &str) -> &ResourceType {
        let found = self.endings.iter().rfind(|(name, ending, _)| {
            *name == provider.name && resource_type.ends_with(&**ending)
        });
        found.map_or(&self.unknown, |(.., row)| row)
    }

    fn add_provider(&mut self, provider: &ProviderRules) {
        let mut file: TypesFile =
            serde_json::from_str((provider.types)()).expect("the table ships with the build");
        file.add_family_types();
        for mut suffix in file.id_suffixes {
            suffix.provider = provider.name;
            self.id_suffixes.push(suffix);
        }
        // `*` sorts before each type, so the rows to inherit from are complete.
        for (name, mut row) in file.types {
            row.complete(provider, self.find_ending(provider, &name));
            for rule in take(&mut row.overlaps).leak() {
                rule.complete(provider.name, &name, &file.scopes);
                row.keys.add_rule(RuleId(self.rules.len() as u16), rule);
                self.rules.push(rule);
            }
            match name.strip_prefix('*') {
                Some(ending) => self.endings.push((provider.name, ending.into(), row)),
                None => _ = self.types.insert(name, row),
            }
        }
    }
}
