//! Builds the "Keep the object" quick fix, which stops the next apply from destroying a cloud
//! object. The fix also covers related objects: its settings, its parts and its parents.
//!
//! ```hcl
//! # The user has renamed the resource from "logs" to "audit".
//! resource "aws_s3_bucket" "audit" { bucket = "acme-logs" }
//!
//! # The fix adds:
//! moved {
//!   from = aws_s3_bucket.logs
//!   to   = aws_s3_bucket.audit
//! }
//! ```
//!
//! A resource that was really deleted gets a `removed` block with `destroy = false` instead. The
//! two cases must be told apart, because forgetting a resource that was only renamed would make the
//! apply fail or create a second object.

use std::collections::BTreeMap;

use gantrycd_analysis::{Snapshot, find_missing_move};
use gantrycd_base::text::{count_noun, quote};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{RowId, StackInput, is_editable};
use gantrycd_plan::Action;
use gantrycd_plan::causes::MissingMove;
use gantrycd_plan::moves::{ChangedKeys, Move, NewAddress, NewAddresses, new_addresses};

use super::forget_fix::{RemovalEdits, add_to_stack, append_block, has_keys};
use super::move_place::PlacedMove;
use super::outdated_blocks::prepare_move;
use super::{Fix, UnsoundState};
use crate::model::steps::{MovePlace, TakeFix};

/// The largest group of related resource instances that the fix is offered for. The limit exists
/// because every finding in a group repeats the fix.
const MAX_RELATED_ROWS: usize = 1000;

/// The maximum number of `moved` and `removed` blocks in one fix.
const MAX_BLOCKS: usize = 100;

/// If more resource instances than this have a new address, each fix only moves its own group.
const MAX_OTHER_MOVES: usize = 50;

/// Builds the fix that keeps a resource instance's object from being destroyed. Returns `None` if
/// the fix can't be written, or if the apply would still destroy the object or something that
/// belongs to it.
pub fn keep_fix(snapshot: &Snapshot, row: RowRef) -> Option<Fix> {
    KeptObjects::find(snapshot, row)?.into_fix(snapshot, row)
}

/// Returns the advice that describes [`keep_fix`], if that fix is available or the user can write
/// its `moved` block by hand.
pub(crate) fn keep_step(snapshot: &Snapshot, row: RowRef) -> Option<TakeFix> {
    // Switching to `for_each` doesn't keep the element that was removed from the list.
    if let Some(step) = shift_step(snapshot, row)
        && ChangedKeys::of(snapshot.stack(row)).is_recreated_elsewhere(row.row)
    {
        return Some(step);
    }
    let Some(kept) = KeptObjects::find(snapshot, row) else {
        return missing_move_step(snapshot, row);
    };
    let step = kept.to_step(snapshot, row);
    // The fix can't edit every file, but a handwritten `moved` block is just as safe.
    (kept.is_moved || kept.into_fix(snapshot, row).is_some()).then_some(step)
}

/// Returns the advice for an object that is only destroyed or replaced because a `moved` block is
/// missing.
pub(crate) fn move_step(snapshot: &Snapshot, row: RowRef) -> Option<TakeFix> {
    shift_step(snapshot, row)
        .or_else(|| own_move_step(snapshot, row))
        .or_else(|| origin_move_step(snapshot, row))
        .or_else(|| missing_move_step(snapshot, row))
}

fn missing_move_step(snapshot: &Snapshot, row: RowRef) -> Option<TakeFix> {
    let missing = find_missing_move(snapshot, row)?;
    advise_move(snapshot, snapshot.stacks.lazy(row.stack), missing)
}

/// Returns the advice for a move that only comparing two revisions shows. There is no fix, because
/// no state shows which other resources have to move with it.
pub(crate) fn advise_move(
    snapshot: &Snapshot,
    stack: &StackInput,
    MissingMove { module, block }: &MissingMove,
) -> Option<TakeFix> {
    let directory = &stack
        .node_module(stack.tree.as_ref()?.find(module)?)
        .directory;
    let place = if *directory == stack.directory {
        MovePlace::Stack(stack.id)
    } else {
        is_editable(directory).then(|| MovePlace::Module(snapshot.relative(directory)))?
    };
    Some(TakeFix::Move {
        place,
        from: block.from.to_string(),
        to: block.to.to_string(),
        related: 0,
        other_stacks: Vec::new(),
    })
}

