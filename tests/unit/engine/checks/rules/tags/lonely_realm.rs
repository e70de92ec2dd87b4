use gantrycd_support::fixture::{check, check_action, run_check};
use indoc::formatdoc;

/// Stacks that each have a realm in their default tags.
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

const TWO: &[(&str, &str)] = &[("a", "live-eu"), ("b", "live-eu")];

#[test]
fn one_edit_away_from_what_others_use() {
    let two = stacks(TWO);
    for typo in [
        "live-ue", "live-eu.", "live_eu", "liv-eu", "Live-eu", "live-eux",
    ] {
        let mark = "^".repeat(typo.len());
        check(&formatdoc! {r#"
            {two}#- c/main.tf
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
fn in_evaluated_tags_and_in_states() {
    check(&formatdoc! {r#"
        {}#- c/main.tf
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
    "#, stacks(TWO)});
}

#[test]
fn in_json() {
    check(&formatdoc! {r#"
        {}#- c/main.tf.json
        {{"provider": {{"aws": {{"default_tags": {{"tags": {{"gantrycd:resource-identity-realm": "live-eU"}}}}}}}}}}
                                                                                             ^^^^^^^ lonely-realm
    "#, stacks(TWO)});
}

#[test]
fn silent_for_deliberately_different_realms() {
    for others in [
        // only one other stack uses it
        &[("a", "live-eu"), ("c", "live-ue")][..],
        // used by two stacks itself
        &[("a", "x"), ("b", "x"), ("c", "y"), ("d", "y")],
        // only digits differ
        &[
            ("a", "emulator-1"),
            ("b", "emulator-1"),
            ("c", "emulator-2"),
        ],
        &[("a", "emulator"), ("b", "emulator"), ("c", "emulator2")],
        // two edits
        &[("a", "live-eu"), ("b", "live-eu"), ("c", "live-us1")],
        &[("a", "live-eu"), ("b", "live-eu"), ("c", "dive-ue")],
    ] {
        check(&stacks(others));
    }
}

#[test]
fn silent_after_the_typo_is_fixed_in_the_editor() {
    check(&formatdoc! {r#"
        {}#- c/main.tf
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = "live-eu" }}
        }}
        #- c/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:111122223333:q realm=live-e
    "#, stacks(TWO)});
}

#[test]
fn fix_writes_the_common_realm() {
    let two = stacks(TWO);
    let own = |realm: &str| {
        format!(
            "resource \"aws_sqs_queue\" \"q\" {{\r\n  tags = {{\r\n    \
             \"gantrycd:resource-identity-realm\" = \"{realm}\" # é\r\n  }}\r\n}}\r\n"
        )
    };
    check_action(
        &format!("{two}#- c/main.tf\n\u{feff}{}", own("live-$0e")),
        "Change the realm",
        &format!("\u{feff}{}", own("live-eu")),
    );
}

#[test]
fn short_realms_are_skipped() {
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
