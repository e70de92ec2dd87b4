//! Finds the calls whose modules were not read.

use crate::engine::plan::model::{Doubt, StackContext};
use crate::identity::Address;
use crate::inputs::project::{ModuleTree, NodeId};

/// A module call, by its caller and its name.
pub(in crate::engine::plan) type ModuleCall<'a> = (NodeId, &'a str);

/// The first call above an address whose module was not read.
pub(in crate::engine::plan) fn find_unread_call<'a>(
    tree: &ModuleTree,
    address: &'a Address,
) -> Option<ModuleCall<'a>> {
    let mut node = NodeId::ROOT;
    for (name, _) in address.module.steps() {
        match tree.child(node, name) {
            Some(child) if !tree.nodes()[child].is_outdated => node = child,
            _ => {
                return tree.nodes()[node]
                    .module
                    .calls
                    .contains(name)
                    .then_some((node, name));
            }
        }
    }
    None
}

impl StackContext {
    /// Why a module above an address was not read. `None` if all were read.
    pub(crate) fn explain_unread_module(&self, address: &Address) -> Option<Doubt> {
        let (caller, call) = find_unread_call(self.tree.as_ref()?, address)?;
        Doubt::for_call(self, caller, call)
    }
}
