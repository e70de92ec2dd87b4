//! Finds the findings that a change adds to an older revision, for `check --since` and for editors.

mod additions;
pub(crate) mod assumptions;
mod gaps;
mod merged_branch;
mod unversioned_files;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::PathBuf;
use std::time::SystemTime;

use gantrycd_analysis::{Analyzer, OlderSnapshot, Snapshot, SnapshotDiff};
use gantrycd_claims::{ConflictSubject, Timing};
use gantrycd_inputs::project::{FileVersions, WORKSPACE_FILE, Workspace};
use gantrycd_inputs::settings::Settings;

use crate::baseline::{Baseline, OlderFindings};
use crate::causes::place_at_edits;
use crate::{Finding, Findings, FindingsByFile, dedup_symlinks};

pub use additions::{Additions, FindingLayer};
pub use gaps::ComparisonGap;
pub use merged_branch::Subject;
pub use unversioned_files::UnversionedFiles;

/// The inputs of a review. It leaves its assumptions in the workspace and in the analyzer.
pub struct Reviewer<'a> {
    pub workspace: &'a mut Workspace,
    pub analyzer: &'a mut Analyzer,
    /// The settings of an editor.
    pub editor: &'a Settings,
    /// The revision as the user knows it.
    pub revision: &'a str,
    /// The older version of each file that differs.
    pub files: &'a FileVersions,
    /// The further files that may differ, but whose other version only a filter of git can restore.
    pub filtered: &'a BTreeSet<PathBuf>,
    /// The findings of the files as the user has them. The workspace can have their merge with the tip.
    pub checkout: &'a FindingsByFile,
    /// See [`OlderSnapshot::arrived_at`].
    pub arrived_at: BTreeMap<PathBuf, SystemTime>,
}

/// The findings of a workspace whose older revision counts as applied.
pub struct Review {
    /// The workspace with its assumptions. The findings refer to it, but it must never be asked which
    /// stacks have a state.
    pub snapshot: Snapshot,
    /// The findings that the change adds.
    pub new: Vec<Finding>,
    /// Those that the revision has too.
    pub old: Vec<Finding>,
    pub gaps: Vec<ComparisonGap>,
}

/// All findings under the assumption that the older revision was applied.
struct AssumedFindings {
    older: OlderSnapshot,
    snapshot: Snapshot,
    findings: Vec<Finding>,
    /// For each finding: whether it needs no revision.
    is_proven: Vec<bool>,
}

