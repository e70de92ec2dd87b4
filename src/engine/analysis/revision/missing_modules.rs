//! The remote modules that only the older revision lacks. Today's coverage does not count them.

use std::collections::BTreeSet;

use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_plan::GapReason;

use super::OlderSnapshot;

/// The source and the version of a module.
type SourceAndVersion<'a> = (&'a str, Option<&'a str>);

impl OlderSnapshot {
    /// The older stacks with a module that is not downloaded, and that today's stack does not lack.
    pub fn stacks_with_missing_modules(&self) -> impl Iterator<Item = StackId> {
        self.diff.stacks.iter().copied().filter(|id| {
            let successor = self.revision.successor(*id);
            let new = successor.and_then(|it| self.current.stacks.get_lazy(it));
            let counted = new.map(|it| find_missing_modules(it)).unwrap_or_default();
            let old = self.snapshot.stacks.get_lazy(*id);
            old.is_some_and(|it| !find_missing_modules(it).is_subset(&counted))
        })
    }
}

fn find_missing_modules(stack: &StackInput) -> BTreeSet<SourceAndVersion<'_>> {
    let mut missing = BTreeSet::new();
    if let Some(unit) = &stack.unit
        && unit.gap.map(GapReason::from) == Some(GapReason::ModuleNotInstalled)
    {
        missing.extend(unit.source.as_deref().map(|source| (source, None)));
    }
    let Some(tree) = &stack.tree else {
        return missing;
    };
    for (id, node) in tree.current_nodes() {
        for name in node.module.calls.names() {
            let is_read = (tree.child(id, name)).is_some_and(|it| !tree.nodes()[it].is_outdated);
            if !is_read && tree.is_remote_call(id, name) {
                let version = node.module.call_version(name).map(|it| it.as_str());
                missing.extend(
                    node.module
                        .call_source(name)
                        .map(|it| (it.as_str(), version)),
                );
            }
        }
    }
    missing
}
