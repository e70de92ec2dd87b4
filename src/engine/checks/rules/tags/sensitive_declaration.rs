//! A gantrycd tag or label has a sensitive value.
//!
//! Terraform redacts sensitive values, so gantrycd only sees `(sensitive value)`. All resources
//! with a sensitive ID therefore look like one object, and those with a sensitive realm have no
//! identity.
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
//! Use a value that is not sensitive:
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

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_identity::{SENSITIVE, TagScheme};
use gantrycd_inputs::config::{BlockRef, ConfigFile};
use gantrycd_inputs::project::{NodeId, StackId, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Expression, ExpressionKind};
use gantrycd_plan::{ResolvedTagValue, Stack, Tag};

use super::tag_keys;
use crate::fixes::tag_reach;
use crate::model::{
    Check, CheckScope, Finding, RelatedLocation, Severity, StackFindings, no_fixes,
};

pub(crate) const CHECK: Check = Check {
    code: "sensitive-declaration",
    page: include_str!("../../../../../docs/checks/sensitive-declaration.md"),
    severity: Severity::Error,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

/// The recursion limit when searching expressions and their references for the sensitive variable.
const MAX_DEPTH: usize = 16;

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack);
    for configured in &stack.resource_configs {
        let scheme = configured.scheme;
        for (key, tag) in configured.own_tags.with_keys(scheme) {
            // Only report tags that end up in the state.
            if matches!(tag.value, ResolvedTagValue::Sensitive)
                && !configured.provider.ignored_tags.may_ignore(key)
                && let Some(tags) = stack.resource(configured.resource_id).attribute(scheme.own)
                && tag_reach::check_tags_read(snapshot, stack, configured).is_ok()
                && let tags = Location::new(&tags.file.path, tags.value.span)
                && let Some(mut finding) = finding(snapshot, stack, scheme, (key, tag), tags)
            {
                let related = tag_keys::related_resource(snapshot, stack, configured, &finding);
                finding.text.related.extend(related);
                findings.report_for_resources(finding, 1);
            }
        }
    }
}

/// Builds the finding for a sensitive tag. It is shown at the tag's value, or at `fallback` if the
/// tag's entry can't be found in the source.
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
        "all resources with a sensitive ID look like duplicates of each other"
    } else {
        "resources with a sensitive realm have no identity, so they aren't checked for duplicates"
    };
    let variable = sensitive_variable(snapshot, stack, &location);
    let mut finding = CHECK
        .finding(location, format!("The value of `{key}` is sensitive"))
        .with_label(format!("gantrycd only sees {SENSITIVE:?}"))
        .with_note(consequence)
        .with_help("use a value that is not sensitive");
    finding.text.related.extend(
        variable.map(|location| RelatedLocation::new("the variable is sensitive", location)),
    );
    Some(finding)
}

/// Finds the `sensitive = true` argument of the variable that makes the expression at `location`
/// sensitive.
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

/// Follows an expression's references through local values and module inputs, and locates the first
/// `sensitive = true` on a variable.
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
        return expression
            .children()
            .into_iter()
            .find_map(|it| follow_references(stack, node, it, depth + 1));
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

/// Locates the whole `name = value` attribute in `block` whose value has the span `value`.
fn attribute_location(block: &BlockRef, value: Span) -> Option<Location> {
    let body = block.body();
    let attribute = body
        .attributes
        .iter()
        .find(|attribute| attribute.value.span == value)?;
    let span: Span = (attribute.name.span.start..value.end).into();
    Some(Location::new(&block.file.path, span))
}
