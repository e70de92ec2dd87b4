//! Finds objects that are claimed at more than one address.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use arcstr::ArcStr;

use crate::identity::{IdOrigin, Realm};
use crate::plan::{Action, Stacks};

use super::entries::{ObjectKeyRef, entry_key, to_object_key};
use super::table::{ClaimEntry, ClaimRole};
use super::{ObjectKey, RowRef, Timing, is_same_state, state_key};

/// An object that is claimed at more than one address, recorded or planned.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DuplicateGroup {
    /// The id of the object.
    pub id: ArcStr,
    pub realm: Option<Realm>,
    pub resource_type: ArcStr,
    /// The claims in the states.
    pub recorded: Claimants,
    /// The claims after the next apply of all stacks.
    pub planned: Claimants,
    /// The claims on the object that exists now: the recorded ones, and those of `import` blocks.
    existing: Claimants,
    /// The recorded claims whose next apply destroys the object, although another claim stays or
    /// imports it.
    pub destroyers: Vec<RowRef>,
}

/// The claims on one object at one time.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Claimants {
    /// One row for each address, sorted by stack and address.
    pub rows: Vec<RowRef>,
    /// Whether the rows belong to several stacks.
    pub across_stacks: bool,
}

impl DuplicateGroup {
    pub fn key(&self) -> ObjectKey {
        ObjectKey {
            id: self.id.clone(),
            realm: self.realm.clone(),
            resource_type: self.resource_type.clone(),
        }
    }

    /// When the duplicate exists.
    pub fn timing(&self) -> Timing {
        // An object that one stack imports and another destroys has two claims between the applies.
        let is_recorded = self.recorded.are_several();
        Timing::new(is_recorded, self.planned.are_several() || !is_recorded)
    }

    /// The claims that a finding names.
    pub fn claimants(&self) -> &Claimants {
        match self.timing() {
            _ if !self.destroyers.is_empty() => &self.existing,
            Timing::UntilApply => &self.recorded,
            Timing::Always | Timing::AfterApply => &self.planned,
        }
    }
}

impl Claimants {
    pub fn are_several(&self) -> bool {
        self.rows.len() > 1
    }
}

/// The duplicates among entries with one hash. There is hardly ever more than one.
pub(super) fn find_duplicates(
    stacks: &Stacks,
    same: &[ClaimEntry],
) -> Vec<(ObjectKey, Arc<DuplicateGroup>)> {
    if same.len() < 2 {
        return Vec::new();
    }
    let mut claims: Vec<(ObjectKeyRef, ClaimingRows)> = Vec::new();
    for entry in same {
        let Some(key) = entry_key(stacks, entry) else {
            continue;
        };
        match claims.iter_mut().find(|(other, _)| *other == key) {
            Some((_, claims)) => claims.add(entry),
            None => claims.push((key, ClaimingRows::from_entries([entry]))),
        }
    }
    let groups = claims.into_iter().filter_map(|(key, claims)| {
        let key = to_object_key(key);
        Some((
            key.clone(),
            Arc::new(duplicate_group(stacks, key, &claims)?),
        ))
    });
    groups.collect()
}

/// The rows that claim one object.
#[derive(Default)]
pub(super) struct ClaimingRows {
    recorded: Vec<RowRef>,
    planned: Vec<RowRef>,
}

impl ClaimingRows {
    pub(super) fn from_entries<'a>(entries: impl IntoIterator<Item = &'a ClaimEntry>) -> Self {
        let mut claims = Self::default();
        entries.into_iter().for_each(|it| claims.add(it));
        claims
    }

    fn add(&mut self, entry: &ClaimEntry) {
        let at = entry.row_ref();
        match entry.role() {
            ClaimRole::ClaimsUntilApply | ClaimRole::ChangesIdentity => self.recorded.push(at),
            ClaimRole::ClaimsAfterApply => self.planned.push(at),
            ClaimRole::Claims => {
                self.recorded.push(at);
                self.planned.push(at);
            }
            ClaimRole::Reads | ClaimRole::ReadsAfterApply => {}
        }
    }

    pub(super) fn claimants(&self, stacks: &Stacks) -> [Claimants; 2] {
        [&self.recorded, &self.planned].map(|it| claimants(stacks, it))
    }
}

/// Builds the duplicate of an object. `None` if its claims never overlap, unless an apply destroys
/// the object while another row keeps or imports it.
fn duplicate_group(
    stacks: &Stacks,
    key: ObjectKey,
    claims: &ClaimingRows,
) -> Option<DuplicateGroup> {
    let is_imported = |at: &RowRef| stacks[at.stack].rows[at.row].change.action == Action::Import;
    let mut existing = claims.recorded.clone();
    existing.extend(claims.planned.iter().copied().filter(is_imported));
    if existing.len() < 2 && claims.planned.len() < 2 {
        return None;
    }
    let [recorded, planned] = claims.claimants(stacks);
    let existing = claimants(stacks, &existing);
    let destroyers = find_destroyers(stacks, &existing.rows);
    let is_duplicate = recorded.are_several() || planned.are_several() || !destroyers.is_empty();
    is_duplicate.then_some(DuplicateGroup {
        id: key.id,
        realm: key.realm,
        resource_type: key.resource_type,
        recorded,
        planned,
        existing,
        destroyers,
    })
}