/// Returns the advice for a block whose objects shift to other `count` indexes. There is no fix,
/// because a `moved` block can't free an index that is still declared.
fn shift_step(snapshot: &Snapshot, row: RowRef) -> Option<TakeFix> {
    let address = snapshot.planned_address(row);
    let is_shifted = has_keys(address)
        && snapshot.row(row).change.action.removes_object()
        && ChangedKeys::of(snapshot.stack(row)).is_shifted(address);
    is_shifted.then_some(TakeFix::UseForEach)
}

fn own_move_step(snapshot: &Snapshot, row: RowRef) -> Option<TakeFix> {
    let kept = KeptObjects::find(snapshot, row)?;
    kept.is_moved.then(|| kept.to_step(snapshot, row))
}

/// Whether [`keep_fix`] would keep the object with a `moved` block instead of a `removed` block.
pub(crate) fn is_kept_by_move(snapshot: &Snapshot, row: RowRef) -> bool {
    KeptObjects::find(snapshot, row).is_some_and(|kept| kept.is_moved)
}

/// Returns the advice for an object that is replaced because another resource is missing its
/// `moved` block, such as a subnet whose VPC resource was renamed.
fn origin_move_step(snapshot: &Snapshot, replaced: RowRef) -> Option<TakeFix> {
    let origin = snapshot
        .row(replaced)
        .change
        .replacement()?
        .new_origin()?
        .to_string();
    new_addresses(snapshot.stack(replaced))
        .iter()
        .find_map(|(&row, address)| {
            // Moving a module call or a whole resource also moves every address inside it.
            let below = origin.strip_prefix(&*address.as_move()?.to)?;
            let is_origin = below.is_empty() || below.starts_with(['.', '[']);
            is_origin.then(|| own_move_step(snapshot, RowRef { row, ..replaced }))?
        })
}

/// The moves and removals that keep one object and its related objects. The object's own move or
/// removal comes first.
#[derive(Default)]
struct KeptObjects<'a> {
    is_moved: bool,
    moves: Vec<PlacedMove<'a>>,
    removals: RemovalEdits,
}

impl<'a> KeptObjects<'a> {
    /// Chooses a `moved` or `removed` block for the resource instance `at`, and for each related
    /// instance.
    fn find(snapshot: &'a Snapshot, at: RowRef) -> Option<Self> {
        let stack = snapshot.stack(at);
        let is_destroyed = |row: &RowId| stack.rows[*row].change.action == Action::Destroy;
        if !is_destroyed(&at.row) || UnsoundState::find(snapshot, at.stack).is_some() {
            return None;
        }
        let new = new_addresses(stack);
        let related = stack.related_removals().group(at.row);
        if related.len() > MAX_RELATED_ROWS {
            return None;
        }
        let is_moved = match new.get(&at.row) {
            Some(NewAddress::Evident(_)) => true,
            // Only trust a likely move if the related resources move too. Without the old object's
            // settings, the new one is probably a different object.
            Some(NewAddress::Likely(_)) => related
                .iter()
                .copied()
                .filter(is_destroyed)
                .all(|row| new.contains_key(&row)),
            Some(NewAddress::Unmovable | NewAddress::Unknown) => return None,
            None => false,
        };
        if !is_moved && find_missing_move(snapshot, at).is_some() {
            return None;
        }
        let mut kept = Self {
            is_moved,
            ..Self::default()
        };
        for &row in [&at.row].into_iter().chain(related) {
            match new.get(&row) {
                // This instance isn't destroyed, and will refer to the old object again after the
                // move.
                _ if is_moved && !is_destroyed(&row) => {}
                Some(NewAddress::Evident(moved)) => kept.add_move(snapshot, at, moved),
                Some(NewAddress::Likely(moved)) if is_moved => kept.add_move(snapshot, at, moved),
                Some(NewAddress::Unmovable | NewAddress::Unknown) if is_moved => return None,
                _ => kept.removals.add(snapshot, RowRef { row, ..at }).ok()?,
            }
            if kept.block_count() > MAX_BLOCKS {
                return None;
            }
        }
        kept.add_moves_out_of_calls(snapshot, at, new)?;
        if is_moved {
            kept.add_other_moves(snapshot, at, new);
        }
        Some(kept)
    }

