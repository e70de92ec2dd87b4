//! Tests for `unknown-gantrycd-tag`, which reports a tag key that looks like one of gantrycd's, but
//! is neither `gantrycd:resource-identity` nor `gantrycd:resource-identity-realm`.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `check_action` applies the quick fix at the cursor `$0` whose title contains the given text, and
//! compares the resulting file. `TWO_STACKS` adds the stacks `a` and `b`, which both call the
//! module in `m`.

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
fn valid_keys_and_unrelated_strings_are_not_reported() {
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
fn fix_corrects_a_misspelled_key() {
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
fn fix_for_a_misspelled_key_is_withheld_or_marked_unsafe_if_it_could_break_the_configuration() {
    // Inside a JSON template, the key's quotes would need escapes.
    check_no_action(indoc! {r#"
        #- main.tf.json
        {"resource": {"aws_sqs_queue": {"q": {"tags": "${merge({}, { \"gantrycd:resource-$0identiy\" = \"x\" })}"}}}}
    "#});
    // Whether `check --fix` may correct `key` in a provider's default tags without asking.
    let is_fix_safe = |key: &str| {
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
    assert!(is_fix_safe("gantrycd:resource-identity-relam"));
    // Once corrected, this tag would give every resource the same ID.
    assert!(!is_fix_safe("gantrycd:resource-identiy"));
}

#[test]
fn no_fix_is_offered_if_the_intended_key_is_unclear_or_taken_or_the_key_is_computed() {
    for entry in [
        // The key resembles neither of the valid ones.
        "\"gantrycd:owner$0\" = 1",
        // The intended key is already set, or another misspelling competes for it.
        r#""gantrycd:resource-identiy$0" = 1, "gantrycd:resource-identity" = 2"#,
        r#""gantrycd:resource-identiy$0" = 1, "gantrycd.resource-identity" = 2"#,
        // The key is computed.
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
