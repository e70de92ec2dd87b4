//! Pairs the instances of a block that moved to another stack with their new counterparts, even if
//! `count` was changed to `for_each`.
//!
//! ```hcl
//! # In the old stack, the block had `count = 2`.
//! resource "aws_ebs_volume" "data" {
//!   for_each = toset(["0", "1"])
//!   size     = 100
//! }
//! ```
//!
//! Here `data[0]` becomes `data["0"]`. If the keys were `a` and `b`, either volume would match
//! either key. Such a pair is only a guess, so the fix doesn't write an `import` block for it.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use gantrycd_base::limits::Limit;
use gantrycd_identity::{Address, InstanceKey};
use gantrycd_inputs::project::RowId;

use crate::moves::moved_object::{Mismatch, MovedObject};
use crate::moves::pasted_block::block_labels;

use super::MoveSearch;
use super::loss::find_loss;

impl MoveSearch<'_, '_, '_> {
    /// Pairs old resource instances with the instances of their new blocks, by key if possible and
    /// otherwise by guessing.
    ///
    /// `targets` lists each old instance with an address in its new block. Returns the old
    /// instances for which `compare` rejects the new instance with the same keys.
    pub(super) fn pair_instances(
        &mut self,
        targets: &[(RowId, Address)],
        compare: impl Fn(&Self, RowId, &Address) -> Option<MovedObject>,
    ) -> Vec<RowId> {
        let mut blocks = BTreeMap::<_, (Vec<RowId>, Vec<Address>)>::new();
        for (row, target) in targets {
            blocks.entry(block_labels(target)).or_default().0.push(*row);
        }
        let types: BTreeSet<_> = targets.iter().map(|(_, it)| &it.resource_type).collect();
        let free = self
            .free
            .keys()
            .filter(|it| types.contains(&it.resource_type));
        let free: Vec<_> = free.cloned().collect();
        for address in &free {
            if let Some((_, instances)) = blocks.get_mut(&block_labels(address)) {
                instances.push(address.clone());
            }
        }
        let mut refuted = Vec::new();
        for (rows, instances) in blocks.values() {
            let by_keys: BTreeMap<_, _> = instances.iter().map(|it| (spell_keys(it), it)).collect();
            let mut others = Vec::new();
            for &row in rows {
                let old = self.old.rows[row].planned_address();
                match by_keys.get(&spell_keys(old)) {
                    Some(address) if self.free.contains_key(address) => {
                        match compare(self, row, address) {
                            Some(object) => self.add(object),
                            None => refuted.push(row),
                        }
                    }
                    Some(_) => {}
                    None => others.push(row),
                }
            }
            self.guess_instances(&others, instances, &compare);
        }
        refuted
    }

    fn guess_instances(
        &mut self,
        rows: &[RowId],
        instances: &[Address],
        compare: impl Fn(&Self, RowId, &Address) -> Option<MovedObject>,
    ) {
        let free_count = instances
            .iter()
            .filter(|it| self.free.contains_key(it))
            .count();
        let is_ambiguous = rows.len() > 1 || free_count > 1;
        for &row in rows {
            // If the kinds of keys are unchanged, a different key means a different object.
            let old = self.old.rows[row].planned_address();
            let free = instances.iter().filter(|it| self.free.contains_key(it));
            let mut candidates = free.filter(|new| !have_same_kinds_of_keys(old, new));
            let found = candidates
                .by_ref()
                .take(Limit::InstanceGuesses.maximum())
                .find_map(|it| compare(self, row, it));
            let Some(mut object) = found else {
                if candidates.next().is_some() {
                    let evaluation = self.new_evaluations.with_defaults;
                    evaluation.report_stack_limit(Limit::InstanceGuesses);
                }
                continue;
            };
            if is_ambiguous {
                // A guessed pair blocks the fix, so only record it if something could be lost.
                if find_loss(self.new_evaluations, &object.new_address).is_none() {
                    continue;
                }
                object.mismatch.get_or_insert(Mismatch::EqualBlocks);
            }
            self.add(object);
        }
    }
}

/// Returns the instance keys of a resource's enclosing module calls, followed by its own key.
fn list_keys(address: &Address) -> impl Iterator<Item = &InstanceKey> {
    let calls = address.module.steps().iter().map(|(_, key)| key);
    calls.chain([&address.key]).flatten()
}

/// Converts the instance keys in an address to strings, so that `[0]` and `["0"]` compare equal.
fn spell_keys(address: &Address) -> Vec<String> {
    let spell = |key: &InstanceKey| match key {
        InstanceKey::Index(index) => index.to_string(),
        InstanceKey::Name(name) => name.to_string(),
    };
    list_keys(address).map(spell).collect()
}

pub(super) fn have_same_kinds_of_keys(old: &Address, new: &Address) -> bool {
    list_keys(old)
        .map(discriminant)
        .eq(list_keys(new).map(discriminant))
}
