//! Finds stacks that a change deletes while moving their blocks into another stack, which is said
//! to *absorb* them.
//!
//! ```hcl
//! # The change moves this block from db/ to app/, and deletes the db/ directory.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! The table still exists, so without an `import` block, `app` tries to create it again.

use gantrycd_identity::{Address, ResourceType};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::moves::{AbsorbedObject, absorbed_objects};

use crate::harm::stack_moves::allows_new_object;
use crate::harm::stack_moves::matching::{Candidate, choose_candidates};
use crate::snapshot::Snapshot;

/// A deleted stack whose state is unknown, paired with a stack that takes over some of its blocks.
pub struct AbsorbedStack {
    /// The deleted stack, whose configuration only exists in the base revision.
    pub from: StackId,
    pub to: StackId,
    /// The resources that `to` would create because they have no `import` block. Irreplaceable
    /// ones, such as those that hold data, come first.
    pub created: Vec<Address>,
}

/// Lists the deleted stacks without state whose objects another stack would create again. If a
/// deleted stack's state is known, it is treated as the source of a [move](stack_moves) instead.
pub fn find_absorbed_stacks(snapshot: &Snapshot) -> Vec<AbsorbedStack> {
    let pairs = compare_pairs(snapshot);
    let mut candidates = Vec::new();
    for (from, to, objects) in &pairs {
        // An unnamed object most likely goes to the same stack as the named ones around it.
        let names = objects.iter().filter(|object| object.is_named).count();
        candidates.extend(objects.iter().map(|object| Candidate {
            ends: [(*from, &object.old_address), (*to, &object.new_address)],
            rank: (object.is_named, object.is_same_place, names),
        }));
    }
    let chosen = choose_candidates(&candidates);
    let mut positions = 0..;
    let mut absorbed = Vec::new();
    for (from, to, objects) in pairs {
        let mut created = Vec::new();
        for (object, at) in objects.into_iter().zip(&mut positions) {
            if chosen.contains_key(&at)
                && object.lacks_import
                && !allows_new_object(snapshot, to, &object.new_address)
            {
                created.push(object.new_address);
            }
        }
        created.sort_unstable();
        created.sort_by_key(|it| !ResourceType::find(&it.resource_type).is_irreplaceable());
        if !created.is_empty() {
            absorbed.push(AbsorbedStack { from, to, created });
        }
    }
    absorbed
}

/// Pairs each deleted stack with every stack that may have taken over some of its objects.
fn compare_pairs(snapshot: &Snapshot) -> Vec<(StackId, StackId, Vec<AbsorbedObject>)> {
    let mut pairs = Vec::new();
    let Some(revision) = &snapshot.revision else {
        return pairs;
    };
    for (&(from, to), blocks) in &revision.pasted {
        let has_state = snapshot
            .stacks
            .get_lazy(from)
            .is_some_and(|it| it.knows_all_rows());
        // When a whole stack moves, it needs its state migrated instead of imports.
        let is_inherited =
            revision.relocated_stacks(from).contains(&to) && !snapshot.knows_all_rows(to);
        let new = snapshot.stacks.lazy(to);
        if let Some(old) = revision.deleted.get(&from)
            && !has_state
            && !is_inherited
            && new.completeness.is_deployed()
            && new.completeness.is_root_module()
        {
            pairs.push((from, to, absorbed_objects(old.force(), new.force(), blocks)));
        }
    }
    pairs
}
