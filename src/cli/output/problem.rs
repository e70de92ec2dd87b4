//! Joins the findings of one edit, so that a report for people tells each edit once.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::HashMap;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Finding, tell_at_cause};
use rayon::prelude::*;

use super::finding_group::{FindingGroup, ProblemCounts, group_for_reading};

/// All findings with one cause, or else one [`FindingGroup`].
pub(super) struct Problem<'a> {
    /// Stands for all its findings. It is at their cause.
    pub(super) shown: Cow<'a, Finding>,
    /// The worst comes first. Never empty.
    pub(super) parts: Vec<FindingGroup<'a>>,
}

impl<'a> Problem<'a> {
    /// The problems have the order of their first findings.
    pub(super) fn list(snapshot: &'a Snapshot, findings: &'a [Finding]) -> Vec<Self> {
        let (mut lists, mut positions) = (Vec::<Vec<_>>::new(), HashMap::new());
        for group in group_for_reading(snapshot, findings) {
            let position = group
                .main
                .cause_id()
                .map(|id| *positions.entry(id).or_insert(lists.len()));
            match position.and_then(|position| lists.get_mut(position)) {
                Some(parts) => parts.push(group),
                None => lists.push(vec![group]),
            }
        }
        lists
            .into_par_iter()
            .map(|parts| Self::new(snapshot, parts))
            .collect()
    }

    fn new(snapshot: &Snapshot, mut parts: Vec<FindingGroup<'a>>) -> Self {
        parts.sort_by_key(|part| Reverse((part.main.severity, part.main.harm())));
        let main = parts[0].main;
        let findings = parts.iter().flat_map(FindingGroup::findings);
        let told = tell_at_cause(
            snapshot,
            findings.filter(|it| it.cause_id() == main.cause_id()),
        );
        let told = told.or_else(|| {
            main.is_shown_at_calls()
                .then(|| main.at_calls(snapshot).swap_remove(0))
        });
        Self {
            shown: told.map_or(Cow::Borrowed(main), Cow::Owned),
            parts,
        }
    }

    pub(super) fn findings(&self) -> impl Iterator<Item = &'a Finding> {
        self.parts.iter().flat_map(FindingGroup::findings)
    }

    /// Whether [`Self::shown`] leaves out findings or their locations.
    pub(super) fn has_details(&self) -> bool {
        self.shown.is_story || self.parts.len() > 1
    }

    pub(super) fn count(problems: &[Self]) -> ProblemCounts {
        problems
            .iter()
            .map(|problem| problem.shown.severity)
            .collect()
    }
}
