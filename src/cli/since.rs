//! The option `--since REV`: finds the change since the merge base, and judges it against `REV`.

use std::path::Path;
use std::thread::{self, JoinHandle};

use gantrycd_analysis::{BaseRevision, BaseRevisions, Branch, OlderSnapshot, Snapshot};
use gantrycd_base::pool::RefusedThread;
use gantrycd_checks::{CheckRunner, Finding, Reviewer};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::{FileVersions, Workspace, relative};
use gantrycd_inputs::settings::Settings;
use gantrycd_network::git::{GitChange, GitError};
use serde::Serialize;

use super::LoadedWorkspace;
use super::output::ProblemCounts;

/// A question to git, which runs while the command reads the workspace.
pub(super) struct RevisionLookup {
    name: String,
    change: std::io::Result<JoinHandle<Result<GitChange, GitError>>>,
}

/// The change since a revision.
pub(super) struct ChangeSince {
    /// The revision as the user has named it.
    name: String,
    bases: BaseRevisions,
    pub(super) git: GitChange,
}

/// The comparison with a revision, as JSON output has it.
#[derive(Clone, Serialize)]
pub(super) struct SinceSummary {
    pub(super) revision: String,
    /// The merge base.
    commit: String,
    /// The number of commits of the revision that the checkout lacks.
    commits_behind: usize,
    /// The problems that are left out, because the revision has them too.
    pub(super) older: ProblemCounts,
    /// The parts of the change or of the revision that could not be compared.
    pub(super) gaps: Vec<String>,
    /// The edits that weren't checked, with one line for each cause.
    pub(super) unchecked: Vec<String>,
}

/// The result of `check --since`.
pub(super) struct SinceResult {
    /// The workspace with its assumptions. The findings refer to it, but it must never be asked which
    /// stacks have a state.
    pub(super) snapshot: Snapshot,
    pub(super) summary: SinceSummary,
}

impl RevisionLookup {
    /// Starts to read the change since the revision `name`, in a thread. `path` is absolute, and in
    /// the workspace.
    pub(super) fn start(path: &Path, name: &str) -> Self {
        let root = super::workspace_root(path);
        let revision = name.to_owned();
        Self {
            name: name.to_owned(),
            change: thread::Builder::new().spawn(move || GitChange::read(&root, &revision)),
        }
    }

    /// Adds the changes of nested repositories, which only the workspace knows.
    pub(super) fn finish(self, workspace: &Workspace) -> Result<ChangeSince, String> {
        let own = self
            .change
            .map_err(|it| RefusedThread(it).to_string())?
            .join();
        let own = own.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        let nested = workspace
            .versioned_roots()
            .into_iter()
            .filter(|it| **it != *workspace.root)
            .map(|root| {
                let change = GitChange::read(&root, &self.name);
                change.map_err(|error| format!("{}: {error}", relative(&workspace.root, &root)))
            });
        let git = match own {
            Ok(own) => nested.fold(own, add_nested_clone),
            Err(error) if find_repository_root(&workspace.root).is_some() => {
                return Err(error.to_string());
            }
            Err(error) => nested
                .reduce(|first, second| Ok(first?.join(second?)))
                .ok_or(error.to_string())??,
        };
        Ok(ChangeSince {
            bases: BaseRevisions::for_all(BaseRevision {
                name: self.name.clone(),
                arrived_at: git.find_arrival(&workspace.root, &self.name),
                extends_old_states: false,
                outdated_submodules: git.outdated_submodules.clone(),
            }),
            name: self.name,
            git,
        })
    }
}

/// Adds the edits of a nested clone to a change. The change may have chosen another version of a
/// clone, such as one with modules. So the clone's files stay unversioned, and it need not have the
/// revision.
fn add_nested_clone(mut change: GitChange, clone: Result<GitChange, String>) -> GitChange {
    match clone {
        Ok(mut clone) => {
            change.files.append(&mut clone.files);
            change.filtered.append(&mut clone.filtered);
        }
        Err(reason) => change.gaps.push(format!(
            "changes in a nested repository were not checked: {reason}"
        )),
    }
    change
}

