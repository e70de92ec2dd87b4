//! Adds notes to findings that rely on cached state that may be outdated, including the command
//! that refreshes it.
//!
//! For example, stack `shop` appears to destroy a table that belongs to `orders`, but the state of
//! `shop` was fetched earlier. It may have handed the table over since then, so a note suggests
//! fetching its state again.

use std::collections::BTreeSet;

use gantrycd_analysis::{Snapshot, UNFINISHED_MOVE};
use gantrycd_base::text::shell_word;
use gantrycd_claims::Harm;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::LazyStack;

use crate::fixes::UnsoundState;
use crate::model::{Command, Finding, FindingNote, Phrase};
use crate::remedies::moves::advise_on_absorption;

/// The maximum number of stacks or consumers to examine per finding. When many resources duplicate
/// one object, each has a finding that lists all the others.
const MAX_PARTIES: usize = 16;

/// Whether a stack's remote state has a known address, but `refresh` hasn't fetched it yet.
pub(crate) fn awaits_fetch(stack: &LazyStack) -> bool {
    let is_unknown = stack.assumed.is_some() || stack.state.is_none();
    is_unknown
        && stack.absent_state.is_none()
        && matches!(stack.find_state_address(), Some(StateAddress::Remote(_)))
}

pub(crate) fn append_outdated_copies(snapshot: &Snapshot, finding: &mut Finding) {
    let sources: BTreeSet<_> = finding.source_stacks().take(MAX_PARTIES).collect();
    // This note explains why no fixes are offered. An `unfinished-move` finding already says so in
    // its help text.
    if finding.conflict.is_some() && finding.code != UNFINISHED_MOVE {
        for state in sources
            .iter()
            .filter_map(|id| UnsoundState::find(snapshot, *id))
        {
            finding.text.add_caveat(state.to_note());
        }
    }
    let stacks = sources.into_iter().map(|id| snapshot.stacks.lazy(id));
    for stack in stacks.filter(|stack| stack.orphaned_copy().is_some()) {
        let id = stack.id;
        let uncertainty =
            format!("the directory of {id} no longer exists or contains no configuration");
        finding
            .text
            .add_caveat(FindingNote::from(uncertainty).followed_by(format!(
                "If that stack was destroyed, delete its cached state with \
                 `gantrycd-ls refresh --force {}`",
                shell_word(&snapshot.name_in_repository(stack))
            )));
    }
    if let Some(help) = advise_on_absorption(snapshot, finding) {
        finding.text.set_step(help);
        // The real cause is the deleted stack, not an edit to the object's name.
        finding.causes.changing_parties.clear();
    }
    if let Some(stack) = find_former_owner(snapshot, finding) {
        let advice = Phrase::from(format!("if {} no longer manages the object, ", stack.id))
            .then(Command::fetch([&stack.name]))
            .then(", because its cached state is older than the other stack's");
        finding.text.add_caveat(advice);
    }
}

/// Returns the stack that appears to destroy another stack's object, if its state was cached before
/// the other stack's. The object may have moved between the two fetches.
pub(crate) fn find_former_owner<'a>(
    snapshot: &'a Snapshot,
    finding: &Finding,
) -> Option<&'a LazyStack> {
    let conflict = finding.conflict.as_ref()?;
    if conflict.harm != Some(Harm::Destroys) || !conflict.is_about_managed_object() {
        return None;
    }
    let cached_at = |id: StackId| snapshot.stacks.get_lazy(id)?.state.as_ref()?.file.cached_at;
    let cause = conflict.causes[0].stack;
    let own = cached_at(cause)?;
    let is_older = conflict
        .consumers
        .iter()
        .take(MAX_PARTIES)
        .any(|consumer| cached_at(consumer.party.stack) > Some(own));
    is_older.then(|| &**snapshot.stacks.lazy(cause))
}
