//! The value of a gantrycd tag or label is sensitive.
//!
//! Terraform hides sensitive values, so gantrycd only sees `(sensitive value)`. All resources with
//! a sensitive id look like one object. Resources with a sensitive realm have no identity. Use a
//! value that is not sensitive.
//!
//! A sensitive value in `default_tags` is no problem: the state has it as plain text.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! variable "network" {
//!   type      = string
//!   sensitive = true
//! }
//!
//! resource "aws_vpc" "main" {
//!   tags = {
//!     "gantrycd:resource-identity" = "net/${var.network}"
//!                                    ^^^^^^^^^^^^^^^^^^^^ sensitive-declaration
//!   }
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! variable "network" {
//!   type = string
//! }
//!
//! resource "aws_vpc" "main" {
//!   tags = {
//!     "gantrycd:resource-identity" = "net/${var.network}"
//!   }
//! }
//! ```

use std::sync::Arc;

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::{
    Check, CheckScope, Finding, RelatedLocation, Severity, StackFindings, no_fixes,
};
use crate::engine::plan::{ResolvedTagValue, Stack, Tag};
use crate::identity::{SENSITIVE, TagScheme};
use crate::inputs::config::{BlockRef, ConfigFile};
use crate::inputs::project::{NodeId, StackId, is_editable};
use crate::language::eval::Location;
use crate::language::syntax::{Expression, ExpressionKind};

use super::tag_keys;

pub(crate) const CHECK: Check = Check {
    code: "sensitive-declaration",
    page: include_str!("../../../../../docs/checks/sensitive-declaration.md"),
    severity: Severity::Error,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

/// The search for the sensitive variable stops after this many references.
const MAX_DEPTH: usize = 16;

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack];
    for configured in &stack.resource_configs {
        let scheme = configured.scheme;
        for (key, tag) in configured.own_tags.with_keys(scheme) {
            // Only tags that are written to the state count.
            if matches!(tag.value, ResolvedTagValue::Sensitive)
                && !configured.provider.ignored_tags.may_ignore(key)
                && let Some(tags) = stack.resource(configured.resource_id).attribute(scheme.own)
                && tag_keys::check_tags_read(snapshot, stack, configured).is_ok()
                && let tags = Location::new(&tags.file.path, tags.value.span)
                && let Some(mut finding) = finding(snapshot, stack, scheme, (key, tag), tags)
            {
                let related = tag_keys::related_resource(snapshot, stack, configured, &finding);
                finding.related.extend(related);
                findings.report_for_resources(finding, 1);
            }
        }
    }
}

/// Reports a tag at its value, or at `fallback` if the key is not written as text.
fn finding(
    snapshot: &Snapshot,
    stack: &Stack,
    scheme: &TagScheme,
    (key, tag): (&str, &Tag),
    fallback: Location,
) -> Option<Finding> {
    let location = tag.key.as_ref().and_then(|key| {
        let found = snapshot.file(&key.path)?.entry_at(key.span)?;
        Some(Location::new(&key.path, found.entry().value.span))
    });
    let location = location.unwrap_or(fallback);
    if !is_editable(&location.path) {
        return None;
    }
    let consequence = if key == scheme.identity_key {
        "all resources with a sensitive id look like one object"
    } else {
        "resources with a sensitive realm have no identity"
    };
    let variable = sensitive_variable(snapshot, stack, &location);
    let mut finding = CHECK
        .finding(location, format!("The value of {key} is sensitive"))
        .with_label(format!("gantrycd only sees {SENSITIVE:?}"))
        .with_note(consequence)
        .with_help("use a value that is not sensitive");
    finding.related.extend(
        variable.map(|location| RelatedLocation::new("the variable is sensitive", location)),
    );
    Some(finding)
}

/// Finds the variable that makes the expression at a location sensitive.
fn sensitive_variable(snapshot: &Snapshot, stack: &Stack, location: &Location) -> Option<Location> {
    let file = snapshot.file(&location.path)?;
    let directory = file.path.parent()?;
    let nodes = stack.tree.as_ref()?.nodes();
    let node = nodes.position(|node| *node.module.directory == *directory)?;
    follow_references(stack, node, &*expression_at(file, location.span)?, 0)
}

