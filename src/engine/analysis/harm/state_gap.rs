//! Decides whether a stack has a current state. It plans no stack, because each `check` asks this
//! for all stacks.
//!
//! For example, a stack with an S3 backend has a gap if `refresh` has never fetched its state, or
//! if its `key` has changed since.

use std::time::SystemTime;

use gantrycd_base::text::{count_noun, describe_stack};
use gantrycd_inputs::project::PlanMisfit;
use gantrycd_inputs::settings::StateSettings;
use gantrycd_plan::LazyStack;

use crate::snapshot::Snapshot;

/// Why a stack has no current state. The first reason that applies counts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StateGap {
    /// The real plan that the user passed for it does not fit.
    UnfittingPlan(PlanMisfit),
    /// Its state cannot be read.
    Unreadable,
    /// Its stored state is from this address, which its backend no longer has.
    OtherAddress(Box<str>),
    /// No state was found or fetched.
    Missing,
    /// It has only this file, a local state or a plan, although its backend is remote.
    LeftOver(Box<str>),
    /// `refresh` has found another state in its backend, or none, and kept the stored one.
    Outdated,
    /// Some rows of its state cannot be read.
    PartlyUnreadable,
    /// The release that stored its state left out facts that checks need today.
    OlderRelease,
    /// Its state, or the record that it has none, is older than `states.max_age_days`.
    Old { max_days: u64 },
}

impl StateGap {
    /// A clause about the stack with this name.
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

/// Finds the reason why a stack has no current state. Returns `None` if it has one, or needs none:
/// it was never applied, or it stands for a Terraform workspace that cannot exist.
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

/// Whether the directory has no state in `default`, and one of its other workspaces is stored.
fn is_replaced_by_workspaces(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    let mut siblings = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.directory == stack.directory);
    if stack.is_missing_default() {
        return siblings.any(|it| it.state.is_some() || it.is_never_applied());
    }
    // A tool such as Atmos generates a backend for each environment, and the user imports these.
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
