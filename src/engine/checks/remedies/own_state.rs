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

use crate::model::{Phrase, Step, codes};

/// The stack that must leave a shared state.
pub(crate) struct Departure(Leaver);

enum Leaver {
    /// It has left a state of its own for this one.
    Edited(StackId),
    /// The change adds it.
    New(StackId),
    /// The state has resources that only the other stack declares.
    Stranger(StackId),
    Unknown {
        has_state: bool,
    },
}

impl Departure {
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
            abandoned.iter().any(|state| state.heirs == [**id])
                || revision.is_some_and(|it| it.edits_address(snapshot.stacks.lazy(**id)))
        };
        let is_new = |id: &&StackId| revision.is_some_and(|it| it.is_new_stack(**id));
        let has_state = stacks
            .iter()
            .any(|id| snapshot.stacks.lazy(*id).real_state().is_some());
        Self(if let Some(id) = stacks.iter().filter(is_edited).max() {
            Leaver::Edited(*id)
        } else if let Some(id) = stacks.iter().filter(is_new).max() {
            Leaver::New(*id)
        } else if has_state && let Some(id) = stranger {
            Leaver::Stranger(id)
        } else {
            Leaver::Unknown { has_state }
        })
    }

    /// The help that says which argument of the backend to change. It leaves out the value, which
    /// can contain credentials.
    pub(crate) fn help(&self, stack: &StackInput, is_prefix: bool) -> Phrase {
        let key = stack
            .backend
            .as_deref()
            .and_then(|it| locating_arguments(&it.kind).last());
        let argument = if is_prefix {
            "workspace_key_prefix"
        } else {
            key.copied().unwrap_or("path")
        };
        let whereabouts = if stack.unit.is_none() && stack.backend_arguments.contains_key(argument)
        {
            " in the pipeline and in `backend_config`"
        } else {
            ""
        };
        let separate = |id| {
            format!(
                "give {id} its own `{argument}`{whereabouts}, and run `init -reconfigure` there"
            )
        };
        match self.0 {
            Leaver::Edited(id) => format!("restore the `{argument}` of {id}, because its own state is still at the old address").into(),
            Leaver::New(id) => format!("{}. If it replaces the other stack, delete that directory instead", separate(id)).into(),
            Leaver::Stranger(id) => format!("if {id} had another `{argument}`, restore that. Otherwise {}", separate(id)).into(),
            Leaver::Unknown { has_state } => {
                let mut help = Phrase::from("apply neither stack until you know whose state this is. ");
                if !has_state {
                    help = help.then(Step::fetch("")).then(", or ");
                }
                help.then(Step::manual(codes::SHARED_STATE))
            }
        }
    }
}
