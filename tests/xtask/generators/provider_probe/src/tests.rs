//! Tests the provider probe, which asks real providers which arguments force replacement, and
//! writes the results to a committed table for each provider, `replaces.json`.
//!
//! A table maps each type's arguments to a list of *traits*. An empty list means that any change
//! forces replacement, `may` that only some do, and `removed` or `unknown` that removing the
//! argument or making it unknown does too. `hints.json` holds the probe's manual exceptions.
//!
//! The probe also lists where older provider versions differ from the *pinned* one that the table
//! describes, and checks what the rules in `src/identity/providers` say about replacement.

use std::path::PathBuf;
use std::{env, fs};

use serde_json::{Value as Json, json};

use crate::hints::Hints;
use crate::provider::{Package, Provider};
use crate::provider_file::ProviderFile;
use crate::versions::{TypeAnswer, find_differences};
use crate::{PROVIDERS, generate, in_repository, keys, probe, table};

/// The types to probe. CI only installs the AWS provider, and probing all its types would take
/// minutes. These cover both plugin SDKs, nested blocks, secrets and types that need hints.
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

/// Finds the installed AWS provider whose version is pinned in `.ci/versions`.
fn pinned_aws_package() -> Package {
    Package::find(&programs(), "aws", &["versions"]).unwrap()
}

/// Returns the directory where `.ci/install-programs` installs the providers.
fn programs() -> PathBuf {
    let target = env::var_os("CARGO_TARGET_DIR").map_or(in_repository("target"), PathBuf::from);
    env::var_os("GANTRYCD_PROGRAMS").map_or(target.join("programs"), PathBuf::from)
}

#[test]
fn committed_table_of_replacement_arguments_matches_the_real_aws_provider_for_sample_types() {
    let (hints, table) = (Hints::read().unwrap(), read_table("aws"));
    let package = pinned_aws_package();
    assert_eq!(table["version"], package.version);
    let mut provider = Provider::start(package).unwrap();
    // Every type and argument that the hints name must exist in the provider's schema.
    generate::check_hints(&provider, &hints).unwrap();
    for type_name in SAMPLE {
        let committed = &table["types"][type_name];
        let mut arguments = probe::probe(&mut provider, type_name, &hints).unwrap();
        // The generator also compares defaults with the previous major version, which CI doesn't
        // install. That step can only clear `removed`, so take its result from the table.
        for (path, traits) in &mut arguments {
            let committed_traits = committed[path].as_array();
            traits.replaces_if_removed &=
                committed_traits.is_some_and(|it| it.contains(&json!("removed")));
        }
        let line = Json::Object(table::line(type_name, &arguments, &hints));
        assert_eq!(&line, committed, "{type_name}");
    }
}

#[test]
fn supported_resource_type_that_could_not_be_probed_is_an_error_unless_hints_json_says_why() {
    let hints = Hints::read().unwrap();
    for provider in PROVIDERS {
        let table = read_table(provider);
        // `unanswered` lists the types that couldn't be probed. Those that gantrycd-ls knows from
        // its `types.json` need a reason in the hints.
        let unanswered = table["unanswered"].as_array().unwrap().iter();
        let unanswered = Vec::from_iter(unanswered.filter_map(Json::as_str));
        generate::check_unanswered(provider, &unanswered, &hints).unwrap();
    }
    // `aws_vpc` is such a type, and the hints give no reason for it.
    let error = generate::check_unanswered("aws", &["aws_vpc"], &hints).unwrap_err();
    assert!(error.to_string().contains("aws_vpc"), "{error}");
}

#[test]
fn per_version_replacement_table_only_lists_arguments_that_differ_in_older_providers() {
    // Builds one version's result. `line` holds the arguments that force replacement, and `tried`
    // holds others that were probed and don't. An argument in neither doesn't exist in that
    // version.
    let answer = |version: &str, line: Json, tried: &[&str]| TypeAnswer {
        version: version.to_owned(),
        line: line.as_object().unwrap().clone(),
        tried: tried.iter().map(|it| (*it).to_owned()).collect(),
    };
    // Each made-up argument is named after what happened to it between versions 5 and 6.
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
    // `same` and `newer` are absent, because the pinned version's table already describes them.
    let expected = json!({
        // Its default changed, so state from version 5 can look as if the argument was removed.
        "default": versions("may", "replaces"),
        // It only exists in version 5, so its traits are kept here.
        "dropped": ["unknown"],
        // It only forces replacement since version 6.
        "stricter": versions("never", "replaces"),
        // It is updated in place since version 6.
        "updated": versions("may", "never"),
    });
    assert_eq!(Json::Object(found), expected);
}

#[test]
fn password_script_and_policy_arguments_are_treated_as_secret_but_ids_and_names_are_not() {
    let secrets = Hints::read().unwrap().secrets;
    // Scripts and documents are treated as secrets too, because they can contain one.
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
    let package = pinned_aws_package();
    let mut provider = Provider::start(package).unwrap();
    // A rule in `src/identity/providers` has a `key` that identifies the object, and says that the
    // whole key forces replacement (`replaces`), that some arguments do (`replaced_by`), or that a
    // new key `renames` the object. In reality, changing a queue's `name` forces replacement, but
    // changing `delay_seconds` doesn't.
    //
    // Those are the only two configurable arguments in this key. The comparison must ignore the
    // rest: the constant `=queue`, the filter `|lower`, the server's `@endpoint` and the read-only
    // `arn`.
    let key = ["=queue", "name|lower, @endpoint", "delay_seconds + arn"];
    // Each case is a rule, and the argument or flag that the provider should contradict, if any.
    for (mut rule, expected) in [
        (json!({ "key": key, "replaced_by": ["name"] }), None),
        // Fails to say that `name` forces replacement.
        (json!({ "key": key }), Some("name")),
        // Wrongly says that `delay_seconds` does too.
        (
            json!({ "key": key, "replaces": true }),
            Some("delay_seconds"),
        ),
        // `replaced_by` is also checked for arguments outside the key.
        (json!({ "key": ["id"], "replaced_by": ["name"] }), None),
        (
            json!({ "key": ["id"], "replaced_by": ["delay_seconds"] }),
            Some("delay_seconds"),
        ),
        // So are the arguments in the rule's scope, which says where a key is unique. The scope
        // `named` is defined below, and consists of `name`.
        (json!({ "key": [], "scope": "named" }), Some("name")),
        // `renames` is only correct if some part of the key can change in place.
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
fn mismatch_between_rule_and_provider_needs_an_exception_and_an_unused_exception_is_an_error() {
    // An exception allows a rule to differ from the real provider for the matching arguments.
    let exceptions = json!([{ "arguments": "^vault_mount\\.path$", "because": "a test" }]);
    let exceptions: Vec<_> = serde_json::from_value(exceptions).unwrap();
    let difference = |path: &str| keys::Difference {
        type_name: "vault_mount".to_owned(),
        path: path.to_owned(),
        problem: "differs".to_owned(),
    };
    assert!(keys::find_errors(&[difference("path")], &exceptions).is_empty());
    // A difference in another argument is an error, and also leaves the exception unused.
    let errors = keys::find_errors(&[difference("type")], &exceptions);
    assert_eq!(errors.len(), 2, "{errors:?}");
    assert_eq!(errors[0], "vault_mount.type differs");
    assert!(errors[1].contains("matches no difference"), "{errors:?}");
}
