//! Warns when a resource with an ignore comment is about to lose its object because another
//! resource destroys or renames it.
//!
//! ```hcl
//! # legacy: this block is deleted.
//! resource "aws_s3_bucket" "old" { bucket = "acme-logs" }
//!
//! # account
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! ```
//!
//! The comment suppresses the duplicate, because an ignored resource has no identity to compare.
//! The bucket is still in both states, however, so applying `legacy` destroys it for `account` too.

use gantrycd_plan::Action;

use crate::index::ClaimIndex;
use crate::index::object_uses::Claimant;
use crate::index::reach::can_reach;
use crate::model::{
    AffectedConsumer, Conflict, ConflictSubject, HarmUncertainty, ObjectKey, RowRef, Timing,
};

pub(crate) fn ignored_managers<'a>(
    claims: &'a ClaimIndex,
    key: &ObjectKey,
) -> impl Iterator<Item = Claimant<'a>> {
    claims.managers_in(key, |stack| &stack.ignored_objects)
}

/// Builds a conflict for each resource instance that destroys or renames an object that ignored
/// resources still manage. `are_separate` receives the cause and the ignored resource, and returns
/// true if they may be different objects that merely share an ID.
pub fn ignored_losses(
    claims: &ClaimIndex,
    key: &ObjectKey,
    are_separate: impl Fn([RowRef; 2]) -> bool,
) -> Vec<Conflict> {
    let keepers: Vec<_> = ignored_managers(claims, key)
        .filter(|keeper| keeper.role.action != Action::Create)
        .collect();
    // If the object is also a duplicate, that finding already reports the loss as an error.
    if keepers.is_empty()
        || claims
            .duplicates
            .get(key)
            .is_some_and(|group| group.is_loss())
    {
        return Vec::new();
    }
    let to_conflict = |cause: &Claimant| {
        let harm = cause.harm_for_managers().filter(|harm| harm.is_loss())?;
        let harmed = keepers.iter().filter(|keeper| {
            is_other_resource(claims, cause, keeper) && !are_separate([cause.row(), keeper.row()])
        });
        let consumers: Vec<_> = harmed
            .map(|keeper| AffectedConsumer {
                uncertainty: Some(HarmUncertainty::Ignored),
                ..AffectedConsumer::new(keeper.row(), !keeper.object.timing.is_recorded())
            })
            .collect();
        (!consumers.is_empty()).then(|| Conflict {
            subject: ConflictSubject::IgnoredObject(key.clone()),
            causes: [cause.row().into()].into(),
            harm: Some(harm),
            consumers: consumers.into(),
            timing: Timing::AfterApply,
        })
    };
    claims
        .managers_of(key)
        .iter()
        .filter_map(to_conflict)
        .collect()
}

fn is_other_resource(claims: &ClaimIndex, cause: &Claimant, keeper: &Claimant) -> bool {
    if cause.stack.id == keeper.stack.id {
        // A deposed object has the same address as its replacement, and isn't a separate resource.
        return cause.object.address != keeper.object.address
            && !cause.server().is_apart_from(keeper.server());
    }
    can_reach(claims, keeper.row().into(), cause.stack, cause.object.row)
}