impl ChangeSince {
    /// Analyses the workspace as the revision has it. If the checkout is behind, `loaded.snapshot` becomes
    /// its merge.
    pub(super) fn analyse_older(&self, loaded: &mut LoadedWorkspace) -> OlderSnapshot {
        for gap in &self.git.gaps {
            super::print_message(format!("warning: {gap}"));
        }
        if let Some(branch) = self.find_branch(&loaded.snapshot) {
            loaded.snapshot =
                (loaded.analyzer).analyse_merge(&mut loaded.workspace, branch, |_, _| {});
        }
        let overlay = loaded
            .workspace
            .build_overlay(self.older_files(&loaded.snapshot).clone());
        (loaded.analyzer).analyse_revision(&mut loaded.workspace, &self.bases, overlay)
    }

    /// Analyzes the workspace as if the revision had been applied.
    pub(super) fn assume_applied(&self, loaded: &mut LoadedWorkspace) -> Snapshot {
        let older = self.analyse_older(loaded);
        loaded
            .analyzer
            .assume_applied(&mut loaded.workspace, &older)
            .0
    }

    /// The workspace at the merge base, and then at the revision if that is newer.
    pub(super) fn analyse_commits(&self, loaded: &LoadedWorkspace) -> Vec<Snapshot> {
        let mut versions = vec![self.git.files.clone()];
        if !self.git.newer.is_empty() {
            versions.push(
                versions[0]
                    .clone()
                    .into_iter()
                    .chain(self.git.newer.clone())
                    .collect(),
            );
        }
        let snapshots = versions.into_iter().map(|files| {
            let mut workspace = loaded.workspace.clone();
            let mut analyzer = loaded.analyzer.fork();
            let overlay = workspace.build_overlay(files);
            analyzer
                .analyse_revision(&mut workspace, &self.bases, overlay)
                .snapshot
        });
        snapshots.collect()
    }

    /// Describes the checkout as a branch that lacks newer commits. Returns `None` if the checkout
    /// is not behind.
    fn find_branch<'a>(&'a self, checkout: &'a Snapshot) -> Option<Branch<'a>> {
        (!self.git.newer.is_empty()).then_some(Branch {
            checkout,
            bases: &self.bases,
            older: &self.git.files,
            newer: &self.git.newer,
        })
    }

    fn older_files<'a>(&'a self, snapshot: &'a Snapshot) -> &'a FileVersions {
        snapshot
            .merge
            .as_ref()
            .map_or(&self.git.files, |merge| &merge.older)
    }

    /// Returns the findings that the change introduces, and stores their snapshot in `loaded.review`.
    /// `prepare` can change the severity of a finding before it is compared.
    pub(super) fn review(
        self,
        loaded: &mut LoadedWorkspace,
        prepare: impl Fn(&mut Finding),
    ) -> Result<Vec<Finding>, String> {
        let editor = &Settings::default();
        let mut all = CheckRunner::new(&loaded.snapshot, editor);
        let checkout = &all.by_file().clone();
        if let Some(branch) = self.find_branch(&loaded.snapshot) {
            all.update_for_merge(
                (&mut loaded.workspace, &mut loaded.analyzer),
                branch,
                editor,
            );
            loaded.snapshot = all.snapshot().clone();
        }
        let reviewer = Reviewer {
            workspace: &mut loaded.workspace,
            analyzer: &mut loaded.analyzer,
            editor,
            bases: &self.bases,
            files: self.older_files(&loaded.snapshot),
            filtered: &self.git.filtered,
            checkout,
        };
        let unversioned = reviewer
            .find_unversioned_files(&all, |files| self.git.retain_unversioned(files))
            .map_err(|error| error.to_string())?;
        let review = reviewer.review(&all, unversioned, prepare);
        let mut new = Vec::new();
        let mut old = Vec::new();
        for reviewed in review.findings {
            if reviewed.is_new {
                new.push(reviewed.finding);
            } else {
                old.push(reviewed.finding);
            }
        }
        let older = ProblemCounts::without_reported(&review.snapshot, old, &new);
        let mut gaps = self.git.gaps;
        gaps.extend(review.gaps.into_iter().map(|gap| gap.message.to_string()));
        loaded.review = Some(SinceResult {
            snapshot: review.snapshot,
            summary: SinceSummary {
                revision: self.name,
                commit: self.git.commit,
                commits_behind: self.git.commits_behind,
                older,
                gaps,
                unchecked: Vec::new(),
            },
        });
        Ok(new)
    }
}
