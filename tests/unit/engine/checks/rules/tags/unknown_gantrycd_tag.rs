//! Tests for `unknown-gantrycd-tag`, which reports a tag key that looks like one of gantrycd's, but
//! is neither `gantrycd:resource-identity` nor `gantrycd:resource-identity-realm`. In a fixture,
//! `#- path` starts a file, `^^^` marks an expected finding and `$0` is the cursor.

use gantrycd_support::fixture::{Fixture, TWO_STACKS, check, check_action, check_no_action};
use indoc::{formatdoc, indoc};

#[test]
fn misspelled_and_unknown_keys_are_reported() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_sqs_queue" "q" {
          tags = {
            "gantrycd:resource-identiy" = "net/a"
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: Unknown gantrycd tag "gantrycd:resource-identiy": it has no effect. Help: did you mean `gantrycd:resource-identity`?
            "Gantrycd:Owner"            = "team é"
            ^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: use `gantrycd:resource-identity` or `gantrycd:resource-identity-realm`.
            gantrycd-team               = "x"
            ^^^^^^^^^^^^^ unknown-gantrycd-tag
            Name                        = "q"
          }
        }
        provider "aws" {
          default_tags {
            tags = { "gantrcyd:resource-identity-realm" = "x" }
                     ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: did you mean `gantrycd:resource-identity-realm`?
          }
        }
    "#});
}

#[test]
fn key_in_a_shared_module_is_reported_once_at_its_source() {
    check(&formatdoc! {r#"
        {TWO_STACKS}
        #- m/main.tf
        locals {{
          tags = merge({{ "gantrycd:realm" = "x" }}, {{ a = 1 }})
                         ^^^^^^^^^^^^^^^^ unknown-gantrycd-tag
        }}
        resource "aws_sqs_queue" "q" {{
          for_each = toset(["a", "b"])
          tags     = local.tags
        }}
    "#});
}

#[test]
fn unknown_key_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"resource": {"aws_sqs_queue": {"q": {"tags": {"gantrycd:resource.identity": "x"}}}}}
                                                       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag
    "#});
}

#[test]
fn silent_for_other_keys() {
    check(indoc! {r#"
        #- main.tf
        locals {
          unused = { "gantrycd:nothing" = 1 }
        }
        resource "aws_sqs_queue" "q" {
          name = "gantrycd:resource-identiy"
          tags = {
            gantrycd                           = "x"
            "gantrycd:resource-identity"       = "x"
            "gantrycd:resource-identity-realm" = "x"
            "kubernetes.io/gantrycd:owner"     = "x"
            Name                               = "gantrycd:resource-identiy"
          }
        }
        resource "aws_ssm_parameter" "p" {
          insecure_value = jsonencode({ "gantrycd:other" = 1 })
        }
    "#});
}

#[test]
fn fix_writes_the_intended_key() {
    check_action(
        indoc! {r#"
            #- main.tf
            resource "aws_sqs_queue" "q" {
              tags = {
                # é
                Name                        = "q"
                "gantrycd$0:resource-idntity" = "x"
              }
            }
        "#},
        "Write gantrycd:resource-identity",
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = {
                # é
                Name                         = "q"
                "gantrycd:resource-identity" = "x"
              }
            }
        "#},
    );
    // The fix doesn't align entries that weren't aligned before.
    let file = |key: &str| {
        formatdoc! {r#"
            resource "aws_sqs_queue" "q" {{
              tags = {{
                Name = "q"
                {key} = "x"
              }}
            }}
        "#}
        .replace('\n', "\r\n")
    };
    check_action(
        &format!(
            "#- main.tf\r\n{}",
            file("gantrycd-resource-identity-realm$0")
        ),
        "Write",
        &file(r#""gantrycd:resource-identity-realm""#),
    );
}

#[test]
fn fix_is_omitted_in_json_templates_and_unsafe_for_an_id_in_default_tags() {
    check_no_action(indoc! {r#"
        #- main.tf.json
        {"resource": {"aws_sqs_queue": {"q": {"tags": "${merge({}, { \"gantrycd:resource-$0identiy\" = \"x\" })}"}}}}
    "#});
    let safe = |key: &str| {
        let text = formatdoc! {r#"
            #- main.tf
            provider "aws" {{
              default_tags {{
                tags = {{ "{key}" = "x" }}
              }}
            }}
        "#};
        let snapshot = Fixture::new(&text).snapshot();
        let findings = gantrycd_checks::run(&snapshot, &Default::default());
        findings[0].fixes(&snapshot)[0].is_safe
    };
    assert!(safe("gantrycd:resource-identity-relam"));
    assert!(!safe("gantrycd:resource-identiy"));
}

#[test]
fn no_fix_if_the_intended_key_is_unclear_already_set_or_computed() {
    for entry in [
        "\"gantrycd:owner$0\" = 1",
        r#""gantrycd:resource-identiy$0" = 1, "gantrycd:resource-identity" = 2"#,
        r#""gantrycd:resource-identiy$0" = 1, "gantrycd.resource-identity" = 2"#,
        "($0local.key) = 1",
    ] {
        check_no_action(&formatdoc! {r#"
            #- main.tf
            locals {{
              key = "gantrycd:resource-identiy"
            }}
            resource "aws_sqs_queue" "q" {{
              tags = {{ {entry} }}
            }}
        "#});
    }
}
