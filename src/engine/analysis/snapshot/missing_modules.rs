//! Finds the remote modules that a stack calls but that aren't installed, or are only installed in
//! an outdated version.
//!
//! We can't see the resources in such a module. Comparing this list between two versions of a stack
//! helps to tell a resource that was deleted from one that has merely become invisible, for example
//! after a module's `version` was bumped.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_inputs::project::StackInput;
use gantrycd_plan::GapReason;

/// Whether a remote module that was available in `old` is still called in `new`, but is no longer
/// available.
pub(crate) fn loses_module(old: &StackInput, new: &StackInput) -> bool {
    let lacked = find_missing_modules(old);
    find_missing_modules(new).into_keys().any(|call| {
        let mut nodes = old.tree.iter().flat_map(|tree| tree.current_nodes());
        !lacked.contains_key(&call)
            && call.is_none_or(|(directory, name)| {
                nodes.any(|(_, it)| {
                    *it.module.directory == *directory && it.module.calls.get(name).is_some()
                })
            })
    })
}

pub(crate) fn list_missing_modules(stack: &StackInput) -> BTreeSet<SourceAndVersion<'_>> {
    find_missing_modules(stack).into_values().collect()
}

fn find_missing_modules(stack: &StackInput) -> BTreeMap<Call<'_>, SourceAndVersion<'_>> {
    let mut missing = BTreeMap::new();
    if let Some(unit) = &stack.unit
        && unit.gap.map(GapReason::from) == Some(GapReason::ModuleNotInstalled)
    {
        missing.extend(unit.source.as_deref().map(|source| (None, (source, None))));
    }
    let Some(tree) = &stack.tree else {
        return missing;
    };
    for (id, node) in tree.current_nodes() {
        for name in node.module.calls.names() {
            let is_read = (tree.child(id, name)).is_some_and(|it| !tree.nodes()[it].is_outdated);
            if !is_read && tree.is_remote_call(id, name) {
                let version = node.module.call_version(name).map(|it| it.as_str());
                missing.extend(node.module.call_source(name).map(|it| {
                    (
                        Some((&*node.module.directory, name)),
                        (it.as_str(), version),
                    )
                }));
            }
        }
    }
    missing
}

/// A module call, identified by the calling module's directory and the call's name. `None` stands
/// for a Terragrunt unit's `source`.
type Call<'a> = Option<(&'a Path, &'a str)>;

/// The `source` and `version` arguments of a module call.
type SourceAndVersion<'a> = (&'a str, Option<&'a str>);
