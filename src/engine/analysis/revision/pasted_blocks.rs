//! Finds the blocks that a change cuts from one stack and pastes into another.
//!
//! Without states, only the older revision shows which resources are new.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::moves::{MoveSign, new_resources};
use gantrycd_plan::{LazyStack, Stack};

use super::{OlderSnapshot, Snapshot};

/// The stacks that gain a new resource with each sign.
pub(super) type AddedSigns = BTreeMap<MoveSign, BTreeSet<StackId>>;

pub(super) fn find_added_signs(
    [older, current]: [&Snapshot; 2],
    changed: &BTreeSet<StackId>,
    successors: &BTreeMap<StackId, Option<StackId>>,
) -> AddedSigns {
    let predecessors = successors
        .iter()
        .filter_map(|(old, new)| Some(((*new)?, *old)));
    let predecessors = BTreeMap::from_iter(predecessors);
    let mut added = AddedSigns::new();
    for stack in changed.iter().filter_map(|id| current.stacks.get_lazy(*id)) {
        let old = predecessors.get(&stack.id).map(|id| older.stacks.lazy(*id));
        let signs = stack.outline.move_signs.arriving.iter();
        for sign in signs.filter(|sign| !sign.is_type()) {
            if old.is_none_or(|old| !has_sign(old, sign)) {
                added.entry(*sign).or_default().insert(stack.id);
            }
        }
    }
    added
}

fn has_sign(stack: &LazyStack, sign: &MoveSign) -> bool {
    stack
        .outline
        .move_signs
        .arriving
        .binary_search(sign)
        .is_ok()
}

impl OlderSnapshot {
    /// The resources of a stack without a state that the change gives to another stack. `id` is today's
    /// id of `old`.
    pub(super) fn find_pasted_resources(&self, old: &Stack, id: StackId) -> Vec<Address> {
        let signs = self
            .snapshot
            .stacks
            .lazy(old.id)
            .outline
            .move_signs
            .arriving
            .iter();
        let pasted = BTreeSet::from_iter(signs.filter(|sign| {
            self.revision.added.contains_key(sign) && !has_sign(self.current.stacks.lazy(id), sign)
        }));
        let from_here = self
            .revision
            .pasted
            .iter()
            .filter(|((from, _), _)| *from == id);
        let equal = Vec::from_iter(from_here.flat_map(|(_, blocks)| blocks));
        if pasted.is_empty() && equal.is_empty() {
            return Vec::new();
        }
        let blocks = new_resources(old).map(|address| (MoveSign::for_block(&address), address));
        let names = old
            .arriving_signs()
            .into_iter()
            .map(|(sign, address)| (sign, address.clone()));
        let resources = blocks.chain(names).filter(|(sign, address)| {
            pasted.contains(sign)
                || equal
                    .iter()
                    .any(|it| it.find_new_address(address).is_some())
        });
        resources.map(|(_, address)| address).collect()
    }
}
