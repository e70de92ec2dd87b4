//! Tests that when a realm tag can't be evaluated, we can say which references make it unknown, and
//! why.

use gantrycd_identity::Address;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// A stack with many kinds of unknown values. Each test replaces `TAGS` with an expression.
const WORKSPACE: &str = indoc! {r#"
    #- main.tf
    terraform {
      backend "s3" {}
    }
    variable "none" {}
    variable "tags" {
      type = map(string)
    }
    variable "byhand" {
      default = "x"
    }
    variable "known" {
      default = "known"
    }
    locals {
      direct = { "gantrycd:resource-identity-realm" = var.none, Name = data.aws_x.d.name }
      merged = merge(var.tags, { "gantrycd:resource-identity-realm" = "r" }, local.more)
      more   = var.known == "known" ? { (var.none) = "x" } : local.direct
      circle = local.circle
    }
    module "m" {
      source = "./m"
      in     = { realm = aws_x.other.realm }
    }
    module "away" {
      source = "git::https://example.com/away"
    }
    resource "aws_x" "other" {}
    resource "aws_x" "r" {
      tags = TAGS
    }
    #- byhand/other.tfvars
    byhand = "y"
    #- m/main.tf
    variable "in" {}
    output "tags" {
      value = { for k, v in var.in : "gantrycd:resource-identity-${k}" => v }
    }
"#};

/// Returns `REFERENCE REASON` for each reference that makes the realm in `tags` unknown.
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
fn references_are_traced_to_their_unknown_source() {
    for (tags, expected) in [
        (
            r#"{ "gantrycd:resource-identity-realm" = var.none, Name = aws_x.other.id }"#,
            &["var.none NoValue"][..],
        ),
        ("local.direct", &["var.none NoValue"]),
        ("local.merged", &["var.none NoValue"]),
        ("merge({}, var.tags)", &["var.tags NoValue"]),
        (
            "merge({ Name = var.none }, tomap(var.tags))",
            &["var.tags NoValue"],
        ),
        (
            r#"{ "gantrycd:resource-identity-realm" = "${var.byhand}-${terraform.workspace}" }"#,
            &[
                "terraform.workspace RuntimeValue",
                "var.byhand MayHaveValue",
            ],
        ),
        ("data.aws_x.d.tags", &["data.aws_x.d.tags ProviderValue"]),
        ("aws_x.other.tags", &["aws_x.other.tags ProviderValue"]),
        ("module.m.tags", &["aws_x.other.realm ProviderValue"]),
        ("module.away.tags", &["module.away.tags UnreadModule"]),
        ("local.nowhere", &["local.nowhere Undeclared"]),
        (
            r#"{ "gantrycd:resource-identity-realm" = each.value }"#,
            &["each.value UnknownInstances"],
        ),
    ] {
        assert_eq!(unknown_references(tags), expected, "{tags}");
    }
}

#[test]
fn known_absent_or_cyclic_realm_lists_no_unknown_references() {
    for tags in [
        r#"{ "gantrycd:resource-identity-realm" = var.known, Name = var.none }"#,
        r#"{ Name = var.none }"#,
        "local.circle",
        "null",
    ] {
        assert!(
            unknown_references(tags).is_empty(),
            "{tags}: {:?}",
            unknown_references(tags)
        );
    }
}
