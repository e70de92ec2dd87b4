//! Tests that `src/identity/tables/summary.json` matches the provider tables. The summary lists the
//! attributes that any resource type needs, so that the state reader knows what to keep before it
//! has seen a resource's type. Set `GANTRYCD_REGENERATE=1` to rewrite it.

use std::collections::BTreeSet;
use std::{env, fs};

use gantrycd_identity::internals::{ENDPOINT_OBJECTS, find_parent, load_all_rows};
use gantrycd_identity::{Mode, ResourceType, TableSummary};
use gantrycd_support::paths;

/// Calls `names` for every resource type, and returns the results sorted and deduplicated.
fn collect<I: IntoIterator<Item = &'static str>>(
    names: impl Fn(&'static ResourceType) -> I,
) -> Vec<&'static str> {
    let all = load_all_rows().flat_map(|(_, row)| names(row));
    Vec::from_iter(BTreeSet::from_iter(all))
}

/// Returns the paths of the attributes that a type's rules read from the state.
fn list_paths(row: &'static ResourceType) -> Vec<&'static str> {
    let mut paths = row.names.clone();
    paths.extend(row.keys.stored_attributes(Mode::Managed));
    paths.extend(row.keys.stored_attributes(Mode::Data));
    paths.extend(row.import.iter().flat_map(|rule| rule.attributes()));
    paths.extend(&row.passed_values);
    paths.extend(row.secret_if.map(|(argument, _)| argument));
    paths.extend(row.parts.iter().map(|part| part.attribute()));
    paths
}

fn summarize() -> TableSummary {
    let mut paths = BTreeSet::from_iter(collect(list_paths));
    paths.extend(ENDPOINT_OBJECTS.values().flat_map(|it| it.addresses()));
    TableSummary {
        id_attributes: collect(|row| row.id_source(Mode::Managed).attributes().to_vec()),
        further_id_attributes: collect(|row| row.further_ids.keys().copied().chain(row.data_arn)),
        paths: Vec::from_iter(paths),
        search_attributes: collect(|row| row.search.iter().flat_map(|it| it.attributes())),
        tag_maps: collect(|row| {
            let asked = row.search.as_ref().and_then(|it| it.tags_argument);
            let scheme = row.tag_scheme();
            [scheme.all, Some(scheme.own), asked].into_iter().flatten()
        }),
        tag_keys: collect(|row| row.tag_scheme().keys()),
        short_id_prefixes: collect(|row| row.short_id),
        parent_types: collect(|row| find_parent(row).map(|(parent, _)| parent)),
    }
}

#[test]
fn the_summary_of_the_tables_is_current() {
    let path = paths::repository().join("src/identity/tables/summary.json");
    let text = serde_json::to_string_pretty(&summarize()).unwrap() + "\n";
    if env::var_os("GANTRYCD_REGENERATE").is_some() {
        fs::write(&path, &text).unwrap();
    }
    let is_current = fs::read_to_string(path).unwrap() == text;
    assert!(
        is_current,
        "outdated, run the test with GANTRYCD_REGENERATE=1"
    );
}
