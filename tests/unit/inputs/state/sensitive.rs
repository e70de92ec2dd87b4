//! Tests that a sensitive value is also redacted where the provider copies it without marking it:
//! from `tags` to `tags_all`, and from an argument to the resource identity that Terraform records.

use gantrycd_identity::{IDENTITY_TAG, REALM_TAG};
use gantrycd_inputs::state;
use serde_json::json;

#[test]
fn unmarked_copies_of_a_sensitive_value_are_redacted() {
    let marks =
        ["tags", "pipeline_name"].map(|name| json!([{ "type": "get_attr", "value": name }]));
    let instance = json!({
        "attributes": {
            "tags": { IDENTITY_TAG: "secret" },
            // The realm tag isn't copied from `tags`, so it must be kept.
            "tags_all": { IDENTITY_TAG: "secret", REALM_TAG: "public" },
        },
        // For this resource type, `name` mirrors the argument `pipeline_name`.
        "identity": { "name": "secret" },
        "sensitive_attributes": marks,
    });
    let state = json!({ "version": 4, "resources": [
        { "mode": "managed", "type": "aws_osis_pipeline", "name": "p", "instances": [instance] },
    ] });
    let state = state::read(state.to_string().as_bytes()).unwrap();
    let kept = format!("{:?}", state.rows.unpack_all()[0].row);
    assert!(
        kept.contains("public") && !kept.contains("secret"),
        "{kept}"
    );
}
