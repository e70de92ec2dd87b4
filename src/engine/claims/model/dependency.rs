//! A dependency of one stack on another, through a data source or a Terragrunt block.

use crate::model::keys::RowOrStack;
use crate::model::timing::Timing;

/// A data source reads an object that another stack manages, or the state of that stack.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StackDependency {
    /// The data source, or the whole stack if Terragrunt's configuration declares the dependency.
    pub reader: RowOrStack,
    /// The resource, or the whole stack if its state is read.
    pub owner: RowOrStack,
    pub timing: Timing,
    /// Whether the state is that of another Terraform workspace of the owner. The dependencies of
    /// that workspace are unknown, so this one proves no cycle.
    pub(crate) reads_unfetched_workspace: bool,
    /// Whether the reader has found the object in a list. gantrycd knows no such
    /// dependency, and an empty list fails no plan, so it is not exported and proves no cycle.
    pub is_in_list: bool,
}

impl StackDependency {
    /// Whether the dependency comes from a Terragrunt block.
    pub fn is_declared(&self) -> bool {
        self.reader.row().is_none()
    }

    /// Whether the dependency can be part of a cycle.
    pub fn forces_order(&self) -> bool {
        !self.reads_unfetched_workspace && !self.is_in_list
    }

    /// The name of its kind in JSON output.
    pub fn kind(&self) -> &'static str {
        match (self.reader.row(), self.owner.row()) {
            (None, _) => "declared",
            (Some(_), Some(_)) => "inferred",
            (Some(_), None) => "remote-state",
        }
    }
}
