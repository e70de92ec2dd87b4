//! The problems of a report. It shows each finding once, at the cause that explains the most
//! findings.
//!
//! If one line of `prod.tfvars` renames five queues that other stacks read, `check` prints one
//! problem at that line.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::ptr;

use gantrycd_analysis::Snapshot;
use gantrycd_language::eval::Location;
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

/// Chooses the locations of a report.
pub struct ReportProblems<'a> {
    snapshot: &'a Snapshot,
    findings: &'a [Finding],
    /// The cause of each finding that blames a change.
    causes: HashMap<FindingId, Candidate<'a>>,
    /// See [`place_at_edits`].
    edits: HashMap<FindingId, Anchor<'a>>,
}

/// The address of a finding in its list.
type FindingId = usize;

fn id(finding: &Finding) -> FindingId {
    ptr::from_ref(finding).addr()
}

impl<'a> ReportProblems<'a> {
    /// Chooses the cause of each finding. With a revision, `findings` must be the new ones.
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

    /// The problems, in the order of their first findings.
    pub fn list(&self) -> Vec<Problem<'a>> {
        let mut findings = self.findings.iter().collect();
        let users_of_moves = take_users_of_moves(&mut findings);
        let groups = FindingGroup::by_subject_and_cause(self.snapshot, findings, |finding| {
            self.causes.get(&id(finding))
        });
        let mut problems = Vec::new();
        // A summary would leave out the findings without an impact.
        let key = |group: &FindingGroup| {
            Some((
                self.find_cause(group.main)?.0,
                group.main.causes.impact.is_some(),
            ))
        };
        for (first, others) in group_by_key(&groups, key) {
            let mut problem = self.join([first].into_iter().chain(others).cloned().collect());
            problem.add_users_of_move(&users_of_moves);
            problems.push(problem);
        }
        problems
    }

    /// The location of a finding in a format that lists findings: the edited line, or else its
    /// cause.
    pub fn anchor(&self, finding: &'a Finding) -> Anchor<'a> {
        match self.causes.get(&id(finding)) {
            Some(cause) if cause.is_edited => Anchor {
                location: cause.line.clone(),
                ..cause.anchor.clone()
            },
            _ => self.anchor_of_cause(finding),
        }
    }

    /// The other sides of a problem that no edit explains.
    pub fn list_further_anchors(&self, problem: &Problem<'a>) -> Vec<Anchor<'a>> {
        let main = id(problem.main());
        if self.causes.contains_key(&main) || self.edits.contains_key(&main) {
            return Vec::new();
        }
        problem.parts[0]
            .findings()
            .flat_map(|side| self.list_callers(side))
            .skip(1)
            .collect()
    }

    fn join(&self, mut parts: Vec<FindingGroup<'a>>) -> Problem<'a> {
        parts.sort_by_key(|part| Reverse((part.main.severity, part.main.harm())));
        let main = parts[0].main;
        let Some((key, line)) = self.find_cause(main) else {
            let edit = self.edits.get(&id(main)).cloned();
            return Problem::at(
                edit.unwrap_or_else(|| self.list_callers(main).swap_remove(0)),
                parts,
            );
        };
        let anchors: Vec<_> = parts
            .iter()
            .flat_map(FindingGroup::findings)
            .filter(|finding| self.find_cause(finding).is_some_and(|(own, _)| own == key))
            .map(|finding| match self.edits.get(&id(finding)) {
                Some(edit) => edit.clone(),
                None => self.anchor_of_cause(finding),
            })
            .collect();
        let is_acceptable_at_line = anchors
            .iter()
            .all(|anchor| anchor.list_lines(self.snapshot).contains(line));
        let comment_target = if is_acceptable_at_line {
            "this line"
        } else {
            "this block"
        };
        let mut problem = Problem::for_cause(anchors, parts, comment_target);
        problem.location = line.clone();
        problem.name_stack(self.snapshot);
        problem
    }

    /// The key and the line of the change that a finding blames.
    fn find_cause(&self, finding: &Finding) -> Option<(CauseKey<'a>, &Location)> {
        if let Some(edit) = self.edits.get(&id(finding)) {
            // Only a finding with an impact can be a part of a summary.
            edit.impact()?;
            return Some((
                CauseKey::for_line(self.snapshot, &edit.location),
                &edit.location,
            ));
        }
        let cause = self.causes.get(&id(finding))?;
        Some((cause.key.clone(), &cause.line))
    }

    fn anchor_of_cause(&self, finding: &'a Finding) -> Anchor<'a> {
        match self.causes.get(&id(finding)) {
            Some(cause) => cause.anchor.clone(),
            None => Anchor::own(finding),
        }
    }

    /// The calls of a finding, and its block unless they stand for that. The list is never empty.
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
