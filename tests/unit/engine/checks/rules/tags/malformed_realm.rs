//! Tests for `malformed-realm`: where an invalid realm is reported, and which replacement the quick
//! fix suggests. A *realm* is a tag that tells apart objects with the same ID, for example in
//! separate emulators. It consists of 1 to 64 ASCII letters, digits, dots, underscores or hyphens,
//! so `a/b` is invalid.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `check_action` applies the quick fix at the cursor `$0` whose title contains the given text, and
//! compares the resulting file. A state lists one resource per line, as its address and attributes,
//! where `realm=` sets the realm in `tags` and `all-realm=` in `tags_all`.

mod literals;
mod templates;

use gantrycd_support::fixture::{Fixture, actions, check, check_action, check_with_syntax_errors};
use indoc::{formatdoc, indoc};

#[test]
fn fix_replaces_an_invalid_realm_with_a_similar_valid_one() {
    // CRLF line endings, non-ASCII text and a byte order mark mustn't shift the edit.
    let text = |realm: &str| {
        formatdoc! {r#"
            resource "aws_sqs_queue" "é" {{
              tags = {{ "gantrycd:resource-identity-realm" = "{realm}" }}
            }}
        "#}
        .replace('\n', "\r\n")
    };
    // The cursor can be anywhere in the value.
    for (before, after) in [
        ("two$0 words", "two-words"),
        ("$0localstack/bob", "localstack-bob"),
        ("émile$0", "emile"),
        // An empty realm is replaced by one derived from the stack's path.
        ("$0", "live-eu"),
    ] {
        check_action(
            &format!("#- live/eu/main.tf\n\u{feff}{}", text(before)),
            "Change the realm",
            &format!("\u{feff}{}", text(after)),
        );
    }
    check_action(
        indoc! {r#"
            #- main.tf.json
            {"resource": {"aws_sqs_queue": {"q": {"tags": {"gantrycd:resource-identity-realm": "a$0/b"}}}}}
        "#},
        "Change the realm",
        indoc! {r#"
            {"resource": {"aws_sqs_queue": {"q": {"tags": {"gantrycd:resource-identity-realm": "a-b"}}}}}
        "#},
    );
}

#[test]
fn fix_suggests_a_similar_realm_that_is_already_in_use_first() {
    let offered = actions(indoc! {r#"
        #- a/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q realm=local.bob
        #- b/main.tf
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "local/$0bob" }
        }
    "#});
    assert_eq!(
        offered,
        [
            r#"Change the realm to "local.bob""#,
            r#"Change the realm to "local-bob""#
        ]
    );
}

#[test]
fn no_fix_if_there_is_no_similar_valid_realm() {
    for realm in [
        // Too long, even with the slash replaced.
        r#""${format("%070d", 1)}$0/b""#,
        // Empty, but computed.
        r#"lower("$0")"#,
        // No character has an ASCII equivalent.
        "\"日本$0\"",
    ] {
        let offered = actions(&formatdoc! {r#"
            #- main.tf
            resource "aws_sqs_queue" "q" {{
              tags = {{ "gantrycd:resource-identity-realm" = {realm} }}
            }}
        "#});
        assert_eq!(offered, [""; 0], "{realm}");
    }
}

#[test]
fn invalid_realm_in_resource_tags_is_reported_with_the_reason() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_sqs_queue" "q" {
          tags = {
            Name                               = "q"
            "gantrycd:resource-identity-realm" = "two words"
                                                  ^^^^^^^^^ malformed-realm: The realm "two words" is malformed: it contains a space. Note: resources with this realm have no identity, so they aren't checked for duplicates.
          }
        }
        resource "aws_sqs_queue" "empty" {
          tags = { "gantrycd:resource-identity-realm" = "" }
                                                        ^^ malformed-realm: it is empty
        }
        resource "aws_sqs_queue" "long" {
          tags = { "gantrycd:resource-identity-realm" = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" }
                                                         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-realm: it is longer than 64 characters
        }
        resource "aws_sqs_queue" "accent" {
          tags = { "é" = "é", "gantrycd:resource-identity-realm" = "émile" }
                                                                    ^^^^^ malformed-realm: it contains the character `é`
        }
        resource "aws_sqs_queue" "good" {
          tags = { "gantrycd:resource-identity-realm" = "null" }
        }
        resource "aws_sqs_queue" "unknown" {
          tags = { "gantrycd:resource-identity-realm" = var.realm }
        }
        resource "aws_sqs_queue" "dropped" {
          tags = { "gantrycd:resource-identity-realm" = null }
                                                        ^^^^ bare-null
        }
    "#});
}

#[test]
fn invalid_realm_in_default_tags_lists_the_affected_resources() {
    let text = indoc! {r#"
        #- a/main.tf
        provider "aws" {
          default_tags {
            tags = {
              "gantrycd:resource-identity-realm" = "a/b"
                                                    ^^^ malformed-realm: The realm "a/b" is malformed: it contains the character `/`.
            }
          }
        }
        provider "aws" {
          alias = "west"
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "west" }
          }
        }
        resource "aws_sqs_queue" "q" {}
        resource "aws_sqs_queue" "own" {
          tags = { "gantrycd:resource-identity-realm" = "mine" }
        }
        #- a/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q all-realm=a/b
        aws_sqs_queue.own arn=arn:aws:sqs:eu-west-1:111122223333:o realm=mine
    "#};
    check(text);
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    let related: Vec<_> = findings[0]
        .text
        .related
        .iter()
        .map(|it| &*it.message)
        .collect();
    assert_eq!(related, ["`aws_sqs_queue.q` in stack `a` has this tag"]);
}

#[test]
fn invalid_realm_is_not_reported_if_the_tag_has_no_effect() {
    // Besides the cases in the root stack, `fork` uses an unsupported fork of the AWS provider,
    // `optout` opts out in its default tags, and `override` corrects the realm in an override file.
    check(indoc! {r#"
        #- main.tf
        # gantrycd:resource-identity: ignore=true
        resource "aws_sqs_queue" "ignored" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
        # An identity tag of "null" or "" opts out of duplicate detection.
        resource "aws_sqs_queue" "opted_out" {
          tags = {
            "gantrycd:resource-identity"       = "null"
            "gantrycd:resource-identity-realm" = "a/b"
          }
        }
        resource "oracle_storage_bucket" "unsupported" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
        }
        # A data source's tags are only filters.
        data "aws_vpc" "filter" {
          provider = aws.other
          tags     = { Name = "x" }
        }
        data "aws_vpc" "wanted" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
        #- fork/main.tf
        terraform {
          required_providers {
            aws = { source = "acme/aws" }
          }
        }
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "a/b" }
                     ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
          }
        }
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
        }
        #- optout/main.tf
        provider "aws" {
          default_tags {
            tags = {
              "gantrycd:resource-identity"       = ""
              "gantrycd:resource-identity-realm" = "a/b"
            }
          }
        }
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
        #- override/main.tf
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "a/b" }
          }
        }
        #- override/main_override.tf
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "ab" }
        }
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "ab" }
          }
        }
    "#});
}

