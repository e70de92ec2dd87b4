//! Compares the workspace with a base revision such as `origin/main`, to work out which findings
//! the user's change introduces. This comparison is called a *review*, and is used by both
//! `check --since` and the editor.
//!
//! ```hcl
//! # This duplicates another stack's bucket in the base revision too, so the finding isn't new.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//!
//! # The branch renames the queue "jobs", which another stack reads. That finding is new.
//! resource "aws_sqs_queue" "jobs" { name = "tasks" }
//! ```
//!
//! A review assumes that the base revision has been applied. That lets it substitute the base's
//! configuration for missing state, and so find breaking changes even in stacks whose state isn't
//! available.

pub(crate) mod assumptions;
pub(crate) mod baseline;
pub(crate) mod edits;
mod gaps;
pub(crate) mod merged_branch;
mod novelty;
mod proofs;
mod unversioned_files;

use crate::remedies::confirm_advice;
use assumptions::{downgrade_if_consumers_unreadable, is_mutual_by_assumption};
use std::collections::BTreeSet;
use std::iter::zip;
use std::path::PathBuf;
use std::sync::Arc;

use gantrycd_analysis::{
    Analyzer, BaseRevisions, OlderSnapshot, Snapshot, SnapshotDiff, is_reviewed,
};
use gantrycd_inputs::project::{FileVersions, WORKSPACE_FILE, Workspace};
use gantrycd_inputs::settings::Settings;
use gantrycd_plan::LazyStack;

use crate::model::Finding;
use crate::rules::inputs::unchecked_module::find_unchecked_modules;
use crate::run::allow::is_accepted;
use crate::run::{CheckRunner, FindingsByFile};
use baseline::OlderFindings;
use edits::drop_accepted_edits;
use novelty::{is_due, is_in_base};
use proofs::compare_with_proofs;

pub use gaps::ComparisonGap;
pub use unversioned_files::UnversionedFiles;

/// The inputs to a review. Running the review leaves its assumptions behind in `workspace` and
/// `analyzer`.
pub struct Reviewer<'a> {
    pub workspace: &'a mut Workspace,
    pub analyzer: &'a mut Analyzer,
    /// The editor's settings.
    pub editor: &'a Settings,
    pub bases: &'a BaseRevisions,
    /// The base revision's version of each file that differs.
    pub files: &'a FileVersions,
    /// Additional files that may differ, but whose base version can't be restored without running a
    /// Git filter.
    pub filtered: &'a BTreeSet<PathBuf>,
    /// The findings for the files as they are in the user's checkout. `workspace` may instead
    /// contain those files merged with the tip of the base branch.
    pub checkout: &'a FindingsByFile,
}

/// The result of checking a workspace under the assumption that its base revision has been applied.
pub struct Review {
    /// The snapshot that the findings refer to. It includes assumed state, so don't use it to
    /// determine which stacks really have state.
    pub snapshot: Snapshot,
    pub findings: Vec<ReviewedFinding>,
    /// The findings that `allow` comments accept, if they concern the change.
    pub accepted: Vec<Finding>,
    pub gaps: Vec<ComparisonGap>,
    /// The stacks in the base revision that call a module which hasn't been downloaded.
    pub(crate) older_callers: Vec<Arc<LazyStack>>,
    /// See [`Reviewer::checkout`].
    pub(crate) checkout: FindingsByFile,
}

#[derive(PartialEq, Eq)]
pub struct ReviewedFinding {
    pub finding: Finding,
    /// Whether the user's change introduces the finding, as opposed to it already existing in the
    /// base revision.
    pub is_new: bool,
    /// Whether `check` also reports the finding without a base revision, and so without any
    /// assumptions.
    pub(crate) is_proven: bool,
}

