//! Decides whether the users of an object's id still have it after their own next apply.

use std::collections::BTreeMap;

use arcstr::ArcStr;

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{HarmDoubt, RowOrStack, RowRef, Victim, WeakUse};
use crate::engine::plan::uses::{FutureUse, IdArgument, RowMention, future_use};
use crate::engine::plan::{Action, Doubt};
use crate::identity::MentionKind;

/// The users of the ids of one object.
pub(in crate::engine::analysis) struct IdUsers<'a> {
    snapshot: &'a Snapshot,
    resource_type: &'a str,
    /// Empty if the owner has no full id.
    full_id: &'a str,
    /// The users that keep the use, by party and attribute.
    staying: BTreeMap<(RowOrStack, Option<ArcStr>), Victim>,
    /// The users whose own next apply ends the use.
    leaving: Vec<Victim>,
}

impl<'a> IdUsers<'a> {
    pub fn new(snapshot: &'a Snapshot, resource_type: &'a str, full_id: &'a str) -> Self {
        Self {
            snapshot,
            resource_type,
            full_id,
            staying: BTreeMap::new(),
            leaving: Vec::new(),
        }
    }

    pub fn add_mention(&mut self, row: RowRef, used: &RowMention) {
        let snapshot = self.snapshot;
        let mut user = Victim {
            part: Some(used.mention.attribute.clone()),
            ..Victim::new(row, used.action == Action::Create)
        };
        let is_gone = (snapshot.stacks.get_lazy(row.stack))
            .is_some_and(|stack| stack.orphaned_copy().is_some());
        let is_permission = used.mention.kind == MentionKind::Permission;
        let (mut future, mut is_edited) = (find_future_use(snapshot, row, used, &mut user), false);
        if let FutureUse::DependsOnObject(content) = &future {
            is_edited = find_older_use(snapshot, row, used)
                .is_some_and(|before| content.has_lost_source(&before));
            future = content.decide(self.resource_type, self.full_id);
        }
        user.doubt = match future {
            FutureUse::Echo => return,
            // A permission stays valid without its object, so it needs no order of applies.
            FutureUse::Ends if is_permission => return,
            FutureUse::Ends => return self.leaving.push(user),
            _ if is_gone => Some(HarmDoubt::Weak(WeakUse::NoDirectory)),
            _ if is_permission => Some(HarmDoubt::Weak(WeakUse::Permission)),
            FutureUse::Ignored => Some(HarmDoubt::Weak(WeakUse::IgnoredChanges)),
            FutureUse::MayStay(_) if is_edited => Some(HarmDoubt::Weak(WeakUse::Edited)),
            FutureUse::MayStay(doubt) => Some(HarmDoubt::Use(doubt)),
            FutureUse::Stays | FutureUse::DependsOnObject(_) => None,
        };
        self.add_staying(user);
    }

    pub fn add_argument(&mut self, party: RowOrStack, argument: &IdArgument) {
        // `find_unknown_uses` names it in the coverage.
        if argument.gap.is_some() {
            return;
        }
        let location = argument.location.clone();
        self.add_staying(Victim {
            part: Some(argument.part.clone()),
            doubt: match argument.mention.kind {
                MentionKind::Permission => Some(HarmDoubt::Weak(WeakUse::Permission)),
                MentionKind::Use | MentionKind::Binding => {
                    argument.doubt.clone().map(HarmDoubt::Use)
                }
            },
            location: location.map(|location| self.snapshot.written_location(location)),
            ..Victim::new(party, argument.is_new)
        });
    }

    /// Keeps the worse harm, if an attribute has the id twice.
    pub fn add_staying(&mut self, user: Victim) {
        let key = (user.party, user.part.clone());
        let known = self.staying.get(&key);
        if known.is_none_or(|known| known.doubt.is_some() && user.doubt.is_none()) {
            self.staying.insert(key, user);
        }
    }

    /// The users that keep the id, and those that give it up. Both lists are sorted.
    pub fn finish(mut self) -> [Vec<Victim>; 2] {
        self.leaving
            .sort_by_key(|user| (user.party, user.part.clone()));
        self.leaving.dedup();
        [self.staying.into_values().collect(), self.leaving]
    }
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
