//! Detects code that reads a tag by its key, so that fixes can leave such tags alone.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" {
//!   bucket = "logs-${var.tags["gantrycd:resource-identity-realm"]}"
//! }
//! ```
//!
//! A fix that corrects this tag would also rename the bucket. Validating the fix by planning the
//! edited stacks isn't enough to catch that, because we only predict some arguments. This module
//! therefore searches the source text for uses of the key.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::LazyStack;
use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// Caches whether a stack's files use each key, since many findings may ask the same question.
#[derive(Default)]
struct SearchedKeys(Mutex<FxHashMap<Box<str>, bool>>);

/// Whether any stack affected by the file at `path`, or any GitHub settings file or workflow,
/// appears to read `key`. Recognizes `tags["KEY"]`, `tags.KEY`, `lookup(tags, "KEY")` and type
/// constraints such as `KEY = string`.
pub(crate) fn is_key_used(snapshot: &Snapshot, path: &Path, key: &str) -> bool {
    let has_key = |path: &Arc<Path>| {
        // Search the raw text first, because stripping comments makes a copy.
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

/// Lists the configuration files of every stack affected by the file at `path`, plus the GitHub
/// settings files and workflows.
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
