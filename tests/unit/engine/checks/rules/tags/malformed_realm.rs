//! Tests for the `malformed-realm` check: where an invalid realm is reported, and which replacement
//! the quick fix suggests.

mod literals;
mod templates;

use gantrycd_support::fixture::{Fixture, actions, check, check_action, check_with_syntax_errors};
use indoc::{formatdoc, indoc};

#[test]
fn fix_writes_a_similar_realm() {
    let text = |realm: &str| {
        format!(
            "resource \"aws_sqs_queue\" \"é\" {{\r\n  tags = {{ \
             \"gantrycd:resource-identity-realm\" = \"{realm}\" }}\r\n}}\r\n"
        )
    };
    for (before, after) in [
        ("two$0 words", "two-words"),
        ("$0localstack/bob", "localstack-bob"),
        ("émile$0", "emile"),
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
        "{\"resource\": {\"aws_sqs_queue\": {\"q\": {\"tags\": \
         {\"gantrycd:resource-identity-realm\": \"a-b\"}}}}}\n",
    );
}

#[test]
fn a_realm_in_use_comes_first() {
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
fn no_fix_if_no_valid_realm_is_near() {
    for realm in [
        r#""${format("%070d", 1)}$0/b""#,
        r#"lower("$0")"#,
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
fn in_own_tags() {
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
fn in_default_tags_with_the_affected_resource() {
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
fn silent_if_gantrycd_does_not_read_it() {
    check(indoc! {r#"
        #- main.tf
        # gantrycd:resource-identity: ignore=true
        resource "aws_sqs_queue" "ignored" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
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
fn a_module_that_two_stacks_use_has_one_finding() {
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
fn in_a_local_that_reaches_many_resources_of_several_stacks() {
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
    assert_eq!(
        related,
        [
            "`aws_sns_topic.t` in stack `a` has this tag",
            "`aws_sqs_queue.q` in stack `a` has this tag"
        ]
    );
}

#[test]
fn related_locations_are_limited() {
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
    let text = formatdoc! {r#"
        {}{}{}#- m/main.tf
        locals {{
          tags = {{ "gantrycd:resource-identity-realm" = "a/b" }}
        }}
        {queues}"#, stack("a"),
    stack("b"),
    stack("c")};
    let findings = gantrycd_checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    let [finding] = &findings[..] else {
        panic!("{findings:#?}");
    };
    assert_eq!(finding.text.related.len(), 20);
    assert_eq!(
        finding.text.related[19].message,
        "`aws_sqs_queue.q19` in stack `a` has this tag, and 20 more"
    );
}

#[test]
fn variable_is_reported_at_the_caller() {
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
fn in_files_that_give_variables_their_values() {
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
        {main}#- a/terraform.tfvars
        realm = "a/b"
                 ^^^ malformed-realm
    "#});
    // Later files override earlier ones.
    check(&formatdoc! {r#"
        {main}#- a/terraform.tfvars
        realm = "a/b"
        #- a/z.auto.tfvars.json
        {{"realm": "c/d"}}
                   ^^^ malformed-realm
        #- a/y.auto.tfvars
        realm = "e/f"
    "#});
    // It is unknown which file `-var-file` names.
    check(&formatdoc! {r#"
        {main}#- a/terraform.tfvars
        realm = "a/b"
        #- a/env/prod.tfvars
        realm = "g/h"
    "#});
    // gantrycd.hcl overrides these files, and its `stack` blocks override its other variables.
    check(&formatdoc! {r#"
        {main}#- a/terraform.tfvars
        realm = "a/b"
        #- gantrycd.hcl
        variables = {{ realm = "c/d" }}
                               ^^^ malformed-realm
    "#});
    check(&formatdoc! {r#"
        {main}#- gantrycd.hcl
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
    check(&main.replace(
        "\"default/ed\"",
        "\"default/ed\"\n             ^^^^^^^^^^ malformed-realm",
    ));
}

#[test]
fn unsaved_text_of_these_files_counts() {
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
    let mut paths = |workspace: &mut gantrycd_inputs::project::Workspace| {
        let (snapshot, _) = analyzer.update(workspace);
        let findings = gantrycd_checks::run(&snapshot, &Default::default());
        let paths = findings
            .iter()
            .map(|it| snapshot.relative(&it.location.path));
        paths.collect::<Vec<_>>()
    };
    assert!(paths(&mut workspace).is_empty());
    for (name, text) in [
        ("a/terraform.tfvars", "realm = \"a/b\"\n"),
        ("gantrycd.hcl", "variables = { realm = \"a/b\" }\n"),
    ] {
        let path = fixture.path(name);
        assert!(workspace.open_document(&path, gantrycd_base::text::Source::new(text)));
        assert_eq!(paths(&mut workspace), [Box::from(name)]);
        workspace.close_document(&path);
        assert!(paths(&mut workspace).is_empty(), "{name}");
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
fn in_json_configuration() {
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
fn override_file_wins() {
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

/// Terragrunt writes files and gives variables their values before it runs Terraform.
#[test]
fn the_defaults_of_a_possible_source_of_terragrunt_are_unknown() {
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
fn span_in_a_json_template() {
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
fn a_broken_neighbour_does_not_hide_it() {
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
fn span_with_crlf_and_byte_order_mark() {
    check(
        "#- main.tf\n\u{feff}resource \"aws_sqs_queue\" \"q\" {\r\n  tags = { \
         \"gantrycd:resource-identity-realm\" = \"ü\" \
         }\r\n                                                 ^ malformed-realm\n}\r\n",
    );
}

#[test]
fn silent_if_an_overriding_file_has_syntax_errors() {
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
        // UTF-16
        "#- gantrycd.hcl\nv\0a\0r\0\n",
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
    check_with_syntax_errors(&formatdoc! {r#"
        {resource}#- main_override.tf
        resource "aws_sqs_queue" "q {{
          tags = {{}}
        }}
    "#});
    check_with_syntax_errors(&main.replace("default", "ephemeral = true\n  default"));
}

#[test]
fn sensitive_key_stays_hidden() {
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
fn default_is_unknown_beside_an_unreadable_tfvars_file() {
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
    // UTF-16
    std::fs::write(fixture.path("terraform.tfvars"), b"\xff\xfer\0e\0").unwrap();
    assert_eq!(codes(), ["unreadable-file"]);
}

#[test]
fn unknown_tags_hide_it_only_if_they_may_replace_it() {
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

#[test]
fn a_literal_does_not_depend_on_terragrunt() {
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
fn the_message_counts_resources_if_there_are_several() {
    let ending = |stacks: &str, count: usize| {
        let fixture = Fixture::new(&formatdoc! {r#"
            {stacks}#- m/main.tf
            resource "aws_sqs_queue" "q" {{
              count = {count}
              tags = {{ "gantrycd:resource-identity-realm" = "a/b" }}
            }}
        "#});
        let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
        String::from_iter(findings[0].text.notes().skip(1))
    };
    assert_eq!(
        ending(gantrycd_support::fixture::TWO_STACKS, 3),
        "this affects 6 resources in 2 stacks"
    );
    assert_eq!(ending("", 2), "this affects 2 resources in 1 stack");
    assert_eq!(ending("", 1), "");
}
