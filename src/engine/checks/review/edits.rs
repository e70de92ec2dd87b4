//! Shows a new problem at its edit, if none of its findings has an edited location.
//!
//! ```hcl
//! provider "aws" {
//!   default_tags {
//!     # gantrycd-ls: allow breaks-reader
//!     tags = { Tier = "core" }
//!   }
//! }
//! ```
//!
//! A changed default tag can empty the search of another stack. The finding is at a VPC that the
//! user has not touched. So the problem is shown at the tag, and a comment there accepts it.

use std::collections::HashSet;
use std::ptr;

use gantrycd_analysis::Snapshot;

use super::ReviewedFinding;
use crate::evidence::anchors::Anchor;
use crate::evidence::new_edits::find_edits;
use crate::evidence::sides::FindingGroup;
use crate::model::{Finding, Severity};
use crate::rules::is_cross_stack;
use crate::run::allow::is_accepted_for;

/// Finds the first edit without an `allow` comment for each `new` problem that has no edited
/// location.
pub(crate) fn anchor_at_edits<'a>(
    snapshot: &'a Snapshot,
    new: impl Iterator<Item = &'a Finding>,
) -> impl Iterator<Item = Anchor<'a>> {
    list_problems(snapshot, new)
        .into_iter()
        .filter_map(|sides| {
            find_edits(snapshot, &sides)
                .into_iter()
                .find(|edit| !is_accepted_for(snapshot, edit))
        })
}

/// Removes the problems that have a comment at each of their edits.
pub(super) fn drop_accepted_edits(snapshot: &Snapshot, findings: &mut Vec<ReviewedFinding>) {
    let new = findings.iter().filter(|it| it.is_new).map(|it| &it.finding);
    let mut accepted = HashSet::new();
    for sides in list_problems(snapshot, new) {
        // A duplicate needs the comment at each block.
        if sides
            .main
            .conflict
            .as_ref()
            .is_some_and(|it| it.is_about_managed_object())
        {
            continue;
        }
        let edits = find_edits(snapshot, &sides);
        if !edits.is_empty() && edits.iter().all(|edit| is_accepted_for(snapshot, edit)) {
            accepted.extend(sides.findings().map(ptr::from_ref));
        }
    }
    findings.retain(|it| !accepted.contains(&ptr::from_ref(&it.finding)));
}

fn list_problems<'a>(
    snapshot: &'a Snapshot,
    new: impl Iterator<Item = &'a Finding>,
) -> Vec<FindingGroup<'a>> {
    let relevant = new
        // An order comes from two edits, and stays in the stack that must wait.
        .filter(|finding| !finding.is_about_order() && !finding.is_merge_advice())
        .filter(|finding| is_cross_stack(finding) || finding.severity >= Severity::Warning);
    FindingGroup::by_subject(snapshot, relevant)
}
