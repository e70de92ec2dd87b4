//! Tests for the rules that describe data source lookups by tags and filters, and for the stored
//! form of their hashes.

use gantrycd_identity::internals::load_all_rows;
use gantrycd_identity::search::{Property, PropertyKind, SearchType, TextHash};

#[test]
fn the_stored_form_is_stable() {
    let property = Property::new(TextHash::new("a"), "foobar", PropertyKind::DefaultTag);
    assert_eq!(property.to_string(), "default-tag:e40c292c=bf9cf968");
    assert_eq!(Property::parse(&property.to_string()), Some(property));
    assert_eq!(TextHash::for_tag("Name"), TextHash::new("tag:Name"));
}

#[test]
fn each_search_finds_a_type_that_has_its_filters() {
    for (name, row) in load_all_rows() {
        if let Some(search) = &row.search {
            assert_eq!(SearchType::find(search.finds).unwrap().finds, search.finds);
            assert!(name == search.finds || search.filters.is_empty(), "{name}");
        }
    }
}
