//! Decides whether resources with the same identity actually manage different objects. This happens
//! when a copied block keeps its identity tag, or when an ignore comment is used instead of a realm
//! (a tag value that tells apart objects with equal IDs).
//!
//! ```hcl
//! # Copied from the bucket "acme-logs". The name was changed, but the tag wasn't.
//! resource "aws_s3_bucket" "assets" {
//!   bucket = "acme-assets"
//!   tags   = { "gantrycd:resource-identity" = "logs" }
//! }
//! ```
//!
//! Both resources have the same identity, but their ARNs differ, so destroying one bucket doesn't
//! affect the other.

use std::collections::BTreeSet;

use gantrycd_claims::{ObjectKey, RowRef};
use gantrycd_identity::{IdOrigin, Realm};
use gantrycd_language::eval::has_holes;
use gantrycd_plan::Stack;
use gantrycd_plan::predict::untagged_id;

use crate::snapshot::Snapshot;

/// The most resource instances to compare, since each new one requires evaluating its stack.
const MAX_COMPARED_ROWS: usize = 64;

/// How many actual objects are behind a set of resource instances that share an identity.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ClaimedObjects {
    /// The resources manage the same object, since their provider-assigned IDs match.
    One,
    /// Each resource manages its own object, and only the identity tags match.
    OneEach,
    /// The identity comes from a tag, and the provider-assigned IDs are unknown or only some of
    /// them match.
    Unknown,
}

impl ClaimedObjects {
    pub fn find(snapshot: &Snapshot, key: &ObjectKey, rows: &[RowRef]) -> Self {
        let here = rows
            .iter()
            .filter(|row| !row.stack.is_elsewhere())
            .map(|row| snapshot.row(*row));
        let mut claims = here
            .flat_map(|row| [row.recorded_claim(), row.planned_claim()])
            .flatten();
        if !claims.any(|claim| claim.origin == IdOrigin::Declared && claim.id == key.id) {
            return Self::One;
        }
        if rows.len() > MAX_COMPARED_ROWS {
            return Self::Unknown;
        }
        let find_id = |at: &RowRef| {
            untagged_id(
                snapshot.stacks.try_plan(at.stack)?,
                &snapshot.registry,
                at.row,
            )
        };
        match rows.iter().map(find_id).collect::<Option<BTreeSet<_>>>() {
            Some(ids) if ids.len() == 1 => Self::One,
            Some(ids) if ids.len() == rows.len() && !ids.iter().any(|id| has_holes(id)) => {
                Self::OneEach
            }
            _ => Self::Unknown,
        }
    }
}

/// Whether two resource instances with the same identity may manage different objects. The first
/// instance must be in the state.
pub(super) fn may_be_separate(snapshot: &Snapshot, key: &ObjectKey, rows: [RowRef; 2]) -> bool {
    if ClaimedObjects::find(snapshot, key, &rows) == ClaimedObjects::OneEach {
        return true;
    }
    if key.realm.is_some() {
        return false;
    }
    let stacks = rows.map(|row| snapshot.stack(row));
    let is_emulated = stacks.iter().any(|stack| stack.uses_emulator);
    let record = stacks[0].record(rows[0].row);
    if record.is_some_and(|record| record.row.attributes.tags_all.is_some()) {
        return is_emulated;
    }
    match stacks.map(list_realms) {
        [Some(first), Some(second)] if first == second => {
            first.len() > 1 || first.is_empty() && is_emulated
        }
        _ => true,
    }
}

/// Returns the realms of a stack's taggable resources. Returns `None` if a provider's default tags
/// opt out of identity, or if the realm is unknown.
fn list_realms(stack: &Stack) -> Option<BTreeSet<&str>> {
    let mut realms: BTreeSet<_> = stack.realms.iter().map(Realm::as_str).collect();
    for tags in stack
        .provider_configs
        .iter()
        .map(|provider| &provider.default_tags)
    {
        let is_unknown = tags.realm.key.is_some() && tags.realm.unknown_references().is_some();
        if tags.identity.opts_out() == Some(true) || is_unknown && stack.realms.is_empty() {
            return None;
        }
        realms.extend(tags.realm.text());
    }
    Some(realms)
}
