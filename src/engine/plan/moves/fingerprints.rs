//! Computes the hashes that an old and a new resource share when an object moves between their
//! stacks.
//!
//! ```hcl
//! # The role "ci" is in the state of stack `app`, but its block has been deleted.
//! # This block is added to stack `iam`:
//! import {
//!   to = aws_iam_role.pipeline
//!   id = "ci"
//! }
//! ```
//!
//! Here the hash of the resource type and import ID is a *leaving* fingerprint of `app` and an
//! *arriving* fingerprint of `iam`. Fingerprints are stored in each stack's outline (its cached
//! summary), so the search for moves only has to plan and compare stacks that share one.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, Hash};

use gantrycd_identity::naming::id_segments;
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::{Address, Identity, Mode};
use gantrycd_inputs::project::{ModuleTree, NodeId, RowId};
use gantrycd_language::eval::has_holes;
use rustc_hash::FxBuildHasher;
use serde::{Deserialize, Serialize};

use crate::model::{Action, IdentityAfter, Stack, overlap_uses_of_row};

/// The hash of a property that an object keeps when it moves. Variants are ordered from strongest
/// to weakest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum MoveFingerprint {
    /// An identity, a short ID, or a slot (a name or setting that only one resource can own).
    Id(u64),
    /// The `id` of an `import` block, which usually doesn't include the account.
    ImportId(u64),
    /// The last segment of an ID, for matching when the account is unknown.
    Name(u64),
    /// The address of a `resource` or `module` block, without instance keys.
    Block(u64),
    /// A resource type. If the block was renamed, only its argument values can confirm the move.
    Type(u64),
}

/// The fingerprints of the objects that leave a stack and that arrive in it. Both lists are sorted.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct MoveFingerprints {
    pub leaving: Box<[MoveFingerprint]>,
    pub arriving: Box<[MoveFingerprint]>,
}

fn hash(value: impl Hash) -> u64 {
    FxBuildHasher.hash_one(value)
}

/// Strips the version suffix from a resource type, because `kubernetes_namespace_v1` manages the
/// same objects as `kubernetes_namespace`.
fn unversioned_type(address: &Address) -> &str {
    match address.resource_type.rsplit_once("_v") {
        Some((name, version)) if version.parse::<u8>().is_ok() => name,
        _ => &address.resource_type,
    }
}

impl MoveFingerprint {
    fn for_identity(address: &Address, identity: &Identity) -> Self {
        let realm = identity.realm.as_ref();
        Self::Id(hash((&address.resource_type, &identity.id, realm)))
    }

    fn for_name(address: &Address, id: &str) -> Self {
        Self::Name(hash((&address.resource_type, id_segments(id).next_back())))
    }

    pub fn for_import(address: &Address, id: &str) -> Self {
        Self::ImportId(hash((unversioned_type(address), id)))
    }

    /// Builds a block's fingerprint from the labels of its enclosing module calls, followed by its
    /// own.
    fn for_labels<'a>(labels: impl Iterator<Item = &'a str>) -> Self {
        Self::Block(labels.fold(0, |outer, label| hash((outer, label))))
    }

    pub fn for_block(address: &Address) -> Self {
        let calls = address.module.steps().iter().map(|(name, _)| &**name);
        Self::for_labels(calls.chain([&*address.resource_type, &*address.name]))
    }

    fn for_type(resource_type: &str) -> Self {
        Self::Type(hash(resource_type))
    }

    pub fn is_type(&self) -> bool {
        matches!(self, Self::Type(_))
    }

    pub fn is_block(&self) -> bool {
        matches!(self, Self::Block(_))
    }
}

