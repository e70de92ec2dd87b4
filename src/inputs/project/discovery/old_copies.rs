//! Marks a downloaded module as outdated if it isn't pinned and the stack's state is newer than the
//! download.
//!
//! Suppose `refresh --modules` fetched `?ref=main` on Monday and the stack was applied on Tuesday.
//! That apply may have used a later commit with additional resources, and comparing the state with
//! Monday's copy would wrongly predict that they get destroyed.

use std::sync::Arc;
use std::time::SystemTime;

use rustc_hash::FxHashSet;

use crate::project::{ModuleNode, ModuleTree, NodeId, StackDefinition, StackInput};
use crate::terragrunt::Unit;

impl StackDefinition {
    /// Returns the latest time at which the last apply could have run. Fetching the same state
    /// again doesn't change it.
    fn recorded_at(&self) -> Option<SystemTime> {
        let state = self.state.as_ref()?;
        state.file.first_cached_at.or(state.modified)
    }

    /// Returns the version of a Terragrunt unit to use for this stack. If the unit's root module is
    /// an unpinned download older than the state, the result is marked as outdated.
    pub fn unit_marked_if_outdated<'a>(&self, unit: &'a Arc<Unit>) -> &'a Arc<Unit> {
        if is_older(unit.current_at, self.recorded_at()) {
            unit.with_outdated_download()
        } else {
            unit
        }
    }
}

impl StackInput {
    /// Marks unpinned module downloads as outdated if they're older than the state and the state
    /// may have resources in them. The stack gets its own copy of the tree, since other stacks may
    /// share the original.
    pub fn with_stale_downloads_marked(mut self) -> Self {
        let recorded_at = self.recorded_at();
        let is_old = |node: &ModuleNode| is_older(node.current_at, recorded_at);
        let tree = self.tree.as_ref();
        let Some(tree) = tree.filter(|tree| tree.nodes().iter().any(is_old)) else {
            return self;
        };
        let with_rows = self.find_nodes_with_rows(tree);
        let may_get_moved_rows = |node: NodeId| {
            tree.with_callers(node)
                .skip(1)
                .any(|caller| !caller.module.refactorings.is_empty())
        };
        let old = tree.nodes().iter_enumerated().filter(|(id, node)| {
            is_old(node) && (with_rows.contains(id) || may_get_moved_rows(*id))
        });
        let old: Vec<_> = old.map(|(id, _)| id).collect();
        if !old.is_empty() {
            self.tree = Some(Arc::new(tree.with_old_copies(&old)));
        }
        self
    }

    /// Returns the called modules that have a resource instance in the state, either directly or in
    /// a nested module.
    fn find_nodes_with_rows(&self, tree: &ModuleTree) -> FxHashSet<NodeId> {
        let records = self.temporary_records();
        let paths = records.unpack_all().iter().flat_map(|record| {
            record
                .row
                .address
                .module
                .steps()
                .iter()
                .scan(NodeId::ROOT, |node, (name, _)| {
                    *node = tree.child(*node, name)?;
                    Some(*node)
                })
        });
        paths.collect()
    }
}

fn is_older(copy: Option<SystemTime>, state: Option<SystemTime>) -> bool {
    copy.zip(state).is_some_and(|(copy, state)| copy < state)
}
