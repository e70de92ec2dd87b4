//! Counts problems by severity for the summary of `check`, as in `1 error, 2 warnings, 0 notes`.
//!
//! Related findings, such as the two sides of a duplicate, are grouped and counted once.

use std::collections::HashSet;
use std::fmt;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::count_noun;
use gantrycd_checks::{Finding, FindingGroup, Problem, Severity};
use serde::Serialize;

/// The number of problems of each severity. `notes` covers both information and hints.
#[derive(Clone, Copy, Default, Serialize)]
pub(crate) struct ProblemCounts {
    pub(super) errors: usize,
    pub(super) notes: usize,
    pub(super) warnings: usize,
}

impl ProblemCounts {
    pub(crate) fn new(findings: &[Finding]) -> Self {
        Self::from_groups(&FindingGroup::by_object(findings))
    }

    /// Counts the problems in `findings`, except for duplicates that already have a finding in
    /// `reported`.
    pub(crate) fn without_reported(
        snapshot: &Snapshot,
        mut findings: Vec<Finding>,
        reported: &[Finding],
    ) -> Self {
        if findings.is_empty() {
            return Self::default();
        }
        let objects: HashSet<_> = reported.iter().filter_map(Finding::object_key).collect();
        let conflicts: HashSet<_> = reported.iter().filter_map(Finding::lack_of_owner).collect();
        findings.retain(|it| {
            it.object_key().is_none_or(|key| !objects.contains(&key))
                && it.lack_of_owner().is_none_or(|it| !conflicts.contains(it))
        });
        Self::from_groups(&FindingGroup::by_subject(snapshot, &findings))
    }

    fn from_groups(problems: &[FindingGroup]) -> Self {
        problems
            .iter()
            .map(|problem| problem.main.severity)
            .collect()
    }

    pub(super) fn from_problems(problems: &[Problem]) -> Self {
        problems.iter().map(|it| it.severity).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.total() == 0
    }

    pub(crate) fn total(self) -> usize {
        self.errors + self.warnings + self.notes
    }
}

impl FromIterator<Severity> for ProblemCounts {
    fn from_iter<T: IntoIterator<Item = Severity>>(severities: T) -> Self {
        let mut counts = Self::default();
        for severity in severities {
            *match severity {
                Severity::Error => &mut counts.errors,
                Severity::Warning => &mut counts.warnings,
                Severity::Information | Severity::Hint => &mut counts.notes,
            } += 1;
        }
        counts
    }
}

impl fmt::Display for ProblemCounts {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let errors = count_noun(self.errors, "error");
        let warnings = count_noun(self.warnings, "warning");
        write!(
            f,
            "{errors}, {warnings}, {}",
            count_noun(self.notes, "note")
        )
    }
}
