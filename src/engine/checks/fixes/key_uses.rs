//! Finds the code that selects a tag by its key.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" {
//!   bucket = "logs-${var.tags["gantrycd:resource-identity-realm"]}"
//! }
//! ```
//!
//! A fix that corrects this tag would also change the bucket. The trial, which plans the stacks
//! with the edits of a fix, sees only the arguments that it predicts. So a fix leaves a tag alone
//! if other code reads it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::LazyStack;
use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// Whether the files of a stack use a key. Each of its findings can ask that.
#[derive(Default)]
struct SearchedKeys(Mutex<FxHashMap<Box<str>, bool>>);

/// Whether a stack with the file has `tags["KEY"]`, `tags.KEY`, `lookup(tags, "KEY")` or
/// `KEY = string`.
pub(crate) fn is_key_used(snapshot: &Snapshot, path: &Path, key: &str) -> bool {
    let has_key = |path: &Arc<Path>| {
        // Removing the comments copies the text, so it comes second.
        let file = snapshot.file(path);
        file.is_some_and(|file| has_use(file.source().text(), key) && has_use(&file.code(), key))
    };
    let is_in_stack = |id: StackId| {
        let stack = snapshot.stacks.lazy(id);
        let SearchedKeys(known) = stack.query_cache.get_or_init(SearchedKeys::default);
        let search = || list_paths(stack).any(has_key);
        *known.lock().entry(key.into()).or_insert_with(search)
    };
    snapshot.github().paths().iter().any(has_key)
        || snapshot
            .stacks_affected_by(path)
            .into_iter()
            .any(is_in_stack)
}

fn has_use(code: &str, key: &str) -> bool {
    code.match_indices(key).any(|(start, _)| {
        let before = &code[..start];
        let after = &code[start + key.len()..];
        if after.starts_with(|it: char| it.is_alphanumeric() || "-_".contains(it)) {
            return false;
        }
        let is_padding = |it: char| it.is_whitespace() || "\"\\".contains(it);
        let lead = before.trim_end_matches(is_padding);
        let after = after.trim_start_matches(is_padding);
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
    let mut paths: BTreeSet<_> = snapshot.github().paths().iter().collect();
    for id in snapshot.stacks_affected_by(path) {
        paths.extend(list_paths(snapshot.stacks.lazy(id)));
    }
    paths
}

fn list_paths(stack: &LazyStack) -> impl Iterator<Item = &Arc<Path>> {
    let modules = stack.tree.iter().flat_map(|tree| tree.distinct_modules());
    let files = modules.flat_map(|it| &it.files).map(|file| &file.path);
    files.chain(stack.unit.iter().flat_map(|unit| unit.read_files()))
}
