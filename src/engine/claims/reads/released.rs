//! Finds the objects that no stack manages after the next applies, because all of their managers
//! *forget* them: they drop them from their state without destroying them. The data sources that
//! read such an object are listed too, since their stacks may have given it up earlier.
//!
//! ```hcl
//! # Stacks `a` and `b` both had this topic, and each has left it to the other.
//! removed {
//!   from = aws_sns_topic.sales
//!   lifecycle { destroy = false }
//! }
//! ```

use std::collections::BTreeSet;

use gantrycd_identity::Address;
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{Action, OverlapUse};

use crate::index::ClaimIndex;
use crate::managers::ignored_managers::ignored_managers;
use crate::managers::overlaps::{ignored_key_users, key_users};
use crate::model::{ObjectKey, RowOrStack, RowRef, Timing};
use crate::reads::readers::readers_of;

/// An object, or a setting that can exist only once, that no stack goes on managing.
pub struct ReleasedObject<'a> {
    /// The object's identity, or `None` for a setting that has none.
    pub key: Option<ObjectKey>,
    /// The resource instances that are about to forget it, one for each state.
    pub managers: Vec<RowRef>,
    /// The resource instances that would create it, although their state says that they only read it.
    pub creators: Vec<RowRef>,
    /// The data sources that read it.
    pub readers: Vec<(RowOrStack, &'a Address)>,
}

/// Lists the objects that all of their managers forget. For the `former` stacks, it also lists those
/// that have no manager left and are read by a data source that satisfies `was_resource`.
pub fn list_released(
    claims: &ClaimIndex,
    former: impl Iterator<Item = StackId>,
    was_resource: impl Fn(StackId, &Address) -> bool,
) -> Vec<ReleasedObject<'_>> {
    let mut objects = BTreeSet::new();
    let mut slots = BTreeSet::new();
    for facts in claims.all_facts() {
        let leaving = facts.objects.select(|key| {
            !key.is_reader && !key.removes_object && key.timing == Timing::UntilApply
        });
        objects.extend(leaving.map(|object| object.key()));
        let forgotten = facts.overlap_uses.iter().filter(|used| {
            used.action == Action::Forget
                && is_exclusive_slot(used)
                && facts.objects.keys_of(used.row).is_empty()
        });
        slots.extend(forgotten.map(|used| used.key));
    }
    for stack in former.filter(|stack| claims.has_stack(*stack)) {
        let reads = claims.facts(stack).objects.select(|key| key.is_reader);
        objects.extend(
            reads
                .filter(|it| was_resource(stack, &it.address))
                .map(|it| it.key()),
        );
    }
    let slots = slots.into_iter().filter_map(|key| {
        let users = key_users(claims, key).chain(ignored_key_users(claims, key));
        let mut users: Vec<_> = users.filter(|it| is_exclusive_slot(it.used)).collect();
        let is_released = users.iter().all(|it| it.used.action == Action::Forget);
        users.dedup_by(|a, b| a.stack.state.is_same(&b.stack.state));
        is_released.then(|| ReleasedObject {
            key: None,
            managers: users.iter().map(|it| it.row()).collect(),
            creators: Vec::new(),
            readers: Vec::new(),
        })
    });
    let objects = objects.iter().filter_map(|key| find_released(claims, key));
    objects.chain(slots).collect()
}

/// Describes the object with this key, unless a stack goes on managing it.
pub fn find_released<'a>(claims: &'a ClaimIndex, key: &ObjectKey) -> Option<ReleasedObject<'a>> {
    let uses = claims.object_uses(key);
    let (creators, mut managers): (Vec<_>, Vec<_>) = uses.managers.into_iter().partition(|it| {
        let mut own = (uses.readers.iter()).filter(|reader| reader.stack.id == it.stack.id);
        it.role.action == Action::Create && own.any(|it| it.object.timing == Timing::UntilApply)
    });
    if managers.iter().any(|it| it.role.action != Action::Forget)
        || ignored_managers(claims, key).next().is_some()
    {
        return None;
    }
    let (stack, row) = match managers.first().copied() {
        Some(first) => {
            managers.retain(|it| !it.server().is_apart_from(first.server()));
            (first.stack, first.object.row)
        }
        None => uses.readers.first().map(|it| (it.stack, it.object.row))?,
    };
    managers.dedup_by(|a, b| a.stack.state.is_same(&b.stack.state));
    let recorded = (uses.readers.iter())
        .filter(|it| it.stack.id == stack.id)
        .map(|it| (it.row().into(), &it.object.address));
    let others = readers_of(claims, stack, row, key).into_iter();
    let others = others.filter_map(|reader| {
        let address = match reader.new_read {
            Some(read) => &read.address,
            None => claims.address(reader.party.row()?)?,
        };
        Some((reader.party, address))
    });
    Some(ReleasedObject {
        key: Some(key.clone()),
        managers: managers.iter().map(|it| it.row()).collect(),
        creators: creators.iter().map(|it| it.row()).collect(),
        readers: recorded.chain(others).collect(),
    })
}

fn is_exclusive_slot(used: &OverlapUse) -> bool {
    used.role() == OverlapRole::Slot && !used.rule().has_entries()
}
