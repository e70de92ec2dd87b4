//! Pairs the objects whose block has another label in the new stack, or gives them another name.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use crate::engine::plan::model::{
    Mismatch, MoveEvidence, MovedObject, PastedBlock, PlacementMatch, block_labels,
};
use crate::engine::plan::planner::likeness::{Likeness, Pairing, pair};
use crate::identity::{Address, InstanceKey, PlacementPart};
use crate::inputs::project::RowId;

use super::MoveSearch;

/// The keys of the module calls above a resource, and its own.
fn list_keys(address: &Address) -> Vec<InstanceKey> {
    let calls = address.module.steps().iter().map(|(_, key)| key);
    calls.chain([&address.key]).flatten().cloned().collect()
}

impl MoveSearch<'_, '_, '_> {
    /// Pairs the resources in the blocks that an older revision shows as cut and pasted. Returns the
    /// rows whose block gives another object in the new stack.
    pub(super) fn pair_pasted_blocks(&mut self, pasted: &[PastedBlock]) -> Vec<RowId> {
        let mut refuted = Vec::new();
        if pasted.is_empty() {
            return refuted;
        }
        let free = Vec::from_iter(self.free.keys().cloned());
        let free = free
            .iter()
            .map(|it| ((block_labels(it), list_keys(it)), it));
        let free = FxHashMap::from_iter(free);
        for row in self.unpaired_rows() {
            let old = self.old.rows[row].planned_address();
            for block in pasted {
                let labels = block.find_new_labels(old);
                let address = labels.and_then(|labels| free.get(&(labels, list_keys(old))));
                let Some(address) = address.filter(|it| self.free.contains_key(it)) else {
                    continue;
                };
                let Some(mut object) = self.compare_pasted(row, address) else {
                    refuted.push(row);
                    continue;
                };
                if block.is_ambiguous {
                    object.mismatch.get_or_insert(Mismatch::EqualBlocks);
                }
                self.add(object);
                break;
            }
        }
        refuted
    }

    fn compare_pasted(&self, row: RowId, address: &Address) -> Option<MovedObject> {
        if let Some(object) = self.compare(row, address, None) {
            return Some(MovedObject {
                evidence: MoveEvidence::Arguments,
                ..object
            });
        }
        // The same text gives another object, as beside another `local.prefix`. That is no move to
        // finish, but the user may not expect to lose the data.
        let recorded = &self.old.record(row)?.row;
        let scope = self.compare_placement(recorded, address, PlacementPart::Account);
        self.new_planner.find_loss(address)?;
        if scope >= PlacementMatch::Unlikely {
            // One change can take a block from one environment, and add it to another.
            return None;
        }
        Some(MovedObject {
            mismatch: Some(Mismatch::OtherValues),
            ..self.describe_pair(row, recorded, address, MoveEvidence::Arguments)
        })
    }

    /// Pairs the resources that have a value which few objects share: the name, the prefix of the
    /// name, or a range of addresses. The state has too few of the other values to tell objects apart.
    pub(super) fn pair_by_values(&mut self) {
        let rows = self.unpaired_rows();
        for (row, address, likeness) in self.pair_by_type(rows, |it| it.is_distinct()) {
            let Some(mut object) = self.compare(row, &address, None) else {
                continue;
            };
            if object.placement <= PlacementMatch::Unknown {
                object.evidence = if likeness.is_named {
                    MoveEvidence::Name
                } else {
                    MoveEvidence::Arguments
                };
                self.add(object);
            }
        }
    }

    /// Pairs the remaining parts of the moved objects.
    pub(super) fn pair_renamed_settings(&mut self) {
        let parts = (self.old).destroyed_parts(&self.found.keys().copied().collect());
        for (row, address, _) in self.pair_by_type(parts, |_| true) {
            self.try_pair(row, &address, None);
        }
    }

    /// Each row with the free resource of its type that fits it better than all others do.
    fn pair_by_type(
        &self,
        rows: impl IntoIterator<Item = RowId>,
        is_enough: fn(&Likeness) -> bool,
    ) -> Vec<(RowId, Address, Likeness)> {
        let mut by_type = BTreeMap::<&str, (Vec<RowId>, Vec<&Address>)>::new();
        for row in rows {
            let resource_type = &self.old.address(row).resource_type;
            by_type.entry(resource_type).or_default().0.push(row);
        }
        for address in self.free.keys() {
            if let Some((_, free)) = by_type.get_mut(&*address.resource_type) {
                free.push(address);
            }
        }
        let mut pairs = Vec::new();
        for (rows, free) in by_type.values() {
            let pairings = pair(rows, free, |row, address| {
                let recorded = &self.old.record(*row)?.row;
                let likeness = self.new_planner.compare_arguments(recorded, address);
                likeness.filter(|it| is_enough(it) && self.compare(*row, address, None).is_some())
            });
            for (row, pairing) in rows.iter().zip(pairings) {
                if let Pairing::One(address, likeness) = pairing {
                    pairs.push((*row, (*address).clone(), likeness));
                }
            }
        }
        pairs
    }
}
