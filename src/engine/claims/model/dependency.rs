//! Describes how one stack (the *reader*) depends on another (the *owner*): through a data source
//! that reads one of its objects, through `terraform_remote_state`, or through a Terragrunt
//! dependency.
//!
//! Dependencies aren't problems in themselves, but they determine the apply order and can form
//! cycles. Each end is either a [row](gantrycd_identity::StateRow) or a whole stack.

use crate::model::keys::RowOrStack;
use crate::model::timing::Timing;

/// A stack's dependency on an object that another stack manages, or on that stack's state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StackDependency {
    /// The data source, or the whole downstream stack if the dependency is declared in Terragrunt.
    pub reader: RowOrStack,
    /// The resource that manages the object, or the whole upstream stack if its state is read.
    pub owner: RowOrStack,
    pub timing: Timing,
    /// Whether the state belongs to another of the owner's Terraform workspaces. That workspace's
    /// own dependencies are unknown, so this one can't prove a cycle.
    pub(crate) reads_unfetched_workspace: bool,
    /// Whether the data source found the object as part of a list. gantrycd doesn't track these
    /// dependencies, so they aren't exported. They can't prove a cycle either, because an empty
    /// list doesn't fail a plan.
    pub is_in_list: bool,
}

impl StackDependency {
    /// Whether the dependency is declared in a Terragrunt block.
    pub fn is_declared(&self) -> bool {
        self.reader.row().is_none()
    }

    /// Whether the owner has to be applied first, so that the dependency can be part of a cycle.
    pub fn forces_order(&self) -> bool {
        !self.reads_unfetched_workspace && !self.is_in_list
    }

    /// Returns the name of the dependency's kind in JSON output.
    pub fn kind(&self) -> &'static str {
        match (self.reader.row(), self.owner.row()) {
            (None, _) => "declared",
            (Some(_), Some(_)) => "inferred",
            (Some(_), None) => "remote-state",
        }
    }
}