    /// Adds the stack's other evident moves, so that one fix finishes an edit such as renaming
    /// several blocks or switching from `count` to `for_each`.
    fn add_other_moves(&mut self, snapshot: &'a Snapshot, at: RowRef, new: &'a NewAddresses) {
        if new.len() > MAX_OTHER_MOVES {
            return;
        }
        let related = snapshot.stack(at).related_removals();
        let evident = new
            .iter()
            .filter(|(_, address)| matches!(address, NewAddress::Evident(_)));
        let rows = evident.flat_map(|(row, _)| [row].into_iter().chain(related.group(*row)));
        for moved in rows.filter_map(|row| new.get(row)?.as_move()) {
            self.add_move(snapshot, at, moved);
        }
    }

    /// Adds a move for every other resource that was in a forgotten module call but now has a new
    /// address, so that it isn't forgotten along with the call.
    fn add_moves_out_of_calls(
        &mut self,
        snapshot: &'a Snapshot,
        at: RowRef,
        new: &'a NewAddresses,
    ) -> Option<()> {
        if !self.removals.has_calls() {
            return Some(());
        }
        for (&row, address) in new {
            if let NewAddress::Evident(moved) = address
                && self
                    .removals
                    .has_call_of(snapshot.planned_address(RowRef { row, ..at }))
            {
                self.add_move(snapshot, at, moved);
                (self.block_count() <= MAX_BLOCKS).then_some(())?;
            }
        }
        Some(())
    }

    fn add_move(&mut self, snapshot: &'a Snapshot, at: RowRef, moved: &'a Move) {
        if self.moves.iter().any(|it| it.absolute == moved) {
            return;
        }
        let placed = PlacedMove::new(snapshot, snapshot.stack(at), moved);
        if !self.moves.contains(&placed) {
            self.moves.push(placed);
        }
    }

    fn block_count(&self) -> usize {
        self.moves.len() + self.removals.addresses.len()
    }

    fn into_fix(mut self, snapshot: &Snapshot, at: RowRef) -> Option<Fix> {
        let title = self.title(snapshot, at);
        let stack = snapshot.stack(at);
        let mut in_root = Vec::new();
        let mut in_modules = BTreeMap::<_, (&ConfigFile, Vec<_>)>::new();
        for moved in &self.moves {
            for edit in prepare_move(snapshot, stack.tree.as_ref()?, moved.absolute)? {
                self.removals.add_edit(edit);
            }
            let blocks = match moved.find_file(snapshot) {
                Some(file) if file.path.parent() != Some(&stack.module()?.directory) => {
                    &mut in_modules.entry(&file.path).or_insert((file, Vec::new())).1
                }
                _ => &mut in_root,
            };
            blocks.push(moved.block.to_block());
        }
        let RemovalEdits {
            mut edits,
            new_blocks,
            ..
        } = self.removals;
        in_root.extend(new_blocks);
        // Blocks that go in the same place must be combined into one edit.
        for (file, blocks) in in_modules.into_values() {
            edits.push(append_block(file, &blocks.join("\n\n")));
        }
        if !in_root.is_empty() {
            edits.push(add_to_stack(snapshot, at, &in_root.join("\n\n"))?);
        }
        Some(Fix::new(title, edits))
    }

    fn to_step(&self, snapshot: &Snapshot, at: RowRef) -> TakeFix {
        match self.moves.first() {
            Some(moved) if self.is_moved => TakeFix::Move {
                place: moved.to_place(snapshot, at.stack),
                from: moved.block.from.to_string(),
                to: moved.block.to.to_string(),
                related: self.block_count() - 1,
                other_stacks: Vec::new(),
            },
            _ => TakeFix::Keep {
                stack: at.stack,
                addresses: self.removals.addresses.clone(),
                other_stacks: Vec::new(),
            },
        }
    }

    fn title(&self, snapshot: &Snapshot, at: RowRef) -> String {
        let related = match self.block_count() - 1 {
            0 => String::new(),
            count => format!(", and keep {}", count_noun(count, "related resource")),
        };
        let action = match self.to_step(snapshot, at) {
            TakeFix::Move {
                place, from, to, ..
            } => format!("move {} to {} in {place}", quote(from), quote(to)),
            _ => format!(
                "remove {} from {} with `destroy = false`",
                quote(&self.removals.addresses[0]),
                at.stack
            ),
        };
        format!("Keep the object: {action}{related}")
    }
}
