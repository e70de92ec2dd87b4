//! Maintains an index from each module directory to the stacks that use it.
//!
//! Every call with `source = "../modules/db"` is a *node* in its stack's module tree. After an edit
//! in `modules/db`, the index tells us which stacks have to be planned again.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::project::{NodeId, StackId, StackInput};
use gantrycd_plan::Stacks;
use rustc_hash::FxHashMap;

use crate::snapshot::{ModuleNodeRef, PathMap, Snapshot};

impl Snapshot {
    /// Updates the index for the `changed` stacks, or rebuilds it if stacks were added or removed.
    /// It must still describe the `previous` stacks.
    pub(crate) fn update_node_index(&mut self, previous: &Stacks, changed: &BTreeSet<StackId>) {
        if !previous.has_same_ids(&self.stacks) {
            self.module_nodes = index_module_nodes(&self.stacks);
            return;
        }
        for &id in changed {
            let before = previous.lazy(id);
            let after = self.stacks.lazy(id);
            update_module_nodes(&mut self.module_nodes, id, before, after);
        }
    }
}

/// Lists the nodes in a stack's module tree, each with its module's directory.
fn nodes_by_directory(stack: &StackInput) -> Vec<(Arc<Path>, ModuleNodeRef)> {
    let in_stack = |node| ModuleNodeRef {
        stack: stack.id,
        node,
    };
    let nodes = stack
        .tree
        .iter()
        .flat_map(|it| it.nodes().iter_enumerated());
    let directories = nodes.map(|(node, it)| (it.module.directory.clone(), in_stack(node)));
    let mut directories: Vec<_> = directories.collect();
    // A Terragrunt unit's root module also contains generated files and the files next to
    // `terragrunt.hcl`, which may be in other directories.
    for file in stack.unit.iter().flat_map(|unit| &unit.module.files) {
        if let Some(directory) = file.path.parent()
            && !directories
                .iter()
                .any(|(known, at)| at.node == NodeId::ROOT && **known == *directory)
        {
            directories.insert(0, (directory.into(), in_stack(NodeId::ROOT)));
        }
    }
    directories
}

/// Builds the index from scratch. Each module's nodes are sorted by stack.
fn index_module_nodes(stacks: &Stacks) -> PathMap<Arc<[ModuleNodeRef]>> {
    // Group by pointer first. Nodes of the same module share one `Arc<Path>`, and a pointer is much
    // faster to hash than a path.
    let mut by_pointer = FxHashMap::default();
    for (directory, node) in stacks.iter_lazy().flat_map(|it| nodes_by_directory(it)) {
        let entry = by_pointer.entry(Arc::as_ptr(&directory));
        entry.or_insert((directory, Vec::new())).1.push(node);
    }
    let mut by_path: FxHashMap<Arc<Path>, Vec<ModuleNodeRef>> = FxHashMap::default();
    for (directory, nodes) in by_pointer.into_values() {
        by_path.entry(directory).or_default().extend(nodes);
    }
    let sorted = by_path.into_iter().map(|(directory, mut nodes)| {
        nodes.sort_unstable();
        (directory, nodes.into())
    });
    sorted.collect()
}

/// Updates the index after stack `at` has changed from `before` to `after`.
fn update_module_nodes(
    module_nodes: &mut PathMap<Arc<[ModuleNodeRef]>>,
    at: StackId,
    before: &StackInput,
    after: &StackInput,
) {
    let before = nodes_by_directory(before);
    let after = nodes_by_directory(after);
    if before == after {
        return;
    }
    let touched: BTreeSet<_> = before.iter().chain(&after).map(|(path, _)| path).collect();
    for directory in touched {
        let others = module_nodes.get(directory).into_iter().flat_map(|it| &**it);
        let mut all: Vec<_> = others.filter(|node| node.stack != at).copied().collect();
        let here = after.iter().filter(|(path, _)| path == directory);
        all.extend(here.map(|(_, node)| *node));
        all.sort_unstable();
        if all.is_empty() {
            module_nodes.remove(directory);
        } else {
            module_nodes.insert(directory.clone(), all.into());
        }
    }
}
