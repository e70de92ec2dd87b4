//! Precomputed facts that span all built-in resource types, such as every attribute that can be
//! part of an ID.
//!
//! The type tables are loaded lazily, and computing these lists at run time would mean parsing all
//! of them. Instead, a test generates `summary.json` from the tables.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

/// Sorted lists of the names that any built-in resource type uses. A state file can list a
/// resource's attributes before its type, so the state reader has to keep every attribute that some
/// type might need.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, bound(deserialize = "'de: 'static"))]
pub struct TableSummary {
    /// The attributes that are part of any type's ID.
    pub id_attributes: Vec<&'static str>,
    /// The attributes that hold an additional ID of any type, or the ARN returned by its data
    /// source.
    pub further_id_attributes: Vec<&'static str>,
    /// The attribute paths used for overlap keys, imports, unique names and endpoints. They may
    /// lead into nested blocks.
    pub paths: Vec<&'static str>,
    /// The attributes other than tags that any data source lookup compares.
    pub search_attributes: Vec<&'static str>,
    /// The attributes that hold an object's tags, or the tags that a lookup asks for.
    pub tag_maps: Vec<&'static str>,
    /// The keys of gantrycd's tags.
    pub tag_keys: Vec<&'static str>,
    pub short_id_prefixes: Vec<&'static str>,
    /// The types whose objects have settings that are managed as separate resources.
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
