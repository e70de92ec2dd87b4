//! Shows a new problem (a group of related findings) at the edit that caused it, when none of its
//! findings is on an edited line.
//!
//! ```hcl
//! provider "aws" {
//!   default_tags {
//!     tags = { Tier = "core" }
//!   }
//! }
//! ```
//!
//! Changing this default tag can make another stack's data source lookup come up empty, but the
//! finding is at a VPC that the user hasn't touched. The problem is therefore shown at the tag.
//! Unless the problem is destructive, an `allow` comment there suppresses it.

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

/// For each problem among the `new` findings that isn't already at an edited location, returns the
/// first of its edits that has no `allow` comment.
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

/// Removes the findings of new problems that are suppressed by an `allow` comment at every one of
/// their edits.
pub(super) fn drop_accepted_edits(snapshot: &Snapshot, findings: &mut Vec<ReviewedFinding>) {
    let new = findings.iter().filter(|it| it.is_new).map(|it| &it.finding);
    let mut accepted = HashSet::new();
    for sides in list_problems(snapshot, new) {
        // A duplicate can only be suppressed at its own blocks.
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
            let harmless = sides.findings().filter(|it| !it.is_destructive());
            accepted.extend(harmless.map(ptr::from_ref));
        }
    }
    findings.retain(|it| !accepted.contains(&ptr::from_ref(&it.finding)));
}

fn list_problems<'a>(
    snapshot: &'a Snapshot,
    new: impl Iterator<Item = &'a Finding>,
) -> Vec<FindingGroup<'a>> {
    let relevant = new
        // A required apply order results from edits in two stacks, so it stays in the stack that
        // has to wait.
        .filter(|finding| !finding.is_about_order() && !finding.is_merge_advice())
        .filter(|finding| !finding.is_requested())
        .filter(|finding| is_cross_stack(finding) || finding.severity >= Severity::Warning);
    FindingGroup::by_subject(snapshot, relevant)
}
