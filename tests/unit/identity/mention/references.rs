//! Tests that every entry in `references.json` can be loaded. That table lists the resource types
//! that each attribute can refer to.

use std::fs;

use gantrycd_identity::internals::REFERENCE_TABLE;
use gantrycd_support::paths;

use crate::identity::tables::list_types;

#[test]
fn every_resource_type_in_references_json_can_be_loaded() {
    let path = paths::repository().join("src/identity/mention/references.json");
    let text = fs::read_to_string(path).unwrap();
    // Make sure that the loop below really covers the table.
    assert!(list_types(&text).count() > 1000);
    for name in list_types(&text) {
        assert!(REFERENCE_TABLE.find(name).is_some(), "{name}");
    }
}
