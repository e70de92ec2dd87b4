//! Decides whether another stack needs the object of a row. Only then does it matter that the next
//! apply may replace this object.
//!
//! ```hcl
//! # network: the variable is unknown, and another range would replace the VPC.
//! resource "aws_vpc" "main" { cidr_block = var.cidr }
//!
//! # app
//! data "aws_vpc" "main" { id = "vpc-0a1b2c3d4e5f60718" }
//! ```
//!
//! Because `app` needs the VPC, its row (the resource instance) counts as not compared.
//!
//! The facts of a stack know no other stack, so each row has its doubt. Such doubts are so common
//! that this filter must follow.

use gantrycd_claims::{RowRef, User, holds_object, object_of};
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

/// The first row of another stack that makes the cloud refuse to delete the object of a row.
#[deny(clippy::wildcard_enum_match_arm)]
pub fn find_holder(snapshot: &Snapshot, owner: RowRef) -> Option<RowRef> {
    users_of(snapshot, owner)
        .into_iter()
        .find_map(|user| match user {
            User::Mention(row, used, confidence)
                if !confidence.is_possible() && holds_object(&snapshot.claims, owner, used) =>
            {
                Some(row)
            }
            User::Mention(..) => None,
            // A parent says in its own conflict whether a content holds it.
            User::Content(..) => None,
            // The cloud knows nothing of these.
            User::Manager(_)
            | User::IgnoredManager(_)
            | User::Reader(_)
            | User::Search(_)
            | User::Argument(..) => None,
        })
}

/// The users within the workspace, then those in other repositories.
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
