//! The `--since REV` option, which determines what has changed since the merge base with `REV`.
//!
//! `RevisionLookup` queries Git in the background and yields a `ChangeSince`. `check` uses that to
//! report only the findings that the change introduces, while `affected`, `finish-move` and
//! `refresh` use it to analyze the older files. If `REV` has newer commits that the checkout lacks,
//! the workspace is analyzed as if they had been merged.

use std::path::Path;
use std::thread::{self, JoinHandle};

use gantrycd_analysis::{BaseRevision, BaseRevisions, Branch, OlderSnapshot, Snapshot};
use gantrycd_base::pool::RefusedThread;
use gantrycd_checks::{CheckRunner, Finding, Reviewer};
use gantrycd_inputs::git::{GitChange, GitError};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::{FileVersions, relative};
use gantrycd_inputs::settings::Settings;
use serde::Serialize;

use super::LoadedWorkspace;
use super::output::ProblemCounts;

/// A Git query that runs in the background while the command loads the workspace.
pub(super) struct RevisionLookup {
    name: String,
    change: std::io::Result<JoinHandle<Result<GitChange, GitError>>>,
}

/// The files that differ between the checkout and a base revision, with methods to analyze both
/// sides.
pub(super) struct ChangeSince {
    /// The revision as the user spelled it.
    name: String,
    bases: BaseRevisions,
    pub(super) git: GitChange,
}

/// The summary of a comparison with a base revision, as reported in JSON output.
#[derive(Clone, Serialize)]
pub(super) struct SinceSummary {
    pub(super) revision: String,
    /// The merge base commit.
    commit: String,
    /// The number of commits in the revision that the checkout doesn't have.
    commits_behind: usize,
    /// The problems that aren't reported because they also exist in the revision.
    pub(super) older: ProblemCounts,
    /// Descriptions of the parts of the change or revision that couldn't be compared.
    pub(super) gaps: Vec<String>,
    /// The edits that weren't checked, with one line for each cause.
    pub(super) unchecked: Vec<String>,
}

/// The result of `check --since`.
pub(super) struct SinceResult {
    /// The summary's gaps that are about modules which aren't downloaded.
    pub(crate) module_gaps: Vec<String>,
    /// The snapshot that the findings refer to. It may contain assumed state (derived from the base
    /// revision for stacks that have none), so never use it to tell which stacks have state.
    pub(super) snapshot: Snapshot,
    pub(super) summary: SinceSummary,
}

impl RevisionLookup {
    /// Starts a thread that reads the changes since revision `name`. `path` must be an absolute
    /// path inside the workspace.
    pub(super) fn start(path: &Path, name: &str) -> Self {
        let root = super::workspace_root(path);
        let revision = name.to_owned();
        Self {
            name: name.to_owned(),
            change: thread::Builder::new().spawn(move || GitChange::read(&root, &revision)),
        }
    }

    /// Waits for Git, then adds the changes in nested repositories, which aren't known until the
    /// workspace has been loaded. Fails if a partial clone lacks a file that a stack uses.
    pub(super) fn finish(self, loaded: &LoadedWorkspace) -> Result<ChangeSince, String> {
        let workspace = &loaded.workspace;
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
        let change = ChangeSince {
            bases: BaseRevisions::for_all(BaseRevision {
                name: self.name.clone(),
                arrived_at: git.find_arrival(&workspace.root, &self.name),
                outdated_submodules: git.outdated_submodules.clone(),
            }),
            name: self.name,
            git,
        };
        if change.needs_unfetched_file(loaded) {
            return Err(change.git.missing_files().to_string());
        }
        Ok(change)
    }
}

/// Adds the edits in a nested clone to `change`.
///
/// The change itself may have switched the clone (of a module repository, say) to another version.
/// The clone's files are therefore still treated as unversioned, and a clone that lacks the
/// revision is only noted as not checked.
fn add_nested_clone(mut change: GitChange, clone: Result<GitChange, String>) -> GitChange {
    match clone {
        Ok(mut clone) => {
            change.files.append(&mut clone.files);
            change.unread.append(&mut clone.unread);
        }
        Err(reason) => change.gaps.push(format!(
            "changes in a nested repository were not checked: {reason}"
        )),
    }
    change
}

impl ChangeSince {
    /// Analyzes the workspace as it is in the base revision. If the checkout is behind, this also
    /// replaces `loaded.snapshot` with a merge of the two.
    pub(super) fn analyze_older(&self, loaded: &mut LoadedWorkspace) -> OlderSnapshot {
        for gap in &self.git.gaps {
            super::print_message(format!("warning: {gap}"));
        }
        if let Some(branch) = self.find_branch(&loaded.snapshot) {
            loaded.snapshot =
                (loaded.analyzer).analyze_merge(&mut loaded.workspace, branch, |_, _| {});
        }
        let overlay = loaded
            .workspace
            .build_overlay(self.older_files(&loaded.snapshot).clone());
        (loaded.analyzer).analyze_revision(&mut loaded.workspace, &self.bases, overlay)
    }

    /// Analyzes the workspace as if the revision had been applied.
    pub(super) fn assume_applied(&self, loaded: &mut LoadedWorkspace) -> Snapshot {
        let older = self.analyze_older(loaded);
        loaded
            .analyzer
            .assume_applied(&mut loaded.workspace, &older)
            .0
    }

    /// Returns a snapshot of the merge base, followed by one of the revision itself if it has newer
    /// changes.
    pub(super) fn analyze_commits(&self, loaded: &LoadedWorkspace) -> Vec<Snapshot> {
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
                .analyze_revision(&mut workspace, &self.bases, overlay)
                .snapshot
        });
        snapshots.collect()
    }

    /// Whether a stack of any compared version uses a file that a partial clone lacks.
    fn needs_unfetched_file(&self, loaded: &LoadedWorkspace) -> bool {
        let unfetched = &self.git.unread.unfetched;
        if unfetched.is_empty() {
            return false;
        }
        let commits = self.analyze_commits(loaded);
        let snapshots = commits.iter().chain([&loaded.snapshot]);
        let mut stacks = snapshots.flat_map(|it| it.stacks.iter_lazy());
        stacks.any(|stack| !stack.used_paths(unfetched).is_empty())
    }

    /// Returns the inputs for merging the revision's newer commits into the checkout, or `None` if
    /// the checkout isn't behind.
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

    /// Returns the findings that the change introduces, followed by those that comments accept, and
    /// stores their snapshot and a summary in `loaded.review`. `prepare` may adjust a finding's severity before it is compared with the
    /// base, and `unreported` holds the codes that the caller is going to filter out.
    pub(super) fn review(
        self,
        loaded: &mut LoadedWorkspace,
        unreported: &[&'static str],
        prepare: impl Fn(&mut Finding),
    ) -> Result<(Vec<Finding>, Vec<Finding>), String> {
        let editor = &Settings::default();
        let mut all = CheckRunner::for_filter(&loaded.snapshot, editor, unreported);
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
            filtered: &self.git.unread.filtered,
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
        gaps.extend(review.gaps.iter().map(|gap| gap.message.to_string()));
        let module_gaps = review.gaps.iter().filter(|gap| gap.is_about_modules());
        loaded.review = Some(SinceResult {
            module_gaps: module_gaps.map(|gap| gap.message.to_string()).collect(),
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
        Ok((new, review.accepted))
    }
}