impl MoveFingerprints {
    pub(crate) fn new(stack: &Stack) -> Self {
        let mut leaving = Vec::new();
        for row in stack.leaving_rows() {
            leaving.extend(stack.leaving_fingerprints(row));
            let address = stack.rows[row].planned_address();
            leaving.push(MoveFingerprint::for_block(address));
            leaving.push(MoveFingerprint::for_type(&address.resource_type));
            let calls = address.module.steps().iter().map(|(name, _)| &**name);
            let depths = 1..=calls.len();
            leaving
                .extend(depths.map(|depth| MoveFingerprint::for_labels(calls.clone().take(depth))));
        }
        let mut arriving = stack.new_block_fingerprints();
        arriving.extend(
            stack
                .arriving_fingerprints()
                .into_iter()
                .map(|(fingerprint, _)| fingerprint),
        );
        // Without state every resource looks new, and common resource types would match most other
        // stacks.
        if stack.knows_all_rows() {
            arriving.extend(stack.new_type_fingerprints());
        }
        let [leaving, arriving] = [leaving, arriving].map(|mut fingerprints| {
            fingerprints.sort_unstable();
            fingerprints.dedup();
            fingerprints.into()
        });
        Self { leaving, arriving }
    }
}

impl Stack {
    /// Returns the resource instances whose object the next apply may permanently destroy or
    /// forget. A stack without configuration may have been deleted, so all of its managed resources
    /// are included.
    pub fn leaving_rows(&self) -> impl Iterator<Item = RowId> {
        let has_only_state = self.has_only_state();
        let leaving = self.records_enumerated().filter(move |(id, record)| {
            let change = &self.rows[*id].change;
            let is_dropped_by_both_sides = matches!(
                change.action,
                Action::Destroy | Action::Replace | Action::Forget
            ) && change.identity_after != IdentityAfter::Unchanged;
            // An uncertain removal needs a `removed` or `import` block, or an import ID. A default
            // VPC can't be imported and probably survives, so it must not block the fix.
            let row = &self.rows[*id];
            let is_uncertain = row.has_uncertain_removal()
                && (row.extras.refactoring_block.is_some()
                    || record.row.compared_import_id().is_some());
            (is_dropped_by_both_sides || has_only_state || is_uncertain)
                && record.row.address.mode == Mode::Managed
                && record.row.deposed.is_none()
        });
        leaving.map(|(id, _)| id)
    }

    /// Returns the fingerprints of a leaving resource instance's object, strongest first.
    pub(crate) fn leaving_fingerprints(&self, row: RowId) -> Vec<MoveFingerprint> {
        let address = self.address(row);
        let claim = self.rows[row].recorded_claim();
        let mut fingerprints: Vec<_> = claim
            .map(|it| MoveFingerprint::for_identity(address, it))
            .into_iter()
            .collect();
        if let Some(record) = self.record(row) {
            fingerprints.extend(
                record
                    .row
                    .own_ids()
                    .map(|id| MoveFingerprint::Id(hash((&address.resource_type, id)))),
            );
            let actions: &[_] = if self.has_only_state() {
                &[Action::Keep, Action::Unknown]
            } else {
                &[Action::Destroy, Action::Forget]
            };
            fingerprints.extend(self.slot_fingerprints(row, actions));
            fingerprints.extend(
                record
                    .row
                    .compared_import_id()
                    .map(|id| MoveFingerprint::for_import(address, &id)),
            );
        }
        fingerprints.extend(claim.map(|claim| MoveFingerprint::for_name(address, &claim.id)));
        fingerprints
    }

    /// Returns the fingerprints of the objects that the next apply creates or imports.
    pub fn arriving_fingerprints(&self) -> Vec<(MoveFingerprint, &Address)> {
        let mut fingerprints = Vec::new();
        for id in self.arriving_rows() {
            let row = &self.rows[id];
            let mut add = |fingerprint| fingerprints.push((fingerprint, &row.address));
            // In a saved plan, an object that is imported and then replaced appears in the prior
            // state.
            if let Some(claim) = row.recorded_claim().or(row.planned_claim()) {
                add(MoveFingerprint::for_identity(&row.address, claim));
                if has_holes(&claim.id) {
                    add(MoveFingerprint::for_name(&row.address, &claim.id));
                }
            }
            if let Some(short_id) = row.extras.short_id {
                add(MoveFingerprint::Id(hash((
                    &row.address.resource_type,
                    short_id,
                ))));
            }
            self.slot_fingerprints(id, &[Action::Create, Action::Import])
                .for_each(add);
        }
        for (address, import) in &self.imports.by_address {
            let ids = import.id.iter();
            fingerprints.extend(ids.map(|id| (MoveFingerprint::for_import(address, id), address)));
        }
        for new in &self.new_names {
            if let Some(id) = &new.id {
                fingerprints.push((MoveFingerprint::for_name(&new.address, id), &new.address));
            }
        }
        fingerprints
    }

