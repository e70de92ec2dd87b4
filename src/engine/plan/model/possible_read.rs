//! Reads of outputs whose state or name is unknown.
//!
//! For example, a stack passes all of `data.terraform_remote_state.network.outputs` to a module. A
//! rehearsal then shows which outputs it needs: it evaluates the stack with the outputs that
//! `network` has after its next apply.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::StateAddress;
use serde::{Deserialize, Serialize};

use super::uncertainty::Uncertainty;

/// The outputs that a stack may need, although no reference certainly names one of them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct PossibleRead {
    /// The address of the state, with `*` for each unknown part.
    pub state: Arc<StateAddress>,
    /// `None` if all outputs escape as one value.
    pub(crate) name: Option<ArcStr>,
    /// `None` if a rehearsal decides whether the stack needs an output.
    pub uncertainty: Option<Uncertainty>,
}

impl PossibleRead {
    pub(crate) fn escaping(state: Arc<StateAddress>) -> Self {
        Self {
            state,
            name: None,
            uncertainty: None,
        }
    }

    /// Whether the loss of an output is worth a warning without a rehearsal.
    pub fn may_read(&self, state: &StateAddress, name: &str) -> bool {
        self.uncertainty.is_some()
            && self.name.as_ref().is_none_or(|own| own == name)
            && self.state.may_match(state)
    }
}
