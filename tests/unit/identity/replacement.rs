use gantrycd_identity::replacement::ValueDigest;
use gantrycd_inputs::state::read;
use serde_json::{Value as Json, json};

/// The digests that the state reader keeps of one argument of an EC2 instance.
fn recorded(instance: Json, path: &str) -> Vec<ValueDigest> {
    // The type follows the attributes, as after `jq --sort-keys`.
    let state = json!({ "version": 4, "resources": [
        { "instances": [instance], "mode": "managed", "name": "web", "type": "aws_instance" },
    ] });
    let state = read(state.to_string().as_bytes()).unwrap();
    let mut arguments = state.rows.unpack_all()[0].row.compared_arguments();
    arguments
        .find(|(it, _)| it.path == path)
        .unwrap()
        .1
        .to_vec()
}

#[test]
fn a_state_keeps_false_no_block_and_unknown_apart() {
    use ValueDigest::{False, NoBlock};
    let encrypted = |attributes| {
        recorded(
            json!({ "attributes": attributes }),
            "root_block_device.encrypted",
        )
    };
    let with_value = |value| encrypted(json!({ "root_block_device": [{ "encrypted": value }] }));
    assert_eq!(with_value(json!(true)), [ValueDigest::from_bool(true)]);
    assert_eq!(with_value(json!(false)), [False]);
    assert_eq!(with_value(json!(null)), []);
    assert_eq!(encrypted(json!({ "root_block_device": [] })), [NoBlock]);
    assert_eq!(
        encrypted(json!({ "root_block_device": [{ "iops": 1 }] })),
        [ValueDigest::Unknown]
    );
    assert_eq!(encrypted(json!({ "ami": "ami-1" })), [ValueDigest::Unknown]);
}

#[test]
fn a_sensitive_value_and_a_document_leave_no_hash() {
    let marked = json!({
        "attributes": { "key_name": "hunter2" },
        "sensitive_attributes": [[{ "type": "get_attr", "value": "key_name" }]],
    });
    assert_eq!(recorded(marked, "key_name"), [ValueDigest::Unknown]);
    for document in [
        "#!/bin/sh\necho hunter2",
        r#"{"password": "hunter2"}"#,
        "<key>hunter2</key>",
    ] {
        let instance = json!({ "attributes": { "key_name": document } });
        assert_eq!(recorded(instance, "key_name"), [ValueDigest::Document]);
    }
}
