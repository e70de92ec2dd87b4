//! gantrycd doesn't recognize this tag or label.
//!
//! gantrycd only reads `gantrycd:resource-identity` and `gantrycd:resource-identity-realm`, so
//! other keys have no effect. Google labels can't contain `:` and use the prefix `gantrycd_`
//! instead.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity-relam" = "localstack-alice"
//!     ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag
//!   }
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity-realm" = "localstack-alice"
//!   }
//! }
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{join_with, quote};
use gantrycd_identity::{LookalikeKey, TagScheme};
use gantrycd_inputs::project::{StackId, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{EntryExpression, string_literal};
use gantrycd_plan::UnrecognizedKey;

use super::tag_keys;
use crate::fixes::key_uses::is_key_used;
use crate::fixes::object_editor::{ObjectEditor, is_unescaped};
use crate::fixes::opt_out::may_opt_out_at;
use crate::fixes::tag_reach;
use crate::model::{Check, CheckScope, Edit, Finding, Fix, Severity, StackFindings};

pub(crate) const CHECK: Check = Check {
    code: "unknown-gantrycd-tag",
    page: include_str!("../../../../../docs/checks/unknown-gantrycd-tag.md"),
    severity: Severity::Warning,
    scope: CheckScope::Stack(check),
    fixes: |snapshot, finding| fix(snapshot, finding).into_iter().collect::<Vec<_>>(),
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack);
    let mut counts = tag_keys::ResourceCounts::default();
    for (tags, scheme, source) in tag_keys::sections(stack) {
        for unrecognized in &tags.unrecognized_keys {
            let location = &unrecognized.location;
            if is_editable(&location.path) && !is_being_typed(snapshot, location) {
                let finding = finding(unrecognized, scheme);
                findings.report_for_resources(finding, counts.take(snapshot, stack, location));
            }
        }
        // A shared map can apply to providers that spell the key differently. Don't report an entry
        // that is correct for one of them.
        for key in tag_reach::known_keys(tags) {
            if snapshot.supports(source) {
                findings.suppress(key.clone());
            }
        }
    }
}

fn finding(unrecognized: &UnrecognizedKey, scheme: &TagScheme) -> Finding {
    let advice = match unrecognized.intended_key {
        Some(intended) => format!("did you mean `{intended}`?"),
        None => format!("use {}", join_with("or", scheme.keys().map(quote))),
    };
    let noun = scheme.noun;
    let key = &unrecognized.key;
    let consequence = if scheme.has_strict_values && key.contains(':') {
        "the apply would fail, because a key cannot contain `:`"
    } else {
        "it has no effect"
    };
    let title = format!("Unknown gantrycd {noun} {key:?}");
    CHECK
        .finding(unrecognized.location.clone(), title)
        .with_label(consequence)
        .with_help(advice)
}

/// Whether a syntax error, such as an unclosed quote, touches the key.
fn is_being_typed(snapshot: &Snapshot, location: &Location) -> bool {
    let file = snapshot.file(&location.path);
    let mut errors = file.into_iter().flat_map(|it| it.syntax_errors());
    errors.any(|error| location.span.touches(error.span().start))
}

/// Builds the fix that corrects a misspelled key. No fix is offered if, for example, another entry
/// already has the correct key or a misspelling of it, other code refers to either key, or the
/// entry applies to providers that spell the key differently.
fn fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let location = &finding.location;
    let file = snapshot.file(&location.path)?;
    let found = file.entry_at(location.span)?;
    let sections = snapshot
        .stacks_affected_by(&location.path)
        .into_iter()
        .flat_map(|stack| tag_keys::sections(snapshot.stacks.plan(stack)));
    let is_reported = |key: &UnrecognizedKey| key.location == *location;
    let mut sections = sections.filter(|(tags, ..)| tags.unrecognized_keys.iter().any(is_reported));
    let (_, scheme, _) = sections.next()?;
    if sections.any(|(_, other, _)| other.keys() != scheme.keys()) {
        return None;
    }
    let (written, _) = found.entry().key.literal()?;
    let intended = LookalikeKey::detect(written, scheme)?.intended?;
    let has_same_meaning = |entry: &&EntryExpression| {
        let key = entry.key.literal().map_or("", |(name, _)| name);
        key == intended
            || LookalikeKey::detect(key, scheme)
                .is_some_and(|lookalike| lookalike.intended == Some(intended))
    };
    if found.entries().iter().filter(has_same_meaning).count() > 1
        || !is_unescaped(file, location.span)
        || [written, intended]
            .iter()
            .any(|key| is_key_used(snapshot, &location.path, key))
        || !may_opt_out_at(snapshot, location)
    {
        return None;
    }
    let new_text = string_literal(intended);
    let edits = match ObjectEditor::new(file, &found.object) {
        Some(object) => object.replace_key(found.index, &new_text),
        None => vec![Edit::new(location.clone(), new_text)],
    };
    // A custom ID in default tags would leave every resource that inherits it without an identity.
    let is_safe =
        intended != scheme.identity_key || !tag_keys::reaches_default_tags(snapshot, location);
    Some(Fix::new(format!("Write {intended}"), edits).safe_if(is_safe))
}
