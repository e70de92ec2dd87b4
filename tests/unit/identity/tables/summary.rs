//! Tests that `src/identity/tables/summary.json` matches the provider tables. The summary lists the
//! attributes that any resource type needs, so that the state reader knows what to keep before it
//! has seen a resource's type. Set `GANTRYCD_REGENERATE=1` to rewrite it.

use std::collections::BTreeSet;
use std::{env, fs};

use gantrycd_identity::internals::{ENDPOINT_OBJECTS, find_parent, load_all_rows};
use gantrycd_identity::{Mode, ResourceType, TableSummary};
use gantrycd_support::paths;

/// Calls `names` for every resource type, and returns the results sorted and deduplicated.
fn from_all_types<I: IntoIterator<Item = &'static str>>(
    names: impl Fn(&'static ResourceType) -> I,
) -> Vec<&'static str> {
    let all = load_all_rows().flat_map(|(_, entry)| names(entry));
    Vec::from_iter(BTreeSet::from_iter(all))
}

/// Returns the paths of the attributes that a type's rules read from the state.
fn attribute_paths(entry: &'static ResourceType) -> Vec<&'static str> {
    let mut paths = entry.names.clone();
    paths.extend(entry.keys.stored_attributes(Mode::Managed));
    paths.extend(entry.keys.stored_attributes(Mode::Data));
    paths.extend(entry.import.iter().flat_map(|rule| rule.attributes()));
    paths.extend(&entry.passed_values);
    paths.extend(entry.secret_if.map(|(argument, _)| argument));
    paths.extend(entry.parts.iter().map(|part| part.attribute()));
    paths
}

/// Builds the summary from the tables. [`TableSummary`] documents each field.
fn summarize() -> TableSummary {
    let mut paths = BTreeSet::from_iter(from_all_types(attribute_paths));
    // Add the attributes that hold the network address of a cluster or database server.
    paths.extend(ENDPOINT_OBJECTS.values().flat_map(|it| it.addresses()));
    TableSummary {
        id_attributes: from_all_types(|entry| entry.id_source(Mode::Managed).attributes().to_vec()),
        further_id_attributes: from_all_types(|entry| {
            entry.further_ids.keys().copied().chain(entry.data_arn)
        }),
        paths: Vec::from_iter(paths),
        search_attributes: from_all_types(|entry| {
            entry.search.iter().flat_map(|it| it.attributes())
        }),
        tag_maps: from_all_types(|entry| {
            let lookup_tags = entry.search.as_ref().and_then(|it| it.tags_argument);
            let scheme = entry.tag_scheme();
            [scheme.all, Some(scheme.own), lookup_tags]
                .into_iter()
                .flatten()
        }),
        tag_keys: from_all_types(|entry| entry.tag_scheme().keys()),
        short_id_prefixes: from_all_types(|entry| entry.short_id),
        parent_types: from_all_types(|entry| find_parent(entry).map(|(parent, _)| parent)),
    }
}

#[test]
fn committed_summary_json_matches_the_provider_tables() {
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
