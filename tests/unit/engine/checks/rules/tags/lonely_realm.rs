//! Tests for `lonely-realm`, which reports a likely typo: a realm that only one stack uses, and
//! that closely resembles one used by several others. A *realm* is a tag that tells apart objects
//! with the same ID, for example in separate emulators.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `check_action` applies the quick fix at the cursor `$0` whose title contains the given text, and
//! compares the resulting file. A state lists one resource per line, as its address and attributes,
//! where `realm=` sets the realm tag.

use gantrycd_support::fixture::{check, check_action, run_check};
use indoc::formatdoc;

/// Returns a stack for each `(name, realm)` pair, which sets the realm in its default tags.
fn stacks(realms: &[(&str, &str)]) -> String {
    let stack = |(name, realm): &(&str, &str)| {
        formatdoc! {r#"
            #- {name}/main.tf
            provider "aws" {{
              default_tags {{
                tags = {{ "gantrycd:resource-identity-realm" = "{realm}" }}
              }}
            }}
        "#}
    };
    realms.iter().map(stack).collect()
}

/// Two stacks that share the realm `live-eu`.
const COMMON_REALM: &[(&str, &str)] = &[("a", "live-eu"), ("b", "live-eu")];

#[test]
fn realm_that_differs_from_a_common_one_by_a_single_typo_is_reported() {
    let common_stacks = stacks(COMMON_REALM);
    for typo in [
        "live-ue", "live-eu.", "live_eu", "liv-eu", "Live-eu", "live-eux",
    ] {
        let mark = "^".repeat(typo.len());
        check(&formatdoc! {r#"
            {common_stacks}
            #- c/main.tf
            provider "aws" {{
              default_tags {{
                tags = {{ "gantrycd:resource-identity-realm" = "{typo}" }}
                                                               {mark} lonely-realm: Only this stack uses the realm "{typo}": stacks `a` and `b` use "live-eu". Note: resources in different realms are never reported as duplicates. Help: if this is a typo, write "live-eu".
              }}
            }}
        "#});
    }
}

/// An invalid realm is only reported as `malformed-realm`. In stack `d`, the variable is unknown,
/// so the misspelled realm comes from the state.
#[test]
fn typo_is_reported_in_module_arguments_and_in_the_state() {
    let common_stacks = stacks(COMMON_REALM);
    check(&formatdoc! {r#"
        {common_stacks}
        #- c/main.tf
        module "m" {{
          source = "../m"
          realm  = "live-eü"
                    ^^^^^^^ malformed-realm
        }}
        module "n" {{
          source = "../m"
          realm  = "live-e"
                    ^^^^^^ lonely-realm
        }}
        #- m/main.tf
        variable "realm" {{}}
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = var.realm }}
        }}
        #- d/main.tf
        variable "outside" {{}}
        resource "aws_sqs_queue" "q" {{
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ lonely-realm
          tags = {{ "gantrycd:resource-identity-realm" = var.outside }}
        }}
        #- d/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:111122223333:q realm=live-u
    "#});
}

#[test]
fn typo_is_reported_in_json_configuration() {
    let common_stacks = stacks(COMMON_REALM);
    check(&formatdoc! {r#"
        {common_stacks}
        #- c/main.tf.json
        {{"provider": {{"aws": {{"default_tags": {{"tags": {{"gantrycd:resource-identity-realm": "live-eU"}}}}}}}}}}
                                                                                             ^^^^^^^ lonely-realm
    "#});
}

#[test]
fn realms_that_seem_deliberately_different_are_not_reported() {
    for others in [
        // Only one other stack uses the similar realm.
        &[("a", "live-eu"), ("c", "live-ue")][..],
        // Each realm is used by two stacks.
        &[("a", "x"), ("b", "x"), ("c", "y"), ("d", "y")],
        // The realms differ only in their digits.
        &[
            ("a", "emulator-1"),
            ("b", "emulator-1"),
            ("c", "emulator-2"),
        ],
        &[("a", "emulator"), ("b", "emulator"), ("c", "emulator2")],
        // The realms are more than one edit apart.
        &[("a", "live-eu"), ("b", "live-eu"), ("c", "live-us1")],
        &[("a", "live-eu"), ("b", "live-eu"), ("c", "dive-ue")],
    ] {
        check(&stacks(others));
    }
}

#[test]
fn typo_in_the_state_is_not_reported_once_the_configuration_corrects_it() {
    let common_stacks = stacks(COMMON_REALM);
    check(&formatdoc! {r#"
        {common_stacks}
        #- c/main.tf
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = "live-eu" }}
        }}
        #- c/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:111122223333:q realm=live-e
    "#});
}

#[test]
fn fix_replaces_a_misspelled_realm_with_the_one_that_other_stacks_use() {
    let common_stacks = stacks(COMMON_REALM);
    // CRLF line endings, non-ASCII text and a byte order mark mustn't shift the edit.
    let queue = |realm: &str| {
        formatdoc! {r#"
            resource "aws_sqs_queue" "q" {{
              tags = {{
                "gantrycd:resource-identity-realm" = "{realm}" # é
              }}
            }}
        "#}
        .replace('\n', "\r\n")
    };
    check_action(
        &format!("{common_stacks}#- c/main.tf\n\u{feff}{}", queue("live-$0e")),
        "Change the realm",
        &format!("\u{feff}{}", queue("live-eu")),
    );
}

#[test]
fn realms_shorter_than_three_characters_are_not_checked_for_typos() {
    for (common, lonely, expected_findings) in [
        ("dev", "dex", 1),
        ("eu", "au", 0),
        ("dev", "de", 0),
        ("us", "aus", 0),
    ] {
        let stacks = [("a", common), ("b", common), ("c", lonely)].map(|(name, realm)| {
            formatdoc! {r#"
                #- {name}/main.tf
                resource "aws_vpc" "v" {{
                  tags = {{ "gantrycd:resource-identity-realm" = "{realm}" }}
                }}
            "#}
        });
        let snapshot = gantrycd_support::fixture::Fixture::new(&stacks.concat()).snapshot();
        assert_eq!(
            run_check(&snapshot, "lonely-realm").len(),
            expected_findings,
            "{lonely}"
        );
    }
}
