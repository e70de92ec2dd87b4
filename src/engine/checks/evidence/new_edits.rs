//! Finds the edit that introduced a problem when following references from the resource doesn't
//! lead to it, as with a changed default tag.
//!
//! ```hcl
//! provider "aws" {
//!   default_tags {
//!     tags = { Tier = "core" } # was "shared", which another stack uses to look up the VPC
//!   }
//! }
//! resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
//! ```
//!
//! The finding is located at the VPC, which doesn't refer to the tag. As a fallback, this module
//! looks at the stack's edits since the base revision, and blames one if it is the only plausible
//! candidate.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::{Snapshot, list_edits, locate_edit};
use gantrycd_language::eval::Location;

use super::anchors::{Anchor, Role};
use super::candidates::Candidate;
use super::sides::FindingGroup;
use crate::model::Finding;

/// Finds the edits that may have introduced a new problem, as anchors of one of the findings in
/// `sides`. Returns nothing if one of those findings already points at an edit.
pub(crate) fn find_edits<'a>(snapshot: &Snapshot, sides: &FindingGroup<'a>) -> Vec<Anchor<'a>> {
    if sides.findings().any(|side| is_at_edit(snapshot, side)) {
        return Vec::new();
    }
    // Prefer the finding on the side that the user edited.
    let (side, edits) = sides
        .findings()
        .map(|side| (side, find_own_edits(snapshot, side)))
        .find(|(_, edits)| !edits.is_empty())
        .unwrap_or_else(|| (sides.main, list_edited_parties(snapshot, sides.main)));
    edits
        .iter()
        .map(|edit| Anchor::new(side, edit, Role::Edit))
        .collect()
}

/// Whether a finding's location, or one of its call sites or causes, was edited since the base
/// revision.
fn is_at_edit(snapshot: &Snapshot, finding: &Finding) -> bool {
    let is_at_deletion =
        finding.location.span.is_empty() && snapshot.file(&finding.location.path).is_some();
    is_at_deletion
        || Anchor::own(finding).locate_deletion(snapshot).is_some()
        || Anchor::calls(finding)
            .chain([Anchor::own(finding)])
            .any(|anchor| locate_edit(snapshot, &anchor.location).is_some())
        || Candidate::list(snapshot, finding)
            .iter()
            .any(|candidate| candidate.is_edited)
}

fn list_edited_parties(snapshot: &Snapshot, finding: &Finding) -> Vec<Location> {
    finding
        .text
        .related
        .iter()
        .filter_map(|party| locate_edit(snapshot, &party.location))
        .collect()
}

/// Finds the edit to blame in the stacks responsible for a finding, preferring edits to its related
/// locations. Otherwise, returns nothing unless exactly one edited block is plausible.
fn find_own_edits(snapshot: &Snapshot, finding: &Finding) -> Vec<Location> {
    let stacks: BTreeSet<_> = finding.responsible_stacks().collect();
    let is_used = |path: &Path| {
        snapshot.file(path).is_some_and(|file| {
            let users = snapshot.nodes_of_linked_file(file).map(|node| node.stack);
            let units = snapshot.units_reading(path).map(|(stack, _)| stack);
            users
                .chain(units)
                .chain(snapshot.stacks_given_file(path))
                .any(|it| stacks.contains(&it))
        })
    };
    let mut edits = list_edits(snapshot, is_used);
    let parties = list_edited_parties(snapshot, finding);
    if !edits.is_empty() && !parties.is_empty() {
        return parties;
    }
    let find_block = |edit: &Location| snapshot.file(&edit.path)?.block_at(edit.span.start);
    edits.dedup_by_key(|edit| {
        (
            edit.path.clone(),
            find_block(edit).map_or(edit.span, |it| it.span),
        )
    });
    if edits.len() > 1
        && let Some(conflict) = &finding.conflict
    {
        // Narrow the edits down to the kind of block that the search for cause sites can't reach.
        let is_output = conflict.output_name().is_some();
        let keyword = if is_output { "output" } else { "provider" };
        edits.retain(|edit| find_block(edit).is_some_and(|it| it.keyword == keyword));
    }
    if edits.len() == 1 { edits } else { Vec::new() }
}
