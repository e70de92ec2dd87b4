//! Tests for predicting whether a changed argument forces replacement. We keep only a short digest
//! of each value in the state, and compare it with the configured value. Generated tables describe
//! how each argument behaves.

use gantrycd_identity::replacement::ArgumentChange::{MayReplace, Replaces, Same, Unknown};
use gantrycd_identity::replacement::{
    ArgumentChange, ArgumentList, ComparedArgument, ConfiguredArgument, ProviderVersion,
    RecordedArguments, ReplacementTable, ValueDigest,
};
use gantrycd_identity::{CLOUDS, Mode};
use gantrycd_inputs::state::read;
use serde_json::{Value as Json, json};

/// Reads an EC2 instance from state, and returns the digests kept for the argument at `path`.
fn recorded(instance: Json, path: &str) -> Vec<ValueDigest> {
    // The type comes after the attributes, as it does after `jq --sort-keys`.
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
fn digests_distinguish_false_null_missing_block_and_unknown() {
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
fn sensitive_values_scripts_and_documents_are_not_hashed() {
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

/// Builds an argument from its entry in a replacement table, without the enclosing brackets. By
/// default, any new value forces replacement. The `facts` refine that:
///
/// - `may`: only some new values force replacement.
/// - `removed`, `new_block` and `lost_element`: removing the argument, adding its block or removing
///   a list element forces replacement.
/// - `computed` and `default`: the provider chooses the value if it's omitted, or uses this one.
/// - `ignorable`: some objects ignore the argument, and record no value for it.
/// - `switch`, `list` and `dynamic`: the value is a Boolean, a list or of any type.
fn argument(facts: &str) -> ComparedArgument {
    let line = format!(r#"{{"a": [{facts}]}}"#).leak();
    let arguments: ArgumentList = serde_json::from_str(line).unwrap();
    arguments.0[0].clone()
}

/// Compares a value in the state with a configured one. In both, `?` is unknown, `-` is a missing
/// block and `null` is an unset argument. `|` separates blocks, and `,` separates list elements.
fn compare(facts: &str, recorded: &str, configured: &str) -> ArgumentChange {
    let digests = |text: &str| {
        let values = text.split(['|', ',']).filter(|value| *value != "null");
        Vec::from_iter(values.map(|value| match value {
            "?" => ValueDigest::Unknown,
            "-" => ValueDigest::NoBlock,
            _ => ValueDigest::from_text(value),
        }))
    };
    let configured = match configured {
        "-" => ConfiguredArgument::default(),
        _ => ConfiguredArgument {
            blocks: configured.split('|').count(),
            digests: digests(configured).into(),
            is_omitted: configured.contains("null"),
            has_more: false,
        },
    };
    argument(facts).compare(&digests(recorded), &configured)
}

/// Checks cases of the form `(facts, value in state, configured value, result)`. See [`argument`]
/// and [`compare`] for the notation.
#[track_caller]
fn check(cases: &[(&str, &str, &str, ArgumentChange)]) {
    for &(facts, recorded, configured, expected) in cases {
        let found = compare(facts, recorded, configured);
        assert_eq!(found, expected, "[{facts}] {recorded} => {configured}");
    }
}

#[test]
fn changed_value_forces_replacement_but_a_different_spelling_does_not() {
    let key = "arn:aws:kms:eu-west-1:111122223333:key/1234";
    let group = "arn:aws:logs:eu-west-1:111122223333:log-group:app";
    check(&[
        ("", "10.0.0.0/16", "10.1.0.0/16", Replaces),
        ("", "10.0.0.0/16", "10.0.0.0/17", Replaces),
        ("", "null", "new", Replaces),
        ("", "80", "443", Replaces),
        ("", "Web 443/tcp", "Database 5432/tcp", Replaces),
        (r#""ignorable""#, "80", "443", Replaces),
        (r#""ignorable""#, "0", "443", Same),
        ("", key, &key.replace("1234", "5678"), Replaces),
        (r#""may""#, "old", "new", MayReplace),
        ("", "westeurope", "West Europe", Same),
        ("", "example.com.", "example.com", Same),
        ("", "", ".", Same),
        ("", "www", ".", Replaces),
        ("", "80", "080.0", Same),
        ("", key, "1234", Same),
        ("", group, &format!("{group}:*"), Same),
        ("", "https://example.com/v1/networks/core", "core", Same),
        (
            "",
            "https://example.com/v1/networks/core",
            "edge",
            MayReplace,
        ),
        ("", "{}", "{}", Unknown),
        ("", "?", "new", Unknown),
        ("", "?", "false", Same),
    ]);
}

#[test]
fn default_value_forces_replacement_only_if_the_state_has_another_value() {
    let text = r#""removed", {"default": "gp2"}"#;
    let switch = r#""switch", "removed", {"default": true}"#;
    check(&[
        (text, "null", "gp2", Same),
        (text, "?", "gp2", Same),
        (text, "gp2", "null", Same),
        (text, "projects/shop/types/gp2", "null", Same),
        (text, "gp3", "gp2", Replaces),
        (text, "gp3", "null", Replaces),
        (r#"{"default": "gp2"}"#, "gp3", "null", Same),
        (r#""removed""#, "gp3", "null", MayReplace),
        (r#""removed", "computed""#, "gp3", "null", Same),
        (switch, "null", "true", Same),
        (switch, "false", "true", Replaces),
        (switch, "false", "null", Replaces),
        (switch, "true", "null", Same),
    ]);
}

#[test]
fn toggling_a_boolean_forces_replacement_in_both_directions() {
    check(&[
        (r#""switch""#, "false", "true", Replaces),
        (r#""switch", "computed""#, "true", "false", Replaces),
        (r#""switch", "removed""#, "true", "null", Replaces),
        (r#""switch", "computed""#, "true", "null", Same),
        (r#""switch", "removed""#, "false", "null", Same),
        (r#""switch""#, "null", "false", Same),
        // The `true` belongs to another block in the state.
        (r#""switch""#, "false|true", "false", MayReplace),
    ]);
}

#[test]
fn list_and_block_changes_force_replacement_as_the_table_specifies() {
    let list = r#""list", "lost_element""#;
    check(&[
        (list, "a,b", "b,a", Same),
        (list, "a", "a,b", Replaces),
        (list, "a,b", "a", Replaces),
        (r#""list""#, "a,b", "a", Same),
        (
            r#""list", "lost_element", "computed""#,
            "a,b",
            "a",
            MayReplace,
        ),
        (r#""new_block""#, "-", "a", Replaces),
        (r#""new_block", "computed""#, "-", "a", MayReplace),
        ("", "-", "a", Same),
        (r#""new_block""#, "a", "a|b", Replaces),
        ("", "a", "a|b", MayReplace),
        ("", "a|b", "a|c", Replaces),
        (r#""new_block""#, "a", "-", Unknown),
        (r#""new_block", "computed""#, "a", "-", Same),
    ]);
}

/// The state also stores the value's type, so type names such as `tuple` aren't parts.
#[test]
fn removing_part_of_a_dynamically_typed_value_forces_replacement() {
    let any = r#""dynamic""#;
    check(&[
        (any, "a,b,tuple,string", "a,b", Same),
        (any, "a,b,tuple,string", "a", Replaces),
        (any, "a,string", "null", Replaces),
        (any, "false,bool", "null", Replaces),
        (any, "object", "null", Same),
    ]);
}

/// The stored text has one comma-separated field of digests for each path in `stored`. `b` wasn't
/// stored, so it becomes `?`, and `cc` is no longer compared, so its `=3` is dropped.
#[test]
fn argument_missing_from_older_cached_state_is_unknown() {
    let arguments: ArgumentList =
        serde_json::from_str(r#"{"a": [], "b": [], "c": [], "d": []}"#).unwrap();
    let stored = ["a", "c", "cc", "d"].map(String::from);
    let read = RecordedArguments::parse(&arguments.0, &stored, "=1 /2,f,=3").unwrap();
    assert_eq!(read.to_text(), "=1 /2,?,f");
}

#[test]
fn replacement_tables_load_and_compare_no_secret_arguments() {
    const SECRETS: [&str; 7] = [
        "password",
        "private_key",
        "user_data",
        "custom_data",
        "script",
        "secret_string",
        "token",
    ];
    for cloud in CLOUDS {
        let [mut whole, differences]: [Json; 2] = [cloud.replaces, cloud.replaces_by_version]
            .map(|text| serde_json::from_str(text).unwrap());
        assert_eq!(differences["version"], whole["version"]);
        for (name, arguments) in differences["types"].as_object().unwrap() {
            for (path, facts) in arguments.as_object().unwrap() {
                if whole["types"][name][path].is_null() {
                    whole["types"][name][path] = facts.clone();
                }
            }
            whole["types"][name].sort_all_objects();
        }
        let table = ReplacementTable::for_type(cloud.name).unwrap();
        let version = ProviderVersion::parse(whole["version"].as_str().unwrap());
        assert_eq!(Some(table.version()), version);
        for (name, arguments) in whole["types"].as_object().unwrap() {
            let paths = ComparedArgument::list(Mode::Managed, name).iter();
            let paths = Vec::from_iter(paths.map(|argument| argument.path));
            assert_eq!(paths, Vec::from_iter(arguments.as_object().unwrap().keys()));
            // An argument with a secret-sounding name is only allowed if it's a Boolean (`switch`).
            let is_secret = |path: &&&str| {
                **path != "creation_token" && SECRETS.iter().any(|word| path.ends_with(word))
            };
            let secrets = Vec::from_iter(paths.iter().filter(is_secret));
            assert!(
                secrets.iter().all(|path| arguments[**path]
                    .as_array()
                    .unwrap()
                    .contains(&json!("switch"))),
                "{name}: {secrets:?}"
            );
        }
    }
}

#[test]
fn stored_digests_never_change() {
    let texts = [
        "eu-west-1a",
        "arn:aws:iam::111122223333:role/Deploy",
        "443",
        "true",
    ];
    let stored = texts.map(|text| ValueDigest::from_text(text).to_string());
    assert_eq!(stored, ["=6f61", "/1bad", "=2689", "=5c57"]);
    for (text, stored) in texts.iter().zip(stored) {
        assert_eq!(ValueDigest::parse(&stored), ValueDigest::from_text(text));
    }
}
