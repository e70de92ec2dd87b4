//! Finds the code that selects a tag by its key.
//!
//! The trial sees only the arguments that it predicts. So a fix leaves a tag alone if other code reads it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use crate::engine::analysis::Snapshot;

/// Whether a stack with the file has `tags["KEY"]`, `tags.KEY`, `lookup(tags, "KEY")` or `KEY = string`.
pub(in crate::engine::checks) fn is_key_used(snapshot: &Snapshot, path: &Path, key: &str) -> bool {
    let paths = configuration_paths(snapshot, path).into_iter();
    let mut files = paths.filter_map(|path| snapshot.file(path));
    // Removing the comments copies the text, so it comes second.
    files.any(|file| has_use(file.source().text(), key) && has_use(&file.code(), key))
}

fn has_use(code: &str, key: &str) -> bool {
    code.match_indices(key).any(|(start, _)| {
        let (before, after) = (&code[..start], &code[start + key.len()..]);
        if after.starts_with(|it: char| it.is_alphanumeric() || "-_".contains(it)) {
            return false;
        }
        let is_padding = |it: char| it.is_whitespace() || "\"\\".contains(it);
        let (lead, after) = (
            before.trim_end_matches(is_padding),
            after.trim_start_matches(is_padding),
        );
        let value = after.strip_prefix('=').unwrap_or_default().trim_start();
        before.ends_with('.')
            || lead.ends_with(['[', ',']) && after.starts_with([']', ',', ')'])
            || value.starts_with("string")
            || value.starts_with("optional(")
    })
}

/// The files of all stacks that use a file.
pub(super) fn configuration_paths<'a>(
    snapshot: &'a Snapshot,
    path: &Path,
) -> BTreeSet<&'a Arc<Path>> {
    let mut paths = BTreeSet::from_iter(snapshot.github().paths());
    for id in snapshot.stacks_affected_by(path) {
        let stack = snapshot.stacks.lazy(id);
        let modules = stack.tree.iter().flat_map(|tree| tree.distinct_modules());
        paths.extend(modules.flat_map(|it| &it.files).map(|file| &file.path));
        paths.extend(stack.unit.iter().flat_map(|unit| unit.read_files()));
    }
    paths
}