fn expression_at(file: &Arc<ConfigFile>, span: Span) -> Option<Arc<Expression>> {
    if let Some(found) = file.entry_at(span) {
        return Some(found.entry().value.clone().into());
    }
    let body = file.body(file.block_at(span.start)?.id);
    let mut values = body.attributes.iter().map(|it| &it.value);
    values.find(|value| value.span == span).cloned()
}

/// Follows the references of an expression to the first variable with `sensitive = true`.
fn follow_references(
    stack: &Stack,
    node: NodeId,
    expression: &Expression,
    depth: usize,
) -> Option<Location> {
    if depth > MAX_DEPTH {
        return None;
    }
    let ExpressionKind::Attribute(source, name) = &expression.kind else {
        let mut parts = expression.children().into_iter();
        return parts.find_map(|it| follow_references(stack, node, it, depth + 1));
    };
    let module_node = &stack.tree.as_ref()?.nodes()[node];
    match &source.kind {
        ExpressionKind::Variable(root) if **root == *"var" => {
            let variable = module_node.module.variables.get(&name.text)?;
            if let Some(sensitive) = variable.attribute("sensitive")
                && matches!(sensitive.value.kind, ExpressionKind::Bool(true))
            {
                return attribute_location(variable.base(), sensitive.value.span);
            }
            let (caller, call) = module_node.caller.as_ref()?;
            let passed = call.attribute(&name.text)?;
            follow_references(stack, *caller, &passed.value, depth + 1)
        }
        ExpressionKind::Variable(root) if **root == *"local" => {
            let local = module_node.module.local(&name.text)?;
            follow_references(stack, node, &local.value, depth + 1)
        }
        ExpressionKind::Variable(_) => None,
        _ => follow_references(stack, node, source, depth + 1),
    }
}

/// The attribute of a block that has the value at this span.
fn attribute_location(block: &BlockRef, value: Span) -> Option<Location> {
    let body = block.body();
    let mut attributes = body.attributes.iter();
    let attribute = attributes.find(|attribute| attribute.value.span == value)?;
    let span: Span = (attribute.name.span.start..value.end).into();
    Some(Location::new(&block.file.path, span))
}

#[cfg(test)]
mod tests {
    use crate::fixture::{Fixture, check};

