//! Tests for a resource's *properties*: hashes of the tags and attributes that a data source such
//! as `data "aws_subnet"` can search by. They let us match a data source to a resource in another
//! stack without storing the values.

use gantrycd_inputs::state::read;
use serde_json::json;

#[test]
fn resource_with_sensitive_tags_keeps_no_hashes_for_matching_data_sources() {
    // Marks one attribute as sensitive, and returns the number of hashes that are kept.
    let hash_count = |marked: &str| {
        let instance = json!({
            "attributes": { "vpc_id": "vpc-1", "tags": { "Owner": "hunter2" } },
            "sensitive_attributes": [[{ "type": "get_attr", "value": marked }]],
        });
        let state = json!({ "version": 4, "resources": [
            { "mode": "managed", "type": "aws_subnet", "name": "s", "instances": [instance] },
        ] });
        let state = read(state.to_string().as_bytes()).unwrap();
        assert!(!format!("{state:?}").contains("hunter2"));
        let subnet = &state.rows.unpack_all()[0].row;
        subnet.attributes.properties.as_ref().map(|it| it.len())
    };
    // Marking `vpc_id` drops nothing: there is one hash for it, and one for the `Owner` tag.
    assert_eq!(hash_count("vpc_id"), Some(2));
    // Sensitive tags drop all of the hashes.
    assert_eq!(hash_count("tags"), None);
}
