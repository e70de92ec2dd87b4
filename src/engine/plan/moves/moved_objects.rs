//! Pairs the objects that one stack gives up with the new resources of another stack.
//!
//! ```hcl
//! # The user cuts both blocks from app, and pastes them into storage.
//! resource "aws_s3_bucket" "logs" { bucket = "logs" }
//! resource "aws_kms_key" "logs" { enable_key_rotation = true }
//! ```
//!
//! The strongest evidence is tried first. The old and the new bucket share a sign: the hash of
//! their id. The cloud generates the id of the key, so its address pairs it. Rare values, equal
//! texts and moved neighbours pair the remaining objects.

mod absorbed_objects;
mod comparison;
mod instances;
mod loss;
mod renamed_blocks;

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::{Address, IdentityRegistry};
use gantrycd_inputs::project::{NodeId, RowId};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::evaluation::{Evaluations, Instance};
use crate::model::{Action, Limited, Stack, Uncertainty};
use crate::predict::{generates_new_values, search_stack, with_evaluations};

use super::fingerprints::{MoveFingerprint, first_unread_call};
use super::moved_object::{Mismatch, MoveEvidence, MovedObject};
use super::pasted_block::PastedBlock;

use loss::find_loss;

pub use absorbed_objects::{AbsorbedObject, absorbed_objects};

/// The search between two stacks.
struct MoveSearch<'a, 'old, 'new> {
    registry: &'a IdentityRegistry,
    old: &'a Stack,
    old_evaluations: Option<&'a Evaluations<'old>>,
    new: &'a Stack,
    new_evaluations: &'a Evaluations<'new>,
    /// The new resources that have no partner yet, each with its row if it has one.
    free: BTreeMap<Address, Option<RowId>>,
    /// The blocks whose values the new stack generates again, such as `random_id.suffix`.
    regenerated: BTreeSet<String>,
    found: BTreeMap<RowId, MovedObject>,
}

/// The sorted signs of all leaving rows. A stack that is split is compared with each of its parts.
struct LeavingFingerprints(Vec<(MoveFingerprint, RowId)>);

impl LeavingFingerprints {
    fn new(stack: &Stack) -> Self {
        let mut fingerprints = Vec::new();
        for row in stack.leaving_rows() {
            fingerprints.extend(
                stack
                    .leaving_fingerprints(row)
                    .into_iter()
                    .map(|fingerprint| (fingerprint, row)),
            );
        }
        fingerprints.sort_unstable();
        Self(fingerprints)
    }
}

/// The objects that `old` gives up, and that new resources of `new` may stand for.
pub fn moved_objects(
    old: &Stack,
    new: &Stack,
    pasted: &[PastedBlock],
    registry: &IdentityRegistry,
) -> Limited<Vec<MovedObject>> {
    let find = |other: Option<&Evaluations>| {
        let mut objects = search_stack(new, |own| {
            find_moved_objects(own, registry, new, old, other, pasted)
        });
        if let Some(other) = other {
            objects
                .limits
                .extend(other.with_defaults.take_exceeded_limits());
        }
        objects
    };
    with_evaluations(old, |other| find(Some(other))).unwrap_or_else(|| find(None))
}

/// The objects that may move from `old` to `new`, sorted by their old row. `evaluations` belong
/// to `new`.
fn find_moved_objects(
    evaluations: &Evaluations,
    registry: &IdentityRegistry,
    new: &Stack,
    old: &Stack,
    old_evaluations: Option<&Evaluations>,
    pasted: &[PastedBlock],
) -> Vec<MovedObject> {
    let free = list_new_resources(evaluations, new);
    let created = free
        .keys()
        .filter(|it| generates_new_values(evaluations, it))
        .map(block_name);
    let mut regenerated: BTreeSet<_> = created.into_iter().collect();
    // A reference shows no module instance, so it may also mean a recorded block with that name.
    if !regenerated.is_empty() {
        for (row, _) in new.records_enumerated() {
            regenerated.remove(&block_name(new.rows[row].planned_address()));
        }
    }
    let mut search = MoveSearch {
        registry,
        old,
        old_evaluations,
        new,
        new_evaluations: evaluations,
        free,
        regenerated,
        found: BTreeMap::new(),
    };
    search.pair_by_fingerprints();
    let mut refuted = search.pair_by_address();
    // These searches read all leaving rows, and a stack can be split into hundreds of parts.
    if !search.free.is_empty() {
        search.pair_by_values();
    }
    refuted.extend(search.pair_pasted_blocks(pasted));
    refuted.retain(|row| !search.found.contains_key(row));
    search.drop_contents_of(refuted);
    if !search.free.is_empty() {
        search.pair_in_renamed_calls();
        search.pair_renamed_settings();
    }
    std::mem::take(&mut search.found)
        .into_values()
        .map(|object| search.add_harm(object))
        .collect()
}

