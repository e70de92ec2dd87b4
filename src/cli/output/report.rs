//! The result of `check`, which every output format reads.

use serde::Serialize;

use crate::analysis::Snapshot;
use crate::checks::{Finding, Severity};
use crate::cli::LoadedWorkspace;
use crate::cli::coverage::{count_rows_not_compared, find_unpredicted_units};

use super::finding_group::{FindingGroup, count_problems, group_findings};

/// The result of a check.
pub(in crate::cli) struct CheckReport<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) findings: &'a [Finding],
    /// The same findings, joined by object.
    pub(super) problems: Vec<FindingGroup<'a>>,
    pub(super) summary: CheckSummary,
    pub(super) encrypted_files: usize,
}

impl<'a> CheckReport<'a> {
    pub(in crate::cli) fn new(workspace: &'a LoadedWorkspace, findings: &'a [Finding]) -> Self {
        let problems = group_findings(findings);
        Self {
            snapshot: &workspace.snapshot,
            findings,
            summary: CheckSummary::new(workspace, &problems),
            problems,
            encrypted_files: workspace.encrypted_files,
        }
    }

    pub(in crate::cli) fn problem_count(&self) -> usize {
        self.problems.len()
    }
}

/// The numbers of a check. Each finding of a cycle counts here, unlike in the text.
#[derive(Serialize)]
pub(super) struct CheckSummary {
    pub(super) stacks: usize,
    pub(super) files: usize,
    pub(super) rows: usize,
    pub(super) stacks_without_state: usize,
    pub(super) stacks_with_older_inventory: usize,
    pub(super) rows_not_compared: usize,
    pub(super) units_not_predicted: usize,
    pub(super) unread_stack_files: usize,
    pub(super) errors: usize,
    pub(super) warnings: usize,
}

impl CheckSummary {
    fn new(read: &LoadedWorkspace, problems: &[FindingGroup]) -> Self {
        let stacks = &read.snapshot.stacks;
        Self {
            stacks: stacks.len(),
            files: read.files,
            rows: stacks.iter().map(|stack| stack.records().len()).sum(),
            stacks_without_state: stacks.iter().filter(|stack| stack.state.is_none()).count(),
            stacks_with_older_inventory: stacks
                .iter()
                .filter_map(|stack| stack.state.as_ref())
                .filter(|state| state.file.is_from_older_release())
                .count(),
            rows_not_compared: count_rows_not_compared(&read.snapshot),
            units_not_predicted: find_unpredicted_units(&read.snapshot).count(),
            unread_stack_files: read.snapshot.unread_stack_files().len(),
            errors: count_problems(problems, Severity::Error),
            warnings: count_problems(problems, Severity::Warning),
        }
    }
}
