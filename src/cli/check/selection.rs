//! Selects the findings that the paths of `check` stand for.
//!
//! A path selects its files and its stacks. The findings of a stack count wherever their block is,
//! for example in a shared module.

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
    /// The stacks in the paths.
    stacks: BTreeSet<StackId>,
    /// The files outside of the paths that have a finding, and that these stacks use.
    shared_files: BTreeSet<PathBuf>,
    /// The other stacks that have a finding, and have a plan or use one of the files.
    changed_stacks: BTreeSet<StackId>,
}

impl<'a> PathSelection<'a> {
    /// Selects the stacks and files that the absolute `paths` concern. Only the stacks and files of
    /// `findings` are examined.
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
        // A hook may pass only a lock file or a script. It stands for the module beside it.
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
        // A mistake in gantrycd.hcl affects all paths.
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

/// Lists the stacks that cause a finding. A stack that starts to use a removed object causes the
/// harm too, but has no finding of its own.
fn list_causing_stacks(finding: &Finding) -> impl Iterator<Item = StackId> {
    let is_removal = ["breaks-reader", "destroys-parent"].contains(&finding.code);
    let conflicts = finding.conflict.iter();
    // The reader of an output has `missing-output`.
    let conflicts = conflicts.filter(move |it| is_removal && it.missing_output().is_none());
    let new = conflicts
        .flat_map(|it| it.consumers.iter())
        .filter(|it| it.is_new && it.is_harmed());
    finding
        .responsible_stacks()
        .chain(new.map(|consumer| consumer.party.stack))
}

/// Whether a finding counts for each file that its stack uses. A plain duplicate or a cycle usually
/// is older than the edit of such a file, so it counts only if `--since` shows that it is new.
fn is_about_apply(snapshot: &Snapshot, finding: &Finding) -> bool {
    finding.caused_harm() > Some(Harm::Overwrites)
        || finding.is_about_order()
        || !finding.moved_stacks.is_empty()
        || snapshot.revision.is_some()
}

/// The paths, and the files below them. The directory of a stack stands only for that stack: before
/// its apply, the harm of another stack that reads one of its files is no reason to stop.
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
    // A directory also stands for the files that were deleted from it.
    directories.retain(|directory| !own.iter().any(|it| it.starts_with(directory)));
    let targets: Vec<_> = files.iter().flat_map(canonical_path).collect();
    files
        .into_iter()
        .chain(targets)
        .chain(directories)
        .collect()
}