    #[test]
    fn reported_at_the_value() {
        let text = r#"
#- main.tf
variable "secret" {
  sensitive = true
}
variable "plain" {
  default = "x"
}
locals {
  realm = lower(var.secret)
}
resource "aws_vpc" "v" {
  tags = {
    "gantrycd:resource-identity" = var.secret
                                   ^^^^^^^^^^ sensitive-declaration: The value of gantrycd:resource-identity is sensitive: gantrycd only sees "(sensitive value)". Note: all resources with a sensitive id look like one object. Help: use a value that is not sensitive.
    "gantrycd:resource-identity-realm" = "é-${local.realm}"
                                         ^^^^^^^^^^^^^^^^^^ sensitive-declaration: resources with a sensitive realm have no identity.
  }
}
resource "aws_vpc" "function" {
  tags = { "gantrycd:resource-identity" = sensitive("x") }
                                          ^^^^^^^^^^^^^^ sensitive-declaration
}
resource "aws_vpc" "plain" {
  tags = { "gantrycd:resource-identity" = var.plain }
}
resource "aws_vpc" "revealed" {
  tags = { "gantrycd:resource-identity" = nonsensitive(var.secret) }
}
"#;
        check(text);
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Default::default());
        let related: Vec<_> = findings.iter().map(|it| it.related.len()).collect();
        assert_eq!(related, [1, 1, 0]);
        assert_eq!(findings[1].related[0].message, "the variable is sensitive");
        assert_eq!(
            findings[1].related[0].location.span,
            crate::base::text::Span::new(22, 38)
        );
    }

    #[test]
    fn through_modules_once_for_two_stacks() {
        let call = |name: &str| {
            format!(
                "#- {name}/main.tf\nvariable \"token\" {{\n  sensitive = true\n}}\nmodule \"m\" {{\n  source = \"../m\"\n  name   = var.token\n}}\n"
            )
        };
        let text = format!(
            r#"{}{}#- m/main.tf
variable "name" {{}}
provider "aws" {{
  default_tags {{
    tags = {{ "gantrycd:resource-identity-realm" = var.name }}
  }}
}}
resource "aws_vpc" "v" {{
  tags = {{ "gantrycd:resource-identity-realm" = var.name }}
                                                ^^^^^^^^ sensitive-declaration
}}
"#,
            call("a"),
            call("b")
        );
        check(&text);
        let findings =
            crate::engine::checks::run(&Fixture::new(&text).snapshot(), &Default::default());
        assert!(findings[0].related[0].location.path.ends_with("a/main.tf"));
    }

    #[test]
    fn resources_are_related_once() {
        let text = r#"
#- main.tf
variable "secret" {
  sensitive = true
}
locals {
  tags = { "gantrycd:resource-identity" = var.secret }
                                          ^^^^^^^^^^ sensitive-declaration
}
#- other.tf
resource "aws_vpc" "v" {
  for_each = toset(["a", "b"])
  tags     = local.tags
}
"#;
        check(text);
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Default::default());
        let related: Vec<_> = findings[0].related.iter().map(|it| &*it.message).collect();
        assert_eq!(
            related,
            ["the variable is sensitive", "aws_vpc.v of . has this tag"]
        );
    }

    #[test]
    fn in_json() {
        check(
            r#"
#- main.tf.json
{"variable": {"s": {"sensitive": true}}, "resource": {"aws_vpc": {"q": {"tags": {"gantrycd:resource-identity": "${var.s}"}}}}}
                                                                                                               ^^^^^^^^^^ sensitive-declaration
"#,
        );
    }

    #[test]
    fn sensitive_ids_are_still_duplicates() {
        let stack = |name: &str| {
            format!(
                r#"#- {name}/main.tf
variable "id" {{
  sensitive = true
}}
resource "aws_vpc" "v" {{
^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: (sensitive value) (aws_vpc, no realm)
  tags = {{ "gantrycd:resource-identity" = var.id }}
                                          ^^^^^^ sensitive-declaration
}}
#- {name}/terraform.tfstate
{{"version": 4, "serial": 1, "lineage": "{name}", "resources": [{{"mode": "managed", "type": "aws_vpc", "name": "v", "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]", "instances": [{{"attributes": {{"tags": {{"gantrycd:resource-identity": "s3cr3t"}}, "tags_all": {{"gantrycd:resource-identity": "s3cr3t"}}}}, "sensitive_attributes": [[{{"type": "get_attr", "value": "tags"}}, {{"type": "index", "value": {{"value": "gantrycd:resource-identity", "type": "string"}}}}]]}}]}}]}}
"#
            )
        };
        check(&[stack("a"), stack("b")].concat());
    }

    #[test]
    fn silent_if_gantrycd_does_not_read_it() {
        check(
            r#"
#- main.tf
variable "secret" {
  sensitive = true
}
provider "aws" {
  alias = "ignoring"
  ignore_tags {
    key_prefixes = var.unknown
  }
}
resource "aws_vpc" "perhaps_kept_from_the_state" {
  provider = aws.ignoring
  tags     = { "gantrycd:resource-identity" = var.secret }
}
# gantrycd:resource-identity: ignore=true
resource "aws_vpc" "ignored" {
  tags = { "gantrycd:resource-identity" = var.secret }
}
resource "aws_vpc" "other" {
  tags = { Name = var.secret }
}
data "aws_vpc" "data" {
  tags = { "gantrycd:resource-identity" = var.secret }
}
"#,
        );
    }
}
