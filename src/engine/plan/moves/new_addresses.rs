//! Finds the resources and module calls that were renamed within a stack without a `moved` block.
//!
//! ```hcl
//! module "orders" {  # renamed from "db"
//!   source = "../modules/db"
//! }
//! ```
//!
//! Terraform would destroy every object in `module.db` and recreate it in `module.orders`. The
//! result contains the `from` and `to` addresses of the `moved` block that prevents this.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::Arc;

use gantrycd_identity::overlap::{OverlapEffect, OverlapRole};
use gantrycd_identity::{Address, Mode, ModulePath};
use gantrycd_inputs::config::{MoveEndpoint, MovedBlock};
use gantrycd_inputs::project::{ResourceId, RowId};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::evaluation::{Evaluations, Instance};
use crate::model::{Action, Stack};
use crate::predict::with_evaluations;

use super::similarity::{Pairing, Similarity, compare_arguments, pair};

/// Matches a stack's destroyed resource instances with its new resources of the same types.
struct AddressSearch<'a> {
    evaluations: &'a Evaluations<'a>,
    stack: &'a Stack,
    destroyed: Vec<RowId>,
    created: BTreeSet<Address>,
    /// Maps a destroyed resource instance to the new resource that is certain to get its ID or
    /// name.
    same_name_addresses: FxHashMap<RowId, &'a Address>,
}

/// The new address of each destroyed resource instance. Instances without an entry aren't
/// recreated.
pub type NewAddresses = BTreeMap<RowId, NewAddress>;

/// Where a destroyed resource is recreated, and how sure we are of it.
#[derive(Clone, Debug)]
pub enum NewAddress {
    /// The new resource has the name recorded in the state, or a new module call declares the same
    /// resources.
    Evident(Move),
    /// No name confirms the move, but this new resource is the single best match.
    Likely(Move),
    /// A new resource has the name recorded in the state, but Terraform would reject the move.
    Unmovable,
    /// We can't suggest a `moved` block, for example because several new resources match or a name
    /// is unknown.
    Unknown,
}

impl NewAddress {
    pub fn as_move(&self) -> Option<&Move> {
        match self {
            Self::Evident(moved) | Self::Likely(moved) => Some(moved),
            Self::Unmovable | Self::Unknown => None,
        }
    }
}

/// The addresses for a `moved` block in the root module. Both refer to resources, or both to module
/// calls.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Move {
    pub from: Arc<str>,
    pub to: Arc<str>,
}

impl Move {
    pub fn to_block(&self) -> String {
        format!("moved {{\n  from = {}\n  to   = {}\n}}", self.from, self.to)
    }

    pub fn parse(&self) -> Option<MovedBlock> {
        Some(MovedBlock {
            from: MoveEndpoint::parse(&self.from)?,
            to: MoveEndpoint::parse(&self.to)?,
        })
    }

    pub fn new(from: &impl Display, to: &impl Display) -> Self {
        Self {
            from: from.to_string().into(),
            to: to.to_string().into(),
        }
    }
}

/// Returns the addresses at which the next apply recreates the objects that it destroys.
pub fn new_addresses(stack: &Stack) -> &NewAddresses {
    stack.query_cache.get_or_init(|| {
        let stack = &stack.temporary();
        with_evaluations(stack, |it| find_new_addresses(it, stack)).unwrap_or_default()
    })
}

fn find_new_addresses(evaluations: &Evaluations, stack: &Stack) -> NewAddresses {
    let destroyed = stack.records_enumerated().filter(|(id, record)| {
        let row = &stack.rows[*id];
        row.change.action == Action::Destroy
            && row.extras.refactoring_block.is_none()
            && record.row.deposed.is_none()
    });
    let destroyed: Vec<_> = destroyed.map(|(id, _)| id).collect();
    let mut search = AddressSearch {
        evaluations,
        stack,
        created: created_resources(evaluations, stack, &destroyed),
        same_name_addresses: find_addresses_with_same_name(stack, &destroyed),
        destroyed,
    };
    let mut found = search.take_renamed_calls();
    found.extend(search.renamed_resources());
    drop_lost_contents(stack, &mut found);
    search.join_instances(&mut found);
    found.extend(find_retyped_rows(stack).map(|row| (row, NewAddress::Unknown)));
    found
}

