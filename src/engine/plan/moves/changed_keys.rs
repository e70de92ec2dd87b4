//! Recognizes objects that the next apply only destroys because an instance key has changed.
//!
//! ```hcl
//! resource "aws_dynamodb_table" "all" {
//!   count = length(var.names) # "carts" was removed from the front of the list
//!   name  = var.names[count.index]
//! }
//! ```
//!
//! Every later table shifts to a lower index, so Terraform replaces them all. Changing a `for_each`
//! key similarly looks like one deletion and one creation, although the user meant a rename.

use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::{Address, InstanceKey};
use gantrycd_inputs::project::RowId;
use rustc_hash::{FxHashMap, FxHashSet};

use super::new_addresses::{
    NewAddress, NewAddresses, created_resources, find_addresses_with_same_name, new_addresses,
};
use crate::model::{Action, Stack};
use crate::predict::with_evaluations;

/// What the next apply creates in exchange for the objects that it removes. Blocks are identified
/// by their address without any instance keys.
#[derive(Default)]
pub struct ChangedKeys {
    /// The removed resource instances whose object is created again at another address.
    recreated: FxHashSet<RowId>,
    /// The blocks in which an object moves from one `count` index to another that is in use.
    shifted: FxHashSet<Address>,
    /// The blocks that lose one instance and gain another.
    exchanged: FxHashSet<Address>,
}

impl ChangedKeys {
    pub fn of(stack: &Stack) -> &Self {
        stack
            .query_cache
            .get_or_init(|| Self::find(&stack.temporary(), new_addresses(stack)))
    }

    /// Whether the next apply removes a resource instance's object and creates one with the same
    /// name at another address.
    pub fn is_recreated_elsewhere(&self, row: RowId) -> bool {
        self.recreated.contains(&row)
    }

    /// Whether the objects in a resource's block shift to other `count` indexes.
    pub fn is_shifted(&self, address: &Address) -> bool {
        self.shifted.contains(&address.without_keys())
    }

    /// Whether a destroyed resource's block gains another instance.
    pub fn is_exchanged(&self, address: &Address) -> bool {
        self.exchanged.contains(&address.without_keys())
    }

    fn find(stack: &Stack, new_addresses: &NewAddresses) -> Self {
        let removed = stack.records_enumerated().filter(|(id, record)| {
            let row = &stack.rows[*id];
            matches!(row.change.action, Action::Destroy | Action::Replace)
                && row.extras.refactoring_block.is_none()
                && record.row.deposed.is_none()
        });
        let removed: Vec<_> = removed.map(|(id, _)| id).collect();
        let mut found = Self::default();
        let same_names = find_addresses_with_same_name(stack, &removed);
        let takers = find_replaced_takers(stack, &removed);
        for (row, new) in same_names.into_iter().chain(takers) {
            let old = stack.rows[row].planned_address();
            if old != new {
                found.recreated.insert(row);
            }
            if old != new && is_shift(old, new) {
                found.shifted.insert(old.without_keys());
            }
        }
        // Some objects have a name but no predictable ID, such as a secret.
        for (row, new) in new_addresses {
            if let NewAddress::Evident(moved) = new
                && !found.recreated.contains(row)
                && moved.parse().is_some_and(|it| !it.moves_module())
            {
                found.recreated.insert(*row);
            }
        }
        let created = with_evaluations(stack, |it| created_resources(it, stack, &removed));
        let created = created.iter().flatten();
        found.exchanged = created.map(Address::without_keys).collect();
        found
    }
}

/// Pairs each removed resource instance with an existing one that the apply replaces by an object
/// with the same ID, or with the same slot (such as a subnet's IP range).
fn find_replaced_takers<'a>(stack: &'a Stack, removed: &[RowId]) -> Vec<(RowId, &'a Address)> {
    let rows = || removed.iter().map(|id| (*id, &stack.rows[*id]));
    let by_id: FxHashMap<_, _> = rows()
        .filter_map(|(_, row)| Some((&row.planned_claim()?.id, row.planned_address())))
        .collect();
    let with_id = rows().filter_map(|(id, row)| Some((id, *by_id.get(&row.recorded_claim()?.id)?)));
    let slots = |action| {
        stack.overlap_uses.iter().filter(move |it| {
            it.action == action
                && it.role() == OverlapRole::Slot
                && it.entries().is_empty()
                && removed.binary_search(&it.row).is_ok()
        })
    };
    let by_slot: FxHashMap<_, _> = slots(Action::Create)
        .map(|it| (it.key, stack.rows[it.row].planned_address()))
        .collect();
    let with_slot = slots(Action::Destroy).filter_map(|it| Some((it.row, *by_slot.get(&it.key)?)));
    let takers = with_id.chain(with_slot);
    takers
        .filter(|(row, new)| stack.address(*row).resource_type == new.resource_type)
        .collect()
}

/// Whether two addresses belong to the same block, and differ in a `count` index.
fn is_shift(old: &Address, new: &Address) -> bool {
    let keys = |address: &Address| {
        let calls = address.module.steps().iter().map(|(_, key)| key.clone());
        calls.chain([address.key.clone()]).collect::<Vec<_>>()
    };
    let mut pairs = keys(old).into_iter().zip(keys(new));
    old.without_keys() == new.without_keys()
        && pairs.any(|pair| match pair {
            (Some(InstanceKey::Index(old)), Some(InstanceKey::Index(new))) => old != new,
            _ => false,
        })
}