    fn slot_fingerprints(
        &self,
        row: RowId,
        actions: &[Action],
    ) -> impl Iterator<Item = MoveFingerprint> {
        let resource_type = unversioned_type(self.address(row));
        overlap_uses_of_row(&self.overlap_uses, row)
            .iter()
            .filter(|used| used.role() == OverlapRole::Slot && !used.rule().is_for_larger_ranges())
            .filter(|used| actions.contains(&used.action))
            .map(move |used| MoveFingerprint::Id(hash((resource_type, used.key))))
    }

    /// Returns fingerprints for the blocks with new instances, and for new calls to unread modules,
    /// which may contain some.
    fn new_block_fingerprints(&self) -> Vec<MoveFingerprint> {
        let with_rows = self
            .arriving_rows()
            .map(|row| MoveFingerprint::for_block(self.address(row)));
        let mut fingerprints: Vec<_> = with_rows.into_iter().collect();
        if self.plan.is_some() {
            return fingerprints;
        }
        let Some(tree) = self.tree.as_ref() else {
            return fingerprints;
        };
        let mut add = |node: NodeId, labels: &[&str]| {
            let calls = tree.call_path(node);
            let calls = calls.iter().map(|name| &**name);
            fingerprints.push(MoveFingerprint::for_labels(
                calls.chain(labels.iter().copied()),
            ));
        };
        for block in self.unidentified_blocks() {
            if let Some((_, resource_type, name)) = self.resource(block).base().resource() {
                add(block.module_node, &[resource_type, name]);
            }
        }
        for (caller, call) in self.new_unread_calls() {
            add(caller, &[call]);
        }
        fingerprints
    }

    fn new_type_fingerprints(&self) -> impl Iterator<Item = MoveFingerprint> {
        let with_rows = (self.arriving_rows()).map(|row| &*self.address(row).resource_type);
        let blocks = self.unidentified_blocks();
        let others = blocks.filter_map(|block| Some(self.resource(block).base().resource()?.1));
        with_rows.chain(others).map(MoveFingerprint::for_type)
    }

    /// Returns the module calls whose module wasn't read and that have no resources in the state,
    /// as pairs of caller and call name.
    pub fn new_unread_calls(&self) -> Vec<(NodeId, &str)> {
        let Some(tree) = &self.tree else {
            return Vec::new();
        };
        let mut calls = BTreeSet::new();
        for (id, node) in tree.nodes().iter_enumerated() {
            let unread = node
                .module
                .calls
                .names()
                .filter(|call| tree.child(id, call).is_none());
            calls.extend(unread.map(|call| (id, call)));
        }
        for row in self.rows.unpack_all().iter().take(self.record_count()) {
            if calls.is_empty() {
                break;
            }
            if let Some(call) = first_unread_call(tree, row.planned_address()) {
                calls.remove(&call);
            }
        }
        calls.into_iter().collect()
    }
}

/// Finds the outermost module call in `address` whose module isn't in the tree, and returns its
/// caller and name.
pub(crate) fn first_unread_call<'a>(
    tree: &ModuleTree,
    address: &'a Address,
) -> Option<(NodeId, &'a str)> {
    let mut node = NodeId::ROOT;
    for (call, _) in address.module.steps() {
        match tree.child(node, call) {
            Some(child) => node = child,
            None => return Some((node, call)),
        }
    }
    None
}
