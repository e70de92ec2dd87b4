//! Looks up what we know about a resource type. Each provider has a table with one *row* per type,
//! loaded from a cloud's `types.json` and `ids.json` or from another provider's JSON file.
//!
//! Parsing every row would dominate the run time of a small `check`, so each table and each row is
//! loaded on first use. Facts that span all rows are precomputed in [`TableSummary`].

mod summary;
mod type_table;
pub(crate) mod types_file;

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use super::line_table::LineTable;
use super::overlap::{OverlapRule, RuleId};
use super::provider_file::ProviderFile;
use super::{CLOUDS, Mode, ResourceType, UserFile};

pub use summary::TableSummary;
pub(crate) use type_table::TypeTable;
pub(crate) use types_file::{RowSource, TypesFile};

/// The built-in tables: first the clouds, then the built-in provider files.
pub static TABLES: LazyLock<Vec<TypeTable>> = LazyLock::new(|| {
    let mut tables = Vec::new();
    for cloud in CLOUDS {
        let read = || TypesFile::split(cloud.types);
        tables.push(TypeTable::new(tables.len() as u16, cloud, read));
    }
    for (provider, text) in ProviderFile::built_in_providers() {
        let read = move || ProviderFile::parse_built_in(text).into_types();
        tables.push(TypeTable::new(tables.len() as u16, provider, read));
    }
    tables
});

static TYPES_WITHOUT_OBJECTS: LazyLock<FxHashMap<&str, Box<ResourceType>>> = LazyLock::new(|| {
    let mut rows: FxHashMap<_, Box<ResourceType>> =
        serde_json::from_str(include_str!("types_without_objects.json"))
            .expect("the table ships with the build");
    for row in rows.values_mut() {
        for path in &row.state_address {
            row.keys.keep(Mode::Data, path, &[]);
        }
    }
    rows
});

/// The types that hold data in providers that have no table of their own.
static OTHER_STORES: LazyLock<LineTable<Box<ResourceType>>> =
    LazyLock::new(|| LineTable::split(include_str!("other_stores.json")));

static EMPTY_ROW: LazyLock<ResourceType> = LazyLock::new(ResourceType::default);

pub(crate) fn find_row(resource_type: &str) -> &'static ResourceType {
    if let Some(table) = TABLES.iter().find(|it| it.provider.has_type(resource_type)) {
        return table.find(resource_type);
    }
    if let Some(row) = TYPES_WITHOUT_OBJECTS.get(resource_type) {
        return row;
    }
    let row = UserFile::for_type(resource_type).map(|file| file.table.find(resource_type));
    // A user's provider file only overrides the types that it lists.
    (row.filter(|it| it.is_listed))
        .or_else(|| Some(OTHER_STORES.find(resource_type)?))
        .or(row)
        .unwrap_or(&EMPTY_ROW)
}

/// Lists the types that hold data in providers that have no table of their own.
pub fn list_other_stores() -> impl Iterator<Item = &'static str> {
    OTHER_STORES.names()
}

/// Returns the tables of all user-supplied provider files, including superseded versions.
pub(crate) fn user_tables() -> impl Iterator<Item = &'static TypeTable> {
    UserFile::all().into_iter().map(|file| &file.table)
}

/// Loads the explicit rows of all built-in tables. See [`TypeTable::load_rows`].
pub fn load_all_rows() -> impl Iterator<Item = (&'static str, &'static ResourceType)> {
    let others = TYPES_WITHOUT_OBJECTS.iter();
    let rows = TABLES.iter().flat_map(TypeTable::load_rows);
    rows.chain(others.map(|(name, row)| (*name, &**row)))
}

/// Loads the overlap rules of all built-in tables.
pub fn load_all_rules() -> impl Iterator<Item = &'static OverlapRule> {
    TABLES
        .iter()
        .flat_map(TypeTable::load_rules)
        .map(RuleId::rule)
}
