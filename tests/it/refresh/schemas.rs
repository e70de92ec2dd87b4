//! Tests that the schemas of installed providers take precedence over the bundled table of resource
//! types that support tags. The `untaggable-type` findings show which of the two was used.
//!
//! The fake `tofu` of a `World` prints the file `schemas.json` for `providers schema -json`.

use gantrycd_support::states::bucket;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::refresh::World;

/// OpenTofu names its own registry here and in the schema, although the configuration names none.
const LOCK: &str = indoc! {r#"
    provider "registry.opentofu.org/hashicorp/aws" {
      version = "9.9.9"
    }
"#};

/// Builds the output of `terraform providers schema -json` for three resource types.
fn schemas() -> Value {
    let block = |attributes: Value, block_types: Value| {
        json!({
            "version": 0,
            "block": { "attributes": attributes, "block_types": block_types },
        })
    };
    let string = json!({ "type": "string", "computed": true });
    let map = json!({ "type": ["map", "string"], "optional": true });
    let arn_and_tags = json!({ "arn": string, "tags": map, "tags_all": map });
    let tag_block = json!({ "tag": { "block": {} } });
    json!({
        "format_version": "1.0",
        "provider_schemas": { "registry.opentofu.org/hashicorp/aws": {
            "provider": {},
            "resource_schemas": {
                // The bundled table says the opposite about the first two types.
                "aws_kms_alias": block(arn_and_tags, json!({})),
                "aws_iam_role": block(json!({ "arn": string }), json!({})),
                // The bundled table doesn't know this type, which has `tag` blocks instead of a
                // map.
                "aws_new_group": block(json!({ "arn": string }), tag_block),
            },
            "data_source_schemas": {},
        }},
    })
}

/// Returns a configuration that sets the identity tag on a resource of the given type.
fn configuration(resource_type: &str) -> String {
    formatdoc! {r#"
        terraform {{
          backend "s3" {{}}
        }}
        resource "{resource_type}" "x" {{
          tags = {{ "gantrycd:resource-identity" = "null" }}
        }}
    "#}
}

#[test]
fn installed_provider_schema_overrides_the_bundled_list_of_taggable_types() {
    // Each resource type has a stack of the same name.
    let types = ["aws_kms_alias", "aws_iam_role", "aws_new_group"];
    let world = World::new(&types);
    world.outside.write("schemas.json", schemas().to_string());
    for name in types {
        world
            .workspace
            .write(&format!("{name}/main.tf"), configuration(name));
        world
            .workspace
            .write(&format!("{name}/.terraform.lock.hcl"), LOCK);
        // Make the provider look installed.
        let provider = format!("{name}/.terraform/providers/x");
        world.workspace.write(&provider, "");
        world.state(name, &bucket(&crate::refresh::arn(name), 1));
    }
    // Returns the part of each `untaggable-type` message that says why the type can't be tagged.
    let untaggable_reasons = || -> Vec<String> {
        let checked = world.run(&["check", "--only", "untaggable-type", "--format", "json"]);
        let report: Value = serde_json::from_str(&checked.out).unwrap();
        let findings = report["findings"].as_array().unwrap().iter();
        let messages = findings.map(|it| it["message"].as_str().unwrap().to_owned());
        let mut reasons: Vec<_> = messages
            .map(|message| {
                let (_, details) = message.split_once(": ").unwrap();
                let (first_sentence, _) = details.split_once(". ").unwrap();
                first_sentence.to_owned()
            })
            .collect();
        reasons.sort();
        reasons
    };

    // Before the first `refresh`, only the bundled table is available.
    assert_eq!(
        untaggable_reasons(),
        ["`aws_kms_alias` doesn't support tags"]
    );

    // `refresh` reads the schemas, and prints no note about failing to.
    let refreshed = world.run(&["refresh", "--all"]);
    assert_eq!(refreshed.code, Some(0));
    assert!(!refreshed.err.contains("note"), "{}", refreshed.err);
    let source = "(according to the schema of the installed provider hashicorp/aws 9.9.9)";
    assert_eq!(
        untaggable_reasons(),
        [
            format!("`aws_iam_role` doesn't support tags {source}"),
            format!("`aws_new_group` defines tags as blocks, which gantrycd doesn't read {source}"),
        ]
    );
    let count_schema_calls = |world: &World| {
        world
            .take_calls()
            .iter()
            .filter(|it| it.contains("providers schema -json"))
            .count()
    };
    assert_eq!(
        count_schema_calls(&world),
        1,
        "the schema is read once per provider version"
    );
    world.run(&["refresh", "--all"]);
    assert_eq!(count_schema_calls(&world), 0, "the schema is cached");

    // A cached schema doesn't apply to another version of the provider. The new version's schema is
    // truncated, so that stack falls back to the bundled table, in which roles support tags.
    let lock = LOCK.replace("9.9.9", "9.9.10");
    world
        .workspace
        .write("aws_iam_role/.terraform.lock.hcl", lock);
    world
        .outside
        .write("schemas.json", r#"{"provider_schemas": "#);
    let broken = world.run(&["refresh", "aws_iam_role"]);
    assert_eq!(broken.code, Some(0));
    let note = "note: aws_iam_role: its provider schemas couldn't be read: ";
    assert!(broken.err.contains(note), "{}", broken.err);
    assert_eq!(
        untaggable_reasons(),
        [format!(
            "`aws_new_group` defines tags as blocks, which gantrycd doesn't read {source}"
        )]
    );
}
