//! Reports a malformed realm that only the state reveals.
//!
//! ```hcl
//! # Applied with TF_VAR_realm=feature/login
//! tags = { "gantrycd:resource-identity-realm" = var.realm }
//! ```
//!
//! The configuration looks fine, but the resource has no identity and drops out of every comparison.

use gantrycd_analysis::Snapshot;
use gantrycd_identity::{Declaration, NoIdentity};
use gantrycd_plan::{IdentityAfter, PlanReason, ResolvedTagValue, ResourceConfig, Stack, Tag};

use super::{CHECK, CONSEQUENCE, describe_valid_realms};
use crate::model::{Finding, FixData, Severity};

/// Reports the realm recorded for a resource, unless the next apply certainly replaces it.
pub(super) fn check(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
) -> Option<Finding> {
    // The outline avoids unpacking every state a second time.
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
    // An error must not block the very change that fixes the realm.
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
    finding.further_sources = vec![stack.id];
    Some(finding)
}

/// Whether an unknown value passes through a function such as `replace`, which may make it valid.
fn calls_function(snapshot: &Snapshot, tag: &Tag) -> bool {
    tag.origin().is_some_and(|origin| {
        let source = snapshot.source(&origin.location.path);
        source.is_some_and(|it| it.slice(origin.location.span).contains('('))
    })
}
