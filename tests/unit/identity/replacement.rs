//! Tests for predicting whether a changed argument forces replacement. We keep only a short digest
//! of each value in the state, and compare it with the configured value. Generated *replacement
//! tables* list facts about how each argument behaves.
//!
//! Most cases have the form `(facts, value in state, configured value, result)`. For example, `("",
//! "80", "443", Replaces)` says that changing an ordinary argument from 80 to 443 forces
//! replacement. `Same` means that it doesn't.

use std::collections::BTreeSet;

use gantrycd_identity::replacement::ArgumentChange::{MayReplace, Replaces, Same, Unknown};
use gantrycd_identity::replacement::{
    AppliedArgument, ArgumentChange, ArgumentList, ComparedArgument, ConfiguredArgument,
    RecordedArguments, ValueDigest,
};
use gantrycd_identity::{CLOUDS, Mode, ResourceType};
use gantrycd_inputs::state::read;
use serde_json::{Value as Json, json};

/// Reads an EC2 instance from state, and returns the digests kept for the argument at `path`.
fn digests_in_state(instance: Json, path: &str) -> Vec<ValueDigest> {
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
        .digests
        .to_vec()
}

#[test]
fn false_and_null_in_state_are_distinguished_from_a_missing_block_or_attribute() {
    use ValueDigest::{False, NoBlock};
    let encrypted = |attributes| {
        digests_in_state(
            json!({ "attributes": attributes }),
            "root_block_device.encrypted",
        )
    };
    let with_value = |value| encrypted(json!({ "root_block_device": [{ "encrypted": value }] }));
    assert_eq!(with_value(json!(true)), [ValueDigest::from_bool(true)]);
    assert_eq!(with_value(json!(false)), [False]);
    // A null value has no digest.
    assert_eq!(with_value(json!(null)), []);
    assert_eq!(encrypted(json!({ "root_block_device": [] })), [NoBlock]);
    // An attribute that is absent from the state, rather than null, is unknown.
    assert_eq!(
        encrypted(json!({ "root_block_device": [{ "iops": 1 }] })),
        [ValueDigest::Unknown]
    );
    assert_eq!(encrypted(json!({ "ami": "ami-1" })), [ValueDigest::Unknown]);
}

#[test]
fn no_hash_is_kept_of_sensitive_values_scripts_or_documents_in_state() {
    let marked = json!({
        "attributes": { "key_name": "hunter2" },
        "sensitive_attributes": [[{ "type": "get_attr", "value": "key_name" }]],
    });
    assert_eq!(digests_in_state(marked, "key_name"), [ValueDigest::Unknown]);
    for document in [
        "#!/bin/sh\necho hunter2",
        r#"{"password": "hunter2"}"#,
        "<key>hunter2</key>",
    ] {
        let instance = json!({ "attributes": { "key_name": document } });
        assert_eq!(
            digests_in_state(instance, "key_name"),
            [ValueDigest::Document]
        );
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
fn compare(facts: &str, in_state: &str, configured: &str) -> ArgumentChange {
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
            ..ConfiguredArgument::default()
        },
    };
    let applied = AppliedArgument {
        digests: digests(in_state).into(),
        text: None,
    };
    argument(facts).compare(&applied, &configured)
}

/// Checks that [`compare`] returns the last element of each case.
#[track_caller]
fn check(cases: &[(&str, &str, &str, ArgumentChange)]) {
    for &(facts, in_state, configured, expected) in cases {
        let found = compare(facts, in_state, configured);
        assert_eq!(found, expected, "[{facts}] {in_state} => {configured}");
    }
}

