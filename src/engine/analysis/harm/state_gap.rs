//! Determines whether we have up-to-date state for a stack, and if not, why. The reason is called a
//! [`StateGap`].
//!
//! For example, a stack with an S3 backend lacks current state if `refresh` has never fetched it,
//! or if its `key` has changed since. Every `check` run asks this for all stacks, so it is answered
//! without planning them.

use std::time::SystemTime;

use gantrycd_base::text::{count_noun, describe_stack};
use gantrycd_inputs::project::SavedPlanMismatch;
use gantrycd_inputs::settings::StateSettings;
use gantrycd_plan::LazyStack;

use crate::snapshot::Snapshot;

/// Why a stack has no current state. If several reasons apply, the first one is reported.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StateGap {
    /// The saved plan that the user passed doesn't match the stack.
    UnfittingPlan(SavedPlanMismatch),
    /// The state can't be read.
    Unreadable,
    /// The cached state is from this address, which the backend no longer points to.
    OtherAddress(Box<str>),
    /// No state was found or fetched.
    Missing,
    /// The backend is remote, but all we have is this local state or plan file.
    LeftOver(Box<str>),
    /// `refresh` found a different state in the backend, or none, and kept the cached one.
    Outdated,
    /// Some resource instances in the state can't be read.
    PartlyUnreadable,
    /// The state was cached by an older release, which omitted facts that the checks need.
    OlderRelease,
    /// The state, or the record that none exists, is older than `states.max_age_days`.
    Old { max_days: u64 },
}

impl StateGap {
    /// Describes the gap as a clause about the stack called `name`, for use in a message.
    pub fn describe(&self, name: &str) -> String {
        let name = describe_stack(name);
        match self {
            Self::Missing | Self::Unreadable => format!("{name} has no readable state"),
            Self::UnfittingPlan(misfit) => format!("the plan for {name} can't be used: {misfit}"),
            Self::OtherAddress(address) => {
                format!(
                    "the backend of {name} has changed, and its cached state is from the old \
                     address {address}"
                )
            }
            Self::LeftOver(path) => {
                format!(
                    "the only state for {name} is `{path}`, which doesn't come from its backend"
                )
            }
            Self::Outdated => {
                format!(
                    "the cached state of {name} is outdated: `refresh` found a different state in \
                     the backend, or none"
                )
            }
            Self::PartlyUnreadable => format!("part of the state of {name} can't be read"),
            Self::OlderRelease => {
                format!("the state of {name} was cached by an older version of gantrycd-ls")
            }
            Self::Old { max_days } => {
                let days = count_noun(*max_days as usize, "day");
                format!("the state of {name} is older than {days}")
            }
        }
    }
}

/// Finds the reason why a stack has no current state. Returns `None` if its state is current or it
/// needs none, because it was never applied or represents a Terraform workspace that can't exist.
pub fn find_state_gap(
    snapshot: &Snapshot,
    stack: &LazyStack,
    settings: &StateSettings,
    now: SystemTime,
) -> Option<StateGap> {
    if let Some(plan) = &stack.rejected_plan {
        return Some(StateGap::UnfittingPlan(plan.misfit.clone()));
    }
    match &stack.state {
        None if is_replaced_by_workspaces(snapshot, stack) => return None,
        None if !stack.unreadable.is_empty() => return Some(StateGap::Unreadable),
        None if !stack.is_never_applied() => {
            let address = stack.former_address().map(Box::from);
            return Some(address.map_or(StateGap::Missing, StateGap::OtherAddress));
        }
        Some(state) if stack.has_left_over_state() => {
            return Some(StateGap::LeftOver(snapshot.relative(&state.path)));
        }
        _ if stack.has_outdated_copy() => return Some(StateGap::Outdated),
        Some(state) if state.file.malformed_rows > 0 => {
            return Some(StateGap::PartlyUnreadable);
        }
        Some(state) if state.file.lacks_required_facts() => {
            return Some(StateGap::OlderRelease);
        }
        _ => {}
    }
    let max_days = settings.is_old(stack, now)?;
    Some(StateGap::Old { max_days })
}

/// Whether `stack` is the unused `default` workspace of a directory whose other workspaces or
/// environments have been cached.
fn is_replaced_by_workspaces(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    let mut siblings = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.directory == stack.directory);
    if stack.is_missing_default() {
        return siblings.any(|it| it.state.is_some() || it.is_never_applied());
    }
    // Tools such as Atmos generate a backend for each environment, and the user imports those
    // states.
    stack.origin.suffix().is_none()
        && stack.backend.is_none()
        && stack.unit.is_none()
        && stack.unreadable.is_empty()
        && stack.has_siblings()
        && siblings.any(|it| {
            it.local_state()
                .is_some_and(|state| state.file.cached_at.is_some())
        })
}
