//! Reports a malformed realm that is only visible in the state. A realm is a tag value that
//! distinguishes objects with the same ID, and only certain characters are allowed in it.
//!
//! ```hcl
//! # Applied with TF_VAR_realm=feature/login
//! tags = { "gantrycd:resource-identity-realm" = var.realm }
//! ```
//!
//! The configuration looks fine, but the invalid `/` leaves the resource without an identity, so it
//! isn't checked for duplicates.

use gantrycd_analysis::Snapshot;
use gantrycd_identity::{Declaration, NoIdentity};
use gantrycd_plan::{IdentityAfter, PlanReason, ResolvedTagValue, ResourceConfig, Stack, Tag};

use super::{CHECK, CONSEQUENCE, describe_valid_realms};
use crate::model::{Finding, FixData, Severity};

/// Reports a malformed realm in a resource's state, provided that the configured value is unknown
/// or relies on variable defaults, so that the next apply may not correct it.
pub(super) fn check(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
) -> Option<Finding> {
    // Ask the stack's outline first, to avoid unpacking every state a second time.
    if !snapshot.stacks.lazy(stack.id).outline.has_malformed_realms {
        return None;
    }
    let id = configured.row?;
    let attributes = &stack.record(id)?.row.attributes;
    let (realm, _) =
        Declaration::overlay(attributes.tags.as_deref(), attributes.tags_all.as_deref()).realm?;
    let error = configured.scheme.parse_realm(realm).err()?;
    let row = &stack.rows[id];
    if !matches!(row.claim, Some(Err(NoIdentity::MalformedRealm(_))))
        || row.change.identity_after != IdentityAfter::Unchanged
    {
        return None;
    }
    let tag = configured.realm_tag();
    // Only emit a note if the configuration may already correct the realm, so that an error doesn't
    // block the fix itself.
    let severity = match tag.value {
        ResolvedTagValue::Unknown(_) if calls_function(snapshot, tag) => Severity::Information,
        ResolvedTagValue::Unknown(_) => CHECK.severity,
        _ if row.change.reason() == Some(PlanReason::DefaultsOnly) => Severity::Information,
        _ => return None,
    };
    let key = tag
        .key
        .as_ref()
        .or(configured.provider.default_tags.realm.key.as_ref());
    let location = key
        .cloned()
        .or_else(|| snapshot.resource_location(stack, configured.resource_id))?;
    let title = format!(
        "The realm {realm:?} in the state of {} is malformed",
        stack.id
    );
    let mut finding = CHECK
        .finding(location, title)
        .with_severity(severity)
        .with_label(error.to_string())
        .with_note(CONSEQUENCE)
        .with_help(format!(
            "make sure that the next apply gives this {} a value of {}",
            configured.scheme.noun,
            describe_valid_realms(configured.scheme)
        ));
    finding.fix_data = FixData::WithoutFix;
    finding.other_evidence_stacks = vec![stack.id];
    Some(finding)
}

/// Whether a tag's expression appears to call a function such as `replace`, which could make an
/// unknown value valid. Any opening parenthesis is taken for a call.
fn calls_function(snapshot: &Snapshot, tag: &Tag) -> bool {
    tag.origin().is_some_and(|origin| {
        let source = snapshot.source(&origin.location.path);
        source.is_some_and(|it| it.slice(origin.location.span).contains('('))
    })
}
