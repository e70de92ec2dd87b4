//! Tests for the rules that describe data source lookups by tags and filters, and for the stored
//! form of their hashes.

use gantrycd_identity::internals::load_all_rows;
use gantrycd_identity::search::{Property, PropertyKind, SearchType, TextHash};

#[test]
fn stored_form_of_tag_hashes_is_stable_across_releases() {
    let property = Property::new(TextHash::new("a"), "foobar", PropertyKind::DefaultTag);
    assert_eq!(property.to_string(), "default-tag:e40c292c=bf9cf968");
    assert_eq!(Property::parse(&property.to_string()), Some(property));
    assert_eq!(TextHash::for_tag("Name"), TextHash::new("tag:Name"));
}

/// In the provider tables, `search.finds` names the resource type that a data source looks up.
#[test]
fn lookup_filters_are_defined_only_on_the_resource_type_that_is_found() {
    for (name, row) in load_all_rows() {
        if let Some(search) = &row.search {
            assert_eq!(SearchType::find(search.finds).unwrap().finds, search.finds);
            assert!(name == search.finds || search.filters.is_empty(), "{name}");
        }
    }
}
