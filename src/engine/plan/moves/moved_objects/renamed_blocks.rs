//! Pairs the objects whose block has another label in the new stack, or gives them another name.
//!
//! ```hcl
//! # app: the user deletes this block.
//! resource "aws_vpc" "this" { cidr_block = "10.8.0.0/16" }
//!
//! # network: the user adds this block.
//! resource "aws_vpc" "shared" { cidr_block = "10.8.0.0/16" }
//! ```
//!
//! Neither an id nor an address links the two. A rare value does, such as this range, or the equal
//! text of the block in an older revision.

use std::collections::BTreeMap;

use gantrycd_identity::{Address, PlacementPart};
use gantrycd_inputs::project::RowId;

use crate::moves::moved_object::{Mismatch, MoveEvidence, MovedObject, PlacementMatch};
use crate::moves::pasted_block::{BlockSimilarity, PastedBlock};
use crate::moves::similarity::{Pairing, Similarity, compare_arguments, pair};

use super::MoveSearch;
use super::loss::find_loss;

impl MoveSearch<'_, '_, '_> {
    /// Pairs the resources in the blocks that an older revision shows as cut and pasted. Returns
    /// the rows whose block gives another object in the new stack. `pasted` has the likest blocks
    /// first.
    pub(super) fn pair_pasted_blocks(&mut self, pasted: &[PastedBlock]) -> Vec<RowId> {
        // Most rows are paired by now, and a split can have thousands of blocks.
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

    /// Weakens the pairs in a block that only their address supports. Labels such as `this` are too
    /// common to outweigh another description.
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
        // The same text gives another object, as beside another `local.prefix`. That is no move to
        // finish, but the user may not expect to lose the data.
        if similarity != BlockSimilarity::Same || find_loss(self.new_evaluations, address).is_none()
        {
            return None;
        }
        let recorded = &self.old.record(row)?.row;
        let scope = self.compare_placement(recorded, address, PlacementPart::Account);
        if scope >= PlacementMatch::Unlikely {
            // One change can take a block from one environment, and add it to another.
            return None;
        }
        Some(MovedObject {
            mismatch: Some(Mismatch::OtherValues),
            ..self.describe_pair(row, recorded, address, evidence)
        })
    }

    /// Pairs the resources that have a value which few objects share: the name, the prefix of the
    /// name, or a range of addresses. The state has too few of the other values to tell objects
    /// apart.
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

    /// Pairs the remaining parts of the moved objects.
    pub(super) fn pair_renamed_settings(&mut self) {
        let parts = (self.old).destroyed_parts(&self.found.keys().copied().collect());
        for (row, address, _) in self.pair_by_type(parts, |_| true) {
            self.try_pair(row, &address, None);
        }
    }

    /// Pairs each row with the free resource of its type that fits it better than all others do.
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
