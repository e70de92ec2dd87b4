//! The parts that the findings of the three checks for overlaps have in common.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::allow::allow_fix;
use crate::engine::checks::append_omitted_count;
use crate::engine::checks::elsewhere::ProblemOrigin;
use crate::engine::checks::fixes::keep_fix::keep_fix;
use crate::engine::checks::{Check, Finding, Fix, MAX_RELATED, RelatedLocation};
use crate::engine::claims::{Harm, Overlap, RowRef, SharedKey};
use crate::engine::plan::{Action, object_noun};
use crate::identity::overlap::OverlapRelation;
use crate::inputs::project::StackId;
use crate::language::eval::Location;

use super::harm_wording::describe_change;

/// Builds the finding of one overlap, and the phrases that the three checks share.
pub(super) struct OverlapWording<'a> {
    pub(crate) snapshot: &'a Snapshot,
    pub(crate) overlap: &'a Overlap,
    location: Location,
    /// The resources of further stacks that do the same harm from the same block of a module.
    further_causes: Vec<RowRef>,
}

/// The findings of one key. `describe` has the words of the check.
pub(crate) fn findings(
    snapshot: &Snapshot,
    key: &SharedKey,
    relation: OverlapRelation,
    describe: fn(&OverlapWording) -> Option<Finding>,
) -> Vec<Finding> {
    let overlaps = reported_overlaps(snapshot, key, relation);
    let wordings = group_by_block(snapshot, &overlaps);
    let findings = wordings.iter().filter_map(|wording| {
        let (finding, overlap) = (describe(wording)?, wording.overlap);
        let origin = ProblemOrigin::planned_if(overlap.harm != Harm::Overwrites);
        Some(finding.with_rows_elsewhere(snapshot, overlap.others.iter().copied(), origin))
    });
    findings.collect()
}

/// Joins the overlaps that stacks of this workspace cause from one block.
fn group_by_block<'a>(snapshot: &'a Snapshot, overlaps: &'a [Overlap]) -> Vec<OverlapWording<'a>> {
    let mut wordings: Vec<OverlapWording> = Vec::new();
    let mut positions = BTreeMap::new();
    for overlap in overlaps.iter().filter(|it| !it.cause.stack.is_elsewhere()) {
        let Some(location) = snapshot
            .change_location(overlap.cause)
            .or_else(|| snapshot.state_location(overlap.cause))
        else {
            continue;
        };
        // Each removal has its own reason and its own fix.
        let is_removal =
            overlap.relation() == OverlapRelation::Parent || overlap.used.action == Action::Destroy;
        let own = (
            location.clone(),
            overlap.harm,
            overlap.others[0].stack.is_elsewhere(),
            is_removal.then_some(overlap.cause),
        );
        let first = *positions.entry(own).or_insert(wordings.len());
        match wordings
            .get_mut(first)
            .filter(|first| first.covers(overlap))
        {
            Some(first) => first.further_causes.push(overlap.cause),
            None => wordings.push(OverlapWording {
                snapshot,
                overlap,
                location,
                further_causes: Vec::new(),
            }),
        }
    }
    wordings
}

/// The overlaps of one key, within the workspace and with other repositories.
pub(super) fn reported_overlaps(
    snapshot: &Snapshot,
    key: &SharedKey,
    relation: OverlapRelation,
) -> Vec<Overlap> {
    let SharedKey::Overlap(key) = key else {
        return Vec::new();
    };
    let indexes = snapshot.claim_indexes();
    let overlaps = indexes.flat_map(|claims| claims.reported_overlaps(*key));
    overlaps.filter(|it| it.relation() == relation).collect()
}

/// Offers only the allow comment. Each check attaches its other fix to the finding.
pub(crate) fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    allow_fix(snapshot, finding).into_iter().collect()
}

