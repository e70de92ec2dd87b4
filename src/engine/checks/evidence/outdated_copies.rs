//! Extends a finding that depends on a stored state which may be outdated. The added text names the
//! command to run.
//!
//! For example, `shop` seems to destroy a table of `orders`, but its state was fetched first. It
//! may have given up the table since then, so a note advises a new fetch.

use std::collections::BTreeSet;

use gantrycd_analysis::{Snapshot, UNFINISHED_MOVE};
use gantrycd_base::text::shell_word;
use gantrycd_claims::Harm;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::LazyStack;

use crate::fixes::UnsoundState;
use crate::model::{Command, Finding, FindingNote, Phrase};
use crate::remedies::moves::advise_on_absorption;

/// The maximum number of parties to search. In a large duplicate, each party has a finding that
/// lists all others.
const MAX_PARTIES: usize = 16;

/// Whether `refresh` knows where the state of a stack is, and has not asked for it yet.
pub(crate) fn awaits_fetch(stack: &LazyStack) -> bool {
    let is_unknown = stack.assumed.is_some() || stack.state.is_none();
    is_unknown
        && stack.absent_state.is_none()
        && matches!(stack.find_state_address(), Some(StateAddress::Remote(_)))
}

pub(crate) fn append_outdated_copies(snapshot: &Snapshot, finding: &mut Finding) {
    let sources: BTreeSet<_> = finding.source_stacks().take(MAX_PARTIES).collect();
    // This explains why the fixes are missing. The finding of a move has it in its help.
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
        // The cause is the deleted stack, not an edit of the name.
        finding.causes.changing_parties.clear();
    }
    if let Some(stack) = find_former_owner(snapshot, finding) {
        let advice = Phrase::from(format!("if {} no longer manages the object, ", stack.id))
            .then(Command::fetch([&stack.name]))
            .then(", because its cached state is older than the other stack's");
        finding.text.add_caveat(advice);
    }
}

/// The stack that destroys an object of another stack, if its state was cached first. The object
/// may have moved between the two fetches.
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
