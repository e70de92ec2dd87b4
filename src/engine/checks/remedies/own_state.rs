//! Advice for two stacks whose backends point to the same state, typically because a directory was
//! copied. One of them needs a different key, and it matters which:
//!
//! ```hcl
//! # This block is in both stack `orders` and `search`, a new copy of it.
//! terraform {
//!   backend "s3" {
//!     bucket = "shop-states"
//!     key    = "orders.tfstate"
//!   }
//! }
//! ```
//!
//! Here `search` must move. If `orders` got the new key instead, it would start with an empty
//! state, and `search` would destroy its objects. The help therefore only names a stack if the
//! user's change or the state shows which one is right.

use gantrycd_analysis::{AbandonedState, Snapshot};
use gantrycd_inputs::project::{StackId, StackInput, locating_arguments};

use crate::model::steps::{Backend, Investigate, KeyEvidence, Step};

/// Which of the stacks that share a state must move to another address, if we can tell.
pub(crate) enum StackToRelocate {
    Proven(StackId, KeyEvidence),
    Unknown { has_state: bool },
}

impl StackToRelocate {
    /// Decides which of `stacks` must move, preferring one whose address was edited, then a new
    /// one, then `stranger`. That is the stack whose apply would destroy the other's resources, if
    /// there is exactly one.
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

    /// Returns advice on which backend argument to change, or on how to investigate if we can't
    /// tell which stack must move.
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
