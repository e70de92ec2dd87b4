//! A provider without identities, which is one JSON file. docs/reference/provider-files.md has the
//! format.

mod mistakes;
#[cfg(test)]
mod tests;
mod user_files;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::overlap::{OverlapRule, Scopes};
use super::tables::TypesFile;
use super::template::ValueTemplate;
use super::{EndpointSource, ImportRule, ProviderRules, ResourceType};

pub(crate) use mistakes::FileMistake;
pub use user_files::UserFile;

/// The texts of the files in `providers`.
const BUILT_IN: &[&str] = &include!(concat!(env!("OUT_DIR"), "/provider_files.rs"));

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ProviderFile {
    provider: &'static str,
    sources: Vec<&'static str>,
    /// The version of the provider that was read or run.
    #[serde(default, rename = "source")]
    _source: IgnoredAny,
    endpoint: Option<EndpointSource>,
    #[serde(default)]
    scopes: Scopes,
    rules: Vec<OverlapRule>,
    #[serde(default)]
    types: BTreeMap<&'static str, TypeFacts>,
}

/// The fields of a [`ResourceType`] that count without an identity.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct TypeFacts {
    noun: Option<&'static str>,
    adopts_with: Option<&'static str>,
    references: BTreeMap<&'static str, Option<&'static str>>,
    derived: BTreeMap<&'static str, ValueTemplate>,
    import: Option<Arc<ImportRule>>,
    names: Vec<&'static str>,
    holds_data: bool,
    is_key: bool,
}

impl ProviderFile {
    pub(super) fn built_in() -> impl Iterator<Item = Self> {
        let texts = BUILT_IN.iter();
        texts.map(|text| serde_json::from_str(text).expect("the file ships with the build"))
    }

    /// The provider, and its rows in the form that the clouds have.
    pub(super) fn into_parts(self) -> (ProviderRules, TypesFile) {
        let mut types: BTreeMap<Box<str>, Box<ResourceType>> = BTreeMap::new();
        for (name, facts) in self.types {
            let row = types.entry(name.into()).or_default();
            (row.noun, row.adopts_with, row.references) =
                (facts.noun, facts.adopts_with, facts.references);
            row.derived = facts.derived;
            row.import = facts.import;
            row.names = facts.names;
            (row.holds_data, row.is_key) = (facts.holds_data, facts.is_key);
        }
        for rule in self.rules {
            for &name in rule.types.names() {
                let row = types.entry(name.into()).or_default();
                // Other blocks refer to the object through its nested blocks, as in `metadata[0].name`.
                for (keyword, _) in rule.naming_attributes().filter_map(|it| it.split_once('.')) {
                    row.references.insert(keyword, Some(keyword));
                }
                row.overlaps.push(rule.for_file());
            }
        }
        let mut provider = ProviderRules::with_only_keys(self.provider, self.sources.leak());
        if let Some(endpoint) = self.endpoint {
            provider.behavior = Box::leak(Box::new(endpoint));
        }
        (provider, TypesFile::new(self.scopes, types))
    }
}
