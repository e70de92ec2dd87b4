//! Facts about all built-in rows together. A test generates `summary.json` from the rows.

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
    pub short_id_prefixes: Vec<&'static str>,
    /// The types whose objects have settings.
    pub parent_types: Vec<&'static str>,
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
