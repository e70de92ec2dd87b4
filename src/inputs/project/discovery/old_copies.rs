//! Distrusts the stored copy of a branch or of a range of versions if the state is newer. The last
//! apply may have used a later version, whose new resources the copy would seem to destroy.

use std::sync::Arc;
use std::time::SystemTime;

use rustc_hash::FxHashSet;

use crate::project::{ModuleNode, ModuleTree, NodeId, StackDefinition, StackInput};
use crate::terragrunt::Unit;

impl StackDefinition {
    /// The latest time at which the last apply may have run. A fetch of the same state leaves it alone.
    fn recorded_at(&self) -> Option<SystemTime> {
        let state = self.state.as_ref()?;
        state.file.first_cached_at.or(state.modified)
    }

    /// A unit as it counts for this stack: with a gap if its root module is an old copy.
    pub fn view_unit<'a>(&self, unit: &'a Arc<Unit>) -> &'a Arc<Unit> {
        if is_older(unit.current_at, self.recorded_at()) {
            unit.with_outdated_download()
        } else {
            unit
        }
    }
}

impl StackInput {
    /// Gives the stack its own tree if an old copy may have recorded rows. That copy is outdated.
    pub fn with_old_copies_outdated(mut self) -> Self {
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

    /// The called modules with a recorded row, at any depth.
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
