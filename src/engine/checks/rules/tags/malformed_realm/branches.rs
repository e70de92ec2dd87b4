//! Finds malformed realms in the branches that the known values do not select.
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" {
//!   tags = { "gantrycd:resource-identity-realm" = var.local ? "local stack" : "real" }
//! }
//! ```
//!
//! A realm cannot contain a space, so this is a mistake also while `local` is false or unknown.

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

/// The parts that can become the value of an expression. Without a choice, it is the expression
/// itself.
pub(super) fn list_branches(expression: &Expression) -> Vec<&Expression> {
    let parts = match &expression.kind {
        ExpressionKind::Parenthesis(inner) => return list_branches(inner),
        ExpressionKind::Conditional(parts) => &parts[1..],
        // JSON has each expression in a template.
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

/// The finding for a branch that is a quoted text.
pub(super) fn check_branch(
    file: &ConfigFile,
    scheme: &TagScheme,
    branch: &Expression,
) -> Option<Finding> {
    if !matches!(branch.kind, ExpressionKind::Template(_)) {
        return None;
    }
    let value = constant(branch, &file.path);
    // An empty text often stands for "no realm", and another condition then leaves the tag out.
    if value.as_text() == Some("") {
        return None;
    }
    if value.is_sensitive() {
        return None;
    }
    let origin = value.origin.as_ref()?;
    let realm = MalformedRealm::find(scheme, value.as_text(), origin)?;
    finding(scheme, &realm, origin, RealmUse::Unknown)
}

/// Reports the other branches of a tag that a stack has evaluated.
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
    // A key can also be the value of another entry.
    let found = file
        .entry_at(key.span)
        .filter(|found| found.entry().key.span() == key.span)?;
    let branches = list_branches(&found.entry().value);
    match branches[..] {
        [only] if only.literal().is_some() => None,
        [only] => {
            // A choice with an unknown condition has no origin.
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

/// The value of the local that an expression refers to.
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

/// Checks the choice in a local or an input that passes its value on to the tag.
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
    // The text may also be a name, and no plan shows the harm of changing this branch.
    Some(
        findings
            .map(|finding| Finding {
                fix_data: FixData::WithoutFix,
                ..finding
            })
            .collect(),
    )
}
