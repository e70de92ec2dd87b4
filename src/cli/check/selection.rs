//! Selects the findings that the paths of `check` stand for.
//!
//! A path selects its files and its stacks. The findings of a stack count wherever their block is,
//! for example in a shared module.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::engine::analysis::Snapshot;
use crate::engine::checks::Finding;
use crate::engine::claims::Harm;
use crate::inputs::project::StackId;

pub(super) struct PathSelection<'a> {
    snapshot: &'a Snapshot,
    paths: &'a [PathBuf],
    /// The stacks in the paths.
    stacks: BTreeSet<StackId>,
    /// The stacks that have a plan or use one of the files. Only their harm and their order count.
    changed_stacks: BTreeSet<StackId>,
}

impl<'a> PathSelection<'a> {
    /// `paths` are absolute.
    pub(super) fn new(snapshot: &'a Snapshot, paths: &'a [PathBuf]) -> Self {
        let stacks = || snapshot.stacks.iter_lazy();
        let inside = stacks().filter(|stack| is_in_paths(paths, &stack.directory));
        let with_plan = stacks().filter(|stack| stack.plan.is_some());
        let files = paths.iter().filter(|path| path.is_file());
        let users = files.flat_map(|file| stacks_using(snapshot, file));
        Self {
            snapshot,
            paths,
            stacks: inside.map(|stack| stack.id).collect(),
            changed_stacks: with_plan.map(|stack| stack.id).chain(users).collect(),
        }
    }

    pub(super) fn contains(&self, finding: &Finding) -> bool {
        let path = &finding.location.path;
        // A mistake in gantrycd.hcl affects all paths.
        if finding.code == "workspace-file" || is_in_paths(self.paths, path) {
            return true;
        }
        if finding.stack().is_none() {
            let broken = self.snapshot.broken_terragrunt_files().get(path);
            let mut entry_files = broken.into_iter().flat_map(|it| &it.entry_files);
            return entry_files.any(|file| is_in_paths(self.paths, file))
                || !stacks_using(self.snapshot, path).is_disjoint(&self.stacks);
        }
        let is_about_apply = finding.caused_harm() > Some(Harm::Overwrites)
            || finding.is_about_order()
            || !finding.moved_stacks.is_empty();
        finding.responsible_stacks().any(|stack| {
            self.stacks.contains(&stack) || is_about_apply && self.changed_stacks.contains(&stack)
        })
    }
}

pub(in crate::cli) fn is_in_paths(paths: &[PathBuf], path: &Path) -> bool {
    paths.iter().any(|part| path.starts_with(part))
}

/// The stacks that contain a file, or that take values from it.
fn stacks_using(snapshot: &Snapshot, path: &Path) -> BTreeSet<StackId> {
    let nodes = path.parent().map(|it| snapshot.nodes_of_directory(it));
    let by_directory = nodes.into_iter().flatten().map(|node| node.stack);
    let by_text = snapshot.file(path).map(|file| snapshot.stacks_of(file));
    by_directory
        .chain(by_text.into_iter().flatten())
        .chain(snapshot.stacks_passed(path))
        .collect()
}
