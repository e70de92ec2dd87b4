//! The remedy for a state that stays at its old address: the user takes it to the new one.
//!
//! ```hcl
//! terraform {
//!   backend "s3" {
//!     bucket = "shop-states"
//!     key    = "live/jobs" # The state is still at "jobs".
//!   }
//! }
//! ```
//!
//! The stack that has the code of the old state is its heir. The help advises a copy only if there
//! is one heir, it is the same deployment, and no other stack has the new address. Otherwise the
//! copy could overwrite another state, or make the heir destroy objects.

use gantrycd_analysis::{AbandonedState, DeploymentDifference, Snapshot, StateContent};
use gantrycd_base::text::quote;
use gantrycd_inputs::project::StackId;

use crate::model::steps::Backend;
use crate::model::{Command, Finding};

/// `init -migrate-state` is no advice: in a fresh clone, it succeeds and moves nothing.
const COPY_STEPS: [&str; 2] = [
    "to copy the state, run `init -reconfigure` and `state pull` against the old backend. Run \
     `init -reconfigure` against the new one, followed by `state push` only if `state list` shows \
     no resources. Then run `gantrycd-ls refresh --all`",
    "review the next plan, because it destroys any resource that is in the copied state but not \
     in the configuration",
];

const RENAME_STEPS: [&str; 2] = [
    "a renamed workspace keeps its state. After the rename, run `gantrycd-ls refresh --all`",
    "if `init` has created an empty workspace with the new name, delete that one first",
];

/// One state fits one new address, which no other stack has.
pub(crate) struct StateCopy {
    relocated_stack: StackId,
    /// The fetch that must first show that the new address is empty.
    check: Option<Command>,
}

impl StateCopy {
    /// Proves that an abandoned state may be copied to the address of its heir. `all` are the
    /// abandoned states of the workspace. The error is the help to show without that proof.
    pub(crate) fn prove(
        snapshot: &Snapshot,
        state: &AbandonedState,
        all: &[AbandonedState],
    ) -> Result<Self, Backend> {
        if let Some(uncertainty) = find_uncertainty(snapshot, state, all) {
            return Err(Backend::RestoreOrCompare(uncertainty));
        }
        let relocated_stack = state.relocated_stacks[0];
        let check = if state.is_for_workspaces {
            Some(Command::fetch([relocated_stack.name(), "--all-workspaces"]))
        } else if StateContent::new(snapshot.stacks.lazy(relocated_stack)) == StateContent::Empty {
            None
        } else {
            Some(Command::fetch([relocated_stack.name()]))
        };
        Ok(Self {
            relocated_stack,
            check,
        })
    }

    pub(crate) fn advise(self, finding: Finding) -> Finding {
        let Self {
            relocated_stack,
            check,
        } = self;
        finding
            .with_step(Backend::Copy {
                relocated_stack,
                check,
            })
            .with_details(COPY_STEPS)
    }

    /// Adds the help to rename the workspace in a service such as HCP Terraform. It asks for no
    /// fetch first, because the service refuses a name that exists.
    pub(crate) fn advise_rename(self, finding: Finding, old: &str, new: &str) -> Finding {
        let (old, new) = (old.to_owned(), new.to_owned());
        finding
            .with_step(Backend::RenameWorkspace { old, new })
            .with_details(RENAME_STEPS)
    }
}

/// Finds a reason why the state may not fit its heir, as a clause after "because".
fn find_uncertainty(
    snapshot: &Snapshot,
    state: &AbandonedState,
    all: &[AbandonedState],
) -> Option<String> {
    let [relocated_stack] = state.relocated_stacks[..] else {
        return Some("its resources are now declared in several stacks".to_owned());
    };
    if let Some(other) = all
        .iter()
        .find(|it| it.former != state.former && it.relocated_stacks.contains(&relocated_stack))
    {
        return Some(format!(
            "{relocated_stack} also contains the configuration of {}",
            other.former
        ));
    }
    if !state.is_for_workspaces
        && let Some(other) = find_other_owner(snapshot, relocated_stack)
    {
        return Some(format!("the new address also belongs to {other}"));
    }
    let cached = snapshot.stacks.lazy(relocated_stack).foreign_state.as_ref();
    if state.resource_count.is_none() && cached.is_some_and(|it| !it.file.rows.is_empty()) {
        return Some("it was last fetched from a third address, and may still be there".to_owned());
    }
    Some(match state.difference.as_ref()? {
        DeploymentDifference::Place => {
            format!("{relocated_stack} uses a different account or region")
        }
        DeploymentDifference::Login => format!("{relocated_stack} uses different credentials"),
        DeploymentDifference::Input(name) => format!("{} has a different value", quote(name)),
        DeploymentDifference::MissingBlock(address) => {
            format!(
                "{relocated_stack} doesn't declare {} and would destroy it",
                quote(address)
            )
        }
    })
}

/// Another stack that has the address of `relocated_stack`, or had it before the change.
fn find_other_owner(snapshot: &Snapshot, relocated_stack: StackId) -> Option<StackId> {
    let address = snapshot.stacks.lazy(relocated_stack).find_state_address()?;
    let former = snapshot
        .revision
        .as_ref()
        .and_then(|it| it.former_owner(&address));
    snapshot
        .claim_indexes()
        .flat_map(|claims| claims.states.owners(&address))
        .copied()
        .chain(former)
        .find(|owner| *owner != relocated_stack)
}