#[test]
fn changing_an_argument_forces_replacement_unless_the_provider_treats_both_values_as_equal() {
    let key = "arn:aws:kms:eu-west-1:111122223333:key/1234";
    let group = "arn:aws:logs:eu-west-1:111122223333:log-group:app";
    check(&[
        ("", "10.0.0.0/16", "10.1.0.0/16", Replaces),
        ("", "10.0.0.0/16", "10.0.0.0/17", Replaces),
        ("", "null", "new", Replaces),
        ("", "80", "443", Replaces),
        ("", "Web 443/tcp", "Database 5432/tcp", Replaces),
        (r#""ignorable""#, "80", "443", Replaces),
        // `0` means that no value was recorded, so this object ignores the argument.
        (r#""ignorable""#, "0", "443", Same),
        // The ARN of another key.
        ("", key, &key.replace("1234", "5678"), Replaces),
        (r#""may""#, "old", "new", MayReplace),
        // Providers normalize case, spaces, trailing dots and numbers.
        ("", "westeurope", "West Europe", Same),
        ("", "example.com.", "example.com", Same),
        // Without its trailing dot, `.` is the empty string.
        ("", "", ".", Same),
        ("", "www", ".", Replaces),
        ("", "80", "080.0", Same),
        // A name matches an ARN or path that ends in it.
        ("", key, "1234", Same),
        ("", group, &format!("{group}:*"), Same),
        ("", "https://example.com/v1/networks/core", "core", Same),
        // A name that doesn't match may still be another way to refer to the same object.
        (
            "",
            "https://example.com/v1/networks/core",
            "edge",
            MayReplace,
        ),
        // JSON documents aren't hashed, so they can't be compared.
        ("", "{}", "{}", Unknown),
        // If the state lacks the attribute, only an empty or false value is known to be harmless.
        ("", "?", "new", Unknown),
        ("", "?", "false", Same),
    ]);
}

#[test]
fn resetting_an_argument_to_its_default_forces_replacement_only_if_state_has_another_value() {
    let with_default = r#""removed", {"default": "gp2"}"#;
    let switch = r#""switch", "removed", {"default": true}"#;
    check(&[
        // The object already has the default value, or the state doesn't record any.
        (with_default, "null", "gp2", Same),
        (with_default, "?", "gp2", Same),
        (with_default, "gp2", "null", Same),
        (with_default, "projects/shop/types/gp2", "null", Same),
        (with_default, "gp3", "gp2", Replaces),
        (with_default, "gp3", "null", Replaces),
        // Without `removed`, omitting the argument never forces replacement.
        (r#"{"default": "gp2"}"#, "gp3", "null", Same),
        // The table lists no default, so the cloud's own may be `gp3`.
        (r#""removed""#, "gp3", "null", MayReplace),
        // The provider keeps the existing value.
        (r#""removed", "computed""#, "gp3", "null", Same),
        // The same applies to a Boolean that defaults to true.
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
        // Omitting the argument means false, unless the provider keeps the value (`computed`).
        (r#""switch", "removed""#, "true", "null", Replaces),
        (r#""switch", "computed""#, "true", "null", Same),
        (r#""switch", "removed""#, "false", "null", Same),
        (r#""switch""#, "null", "false", Same),
        // The `true` belongs to another block in the state.
        (r#""switch""#, "false|true", "false", MayReplace),
    ]);
}

#[test]
fn adding_or_removing_list_elements_or_blocks_forces_replacement_depending_on_the_argument() {
    let list = r#""list", "lost_element""#;
    check(&[
        // The order of a list doesn't matter, and removing an element only does with
        // `lost_element`.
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
        // Adding the first block.
        (r#""new_block""#, "-", "a", Replaces),
        (r#""new_block", "computed""#, "-", "a", MayReplace),
        ("", "-", "a", Same),
        // Adding or changing a second block.
        (r#""new_block""#, "a", "a|b", Replaces),
        ("", "a", "a|b", MayReplace),
        ("", "a|b", "a|c", Replaces),
        // Removing the block proves nothing, because providers also record blocks that were never
        // configured.
        (r#""new_block""#, "a", "-", Unknown),
        (r#""new_block", "computed""#, "a", "-", Same),
    ]);
}

/// The state stores a dynamically typed value together with its type. Type names such as `tuple`
/// and `string` therefore appear only in the state column, and don't count as removed parts.
#[test]
fn removing_part_of_a_dynamically_typed_value_forces_replacement() {
    let dynamic = r#""dynamic""#;
    check(&[
        (dynamic, "a,b,tuple,string", "a,b", Same),
        (dynamic, "a,b,tuple,string", "a", Replaces),
        (dynamic, "a,string", "null", Replaces),
        (dynamic, "false,bool", "null", Replaces),
        (dynamic, "object", "null", Same),
    ]);
}

/// Cached state stores one comma-separated field per argument. An older release wrote `=1 /2,f,=3`
/// for the arguments `a`, `c` and `cc`, and nothing for `d`. Today's table adds `b`, which becomes
/// unknown (`?`), and no longer lists `cc`, which is dropped. The digests of `a` (`=1 /2`) and `c`
/// (`f`) are kept.
#[test]
fn argument_missing_from_older_cached_state_is_unknown() {
    let arguments: ArgumentList =
        serde_json::from_str(r#"{"a": [], "b": [], "c": [], "d": []}"#).unwrap();
    let stored = ["a", "c", "cc", "d"].map(String::from);
    let read = RecordedArguments::parse(&arguments.0, &stored, "=1 /2,f,=3").unwrap();
    assert_eq!(read.to_text(), "=1 /2,?,f");
}

#[test]
fn replacement_tables_are_loaded_completely_and_list_no_secret_arguments() {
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
        // `latest` describes one provider version, and `differences` how other versions deviate
        // from it. The loaded table must contain the arguments of both.
        let [mut latest, differences]: [Json; 2] = [cloud.replaces, cloud.replaces_by_version]
            .map(|text| serde_json::from_str(text).unwrap());
        assert_eq!(differences["version"], latest["version"]);
        for (name, arguments) in differences["types"].as_object().unwrap() {
            for (path, facts) in arguments.as_object().unwrap() {
                if latest["types"][name][path].is_null() {
                    latest["types"][name][path] = facts.clone();
                }
            }
            latest["types"][name].sort_all_objects();
        }
        for (name, arguments) in latest["types"].as_object().unwrap() {
            let paths = ComparedArgument::list(Mode::Managed, name).iter();
            let paths = Vec::from_iter(paths.map(|argument| argument.path));
            let generated = arguments.as_object().unwrap().keys().map(String::as_str);
            let ruled = ResourceType::find(name)
                .value_rules
                .iter()
                .map(|it| it.argument);
            assert_eq!(
                paths,
                Vec::from_iter(BTreeSet::from_iter(generated.chain(ruled)))
            );
            // An argument with a secret-sounding name is only allowed if it's a Boolean (`switch`).
            // EFS's `creation_token` is only a name.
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

/// Cached state stores these strings. `=` starts the hash of a plain value, and `/` the hash of the
/// last segment of an ARN or path.
#[test]
fn hashes_of_argument_values_in_cached_state_are_stable_across_releases() {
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
