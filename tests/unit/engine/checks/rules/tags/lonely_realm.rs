//! Tests for `lonely-realm`, which reports a likely typo: a realm tag that only one stack uses, and
//! that closely resembles one used by several others. In a fixture, `#- path` starts a file, `^^^`
//! marks an expected finding and `$0` is the cursor.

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
const COMMON: &[(&str, &str)] = &[("a", "live-eu"), ("b", "live-eu")];

#[test]
fn realm_one_edit_away_from_a_common_one_is_reported() {
    let two = stacks(COMMON);
    for typo in [
        "live-ue", "live-eu.", "live_eu", "liv-eu", "Live-eu", "live-eux",
    ] {
        let mark = "^".repeat(typo.len());
        check(&formatdoc! {r#"
            {two}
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

#[test]
fn typo_is_reported_in_module_arguments_and_in_the_state() {
    let two = stacks(COMMON);
    check(&formatdoc! {r#"
        {two}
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
    let two = stacks(COMMON);
    check(&formatdoc! {r#"
        {two}
        #- c/main.tf.json
        {{"provider": {{"aws": {{"default_tags": {{"tags": {{"gantrycd:resource-identity-realm": "live-eU"}}}}}}}}}}
                                                                                             ^^^^^^^ lonely-realm
    "#});
}

#[test]
fn silent_for_deliberately_different_realms() {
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
fn silent_after_the_typo_is_fixed_in_the_editor() {
    let two = stacks(COMMON);
    check(&formatdoc! {r#"
        {two}
        #- c/main.tf
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = "live-eu" }}
        }}
        #- c/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:111122223333:q realm=live-e
    "#});
}

#[test]
fn fix_writes_the_common_realm() {
    let two = stacks(COMMON);
    let own = |realm: &str| {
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
        &format!("{two}#- c/main.tf\n\u{feff}{}", own("live-$0e")),
        "Change the realm",
        &format!("\u{feff}{}", own("live-eu")),
    );
}

#[test]
fn realms_shorter_than_three_characters_are_not_compared() {
    for (common, lonely, count) in [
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
            count,
            "{lonely}"
        );
    }
}
