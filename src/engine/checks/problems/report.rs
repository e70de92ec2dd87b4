//! Groups findings into problems for the output of `check`. Each finding is shown once, and if it
//! has several possible causes, we pick the one that explains the most findings.
//!
//! For example, if one line in `prod.tfvars` renames five queues that other stacks read, `check`
//! prints a single problem at that line.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::ptr;

use gantrycd_analysis::Snapshot;
use rayon::prelude::*;

use super::Problem;
use super::marks::list_calls;
use super::problem::take_users_of_moves;
use crate::evidence::anchors::Anchor;
use crate::evidence::calls::is_shown_at_calls;
use crate::evidence::candidates::{Candidate, CauseKey};
use crate::evidence::sides::{FindingGroup, group_by_key};
use crate::model::Finding;
use crate::review::edits::anchor_at_edits;

/// Decides where a report shows each finding, and which findings it groups together.
pub struct ReportProblems<'a> {
    snapshot: &'a Snapshot,
    findings: &'a [Finding],
    /// The chosen cause for each finding that results from a change.
    causes: HashMap<FindingId, Candidate<'a>>,
    /// The edit at which to show a new finding if none of its own locations was edited. See
    /// `anchor_at_edits`.
    edits: HashMap<FindingId, Anchor<'a>>,
}

/// Identifies a finding by its memory address within the `findings` slice.
type FindingId = usize;

fn id(finding: &Finding) -> FindingId {
    ptr::from_ref(finding).addr()
}

impl<'a> ReportProblems<'a> {
    /// Chooses a cause for each finding. If the snapshot has a base revision, `findings` must only
    /// contain the new ones.
    pub fn new(snapshot: &'a Snapshot, findings: &'a [Finding]) -> Self {
        let mut edits = HashMap::new();
        if snapshot.revision.is_some() {
            edits.extend(
                anchor_at_edits(snapshot, findings.iter()).map(|edit| (id(edit.finding), edit)),
            );
        }
        Self {
            snapshot,
            findings,
            causes: choose_causes(snapshot, findings),
            edits,
        }
    }

    /// Returns the problems, ordered by their first finding.
    pub fn list(&self) -> Vec<Problem<'a>> {
        let mut findings = self.findings.iter().collect();
        let users_of_moves = take_users_of_moves(&mut findings);
        let groups = FindingGroup::by_subject_and_cause(self.snapshot, findings, |finding| {
            self.causes.get(&id(finding))
        });
        let mut problems = Vec::new();
        // Keep findings without an `Impact` separate, because a summary would omit them.
        let key = |group: &FindingGroup| {
            Some((
                self.find_cause(group.main)?,
                group.main.causes.impact.is_some(),
            ))
        };
        for (first, others) in group_by_key(&groups, key) {
            let mut problem = self.join([first].into_iter().chain(others).cloned().collect());
            problem.name_stack(self.snapshot);
            problem.add_users_of_move(&users_of_moves);
            problem.label_deletion(self.snapshot);
            problem.offer_acceptance(self.snapshot);
            problems.push(problem);
        }
        problems
    }

    /// Returns where every format shows a finding: at the edit that causes it if there is one,
    /// otherwise at its first module call or its own location.
    pub fn anchor(&self, finding: &'a Finding) -> Anchor<'a> {
        let anchor = match (self.edits.get(&id(finding)), self.causes.get(&id(finding))) {
            (Some(edit), _) => edit.clone(),
            (None, Some(cause)) => Anchor {
                location: cause.line.clone(),
                ..cause.anchor.clone()
            },
            (None, None) => self.list_callers(finding).swap_remove(0),
        };
        anchor.avoid_stand_in(self.snapshot)
    }

    /// Lists the additional locations of a problem that no change explains, such as the other sides
    /// of a duplicate. Empty if the problem has a cause.
    pub fn list_additional_anchors(&self, problem: &Problem<'a>) -> Vec<Anchor<'a>> {
        let main = id(problem.main());
        if self.causes.contains_key(&main) || self.edits.contains_key(&main) {
            return Vec::new();
        }
        problem.parts[0]
            .findings()
            .flat_map(|side| self.list_callers(side))
            .skip(1)
            .map(|anchor| anchor.avoid_stand_in(self.snapshot))
            .collect()
    }

    fn join(&self, mut parts: Vec<FindingGroup<'a>>) -> Problem<'a> {
        parts.sort_by_key(|part| Reverse((part.main.severity, part.main.harm())));
        let main = parts[0].main;
        let Some(key) = self.find_cause(main) else {
            return Problem::at(self.anchor(main), parts);
        };
        let anchors: Vec<_> = parts
            .iter()
            .flat_map(FindingGroup::findings)
            .filter(|finding| self.find_cause(finding).as_ref() == Some(&key))
            .map(|finding| match self.edits.get(&id(finding)) {
                Some(edit) => edit.clone(),
                None => self.causes[&id(finding)].anchor.clone(),
            })
            .collect();
        let mut problem = Problem::for_cause(anchors, parts);
        problem.location = self.anchor(main).location;
        problem
    }

    /// Returns the grouping key of the change that causes a finding.
    fn find_cause(&self, finding: &Finding) -> Option<CauseKey<'a>> {
        if let Some(edit) = self.edits.get(&id(finding)) {
            // Only findings with an `Impact` can be part of a summary.
            edit.impact()?;
            return Some(CauseKey::for_line(self.snapshot, &edit.location));
        }
        Some(self.causes.get(&id(finding))?.key.clone())
    }

    /// Lists the module calls that lead to a finding, preceded by its own block unless the calls
    /// are shown instead. Never empty.
    fn list_callers(&self, finding: &'a Finding) -> Vec<Anchor<'a>> {
        let mut anchors = list_calls(self.snapshot, finding);
        if anchors.is_empty() || !is_shown_at_calls(finding) {
            anchors.insert(0, Anchor::own(finding));
        }
        anchors
    }
}

fn choose_causes<'a>(
    snapshot: &Snapshot,
    findings: &'a [Finding],
) -> HashMap<FindingId, Candidate<'a>> {
    let lists: Vec<_> = findings
        .par_iter()
        .map(|finding| Candidate::list(snapshot, finding))
        .collect();
    let mut counts: HashMap<&CauseKey, usize> = HashMap::new();
    for candidate in lists.iter().flatten() {
        *counts.entry(&candidate.key).or_default() += 1;
    }
    lists
        .iter()
        .filter_map(|list| list.iter().min_by_key(|it| Reverse(counts[&it.key])))
        .map(|best| (id(best.anchor.finding), best.clone()))
        .collect()
}
