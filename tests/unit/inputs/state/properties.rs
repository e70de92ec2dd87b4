//! Tests that the tags and attributes compared by data source lookups are kept only as hashes, and
//! not at all if the tags are sensitive.

use gantrycd_inputs::state::read;
use serde_json::json;

#[test]
fn lookup_hashes_are_dropped_if_the_tags_are_sensitive() {
    // Marks one attribute as sensitive, and returns the number of hashes that are kept.
    let properties = |marked: &str| {
        let instance = json!({
            "attributes": { "vpc_id": "vpc-1", "tags": { "Owner": "hunter2" } },
            "sensitive_attributes": [[{ "type": "get_attr", "value": marked }]],
        });
        let state = json!({ "version": 4, "resources": [
            { "mode": "managed", "type": "aws_subnet", "name": "s", "instances": [instance] },
        ] });
        let state = read(state.to_string().as_bytes()).unwrap();
        assert!(!format!("{state:?}").contains("hunter2"));
        Some(
            state.rows.unpack_all()[0]
                .row
                .attributes
                .properties
                .as_ref()?
                .len(),
        )
    };
    assert_eq!(properties("vpc_id"), Some(2));
    assert_eq!(properties("tags"), None);
}
