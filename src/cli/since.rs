//! The option `--since REV`: compares the workspace with the commit at which a change began.

use std::collections::BTreeSet;
use std::path::Path;
use std::thread::{self, JoinHandle};

use gantrycd_analysis::{OlderSnapshot, Snapshot};
use gantrycd_base::pool::RefusedThread;
use gantrycd_base::text::{count_noun, join_briefly};
use gantrycd_checks::{Finding, Findings, Reviewer};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::{Workspace, relative};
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

    /// Adds the changes of nested repositories, which only the workspace knows.
    pub(super) fn finish(self, workspace: &Workspace) -> Result<ChangeSince, String> {
        let own = self
            .change
            .map_err(|it| RefusedThread(it).to_string())?
            .join();
        let own = own.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        let roots = workspace.versioned_roots().into_iter();
        let nested = roots.filter(|it| **it != *workspace.root).map(|root| {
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
            name: self.name,
            git,
        })
    }
}

/// The change may have chosen another version of a clone, such as one with modules. So its files stay
/// unversioned, and it need not have the revision.
fn add_nested_clone(mut change: GitChange, clone: Result<GitChange, String>) -> GitChange {
    match clone {
        Ok(mut clone) => {
            change.files.append(&mut clone.files);
            change.filtered.append(&mut clone.filtered);
        }
        Err(reason) => super::print_message(format!(
            "warning: the edits of a nested repository are not compared: {reason}"
        )),
    }
    change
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
        self.warn_of_filtered_files(&loaded.snapshot);
        let all = Findings::new(&loaded.snapshot, &Settings::default());
        let mut reviewer = Reviewer {
            workspace: &mut loaded.workspace,
            analyzer: &mut loaded.analyzer,
            editor: &Settings::default(),
            revision: &self.name,
            files: &self.git.files,
            arrived_at: None,
        };
        let unversioned = reviewer
            .find_unversioned_files(&all, |files| self.git.retain_unversioned(files))
            .map_err(|error| error.to_string())?;
        let review = reviewer.review(all, unversioned, prepare);
        self.warn_of_missing_modules(review.stacks_with_missing_modules);
        let older = ProblemCounts::without_reported(&review.snapshot, review.old, &review.new);
        loaded.review = Some(Review {
            snapshot: review.snapshot,
            summary: SinceSummary {
                revision: self.name,
                commit: self.git.commit,
                older,
            },
        });
        Ok(review.new)
    }

    fn warn_of_filtered_files(&self, snapshot: &Snapshot) {
        if self.git.filtered.is_empty() {
            return;
        }
        let stacks = snapshot.stacks.iter_lazy();
        let used = stacks.flat_map(|stack| stack.used_paths(&self.git.filtered));
        let names = BTreeSet::from_iter(used.map(|path| snapshot.relative(path)));
        if !names.is_empty() {
            super::print_message(format!(
                "warning: git stores {} through a filter, so an edit there is compared only with \
                 the states",
                join_briefly(names.len(), &names)
            ));
        }
    }

    fn warn_of_missing_modules(&self, count: usize) {
        if count > 0 {
            let (stacks, revision) = (count_noun(count, "stack"), &self.name);
            super::print_message(format!(
                "warning: {stacks} called modules at {revision} that are not installed, so their \
                 removed objects are not found: run `gantrycd-ls refresh --modules --since {revision}`"
            ));
        }
    }
}