/// The resources that the next apply creates or imports, each with its row if it has one.
fn list_new_resources(
    evaluations: &Evaluations,
    stack: &Stack,
) -> BTreeMap<Address, Option<RowId>> {
    let mut new: BTreeMap<_, _> = stack
        .imports
        .by_address
        .keys()
        .map(|address| (address.clone(), None))
        .collect();
    for instance in stack
        .unidentified_blocks()
        .flat_map(|block| evaluations.instances(block))
    {
        // `explain_unknown_instance` finds the objects that may move to the other instances.
        if let Instance::Known(address) = instance {
            new.insert(address, None);
        }
    }
    let rows = stack.rows.unpack_all().iter();
    for row in rows.filter(|row| !row.extras.is_tentative) {
        new.remove(row.planned_address());
    }
    new.extend(
        stack
            .arriving_rows()
            .map(|row| (stack.address(row).clone(), Some(row))),
    );
    new
}

/// The reason why a new block may declare an address, although no such instance is known.
fn explain_unknown_instance(
    evaluations: &Evaluations,
    stack: &Stack,
    new_calls: &[(NodeId, &str)],
    address: &Address,
) -> Option<Uncertainty> {
    if stack.plan.is_some() || evaluations.is_module_excluded(address) {
        return None;
    }
    if let Some(block) = evaluations.find_resource(address) {
        let is_new = stack
            .rows_of_resource(block)
            .all(|row| stack.record(row).is_none());
        let is_unknown = evaluations.presence_with_defaults(address, block).is_none();
        return (is_new && is_unknown)
            .then(|| Uncertainty::UnknownInstances(block_name(address).into()));
    }
    let (caller, call) =
        first_unread_call(evaluations.tree, address).filter(|it| new_calls.contains(it))?;
    Some(Uncertainty::for_unread_call(stack, caller, call))
}

/// Formats the block of an address without modules and keys, as in `random_id.suffix`.
fn block_name(address: &Address) -> String {
    format!("{}.{}", address.resource_type, address.name)
}

