//! Tests that when the value of the tag `gantrycd:resource-identity-realm` can't be evaluated, we
//! can say which references make it unknown, and why.
//!
//! In a fixture, `#- path` starts a file, and `aws_x` is a made-up resource type.

use gantrycd_identity::Address;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// A stack with many kinds of unknown values. Each test replaces `TAGS` with an expression.
const WORKSPACE: &str = indoc! {r#"
    #- main.tf
    terraform {
      backend "s3" {}
    }
    variable "unset" {}
    variable "tags" {
      type = map(string)
    }
    variable "stage" {
      default = "x"
    }
    variable "known" {
      default = "known"
    }
    locals {
      direct = { "gantrycd:resource-identity-realm" = var.unset, Name = data.aws_x.d.name }
      merged = merge(var.tags, { "gantrycd:resource-identity-realm" = "r" }, local.more)
      more   = var.known == "known" ? { (var.unset) = "x" } : local.direct
      cyclic = local.cyclic
    }
    module "m" {
      source = "./m"
      in     = { realm = aws_x.other.realm }
    }
    module "not_installed" {
      source = "git::https://example.com/m"
    }
    resource "aws_x" "other" {}
    resource "aws_x" "r" {
      tags = TAGS
    }
    #- envs/other.tfvars
    stage = "y"
    #- m/main.tf
    variable "in" {}
    output "tags" {
      value = { for k, v in var.in : "gantrycd:resource-identity-${k}" => v }
    }
"#};

/// Sets the resource's tags to the expression `tags`, and returns each reference that makes its
/// realm unknown, followed by the `UnknownReason` variant.
fn unknown_references(tags: &str) -> Vec<String> {
    let fixture = Fixture::new(&WORKSPACE.replace("TAGS", tags));
    let snapshot = fixture.snapshot();
    let address = Address::parse("aws_x.r").unwrap();
    let config = snapshot
        .declared_config(snapshot.stacks.plan_at(0).id, &address)
        .unwrap();
    let references = config.own_tags.realm.unknown_references();
    references
        .unwrap_or_default()
        .iter()
        .map(|it| format!("{} {:?}", it.reference, it.reason))
        .collect()
}

#[test]
fn unknown_realm_is_traced_to_the_references_that_make_it_unknown() {
    for (tags, expected) in [
        // The unknown `Name` tag doesn't affect the realm, so it isn't listed.
        (
            r#"{ "gantrycd:resource-identity-realm" = var.unset, Name = aws_x.other.id }"#,
            &["var.unset NoValue"][..],
        ),
        ("local.direct", &["var.unset NoValue"]),
        // The unknown key in `local.more` could override the realm, but the earlier `var.tags`
        // can't.
        ("local.merged", &["var.unset NoValue"]),
        ("merge({}, var.tags)", &["var.tags NoValue"]),
        (
            "merge({ Name = var.unset }, tomap(var.tags))",
            &["var.tags NoValue"],
        ),
        // The variable has a default, but `other.tfvars` could override it through `-var-file`.
        (
            r#"{ "gantrycd:resource-identity-realm" = "${var.stage}-${terraform.workspace}" }"#,
            &["terraform.workspace RuntimeValue", "var.stage MayHaveValue"],
        ),
        ("data.aws_x.d.tags", &["data.aws_x.d.tags ProviderValue"]),
        ("aws_x.other.tags", &["aws_x.other.tags ProviderValue"]),
        // The value is traced through the module and back to the argument of its call.
        ("module.m.tags", &["aws_x.other.realm ProviderValue"]),
        (
            "module.not_installed.tags",
            &["module.not_installed.tags UnreadModule"],
        ),
        ("local.nowhere", &["local.nowhere Undeclared"]),
        // The resource has no `for_each`.
        (
            r#"{ "gantrycd:resource-identity-realm" = each.value }"#,
            &["each.value UnknownInstances"],
        ),
    ] {
        assert_eq!(unknown_references(tags), expected, "{tags}");
    }
}

#[test]
fn no_unknown_references_are_listed_for_a_known_absent_or_cyclic_realm() {
    for tags in [
        // The realm is known.
        r#"{ "gantrycd:resource-identity-realm" = var.known, Name = var.unset }"#,
        // There is no realm tag.
        r#"{ Name = var.unset }"#,
        // A cycle has no source to blame.
        "local.cyclic",
        // There are no tags at all.
        "null",
    ] {
        assert!(
            unknown_references(tags).is_empty(),
            "{tags}: {:?}",
            unknown_references(tags)
        );
    }
}
