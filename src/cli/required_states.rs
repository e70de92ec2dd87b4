//! `check --require-states`, which makes the check fail unless every stack has current state.
//!
//! A stack without state can't be fully compared with the others, so a CI job could pass only
//! because state was never fetched. This module also has a check that runs even without the option:
//! that the state cache is readable.

use std::cell::LazyCell;
use std::time::SystemTime;

use gantrycd_analysis::{Snapshot, StateGap, find_state_gap};
use gantrycd_base::text::{escape_control_characters, join_names};
use gantrycd_inputs::project::{INVENTORY_DIRECTORY, LikelyRole};
use gantrycd_inputs::settings::Settings;
use gantrycd_views::setup::Advisor;

use super::LoadedWorkspace;

/// The reason why `--require-states` failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum MissingStates {
    /// Some state is missing or not current. Each line gives the reason and, where there is one,
    /// the remedy that `status` would show.
    #[error(
        "--require-states needs current state for every stack:\n    {}\n  To skip a stack whose \
         state isn't available here, list it in `exclude` in gantrycd.hcl",
        join_names(.0.iter(), "\n    ")
    )]
    Stacks(Vec<String>),
    #[error(
        "--require-states found no stacks, so nothing was compared. Run `check` in a repository \
         with root modules or Terragrunt units"
    )]
    NoStack,
    #[error(
        "--require-states needs state for every stack. These directories declare resources, but \
         have no backend and aren't called as modules:\n    {}\n  Add them as stacks with \
         `gantrycd-ls init`, or list them in `exclude` in gantrycd.hcl",
        join_names(.0.iter().map(|it| escape_control_characters(it)), "\n    ")
    )]
    UnnamedStacks(Vec<Box<str>>),
}

/// Verifies that every stack has current state.
///
/// # Errors
/// Fails if there are no stacks, a stack lacks current state, a directory looks like a stack but
/// isn't declared as one, or state from an `external` block may be missing.
pub(super) fn require_states(loaded: &LoadedWorkspace) -> Result<(), MissingStates> {
    // Use the checkout, because `refresh` can't fetch state for a stack that only exists on the tip
    // of the base branch.
    let snapshot = loaded.snapshot.checkout();
    let unnamed = snapshot.list_unused(LikelyRole::Stack);
    if !unnamed.is_empty() {
        // Report these first, because declaring them changes which stacks need state.
        return Err(MissingStates::UnnamedStacks(unnamed));
    }
    let settings = snapshot.merged_settings(&Settings::default()).states;
    let now = SystemTime::now();
    let advisor = LazyCell::new(|| Advisor::new(snapshot));
    let reasons = snapshot.stacks.iter_lazy().filter_map(|stack| {
        let gap = find_state_gap(snapshot, stack, &settings, now)?;
        let mut line = gap.describe(&stack.name);
        if !matches!(gap, StateGap::UnfittingPlan(_))
            && let Some(step) = advisor.next_step(stack)
        {
            line += &format!("; {}", advisor.describe_step(step, stack));
        }
        Some(escape_control_characters(&line))
    });
    let external = loaded.workspace.external_problems();
    let external = external.map(|problem| escape_control_characters(&problem));
    let reasons: Vec<_> = reasons.chain(external).collect();
    if !reasons.is_empty() {
        return Err(MissingStates::Stacks(reasons));
    }
    if snapshot.stacks.iter_lazy().next().is_none() {
        return Err(MissingStates::NoStack);
    }
    Ok(())
}

/// The state cache can't be listed, so any stack may wrongly appear to have no state.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot read {path}: {reason}. Cached state is only readable by the user who saved it, so \
     run `check` as that user"
)]
pub(super) struct UnreadableInventories {
    path: Box<str>,
    reason: String,
}

/// Verifies that the state cache can be listed.
///
/// # Errors
/// Fails if a directory of cached state is unreadable.
pub(super) fn require_readable_state_cache(
    snapshot: &Snapshot,
) -> Result<(), UnreadableInventories> {
    let mut unread = snapshot.unread_paths.iter();
    match unread.find(|(path, _)| path.ancestors().any(|it| it.ends_with(INVENTORY_DIRECTORY))) {
        Some((path, unread)) => Err(UnreadableInventories {
            path: snapshot.relative(path),
            reason: unread.reason.clone(),
        }),
        None => Ok(()),
    }
}
