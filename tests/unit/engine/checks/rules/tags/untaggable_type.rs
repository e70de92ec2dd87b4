//! Tests for `untaggable-type`, which reports tags on a resource whose type, such as
//! `aws_kms_alias`, doesn't support them. The identity tag `"null"` is meant to opt a resource out
//! of duplicate detection, which an ignore comment can do instead.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `check_action` applies the quick fix at the cursor `$0` whose title contains the given text, and
//! compares the resulting file. `TWO_STACKS` adds the stacks `a` and `b`, which both call the
//! module in `m`. A state lists one resource per line, as its address and attributes, and
//! `untaggable` if it has no tag attributes.

use gantrycd_support::fixture::{
    TWO_STACKS, actions, check, check_action, check_with_syntax_errors,
};
use indoc::{formatdoc, indoc};

#[test]
fn tag_on_an_untaggable_type_is_reported() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_kms_alias" "a" {
          tags = { "gantrycd:resource-identity" = "null" }
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: `tags` is an unsupported argument
        }
        resource "aws_autoscaling_group" "g" {
          tag {
            key                 = "gantrycd:resource-identity-realm"
                                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: defines tags as blocks, which gantrycd doesn't read
            value               = "r"
            propagate_at_launch = true
          }
          tag {
            key                 = "Name"
            value               = "g"
            propagate_at_launch = true
          }
        }
        resource "aws_inspector_resource_group" "g" {
          tags = { "gantrycd:resource-identity" = "x" }
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: uses its tags to select other objects
        }
    "#});
}

/// Other resources in the state show that KMS aliases have gained tags, and that an unknown type
/// has none.
#[test]
fn state_overrides_the_built_in_list_of_untaggable_types() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_kms_alias" "a" {
          tags = { "gantrycd:resource-identity" = "null" }
        }
        resource "aws_future_thing" "t" {
          tags = { "gantrycd:resource-identity" = "null" }
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: doesn't support tags (according to the state)
        }
        #- terraform.tfstate
        aws_kms_alias.other arn=arn:aws:kms:eu-west-1:111122223333:alias/b
        aws_future_thing.other arn=arn:aws:future:eu-west-1:111122223333:thing/t untaggable
    "#});
}

#[test]
fn type_is_taggable_if_the_state_has_null_tags_and_no_tags_all() {
    // This is how hashicorp/aws recorded untagged resources before version 3.38.
    check(indoc! {r#"
        #- main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "r" }
          }
        }
        resource "aws_s3_bucket" "b" {
          tags = { "gantrycd:resource-identity-realm" = "r" }
        }
        resource "aws_s3_bucket" "untagged" {}
        #- terraform.tfstate
        {"version": 4, "serial": 1, "lineage": "l", "resources": [
          {"mode": "managed", "type": "aws_s3_bucket", "name": "untagged",
           "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
           "instances": [{"attributes": {"arn": "arn:aws:s3:::b", "policy": null, "tags": null}}]}
        ]}
    "#});
}

