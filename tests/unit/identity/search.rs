//! Tests for data sources that look up objects by tags and filters, as `data "aws_vpc"` does. Tags
//! can contain people's names, so cached state only stores hashes of their keys and values.

use gantrycd_identity::internals::load_all_rows;
use gantrycd_identity::search::{Property, PropertyKind, SearchType, TextHash};

#[test]
fn stored_form_of_tag_hashes_is_stable_across_releases() {
    // The provider's default tag `a = "foobar"` is stored as `KIND:KEY_HASH=VALUE_HASH`.
    let property = Property::new(TextHash::new("a"), "foobar", PropertyKind::DefaultTag);
    assert_eq!(property.to_string(), "default-tag:e40c292c=bf9cf968");
    assert_eq!(Property::parse(&property.to_string()), Some(property));
    // A tag is hashed under the name that a `filter` block uses for it.
    assert_eq!(TextHash::for_tag("Name"), TextHash::new("tag:Name"));
}

/// In the provider tables, `search.finds` names the resource type that a data source looks up. For
/// example, `aws_vpcs` finds `aws_vpc`. That type must find itself, and only its entry may define
/// filters.
#[test]
fn provider_tables_define_data_source_filters_only_on_the_resource_type_being_looked_up() {
    for (name, entry) in load_all_rows() {
        if let Some(search) = &entry.search {
            assert_eq!(SearchType::find(search.finds).unwrap().finds, search.finds);
            assert!(name == search.finds || search.filters.is_empty(), "{name}");
        }
    }
}
