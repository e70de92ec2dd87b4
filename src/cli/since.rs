//! The option `--since REV`: compares the workspace with the commit at which a change began.

mod unversioned_files;

use std::collections::HashSet;
use std::path::Path;
use std::thread::{self, JoinHandle};

use gantrycd_analysis::{OlderSnapshot, Snapshot, SnapshotDiff};
use gantrycd_base::pool::RefusedThread;
use gantrycd_base::text::count_noun;
use gantrycd_checks::{self as checks, Finding, Findings};
use gantrycd_claims::Timing;
use gantrycd_inputs::project::WORKSPACE_FILE;
use gantrycd_inputs::settings::Settings;
use serde::Serialize;

use super::LoadedWorkspace;
use super::baseline::{Baseline, OlderFindings};
use super::git::{GitChange, GitError};
use super::output::ProblemCounts;

use unversioned_files::UnversionedFiles;

/// A question to git, which runs while the command reads the workspace.
pub(super) struct RevisionLookup {
    name: String,
    change: std::io::Result<JoinHandle<Result<GitChange, GitError>>>,
}

/// The change since a revision.
pub(super) struct ChangeSince {
    /// The revision as the user has named it.
    name: String,
    pub(super) git: GitChange,
}

/// The comparison with a revision, as JSON output has it.
#[derive(Clone, Serialize)]
pub(super) struct SinceSummary {
    pub(super) revision: String,
    /// The merge base.
    commit: String,
    /// The problems that are left out, because the merge base has them too.
    pub(super) older: ProblemCounts,
}

/// The result of `check --since`.
pub(super) struct Review {
    /// The workspace with its assumptions. The findings refer to it, but it must never be asked which
    /// stacks have a state.
    pub(super) snapshot: Snapshot,
    pub(super) summary: SinceSummary,
}

impl RevisionLookup {
    /// `path` is absolute, and in the workspace.
    pub(super) fn start(path: &Path, name: &str) -> Self {
        let (root, revision) = (super::workspace_root(path), name.to_owned());
        Self {
            name: name.to_owned(),
            change: thread::Builder::new().spawn(move || GitChange::read(&root, &revision)),
        }
    }

    pub(super) fn finish(self) -> Result<ChangeSince, String> {
        let change = self
            .change
            .map_err(|it| RefusedThread(it).to_string())?
            .join();
        let change = change.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        Ok(ChangeSince {
            name: self.name,
            git: change.map_err(|error| error.to_string())?,
        })
    }
}

impl ChangeSince {
    /// Analyses the workspace as it was at the merge base. `loaded.snapshot` stays the current one.
    pub(super) fn analyse_older(&self, loaded: &mut LoadedWorkspace) -> OlderSnapshot {
        let overlay = loaded.workspace.build_overlay(self.git.files.clone());
        (loaded.analyzer).analyse_revision(&mut loaded.workspace, &self.name, overlay)
    }

    /// Returns the findings that the change introduces, and stores their snapshot in `loaded.review`.
    /// `prepare` can change the severity of a finding before it is compared.
    pub(super) fn review(
        self,
        loaded: &mut LoadedWorkspace,
        prepare: impl Fn(&mut Finding),
    ) -> Result<Vec<Finding>, String> {
        let cache = loaded.finding_cache();
        let all = Findings::for_command(&loaded.snapshot, cache.as_ref());
        let current = list_findings(&all, &loaded.snapshot);
        let proven = Baseline::new(&loaded.snapshot, &current);
        let unversioned =
            UnversionedFiles::find(&self, loaded, &current).map_err(|it| it.to_string())?;
        let known_to_git =
            (unversioned.as_ref()).map(|it| self.find_older_findings(&all, &it.older));

        let older = self.analyse_older(loaded);
        self.warn_of_missing_modules(&older);
        let known = self.find_older_findings(&all, &older);

        let (snapshot, diff) = (loaded.analyzer).assume_applied(&mut loaded.workspace, &older);
        let mut findings = update_findings(all, &snapshot, &diff);
        let mut is_proven = proven.find_known(&snapshot, &findings).into_iter();
        findings.retain_mut(|it| is_proven.next() == Some(true) || it.limit_to_revision(&snapshot));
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
        let is_old = |finding: &mut Finding| {
            let was_imported = |conflict| older.was_imported(&snapshot, conflict);
            (is_known.next() == Some(true) || finding.conflict.as_deref().is_some_and(was_imported))
                && !finding.stops_apply()
                && !is_harm_of_plan(&snapshot, finding)
        };
        let old = Vec::from_iter(findings.extract_if(.., is_old));
        let older = ProblemCounts::without_reported(&snapshot, old, &findings);
        loaded.review = Some(Review {
            snapshot,
            summary: SinceSummary {
                revision: self.name,
                commit: self.git.commit,
                older,
            },
        });
        Ok(findings)
    }

    fn find_older_findings<'a>(
        &self,
        current: &Findings,
        older: &'a OlderSnapshot,
    ) -> OlderFindings<'a> {
        let mut findings = update_findings(current.clone(), &older.snapshot, &older.diff);
        findings.retain(|finding| self.is_from_revision(older, finding));
        OlderFindings::new(older, findings)
    }

    fn warn_of_missing_modules(&self, older: &OlderSnapshot) {
        let count = older.stacks_with_missing_modules().count();
        if count > 0 {
            let (stacks, revision) = (count_noun(count, "stack"), &self.name);
            super::print_message(format!(
                "warning: {stacks} called modules at {revision} that are not installed, so their \
                 removed objects are not found: run `gantrycd-ls refresh --modules --since {revision}`"
            ));
        }
    }

    /// The older snapshot has today's states, and mostly today's settings. So some of its findings
    /// come from the change.
    fn is_from_revision(&self, older: &OlderSnapshot, finding: &Finding) -> bool {
        let path = &*finding.location.path;
        if *path == older.snapshot.root.join(WORKSPACE_FILE) {
            return !self.git.files.contains_key(path);
        }
        let conflict = finding.conflict.iter().flat_map(|it| it.parties());
        let parties = conflict.chain(finding.parties.iter().copied());
        let mut rows = parties.filter_map(|party| party.row());
        older.diff.stacks.is_empty() || !rows.any(|row| older.is_applied_later(row))
    }
}

fn update_findings(mut all: Findings, snapshot: &Snapshot, diff: &SnapshotDiff) -> Vec<Finding> {
    all.update_single_stack(snapshot, diff, &Settings::default());
    all.update_cross_stack(snapshot);
    list_findings(&all, snapshot)
}

fn list_findings(all: &Findings, snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings = Vec::from_iter(all.by_file().all().cloned());
    checks::dedup_symlinks(snapshot, &mut findings);
    findings
}

/// Whether a real plan does the harm. Stacks that already overwrite each other do so without it.
fn is_harm_of_plan(snapshot: &Snapshot, finding: &Finding) -> bool {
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
