//! Facts about all built-in rows together. The test below generates `summary.json` from the rows.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

/// A state can name the type of a resource after its attributes. So its reader must know the
/// attributes that any row needs. Each list is sorted.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, bound(deserialize = "'de: 'static"))]
pub struct TableSummary {
    /// The attributes in the id of any type.
    pub id_attributes: Vec<&'static str>,
    /// The attributes in which any type has a further id, or its data source the ARN.
    pub further_id_attributes: Vec<&'static str>,
    /// The attributes of keys, imports, unique names and endpoints. They can be in nested blocks.
    pub paths: Vec<&'static str>,
    /// The attributes that any search compares, beside tags.
    pub search_attributes: Vec<&'static str>,
    /// The attributes with the tags of an object, or with those that a search asks for.
    pub tag_maps: Vec<&'static str>,
    /// The keys of gantrycd's tags.
    pub tag_keys: Vec<&'static str>,
    pub(crate) short_id_prefixes: Vec<&'static str>,
    /// The types whose objects have settings.
    pub(crate) parent_types: Vec<&'static str>,
}

impl TableSummary {
    pub fn built_in() -> &'static Self {
        static SUMMARY: LazyLock<TableSummary> = LazyLock::new(|| {
            serde_json::from_str(include_str!("summary.json"))
                .expect("the file ships with the build")
        });
        &SUMMARY
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::{env, fs};

    use super::*;
    use crate::aws::parents::find_parent;
    use crate::endpoint_source::ENDPOINT_OBJECTS;
    use crate::tables::load_all_rows;
    use crate::{Mode, ResourceType};

    fn collect<I: IntoIterator<Item = &'static str>>(
        names: impl Fn(&'static ResourceType) -> I,
    ) -> Vec<&'static str> {
        let all = load_all_rows().flat_map(|(_, row)| names(row));
        Vec::from_iter(BTreeSet::from_iter(all))
    }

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
            further_id_attributes: collect(|row| {
                row.further_ids.keys().copied().chain(row.data_arn)
            }),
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
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tables/summary.json");
        let text = serde_json::to_string_pretty(&summarize()).unwrap() + "\n";
        if env::var_os("GANTRYCD_REGENERATE").is_some() {
            fs::write(path, &text).unwrap();
        }
        let is_current = fs::read_to_string(path).unwrap() == text;
        assert!(
            is_current,
            "outdated, run the test with GANTRYCD_REGENERATE=1"
        );
    }
}
