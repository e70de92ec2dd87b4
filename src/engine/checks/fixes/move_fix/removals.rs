//! The `removed` blocks of a move.

use std::collections::BTreeSet;

use crate::engine::checks::Edit;
use crate::engine::checks::fixes::forget_fix::{
    RemovalEdits, add_to_stack, can_forget, removed_block,
};
use crate::engine::claims::RowRef;
use crate::engine::plan::{Action, IdentityAfter, Move, Stack};
use crate::identity::{Address, ModulePath};
use crate::inputs::project::RowId;

use super::refusal::{MoveObstacle, MoveRefusal, Obstacles};
use super::{BlockTarget, DirectoryMove};

pub(super) fn find_removals(
    all: &DirectoryMove,
    obstacles: &mut Obstacles,
) -> Result<RemovalEdits, MoveRefusal> {
    let (mut removals, mut instances) = (RemovalEdits::default(), BTreeSet::new());
    for at in unprotected_rows(all) {
        let (old, row) = (all.snapshot.stack(at), all.snapshot.row(at));
        if !can_forget(old) {
            return Err(MoveRefusal::OldTool(
                old.id,
                "these `removed` blocks; they need Terraform 1.7 or OpenTofu 1.10",
            ));
        }
        if is_excluded_instance(old, at.row) {
            instances.insert(&row.address);
        } else if removals.add(all.snapshot, at).is_none() {
            obstacles.add(&row.address, MoveObstacle::NotRemovable(old.id));
        }
    }
    // A `removed` block cannot name one instance, but it can name the address that the instance gets
    // from a `moved` block.
    let mut taken = BTreeSet::new();
    for address in instances {
        let mut name = spell_as_label(address);
        while !taken.insert((&address.resource_type, name.clone())) {
            name.push('_');
        }
        let own = Address {
            module: ModulePath::default(),
            name: name.into(),
            key: None,
            ..address.clone()
        };
        removals.new_blocks.extend([
            Move::new(address, &own).to_block(),
            removed_block(&own.to_string()),
        ]);
    }
    Ok(removals)
}

/// The rows that a plan lists as deleted. That includes objects which the provider only forgets.
fn unprotected_rows(all: &DirectoryMove) -> impl Iterator<Item = RowRef> {
    let rows = all
        .moves
        .iter()
        .filter(|found| !found.is_merge)
        .flat_map(|found| found.objects.iter().map(|it| found.old_row(it)));
    rows.filter(|at| {
        let row = all.snapshot.row(*at);
        row.change.action != Action::Forget || row.extras.refactoring_block.is_none()
    })
}

/// Whether the block of a row stays, and only `count` or `for_each` leaves out its key.
fn is_excluded_instance(stack: &Stack, row: RowId) -> bool {
    let row = &stack.rows[row];
    let mut calls = row.address.module.steps().iter();
    row.resource_id.is_some()
        && row.change.identity_after == IdentityAfter::Gone
        && row.extras.moved_to.is_none()
        && (row.address.key.is_some() || calls.any(|(_, key)| key.is_some()))
}

/// `moved_db_this_orders` for `module.db.aws_dynamodb_table.this["orders"]`.
fn spell_as_label(address: &Address) -> String {
    let text = address.to_string();
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    let words = words.filter(|word| !["", "module", &address.resource_type].contains(word));
    format!("moved_{}", Vec::from_iter(words).join("_"))
}

pub(super) fn write(all: &DirectoryMove, removals: RemovalEdits) -> Result<Vec<Edit>, MoveRefusal> {
    let (mut edits, blocks) = (removals.edits, removals.new_blocks.join("\n\n"));
    if let Some(first) = unprotected_rows(all).next()
        && !blocks.is_empty()
    {
        let old = all.snapshot.stack(first);
        let target = BlockTarget::find(all.snapshot, old, None)?;
        let at_deletion = match old.unit {
            Some(_) => None,
            None => add_to_stack(all.snapshot, first, &blocks),
        };
        edits.push(at_deletion.unwrap_or_else(|| target.append("moved_out", &blocks)));
    }
    Ok(edits)
}