/// Removes the objects that are deleted along with a parent that has no new address, such as the
/// queues in a storage account. A `moved` block couldn't keep them.
fn drop_lost_contents(stack: &Stack, found: &mut NewAddresses) {
    let destroyed = |role| {
        let uses = stack.overlap_uses.iter();
        uses.filter(move |it| it.action == Action::Destroy && it.role() == role)
    };
    let parents = destroyed(OverlapRole::Parent).filter(|it| !found.contains_key(&it.row));
    let lost: FxHashSet<_> = parents.map(|it| it.key).collect();
    for content in destroyed(OverlapRole::Content) {
        if content.effect == OverlapEffect::Deletes && lost.contains(&content.key) {
            found.remove(&content.row);
        }
    }
}

/// Lists the new resources that have the same type as a destroyed one and aren't imported.
pub(super) fn created_resources(
    evaluations: &Evaluations,
    stack: &Stack,
    destroyed: &[RowId],
) -> BTreeSet<Address> {
    let types: FxHashSet<_> = destroyed
        .iter()
        .map(|id| &*stack.address(*id).resource_type)
        .collect();
    let planned = stack
        .rows
        .unpack_all()
        .iter()
        .filter(|row| row.change.action == Action::Create);
    let mut created: BTreeSet<_> = planned.map(|row| row.address.clone()).collect();
    if stack.plan.is_none() {
        for (module_node, node) in evaluations.tree.current_nodes() {
            for (resource, block) in node.module.resources().iter().enumerate() {
                if let Some((Mode::Managed, resource_type, _)) = block.base().resource()
                    && types.contains(resource_type)
                {
                    for instance in evaluations.instances(ResourceId::new(module_node, resource)) {
                        // Skip unknown instances, because a `moved` block needs the keys of the new
                        // address.
                        if let Instance::Known(address) = instance {
                            created.insert(address);
                        }
                    }
                }
            }
        }
    }
    for (id, _) in stack.records_enumerated() {
        created.remove(stack.rows[id].planned_address());
    }
    created.retain(|address| {
        types.contains(&*address.resource_type) && stack.imports_of(address).is_empty()
    });
    created
}

/// Finds the destroyed resource instances whose slot (a name or setting that only one resource can
/// own) is claimed by a new resource of another type, which can't be created while the old object
/// exists. Neither a `moved` block nor a `removed` block alone makes that apply succeed.
fn find_retyped_rows(stack: &Stack) -> impl Iterator<Item = RowId> {
    let slots = |action| {
        stack
            .overlap_uses
            .iter()
            .filter(move |it| it.action == action && it.role() == OverlapRole::Slot)
    };
    let type_of = |row| &stack.address(row).resource_type;
    let failing = slots(Action::Create).filter(|it| it.effect == OverlapEffect::Fails);
    let new_types: FxHashMap<_, _> = failing.map(|it| (it.key, type_of(it.row))).collect();
    slots(Action::Destroy)
        .filter(move |it| {
            new_types
                .get(&it.key)
                .is_some_and(|new| *new != type_of(it.row))
        })
        .map(|used| used.row)
}

pub(super) fn find_addresses_with_same_name<'a>(
    stack: &'a Stack,
    destroyed: &[RowId],
) -> FxHashMap<RowId, &'a Address> {
    let created = stack
        .rows
        .unpack_all()
        .iter()
        .filter(|row| row.change.action == Action::Create);
    let by_id: FxHashMap<_, _> = created
        .filter_map(|row| {
            Some((
                (&row.planned_claim()?.id, &row.address.resource_type),
                &row.address,
            ))
        })
        .collect();
    let find = |row: RowId| {
        let id = &stack.rows[row].recorded_claim()?.id;
        let resource_type = &stack.address(row).resource_type;
        // A new resource without a row has no predicted ID, so match it by name.
        let mut with_name = stack.unplanned_successors(id);
        let with_id = by_id.get(&(id, resource_type)).copied();
        with_id.or_else(|| with_name.find(|new| new.resource_type == *resource_type))
    };
    destroyed
        .iter()
        .filter_map(|row| Some((*row, find(*row)?)))
        .collect()
}

