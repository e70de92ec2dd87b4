//! Helpers for building the path patterns that `init` proposes for `backend_files` and `var_files`.
//!
//! In these settings, `*` stands for the environment name, so `env/*.tfvars` covers
//! `env/dev.tfvars` and `env/prod.tfvars`. A wildcard only replaces whole words, which are
//! delimited by [`SEPARATORS`].

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

use gantrycd_base::files::path_text;
pub(super) use gantrycd_inputs::project::file_names::{SEPARATORS, words};
use gantrycd_inputs::project::relative;

/// Returns the relative path from `directory` to `file`, using `/` as the separator.
pub(super) fn path_from(directory: &Path, file: &Path) -> String {
    let mut ancestors = directory.ancestors().enumerate();
    match ancestors.find(|(_, it)| file.starts_with(it)) {
        Some((steps, common)) => "../".repeat(steps) + &relative(common, file),
        None => path_text(file).into_owned(),
    }
}

/// Whether a path is free of characters that the settings would interpret as a pattern.
pub(super) fn is_literal(path: &str) -> bool {
    !path.contains(['*', '?', '[', '{'])
}

/// Splits a path at slashes and dots.
pub(super) fn steps(path: &str) -> impl Iterator<Item = &str> {
    path.split(['/', '.'])
}

/// Returns every pattern that can be made by replacing consecutive words of one path segment with
/// `*`. Other occurrences of the same words are replaced too.
pub(super) fn wildcard_patterns(path: &str) -> BTreeSet<String> {
    let mut patterns = BTreeSet::new();
    for step in path.split('/').filter(|step| *step != "..") {
        let separators = || step.match_indices(SEPARATORS).map(|(at, _)| at);
        for start in [0].into_iter().chain(separators().map(|at| at + 1)) {
            let ends = separators().chain([step.len()]).filter(|end| *end > start);
            patterns.extend(ends.filter_map(|end| with_wildcard(path, &step[start..end])));
        }
    }
    patterns
}

/// Replaces each whole-word occurrence of `name` in `path` with `*`. Returns `None` if there is
/// none.
pub(super) fn with_wildcard(path: &str, name: &str) -> Option<String> {
    let is_whole = |range: &Range<usize>| {
        (range.start == 0 || path[..range.start].ends_with(SEPARATORS))
            && (range.end == path.len() || path[range.end..].starts_with(SEPARATORS))
    };
    let ranges = path.rmatch_indices(name).map(|(at, _)| at..at + name.len());
    let mut pattern = path.to_owned();
    for range in ranges.filter(is_whole) {
        pattern.replace_range(range, "*");
    }
    (pattern != path && !name.is_empty()).then_some(pattern)
}
