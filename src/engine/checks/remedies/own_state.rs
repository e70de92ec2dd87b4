//! The remedy for two stacks with one state: one of them gets another key.
//!
//! ```hcl
//! # In orders, and in its new copy search:
//! terraform {
//!   backend "s3" {
//!     bucket = "shop-states"
//!     key    = "orders.tfstate"
//!   }
//! }
//! ```
//!
//! Here `search` must leave. With a new key, `orders` would start empty, and `search` would destroy
//! its objects. So the help names a stack only if the change or a state shows which one.

use gantrycd_analysis::{AbandonedState, Snapshot};
use gantrycd_inputs::project::{StackId, StackInput, locating_arguments};

use crate::model::steps::{Backend, Investigate, KeyEvidence, Step};

/// The stack that must leave a shared state.
pub(crate) enum StackToRelocate {
    Proven(StackId, KeyEvidence),
    Unknown { has_state: bool },
}

impl StackToRelocate {
    /// Decides which stack must leave the state. `stranger` is the only one of the `stacks` whose
    /// apply destroys recorded resources of the other.
    pub(crate) fn prove(
        snapshot: &Snapshot,
        stacks: &[StackId],
        stranger: Option<StackId>,
        abandoned: &[AbandonedState],
    ) -> Self {
        let revision = snapshot.revision.as_ref();
        let is_edited = |id: &&StackId| {
            abandoned
                .iter()
                .any(|state| state.relocated_stacks == [**id])
                || revision.is_some_and(|it| it.edits_address(snapshot.stacks.lazy(**id)))
        };
        let is_new = |id: &&StackId| revision.is_some_and(|it| it.is_new_stack(**id));
        let has_state = stacks
            .iter()
            .any(|id| snapshot.stacks.lazy(*id).real_state().is_some());
        if let Some(id) = stacks.iter().filter(is_edited).max() {
            Self::Proven(*id, KeyEvidence::Edited)
        } else if let Some(id) = stacks.iter().filter(is_new).max() {
            let directory = |id: &StackId| &snapshot.stacks.lazy(*id).directory;
            if stacks
                .iter()
                .any(|other| other != id && directory(other) == directory(id))
            {
                Self::Proven(*id, KeyEvidence::NewEnvironment)
            } else {
                Self::Proven(*id, KeyEvidence::New)
            }
        } else if has_state && let Some(id) = stranger {
            Self::Proven(id, KeyEvidence::Stranger)
        } else {
            Self::Unknown { has_state }
        }
    }

    /// The help that says which argument of the backend to change.
    pub(crate) fn help(&self, stack: &StackInput, is_prefix: bool) -> Step {
        let key = stack
            .backend
            .as_deref()
            .and_then(|it| locating_arguments(&it.kind).last());
        let argument = if is_prefix {
            "workspace_key_prefix"
        } else {
            key.copied().unwrap_or("path")
        };
        match *self {
            Self::Proven(leaver, evidence) => Backend::OwnKey {
                stack: leaver,
                evidence,
                argument: argument.to_owned(),
                is_passed: stack.unit.is_none() && stack.backend_arguments.contains_key(argument),
            }
            .into(),
            Self::Unknown { has_state } => Investigate::WhoseState { has_state }.into(),
        }
    }
}
