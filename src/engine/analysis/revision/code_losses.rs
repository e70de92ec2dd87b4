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
//! Only a saved plan or a current state can prove otherwise.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::zip;

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, Mode, ResourceType};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::causes::{Defaults, Loss, LossCause, LossDoubt, MissingMove, list_losses};
use gantrycd_plan::{
    Action, LazyStack, PlanReason, ResolvedRow, Stack, StackContext, declares_content,
};
use rayon::prelude::*;

use super::changed_files::ChangedFiles;
use crate::harm::origins::has_stale_state;
use crate::snapshot::Snapshot;

#[derive(Default)]
struct CodeLosses {
    unplanned: BTreeMap<StackId, Vec<Loss>>,
    /// The losses that a stack's plan shows too.
    planned: BTreeMap<StackId, Vec<Loss>>,
}

/// Returns each edited stack's losses, apart from those that its plan already shows. There are none
/// unless the snapshot is being compared with a base revision.
pub fn code_losses(snapshot: &Snapshot) -> &BTreeMap<StackId, Vec<Loss>> {
    &find_all(snapshot).unplanned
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
        let stacks = revision.edited.par_iter().map(|(&id, old)| {
            let new = snapshot.stacks.lazy(id);
            (id, find_in_stack(snapshot, Versions { old, new }, &files))
        });
        for (id, (planned, unplanned)) in stacks.collect::<Vec<_>>() {
            all.planned.insert(id, planned);
            all.unplanned.insert(id, unplanned);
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

/// Whether any of a stack's modules declares a resource whose object has contents.
fn has_content(stack: &LazyStack) -> bool {
    let modules = stack.tree.iter().flat_map(|it| it.distinct_modules());
    modules.flat_map(|it| it.resources()).any(declares_content)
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

/// Returns the losses that the stack's plan shows too, followed by the others.
fn find_in_stack(
    snapshot: &Snapshot,
    stacks: Versions<&LazyStack>,
    files: &ChangedFiles,
) -> (Vec<Loss>, Vec<Loss>) {
    let Versions { old, new } = stacks;
    if new.is_never_applied() && !has_stale_state(snapshot, new.id)
        || !old.completeness.predicts_identities()
        || !has_content(old)
        || starts_afresh(snapshot, stacks)
    {
        return Default::default();
    }
    let has_state = new.plan.is_some() || has_current_state(snapshot, new);
    let contexts = stacks.map(LazyStack::evaluation_context);
    let contexts = Versions::<&StackContext> {
        old: &contexts.old,
        new: &contexts.new,
    };
    let input_edits = files.find_input_edits(snapshot, old, new);
    let list = |defaults| list_losses(contexts, &input_edits, defaults);
    let mut losses = if has_state {
        // The plan has already used the defaults that the state confirms.
        list(Defaults::Ignored)
    } else if new.completeness.inputs.is_partial() {
        add_assumed(list(Defaults::Ignored), list(Defaults::Assumed))
    } else {
        list(Defaults::Trusted)
    };
    let mut planned = Vec::new();
    if !losses.is_empty() && (new.state.is_some() || new.plan.is_some()) {
        let plans = stacks.map(LazyStack::force);
        let rows = plans.map(|it| index_by_block(it));
        let is_removed = |rows, loss: &Loss| {
            list_rows(rows, &loss.address).any(|(_, it)| it.change.action.removes_object())
        };
        // Only the base revision shows that a deleted block left its value to be set by hand.
        let is_hidden = |loss: &Loss| {
            !ResourceType::find(&loss.address.resource_type).has_content()
                && !list_rows(&rows.new, &loss.address).any(|(id, _)| plans.new.loses_data(id))
        };
        planned.extend(losses.extract_if(.., |it| is_removed(&rows.new, it) && !is_hidden(it)));
        losses.retain_mut(|loss| {
            if !has_state {
                return true;
            }
            loss.doubts.retain(|it| *it != LossDoubt::UnknownInstances);
            let mut own = list_rows(&rows.new, &loss.address);
            // If the base revision would replace the object, the edit has already been applied.
            is_removed(&rows.new, loss)
                || new.plan.is_none()
                    && own.any(|(_, it)| is_undecided(it))
                    && !is_removed(&rows.old, loss)
        });
    }
    new.drop_inactive_bodies();
    (planned, losses)
}

/// Extends the `certain` losses with those in other blocks that depend on a default.
fn add_assumed(mut certain: Vec<Loss>, mut assumed: Vec<Loss>) -> Vec<Loss> {
    let blocks: BTreeSet<_> = certain.iter().map(|it| to_block(&it.address)).collect();
    assumed.retain(|it| !blocks.contains(&to_block(&it.address)));
    certain.append(&mut assumed);
    certain
}

/// Identifies a resource block by its module calls, type and name.
type Block = (Vec<Box<str>>, ArcStr, ArcStr);

fn to_block(address: &Address) -> Block {
    let calls = address.module.steps().iter();
    let calls = calls.map(|(name, _)| Box::from(&**name)).collect();
    (
        calls,
        (*address.resource_type).into(),
        (*address.name).into(),
    )
}

type RowsByBlock<'a> = BTreeMap<Block, Vec<(RowId, &'a ResolvedRow)>>;

/// Indexes the resource instances in a state by their block before and after any move.
fn index_by_block(stack: &Stack) -> RowsByBlock<'_> {
    let mut index = RowsByBlock::new();
    let rows = stack.rows.unpack_all().iter_enumerated();
    let rows = rows.take(stack.record_count());
    for (id, row) in rows.filter(|(_, it)| it.address.mode == Mode::Managed) {
        for block in BTreeSet::from([&row.address, row.planned_address()].map(to_block)) {
            index.entry(block).or_default().push((id, row));
        }
    }
    index
}

/// Lists the rows that `address` may refer to. Where it has no key, any key matches.
fn list_rows<'a>(
    index: &'a RowsByBlock,
    address: &'a Address,
) -> impl Iterator<Item = (RowId, &'a ResolvedRow)> + Clone {
    let list_keys = |it: &'a Address| {
        let calls = it.module.steps().iter().rev().map(|(_, key)| key);
        [&it.key].into_iter().chain(calls)
    };
    let has_keys = move |other| {
        zip(list_keys(address), list_keys(other)).all(|(own, other)| own.is_none() || own == other)
    };
    let rows = index.get(&to_block(address)).into_iter().flatten().copied();
    rows.filter(move |(_, it)| has_keys(&it.address) || has_keys(it.planned_address()))
}

/// Whether comparing a resource instance with the state leaves open that its object is lost.
pub(crate) fn is_undecided(row: &ResolvedRow) -> bool {
    row.change.action == Action::Unknown
        || row.change.reason() == Some(PlanReason::PreventDestroy)
        || row.change.action != Action::Forget
            && (row.extras.uncertainty.is_some() || row.extras.replacement_uncertainty.is_some())
}
