//! Tests for `ignored-tags`, which reports a gantrycd tag that never reaches the state because the
//! provider's `ignore_tags` or the resource's `ignore_changes` covers it.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file. A state
//! lists one resource per line, as its address and attributes, where `id=` sets the tag
//! `gantrycd:resource-identity`.

use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

#[test]
fn tag_covered_by_ignore_tags_is_reported() {
    let text = indoc! {r#"
        #- keys/main.tf
        locals {
          realm = "gantrycd:resource-identity-realm"
        }
        provider "aws" {
          default_tags {
            tags = {
              "gantrycd:resource-identity-realm" = "é"
              ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: `gantrycd:resource-identity-realm` has no effect: the provider's `ignore_tags` contains "gantrycd:resource-identity-realm". Note: this keeps the tag out of the state. Help: remove "gantrycd:resource-identity-realm" from `ignore_tags`.
            }
          }
          ignore_tags {
            keys = [local.realm, "Name"]
          }
        }
        resource "aws_sqs_queue" "q" {
          tags = {
            "gantrycd:resource-identity"       = "y"
            "gantrycd:resource-identity-realm" = var.realm
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags
          }
        }
        #- prefixes/main.tf
        provider "aws" {
          alias = "west"
          ignore_tags {
            key_prefixes = ["gantrycd"]
          }
        }
        resource "aws_sqs_queue" "west" {
          provider = aws.west
          tags     = { "gantrycd:resource-identity" = "x" }
                       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: the provider's `ignore_tags` contains "gantrycd"
        }
        resource "aws_sqs_queue" "default" {
          tags = { "gantrycd:resource-identity" = "x" }
        }
    "#};
    check(text);
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    // Each finding also points to the entry in `ignore_tags`.
    assert!(
        findings
            .iter()
            .all(|finding| finding.text.related.len() == 1)
    );
}

#[test]
fn tag_in_a_shared_module_is_reported_only_if_every_stack_ignores_it() {
    let stack = |name: &str, ignore: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            provider "aws" {{
              ignore_tags {{
                {ignore}
              }}
            }}
            module "m" {{
              source = "../m"
            }}
        "#}
    };
    let module = |mark: &str| {
        formatdoc! {r#"
            #- m/main.tf
            resource "aws_sqs_queue" "q" {{
              tags = {{ "gantrycd:resource-identity" = "null" }}
                       {mark}
            }}
        "#}
    };
    let ignores_identity = r#"keys = ["gantrycd:resource-identity"]"#;
    let mark = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags";
    check(
        &[
            stack("a", ignores_identity),
            stack("b", ignores_identity),
            module(mark),
        ]
        .concat(),
    );
    // The tag still has an effect in stack `b`.
    check(&[stack("a", ignores_identity), stack("b", ""), module("")].concat());
}

#[test]
fn ignored_tag_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"provider": {"aws": {"ignore_tags": {"keys": ["gantrycd:resource-identity"]}}}, "resource": {"aws_sqs_queue": {"q": {"tags": {
          "gantrycd:resource-identity": "x"
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags
        }}}}}
    "#});
}

/// `same` isn't reported because its tag is already in the state, and `not_there_yet` because
/// `ignore_changes` doesn't apply when a resource is created.
#[test]
fn edited_identity_tag_is_reported_if_ignore_changes_covers_it() {
    for ignored in [
        "[tags]",
        "all",
        r#"[name, tags["gantrycd:resource-identity"]]"#,
        r#"["tags"]"#,
        r#"["tags[\"gantrycd:resource-identity\"]"]"#,
    ] {
        check(&formatdoc! {r#"
            #- main.tf
            resource "aws_sqs_queue" "new" {{
              tags = {{ "gantrycd:resource-identity" = "x" }}
                       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: The value "x" of `gantrycd:resource-identity` is never applied: `ignore_changes` covers this tag. Note: the state of the root stack does not have the tag. Help: remove the tag from `ignore_changes`.
              lifecycle {{
                ignore_changes = {ignored}
              }}
            }}
            resource "aws_sqs_queue" "changed" {{
              tags = {{ "gantrycd:resource-identity" = "y" }}
                       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: still has "x"
              lifecycle {{
                ignore_changes = {ignored}
              }}
            }}
            resource "aws_sqs_queue" "same" {{
              tags = {{ "gantrycd:resource-identity" = "z" }}
              lifecycle {{
                ignore_changes = {ignored}
              }}
            }}
            resource "aws_sqs_queue" "not_there_yet" {{
              tags = {{ "gantrycd:resource-identity" = "w" }}
              lifecycle {{
                ignore_changes = {ignored}
              }}
            }}
            #- terraform.tfstate
            aws_sqs_queue.new arn=arn:aws:sqs:eu-west-1:111122223333:new
            aws_sqs_queue.changed id=x
            aws_sqs_queue.same id=z
        "#});
    }
}

#[test]
fn identity_tag_is_not_reported_unless_ignore_tags_or_ignore_changes_is_known_to_cover_it() {
    // The provider ignores other keys, unknown keys or none.
    for ignored in [
        r#"keys = ["Name"]"#,
        r#"key_prefixes = ["gantrycd:resource-identity-realm:"]"#,
        "keys = var.keys",
        "",
    ] {
        check(&formatdoc! {r#"
            #- main.tf
            provider "aws" {{
              ignore_tags {{
                {ignored}
              }}
            }}
            resource "aws_sqs_queue" "q" {{
              tags = {{ "gantrycd:resource-identity" = "x" }}
            }}
        "#});
    }
    // None of these covers the identity tag. If only `tags_all` is ignored, the AWS provider may
    // still apply it.
    for ignored in ["[name]", "[tags_all]", r#"[tags["Name"]]"#, "[tags.Name]"] {
        check(&formatdoc! {r#"
            #- main.tf
            resource "aws_sqs_queue" "q" {{
              tags = {{ "gantrycd:resource-identity" = "x" }}
              lifecycle {{
                ignore_changes = {ignored}
              }}
            }}
            #- terraform.tfstate
            aws_sqs_queue.q id=y
        "#});
    }
}
