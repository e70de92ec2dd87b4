//! Finds the edit that adds a problem which no cause site explains, such as a default tag.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, list_edits, locate_edit};
use gantrycd_language::eval::Location;

use super::FindingGroup;
use super::places::is_at_edit;
use crate::{Finding, RelatedLocation, Severity};

/// Gives an edit to one side of each new problem that is at none. `is_new` gets a position, and is slow.
pub(crate) fn place_at_edits(
    snapshot: &Snapshot,
    findings: &mut [Finding],
    is_new: impl Fn(usize) -> bool,
) {
    let mut placed = Vec::new();
    let relevant = findings
        .iter()
        // An order comes from two edits, and stays in the stack that must wait.
        .filter(|it| !it.is_about_order())
        .filter(|it| it.is_cross_stack() || it.severity >= Severity::Warning);
    for group in FindingGroup::by_subject(snapshot, relevant) {
        // The side that the user has edited comes first.
        let own = group
            .findings()
            .find_map(|it| Some((it, find_edit(snapshot, it)?)));
        if let Some((finding, edit)) =
            own.or_else(|| Some((group.main, find_edited_party(snapshot, group.main)?)))
            && !group.findings().any(|it| is_at_edit(snapshot, it))
            && let Some(position) = findings.iter().position(|it| std::ptr::eq(it, finding))
            && is_new(position)
        {
            placed.push((position, edit));
        }
    }
    for (position, edit) in placed {
        findings[position].edit = Some(edit);
    }
}

fn find_edited_party(snapshot: &Snapshot, finding: &Finding) -> Option<Location> {
    finding
        .related
        .iter()
        .find_map(|it| locate_edit(snapshot, &it.location))
}

/// `None` if its stacks have no edit, or several that may be to blame.
fn find_edit(snapshot: &Snapshot, finding: &Finding) -> Option<Location> {
    let stacks = BTreeSet::from_iter(finding.responsible_stacks());
    let is_used = |path: &Path| {
        snapshot.file(path).is_some_and(|file| {
            let users = snapshot.nodes_of_linked_file(file).map(|node| node.stack);
            let units = snapshot.units_reading(path).map(|(stack, _)| stack);
            users
                .chain(units)
                .chain(snapshot.stacks_passed(path))
                .any(|it| stacks.contains(&it))
        })
    };
    let mut edits = list_edits(snapshot, is_used);
    if !edits.is_empty()
        && let Some(party) = find_edited_party(snapshot, finding)
    {
        return Some(party);
    }
    let find_block = |edit: &Location| snapshot.file(&edit.path)?.block_at(edit.span.start);
    edits.dedup_by_key(|edit| {
        (
            edit.path.clone(),
            find_block(edit).map_or(edit.span, |it| it.span),
        )
    });
    if edits.len() > 1 {
        // No cause site leads to these blocks.
        let is_output = finding.conflict.as_ref()?.output_name().is_some();
        let keyword = if is_output { "output" } else { "provider" };
        edits.retain(|edit| find_block(edit).is_some_and(|it| it.keyword == keyword));
    }
    match &edits[..] {
        [only] => Some(only.clone()),
        _ => None,
    }
}

impl Finding {
    pub fn is_copy_at_edit(&self) -> bool {
        self.edit.is_some() && self.is_relocated()
    }

    pub(super) fn copy_at_edit(&self) -> Option<Self> {
        let mut copy = Self {
            location: self.edit.clone()?,
            cause_sites: Vec::new(),
            call_sites: Vec::new(),
            original: Some(Arc::new(self.clone())),
            ..self.clone()
        };
        copy.related.retain(|it| it.location != copy.location);
        // The backend block of that note only stands for its stack.
        if !self.asks_for_scope() {
            copy.related.push(RelatedLocation::new(
                "the edit causes the problem here",
                self.location.clone(),
            ));
        }
        Some(copy)
    }
}