impl Reviewer<'_> {
    /// Checks the workspace as if the base revision had been applied, and marks each finding as new
    /// or existing. `all` holds the current findings. `prepare` can adjust a finding's severity
    /// before it is compared with the base.
    pub fn review(
        self,
        all: &CheckRunner,
        unversioned: Option<UnversionedFiles>,
        prepare: impl Fn(&mut Finding),
    ) -> Review {
        let known_to_git = unversioned
            .as_ref()
            .map(|files| self.find_older_findings(all, &files.older));
        let overlay = self.workspace.build_overlay(self.files.clone());
        let unscoped = self
            .analyzer
            .analyze_revision(self.workspace, self.bases, overlay);
        let scoped = self.analyzer.assume_scopes(self.workspace, &unscoped);
        let older = scoped.as_ref().unwrap_or(&unscoped);
        let (snapshot, diff) = self.analyzer.assume_applied(self.workspace, older);

        let mut found = self.update_findings(all, &snapshot, &diff);
        // Apply `allow` comments again, since it takes the base revision to know which of them are
        // on edited lines. Losses have to wait until we know whether they are new.
        found.retain(|finding| !finding.losses.is_empty() || !is_accepted(&snapshot, finding));
        let (mut found, is_proven): (Vec<_>, Vec<_>) = compare_with_proofs(&snapshot, found, all)
            .into_iter()
            .unzip();
        for finding in &mut found {
            downgrade_if_consumers_unreadable(&snapshot, finding);
            prepare(finding);
        }

        // Assuming scopes (accounts) adds some findings to the base and hides others, so compare
        // with both versions of it.
        let mut is_known = vec![false; found.len()];
        for base in scoped
            .iter()
            .chain([&unscoped])
            .filter(|_| !found.is_empty())
        {
            let in_base = self
                .find_older_findings(all, base)
                .find_known(&snapshot, &found);
            zip(&mut is_known, in_base).for_each(|(is_known, is_in_base)| *is_known |= is_in_base);
        }
        // An assumed state can turn an old mistake into a conflict, which isn't the change's fault.
        let may_be_old = |(finding, is_known): (&Finding, &bool)| {
            !is_known && is_mutual_by_assumption(&snapshot, finding)
        };
        if zip(&found, &is_known).any(may_be_old) {
            let assumed = older.with_assumed_states(&snapshot);
            let in_base = (self.find_older_findings(all, &assumed)).find_known(&snapshot, &found);
            for ((finding, is_known), is_in_base) in zip(zip(&found, &mut is_known), in_base) {
                *is_known |= is_in_base && is_mutual_by_assumption(&snapshot, finding);
            }
        }
        if let Some((files, known)) = unversioned.as_ref().zip(known_to_git) {
            files.mark_new(&snapshot, &known, &mut found, &mut is_known);
        }
        let (mut findings, mut accepted) = (Vec::new(), Vec::new());
        for ((mut finding, is_proven), is_known) in zip(zip(found, is_proven), is_known) {
            let is_in_base = is_in_base(older, &snapshot, &finding, is_known);
            let is_new = !is_in_base || is_due(older, &snapshot, &finding);
            finding.has_new_losses = !is_in_base || is_new && finding.is_requested();
            if finding.losses.is_empty() || !is_accepted(&snapshot, &finding) {
                findings.push(ReviewedFinding {
                    finding,
                    is_new,
                    is_proven,
                });
            } else if is_new || finding.losses.iter().any(|it| is_reviewed(&snapshot, it)) {
                accepted.push(finding);
            }
        }
        drop_accepted_edits(&snapshot, &mut findings);
        self.relate_to_checkout(&snapshot, all, &mut findings);
        let marked = findings.iter_mut().map(|it| (&mut it.finding, it.is_new));
        confirm_advice(&snapshot, marked.collect());
        for finding in all.apply_settings(&snapshot, find_unchecked_modules(older, &snapshot)) {
            if !is_accepted(&snapshot, &finding) {
                findings.push(ReviewedFinding {
                    finding,
                    is_new: true,
                    is_proven: false,
                });
            }
        }
        self.analyzer.end_review();
        Review {
            gaps: ComparisonGap::list(older, &snapshot, self.filtered),
            snapshot,
            findings,
            accepted,
            older_callers: older
                .stacks_with_missing_modules()
                .filter_map(|id| older.snapshot.stacks.get_lazy(id).cloned())
                .collect(),
            checkout: self.checkout.clone(),
        }
    }

    fn find_older_findings<'a>(
        &self,
        current: &CheckRunner,
        older: &'a OlderSnapshot,
    ) -> OlderFindings<'a> {
        let mut findings =
            self.update_findings(current, &older.snapshot, &older.diff_with_scopes());
        findings.retain(|finding| self.is_from_revision(older, finding));
        OlderFindings::new(older, findings)
    }

    /// Whether a finding in the older snapshot really existed in the base revision. That snapshot
    /// combines the old files with current state and mostly current settings, so some of its
    /// findings are actually caused by the change.
    fn is_from_revision(&self, older: &OlderSnapshot, finding: &Finding) -> bool {
        let path = &*finding.location.path;
        if path.ends_with(WORKSPACE_FILE) {
            return !self.files.contains_key(path);
        }
        let conflict = finding.conflict.iter().flat_map(|it| it.parties());
        let parties = conflict.chain(finding.parties.iter().copied());
        let mut rows = parties.filter_map(|party| party.row());
        older.diff.stacks.is_empty() || !rows.any(|row| older.is_already_applied_edit(row))
    }

    fn update_findings(
        &self,
        current: &CheckRunner,
        snapshot: &Snapshot,
        diff: &SnapshotDiff,
    ) -> Vec<Finding> {
        let mut all = current.clone();
        all.update_single_stack(snapshot, diff, self.editor);
        all.update_cross_stack(snapshot);
        all.into_vec_with_accepted_losses()
    }
}
