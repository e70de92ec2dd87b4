//! Tests for the probe, including that the committed tables match what it generates. CI only
//! installs the AWS provider, and probing all its types would take minutes, so only a sample is
//! compared.

use std::path::PathBuf;
use std::{env, fs};

use serde_json::{Value as Json, json};

use crate::hints::Hints;
use crate::provider::{Package, Provider};
use crate::provider_file::ProviderFile;
use crate::versions::{TypeAnswer, find_differences};
use crate::{PROVIDERS, generate, in_repository, keys, probe, table};

/// A sample of types that covers both plugin SDKs, nested blocks, seeds, exceptions and secrets.
const SAMPLE: [&str; 10] = [
    "aws_dynamodb_table",
    "aws_ebs_volume",
    "aws_kinesis_stream",
    "aws_lambda_function",
    "aws_launch_configuration",
    "aws_lb_target_group",
    "aws_security_group",
    "aws_subnet",
    "aws_vpc",
    "aws_vpc_security_group_ingress_rule",
];

fn read_table(provider: &str) -> Json {
    serde_json::from_slice(&fs::read(table::path(provider)).unwrap()).unwrap()
}

/// Returns the directory where `.ci/install-programs` installs the providers.
fn programs() -> PathBuf {
    let target = env::var_os("CARGO_TARGET_DIR").map_or(in_repository("target"), PathBuf::from);
    env::var_os("GANTRYCD_PROGRAMS").map_or(target.join("programs"), PathBuf::from)
}

#[test]
fn committed_aws_table_matches_the_real_provider_for_sample_types() {
    let (hints, table) = (Hints::read().unwrap(), read_table("aws"));
    let package = Package::find(&programs(), "aws", &["versions"]).unwrap();
    assert_eq!(table["version"], package.version);
    let mut provider = Provider::start(package).unwrap();
    generate::check_hints(&provider, &hints).unwrap();
    for type_name in SAMPLE {
        let committed = &table["types"][type_name];
        let mut arguments = probe::probe(&mut provider, type_name, &hints).unwrap();
        // The generator also compares defaults with the previous major version, which CI doesn't
        // install. That step can only clear this trait, so take its result from the table.
        for (path, traits) in &mut arguments {
            let words = committed[path].as_array();
            traits.replaces_if_removed &= words.is_some_and(|it| it.contains(&json!("removed")));
        }
        let line = Json::Object(table::line(type_name, &arguments, &hints));
        assert_eq!(&line, committed, "{type_name}");
    }
}

#[test]
fn each_type_in_types_json_is_probed_or_skipped_with_a_reason() {
    let hints = Hints::read().unwrap();
    for provider in PROVIDERS {
        let table = read_table(provider);
        let unanswered = table["unanswered"].as_array().unwrap().iter();
        let unanswered = Vec::from_iter(unanswered.filter_map(Json::as_str));
        generate::check_unanswered(provider, &unanswered, &hints).unwrap();
    }
    let error = generate::check_unanswered("aws", &["aws_vpc"], &hints).unwrap_err();
    assert!(error.to_string().contains("aws_vpc"), "{error}");
}

#[test]
fn version_table_only_lists_arguments_that_differ_between_versions() {
    // `line` holds the arguments that force replacement in a version, and `tried` holds others that
    // were probed and don't. An argument in neither doesn't exist in that version.
    let answer = |version: &str, line: Json, tried: &[&str]| TypeAnswer {
        version: version.to_owned(),
        line: line.as_object().unwrap().clone(),
        tried: tried.iter().map(|it| (*it).to_owned()).collect(),
    };
    let pinned = json!({
        "same": [], "newer": [], "stricter": [], "default": ["removed", { "default": 2 }],
    });
    let older = json!({
        "same": [], "updated": ["may"], "dropped": ["unknown"], "default": [{ "default": 1 }],
    });
    let pinned = answer("6.0.0", pinned, &["updated"]);
    let older = [answer("5.0.0", older, &["stricter"])];
    let found = find_differences("aws_x", &pinned, &older, &Hints::read().unwrap());
    let versions = |old, new| json!([{ "versions": { "5.0.0": old, "6.0.0": new } }]);
    let expected = json!({
        "default": versions("may", "replaces"),
        "dropped": ["unknown"],
        "stricter": versions("never", "replaces"),
        "updated": versions("may", "never"),
    });
    assert_eq!(Json::Object(found), expected);
}

#[test]
fn secret_patterns_match_secrets_but_not_references_to_them() {
    let secrets = Hints::read().unwrap().secrets;
    for path in [
        "admin_password",
        "admin_ssh_key.public_key",
        "assume_role_policy",
        "certificate_body",
        "connection_string",
        "metadata_startup_script",
        "sas_token",
        "user_data_base64",
    ] {
        assert!(secrets.contains("aws_instance", path), "{path}");
    }
    for path in ["cidr_block", "hash_key", "kms_key_id", "policy_arn", "name"] {
        assert!(!secrets.contains("aws_iam_policy", path), "{path}");
    }
}

#[test]
fn replacement_rule_that_contradicts_the_real_provider_is_reported() {
    let hints = Hints::read().unwrap();
    let package = Package::find(&programs(), "aws", &["versions"]).unwrap();
    let mut provider = Provider::start(package).unwrap();
    // Changing a queue's `name` forces replacement, but changing `delay_seconds` doesn't. Each case
    // is a rule and the path at which the provider should contradict it, if any.
    let key = ["=queue", "name|lower, @endpoint", "delay_seconds + arn"];
    for (mut rule, expected) in [
        (json!({ "key": key, "replaced_by": ["name"] }), None),
        (json!({ "key": key }), Some("name")),
        (
            json!({ "key": key, "replaces": true }),
            Some("delay_seconds"),
        ),
        (json!({ "key": ["id"], "replaced_by": ["name"] }), None),
        (
            json!({ "key": ["id"], "replaced_by": ["delay_seconds"] }),
            Some("delay_seconds"),
        ),
        (json!({ "key": [], "scope": "named" }), Some("name")),
        (json!({ "key": ["delay_seconds"], "renames": true }), None),
        (
            json!({ "key": ["name"], "replaces": true, "renames": true }),
            Some("renames"),
        ),
    ] {
        rule["type"] = json!("aws_sqs_queue");
        rule["role"] = json!("slot");
        let file = json!({ "scopes": { "named": ["name"] }, "rules": [rule] });
        let file: ProviderFile = serde_json::from_value(file).unwrap();
        let differences = keys::compare(&mut provider, &file, &hints).unwrap();
        let paths = Vec::from_iter(differences.iter().map(|it| &*it.path));
        assert_eq!(paths, expected.as_slice(), "{rule}");
    }
}

#[test]
fn unexplained_differences_and_unused_exceptions_are_errors() {
    let reasons = json!([{ "arguments": "^vault_mount\\.path$", "because": "a test" }]);
    let reasons: Vec<_> = serde_json::from_value(reasons).unwrap();
    let difference = |path: &str| keys::Difference {
        type_name: "vault_mount".to_owned(),
        path: path.to_owned(),
        problem: "differs".to_owned(),
    };
    assert!(keys::find_errors(&[difference("path")], &reasons).is_empty());
    let errors = keys::find_errors(&[difference("type")], &reasons);
    assert_eq!(errors.len(), 2, "{errors:?}");
    assert_eq!(errors[0], "vault_mount.type differs");
    assert!(errors[1].contains("matches no difference"), "{errors:?}");
}
