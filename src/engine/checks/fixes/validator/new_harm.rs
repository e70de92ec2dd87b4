//! The part of fix validation that rejects edits which would make a cross-stack conflict worse, or
//! create one.
//!
//! ```hcl
//! # A fix would add this block, but a third stack manages the VPC and will continue to.
//! import {
//!   to = aws_vpc.main
//!   id = "vpc-0a1b2c3d"
//! }
//! ```
//!
//! We compare the worst impact (`Harm`) before and after the edits for each party to a conflict,
//! meaning each resource or stack that causes it or is affected by it. A conflict doesn't count as
//! new if it was merely hidden by an opt-out or a wrong realm tag.

use std::collections::{BTreeSet, HashMap};

use arcstr::ArcStr;
use gantrycd_analysis::{
    Snapshot, SnapshotDiff, find_configured_losses, find_conflicts, stack_moves,
};
use gantrycd_base::text::describe_resource;
use gantrycd_claims::{Conflict, Harm, RowOrStack, RowRef, SharedKey};
use gantrycd_identity::{Address, IdOrigin, Identity};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{Action, ResolvedRow};

use super::ValidationFailure;

/// Identifies a party across snapshots by its stack, its resource address and, for a missing
/// output, the output's name. A `RowId` won't do, because edits shift the positions of new resource
/// instances.
type PartyKey = (StackId, Option<Address>, Option<ArcStr>);

/// Fails if any resource or stack causes or suffers a worse impact in `after` than in `before`.
pub(super) fn check(
    before: &Snapshot,
    after: &Snapshot,
    diff: &SnapshotDiff,
) -> Result<(), ValidationFailure> {
    let mut keys = diff.shared.clone();
    keys.extend(find_configured_losses(after, &diff.stacks));
    let conflicts = find_harm(after, &keys);
    if conflicts.is_empty() {
        return Ok(());
    }
    keys.extend(find_configured_losses(before, &diff.stacks));
    let mut worst: HashMap<PartyKey, Harm> = HashMap::new();
    for (harm, conflict) in find_harm(before, &keys) {
        for party in conflict.parties() {
            let known = worst
                .entry(party_key(before, &conflict, party))
                .or_insert(harm);
            *known = harm.max(*known);
        }
    }
    for (harm, conflict) in conflicts {
        let is_worse = |party| worst.get(&party_key(after, &conflict, party)) < Some(&harm);
        let rows = conflict.parties().filter_map(RowOrStack::row);
        let mut edited = rows.filter(|row| diff.stacks.contains(&row.stack));
        if conflict.parties().any(is_worse)
            && !is_merge(after, &conflict)
            && !edited.any(|row| is_revealed(before, after, row))
        {
            return Err(describe_harm(after, harm, &conflict));
        }
    }
    Ok(())
}

fn find_harm(snapshot: &Snapshot, keys: &BTreeSet<SharedKey>) -> Vec<(Harm, Conflict)> {
    let conflicts = keys.iter().flat_map(|key| find_conflicts(snapshot, key));
    conflicts.filter_map(|it| Some((it.harm?, it))).collect()
}

/// Whether the conflict is just between a deleted stack and the stack that takes over its objects.
/// No apply can update the deleted stack's state, so importing them inevitably conflicts with it.
fn is_merge(snapshot: &Snapshot, conflict: &Conflict) -> bool {
    let mut absorbed = stack_moves(snapshot).iter().filter(|it| it.is_absorbed);
    absorbed.any(|found| {
        let stacks: BTreeSet<_> = conflict.parties().map(|party| party.stack).collect();
        stacks == BTreeSet::from([found.from, found.to])
    })
}

fn party_key(snapshot: &Snapshot, conflict: &Conflict, party: RowOrStack) -> PartyKey {
    let address = match party.row() {
        Some(row) if !row.stack.is_elsewhere() => Some(snapshot.address(row).clone()),
        _ => None,
    };
    (
        party.stack,
        address,
        conflict.missing_output().map(|it| it.name.clone()),
    )
}

/// Whether the edits change a resource instance's realm or declared ID but not its planned action.
/// If so, its conflict already existed and was hidden by a wrong realm or an opt-out.
fn is_revealed(before: &Snapshot, after: &Snapshot, at: RowRef) -> bool {
    let stack = before.stack(at);
    let new = after.row(at);
    let old = match stack.record(at.row) {
        Some(_) => Some(&stack.rows[at.row]),
        None => stack
            .rows
            .unpack_all()
            .iter()
            .find(|row| row.address == new.address),
    };
    let Some(old) = old else {
        // A resource that isn't created yet has no row unless it has an identity, so look for its
        // block instead.
        let block = stack.tree.as_ref().and_then(|tree| {
            let Address {
                module,
                mode,
                resource_type,
                name,
                ..
            } = &new.address;
            stack
                .node_module(tree.find(module)?)
                .resource(*mode, resource_type, name)
        });
        return block.is_some() && new.change.action == Action::Create;
    };
    let action = |row: &ResolvedRow| match row.change.action {
        Action::Update => Action::Keep,
        action => action,
    };
    let declaration = |it: &Identity| {
        (
            it.realm.clone(),
            (it.origin == IdOrigin::Declared).then(|| it.id.clone()),
        )
    };
    let declarations = |row: &ResolvedRow| row.objects().map(|it| it.map(declaration));
    action(old) == action(new) && declarations(old) != declarations(new)
}

fn describe_harm(snapshot: &Snapshot, harm: Harm, conflict: &Conflict) -> ValidationFailure {
    let describe = |party: RowOrStack| match party.row().and_then(|it| snapshot.address_text(it)) {
        Some(address) => describe_resource(address, party.stack.name()),
        None => party.stack.to_string(),
    };
    let cause = conflict.causes[0];
    let consumer = conflict
        .consumers
        .iter()
        .find(|consumer| consumer.party != cause);
    ValidationFailure::Harm {
        cause: describe(cause),
        verb: match harm {
            Harm::Overwrites => "overwrite",
            Harm::Fails => "fail because of",
            Harm::TakesOver => "take over",
            Harm::Breaks => "break",
            Harm::Renames => "rename",
            Harm::Destroys => "destroy",
        },
        consumer: describe(consumer.map_or(cause, |it| it.party)),
    }
}
