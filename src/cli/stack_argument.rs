//! The name of one stack on the command line. It may be a path, as a shell completes it.

use std::path::{Path, PathBuf};

use gantrycd_base::files::canonical_path;
use gantrycd_inputs::project::{normalize, relative};

/// The names that an argument can mean, in this order: the name of a stack, a path from the root of
/// the workspace, and a path from the directory `current`.
pub(super) fn possible_names(argument: &str, root: &Path, current: &Path) -> Vec<Box<str>> {
    let (directory, suffix) = split_suffix(argument);
    let suffix = if suffix == "@default" { "" } else { suffix };
    let path = normalize(&current.join(directory));
    let is_path = Path::new(directory).starts_with(".") || Path::new(directory).starts_with("..");
    let paths: [Option<PathBuf>; _] = [
        (!is_path).then(|| normalize(&root.join(directory))),
        Some(path.clone()),
        canonical_path(path).ok(),
    ];
    let names = paths
        .into_iter()
        .flatten()
        .map(|path| format!("{}{suffix}", relative(root, &path)).into());
    // The name of an external stack is not a path.
    let name = (!is_path).then(|| argument.into());
    name.into_iter().chain(names).collect()
}

/// Splits an argument into the directory and the suffix `@NAME`, which may be empty.
pub(super) fn split_suffix(argument: &str) -> (&str, &str) {
    let suffix = argument
        .rfind('@')
        .filter(|at| !argument[*at..].contains('/'));
    argument.split_at(suffix.unwrap_or(argument.len()))
}
