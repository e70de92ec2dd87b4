//! Finds the data that a change destroys according to its code, and weighs that against what is
//! known about each stack.
//!
//! ```hcl
//! # The change deletes this block. No state is available, and `var.env` has no value.
//! resource "aws_dynamodb_table" "orders" {
//!   count = var.env == "prod" ? 1 : 0
//! }
//! ```
//!
//! No plan can contain this table, but the base revision shows that it is lost wherever it exists.
//! Only a saved plan, a current state or the stack's [environments](super::environments) can prove
//! otherwise.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::versions::Versions;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, Mode, ResourceType};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::causes::{
    Defaults, EnvironmentLabel, Loss, LossCause, LossDoubt, MissingMove, has_stores, list_losses,
};
use gantrycd_plan::{Action, LazyStack, PlanReason, ResolvedRow, Stack};
use rayon::prelude::*;

use super::changed_files::ChangedFiles;
use super::environments::{
    EnvironmentOutcomes, EnvironmentSources, compare_environments, list_stateless_losses,
};
use crate::harm::origins::has_stale_state;
use crate::model::NamedLoss;
use crate::snapshot::Snapshot;

#[derive(Default)]
struct CodeLosses {
    unplanned: BTreeMap<StackId, Vec<Loss>>,
    /// The losses that a stack's plan shows too.
    planned: BTreeMap<StackId, Vec<Loss>>,
    environments: BTreeMap<StackId, EnvironmentOutcomes>,
}

#[derive(Default)]
struct StackLosses {
    unplanned: Vec<Loss>,
    planned: Vec<Loss>,
    environments: EnvironmentOutcomes,
}

/// Returns each edited stack's losses, apart from those that its plan already shows. There are none
/// unless the snapshot is being compared with a base revision.
pub fn code_losses(snapshot: &Snapshot) -> &BTreeMap<StackId, Vec<Loss>> {
    &find_all(snapshot).unplanned
}

pub(super) fn environment_outcomes(snapshot: &Snapshot) -> &BTreeMap<StackId, EnvironmentOutcomes> {
    &find_all(snapshot).environments
}

/// Lists the environments in which the change causes `loss`, if the stack's code names any. One
/// comment accepts the loss in all of them.
pub fn list_losing_environments(snapshot: &Snapshot, loss: &NamedLoss) -> Vec<EnvironmentLabel> {
    let mut own = code_losses(snapshot).get(&loss.stack).into_iter().flatten();
    let found = own.find(|it| it.address.to_string() == loss.address);
    let address = (found.map(|it| it.address.clone())).or_else(|| Address::parse(&loss.address));
    let outcomes = environment_outcomes(snapshot).get(&loss.stack);
    (outcomes.zip(address)).map_or_default(|(it, address)| it.list_losing(&address))
}

/// Returns the `moved` block that would keep the object of a resource instance, if comparing the
/// revisions shows that a new block declares it.
pub fn find_missing_move(snapshot: &Snapshot, row: RowRef) -> Option<&MissingMove> {
    let mut losses = find_all(snapshot).planned.get(&row.stack)?.iter();
    match &losses
        .find(|it| it.address == *snapshot.address(row))?
        .cause
    {
        LossCause::Undeclared(missing) => missing.as_ref(),
        _ => None,
    }
}

fn find_all(snapshot: &Snapshot) -> &CodeLosses {
    snapshot.query_cache.get_or_compute(|| {
        let mut all = CodeLosses::default();
        let Some(revision) = &snapshot.revision else {
            return all;
        };
        let files = ChangedFiles::new(snapshot);
        let sources = EnvironmentSources::new(snapshot, &files);
        let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
        let found = stacks.filter_map(|new| {
            // A file that no setting links to the stack leaves its plain inputs as they were.
            let old = (revision.edited.get(&new.id)).or_else(|| {
                (!revision.edits(new.id) && sources.has_edited_file(new)).then_some(new)
            })?;
            let stacks = Versions::<&LazyStack> { old, new };
            Some((new.id, find_in_stack(snapshot, stacks, &files, &sources)))
        });
        for (id, losses) in found.collect::<Vec<_>>() {
            all.planned.insert(id, losses.planned);
            all.unplanned.insert(id, losses.unplanned);
            all.environments.insert(id, losses.environments);
        }
        all
    })
}

/// Whether a stack has a state that is complete, and not known to predate the base revision.
pub fn has_current_state(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    stack.real_state().is_some()
        && stack.unreadable.is_empty()
        && !has_stale_state(snapshot, stack.id)
}

