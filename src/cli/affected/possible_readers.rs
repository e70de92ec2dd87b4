//! Finds the stacks whose providers may read a file, as `archive_file` does with a function's code
//! and `helm_release` with a chart.
//!
//! We don't know which arguments name files. An unnecessary plan is harmless, so a file counts for
//! the nearest stack or module above it, and for any stack with a value that leads to it, such as
//! `"${path.module}/../functions/api"`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::find_named_paths;
use rayon::prelude::*;

pub(super) fn find_possible_readers(snapshot: &Snapshot, files: &[&PathBuf]) -> BTreeSet<StackId> {
    if files.is_empty() {
        return BTreeSet::new();
    }
    let ancestors: BTreeSet<_> = files.iter().flat_map(|it| it.ancestors()).collect();
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let naming = stacks.filter(|stack| {
        let paths = find_named_paths(&stack.evaluation_context());
        stack.drop_inactive_bodies();
        paths.iter().any(|it| ancestors.contains(&**it))
    });
    let mut readers: BTreeSet<_> = naming.map(|it| it.id).collect();
    let mut users: BTreeMap<&Path, Vec<StackId>> = BTreeMap::new();
    for stack in snapshot.stacks.iter_lazy() {
        users.entry(&stack.directory).or_default().push(stack.id);
        for module in stack.tree.iter().flat_map(|tree| tree.distinct_modules()) {
            users.entry(&module.directory).or_default().push(stack.id);
        }
    }
    let nearest = files
        .iter()
        .filter_map(|file| file.ancestors().find_map(|it| users.get(it)));
    readers.extend(nearest.flatten());
    readers
}
