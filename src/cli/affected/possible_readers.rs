//! Finds the stacks whose providers may read a file, as `archive_file` does with a function's code
//! and `helm_release` with a chart.
//!
//! We don't know which arguments name files. An unnecessary plan is harmless, so a file counts for
//! the nearest stack or module above it, and for any module with a string that leads to it, such as
//! `"${path.module}/../functions/api"`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::normalize;
use gantrycd_inputs::project::StackId;

pub(super) fn find_possible_readers(snapshot: &Snapshot, files: &[&PathBuf]) -> BTreeSet<StackId> {
    let ancestors: BTreeSet<_> = files.iter().flat_map(|it| it.ancestors()).collect();
    let mut readers = BTreeSet::new();
    let mut users: BTreeMap<&Path, Vec<StackId>> = BTreeMap::new();
    for stack in snapshot.stacks.iter_lazy() {
        users.entry(&stack.directory).or_default().push(stack.id);
        for module in stack.tree.iter().flat_map(|tree| tree.distinct_modules()) {
            users.entry(&module.directory).or_default().push(stack.id);
            let strings = (module.files.iter()).flat_map(|it| it.source().text().split('"'));
            let mut paths =
                strings.filter_map(|it| outer_path(it, &module.directory, &stack.directory));
            readers.extend(paths.any(|it| ancestors.contains(&*it)).then_some(stack.id));
        }
    }
    let nearest = files
        .iter()
        .filter_map(|file| file.ancestors().find_map(|it| users.get(it)));
    readers.extend(nearest.flatten());
    readers
}

/// Returns the known part of a relative path that leaves its directory. A bare `../..` doesn't
/// count, because that would include every neighboring stack.
fn outer_path(text: &str, module: &Path, stack: &Path) -> Option<PathBuf> {
    let (base, path) = match text.strip_prefix("${path.module}/") {
        Some(path) => (module, path),
        None => (stack, text.trim_start_matches("${path.root}/")),
    };
    path.strip_prefix("../")?;
    let known = match path.split_once("${") {
        Some((start, _)) => start.rsplit_once('/')?.0,
        None => path,
    };
    Path::new(known).file_name()?;
    Some(normalize(&base.join(known)))
}
