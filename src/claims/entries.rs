//! Turns the rows of a stack into entries of the claim index.

use std::hash::{Hash, Hasher};

use arcstr::ArcStr;
use rustc_hash::FxHasher;

use crate::identity::{Identity, Realm};
use crate::plan::{IdentityAfter, ResolvedRow, Stack, Stacks};
use crate::project::StackId;

use super::table::{ClaimEntry, ClaimRole};
use super::{ObjectKey, RowRef};

/// Two rows with the same id, realm and resource type are one object.
pub(super) type ObjectKeyRef<'a> = (&'a ArcStr, Option<&'a Realm>, &'a ArcStr);

pub(super) fn object_key<'a>(
    identity: &'a Identity,
    resource_type: &'a ArcStr,
) -> ObjectKeyRef<'a> {
    (&identity.id, identity.realm.as_ref(), resource_type)
}

/// The low bits of a hash depend on realm and type, the others on the id alone. So all entries of
/// an id are neighbours in the table.
pub(super) const REALM_AND_TYPE_MASK: u64 = (1 << 20) - 1;

pub(super) fn object_hash((id, realm, resource_type): ObjectKeyRef) -> u64 {
    let rest = hash_value(&(realm, resource_type));
    id_hash(id) | rest & REALM_AND_TYPE_MASK
}

pub(super) fn id_hash(id: &str) -> u64 {
    hash_value(id) & !REALM_AND_TYPE_MASK
}

fn hash_value(value: &(impl Hash + ?Sized)) -> u64 {
    let mut hasher = FxHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}

pub(super) fn to_object_key((id, realm, resource_type): ObjectKeyRef) -> ObjectKey {
    ObjectKey {
        id: id.clone(),
        realm: realm.cloned(),
        resource_type: resource_type.clone(),
    }
}

/// The identities that a row claims, recorded and planned.
pub(super) fn claimed_identities(row: &ResolvedRow) -> impl Iterator<Item = &Identity> {
    [row.recorded_claim(), row.planned_claim()]
        .into_iter()
        .flatten()
}

/// The entries of one stack.
pub(super) fn stack_entries(at: StackId, stack: &Stack) -> Vec<ClaimEntry> {
    row_entries(at, stack, 0..stack.rows.len())
}

/// The entries of some rows of a stack.
pub(super) fn row_entries(
    at: StackId,
    stack: &Stack,
    rows: impl ExactSizeIterator<Item = usize>,
) -> Vec<ClaimEntry> {
    let mut found = Vec::with_capacity(rows.len());
    for (row, resolved) in rows.filter_map(|row| Some((row, stack.rows.get(row)?))) {
        let resource_type = &stack.address(row).resource_type;
        let mut add = |identity: &Identity, role| {
            let hash = object_hash(object_key(identity, resource_type));
            found.push(ClaimEntry::new(hash, RowRef { stack: at, row }, role));
        };
        let same = |a: &Identity, b: &Identity| {
            object_key(a, resource_type) == object_key(b, resource_type)
        };
        match (resolved.recorded_claim(), resolved.planned_claim()) {
            (Some(recorded), Some(planned)) if same(recorded, planned) => {
                add(recorded, ClaimRole::Claims)
            }
            (Some(recorded), Some(planned)) => {
                add(recorded, ClaimRole::ChangesIdentity);
                add(planned, ClaimRole::ClaimsAfterApply);
            }
            (Some(recorded), None) => add(recorded, ClaimRole::ClaimsUntilApply),
            (None, Some(planned)) => add(planned, ClaimRole::ClaimsAfterApply),
            (None, None) => {}
        }
        let (recorded, planned) = (resolved.lookup.as_deref(), resolved.planned_lookup());
        if let Some(recorded) = recorded {
            add(recorded, ClaimRole::Reads);
        }
        if let Some(planned) =
            planned.filter(|identity| recorded.is_none_or(|recorded| !same(recorded, identity)))
        {
            add(planned, ClaimRole::ReadsAfterApply);
        }
    }
    found
}

/// The rows whose claims or dependencies differ from those `before` an edit. Usually these are few.
pub(super) fn changed_rows(before: &Stack, stack: &Stack) -> Vec<usize> {
    let rows = 0..before.rows.len().max(stack.rows.len());
    // The backend decides which stacks share the state.
    if !stack.has_same_state(before) || stack.backend != before.backend {
        return rows.collect();
    }
    let records = stack.records().len();
    let is_same = |row: usize| {
        let (Some(old), Some(new)) = (before.rows.get(row), stack.rows.get(row)) else {
            return false;
        };
        // A recorded row has the same address, because the state is the same.
        (row < records || before.address(row) == stack.address(row)) && has_same_objects(old, new)
    };
    rows.filter(|it| !is_same(*it)).collect()
}

/// Whether two rows of one type claim and read the same objects, recorded and planned.
fn has_same_objects(a: &ResolvedRow, b: &ResolvedRow) -> bool {
    fn object_parts(row: &ResolvedRow) -> [Option<(&ArcStr, Option<&Realm>)>; 4] {
        let objects = row.objects();
        objects.map(|object| object.map(|identity| (&identity.id, identity.realm.as_ref())))
    }
    let stays = |row: &ResolvedRow| matches!(row.change.identity_after, IdentityAfter::Unchanged);
    stays(a) == stays(b)
        && a.keeps_object() == b.keeps_object()
        && a.change.action == b.change.action
        && object_parts(a) == object_parts(b)
}

/// The object of an entry.
pub(super) fn entry_key<'a>(stacks: &'a Stacks, entry: &ClaimEntry) -> Option<ObjectKeyRef<'a>> {
    let at = entry.row_ref();
    let stack = &stacks[at.stack];
    let row = &stack.rows[at.row];
    let identity = match entry.role() {
        ClaimRole::ClaimsUntilApply | ClaimRole::ChangesIdentity | ClaimRole::Claims => {
            row.recorded_claim()
        }
        ClaimRole::ClaimsAfterApply => row.planned_claim(),
        ClaimRole::Reads => row.lookup.as_deref(),
        ClaimRole::ReadsAfterApply => row.planned_lookup(),
    };
    Some(object_key(identity?, &stack.address(at.row).resource_type))
}

/// The stacks with a data source among these entries.
pub(super) fn reader_stacks(same: &[ClaimEntry]) -> impl Iterator<Item = StackId> {
    let reads =
        |entry: &&ClaimEntry| matches!(entry.role(), ClaimRole::Reads | ClaimRole::ReadsAfterApply);
    let readers = same.iter().filter(reads);
    let mut stacks: Vec<_> = readers.map(|entry| entry.row_ref().stack).collect();
    stacks.dedup();
    stacks.into_iter()
}
