//! Detects resource addresses inside a module that we couldn't read, or only have an outdated copy
//! of.
//!
//! If `module "vpc"` hasn't been downloaded, we can't find a block for `module.vpc.aws_vpc.this` in
//! the state. That must not be mistaken for a deleted block, which would mean that the next apply
//! destroys the VPC.

use gantrycd_identity::Address;
use gantrycd_inputs::project::{ModuleTree, NodeId};

use crate::model::{StackContext, Uncertainty};

/// A module call, identified by the calling module and the call's name.
pub(crate) type ModuleCall<'a> = (NodeId, &'a str);

/// Finds the outermost module call in `address` that is declared, but whose module is unread or
/// outdated.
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
    /// Explains why a module that contains `address` wasn't read, or returns `None` if there is no
    /// such module.
    pub fn explain_unread_module(&self, address: &Address) -> Option<Uncertainty> {
        let (caller, call) = find_unread_call(self.tree.as_ref()?, address)?;
        Uncertainty::for_call(self, caller, call)
    }
}
