//! Decides whether a planned action is caused by the change under review, or would also happen in
//! its base revision. Findings use this to avoid blaming the user for something they didn't edit.
//!
//! ```hcl
//! # This table is in the state, but its block is missing from the current configuration.
//! resource "aws_dynamodb_table" "carts" { name = "carts" }
//! ```
//!
//! The next apply destroys the table. But if the block is also missing from the base revision, the
//! user didn't delete it; a colleague may have applied a different branch.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::{AppliedConfiguration, StackId};
use gantrycd_plan::assumed::applied_configuration;
use gantrycd_plan::moves::{MoveFingerprint, select_declared};
use gantrycd_plan::{Action, LazyStack, PendingImport, ResolvedRow};

use crate::snapshot::Snapshot;
use crate::snapshot::missing_modules::loses_module;

/// The resources whose existing objects a stack destroys, replaces, renames or forgets, with the
/// action for each.
struct Removals(BTreeMap<Address, Action>);

impl Removals {
    fn of(stack: &LazyStack) -> &BTreeMap<Address, Action> {
        &stack.query_cache.get_or_init(|| Self::list(stack)).0
    }

    fn list(stack: &LazyStack) -> Self {
        if !stack.outline.removes_objects && stack.outline.move_fingerprints.leaving.is_empty() {
            // Return early to avoid planning the base revision's version of the stack.
            return Self(BTreeMap::new());
        }
        let rows = stack.force().rows.unpack_all().iter();
        Self(
            rows.filter(|row| !row.keeps_object() || row.change.action == Action::Rename)
                .map(|row| (row.address.clone(), row.change.action))
                .collect(),
        )
    }
}

/// Whether a stack's state lacks a resource that its configuration declares, or vice versa.
struct StateMismatch(bool);

impl StateMismatch {
    fn find(stack: &LazyStack, declared: &AppliedConfiguration) -> Self {
        let is_pending = |row: &ResolvedRow| {
            let is_renamed =
                row.change.action == Action::Rename || *row.planned_address() != row.address;
            row.address.mode == Mode::Managed && (is_renamed || !row.keeps_object())
        };
        let mut addresses = declared.rows.keys();
        Self(
            addresses.any(|it| !declared.recorded.contains(it))
                || stack.force().rows.unpack_all().iter().any(is_pending),
        )
    }
}

/// Whether the base revision destroys, replaces, renames or forgets a resource's object in the same
/// way as the current configuration.
pub fn is_removed_in_base(snapshot: &Snapshot, row: RowRef) -> bool {
    let Some(revision) = &snapshot.revision else {
        return false;
    };
    let stack = snapshot.stacks.lazy(row.stack);
    match revision.edited.get(&row.stack) {
        Some(old) => {
            Removals::of(old).get(snapshot.address(row)) == Some(&snapshot.row(row).change.action)
        }
        None if stack.has_only_state() => !revision.successors.contains_key(&row.stack),
        None => stack.real_state().is_some() && !revision.is_new_stack(row.stack),
    }
}

/// Whether a stack's cached state is older than the base revision and disagrees with it, which is
/// normal after pulling a colleague's change.
pub fn has_stale_state(snapshot: &Snapshot, id: StackId) -> bool {
    let (Some(revision), Some(stack)) = (&snapshot.revision, snapshot.stacks.get_lazy(id)) else {
        return false;
    };
    let in_base = revision.edited.get(&id).unwrap_or(stack);
    let base = revision.bases.find(&stack.directory);
    let arrival = base.and_then(|base| base.arrived_at);
    let declared = match &in_base.assumed {
        _ if stack.plan.is_some() => return false,
        Some(assumed) if assumed.copy.is_some() => &assumed.applied,
        None if arrival.is_some_and(|time| in_base.has_cached_state_older_than(time)) => {
            applied_configuration(in_base, &snapshot.registry)
        }
        _ => return false,
    };
    let find = || StateMismatch::find(in_base, declared);
    in_base.query_cache.get_or_init(find).0
}

/// Lists the resources whose state already reflects the change, so that reverting the change would
/// destroy their objects.
pub fn list_applied_edits(snapshot: &Snapshot) -> Vec<(StackId, &Address)> {
    let mut applied = Vec::new();
    for (&id, old) in snapshot.revision.iter().flat_map(|it| &it.edited) {
        for (address, action) in Removals::of(old) {
            if action.removes_object()
                && !Removals::of(snapshot.stacks.lazy(id)).contains_key(address)
            {
                applied.push((id, address));
            }
        }
    }
    applied
}

/// Whether the change adds the resource at `address`, or gives it a new object name or import.
pub fn adds_resource(snapshot: &Snapshot, stack: StackId, address: &Address) -> bool {
    let (Some(revision), Some(stack)) = (&snapshot.revision, snapshot.stacks.get_lazy(stack))
    else {
        return false;
    };
    revision
        .select_older_resources(stack, [address].into_iter())
        .is_empty()
}

/// Whether the change points a stack at a different state, and `row` is a resource in that state
/// which the base revision doesn't declare.
pub fn is_in_foreign_state(snapshot: &Snapshot, row: RowRef) -> bool {
    snapshot.revision.as_ref().is_some_and(|revision| {
        revision.edits_address(snapshot.stacks.lazy(row.stack))
            && select_declared(
                &revision.edited[&row.stack].evaluation_context(),
                [snapshot.address(row)].into_iter(),
            )
            .is_empty()
    })
}

/// Whether the change adds a resource or gives its object a new name. Just changing the resource's
/// address doesn't qualify.
pub fn is_added_by_change(snapshot: &Snapshot, row: RowRef) -> bool {
    let Some(revision) = snapshot
        .revision
        .as_ref()
        .filter(|_| !row.stack.is_elsewhere())
    else {
        return false;
    };
    let claim = snapshot.row(row).planned_claim();
    // A resource with a new address but the same identity isn't a new object.
    let had_object = |old: &Arc<LazyStack>| {
        claim.is_some()
            && old
                .force()
                .rows
                .unpack_all()
                .iter()
                .any(|it| it.planned_claim() == claim)
    };
    adds_resource(snapshot, row.stack, snapshot.planned_address(row))
        && !revision.edited.get(&row.stack).is_some_and(had_object)
}

/// Whether the change makes one of the stack's files or modules unreadable.
pub fn has_newly_unread_code(snapshot: &Snapshot, stack: StackId) -> bool {
    let Some(old) = snapshot
        .revision
        .as_ref()
        .and_then(|it| it.edited.get(&stack))
    else {
        return false;
    };
    let new = snapshot.stacks.lazy(stack);
    let lacks_files = |stack: &LazyStack| {
        stack
            .tree
            .iter()
            .flat_map(|tree| tree.distinct_modules())
            .any(|module| module.missing_files.is_some())
    };
    loses_module(old, new) || lacks_files(new) && !lacks_files(old)
}

/// Whether the change adds an `import` block or the resource that it targets.
pub fn is_import_added(
    snapshot: &Snapshot,
    stack: StackId,
    address: &Address,
    import: &PendingImport,
) -> bool {
    let by_id = import
        .id
        .iter()
        .map(|id| MoveFingerprint::for_import(address, id));
    let mut fingerprints = by_id.chain([MoveFingerprint::for_block(address)]);
    let revision = snapshot.revision.as_ref();
    revision
        .is_some_and(|revision| fingerprints.any(|fingerprint| revision.adds(stack, &fingerprint)))
}
