//! Decides which findings `check PATH...` reports. Every stack is analyzed regardless of the paths,
//! which only filter the output.
//!
//! A path selects the findings in its files, and the findings of the stacks under it, even if their
//! block is in a shared module elsewhere. A path such as `modules/vpc/main.tf` also selects the
//! breaking changes and apply order findings of the stacks that use that file, so that a pre-commit
//! hook can pass just the changed files.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::canonical_path;
use gantrycd_checks::Finding;
use gantrycd_claims::Harm;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::LazyStack;

pub struct PathSelection<'a> {
    snapshot: &'a Snapshot,
    paths: &'a [PathBuf],
    /// The stacks whose directories are under the paths.
    stacks: BTreeSet<StackId>,
    /// Files outside the paths that `stacks` use, and that contain a finding not tied to any stack.
    shared_files: BTreeSet<PathBuf>,
    /// Stacks outside the paths that have a saved plan or use a selected file. Only their findings
    /// about the next apply are selected.
    changed_stacks: BTreeSet<StackId>,
}

impl<'a> PathSelection<'a> {
    /// Works out which stacks and files the absolute `paths` select. Outside the paths, only the
    /// stacks and files involved in `findings` are examined.
    pub fn new(snapshot: &'a Snapshot, paths: &'a [PathBuf], findings: &[Finding]) -> Self {
        let stacks = snapshot.stacks.iter_lazy();
        let inside: Vec<_> = stacks
            .filter(|stack| is_in_paths(paths, &stack.directory))
            .collect();
        let stacks: BTreeSet<_> = inside.iter().map(|stack| stack.id).collect();
        let mut other_files = BTreeSet::new();
        let mut other_stacks = BTreeSet::new();
        for finding in findings
            .iter()
            .filter(|it| !is_in_paths(paths, &it.location.path))
        {
            if finding.stack().is_none() {
                other_files.insert(finding.location.path.to_path_buf());
            } else if is_about_apply(snapshot, finding) {
                other_stacks.extend(list_causing_stacks(finding));
            }
        }
        let mut shared_files = BTreeSet::new();
        if !other_files.is_empty() {
            shared_files.extend(
                inside
                    .iter()
                    .flat_map(|it| it.used_paths(&other_files))
                    .cloned(),
            );
        }
        let files = LazyCell::new(|| list_files(snapshot, paths, &inside));
        // A hook may pass just a lock file or a script, which selects the module in the same
        // directory.
        let directories = paths
            .iter()
            .filter(|it| it.is_file())
            .filter_map(|it| it.parent());
        let nodes = directories.flat_map(|it| snapshot.nodes_of_directory(it));
        let beside: BTreeSet<_> = nodes.map(|node| node.stack).collect();
        let changed = (other_stacks.difference(&stacks))
            .filter_map(|id| snapshot.stacks.get_lazy(*id))
            .filter(|stack| {
                stack.plan.is_some()
                    || beside.contains(&stack.id)
                    || !files.is_empty() && !stack.used_paths(&files).is_empty()
            });
        let changed_stacks = changed.map(|stack| stack.id).collect();
        Self {
            snapshot,
            paths,
            stacks,
            shared_files,
            changed_stacks,
        }
    }

    pub fn contains(&self, finding: &Finding) -> bool {
        let path = &finding.location.path;
        // A mistake in `gantrycd.hcl` affects every path.
        if finding.code == "workspace-file" || is_in_paths(self.paths, path) {
            return true;
        }
        if finding.stack().is_none() {
            let broken = self.snapshot.broken_terragrunt_files().get(path);
            let mut entry_files = broken.into_iter().flat_map(|it| &it.entry_files);
            return entry_files.any(|file| is_in_paths(self.paths, file))
                || self.shared_files.contains(&**path);
        }
        let is_about_apply = is_about_apply(self.snapshot, finding);
        list_causing_stacks(finding).any(|stack| {
            self.stacks.contains(&stack) || is_about_apply && self.changed_stacks.contains(&stack)
        })
    }
}

pub(crate) fn is_in_paths(paths: &[PathBuf], path: &Path) -> bool {
    paths.iter().any(|part| path.starts_with(part))
}

/// Lists the stacks that cause `finding`. This includes a consumer that starts using an object that
/// is being removed, since it shares the blame but has no finding of its own.
fn list_causing_stacks(finding: &Finding) -> impl Iterator<Item = StackId> {
    let is_removal = ["breaks-reader", "destroys-parent"].contains(&finding.code);
    let conflicts = finding.conflict.iter();
    // A stack that reads a removed output does have its own finding, `missing-output`.
    let conflicts = conflicts.filter(move |it| is_removal && it.missing_output().is_none());
    let new = conflicts
        .flat_map(|it| it.consumers.iter())
        .filter(|it| it.is_new && it.is_harmed());
    finding
        .responsible_stacks()
        .chain(new.map(|consumer| consumer.party.stack))
}

/// Whether `finding` is about its stack's next apply, and is therefore selected by any file that
/// the stack uses.
///
/// A plain duplicate or a cycle usually predates the edit to such a file, so it only qualifies with
/// `--since`, which reports nothing but new findings.
fn is_about_apply(snapshot: &Snapshot, finding: &Finding) -> bool {
    finding.caused_harm() > Some(Harm::Overwrites)
        || finding.is_about_order()
        || !finding.moved_stacks.is_empty()
        || snapshot.revision.is_some()
}

/// Expands `paths` into the files they cover, including the targets of symbolic links.
///
/// The directories of `stacks` aren't expanded, because naming a stack's directory selects only
/// that stack. A check before its apply shouldn't fail because another stack that reads one of its
/// files has a problem.
fn list_files(
    snapshot: &Snapshot,
    paths: &[PathBuf],
    stacks: &[&Arc<LazyStack>],
) -> BTreeSet<PathBuf> {
    let own: BTreeSet<_> = stacks.iter().map(|stack| &*stack.directory).collect();
    let (mut directories, mut files): (Vec<_>, Vec<_>) =
        paths.iter().cloned().partition(|path| path.is_dir());
    directories.retain(|directory| !own.contains(&**directory));
    if !directories.is_empty() {
        let all = snapshot.list_all_files();
        files.extend(all.into_iter().filter(|file| {
            is_in_paths(&directories, file) && !file.ancestors().any(|it| own.contains(it))
        }));
    }
    // Keep the directories themselves, so that they match files that were deleted from them.
    directories.retain(|directory| !own.iter().any(|it| it.starts_with(directory)));
    let targets: Vec<_> = files.iter().flat_map(canonical_path).collect();
    files
        .into_iter()
        .chain(targets)
        .chain(directories)
        .collect()
}