/// Whether a stack gets another directory and state address, and keeps too little of its
/// configuration for the old state to be migrated. Its next apply then has nothing to destroy.
fn starts_afresh(snapshot: &Snapshot, Versions { old, new }: Versions<&LazyStack>) -> bool {
    snapshot.revision.as_ref().is_some_and(|revision| {
        old.directory != new.directory
            && revision.abandoned_states.values().any(|it| *it == old.id)
            && revision
                .inherited_states
                .iter()
                .all(|it| it.former != old.id)
    })
}

fn find_in_stack(
    snapshot: &Snapshot,
    stacks: Versions<&LazyStack>,
    files: &ChangedFiles,
    sources: &EnvironmentSources,
) -> StackLosses {
    let Versions { old, new } = stacks;
    if new.is_never_applied() && !has_stale_state(snapshot, new.id)
        || !old.completeness.predicts_identities()
        || !has_stores(old)
        || starts_afresh(snapshot, stacks)
    {
        return StackLosses::default();
    }
    let has_state = new.plan.is_some() || has_current_state(snapshot, new);
    let contexts = stacks.map(LazyStack::evaluation_context);
    let input_edits = files.find_input_edits(snapshot, old, new);
    let mut plain = if has_state {
        // The plan has already used the defaults that the state confirms.
        list_losses(contexts.as_ref(), &input_edits, Defaults::Ignored)
    } else {
        list_stateless_losses(contexts.as_ref(), &input_edits)
    };
    let environments =
        compare_environments(sources, contexts.as_ref(), &input_edits, !plain.is_empty())
            .unwrap_or_default();
    if !has_state {
        environments.drop_harmless(&mut plain);
    }
    // The state may be another environment's, so it only decides what the plain comparison finds.
    let mut further = environments.list_further_losses(&mut plain);
    let mut planned = Vec::new();
    if plain.len() + further.len() > 0 && (new.state.is_some() || new.plan.is_some()) {
        let plans = stacks.map(LazyStack::force);
        let rows = plans.map(|it| index_by_block(it));
        let is_removed = |rows, loss: &Loss| {
            list_rows(rows, loss).any(|(_, it)| it.change.action.removes_object())
        };
        // Only the base revision shows that a deleted block left its value to be set by hand.
        let is_hidden = |loss: &Loss| {
            !loss.is_call()
                && !ResourceType::find(&loss.address.resource_type).has_content()
                && !list_rows(&rows.new, loss).any(|(id, _)| plans.new.loses_data(id))
        };
        for losses in [&mut plain, &mut further] {
            planned.extend(losses.extract_if(.., |it| is_removed(&rows.new, it) && !is_hidden(it)));
        }
        plain.retain_mut(|loss| {
            if !has_state {
                return true;
            }
            loss.doubts.retain(|it| *it != LossDoubt::UnknownInstances);
            // If the base revision would replace the object, the edit has already been applied.
            is_removed(&rows.new, loss)
                || new.plan.is_none()
                    && list_rows(&rows.new, loss).any(|(_, it)| is_undecided(it))
                    && !is_removed(&rows.old, loss)
        });
    }
    new.drop_inactive_bodies();
    plain.append(&mut further);
    StackLosses {
        unplanned: plain,
        planned,
        environments,
    }
}

/// The resource instances in a state, by their address without keys.
type RowsByBlock<'a> = BTreeMap<Address, Vec<(RowId, &'a ResolvedRow)>>;

/// Indexes the resource instances in a state by their block before and after any move.
fn index_by_block(stack: &Stack) -> RowsByBlock<'_> {
    let mut index = RowsByBlock::new();
    let rows = stack.rows.unpack_all().iter_enumerated();
    let rows = rows.take(stack.record_count());
    for (id, row) in rows.filter(|(_, it)| it.address.mode == Mode::Managed) {
        let blocks = [&row.address, row.planned_address()].map(Address::without_keys);
        for block in BTreeSet::from(blocks) {
            index.entry(block).or_default().push((id, row));
        }
    }
    index
}

/// Lists the rows that a loss may refer to. Where its address has no key, any key matches.
fn list_rows<'a>(
    index: &'a RowsByBlock,
    loss: &'a Loss,
) -> impl Iterator<Item = (RowId, &'a ResolvedRow)> {
    let in_block = index.get(&loss.address.without_keys());
    let in_call = loss.is_call().then(|| index.values()).into_iter().flatten();
    let rows = in_block.into_iter().chain(in_call).flatten().copied();
    rows.filter(|(_, it)| loss.includes(&it.address) || loss.includes(it.planned_address()))
}

/// Whether comparing a resource instance with the state leaves open that its object is lost.
pub(crate) fn is_undecided(row: &ResolvedRow) -> bool {
    row.change.action == Action::Unknown
        || row.change.reason() == Some(PlanReason::PreventDestroy)
        || row.change.action != Action::Forget
            && (row.extras.uncertainty.is_some() || row.extras.replacement_uncertainty.is_some())
}
