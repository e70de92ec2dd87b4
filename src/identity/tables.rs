//! Loads `types.json` and `ids.json` of each cloud, and the files of the other providers.

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::LazyLock;

use rustc_hash::FxHashMap;
use serde::Deserialize;

use super::line_table::CloudTables;
use super::mention::IdSuffix;
use super::overlap::{OverlapRule, PROVIDER_ATTRIBUTE, RuleId, Scopes};
use super::provider_file::ProviderFile;
use super::template::ValueTemplate;
use super::{CLOUDS, EndpointObject, Mode, ProviderRules, ResourceType, UserFile};

pub(super) static TABLES: LazyLock<TypeTables> = LazyLock::new(|| {
    let mut tables = TypeTables::default();
    for cloud in CLOUDS {
        let file = serde_json::from_str((cloud.types)()).expect("the table ships with the build");
        tables.add_provider(cloud, file);
    }
    ProviderFile::built_in().for_each(|file| tables.add_file(file));
    let mut rows: BTreeMap<Box<str>, Box<ResourceType>> =
        serde_json::from_str(include_str!("types_without_objects.json"))
            .expect("the table ships with the build");
    for row in rows.values_mut() {
        for path in &row.state_address {
            row.keys.keep(Mode::Data, path, &[]);
        }
    }
    tables.types.extend(rows);
    tables
});

/// The generated id forms. For a type that `types.json` lacks, its line is the whole row.
static ID_FORMS: CloudTables<Box<ResourceType>> = CloudTables::new(|cloud| (cloud.id_forms)());

/// The types that have a line in an `ids.json`.
#[cfg(test)]
pub(super) fn types_with_generated_form() -> impl Iterator<Item = &'static str> {
    let clouds = CLOUDS.iter();
    let tables = clouds.filter_map(|cloud| ID_FORMS.for_type(cloud.name));
    tables.flat_map(|table| table.types())
}

/// Starts to load the tables. Otherwise all threads would wait for the first one that needs them.
pub fn preload_tables() {
    rayon::spawn(|| _ = LazyLock::force(&TABLES));
}

/// The content of one `types.json`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub(super) struct TypesFile {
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

/// The rows of all built-in providers, or of one [`UserFile`].
#[derive(Default)]
pub(super) struct TypeTables {
    types: FxHashMap<Box<str>, Box<ResourceType>>,
    /// The name of a provider, an ending and its row. Of several that fit, the last counts.
    endings: Vec<(&'static str, Box<str>, Box<ResourceType>)>,
    unknown: ResourceType,
    pub rules: Vec<&'static OverlapRule>,
    /// The number of the first of its rules.
    pub first_rule: usize,
    pub id_suffixes: Vec<IdSuffix>,
    pub file_providers: Vec<ProviderRules>,
    pub endpoint_objects: FxHashMap<&'static str, EndpointObject>,
}

impl TypesFile {
    pub(super) fn new(scopes: Scopes, types: BTreeMap<Box<str>, Box<ResourceType>>) -> Self {
        Self {
            scopes,
            types,
            ..Self::default()
        }
    }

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
    /// `None` if its rules do not fit into the range of [`RuleId`].
    pub(super) fn for_user_file(file: ProviderFile, first_rule: usize) -> Option<Self> {
        let mut tables = Self {
            first_rule,
            ..Self::default()
        };
        tables.add_file(file);
        u16::try_from(first_rule + tables.rules.len())
            .is_ok()
            .then_some(tables)
    }

    /// The built-in tables, then those of users.
    pub(super) fn all() -> impl Iterator<Item = &'static Self> {
        let of_users = std::iter::once_with(UserFile::all).flatten();
        std::iter::once(&*TABLES).chain(of_users.map(|file| &file.tables))
    }

    pub(super) fn find(resource_type: &str) -> &'static ResourceType {
        let of_user = || {
            UserFile::for_type(resource_type)?
                .tables
                .find_row(resource_type)
        };
        TABLES
            .find_row(resource_type)
            .or_else(of_user)
            .unwrap_or(&TABLES.unknown)
    }

    fn find_row(&self, resource_type: &str) -> Option<&ResourceType> {
        if let Some(row) = self.types.get(resource_type) {
            return Some(row);
        }
        let mut providers = CLOUDS.iter().chain(&self.file_providers);
        let provider = providers.find(|it| it.has_type(resource_type))?;
        let general = || self.find_ending(provider, resource_type);
        let generated = ID_FORMS.for_type(resource_type).and_then(|table| {
            table.find_with(resource_type, |row| {
                row.has_generated_form = true;
                row.complete(provider, general());
            })
        });
        match generated {
            Some(row) => Some(row.as_ref()),
            None => Some(general()),
        }
    }

    /// All written rows, each with its type or ending. A type that only `ids.json` has is left out.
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

    fn add_file(&mut self, file: ProviderFile) {
        let (provider, rows) = file.into_parts();
        self.add_provider(&provider, rows);
        for (name, attributes) in provider.endpoint().into_iter().flat_map(|it| &it.objects) {
            let object = EndpointObject(attributes);
            self.endpoint_objects.insert(name, object);
            if let Some((row, id)) = self.types.get_mut(*name).zip(object.data_id()) {
                row.keys.keep(Mode::Data, id, &[]);
            }
        }
        self.file_providers.push(provider);
    }

    fn add_provider(&mut self, provider: &ProviderRules, mut file: TypesFile) {
        file.add_family_types();
        for mut suffix in file.id_suffixes {
            suffix.provider = provider.name;
            self.id_suffixes.push(suffix);
        }
        // `*` sorts before each type, so the rows to inherit from are complete.
        for (name, mut row) in file.types {
            if let Some(line) = ID_FORMS.for_type(&name).and_then(|it| it.parse(&name)) {
                row.add_generated_form(*line);
            }
            row.complete(provider, self.find_ending(provider, &name));
            let mut rules = take(&mut row.overlaps);
            rules.extend(Vec::from_iter(
                rules.iter().filter_map(OverlapRule::for_larger_ranges),
            ));
            for rule in rules.leak() {
                rule.complete(provider.scope_name(), &name, &file.scopes);
                row.keys
                    .add_rule(RuleId((self.first_rule + self.rules.len()) as u16), rule);
                self.rules.push(rule);
            }
            if provider.endpoint().is_some() {
                row.keys.keep(Mode::Managed, PROVIDER_ATTRIBUTE, &[]);
            }
            match name.strip_prefix('*') {
                Some(ending) => self.endings.push((provider.name, ending.into(), row)),
                None => _ = self.types.insert(name, row),
            }
        }
    }
}
