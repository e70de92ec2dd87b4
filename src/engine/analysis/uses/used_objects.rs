//! Finds the stacks that still use an id which another stack's apply takes away.
//!
//! The index has the mentions in states and plans. The configuration of each user then shows whether
//! its use lasts, and adds the ids that no state has yet.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{
    ClaimIndex, Conflict, ConflictSubject, HarmDoubt, RowOrStack, RowRef, Timing, Victim, WeakUse,
};
use crate::engine::plan::uses::{FutureUse, LostIds, RowMention, future_use, id_arguments};
use crate::engine::plan::{Action, Doubt};
use crate::identity::{MentionKind, ResourceType};

use super::configured_ids::ConfiguredUsers;

/// The users of the ids that one row loses.
#[derive(Default)]
struct Users {
    /// The users that keep the use, by party and attribute.
    staying: BTreeMap<(RowOrStack, Option<ArcStr>), Victim>,
    /// The users whose own next apply ends the use.
    leaving: Vec<Victim>,
}

impl Users {
    /// Keeps the worse harm, if an attribute has the id twice.
    fn add_staying(&mut self, user: Victim) {
        let key = (user.party, user.part.clone());
        let known = self.staying.get(&key);
        if known.is_none_or(|known| known.doubt.is_some() && user.doubt.is_none()) {
            self.staying.insert(key, user);
        }
    }
}

/// Adds the conflicts about the ids that a row loses. If `conflicts` has the readers of its object
/// already, the users join them, so that one finding names all stacks.
pub(in crate::engine::analysis) fn add_used_object(
    snapshot: &Snapshot,
    owner: RowRef,
    configured: &ConfiguredUsers,
    conflicts: &mut Vec<Conflict>,
) {
    for claims in snapshot.claim_indexes() {
        let Some(lost) = claims.lost_ids(owner) else {
            continue;
        };
        let mut users = Users::default();
        add_recorded_users(snapshot, claims, (owner, lost), &mut users);
        add_configured_users(snapshot, claims, (owner, lost), configured, &mut users);
        let staying = Vec::from_iter(users.staying.into_values());
        let mut staying = claims.harmed_users(owner, staying);
        let mut leaving = claims.harmed_users(owner, users.leaving);
        if !staying.is_empty() || !leaving.is_empty() {
            let resource_type = &snapshot.address(owner).resource_type;
            if ResourceType::find(resource_type).users_survive {
                let survives = HarmDoubt::Weak(WeakUse::Survives);
                (staying.iter_mut()).for_each(|user| user.doubt = Some(survives.clone()));
                leaving.clear();
            }
        }
        // No order of applies helps while the same stack keeps a use.
        let harmed = staying.iter().filter(|user| user.is_harmed());
        let harmed = BTreeSet::from_iter(harmed.map(|user| user.party.stack));
        leaving.retain(|user| !harmed.contains(&user.party.stack));
        let has_readers = |conflict: &Conflict| {
            matches!(conflict.subject, ConflictSubject::ReadObject(_))
                && conflict.causing_row() == Some(owner)
                && std::ptr::eq(snapshot.claims_of(conflict), claims)
        };
        match conflicts.iter().position(has_readers) {
            Some(position) => conflicts[position].add_users(staying),
            None => conflicts.extend(Conflict::with_users(owner, staying)),
        }
        conflicts.extend((!leaving.is_empty()).then(|| Conflict {
            subject: ConflictSubject::UsedObject,
            causes: [owner.into()].into(),
            harm: None,
            victims: leaving.into(),
            timing: Timing::UntilApply,
        }));
    }
}