impl Reviewer<'_> {
    /// `all` are today's findings. `prepare` can change the severity of a finding before it is compared.
    pub fn review(
        mut self,
        all: Findings,
        unversioned: Option<UnversionedFiles>,
        prepare: impl Fn(&mut Finding),
    ) -> Review {
        let known_to_git =
            (unversioned.as_ref()).map(|it| self.find_older_findings(&all, &it.older));
        let AssumedFindings {
            older,
            snapshot,
            mut findings,
            ..
        } = self.assume_applied(&all);
        let known = self.find_older_findings(&all, &older);
        findings.iter_mut().for_each(prepare);

        let mut is_known = known.find_known(&snapshot, &findings);
        if let Some((files, known)) = unversioned.as_ref().zip(known_to_git) {
            let is_known_to_git = known.find_known(&snapshot, &findings);
            for (position, finding) in findings.iter_mut().enumerate() {
                if is_known[position]
                    && !is_known_to_git[position]
                    && let Some(note) = files.describe(finding)
                {
                    finding.add_note(note);
                    is_known[position] = false;
                }
            }
        }
        let mut is_known = is_known.into_iter();
        let is_old =
            |it: &mut Finding| is_old(&older, &snapshot, it, is_known.next() == Some(true));
        let mut old = Vec::from_iter(findings.extract_if(.., is_old));
        place_at_edits(&snapshot, &mut findings, |_| true);
        if snapshot.merge.is_some() {
            old.retain(|it| !it.rests_on_partial_merge(&snapshot));
            for finding in &mut findings {
                if let Some(note) = finding.describe_newer_text(&snapshot) {
                    finding.add_note(note);
                }
            }
            let proven = all
                .by_file()
                .all()
                .filter(|it| !it.rests_on_partial_merge(&snapshot));
            let kept = proven.chain(&findings).map(Finding::subject).collect();
            findings.extend(self.advise_merge(&snapshot, &all, &kept));
        }
        Review {
            gaps: ComparisonGap::list(&older, &snapshot, self.filtered),
            snapshot,
            new: findings,
            old,
        }
    }

    fn assume_applied(&mut self, all: &Findings) -> AssumedFindings {
        let overlay = self.workspace.build_overlay(self.files.clone());
        let mut older = (self.analyzer).analyse_revision(self.workspace, self.revision, overlay);
        older.arrived_at = self.arrived_at.clone();
        let (snapshot, diff) = self.analyzer.assume_applied(self.workspace, &older);
        let found = self.update_findings(all.clone(), &snapshot, &diff);
        let proven =
            Baseline::new(all.snapshot(), &list_findings(all)).find_known(&snapshot, &found);
        let (mut findings, mut is_proven) = (Vec::new(), Vec::new());
        for (mut finding, needs_no_revision) in found.into_iter().zip(proven) {
            if needs_no_revision || finding.limit_to_revision(&snapshot) {
                findings.push(finding);
                is_proven.push(needs_no_revision);
            }
        }
        AssumedFindings {
            older,
            snapshot,
            findings,
            is_proven,
        }
    }

    fn find_older_findings<'a>(
        &self,
        current: &Findings,
        older: &'a OlderSnapshot,
    ) -> OlderFindings<'a> {
        let mut findings = self.update_findings(current.clone(), &older.snapshot, &older.diff);
        findings.retain(|finding| self.is_from_revision(older, finding));
        OlderFindings::new(older, findings)
    }

    /// The older snapshot has today's states, and mostly today's settings. So some of its findings
    /// come from the change.
    fn is_from_revision(&self, older: &OlderSnapshot, finding: &Finding) -> bool {
        let path = &*finding.location.path;
        if path.ends_with(WORKSPACE_FILE) {
            return !self.files.contains_key(path);
        }
        let conflict = finding.conflict.iter().flat_map(|it| it.parties());
        let parties = conflict.chain(finding.parties.iter().copied());
        let mut rows = parties.filter_map(|party| party.row());
        older.diff.stacks.is_empty() || !rows.any(|row| older.is_applied_later(row))
    }

    fn update_findings(
        &self,
        mut all: Findings,
        snapshot: &Snapshot,
        diff: &SnapshotDiff,
    ) -> Vec<Finding> {
        all.update_single_stack(snapshot, diff, self.editor);
        all.update_cross_stack(snapshot);
        list_findings(&all)
    }
}

/// `is_known` says whether the older revision has an equal finding.
fn is_old(older: &OlderSnapshot, snapshot: &Snapshot, finding: &Finding, is_known: bool) -> bool {
    let was_shared = |conflict| older.was_shared(snapshot, conflict);
    let mut conflict = finding.conflict.iter();
    // Only the change can give such a finding. An older one at its block is another problem.
    if conflict.any(|it| it.subject == ConflictSubject::FormerObject) {
        return false;
    }
    (is_known || finding.conflict.as_deref().is_some_and(was_shared))
        && !finding.stops_apply()
        && !is_harm_of_plan(snapshot, finding)
}

fn list_findings(all: &Findings) -> Vec<Finding> {
    let mut findings = Vec::from_iter(all.by_file().all().cloned());
    dedup_symlinks(all.snapshot(), &mut findings);
    findings
}

/// Whether a real plan does the harm. Stacks that already overwrite each other do so without it.
fn is_harm_of_plan(snapshot: &Snapshot, finding: &Finding) -> bool {
    if finding.is_data_loss() {
        return finding
            .involved_stacks()
            .any(|id| snapshot.stacks.lazy(id).plan.is_some());
    }
    let Some(conflict) = finding.conflict.as_ref().filter(|it| it.harm.is_some()) else {
        return false;
    };
    let new = conflict.victims.iter().filter(|victim| victim.is_new);
    let parties = conflict.causes.iter().chain(new.map(|it| &it.party));
    let stacks: HashSet<_> = parties.map(|party| party.stack).collect();
    let mut stacks = stacks.iter().filter_map(|id| snapshot.stacks.get_lazy(*id));
    (!conflict.is_mutual() || conflict.timing == Timing::AfterApply)
        && stacks.any(|stack| stack.plan.is_some())
}