#[test]
fn type_is_not_called_untaggable_unless_the_provider_is_known_to_be_the_official_one() {
    let block = indoc! {r#"
        resource "aws_kms_alias" "a" {
          tags = { "gantrycd:resource-identity" = "null" }
        }
    "#};
    // The same block, with a mark that expects `unsupported-provider` instead of `untaggable-type`.
    let unsupported = block.replace(
        "null\" }",
        "null\" }\n           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider",
    );
    let requires = |source: &str| {
        formatdoc! {r#"
            terraform {{
              required_providers {{
                aws = {{ source = "{source}" }}
              }}
            }}
        "#}
    };
    // The provider's unofficial source is set directly, in an override file, and then in JSON.
    let mirror = requires("mirror.example/hashicorp/aws");
    check(&formatdoc! {"
        #- main.tf
        {unsupported}
        #- versions.tf
        {mirror}"});
    let official = requires("hashicorp/aws");
    check(&formatdoc! {"
        #- main.tf
        {unsupported}
        #- versions.tf
        {official}
        #- versions_override.tf
        {mirror}"});
    let json = r#"{"terraform": {"required_providers": {"aws": {"source": "acme/aws"}}}}"#;
    check(&formatdoc! {"
        #- main.tf
        {unsupported}
        #- versions.tf.json
        {json}
    "});
    // An unreadable file may name another provider.
    check_with_syntax_errors(&format!("#- main.tf\n{block}#- versions.tf.json\n{{\n"));
}

#[test]
fn tag_is_not_reported_if_the_type_may_support_tags_or_the_tag_is_never_read() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_unheard_of" "x" {
          tags = { "gantrycd:resource-identity" = "null" }
        }
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity" = "null" }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_inspector_resource_group" "ignored" {
          tags = { "gantrycd:resource-identity" = "null" }
        }
        # These two only mention the tag's key in a value.
        resource "aws_inspector_resource_group" "other_tags" {
          tags = { Name = "gantrycd:resource-identity" }
        }
        resource "aws_kms_alias" "prose" {
          name = "alias/gantrycd:resource-identity"
        }
        data "aws_kms_alias" "filter" {
          tags = { "gantrycd:resource-identity" = "null" }
        }
        resource "oracle_kms_alias" "x" {
          tags = { "gantrycd:resource-identity" = "null" }
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
        }
    "#});
}

#[test]
fn fix_replaces_the_tag_with_an_ignore_comment() {
    check_action(
        indoc! {r#"
            #- main.tf
            resource "aws_kms_alias" "a" {
              tags = { "gantrycd$0:resource-identity" = "null" }
            }
        "#},
        "Ignore ",
        indoc! {r#"
            # gantrycd:resource-identity: ignore=true
            resource "aws_kms_alias" "a" {
            }
        "#},
    );
}

/// The `arn` of this resource belongs to another object, a secret. The resource therefore has no
/// identity and is never compared, so there's nothing to ignore.
#[test]
fn ignore_comment_is_not_offered_for_a_resource_without_an_identity() {
    let block = indoc! {r#"
        resource "aws_lakeformation_resource" "v" {
          tags = { "gantrycd$0:resource-identity" = "null" }
        }
    "#};
    let state = indoc! {"
        #- terraform.tfstate
        aws_lakeformation_resource.v arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:s-abcdef untaggable
    "};
    assert_eq!(
        actions(&format!("#- main.tf\n{block}{state}")),
        ["Delete the tags of aws_lakeformation_resource.v"]
    );
    // A type that accepts the argument keeps it, so the finding has to say why there is no fix.
    check(indoc! {r#"
        #- main.tf
        resource "aws_inspector_resource_group" "g" {
          tags = { "gantrycd:resource-identity" = "null" }
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: this resource has no identity anyway:
        }
        #- terraform.tfstate
        aws_inspector_resource_group.g untaggable
    "#});
    // The message omits "no identity anyway" if any instance has one. Here, only `g[1]` has an ARN.
    check(indoc! {r#"
        #- main.tf
        resource "aws_inspector_resource_group" "g" {
          count = 2
          tags  = { "gantrycd:resource-identity" = "null" }
                    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: as if this tag weren't set
        }
        #- terraform.tfstate
        aws_inspector_resource_group.g[0] untaggable
        aws_inspector_resource_group.g[1] arn=arn:aws:inspector:eu-west-1:111122223333:resourcegroup/0-a untaggable
    "#});
}

#[test]
fn tag_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"resource": {"aws_kms_alias": {"é": {"tags": {"gantrycd:resource-identity": "null"}}}}}
                                               ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type
    "#});
}

#[test]
fn tag_in_a_shared_map_is_reported_only_if_no_taggable_resource_uses_it() {
    let module = |finding: &str, other_use: &str| {
        formatdoc! {r#"
            {TWO_STACKS}
            #- m/main.tf
            locals {{
              tags = {{ "gantrycd:resource-identity" = "null" }}
                       {finding}
            }}
            resource "aws_inspector_resource_group" "a" {{
              tags = local.tags
            }}
            output "tags" {{
              value = local.tags
            }}
            {other_use}"#}
    };
    let finding =
        "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: this affects 2 resources in 2 stacks.";
    check(&module(finding, ""));
    // Once a queue or a provider uses the map too, the tag is useful. The group is then reported
    // for not receiving it.
    for other_use in [
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = local.tags
            }
        "#},
        indoc! {r#"
            #- b/provider.tf
            provider "aws" {
              default_tags {
                tags = module.m.tags
              }
            }
        "#},
    ] {
        // Adds a mark below the group's first line.
        let header = "resource \"aws_inspector_resource_group\" \"a\" {\n";
        let note = "^".repeat(header.len() - 3) + " declaration-does-not-reach\n";
        check(&module("", other_use).replace(header, &[header, &note].concat()));
    }
}

#[test]
fn fix_for_tags_from_a_local_only_deletes_the_argument() {
    let locals = indoc! {r#"
        locals {
          tags = { "gantrycd:resource-identity" = "null" }
        }
    "#};
    let block = indoc! {r#"
        resource "aws_kms_alias" "a" {
          tags = local$0.tags
        }
    "#};
    check_action(
        &format!("#- main.tf\n{locals}{block}"),
        "Delete the tags",
        &format!("{locals}{block}").replace("  tags = local$0.tags\n", ""),
    );
}

/// A block whose `tags` argument the provider rejects, with the mark that expects the finding.
const REJECTED: &str = indoc! {r#"
    resource "aws_s3_bucket_policy" "p" {
      count = 0
      tags  = var.tags
      ^^^^^^^^^^^^^^^^ untaggable-type: unsupported argument
    }
"#};

#[test]
fn any_tags_argument_is_reported_wherever_the_block_is() {
    let example = "#- examples/a/main.tf\nmodule \"m\" { source = \"../..\" }\n";
    for (path, others) in [
        ("main.tf", ""),
        ("main.tf", example),
        ("m/main.tf", TWO_STACKS),
        ("modules/unused/main.tf", ""),
    ] {
        check(&format!("{others}\n#- {path}\n{REJECTED}"));
    }
    // An ignore comment doesn't make the provider accept the argument.
    check(indoc! {r#"
        #- main.tf
        # gantrycd:resource-identity: ignore=true
        resource "aws_kms_alias" "a" {
          tags = {}
          ^^^^^^^^^ untaggable-type
        }
        resource "google_project_iam_member" "m" {
          labels = {}
          ^^^^^^^^^^^ untaggable-type
        }
    "#});
}

#[test]
fn tags_argument_is_a_note_on_a_provider_version_that_the_table_does_not_cover() {
    let with_severity = |it| REJECTED.replace("untaggable-type", &format!("{it} untaggable-type"));
    for (version, block) in [
        ("4.67.0", with_severity("information")),
        ("6.0.0", with_severity("warning")),
        ("99.0.0", with_severity("information")),
    ] {
        check(&formatdoc! {r#"
            #- main.tf
            {block}
            #- .terraform.lock.hcl
            provider "registry.terraform.io/hashicorp/aws" {{
              version = "{version}"
            }}
        "#});
        check(&formatdoc! {r#"
            #- modules/unused/main.tf
            {block}
            #- modules/unused/versions.tf
            terraform {{
              required_providers {{
                aws = {{ source = "hashicorp/aws", version = "~> {version}" }}
              }}
            }}
        "#});
    }
}

#[test]
fn every_fix_deletes_a_tags_argument_on_a_type_that_takes_blocks() {
    let before = indoc! {r#"
        #- main.tf
        resource "aws_autoscaling_group" "g" {
          tags = { "gantrycd$0:resource-identity" = "null" }
        }
    "#};
    let after = "resource \"aws_autoscaling_group\" \"g\" {\n}\n";
    check_action(before, "Delete the tags", after);
    let comment = "# gantrycd:resource-identity: ignore=true\n";
    check_action(before, "Ignore ", &[comment, after].concat());
}