impl AddressSearch<'_> {
    fn old_address(&self, row: RowId) -> &Address {
        self.stack.rows[row].planned_address()
    }

    /// Pairs removed module instances with new ones, and excludes their resources from the rest of
    /// the search.
    fn take_renamed_calls(&mut self) -> NewAddresses {
        let (gone, new) = self.changed_modules();
        let pairings = pair(self.evaluations, &gone, &new, |(old, rows), new| {
            self.compare_modules(old, rows, new)
        });
        let pairs = gone.iter().zip(pairings);
        let pairs: Vec<_> = pairs
            .map(|((old, rows), pairing)| match pairing {
                Pairing::One(new, _) => (old, rows, Some(new)),
                Pairing::None | Pairing::Unknown => (old, rows, None),
            })
            .collect();
        let mut found = NewAddresses::new();
        for instances in pairs.chunk_by(|a, b| without_key(a.0) == without_key(b.0)) {
            let whole_call =
                self.move_whole_call(instances.iter().map(|(old, _, new)| (*old, *new)));
            for (old, rows, new) in instances {
                let Some(new) = new else { continue };
                let moved = whole_call.clone().unwrap_or_else(|| Move::new(old, new));
                for row in *rows {
                    self.created
                        .remove(&with_module(self.old_address(*row), old, new));
                    found.insert(*row, NewAddress::Evident(moved.clone()));
                }
            }
        }
        self.destroyed.retain(|row| !found.contains_key(row));
        found
    }

    /// Returns the outermost removed module instances with their destroyed resources, and the
    /// module instances that are new.
    fn changed_modules(&self) -> (Vec<(ModulePath, Vec<RowId>)>, Vec<ModulePath>) {
        let mut has_staying_row = FxHashMap::<_, bool>::default();
        let rows = self
            .stack
            .records_enumerated()
            .map(|(id, _)| &self.stack.rows[id]);
        for row in rows.filter(|row| row.address.mode == Mode::Managed) {
            for module in enclosing_modules(row.planned_address()) {
                *has_staying_row.entry(module).or_default() |= row.keeps_object();
            }
        }
        let is_gone = |module: &ModulePath| {
            has_staying_row.get(module) == Some(&false)
                && !self.evaluations.has_module_instance(module)
        };
        let mut gone = BTreeMap::<_, Vec<_>>::new();
        for row in &self.destroyed {
            if let Some(module) = enclosing_modules(self.old_address(*row)).find(is_gone) {
                gone.entry(module).or_default().push(*row);
            }
        }
        let modules = self.created.iter().flat_map(enclosing_modules);
        let new: BTreeSet<_> = modules
            .filter(|module| !has_staying_row.contains_key(module))
            .collect();
        (
            gone.into_iter().collect::<Vec<_>>(),
            new.into_iter().collect::<Vec<_>>(),
        )
    }

    /// Rates how well a new module instance matches an old one. Returns `None` unless it declares a
    /// compatible resource for each of `rows`.
    fn compare_modules(
        &self,
        old: &ModulePath,
        rows: &[RowId],
        new: &ModulePath,
    ) -> Option<Similarity> {
        let key = |module: &ModulePath| module.steps().last().map(|(_, key)| key.clone());
        let mut similarity = Similarity::from_addresses(false, key(old) == key(new));
        for row in rows {
            let address = self
                .created
                .get(&with_module(self.old_address(*row), old, new))?;
            similarity.add(self.compare_resources(*row, address)?);
        }
        Some(similarity)
    }

    /// Returns a single move for a deleted module call, if all of its instances keep their keys and
    /// move to the same new call.
    fn move_whole_call<'m>(
        &self,
        mut instances: impl Iterator<Item = (&'m ModulePath, Option<&'m ModulePath>)> + Clone,
    ) -> Option<Move> {
        let (old, new) = instances.clone().next()?;
        let from = without_key(old);
        let to = without_key(new?);
        let keeps_key = |old: &ModulePath, new: &ModulePath| {
            let key = |module: &ModulePath| module.steps().last().map(|(_, key)| key.clone());
            without_key(new) == to && key(old) == key(new)
        };
        let is_whole = self.evaluations.tree.find(&from).is_none()
            && instances.all(|(old, new)| new.is_some_and(|new| keeps_key(old, new)));
        is_whole.then(|| Move::new(&from, &to))
    }

    fn renamed_resources(&self) -> NewAddresses {
        let mut found = NewAddresses::new();
        let mut by_type = BTreeMap::<&str, (Vec<RowId>, Vec<&Address>)>::new();
        for &row in &self.destroyed {
            let old = self.old_address(row);
            match self.same_name_addresses.get(&row) {
                Some(new) => _ = found.insert(row, self.new_address(row, new, true)),
                None => by_type.entry(&old.resource_type).or_default().0.push(row),
            }
        }
        let taken: FxHashSet<_> = self.same_name_addresses.values().copied().collect();
        for new in self.created.iter().filter(|new| !taken.contains(new)) {
            by_type.entry(&new.resource_type).or_default().1.push(new);
        }
        for (rows, new) in by_type.values() {
            let pairings = pair(self.evaluations, rows, new, |row, new| {
                let old = self.old_address(*row);
                let similarity = self.compare_resources(*row, new)?;
                let is_near = old.module == new.module || old.name == new.name;
                (similarity.is_named || is_near).then_some(similarity)
            });
            found.extend(
                rows.iter()
                    .zip(pairings)
                    .filter_map(|(row, pairing)| match pairing {
                        Pairing::One(new, similarity) => {
                            Some((*row, self.new_address(*row, new, similarity.is_named)))
                        }
                        Pairing::Unknown => Some((*row, NewAddress::Unknown)),
                        Pairing::None => None,
                    }),
            );
        }
        found
    }

    /// Replaces the moves of a renamed block's instances with one move of the whole block, if they
    /// all keep their keys and go to the same new block.
    fn join_instances(&self, found: &mut NewAddresses) {
        let keyless = |address: &Address| Address {
            key: None,
            ..address.clone()
        };
        let mut by_block = BTreeMap::<_, Vec<_>>::new();
        for &row in &self.destroyed {
            let old = self.old_address(row);
            if old.key.is_some() && self.stack.rows[row].resource_id.is_none() {
                by_block.entry(keyless(old)).or_default().push(row);
            }
        }
        for (from, mut rows) in by_block {
            rows.retain(|row| found.contains_key(row));
            let new_block = |row: &RowId| {
                let to = Address::parse(&found[row].as_move()?.to)?;
                (to.key == self.old_address(*row).key).then(|| keyless(&to))
            };
            let Some(to) = rows.first().and_then(new_block) else {
                continue;
            };
            if rows.iter().all(|row| new_block(row).as_ref() == Some(&to)) {
                let whole = Move::new(&from, &to);
                for row in rows {
                    if let Some(NewAddress::Evident(moved) | NewAddress::Likely(moved)) =
                        found.get_mut(&row)
                    {
                        *moved = whole.clone();
                    }
                }
            }
        }
    }

    fn new_address(&self, row: RowId, new: &Address, is_named: bool) -> NewAddress {
        let resolved = &self.stack.rows[row];
        let old = self.old_address(row);
        // Terraform refuses to move a whole block that is still declared.
        let is_declared = resolved.resource_id.is_some() && old.key.is_none() && new.key.is_none();
        // An explicit `moved` block disables the implicit move that Terraform makes when `count` is
        // added.
        let is_recounted = resolved.address.key != old.key && resolved.address.name == old.name;
        match (is_declared || is_recounted, is_named) {
            (true, true) => NewAddress::Unmovable,
            (true, false) => NewAddress::Unknown,
            (false, true) => NewAddress::Evident(Move::new(old, new)),
            (false, false) => NewAddress::Likely(Move::new(old, new)),
        }
    }

    /// Rates how well a new resource matches a destroyed one. Returns `None` if it is certainly a
    /// different object.
    fn compare_resources(&self, row: RowId, new: &Address) -> Option<Similarity> {
        let old = self.old_address(row);
        let mut similarity = Similarity::from_addresses(old.name == new.name, old.key == new.key);
        similarity.add(match self.same_name_addresses.get(&row) {
            Some(same_name_address) => (*same_name_address == new).then(Similarity::named)?,
            None => compare_arguments(self.evaluations, &self.stack.record(row)?.row, new)?,
        });
        Some(similarity)
    }
}

/// Returns the module instances that enclose a resource, outermost first.
fn enclosing_modules(address: &Address) -> impl Iterator<Item = ModulePath> {
    let steps = address.module.steps();
    (1..=steps.len()).map(|length| steps[..length].iter().cloned().collect())
}

/// Turns a module instance's path into that of its module call by dropping the last key.
fn without_key(module: &ModulePath) -> ModulePath {
    let mut steps = module.steps().to_vec();
    if let Some((_, key)) = steps.last_mut() {
        *key = None;
    }
    steps.into_iter().collect()
}

/// Rewrites an address inside the module instance `old` to the corresponding address inside `new`.
fn with_module(address: &Address, old: &ModulePath, new: &ModulePath) -> Address {
    let inner = &address.module.steps()[old.steps().len()..];
    Address {
        module: new.steps().iter().chain(inner).cloned().collect(),
        ..address.clone()
    }
}
