//! Finds the calls whose modules were not read.
//!
//! If `module "vpc"` is not downloaded, `module.vpc.aws_vpc.this` in the state has no block. That
//! must not look like a deleted block.

use gantrycd_identity::Address;
use gantrycd_inputs::project::{ModuleTree, NodeId};

use crate::model::{StackContext, Uncertainty};

/// A module call, by its caller and its name.
pub(crate) type ModuleCall<'a> = (NodeId, &'a str);

/// The first call above an address whose module was not read.
pub(crate) fn find_unread_call<'a>(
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
    pub fn explain_unread_module(&self, address: &Address) -> Option<Uncertainty> {
        let (caller, call) = find_unread_call(self.tree.as_ref()?, address)?;
        Uncertainty::for_call(self, caller, call)
    }
}
