//! Gives access to the variable files of both revisions, from which environments are built.

use std::path::Path;

use gantrycd_base::versions::Versions;
use gantrycd_inputs::project::{CandidateFiles, EnvironmentFiles, InputSources, StackInput};
use gantrycd_plan::LazyStack;
use gantrycd_plan::causes::has_stores;

use crate::revision::changed_files::ChangedFiles;
use crate::snapshot::Snapshot;

pub(crate) struct EnvironmentSources<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) changed: &'a ChangedFiles,
    pub(super) inputs: Versions<&'a InputSources>,
    /// The homes of the changed variable files, below which are the stacks that may use them.
    changed_homes: Vec<&'a Path>,
}

impl<'a> EnvironmentSources<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot, changed: &'a ChangedFiles) -> Self {
        let revision = snapshot.revision.as_ref();
        let files = changed.list_variable_files().filter_map(|path| {
            let candidates = find_candidates(snapshot);
            candidates.new.get(path).or(candidates.old.get(path))
        });
        Self {
            snapshot,
            changed,
            inputs: Versions {
                old: revision.map_or(&snapshot.sources, |it| &it.older_sources),
                new: &snapshot.sources,
            },
            changed_homes: files.map(|it| &*it.home).collect(),
        }
    }

    /// Whether the change edits a file of one of the environments of an otherwise unedited stack.
    pub(crate) fn has_edited_file(&self, stack: &StackInput) -> bool {
        let stacks = Versions {
            old: stack,
            new: stack,
        };
        (self.changed_homes.iter()).any(|it| stack.directory.starts_with(it))
            && (find_files(self.snapshot, stacks).environments.iter())
                .any(|it| it.list_files().any(|path| self.changed.has(path)))
    }
}

/// Returns the variable files that the snapshot's stacks may be given with `-var-file`.
pub fn candidate_files(snapshot: &Snapshot) -> &CandidateFiles {
    let stacks = snapshot.stacks.iter_lazy().map(|it| &***it);
    let find = || CandidateFiles::new(&snapshot.sources, stacks, |it| is_module(snapshot, it));
    snapshot.query_cache.get_or_compute(find)
}

/// A directory that only declares variables, for stacks to link to, doesn't count.
fn is_module(snapshot: &Snapshot, directory: &Path) -> bool {
    let mut unused = snapshot.unused_directories.iter().map(|it| &it.module);
    !snapshot.nodes_of_directory(directory).is_empty()
        || unused.any(|it| {
            *it.directory == *directory && !(it.resources().is_empty() && it.calls.is_empty())
        })
}

/// Without a base revision, both versions are the current one.
fn find_candidates(snapshot: &Snapshot) -> Versions<&CandidateFiles> {
    struct Older(CandidateFiles);
    let new = candidate_files(snapshot);
    let old = snapshot.revision.as_ref().map_or(new, |revision| {
        let older = revision.edited.values().chain(revision.deleted.values());
        let stacks = snapshot.stacks.iter_lazy().chain(older).map(|it| &***it);
        let find = || {
            Older(CandidateFiles::new(&revision.older_sources, stacks, |it| {
                is_module(snapshot, it)
            }))
        };
        &snapshot.query_cache.get_or_compute(find).0
    });
    Versions { old, new }
}

/// Whether a stack's inputs are left to guess. Terragrunt and a saved plan supply their own.
pub(super) fn has_environments(stack: &StackInput) -> bool {
    stack.unit.is_none() && stack.plan.is_none()
}

pub(super) fn find_files(snapshot: &Snapshot, stacks: Versions<&StackInput>) -> EnvironmentFiles {
    let is_open = |it: &StackInput| has_environments(it) && it.var_files.is_none();
    if is_open(stacks.old) && is_open(stacks.new) {
        EnvironmentFiles::find(find_candidates(snapshot), stacks)
    } else {
        EnvironmentFiles::default()
    }
}

/// Whether a variable file describes an environment of a stack that has stores, so that comparing
/// the stack with a base revision takes the file's edits into account.
pub fn is_environment_file(snapshot: &Snapshot, path: &Path) -> bool {
    let Some(file) = candidate_files(snapshot).get(path) else {
        return false;
    };
    let uses_file = |stack: &LazyStack| {
        let edited = snapshot
            .revision
            .as_ref()
            .and_then(|it| it.find_edited(stack.id));
        let stacks = Versions::<&StackInput> {
            old: edited.map_or(stack, |it| it),
            new: stack,
        };
        let files = find_files(snapshot, stacks);
        (files.environments.iter()).any(|it| it.list_files().any(|own| **own == *path))
    };
    let mut stacks = snapshot.stacks.iter_lazy();
    stacks.any(|it| it.directory.starts_with(&file.home) && uses_file(it) && has_stores(it))
}
