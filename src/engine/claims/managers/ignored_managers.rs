//! Finds the resources with an ignore comment that lose their object to another resource.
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
//! The comment ends the duplicate, because an ignored resource claims no object. But the bucket is
//! still in both states, so the apply of `legacy` destroys it for `account` too.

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

/// Builds one conflict for each row that destroys or renames an object of ignored resources.
/// `are_separate` says whether a cause and a victim may only have the same id.
pub fn ignored_losses(
    claims: &ClaimIndex,
    key: &ObjectKey,
    are_separate: impl Fn([RowRef; 2]) -> bool,
) -> Vec<Conflict> {
    let keepers: Vec<_> = ignored_managers(claims, key)
        .filter(|keeper| keeper.role.action != Action::Create)
        .collect();
    // A duplicate reports the same loss as an error.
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
        // A deposed object has the address of its successor.
        return cause.object.address != keeper.object.address
            && !cause.server().is_apart_from(keeper.server());
    }
    can_reach(claims, keeper.row().into(), cause.stack, cause.object.row)
}
