//! Writes the source side of a move between stacks: the `removed` blocks that make the old stack
//! forget the moved objects instead of destroying them.
//!
//! A `removed` block can't refer to a single instance. So if only one key of a `for_each` moves,
//! that instance is first given an address of its own:
//!
//! ```hcl
//! moved {
//!   from = aws_dynamodb_table.this["orders"]
//!   to   = aws_dynamodb_table.moved_this_orders
//! }
//! removed {
//!   from = aws_dynamodb_table.moved_this_orders
//!   lifecycle { destroy = false }
//! }
//! ```

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, ModulePath};
use gantrycd_plan::Action;
use gantrycd_plan::moves::Move;

use super::refusal::{MoveObstacle, MoveRefusal, Obstacles};
use super::{BlockTarget, DirectoryMove};
use crate::fixes::forget_fix::{
    RemovalEdits, add_to_stack, can_forget, is_excluded_instance, removed_block,
};
use crate::model::Edit;

/// Collects the edits and new blocks that make the old stacks forget the moved objects.
pub(super) fn find_removals(
    all: &DirectoryMove,
    obstacles: &mut Obstacles,
) -> Result<RemovalEdits, MoveRefusal> {
    let mut removals = RemovalEdits::default();
    let mut instances = BTreeSet::new();
    for at in unprotected_rows(all) {
        let old = all.snapshot.stack(at);
        let row = all.snapshot.row(at);
        if !can_forget(old) {
            return Err(MoveRefusal::OldTool(
                old.id,
                "these `removed` blocks, which need Terraform 1.7 or OpenTofu 1.10",
            ));
        }
        if is_excluded_instance(old, at.row) {
            instances.insert(&row.address);
        } else if let Err(obstacle) = removals.add(all.snapshot, at) {
            obstacles.add(&row.address, MoveObstacle::NotRemovable(obstacle));
        }
    }
    // A `removed` block can't refer to a single instance, so first move each instance to a resource
    // address of its own.
    let taken = LazyCell::new(|| list_taken_labels(all));
    let mut given = BTreeSet::new();
    let mut numbers = BTreeMap::new();
    for address in instances {
        // Names can collide: the keys `a.b` and `a-b` produce the same name, as do all keys written
        // entirely in non-ASCII characters.
        let spelled = resource_name_for_instance(address);
        let mut name = spelled.clone();
        let number = numbers.entry(spelled.clone()).or_insert(1);
        while taken.contains(&name) || !given.insert((&address.resource_type, name.clone())) {
            *number += 1;
            name = format!("{spelled}_{number}");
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

/// Iterates over the moved resource instances that no `removed` block protects yet. This includes
/// objects that the provider merely forgets, because a plan still lists them as deleted.
fn unprotected_rows(all: &DirectoryMove) -> impl Iterator<Item = RowRef> {
    let rows = all
        .moves
        .iter()
        .filter(|found| !found.is_absorbed)
        .flat_map(|found| found.objects.iter().map(|it| found.old_row(it)));
    rows.filter(|at| {
        let row = all.snapshot.row(*at);
        row.change.action != Action::Forget || row.extras.refactoring_block.is_none()
    })
}

/// Collects the `moved_*` names that earlier moves may have left in the old directory's files and
/// states, so that a new name doesn't collide with them.
fn list_taken_labels(all: &DirectoryMove) -> BTreeSet<String> {
    let mut words = BTreeSet::new();
    for stack in all.stacks_in(all.directories()[0]) {
        let files = stack.module().into_iter().flat_map(|module| &module.files);
        let is_separator = |letter: char| !letter.is_alphanumeric() && letter != '_';
        let written = files.flat_map(|file| file.source().text().split(is_separator));
        let recorded = stack.records().map(|record| &*record.row.address.name);
        let labels = written
            .chain(recorded)
            .filter(|it| it.starts_with("moved_"));
        words.extend(labels.map(String::from));
    }
    words
}

/// Derives a resource name from an address, such as `moved_db_this_orders` for
/// `module.db.aws_dynamodb_table.this["orders"]`.
fn resource_name_for_instance(address: &Address) -> String {
    let text = address.to_string();
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    let words = words.filter(|word| !["", "module", &address.resource_type].contains(word));
    format!("moved_{}", Vec::from_iter(words).join("_"))
}

pub(super) fn write(all: &DirectoryMove, removals: RemovalEdits) -> Result<Vec<Edit>, MoveRefusal> {
    let mut edits = removals.edits;
    let blocks = removals.new_blocks.join("\n\n");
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
