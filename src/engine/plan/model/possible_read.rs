//! Describes reads of other stacks' outputs where the state address or the output name is unknown.
//!
//! For example, a stack may pass all of `data.terraform_remote_state.network.outputs` to a module.
//! To find out which outputs it really needs, an `OutputSimulation` evaluates it against the
//! outputs that `network` will have after its next apply.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::StateAddress;
use serde::{Deserialize, Serialize};

use super::uncertainty::Uncertainty;

/// Outputs that a stack may depend on, even though no reference definitely names them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct PossibleRead {
    /// The state address, with `*` for each unknown part.
    pub state: Arc<StateAddress>,
    /// The output's name, or `None` if any output may be read, as when they are all passed on as
    /// one value.
    pub name: Option<ArcStr>,
    /// Why the read is uncertain, or `None` if an `OutputSimulation` decides whether an output is
    /// needed.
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

    /// Whether removing the output `name` from `state` warrants a warning without running a
    /// simulation.
    pub fn may_read(&self, state: &StateAddress, name: &str) -> bool {
        self.uncertainty.is_some()
            && self.name.as_ref().is_none_or(|own| own == name)
            && self.state.may_match(state)
    }
}
