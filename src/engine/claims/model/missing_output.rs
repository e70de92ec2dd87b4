//! Describes an output that downstream stacks read through `terraform_remote_state` or a Terragrunt
//! `dependency`, but that its *owner* (the stack that writes the state) won't provide.
//!
//! The output may be about to be removed, may never have existed, or may change shape so that a
//! part the readers need is gone.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::ShapeChange;
use serde::{Deserialize, Serialize};

/// An output, or part of one, that other stacks need but that won't be in the state after its
/// owner's next apply.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct MissingOutput {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    pub owner: StackId,
    /// Whether the output is currently in the state, meaning that it is the next apply that takes
    /// it away.
    pub is_recorded: bool,
    /// Set if the output remains, and only its shape changes.
    pub shape_change: Option<ShapeChange>,
}

impl MissingOutput {
    /// Returns the command that is certain to fail for the readers. For Terragrunt units this is
    /// `apply`, because a mock output may let `plan` succeed.
    pub fn failing_command(&self) -> &'static str {
        match *self.state {
            StateAddress::Unit(_) => "apply",
            _ => "plan",
        }
    }
}
