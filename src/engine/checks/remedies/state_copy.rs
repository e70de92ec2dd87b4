//! Advice for a state that was left behind when a stack's backend configuration changed. The usual
//! solution is to copy it to the new address.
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
//! A stack that has the old state's configuration but a different address is a *relocated stack*.
//! We only advise copying if there is exactly one, it is the same deployment, and no other stack
//! uses the new address. Otherwise the copy could overwrite another state, or cause the relocated
//! stack to destroy objects.

use gantrycd_analysis::{AbandonedState, DeploymentDifference, Snapshot, StateContent};
use gantrycd_base::text::quote;
use gantrycd_inputs::project::{StackId, WrittenStates};

use crate::model::steps::Backend;
use crate::model::{Command, Finding, NoteVisibility};

/// How to copy a state. We avoid suggesting `init -migrate-state`, because in a fresh clone it
/// succeeds without moving anything.
const COPY_STATE: &str = "to copy the state, run `init -reconfigure` and `state pull` against the \
    old backend. Run `init -reconfigure` against the new one, followed by `state push` only if \
    `state list` shows no resources";

const REVIEW_COPY: &str = "Review the next plan, because it destroys any resource that is in the \
    copied state but not in the configuration";

const RENAME_STEPS: &str = "a renamed workspace keeps its state. If `init` has created an empty \
    workspace with the new name, delete that one first. After the rename, run `gantrycd-ls refresh \
    --all`";

/// Proof that an abandoned state belongs at exactly one new address, which no other stack uses.
pub(crate) struct StateCopy(Backend);

impl StateCopy {
    /// Proves that an abandoned state can be copied to the relocated stack's address. `all` lists
    /// every abandoned state in the workspace. On failure, returns the advice to show instead.
    pub(crate) fn prove(
        snapshot: &Snapshot,
        state: &AbandonedState,
        all: &[AbandonedState],
    ) -> Result<Self, Backend> {
        if let Some(uncertainty) = find_uncertainty(snapshot, state, all) {
            return Err(Backend::RestoreOrCompare(uncertainty));
        }
        let relocated_stack = state.relocated_stacks[0];
        let stack = snapshot.stacks.lazy(relocated_stack);
        if state.is_for_workspaces || !matches!(stack.written_states(), WrittenStates::Own) {
            let check = Command::fetch([relocated_stack.name(), "--all-workspaces"]);
            return Ok(Self(Backend::CopyWorkspaces { check }));
        }
        let content = StateContent::new(stack);
        Ok(Self(Backend::Copy {
            relocated_stack,
            check: (content != StateContent::Empty)
                .then(|| Command::fetch([relocated_stack.name()])),
        }))
    }

    pub(crate) fn advise(self, finding: Finding) -> Finding {
        let last = match self.0 {
            Backend::CopyWorkspaces { .. } => {
                "Repeat this for each workspace, and then run `gantrycd-ls refresh --all \
                 --all-workspaces`"
            }
            _ => "Then run `gantrycd-ls refresh --all`",
        };
        let steps = format!("{COPY_STATE}. {last}. {REVIEW_COPY}");
        finding
            .with_step(self.0)
            .with_notes_for(NoteVisibility::Messages, [steps])
    }

    /// Adds advice to rename the workspace in a service such as HCP Terraform. There is no need to
    /// fetch first, because the service rejects a name that is already taken.
    pub(crate) fn advise_rename(self, finding: Finding, old: &str, new: &str) -> Finding {
        let (old, new) = (old.to_owned(), new.to_owned());
        finding
            .with_step(Backend::RenameWorkspace { old, new })
            .with_notes_for(NoteVisibility::Reports, [RENAME_STEPS])
    }
}

/// Looks for a reason why copying the state to the relocated stack may be unsafe, worded as a
/// clause that can follow "because".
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

/// Finds another stack that uses the same state address as `relocated_stack`, or did in the base
/// revision.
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
