//! Tests for what we keep of a state's outputs. To avoid storing secrets, we only keep each
//! output's name and its *shape*: its type, its length and the hashes of its keys. A string's value
//! is kept only if it is the ID or name of a resource in the same state, and is then stored as a
//! reference to that resource.

use gantrycd_base::text::KeyHash;
use gantrycd_inputs::state::saved_plan::read_plan;
use gantrycd_inputs::state::{OutputShapes, State, binary, read};
use gantrycd_language::eval::{KeyLookup, Value, ValueData};
use gantrycd_support::fixture::state_json;
use indoc::{formatdoc, indoc};
use serde_json::{Value as Json, json};

/// The resource instances in the test state, one per line. `arn=` and `.NAME=` set attributes,
/// `deposed=` marks a deposed object, and `untaggable` omits the tag attributes.
const ROWS: &str = indoc! {"
    aws_subnet.a arn=arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-0123456789abcdef0
    aws_ssm_parameter.p arn=arn:aws:ssm:eu-west-1:111122223333:parameter/app/url .value=hunter2
    aws_ecs_task_definition.t arn=arn:aws:ecs:eu-west-1:111122223333:task-definition/web:7
    aws_vpc_peering_connection.p .id=pcx-0123456789abcdef0
    aws_s3_bucket.b arn=arn:aws:s3:::logs
    aws_sqs_queue.old arn=arn:aws:sqs:eu-west-1:111122223333:deposed deposed=745ba0c6
    random_string.s .id=generated-secret untaggable
    github_membership.m .id=acme:alice .name=alice untaggable
"};

/// Reads a state with the resources in [`ROWS`] and the given outputs.
fn state_with(outputs: Json) -> State {
    let mut state: Json = state_json("", ROWS).parse().unwrap();
    state["outputs"] = outputs;
    read(state.to_string().as_bytes()).unwrap()
}

/// Rebuilds an output's value from its shape, with unknowns for the parts that weren't kept.
/// Returns `None` if the output has no shape.
fn output(state: &State, name: &str) -> Option<Value> {
    let keeps_sets = true;
    let outputs = state.output_shapes.to_value(&state.rows, keeps_sets);
    outputs.entry_value(name).cloned()
}

/// Each case is the value of an output, and whether it is still known after reading the state.
#[test]
fn output_string_is_kept_only_if_it_is_a_resource_id_or_name() {
    for (text, is_known) in [
        // An ARN, the name at its end, or a generated ID.
        ("arn:aws:s3:::logs", true),
        ("logs", true),
        ("subnet-0123456789abcdef0", true),
        ("pcx-0123456789abcdef0", true),
        ("/app/url", true),
        // No resource has exactly this ID or name.
        ("subnet-0fedcba9876543210", false),
        ("arn:aws:s3:::logs/key", false),
        ("ogs", false),
        // A number at the end of an ARN is a revision, not a name.
        ("7", false),
        ("", false),
        // The name of a deposed object.
        ("deposed", false),
        // Attributes that we don't keep for these types, and that may be secret.
        ("hunter2", false),
        ("generated-secret", false),
        ("alice", false),
    ] {
        let state = state_with(json!({ "x": { "value": text } }));
        let value = output(&state, "x").unwrap();
        assert_eq!(value.as_text(), is_known.then_some(text), "{text}");
    }
}

#[test]
fn only_the_name_of_a_sensitive_output_is_kept() {
    // A malformed `sensitive` flag is treated as true.
    for mark in [json!(true), json!("true"), json!({})] {
        let state = state_with(json!({ "x": { "value": ["logs"], "sensitive": mark } }));
        assert!(state.output_shapes.is_empty(), "{mark}");
        assert_eq!(*state.outputs.unwrap(), ["x"]);
    }
}

#[test]
fn structure_of_an_output_is_cached_without_revealing_its_keys_or_values() {
    let value = json!({ "alice@example.com": {
        "password": "hunter2", "pin": 987654321, "on": true, "none": null,
        "ids": ["logs", "pcx-0123456789abcdef0"],
    }});
    let ty = json!(["map", ["object", { "ids": ["set", "string"] }]]);
    let state = state_with(json!({ "x": { "value": value, "type": ty } }));
    // Shapes are stored in two encodings, JSON and binary. Neither may leak anything.
    let json = state.output_shapes.to_json(state.rows.unpack_all());
    let bytes = binary::encode(&state).unwrap();
    for text in ["example.com", "password", "hunter2", "987654321"] {
        assert!(!json.to_string().contains(text), "{text}");
        assert!(!String::from_utf8_lossy(&bytes).contains(text), "{text}");
    }
    // Even a resource name is stored as a reference rather than as text.
    assert!(!json.to_string().contains("logs"));
    // Both encodings decode to the original shapes.
    let shapes = &state.output_shapes;
    assert_eq!(
        OutputShapes::from_json(&json, state.rows.unpack_all().iter().map(|it| &it.row)),
        *shapes
    );
    assert_eq!(binary::decode(&bytes).unwrap().output_shapes, *shapes);

    let value = output(&state, "x").unwrap();
    // The hashes are enough to tell which keys exist.
    assert!(matches!(value.get("bob@example.com"), KeyLookup::Absent));
    let ids = value.entry_value("alice@example.com").unwrap();
    let ids = ids.entry_value("ids").unwrap();
    assert!(matches!(ids.data, ValueData::Set(..)) && ids.is_wholly_known());
}

#[test]
fn output_is_unknown_if_its_entry_in_cached_state_is_corrupt() {
    let state = state_with(json!({}));
    for shape in [
        // Values that describe no shape.
        json!(7),
        json!("new"),
        json!({ "keys": { "no hash": null } }),
        json!({ "list": 7 }),
        // References to a resource or attribute that doesn't exist.
        json!({ "resource": "aws_vpc.gone", "attribute": "arn", "start": 0 }),
        json!({ "resource": "aws_subnet.a", "attribute": "other", "start": 0 }),
    ] {
        let shapes = OutputShapes::from_json(
            &json!({ "x": shape }),
            state.rows.unpack_all().iter().map(|it| &it.row),
        );
        assert!(shapes.is_empty(), "{shape}");
    }
    // `start` is an offset into the ARN, and this one is past its end.
    let beyond = json!({ "x": { "resource": "aws_subnet.a", "attribute": "arn", "start": 999 } });
    let outputs =
        OutputShapes::from_json(&beyond, state.rows.unpack_all().iter().map(|it| &it.row))
            .to_value(&state.rows, true);
    assert!(!outputs.entry_value("x").unwrap().is_known());
}

#[test]
fn huge_or_deeply_nested_output_does_not_affect_other_outputs() {
    let deep = format!("{}{}", "[".repeat(500), "]".repeat(500));
    let huge = Json::from(vec![0; 20_000]);
    let state = formatdoc! {r#"
        {{"version": 4, "outputs": {{"deep": {{"value": {deep}}}, "huge": {{"value": {huge}}},
            "small": {{"value": [1]}}}}}}"#};
    let state = read(state.as_bytes()).unwrap();
    // The huge output is dropped, but the small one after it is kept.
    assert!(output(&state, "huge").is_none());
    assert_eq!(output(&state, "small").unwrap().elements().len(), 1);
    // The deep value is cut short, so that the JSON parser can read the stored shapes back.
    let stored = state
        .output_shapes
        .to_json(state.rows.unpack_all())
        .to_string();
    assert!(stored.parse::<Json>().is_ok());
}

#[test]
fn invalid_utf8_and_out_of_range_numbers_in_an_output_are_read_as_unknown() {
    let state =
        b"{\"version\": 4, \"outputs\": {\"x\": {\"value\": [\"\xe9\", 1e999, {\"\xe9\": 1}]}}}";
    let value = output(&read(state).unwrap(), "x").unwrap();
    assert_eq!(value.elements(), vec![Value::unknown(); 3]);
}

#[test]
fn structure_of_a_planned_output_is_kept_unless_it_is_sensitive() {
    let change = |is_sensitive: bool| {
        json!({
            "actions": ["update"],
            "before": { "a": "hunter2" },
            "after": { "list": [null, "hunter2"] },
            "after_unknown": { "list": [true, false], "id": true },
            "before_sensitive": is_sensitive, "after_sensitive": is_sensitive,
        })
    };
    let plan = json!({
        "format_version": "1.2", "planned_values": {},
        "output_changes": { "open": change(false), "secret": change(true) },
    });
    let (state, plan) = read_plan(&mut plan.to_string().as_bytes(), |_, _| false).unwrap();
    assert!(!format!("{state:?} {plan:?}").contains("hunter2"));
    // The prior state has the shapes before the apply, and `changed_outputs` those after it.
    assert!(output(&state, "open").is_some() && output(&state, "secret").is_none());
    assert_eq!(
        plan.changed_outputs["secret"].to_planned_value(),
        Value::unknown()
    );
    let open = plan.changed_outputs["open"].to_planned_value();
    assert_eq!(open.entry_value("id"), Some(&Value::unknown()));
    assert!(matches!(open.get("a"), KeyLookup::Absent));
    let list = open.entry_value("list").unwrap().elements();
    // The first element is only known after the apply. Of the second, we keep just the type.
    assert!(list[0] == Value::unknown() && list[1].is_primitive());
}

/// Returns the names of a state's outputs, separated by spaces, or `None` if they are unknown.
fn output_names(json: &str) -> Option<String> {
    Some(read(json.as_bytes()).unwrap().outputs?.join(" "))
}

#[test]
fn output_names_are_sorted_in_every_format() {
    for json in [
        // A state file, `show -json` output, and our cached state.
        r#"{"version": 4, "outputs": {"b": {"value": {"c": 1}}, "a": {"value": 2}}}"#,
        r#"{"format_version": "1.0", "values": {"outputs": {"b": {}, "\u0061": {}}}}"#,
        r#"{"version": 1, "resources": [], "outputs": ["b", "a", "b"]}"#,
    ] {
        assert_eq!(output_names(json).as_deref(), Some("a b"), "{json}");
    }
}

#[test]
fn state_without_an_outputs_field_has_no_outputs() {
    for json in [r#"{"version": 4}"#, r#"{"format_version": "1.0"}"#] {
        assert_eq!(output_names(json).as_deref(), Some(""), "{json}");
    }
}

#[test]
fn output_names_are_unknown_if_the_file_does_not_list_them_reliably() {
    for json in [
        // Cached state that doesn't list its outputs.
        r#"{"version": 1, "resources": []}"#,
        // Malformed outputs.
        r#"{"version": 1, "resources": [], "outputs": ["a", 7]}"#,
        r#"{"version": 4, "outputs": 7}"#,
        // The outputs in a plan's prior state already reflect the new configuration.
        r#"{"format_version": "1.2", "prior_state": {"values": {"outputs": {"a": {}}}}}"#,
    ] {
        assert_eq!(output_names(json), None, "{json}");
    }
}

/// These hashes are stored in cached state, which later releases must be able to read.
#[test]
fn hash_of_a_map_key_in_cached_outputs_is_stable_across_releases() {
    assert_eq!(KeyHash::new("name").to_string(), "a8ff84c12d48cfa6");
}