/// The rows whose next apply destroys the object. Empty if no other row keeps the object.
fn find_destroyers(stacks: &Stacks, rows: &[RowRef]) -> Vec<RowRef> {
    let resolved = |row: &RowRef| &stacks[row.stack].rows[row.row];
    let is_kept = rows.iter().any(|row| resolved(row).keeps_object());
    let destroys = |row: &RowRef| {
        matches!(
            resolved(row).change.action,
            Action::Destroy | Action::Replace
        )
    };
    rows.iter()
        .copied()
        .filter(|row| is_kept && destroys(row))
        .collect()
}

/// Whether a resource that is in no state yet may be one of the other rows.
fn may_repeat_claim(stacks: &Stacks, new: RowRef, rows: &[RowRef]) -> bool {
    let stack = &stacks[new.stack];
    let may_be_same = |other: &RowRef| {
        let other_stack = &stacks[other.stack];
        if other.stack == new.stack {
            // The apply may move the recorded row to the new address, or destroy it.
            return stack.rows[other.row].change.action == Action::Unknown;
        }
        if may_be_applied_as(stacks, new, *other) {
            return true;
        }
        // A second checkout of a stack, whose state was not fetched.
        stack.state.is_none()
            && (other_stack.state.is_some() || other.stack < new.stack)
            && stack.workspace == other_stack.workspace
            && stack
                .backend
                .as_ref()
                .is_some_and(|it| it.has_remote_location())
            && (stack.backend == other_stack.backend
                || stack.state_address.is_some()
                    && stack.state_address == other_stack.state_address)
    };
    stack.record(new.row).is_none() && rows.iter().any(may_be_same)
}

/// Whether a stack without recorded rows may be the stack of `other` under another name, or a part of
/// it. Its predicted object is then not a second claim.
fn may_be_applied_as(stacks: &Stacks, new: RowRef, other: RowRef) -> bool {
    let (stack, other_stack) = (&stacks[new.stack], &stacks[other.stack]);
    let claim = stack.rows[new.row].planned_claim();
    if stack.records().len() > 0 || claim.is_none_or(|it| it.origin != IdOrigin::Discovered) {
        return false;
    }
    let has_same_address = || stack.address(new.row) == other_stack.address(other.row);
    let Some(other_tree) = &other_stack.tree else {
        // A downloaded copy of the remote state, or its inventory from before the directory was
        // renamed. An external stack, `NAME:STACK`, is neither.
        return stack.state.is_none()
            && stack.backend.is_some()
            && !other_stack.origin.is_external()
            && has_same_address();
    };
    if stack.directory == other_stack.directory {
        // An unused `default` workspace, or a state that belongs to one of the backend files.
        return stack.origin.suffix().is_none()
            || stack.origin.is_backend_file()
                && other_stack.origin.suffix().is_none()
                && other_stack.record(other.row).is_some();
    }
    // Terraform ignores the backend of a called module.
    let is_called = other_tree
        .nodes()
        .iter()
        .any(|it| it.module.directory == stack.directory);
    // In a git worktree below the root, a partial backend does not show that the state is the same.
    let is_checkout = stack.state.is_none()
        && stack.state_address.is_none()
        && stack
            .backend
            .as_ref()
            .is_some_and(|it| !it.has_remote_location())
        && stack.backend == other_stack.backend
        && Path::new(&*stack.name).ends_with(&*other_stack.name);
    is_called || is_checkout && has_same_address()
}

fn claimants(stacks: &Stacks, all_rows: &[RowRef]) -> Claimants {
    let mut rows = dedup_by_address(stacks, all_rows);
    rows.retain(|row| !may_repeat_claim(stacks, *row, all_rows));
    let first = rows.first().map(|it| it.stack);
    let other = |row: &RowRef| first.is_some_and(|first| !is_same_state(stacks, row.stack, first));
    Claimants {
        across_stacks: rows.iter().any(other),
        rows,
    }
}

/// One row for each address. A deposed and a current object at one address count once. If stacks
/// share a state, only the first one with the most addresses counts. The others may have the same
/// rows at renamed addresses.
fn dedup_by_address(stacks: &Stacks, rows: &[RowRef]) -> Vec<RowRef> {
    let mut rows: Vec<_> = rows
        .iter()
        .map(|row| {
            let stack = &stacks[row.stack];
            let record = stack.record(row.row);
            let deposed = record.is_some_and(|it| it.row.deposed.is_some());
            (row.stack, stack.address(row.row).to_string(), deposed, *row)
        })
        .collect();
    rows.sort_by(|a, b| (a.0, &a.1, a.2).cmp(&(b.0, &b.1, b.2)));
    rows.dedup_by(|a, b| (a.0, &a.1) == (b.0, &b.1));
    let mut by_state = HashMap::new();
    for stack_rows in rows.chunk_by(|a, b| a.0 == b.0) {
        let longest = by_state
            .entry(state_key(stacks, stack_rows[0].0))
            .or_insert(stack_rows);
        if stack_rows.len() > longest.len() {
            *longest = stack_rows;
        }
    }
    let mut rows: Vec<_> = by_state.into_values().flatten().map(|it| it.3).collect();
    rows.sort_by_key(|row| row.stack);
    rows
}