impl OverlapWording<'_> {
    /// Whether this finding names each resource that another overlap harms.
    fn covers(&self, other: &Overlap) -> bool {
        let own = self.overlap;
        let is_named = |row: &RowRef| *row == own.cause || own.others.binary_search(row).is_ok();
        other.others.iter().all(is_named)
    }

    /// A finding at the cause, with the other rows as its related locations. `verb` says what they do.
    pub(crate) fn finding(&self, check: &Check, title: String, verb: &str) -> Finding {
        let (snapshot, overlap) = (self.snapshot, self.overlap);
        let mut finding = check
            .finding(self.location.clone(), title)
            .with_notes(self.describe_shared_block())
            .with_harm(overlap.harm)
            .with_row(snapshot, overlap.cause);
        let related = overlap.others.iter().take(MAX_RELATED).filter_map(|&row| {
            let message = format!("{} {verb}", snapshot.describe_row(row));
            Some(RelatedLocation::new(
                message,
                snapshot.target_location(row)?,
            ))
        });
        finding.related = related.collect();
        append_omitted_count(
            &mut finding.related,
            overlap.others.len().saturating_sub(MAX_RELATED),
        );
        finding.source_stacks = self.stacks();
        finding.source_stacks.extend(self.causing_stacks());
        finding.harmed_stacks = self.stacks().into();
        finding.is_cause = true;
        finding.lists_victims = true;
        finding
    }

    /// A note that names the stacks, if the block of a module does not show them.
    fn describe_shared_block(&self) -> Option<String> {
        let (cause, stacks) = (self.overlap.cause, self.causing_stacks());
        if stacks.len() > 1 {
            let names = join_briefly(stacks.len(), stacks.iter());
            return Some(format!("{names} share this block"));
        }
        let is_in_module = !self.snapshot.address(cause).module.steps().is_empty();
        (is_in_module && self.snapshot.row(cause).resource_id.is_some())
            .then(|| format!("the resource is {}", self.snapshot.describe_row(cause)))
    }

    fn causing_stacks(&self) -> BTreeSet<StackId> {
        let further = self.further_causes.iter().map(|row| row.stack);
        further.chain([self.overlap.cause.stack]).collect()
    }

    /// Adds the change that destroys the object, and the fix that keeps it.
    pub(super) fn with_removal(&self, finding: Finding) -> Finding {
        let cause = self.overlap.cause;
        let label = if self.snapshot.row(cause).change.action.removes_object() {
            describe_change(self.snapshot, cause)
        } else {
            let address = self.snapshot.address(cause);
            format!(
                "{} replaces {address}, because an argument changes",
                cause.stack
            )
        };
        finding
            .with_label(label)
            .with_fix(keep_fix(self.snapshot, cause))
    }

    pub(super) fn is_removal(&self) -> bool {
        self.overlap.used.action == Action::Destroy
    }

    /// The word for the slot, the child or the parent.
    pub(crate) fn noun(&self) -> &str {
        let resource_type = &self.snapshot.address(self.overlap.cause).resource_type;
        let noun = self.overlap.used.rule().noun;
        noun.unwrap_or_else(|| object_noun(resource_type))
    }

    /// The attributes of the key with their values. `None` if it has none that can be shown.
    pub(crate) fn key(&self) -> Option<String> {
        let stack = self.snapshot.stack(self.overlap.cause);
        Some(stack.describe_overlap_use(&self.overlap.used)).filter(|key| !key.is_empty())
    }

    /// The number and the list of the names of the other stacks.
    pub(super) fn stack_names(&self) -> (usize, String) {
        let stacks = self.stacks();
        let names = stacks.iter().map(ToString::to_string);
        (stacks.len(), join_briefly(stacks.len(), names))
    }

    /// The other rows with their stacks.
    pub(super) fn row_names(&self) -> String {
        let others = &self.overlap.others;
        join_briefly(
            others.len(),
            others.iter().map(|row| self.snapshot.describe_row(*row)),
        )
    }

    fn stacks(&self) -> Vec<StackId> {
        let mut stacks: Vec<_> = self.overlap.others.iter().map(|row| row.stack).collect();
        stacks.dedup();
        stacks
    }
}
