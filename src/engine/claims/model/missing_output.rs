//! An output that downstream stacks read, but that its owner no longer provides.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::ShapeChange;
use serde::{Deserialize, Serialize};

/// An output, or a part of it, that other stacks need and that its state lacks after the owner's
/// next apply.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct MissingOutput {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    pub owner: StackId,
    /// Whether the state has the output now, so that the next apply removes it.
    pub is_recorded: bool,
    /// `Some` if the output stays, and only its shape changes.
    pub shape_change: Option<ShapeChange>,
}

impl MissingOutput {
    /// The command that certainly fails for the readers. A unit may have a mock for `plan` alone.
    pub fn failing_command(&self) -> &'static str {
        match *self.state {
            StateAddress::Unit(_) => "apply",
            _ => "plan",
        }
    }
}
