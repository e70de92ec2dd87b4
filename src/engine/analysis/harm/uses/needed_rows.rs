//! Decides whether another stack depends on the object of a [row](gantrycd_identity::StateRow). If
//! we can't tell whether the next apply replaces an object, that is only worth reporting when
//! someone else needs it.
//!
//! ```hcl
//! # network: the variable is unknown, and a different CIDR block would force replacement.
//! resource "aws_vpc" "main" { cidr_block = var.cidr }
//!
//! # app
//! data "aws_vpc" "main" { id = "vpc-0a1b2c3d4e5f60718" }
//! ```
//!
//! Because `app` depends on the VPC, it is reported as not compared.
//!
//! Each stack is planned without knowledge of the others, so the planner records this uncertainty
//! for every resource it applies to. That is so common that the results have to be filtered here.

use gantrycd_claims::{RowRef, User, blocks_object_deletion, object_of};
use gantrycd_plan::{GapReason, ResourceCoverage};

use super::configured_ids::configured_uses;
use crate::snapshot::Snapshot;

pub fn row_coverage(snapshot: &Snapshot, row: RowRef) -> ResourceCoverage {
    let is_uncertain = snapshot.row(row).extras.replacement_uncertainty.is_some();
    match snapshot
        .stack(row)
        .row_coverage(row.row, &snapshot.registry)
    {
        ResourceCoverage::Compared if is_uncertain && is_needed_by_others(snapshot, row) => {
            ResourceCoverage::NotCompared(GapReason::MayReplace)
        }
        coverage => coverage,
    }
}

pub fn is_needed_by_others(snapshot: &Snapshot, row: RowRef) -> bool {
    users_of(snapshot, row)
        .iter()
        .any(|user| !user.is_only_possible())
}

/// Finds the first resource instance in another stack that would make the cloud refuse to delete
/// `owner`'s object.
#[deny(clippy::wildcard_enum_match_arm)]
pub fn find_deletion_blocker(snapshot: &Snapshot, owner: RowRef) -> Option<RowRef> {
    users_of(snapshot, owner)
        .into_iter()
        .find_map(|user| match user {
            User::Mention(row, used, confidence)
                if !confidence.is_possible()
                    && blocks_object_deletion(&snapshot.claims, owner, used) =>
            {
                Some(row)
            }
            User::Mention(..) => None,
            // Whether a contained resource blocks deletion is reported in the parent's own
            // conflict.
            User::Content(..) => None,
            // The cloud doesn't know about these dependencies, so they can't block a deletion.
            User::Manager(_)
            | User::IgnoredManager(_)
            | User::Reader(_)
            | User::Search(_)
            | User::Argument(..) => None,
        })
}

/// Lists an object's consumers, first those in the workspace and then those in other repositories.
pub(crate) fn users_of(snapshot: &Snapshot, owner: RowRef) -> Vec<User<'_>> {
    let mut users = Vec::new();
    for claims in snapshot
        .claim_indexes()
        .filter(|it| it.has_stack(owner.stack))
    {
        users.extend(gantrycd_claims::users_of(
            claims,
            &object_of(claims, owner),
            configured_uses(snapshot),
        ));
    }
    users
}