impl MoveSearch<'_, '_, '_> {
    fn add(&mut self, object: MovedObject) {
        self.free.remove(&object.new_address);
        self.found.insert(object.old_row, object);
    }

    /// Pairs a row with a new resource that is free and can be its object. Returns whether it did.
    fn try_pair(
        &mut self,
        row: RowId,
        address: &Address,
        fingerprint: Option<MoveFingerprint>,
    ) -> bool {
        if !self.free.contains_key(address) {
            return false;
        }
        let Some(object) = self.compare(row, address, fingerprint) else {
            return false;
        };
        self.add(object);
        true
    }

    /// The rows without a partner whose address leaves the old stack.
    fn unpaired_rows(&self) -> Vec<RowId> {
        let mut rows: Vec<_> = self.old.leaving_rows().collect();
        rows.retain(|row| {
            !self.found.contains_key(row) && self.old.rows[*row].change.action != Action::Replace
        });
        rows
    }

    fn pair_by_fingerprints(&mut self) {
        let old = self.old;
        let mut arriving = FxHashMap::<_, BTreeSet<_>>::default();
        for (fingerprint, address) in self.new.arriving_fingerprints() {
            arriving.entry(fingerprint).or_default().insert(address);
        }
        let LeavingFingerprints(leaving) = old
            .query_cache
            .get_or_init(|| LeavingFingerprints::new(old));
        for &(fingerprint, row) in leaving {
            let Some(addresses) = arriving.get(&fingerprint) else {
                continue;
            };
            // Objects in several regions can have one name, so the old address is tried first.
            let same = addresses.get(old.rows[row].planned_address());
            for address in same.into_iter().chain(addresses) {
                if self.found.contains_key(&row) {
                    break;
                }
                self.try_pair(row, address, Some(fingerprint));
            }
        }
    }

    /// Pairs the rows with the new resources that have their address. Returns the rows whose
    /// address stands for another object in the new stack.
    fn pair_by_address(&mut self) -> Vec<RowId> {
        let has_unread_calls = !self.new.new_unread_calls().is_empty();
        let may_be_declared = |row: &RowId| {
            let address = self.old.rows[*row].planned_address();
            has_unread_calls || self.new_evaluations.find_resource(address).is_some()
        };
        let rows = self
            .unpaired_rows()
            .into_iter()
            .filter(|row| !self.free.is_empty() || may_be_declared(row));
        let targets: Vec<_> = rows
            .map(|row| (row, self.old.rows[row].planned_address().clone()))
            .collect();
        let compare = |search: &Self, row, address: &Address| {
            search.compare(row, address, Some(MoveFingerprint::for_block(address)))
        };
        let refuted = self.pair_instances(&targets, compare);
        self.pair_unknown_instances(&targets, compare);
        refuted
    }

    /// Pairs the remaining rows with their targets, if the instances or the module there are
    /// unknown.
    fn pair_unknown_instances(
        &mut self,
        targets: &[(RowId, Address)],
        compare: impl Fn(&Self, RowId, &Address) -> Option<MovedObject>,
    ) {
        let new_calls = self.new.new_unread_calls();
        for (row, address) in targets {
            if !self.found.contains_key(row)
                && !self.free.contains_key(address)
                && let Some(uncertainty) =
                    explain_unknown_instance(self.new_evaluations, self.new, &new_calls, address)
                && let Some(mut object) = compare(self, *row, address)
            {
                let block = self.new_evaluations.find_resource(address);
                if block.and_then(|id| self.new_evaluations.presence_by_keys(address, id))
                    != Some(true)
                {
                    object.uncertainty = Some(uncertainty);
                }
                self.add(object);
            }
        }
    }

    /// Drops the uncertain pairs that use an object which does not move. If the new VPC has another
    /// range, its route tables are new too, although nothing in their own blocks shows that.
    fn drop_contents_of(&mut self, mut refuted: Vec<RowId>) {
        while !refuted.is_empty() {
            let records = refuted.drain(..).filter_map(|row| self.old.record(row));
            let ids: FxHashSet<_> = records.flat_map(|record| record.row.own_ids()).collect();
            self.found.retain(|row, object| {
                if object.is_certain() || !self.old.used_ids(*row).any(|id| ids.contains(&id)) {
                    return true;
                }
                // A new network does not make the loss of a pasted database intended.
                if object.evidence >= MoveEvidence::Arguments
                    && find_loss(self.new_evaluations, &object.new_address).is_some()
                {
                    object.mismatch = Some(Mismatch::OtherValues);
                    return true;
                }
                refuted.push(*row);
                false
            });
        }
    }

    /// Pairs the remaining rows of a module from which an object has moved. If a table goes from
    /// `module.db` to `module.orders`, so does the key beside it.
    fn pair_in_renamed_calls(&mut self) {
        let modules: FxHashMap<_, _> = self
            .found
            .values()
            .map(|object| {
                let old = self.old.rows[object.old_row].planned_address();
                (old.module.steps(), object.new_address.module.clone())
            })
            .collect();
        for row in self.unpaired_rows() {
            let old = self.old.rows[row].planned_address();
            let steps = old.module.steps();
            for depth in (0..=steps.len()).rev() {
                let Some(outer) = modules.get(&steps[..depth]) else {
                    continue;
                };
                let module = outer
                    .steps()
                    .iter()
                    .chain(&steps[depth..])
                    .cloned()
                    .collect();
                self.try_pair(
                    row,
                    &Address {
                        module,
                        ..old.clone()
                    },
                    None,
                );
                break;
            }
        }
    }
}