fn add_recorded_users(
    snapshot: &Snapshot,
    claims: &ClaimIndex,
    (owner, lost): (RowRef, &LostIds),
    users: &mut Users,
) {
    let ids = lost.ids.iter();
    for (row, used) in ids.flat_map(|id| claims.mentions_of(owner, *id)) {
        let mut user = Victim {
            part: Some(used.mention.attribute.clone()),
            ..Victim::new(row, used.action == Action::Create)
        };
        let is_gone = (snapshot.stacks.get_lazy(row.stack))
            .is_some_and(|stack| stack.orphaned_copy().is_some());
        let (mut future, mut is_edited) = (find_future_use(snapshot, row, used, &mut user), false);
        if let FutureUse::DependsOnObject(content) = &future {
            is_edited = find_older_use(snapshot, row, used)
                .is_some_and(|before| content.has_lost_source(&before));
            future = content.decide(
                &snapshot.address(owner).resource_type,
                lost.full_id.as_deref().unwrap_or_default(),
            );
        }
        user.doubt = match future {
            FutureUse::Echo => continue,
            FutureUse::Ends => {
                if used.mention.kind != MentionKind::Permission {
                    users.leaving.push(user);
                }
                continue;
            }
            _ if is_gone => Some(HarmDoubt::Weak(WeakUse::NoDirectory)),
            _ if used.mention.kind == MentionKind::Permission => {
                Some(HarmDoubt::Weak(WeakUse::Permission))
            }
            FutureUse::Ignored => Some(HarmDoubt::Weak(WeakUse::IgnoredChanges)),
            FutureUse::MayStay(_) if is_edited => Some(HarmDoubt::Weak(WeakUse::Edited)),
            FutureUse::MayStay(doubt) => Some(HarmDoubt::Use(doubt)),
            FutureUse::Stays | FutureUse::DependsOnObject(_) => None,
        };
        users.add_staying(user);
    }
    users
        .leaving
        .sort_by_key(|user| (user.party, user.part.clone()));
    users.leaving.dedup();
}

/// The future of a mention in the older revision. `None` if a real plan decides instead.
fn find_older_use(snapshot: &Snapshot, row: RowRef, used: &RowMention) -> Option<FutureUse> {
    let (old, new) = (
        snapshot.revision.as_ref()?.edited.get(&row.stack)?,
        snapshot.stacks.lazy(row.stack),
    );
    if new.plan.is_some() || !old.has_same_state(new) {
        return None;
    }
    let (future, _) = future_use(old.force(), used)?;
    Some(future.clone())
}

/// Also locates the argument of the user.
fn find_future_use(
    snapshot: &Snapshot,
    row: RowRef,
    used: &RowMention,
    user: &mut Victim,
) -> FutureUse {
    let Some(stack) = snapshot.stacks.get(row.stack) else {
        return snapshot.published_use(row, &used.mention);
    };
    let (future, location) = future_use(stack, used).cloned().unzip();
    user.location = location.flatten().map(|it| snapshot.written_location(it));
    match (used.action, future) {
        (Action::Create, _) => FutureUse::Stays,
        (Action::Destroy, Some(FutureUse::Echo)) => FutureUse::Echo,
        (Action::Destroy, _) => FutureUse::Ends,
        (_, Some(future)) => future,
        (_, None) if stack.plan.is_some() => FutureUse::Stays,
        (_, None) => FutureUse::MayStay(Doubt::NoConfiguration),
    }
}

/// Adds the users that have a lost id in an argument.
fn add_configured_users(
    snapshot: &Snapshot,
    claims: &ClaimIndex,
    (owner, lost): (RowRef, &LostIds),
    configured: &ConfiguredUsers,
    users: &mut Users,
) {
    let mut stacks = configured.stacks_with(lost);
    stacks.retain(|stack| *stack != owner.stack && claims.compares(owner.stack, *stack));
    for stack in stacks.into_iter().map(|id| &snapshot.stacks[id]) {
        let ids = lost.ids.iter();
        for argument in ids.flat_map(|id| id_arguments(stack, *id)) {
            let mention = &argument.mention;
            let record = argument.row.and_then(|row| stack.record(row));
            let (party, part): (RowOrStack, _) = match argument.row {
                Some(row) => {
                    let stack = stack.id;
                    (RowRef { stack, row }.into(), mention.attribute.clone())
                }
                None => {
                    let part = format!("{}.{}", argument.address, mention.attribute);
                    (stack.id.into(), part.into())
                }
            };
            let is_recorded = record.is_some_and(|it| it.row.attributes.mentions.contains(mention));
            if !is_recorded && claims.can_use(party, owner, mention.id) {
                let location = argument.location.clone();
                users.add_staying(Victim {
                    part: Some(part),
                    doubt: (mention.kind == MentionKind::Permission)
                        .then_some(HarmDoubt::Weak(WeakUse::Permission)),
                    location: location.map(|location| snapshot.written_location(location)),
                    ..Victim::new(party, record.is_none())
                });
            }
        }
    }
}
