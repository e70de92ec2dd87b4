//! Tests that the schemas of installed providers take precedence over the bundled table of resource
//! types that support tags.

use gantrycd_support::states::bucket;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::refresh::World;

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
    let text = json!({ "type": "string", "computed": true });
    let map = json!({ "type": ["map", "string"], "optional": true });
    json!({
        "format_version": "1.0",
        "provider_schemas": { "registry.opentofu.org/hashicorp/aws": {
            "provider": {},
            "resource_schemas": {
                // The bundled table says the opposite about the first two types.
                "aws_kms_alias": block(json!({ "arn": text, "tags": map, "tags_all": map }), json!({})),
                "aws_iam_role": block(json!({ "arn": text }), json!({})),
                "aws_new_group": block(json!({ "arn": text }), json!({ "tag": { "block": {} } })),
            },
            "data_source_schemas": {},
        }},
    })
}

/// Returns a configuration that sets the identity tag on a resource of the given type.
fn stack(resource_type: &str) -> String {
    formatdoc! {r#"
        terraform {{
          backend "s3" {{}}
          required_providers {{
            aws = {{
              source = "registry.opentofu.org/hashicorp/aws"
            }}
          }}
        }}
        resource "{resource_type}" "x" {{
          tags = {{ "gantrycd:resource-identity" = "null" }}
        }}
    "#}
}

#[test]
fn the_schema_of_an_installed_provider_overrides_the_bundled_table() {
    let types = ["aws_kms_alias", "aws_iam_role", "aws_new_group"];
    let world = World::new(&types);
    world.outside.write("schemas.json", schemas().to_string());
    for name in types {
        world
            .workspace
            .write(&format!("{name}/main.tf"), stack(name));
        world
            .workspace
            .write(&format!("{name}/.terraform.lock.hcl"), LOCK);
        let provider = format!("{name}/.terraform/providers/x");
        world.workspace.write(&provider, "");
        world.state(name, &bucket(&crate::refresh::arn(name), 1));
    }
    // Returns the part of each `untaggable-type` message that says why the type can't be tagged.
    let untaggable = || -> Vec<String> {
        let checked = world.run(&["check", "--only", "untaggable-type", "--format", "json"]);
        let report: Value = serde_json::from_str(&checked.out).unwrap();
        let findings = report["findings"].as_array().unwrap().iter();
        let messages = findings.map(|it| it["message"].as_str().unwrap().to_owned());
        let mut messages_about_tags: Vec<_> = messages
            .map(|it| {
                it.split_once(": ")
                    .unwrap()
                    .1
                    .split_once(". ")
                    .unwrap()
                    .0
                    .to_owned()
            })
            .collect();
        messages_about_tags.sort();
        messages_about_tags
    };
    assert_eq!(untaggable(), ["`aws_kms_alias` doesn't support tags"]);
    let refreshed = world.run(&["refresh", "--all"]);
    assert_eq!(
        (
            refreshed.code,
            &*refreshed.err.matches("note").collect::<String>()
        ),
        (Some(0), "")
    );
    let by = "(according to the schema of the installed provider hashicorp/aws 9.9.9)";
    assert_eq!(
        untaggable(),
        [
            format!("`aws_iam_role` doesn't support tags {by}"),
            format!("`aws_new_group` defines tags as blocks, which gantrycd doesn't read {by}"),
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
    assert_eq!(count_schema_calls(&world), 0);
    // A cached schema doesn't apply to another version of the provider.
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
        untaggable(),
        [format!(
            "`aws_new_group` defines tags as blocks, which gantrycd doesn't read {by}"
        )]
    );
}
