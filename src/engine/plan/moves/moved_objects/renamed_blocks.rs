//! Pairs objects that move to another stack when their block was also renamed, or gives the object
//! a different name there.
//!
//! ```hcl
//! # app: the user deletes this block.
//! resource "aws_vpc" "this" { cidr_block = "10.8.0.0/16" }
//!
//! # network: the user adds this block.
//! resource "aws_vpc" "shared" { cidr_block = "10.8.0.0/16" }
//! ```
//!
//! These blocks share neither an ID nor an address. We can still match them by a rare value such as
//! the CIDR range, or because the base revision contains a block with the same text.

use std::collections::BTreeMap;

use gantrycd_identity::{Address, PlacementPart};
use gantrycd_inputs::project::RowId;

use crate::moves::moved_object::{Mismatch, MoveEvidence, MovedObject, PlacementMatch};
use crate::moves::pasted_block::{BlockSimilarity, PastedBlock};
use crate::moves::similarity::{Pairing, Similarity, compare_arguments, pair};

use super::MoveSearch;
use super::loss::find_loss;

impl MoveSearch<'_, '_, '_> {
    /// Pairs the resources in blocks that were cut and pasted since the base revision. `pasted`
    /// must list the most similar blocks first.
    ///
    /// Returns the old resource instances whose pasted block describes a different object in the
    /// new stack.
    pub(super) fn pair_pasted_blocks(&mut self, pasted: &[PastedBlock]) -> Vec<RowId> {
        // Compute this list once: most resources are already paired, and splitting a stack can move
        // thousands of blocks.
        let unpaired = self.unpaired_rows();
        let mut refuted = Vec::new();
        for block in pasted {
            if block.similarity == BlockSimilarity::OtherDescription {
                self.weaken_address_matches_in(block);
                continue;
            }
            let mut targets = Vec::new();
            for &row in unpaired.iter().filter(|row| !self.found.contains_key(row)) {
                let old = self.old.rows[row].planned_address();
                targets.extend(block.find_new_address(old).map(|new| (row, new)));
            }
            if targets.is_empty() {
                continue;
            }
            let compare = |search: &Self, row, address: &Address| {
                let mut object = search.compare_pasted(row, address, block.similarity)?;
                if block.is_ambiguous {
                    object.mismatch.get_or_insert(Mismatch::EqualBlocks);
                }
                Some(object)
            };
            refuted.extend(self.pair_instances(&targets, compare));
            self.pair_unknown_instances(&targets, compare);
        }
        refuted
    }

    /// Downgrades the pairs in `block` that are supported only by their address. Resource names
    /// such as `this` are too common to outweigh a different description.
    fn weaken_address_matches_in(&mut self, block: &PastedBlock) {
        for object in self.found.values_mut() {
            if object.evidence == MoveEvidence::Address && block.declares(&object.new_address) {
                object.evidence = MoveEvidence::AccompaniesMove;
            }
        }
    }

    fn compare_pasted(
        &self,
        row: RowId,
        address: &Address,
        similarity: BlockSimilarity,
    ) -> Option<MovedObject> {
        let evidence = match similarity {
            BlockSimilarity::OtherDescription | BlockSimilarity::Common => {
                MoveEvidence::AccompaniesMove
            }
            BlockSimilarity::Imported => MoveEvidence::Import,
            BlockSimilarity::Likely | BlockSimilarity::Same => MoveEvidence::Arguments,
        };
        if let Some(object) = self.compare(row, address, None) {
            return Some(MovedObject { evidence, ..object });
        }
        // The same text produces a different object here, for example because `local.prefix`
        // differs. That isn't a move we can complete, but the user may not expect to lose the data.
        if similarity != BlockSimilarity::Same || find_loss(self.new_evaluations, address).is_none()
        {
            return None;
        }
        let recorded = &self.old.record(row)?.row;
        let scope = self.compare_placement(recorded, address, PlacementPart::Account);
        if scope >= PlacementMatch::Unlikely {
            // A single change can remove a block from one environment and add it to another.
            return None;
        }
        Some(MovedObject {
            mismatch: Some(Mismatch::OtherValues),
            ..self.describe_pair(row, recorded, address, evidence)
        })
    }

    /// Pairs resources by a value that few objects share, such as a name, a name prefix or a CIDR
    /// range. We keep too few other values from the state to tell objects apart.
    pub(super) fn pair_by_values(&mut self) {
        let rows = self.unpaired_rows();
        for (row, address, similarity) in self.pair_by_type(rows, |it| it.is_distinct()) {
            let Some(mut object) = self.compare(row, &address, None) else {
                continue;
            };
            if object.placement <= PlacementMatch::Unknown {
                object.evidence = if similarity.is_named {
                    MoveEvidence::Name
                } else {
                    MoveEvidence::Arguments
                };
                self.add(object);
            }
        }
    }

    /// Pairs the remaining destroyed resources that the moved objects need, such as their settings.
    pub(super) fn pair_renamed_settings(&mut self) {
        let parts = (self.old).destroyed_parts(&self.found.keys().copied().collect());
        for (row, address, _) in self.pair_by_type(parts, |_| true) {
            self.try_pair(row, &address, None);
        }
    }

    /// Pairs each of `rows` with the unpaired new resource of the same type that matches it best,
    /// unless there is a tie.
    fn pair_by_type(
        &self,
        rows: impl IntoIterator<Item = RowId>,
        is_enough: fn(&Similarity) -> bool,
    ) -> Vec<(RowId, Address, Similarity)> {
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
            let pairings = pair(self.new_evaluations, rows, free, |row, address| {
                let recorded = &self.old.record(*row)?.row;
                let similarity = compare_arguments(self.new_evaluations, recorded, address);
                similarity.filter(|it| is_enough(it) && self.compare(*row, address, None).is_some())
            });
            for (row, pairing) in rows.iter().zip(pairings) {
                if let Pairing::One(address, similarity) = pairing {
                    pairs.push((*row, (*address).clone(), similarity));
                }
            }
        }
        pairs
    }
}