#[test]
fn realm_in_a_shared_module_is_reported_once() {
    check(indoc! {r#"
        #- a/main.tf
        module "q" {
          source = "../q"
        }
        #- b/main.tf
        module "q" {
          source = "../q"
        }
        #- q/main.tf
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
                                                         ^^^ malformed-realm
        }
    "#});
}

#[test]
fn realm_in_a_local_is_reported_once_and_lists_the_affected_resources() {
    let text = indoc! {r#"
        #- a/main.tf
        module "m" {
          source = "../m"
        }
        #- b/main.tf
        module "m" {
          source = "../m"
        }
        #- m/main.tf
        locals {
          common = {
            Team                               = "x"
            "gantrycd:resource-identity-realm" = "a/b"
                                                  ^^^ malformed-realm: The realm "a/b" is malformed: it contains the character `/`.
          }
          tags = merge(local.common, { Name = "q" })
        }
        resource "aws_sqs_queue" "q" {
          count = 2
          tags  = local.tags
        }
        resource "aws_sns_topic" "t" {
          tags = merge({ "gantrycd:resource-identity-realm" = "over" }, local.tags)
        }
        resource "aws_sqs_queue" "own" {
          tags = merge(local.tags, { "gantrycd:resource-identity-realm" = "ab" })
        }
        resource "aws_sqs_queue" "unknown" {
          tags = merge(local.tags, var.tags)
        }
        variable "tags" {
          type = map(string)
        }
    "#};
    check(text);
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    let related: Vec<_> = findings[0]
        .text
        .related
        .iter()
        .map(|it| &*it.message)
        .collect();
    // `own` overrides the realm, and `unknown` may do so. Each block is listed for one stack only.
    assert_eq!(
        related,
        [
            "`aws_sns_topic.t` in stack `a` has this tag",
            "`aws_sqs_queue.q` in stack `a` has this tag"
        ]
    );
}

#[test]
fn finding_lists_at_most_20_affected_resources() {
    let queues: String = (0..40)
        .map(|index| {
            formatdoc! {r#"
                resource "aws_sqs_queue" "q{index:02}" {{
                  tags = local.tags
                }}
            "#}
        })
        .collect();
    let stack = |name: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            module "m" {{
              source = "../m"
            }}
        "#}
    };
    let a = stack("a");
    let b = stack("b");
    let c = stack("c");
    let text = formatdoc! {r#"
        {a}{b}{c}
        #- m/main.tf
        locals {{
          tags = {{ "gantrycd:resource-identity-realm" = "a/b" }}
        }}
        {queues}"#};
    let findings = gantrycd_checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    let [finding] = &findings[..] else {
        panic!("{findings:#?}");
    };
    // Only 20 of the 40 queues are listed, and the last entry mentions the rest.
    assert_eq!(finding.text.related.len(), 20);
    assert_eq!(
        finding.text.related[19].message,
        "`aws_sqs_queue.q19` in stack `a` has this tag, and 20 more"
    );
}

#[test]
fn realm_passed_to_a_module_is_reported_at_the_call() {
    check(indoc! {r#"
        #- a/main.tf
        module "m" {
          source = "../m"
          realm  = "a/b"
                    ^^^ malformed-realm: The realm "a/b" is malformed
        }
        module "good" {
          source = "../m"
        }
        #- m/main.tf
        variable "realm" {
          default = "fine"
        }
        resource "aws_sqs_queue" "q" {
          tags = {
            "gantrycd:resource-identity-realm" = var.realm
          }
        }
    "#});
}

#[test]
fn realm_from_a_variable_is_reported_in_the_file_that_takes_precedence() {
    let main = indoc! {r#"
        #- a/main.tf
        variable "realm" {
          default = "default/ed"
        }
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = var.realm }
          }
        }
    "#};
    check(&formatdoc! {r#"
        {main}
        #- a/terraform.tfvars
        realm = "a/b"
                 ^^^ malformed-realm
    "#});
    // Later files override earlier ones.
    check(&formatdoc! {r#"
        {main}
        #- a/terraform.tfvars
        realm = "a/b"
        #- a/z.auto.tfvars.json
        {{"realm": "c/d"}}
                   ^^^ malformed-realm
        #- a/y.auto.tfvars
        realm = "e/f"
    "#});
    // The value is unknown, because `-var-file` may or may not select `prod.tfvars`.
    check(&formatdoc! {r#"
        {main}
        #- a/terraform.tfvars
        realm = "a/b"
        #- a/env/prod.tfvars
        realm = "g/h"
    "#});
    // `gantrycd.hcl` overrides variable files, and its `stack` blocks override its top level.
    check(&formatdoc! {r#"
        {main}
        #- a/terraform.tfvars
        realm = "a/b"
        #- gantrycd.hcl
        variables = {{ realm = "c/d" }}
                               ^^^ malformed-realm
    "#});
    check(&formatdoc! {r#"
        {main}
        #- gantrycd.hcl
        variables = {{ realm = "c/d" }}
        stack "a" {{
          variables = {{ realm = "e/f" }}
                                 ^^^ malformed-realm
        }}
        stack "b" {{
          variables = {{ realm = "g/h" }}
        }}
        #- b/main.tf
    "#});
    // If nothing overrides the default, the finding is shown there, so add a mark below it.
    check(&main.replace(
        "\"default/ed\"",
        "\"default/ed\"\n             ^^^^^^^^^^ malformed-realm",
    ));
}

#[test]
fn unsaved_edits_to_tfvars_and_settings_files_are_checked() {
    let fixture = Fixture::new(indoc! {r#"
        #- a/main.tf
        variable "realm" {}
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = var.realm }
          }
        }
        #- a/terraform.tfvars
        realm = "fine"
    "#});
    let mut workspace = fixture.workspace();
    let mut analyzer = gantrycd_analysis::Analyzer::default();
    let mut files_with_findings = |workspace: &mut gantrycd_inputs::project::Workspace| {
        let (snapshot, _) = analyzer.update(workspace);
        let findings = gantrycd_checks::run(&snapshot, &Default::default());
        let paths = findings
            .iter()
            .map(|it| snapshot.relative(&it.location.path));
        paths.collect::<Vec<_>>()
    };
    assert!(files_with_findings(&mut workspace).is_empty());
    for (name, text) in [
        ("a/terraform.tfvars", "realm = \"a/b\"\n"),
        ("gantrycd.hcl", "variables = { realm = \"a/b\" }\n"),
    ] {
        let path = fixture.path(name);
        assert!(workspace.open_document(&path, gantrycd_base::text::Source::new(text)));
        assert_eq!(files_with_findings(&mut workspace), [Box::from(name)]);
        workspace.close_document(&path);
        assert!(files_with_findings(&mut workspace).is_empty(), "{name}");
    }
}

#[test]
fn computed_realm_is_reported_at_the_expression() {
    check(indoc! {r#"
        #- main.tf
        variable "who" {
          default = "al ice"
        }
        resource "aws_sqs_queue" "q" {
          tags = {
            "gantrycd:resource-identity-realm" = "localstack-${var.who}"
                                                 ^^^^^^^^^^^^^^^^^^^^^^^ malformed-realm: The realm evaluates to "localstack-al ice", which is malformed: it contains a space.
          }
        }
        resource "aws_sqs_queue" "each" {
          for_each = toset(["x", "y z"])
                                  ^^^ malformed-realm: "y z"
          tags = {
            "gantrycd:resource-identity-realm" = each.key
          }
        }
    "#});
}

#[test]
fn invalid_realm_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {
          "provider": {
            "aws": [{
              "default_tags": {
                "tags": { "gantrycd:resource-identity-realm": "a/b" }
                                                               ^^^ malformed-realm
              }
            }, {
              "alias": "west",
              "default_tags": [{ "tags": { "gantrycd:resource-identity-realm": "west" } }]
            }]
          },
          "resource": {
            "aws_sqs_queue": {
              "q": {
                "//": "a comment",
                "tags": { "gantrycd:resource-identity-realm": "${local.realm}" }
              }
            }
          },
          "locals": { "realm": "c/d" }
                                ^^^ malformed-realm
        }
    "#});
}

#[test]
fn realm_is_reported_in_the_override_file_instead_of_the_overridden_one() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
        provider "aws" {
          region = "eu-west-1"
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "good" }
          }
        }
        #- main_override.tf
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "c/d" }
                                                         ^^^ malformed-realm
        }
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "e/f" }
                                                           ^^^ malformed-realm
          }
        }
    "#});
}

/// The Terragrunt unit's source is unknown, so it may be `modules/dns`, and Terragrunt may set the
/// variable. `whole` has its own backend, so it's a stack and its default applies.
#[test]
fn variable_default_is_not_checked_in_a_module_that_terragrunt_may_use() {
    check(indoc! {r#"
        #- live/dns/terragrunt.hcl
        terraform {
          source = get_env("SOURCE")
        }
        #- modules/dns/main.tf
        variable "realm" {
          default = "a/b"
        }
        resource "aws_route53_zone" "z" {
          tags = { "gantrycd:resource-identity-realm" = var.realm }
        }
        #- whole/main.tf
        terraform {
          backend "gcs" { bucket = "states" }
        }
        variable "realm" {
          default = "a/b"
                     ^^^ malformed-realm
        }
        resource "aws_route53_zone" "z" {
          tags = { "gantrycd:resource-identity-realm" = var.realm }
        }
    "#});
}

#[test]
fn realm_inside_a_json_template_is_underlined_exactly() {
    check(indoc! {r#"
        #- main.tf.json
        {
          "resource": { "aws_sqs_queue": { "q": {
            "tags": { "gantrycd:resource-identity-realm": "${\u0022a/b\u0022}" }
                                                                   ^^^ malformed-realm
          }, "r": {
            "tags": { "gantrycd:resource-identity-realm": "${join(\"/\", [\"c\", \"d\"])}" }
                                                             ^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-realm: evaluates to "c/d"
          }, "typed": {
            "tags": { "gantrycd:resource-identity-realm": "${var.realm}" }
          } } },
          "variable": { "realm": { "type": "string", "default": "${x}" } }
                                                                 ^^^^ malformed-realm: contains the character `$`
        }
    "#});
}

#[test]
fn syntax_error_in_another_block_does_not_hide_the_finding() {
    check_with_syntax_errors(indoc! {r#"
        #- main.tf
        resource "aws_sqs_queue" "broken" {
          name = "unclosed
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
                                                         ^^^ malformed-realm
        }
    "#});
}

#[test]
fn realm_is_underlined_exactly_despite_crlf_and_a_byte_order_mark() {
    let file = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "ü" }
                                                         ^ malformed-realm
        }
    "#}
    .replace('\n', "\r\n");
    check(&format!("#- main.tf\n\u{feff}{file}"));
}

/// Each broken file may have been meant to override the invalid realm. `check_with_syntax_errors`
/// ignores the findings about the broken file itself.
#[test]
fn invalid_realm_is_not_reported_if_it_is_ephemeral_or_a_broken_file_may_override_it() {
    let main = indoc! {r#"
        #- main.tf
        variable "realm" {
          default = "a/b"
        }
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = var.realm }
        }
    "#};
    let resource = indoc! {r#"
        #- main.tf
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
    "#};
    for file in [
        // These settings have an unclosed string, a missing value, or `variables` as a block
        // instead of an argument.
        "#- gantrycd.hcl\nvariables = { realm = \"ok }\n",
        indoc! {r#"
            #- gantrycd.hcl
            variables {
              realm = "ok"
            }
        "#},
        "#- gantrycd.hcl\nvariables = \n",
        indoc! {r#"
            #- gantrycd.hcl
            stack "." {
              variables = { realm = "ok }
            }
        "#},
        indoc! {r#"
            #- gantrycd.hcl
            stack "." {
              variables {
                realm = "ok"
              }
            }
        "#},
        // The file is UTF-16 without a byte order mark, so it can't be parsed.
        "#- gantrycd.hcl\nv\0a\0r\0\n",
        // These variable files have an unclosed string or a missing value.
        "#- terraform.tfvars\nrealm = \"ok\n",
        indoc! {r#"
            #- terraform.tfvars
            realm = "c/d"
            #- z.auto.tfvars
            realm
        "#},
    ] {
        check_with_syntax_errors(&format!("{main}{file}"));
    }
    // The label in the override file lacks its closing quote.
    check_with_syntax_errors(&formatdoc! {r#"
        {resource}
        #- main_override.tf
        resource "aws_sqs_queue" "q {{
          tags = {{}}
        }}
    "#});
    // Without any broken file, the default isn't checked either if the variable is `ephemeral`.
    check_with_syntax_errors(&main.replace("default", "ephemeral = true\n  default"));
}

/// No finding is expected, because its message would quote the sensitive value.
#[test]
fn realm_from_a_sensitive_for_each_key_is_not_revealed() {
    let each = |set: &str| {
        formatdoc! {r#"
            #- main.tf
            variable "s" {{
              sensitive = true
              default = ["a/b"]
            }}
            resource "aws_sqs_queue" "q" {{
              for_each = {set}
              tags = {{ "gantrycd:resource-identity-realm" = each.key }}
            }}
        "#}
    };
    check(&each("toset(var.s)"));
    check(&each("toset([for it in var.s : it])"));
    check(&each("{ for it in var.s : it => 1 }"));
}

#[test]
fn variable_default_is_not_checked_if_a_tfvars_file_is_unreadable() {
    let text = indoc! {r#"
        #- main.tf
        variable "realm" {
          default = "a/b"
        }
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = var.realm }
        }
        #- terraform.tfvars
    "#};
    let fixture = Fixture::new(text);
    let codes = || {
        let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
        Vec::from_iter(findings.iter().map(|it| it.code))
    };
    assert_eq!(codes(), ["malformed-realm"]);
    // The file is UTF-16 without a byte order mark, so it can't be parsed.
    std::fs::write(fixture.path("terraform.tfvars"), b"\xff\xfer\0e\0").unwrap();
    assert_eq!(codes(), ["unreadable-file"]);
}

/// The last argument of `merge` wins. `realms[2]` isn't reported, because one of its resources
/// merges the unknown `var.tags` last, and the other opts out of duplicate detection.
#[test]
fn unknown_tags_hide_the_finding_only_if_they_may_override_the_realm() {
    check(indoc! {r#"
        #- main.tf
        variable "tags" {}
        locals {
          realms = ["a b", "c d", "e f"]
                     ^^^ malformed-realm: it contains a space. Note: gantrycd rejects this value as a realm.
                            ^^^ malformed-realm: it contains a space. Note: gantrycd rejects this value as a realm.
        }
        provider "aws" {
          default_tags {
            tags = merge(var.tags, { "gantrycd:resource-identity-realm" = local.realms[0] })
          }
        }
        resource "aws_sqs_queue" "last" {
          tags = merge(var.tags, { "gantrycd:resource-identity-realm" = local.realms[1] })
        }
        resource "aws_sqs_queue" "first" {
          tags = merge({ "gantrycd:resource-identity-realm" = local.realms[2] }, var.tags)
        }
        resource "aws_sqs_queue" "opted_out" {
          tags = merge(var.tags, {
            "gantrycd:resource-identity"       = "null"
            "gantrycd:resource-identity-realm" = local.realms[2]
          })
        }
    "#});
}

/// Unlike a variable's default, a local can't be overridden by Terragrunt. The realm of `acme_zone`
/// isn't checked, because its provider is unsupported.
#[test]
fn literal_realm_is_reported_even_if_the_terragrunt_source_is_unknown() {
    check(indoc! {r#"
        #- modules/dns/terragrunt.hcl
        terraform { source = get_env("SOURCE") }
        #- modules/dns/main.tf
        locals {
          own     = "a/b"
                     ^^^ malformed-realm: gantrycd rejects this value as a realm.
          default = "c/d"
                     ^^^ malformed-realm
        }
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = local.default }
          }
        }
        resource "aws_route53_zone" "z" {
          tags = { "gantrycd:resource-identity-realm" = local.own }
        }
        resource "acme_zone" "unsupported" {
          tags = { "gantrycd:resource-identity-realm" = "e/f" }
        }
    "#});
}

#[test]
fn message_counts_the_affected_resources_if_there_are_several() {
    // Returns the notes after the first, which is always present. `stacks` are the callers of
    // module `m`: either two stacks, or none, in which case `m` is a stack itself.
    let extra_notes = |stacks: &str, count: usize| {
        let fixture = Fixture::new(&formatdoc! {r#"
            {stacks}
            #- m/main.tf
            resource "aws_sqs_queue" "q" {{
              count = {count}
              tags = {{ "gantrycd:resource-identity-realm" = "a/b" }}
            }}
        "#});
        let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
        String::from_iter(findings[0].text.notes().skip(1))
    };
    assert_eq!(
        extra_notes(gantrycd_support::fixture::TWO_STACKS, 3),
        "this affects 6 resources in 2 stacks"
    );
    assert_eq!(extra_notes("", 2), "this affects 2 resources in 1 stack");
    assert_eq!(extra_notes("", 1), "");
}
