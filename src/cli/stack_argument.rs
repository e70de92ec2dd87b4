//! Interprets a command-line argument that refers to a single stack.
//!
//! Users may type a stack name such as `live/web@blue`, or a path that their shell completed, such
//! as `./web/`. This module turns the argument into candidate stack names, which the caller then
//! looks up.

use std::path::{Path, PathBuf};

use gantrycd_base::files::canonical_path;
use gantrycd_inputs::project::{normalize, relative};

/// Lists the stack names that `argument` could mean, in order of preference: the literal name, a
/// path relative to the workspace `root`, and a path relative to the `current` directory.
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
    // Try the argument verbatim too, because an external stack's name isn't a path.
    let name = (!is_path).then(|| argument.into());
    name.into_iter().chain(names).collect()
}

/// Splits an argument into its directory and its `@NAME` suffix, which is empty if there is none.
pub(super) fn split_suffix(argument: &str) -> (&str, &str) {
    let suffix = argument
        .rfind('@')
        .filter(|at| !argument[*at..].contains('/'));
    argument.split_at(suffix.unwrap_or(argument.len()))
}
