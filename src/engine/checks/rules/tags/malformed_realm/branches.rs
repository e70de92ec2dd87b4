//! Finds malformed realms in branches that aren't currently selected. A realm is a tag value that
//! distinguishes objects with the same ID, and only certain characters are allowed in it.
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" {
//!   tags = { "gantrycd:resource-identity-realm" = var.local ? "local stack" : "real" }
//! }
//! ```
//!
//! A realm can't contain a space, so this is reported even while `var.local` is false or unknown.

use gantrycd_analysis::Snapshot;
use gantrycd_identity::TagScheme;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::is_editable;
use gantrycd_language::eval::{Location, constant};
use gantrycd_language::syntax::{Expression, ExpressionKind, TemplatePart};
use gantrycd_plan::Tag;

use super::templates::find_module;
use super::{MalformedRealm, RealmUse, finding};
use crate::model::{Finding, FixData, StackFindings};

/// Lists the alternatives that an expression can evaluate to: both branches of a conditional, or a
/// `coalesce`, `try` or `lookup` call and its fallback. Any other expression is its own only
/// branch.
pub(super) fn list_branches(expression: &Expression) -> Vec<&Expression> {
    let parts = match &expression.kind {
        ExpressionKind::Parenthesis(inner) => return list_branches(inner),
        ExpressionKind::Conditional(parts) => &parts[1..],
        // In JSON syntax, expressions are wrapped in a template, as in `"${…}"`.
        ExpressionKind::Template(template) => match &template.parts[..] {
            [TemplatePart::Interpolation(inner)] => return list_branches(inner),
            _ => return vec![expression],
        },
        ExpressionKind::Call(call) => match (call.name.text.as_str(), &call.arguments[..]) {
            ("coalesce" | "try", [_, .., fallback]) | ("lookup", [_, _, fallback]) => {
                return [vec![expression], list_branches(fallback)].concat();
            }
            _ => return vec![expression],
        },
        _ => return vec![expression],
    };
    parts.iter().flat_map(list_branches).collect()
}

/// Returns a finding if `branch` is a string that isn't a valid realm.
pub(super) fn check_branch(
    file: &ConfigFile,
    scheme: &TagScheme,
    branch: &Expression,
) -> Option<Finding> {
    if !matches!(branch.kind, ExpressionKind::Template(_)) {
        return None;
    }
    let value = constant(branch, &file.path);
    // An empty string often means "no realm", with another condition omitting the tag in that case.
    if value.as_text() == Some("") {
        return None;
    }
    if value.is_sensitive() {
        return None;
    }
    let origin = value.origin.as_ref()?;
    let realm = MalformedRealm::find(scheme, &value.to_partial_text(), origin)?;
    finding(scheme, &realm, origin, RealmUse::Unknown)
}

/// Reports malformed realms in a tag's branches, except for the branch that the stack evaluated,
/// which the caller handles.
pub(super) fn check_tag(
    snapshot: &Snapshot,
    tag: &Tag,
    scheme: &TagScheme,
    realm_use: RealmUse,
    findings: &mut StackFindings,
) {
    let evaluated = tag.origin().map(|origin| &origin.location);
    for finding in find_in_tag(snapshot, tag, scheme).unwrap_or_default() {
        if realm_use == RealmUse::Unread {
            findings.mark_harmless(finding.location);
        } else if Some(&finding.location) != evaluated && is_editable(&finding.location.path) {
            findings.report(finding);
        }
    }
}

fn find_in_tag(snapshot: &Snapshot, tag: &Tag, scheme: &TagScheme) -> Option<Vec<Finding>> {
    let key = tag.key.as_ref()?;
    let origin = tag.origin().map(|origin| &origin.location);
    let file = snapshot.file(&key.path)?;
    // The same span can also be the value of another entry, so make sure that it is the key.
    let found = file
        .entry_at(key.span)
        .filter(|found| found.entry().key.span() == key.span)?;
    let branches = list_branches(&found.entry().value);
    match branches[..] {
        [only] if only.literal().is_some() => None,
        [only] => {
            // A conditional with an unknown condition has no origin, so follow the reference to its
            // local value instead.
            let origin = origin
                .cloned()
                .or_else(|| locate_local(snapshot, file, only))?;
            find_at_origin(snapshot, &origin, scheme)
        }
        _ => Some(
            branches
                .iter()
                .filter_map(|branch| check_branch(file, scheme, branch))
                .collect(),
        ),
    }
}

/// Locates the definition of the local value that `expression` refers to, if it has the form
/// `local.NAME`.
fn locate_local(
    snapshot: &Snapshot,
    file: &ConfigFile,
    expression: &Expression,
) -> Option<Location> {
    let ExpressionKind::Attribute(source, name) = &expression.kind else {
        return None;
    };
    if !matches!(&source.kind, ExpressionKind::Variable(root) if root == "local") {
        return None;
    }
    let local = find_module(snapshot, file)?.local(&name.text)?;
    Some(Location::new(&local.file.path, local.value.span))
}

/// Checks the branches of the expression that a tag's value originates from, such as a local value
/// or a module input.
fn find_at_origin(
    snapshot: &Snapshot,
    origin: &Location,
    scheme: &TagScheme,
) -> Option<Vec<Finding>> {
    let file = snapshot.file(&origin.path)?;
    let attribute = file.attribute_at(origin.span.start)?;
    let is_origin = |part: &Expression| [part.span, part.text_span()].contains(&origin.span);
    let mut choice = &*attribute.value;
    while !is_origin(choice) && !list_branches(choice).into_iter().any(is_origin) {
        choice = choice
            .children()
            .into_iter()
            .find(|part| part.span.contains(origin.span))?;
    }
    let branches = list_branches(choice);
    let findings = branches
        .into_iter()
        .filter_map(|branch| check_branch(file, scheme, branch));
    // Don't offer a fix. The string may also be used as a name, and no plan would reveal the impact
    // of changing an unselected branch.
    Some(
        findings
            .map(|finding| Finding {
                fix_data: FixData::WithoutFix,
                ..finding
            })
            .collect(),
    )
}
