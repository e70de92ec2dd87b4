//! Notes about a passed plan: it may belong to another stack, or a part of it was not compared.

use std::collections::BTreeSet;

use rustc_hash::FxHashSet;

use crate::base::text::count_noun;
use crate::engine::analysis::Snapshot;
use crate::engine::plan::{Action, IdentityAfter, ResolvedRow, Stack};
use crate::identity::{IdSource, Mode, NoIdentity, StateRow};
use crate::inputs::config::Module;
use crate::inputs::state::saved_plan::SavedPlan;

/// A note names at most this many resources.
const MAX_ADDRESSES: usize = 3;

pub(in crate::cli) fn find_notes(snapshot: &Snapshot) -> Vec<String> {
    let mut notes = Vec::new();
    for stack in snapshot.stacks.iter_lazy() {
        let Some(plan) = stack.saved_plan() else {
            continue;
        };
        let stack = stack.force();
        let name = &stack.name;
        let mismatch = compare_states(stack, plan).or_else(|| compare_blocks(stack, plan));
        notes.extend(mismatch.map(|reason| {
            format!("the plan for {name} seems to belong to another stack: {reason}")
        }));
        if stack.origin.suffix().is_some()
            && !stack.origin.is_backend_file()
            && stack.stored_state().is_none()
        {
            notes.push(format!(
                "{name} has no known state, so it counts as a new Terraform workspace"
            ));
        }
        let gaps = [
            (
                "imports",
                "without an identity",
                list_rows(stack, imports_without_identity),
            ),
            (
                "destroys",
                "without an identity",
                list_rows(stack, destroys_without_identity),
            ),
            (
                "creates",
                "with an id that is not known yet",
                list_rows(stack, creates_without_id),
            ),
            (
                "changes",
                "with an unknown result",
                list_rows(stack, |row| row.change.action == Action::Unknown),
            ),
        ];
        for (verb, gap, rows) in gaps {
            notes.extend(rows.map(|(count, addresses)| {
                format!("not compared: the plan for {name} {verb} {count} {gap}: {addresses}")
            }));
        }
    }
    notes
}

fn destroys_without_identity(row: &ResolvedRow) -> bool {
    matches!(row.change.action, Action::Destroy | Action::Replace)
        && matches!(&row.claim, Some(Err(reason)) if !is_opted_out(reason))
}

fn imports_without_identity(row: &ResolvedRow) -> bool {
    row.change.action == Action::Import
        && matches!(&row.change.identity_after, IdentityAfter::Changed(Err(reason)) if !is_opted_out(reason))
}

fn creates_without_id(row: &ResolvedRow) -> bool {
    row.change.action == Action::Create && row.change.identity_after == IdentityAfter::UnknownId
}

fn is_opted_out(reason: &NoIdentity) -> bool {
    matches!(
        reason,
        NoIdentity::OptedOutByComment | NoIdentity::OptedOutByTag(_) | NoIdentity::ProviderOff(_)
    )
}

/// The number of matching rows with its noun, and the first addresses.
fn list_rows(stack: &Stack, is_wanted: fn(&ResolvedRow) -> bool) -> Option<(String, String)> {
    // A slot is compared in place of an identity.
    let is_compared =
        |at, row: &ResolvedRow| stack.has_slot(at) && row.change.action != Action::Unknown;
    let changed = stack
        .rows
        .iter_enumerated()
        .filter(|(at, row)| is_wanted(row) && !is_compared(*at, row));
    let rows: Vec<_> = changed.map(|(at, _)| stack.address(at)).collect();
    let mut addresses: Vec<_> = rows
        .iter()
        .take(MAX_ADDRESSES)
        .map(ToString::to_string)
        .collect();
    addresses.extend((rows.len() > MAX_ADDRESSES).then(|| "…".to_owned()));
    (!rows.is_empty()).then(|| (count_noun(rows.len(), "resource"), addresses.join(", ")))
}

/// Compares ids, because the plan already has moved addresses.
fn compare_states(stack: &Stack, plan: &SavedPlan) -> Option<&'static str> {
    let stored = stack
        .stored_state()?
        .file
        .rows
        .iter()
        .map(|record| &record.row);
    let stored: Vec<_> = stored
        .filter(|row| !plan.vanished.contains(&row.address))
        .filter_map(managed_id)
        .collect();
    let prior: FxHashSet<_> = stack
        .records()
        .filter_map(|record| managed_id(&record.row))
        .collect();
    let found = stored.iter().filter(|id| prior.contains(*id)).count();
    (2 * found < stored.len()).then_some("it lacks most objects of the known state")
}

fn managed_id(row: &StateRow) -> Option<&str> {
    let id = row.attributes.text(IdSource::for_row(row).name())?;
    (row.address.mode == Mode::Managed).then_some(id)
}

fn compare_blocks(stack: &Stack, plan: &SavedPlan) -> Option<&'static str> {
    let declared = declared_blocks(stack.module().filter(|root| root.is_complete())?);
    let (found, missing): (Vec<_>, Vec<_>) = plan
        .provider_keys
        .blocks()
        .partition(|block| declared.contains(block));
    (found.len() < missing.len()).then_some("most of its blocks are not in this directory")
}

fn declared_blocks(root: &Module) -> BTreeSet<String> {
    let resources = root
        .resources()
        .iter()
        .filter_map(|block| block.base().resource());
    let resources = resources.map(|(mode, resource_type, name)| match mode {
        Mode::Managed => format!("{resource_type}.{name}"),
        Mode::Data => format!("data.{resource_type}.{name}"),
    });
    resources
        .chain(root.calls.names().map(|name| format!("module.{name}")))
        .collect()
}
