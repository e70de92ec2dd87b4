//! Tests for completing the keys and values of gantrycd's two tags. The ID tag overrides an
//! object's ID, and the realm tag tells apart objects whose IDs are equal.
//!
//! In a fixture, `#- PATH` starts a file, and `$0` marks the cursor, so `gan$0` is a half-typed tag
//! key.

use gantrycd_support::fixture::completions;
use indoc::{formatdoc, indoc};

const REALM: &str = "gantrycd:resource-identity-realm";
const ID: &str = "gantrycd:resource-identity";

/// The state of three stacks, which every test includes. Each line is a resource instance with its
/// ARN and realm tag, so the realm `live` is used twice and `dev` once.
const REALMS: &str = indoc! {"
    #- r1/terraform.tfstate
    aws_s3_bucket.b arn=arn:aws:s3:::b1 realm=live
    #- r2/terraform.tfstate
    aws_s3_bucket.b arn=arn:aws:s3:::b2 realm=live
    #- r3/terraform.tfstate
    aws_s3_bucket.b arn=arn:aws:s3:::b3 realm=dev
"};

/// Returns the name and resulting line of each completion. `text` is the content of `a/main.tf`,
/// unless it names its own files.
fn completions_of(text: &str) -> Vec<(String, String)> {
    let file = if text.contains("#- ") {
        ""
    } else {
        "#- a/main.tf\n"
    };
    completions(&format!("{REALMS}{file}{text}"))
}

/// The names that are offered at the cursor.
#[track_caller]
fn offered_names(text: &str) -> Vec<String> {
    completions_of(text)
        .into_iter()
        .map(|(name, _)| name)
        .collect()
}

/// The line at the cursor after the user accepts the completion `name`.
#[track_caller]
fn line_after_accepting(text: &str, name: &str) -> String {
    let offered = completions_of(text);
    let mut chosen = offered.iter().filter(|completion| completion.0 == name);
    let (_, line) = chosen
        .next()
        .unwrap_or_else(|| panic!("{text}: {offered:#?}"));
    assert!(chosen.next().is_none(), "{name} is offered twice");
    line.clone()
}

/// A queue with these tags.
fn queue(tags: &str) -> String {
    formatdoc! {r#"
        resource "aws_sqs_queue" "q" {{
          tags = {tags}
        }}
    "#}
}

#[test]
fn realm_and_id_tag_keys_are_offered_unless_the_map_already_has_them() {
    // Each case is the value of a queue's `tags` argument.
    for tags in [
        "{ $0 }",
        "{$0}",
        "{\n    $0\n  }",
        "{ gan$0 }",
        r#"{ "gan$0" }"#,
        r#"{ "$0" = "x" }"#,
        "{\n    Name = \"x\"\n    gan$0\n  }",
        r#"{ Name = "x", gan$0 }"#,
        r#"{ gan$0, Name = "x" }"#,
        r#"{ gan$0 Name = "x" }"#,
        r#"{ gan$0 : "x" }"#,
        "merge(local.common, { gan$0 })",
        "merge({ gan$0 }, var.more)",
        "true ? { gan$0 } : {}",
        "tomap({ gan$0 })",
        "({ gan$0 })",
    ] {
        let text = queue(tags)
            + indoc! {r#"
                locals {
                  common = {}
                }
                variable "more" {
                  type = map(string)
                }
            "#};
        assert_eq!(offered_names(&text), [REALM, ID], "{text}");
    }
    // A tag that the map already contains isn't offered again.
    for key in [REALM, ID] {
        let other = if key == ID { REALM } else { ID };
        let text = queue(&format!("{{\n    \"{key}\" = \"x\"\n    $0\n  }}"));
        assert_eq!(offered_names(&text), [other]);
        let text = queue(&format!("{{\n    $0\n    \"{key}\" : \"x\"\n  }}"));
        assert_eq!(offered_names(&text), [other]);
    }
    // The key under the cursor doesn't count as already set.
    assert_eq!(
        offered_names(&queue(&format!(r#"{{ "{REALM}$0" = "x" }}"#))),
        [REALM]
    );
}

#[test]
fn completing_a_key_keeps_the_existing_quotes_separator_and_value() {
    let line = |tags: &str| line_after_accepting(&queue(tags), REALM);
    let key = "\"gantrycd:resource-identity-realm\"";
    assert_eq!(line("{ gan$0 }"), format!("  tags = {{ {key} =  }}"));
    assert_eq!(line("{ $0 }"), format!("  tags = {{ {key} =  }}"));
    assert_eq!(
        line(r#"{ gan$0 = "x" }"#),
        format!(r#"  tags = {{ {key} = "x" }}"#)
    );
    assert_eq!(
        line(r#"{ gan$0: "x" }"#),
        format!(r#"  tags = {{ {key}: "x" }}"#)
    );
    assert_eq!(line(r#"{ "gan$0" }"#), format!("  tags = {{ {key} }}"));
    assert_eq!(
        line(r#"{ "gan$0try" = 1 }"#),
        format!("  tags = {{ {key} = 1 }}")
    );
    // An unclosed quote is closed, even after a multi-byte character.
    assert_eq!(line("{ \"gan$0 }"), format!("  tags = {{ {key} =  }}"));
    assert_eq!(line("{\n    \"gan$0\n  }"), format!("    {key} = "));
    assert_eq!(
        line("{\n    é = 1, \"gan$0\n  }"),
        format!("    é = 1, {key} = ")
    );
}

#[test]
fn tag_keys_are_offered_in_any_map_that_flows_into_tags() {
    let tagged_queue = queue(r#"merge(local.common, { Name = "q" })"#);
    for text in [
        // The queue's tags include `local.common`, which these cases build in various ways.
        formatdoc! {"
            locals {{
              common = {{ gan$0 }}
            }}
            {tagged_queue}"},
        formatdoc! {"
            locals {{
              common = merge(local.more, {{}})
              more = {{
                gan$0
              }}
            }}
            {tagged_queue}"},
        formatdoc! {"
            locals {{
              all = {{ sqs = {{ gan$0 }} }}
              common = local.all.sqs
            }}
            {tagged_queue}"},
        formatdoc! {r#"
            variable "t" {{
              default = {{ gan$0 }}
            }}
            locals {{
              common = var.t
            }}
            {tagged_queue}"#},
        formatdoc! {"
            locals {{
              common = {{ for k, v in {{ gan$0 }} : k => v }}
            }}
            {tagged_queue}"},
        // Each instance has its own tags.
        indoc! {r#"
            locals {
              queues = {
                a = { tags = { gan$0 } }
              }
            }
            resource "aws_sqs_queue" "q" {
              for_each = local.queues
              tags = each.value.tags
            }
        "#}
        .to_owned(),
        // A provider's default tags.
        indoc! {r#"
            provider "aws" {
              default_tags {
                tags = { gan$0 }
              }
            }
        "#}
        .to_owned(),
        indoc! {r#"
            provider "aws" {
              default_tags {
                tags = local.t
              }
            }
            locals {
              t = { gan$0 }
            }
        "#}
        .to_owned(),
        // Tags that pass through a module's variable, a module's output or a variable file.
        indoc! {r#"
            module "m" {
              source = "../m"
              tags = { gan$0 }
            }
            #- m/main.tf
            variable "tags" {}
            resource "aws_sqs_queue" "q" {
              tags = var.tags
            }
        "#}
        .to_owned(),
        indoc! {r#"
            module "m" {
              source = "../m"
            }
            resource "aws_sqs_queue" "q" {
              tags = module.m.tags
            }
            #- m/main.tf
            output "tags" {
              value = { gan$0 }
            }
        "#}
        .to_owned(),
        indoc! {r#"
            variable "tags" {}
            resource "aws_sqs_queue" "q" {
              tags = var.tags
            }
            #- a/terraform.tfvars
            tags = { gan$0 }
        "#}
        .to_owned(),
        indoc! {r#"
            variable "tags" {}
            resource "aws_sqs_queue" "q" {
              tags = var.tags
            }
            #- a/x.auto.tfvars
            tags = {
              "gan$0"#}
        .to_owned(),
    ] {
        let text = format!("#- a/main.tf\n{text}");
        assert_eq!(offered_names(&text), [REALM, ID], "{text}");
    }
}

#[test]
fn tag_keys_are_not_offered_where_they_would_have_no_effect() {
    for text in [
        // The cursor isn't in a map.
        "$0",
        "gan$0",
        indoc! {"
            locals {
              gan$0
            }
        "},
        // No resource uses these maps as tags.
        indoc! {"
            locals {
              common = { gan$0 }
            }
        "},
        indoc! {r#"
            locals {
              common = { other = { gan$0 } }
            }
            resource "aws_sqs_queue" "q" {
              tags = local.common
            }
        "#},
        indoc! {r#"
            locals {
              common = { gan$0 }
            }
            resource "aws_sqs_queue" "q" {
              tags = { Name = local.common.Name }
            }
        "#},
        // These types have no tags, define them as blocks, or use `tags` to select other objects.
        indoc! {r#"
            resource "aws_kms_alias" "k" {
              tags = { gan$0 }
            }
        "#},
        indoc! {r#"
            resource "aws_autoscaling_group" "g" {
              tags = { gan$0 }
            }
        "#},
        indoc! {r#"
            resource "aws_inspector_resource_group" "g" {
              tags = { gan$0 }
            }
        "#},
        // We have no rules for these types and providers, including a third party's `aws`.
        indoc! {r#"
            resource "aws_unheard_of" "g" {
              tags = { gan$0 }
            }
        "#},
        indoc! {r#"
            resource "oracle_storage_bucket" "g" {
              labels = { gan$0 }
            }
        "#},
        indoc! {r#"
            resource "azuread_storage_account" "g" {
              tags = { gan$0 }
            }
        "#},
        indoc! {r#"
            terraform {
              required_providers {
                aws = { source = "acme/aws" }
              }
            }
            resource "aws_sqs_queue" "q" {
              tags = { gan$0 }
            }
        "#},
        indoc! {r#"
            provider "oracle" {
              default_tags {
                tags = { gan$0 }
              }
            }
        "#},
        // A data source's tags are a filter.
        indoc! {r#"
            data "aws_vpc" "v" {
              tags = { gan$0 }
            }
        "#},
        // The cursor isn't in a `tags` map.
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              redrive = { gan$0 }
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = gan$0
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = [gan$0]
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags {
                gan$0
              }
            }
        "#},
        // The cursor is in another tag's value or key, in a computed key, or in front of a key.
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = { Name = gan$0 }
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = { Name = "gan$0" }
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = { Na$0 }
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = { (gan$0) = 1 }
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = { $0"x" = 1 }
            }
        "#},
        // The condition would filter the tag out.
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = { for k, v in { gan$0 } : k => v if k == "x" }
            }
        "#},
        // The cursor is in a comment.
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = { # gantrycd:$0
              }
            }
        "#},
        // The data source's tags are unknown, and might override this one.
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = merge({ gan$0 }, data.x.y.tags)
            }
        "#},
        // The variable's type has no such attribute, so Terraform would drop the tag.
        indoc! {r#"
            variable "t" {
              type = object({ Name = string })
              default = { gan$0 }
            }
            resource "aws_sqs_queue" "q" {
              tags = var.t
            }
        "#},
        // A variable file that Terraform doesn't load automatically, and a downloaded module.
        indoc! {r#"
            #- a/main.tf
            variable "tags" {}
            resource "aws_sqs_queue" "q" {
              tags = var.tags
            }
            #- a/x.tfvars
            tags = { gan$0 }
        "#},
        indoc! {r#"
            #- a/main.tf
            module "m" {
              source = "acme/m/aws"
            }
            #- a/.terraform/modules/modules.json
            {"Modules": [{"Key": "m", "Source": "registry.terraform.io/acme/m/aws", "Dir": ".terraform/modules/m"}]}
            #- a/.terraform/modules/m/main.tf
            resource "aws_sqs_queue" "q" {
              tags = { gan$0 }
            }
        "#},
    ] {
        assert_eq!(offered_names(text), [""; 0], "{text}");
    }
}

#[test]
fn realm_tag_value_is_completed_with_existing_realms_most_used_first() {
    let with_realm = |value: &str| queue(&format!(r#"{{ "{REALM}" = {value} }}"#));
    for value in ["\"$0\"", "\"li$0\"", "\"$0", "\"de$0v\"", "$0"] {
        assert_eq!(
            offered_names(&with_realm(value)),
            ["live", "dev"],
            "{value}"
        );
    }
    assert_eq!(
        offered_names(&queue(&format!(r#"{{ "{REALM}": "$0" }}"#))),
        ["live", "dev"]
    );
    assert_eq!(
        line_after_accepting(&with_realm("\"li$0\""), "live"),
        format!(r#"  tags = {{ "{REALM}" = "live" }}"#)
    );
    assert_eq!(
        line_after_accepting(&with_realm("\"li$0x\""), "live"),
        format!(r#"  tags = {{ "{REALM}" = "live" }}"#)
    );
    assert_eq!(
        line_after_accepting(&with_realm("\"li$0"), "live"),
        format!(r#"  tags = {{ "{REALM}" = "live" }}"#)
    );
    assert_eq!(
        line_after_accepting(&with_realm("$0"), "live"),
        format!(r#"  tags = {{ "{REALM}" = "live" }}"#)
    );
    // An unquoted word is the start of a reference, not a realm.
    assert_eq!(offered_names(&with_realm("li$0")), [""; 0]);
    assert_eq!(offered_names(&with_realm("local.li$0")), [""; 0]);
    assert_eq!(offered_names(&with_realm("\"${li$0}\"")), [""; 0]);
    // Realms aren't offered for other tags, or in maps that are never used as tags.
    assert_eq!(offered_names(&queue(r#"{ "Name" = "$0" }"#)), [""; 0]);
    assert_eq!(
        offered_names(&formatdoc! {r#"
            locals {{
              x = {{ "{REALM}" = "$0" }}
            }}
        "#}),
        [""; 0]
    );
    // Once the queue is in the state, its own realm tag counts as a use of that realm.
    let instance = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
    let applied = |value: &str| {
        let text = with_realm(value);
        formatdoc! {"
            #- a/terraform.tfstate
            {instance}
            #- a/main.tf
            {text}"}
    };
    // The half-typed `deve` isn't offered, because no other stack uses it.
    assert_eq!(offered_names(&applied("\"deve$0\"")), ["live", "dev"]);
    // `dev` now has two uses, so it no longer ranks behind `live`.
    assert_eq!(offered_names(&applied("\"dev$0\"")), ["dev", "live"]);
}

#[test]
fn id_tag_value_is_completed_with_null_to_opt_out_of_duplicate_checks() {
    // Setting the ID tag to `"null"` excludes a resource from duplicate and dependency detection.
    let id = |value: &str| format!(r#"{{ "{ID}" = {value} }}"#);
    for value in ["\"$0\"", "\"nu$0", "$0", "nu$0"] {
        let tags = id(value);
        assert_eq!(offered_names(&queue(&tags)), ["null"], "{value}");
        let line = line_after_accepting(&queue(&tags), "null");
        assert_eq!(
            line,
            format!(r#"  tags = {{ "{ID}" = "null" }}"#),
            "{value}"
        );
    }
    // Tag values are completed in `default_tags` too.
    let default_tags = |tags: &str| {
        formatdoc! {r#"
            provider "aws" {{
              default_tags {{
                tags = {tags}
              }}
            }}
        "#}
    };
    assert_eq!(offered_names(&default_tags(&id("\"$0\""))), ["null"]);
    assert_eq!(
        offered_names(&default_tags(&format!(r#"{{ "{REALM}" = "$0" }}"#))),
        ["live", "dev"]
    );
}

#[test]
fn every_prefix_of_a_tag_is_completed_even_with_unclosed_quotes_and_brackets() {
    // The incomplete code before and after the cursor.
    let before = [
        "resource \"aws_sqs_queue\" \"q\" {\n  name = \"q\"\n  tags = { ",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = {\n    Name = \"x\"\n    ",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = merge(local.c, {\n    ",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = local.t\n}\nlocals {\n  t = {\n    ",
        "provider \"aws\" {\n  default_tags {\n    tags = { ",
    ];
    let after = [
        "",
        "\n",
        "\n}\n",
        " }\n}\n",
        "\n  }\n}\n",
        indoc! {r#"


            resource "aws_s3_bucket" "other" {
              bucket = "b"
            }
        "#},
        "\n    Other = \"y\"\n  }\n}\n",
    ];
    for before in before {
        // Cycle through the endings instead of trying every combination.
        let mut after = after.iter().cycle();
        for quote in ["", "\""] {
            // An unquoted key can't continue past the colon.
            let longest = if quote.is_empty() { "gantrycd" } else { REALM };
            for length in 0..=longest.len() {
                let after = after.next().unwrap();
                let text = format!("{before}{quote}{}$0{after}", &REALM[..length]);
                let offered = offered_names(&text);
                assert!(
                    offered.iter().any(|label| label == REALM),
                    "{text}: {offered:?}"
                );
                // The ID tag's key is a prefix of the realm tag's, so both are offered until the
                // typed text is longer than the ID tag's key.
                let count = if length > ID.len() { 1 } else { 2 };
                assert_eq!(offered.len(), count, "{text}");
            }
        }
        // With the key complete, type the value `live` one letter at a time.
        for (value, after) in ["", "l", "li", "liv"].iter().zip(after) {
            let text = format!("{before}\"{REALM}\" = \"{value}$0{after}");
            assert_eq!(offered_names(&text), ["live", "dev"], "{text}");
        }
    }
}
