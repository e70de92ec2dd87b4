//! Loads a provider file: a single JSON file that adds support for a provider without identity
//! rules.
//!
//! The file's rules say which arguments make two resources conflict, for example having the same
//! `name` on the same server. Some files are built in, and users can add their own. Both kinds are
//! converted to the same type tables that the cloud providers use. See
//! `docs/reference/provider-files.md` for the format.

mod mistakes;
mod user_files;

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::overlap::{OverlapRule, Scopes};
use super::tables::{RowSource, TypesFile};
use super::template::ValueTemplate;
use super::{EndpointSource, ImportRule, ProviderRules, ResourceType, Setting};

pub(crate) use mistakes::FileMistake;
pub use user_files::UserFile;

/// The contents of the files in the `providers` directory.
const BUILT_IN: &[&str] = &include!(concat!(env!("OUT_DIR"), "/provider_files.rs"));

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProviderFile {
    provider: &'static str,
    sources: Vec<&'static str>,
    /// The provider version that the rules were checked against. It is only there as documentation.
    #[serde(default, rename = "source")]
    _source: IgnoredAny,
    pub endpoint: Option<EndpointSource>,
    #[serde(default)]
    scopes: Scopes,
    rules: Vec<OverlapRule>,
    #[serde(default)]
    types: BTreeMap<&'static str, TypeFacts>,
}

/// The subset of [`ResourceType`]'s fields that apply to a provider without identities.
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
    may_hold_data: bool,
    is_key: bool,
    loses: Option<&'static str>,
    holds_no_data_with: Vec<Setting>,
    holds_data_if_ignored: Vec<&'static str>,
}

impl ProviderFile {
    /// Returns the provider and JSON source of each built-in file. Only the part before `rules` is
    /// parsed, so the rest can be loaded on demand.
    pub fn built_in_providers() -> impl Iterator<Item = (&'static ProviderRules, &'static str)> {
        BUILT_IN.iter().map(|&text| {
            let head = text
                .split_once(
                    "
\"rules\":",
                )
                .map(|(head, _)| head);
            let head = format!("{}\"rules\": []}}", head.expect("`rules` starts a line"));
            (Self::parse_built_in(head.leak()).take_provider(), text)
        })
    }

    pub fn parse_built_in(text: &'static str) -> Self {
        serde_json::from_str(text).expect("the file ships with the build")
    }

    fn take_provider(&mut self) -> &'static ProviderRules {
        let mut provider =
            ProviderRules::with_only_keys(self.provider, take(&mut self.sources).leak());
        if let Some(endpoint) = self.endpoint.take() {
            provider.behavior = Box::leak(Box::new(endpoint));
        }
        Box::leak(Box::new(provider))
    }

    /// Converts the file to the per-type format that the cloud providers use.
    pub(super) fn into_types(self) -> TypesFile {
        let mut types: BTreeMap<&str, Box<ResourceType>> = BTreeMap::new();
        for (name, facts) in self.types {
            let row = types.entry(name).or_default();
            (row.noun, row.adopts_with, row.references) =
                (facts.noun, facts.adopts_with, facts.references);
            row.derived = facts.derived;
            row.import = facts.import;
            row.names = facts.names;
            row.may_hold_data = facts.may_hold_data;
            (row.holds_data, row.is_key) = (facts.holds_data, facts.is_key);
            row.loses = facts.loses;
            row.holds_no_data_with = facts.holds_no_data_with;
            row.holds_data_if_ignored = facts.holds_data_if_ignored;
        }
        for rule in self.rules {
            for &name in rule.types.names() {
                let row = types.entry(name).or_default();
                // Other blocks refer to the object through its nested blocks, as in
                // `metadata[0].name`.
                for (keyword, _) in rule.naming_attributes().filter_map(|it| it.split_once('.')) {
                    row.references.insert(keyword, Some(keyword));
                }
                row.overlaps.push(rule.for_file());
            }
        }
        let sources = types
            .into_iter()
            .map(|(name, row)| (name, Box::new(|| row) as RowSource));
        TypesFile::new(self.scopes, sources.collect())
    }
}
