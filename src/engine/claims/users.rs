//! Answers "who needs this object?", whether or not an apply harms these users.
//!
//! [`ClaimIndex::users_of`] is the only list of the kinds of users. A caller that treats them
//! differently must `match` them without a wildcard, so that a new kind is a compile error there.

use rustc_hash::FxHashMap;

use crate::engine::plan::uses::{IdArgument, RowMention};
use crate::engine::plan::{OverlapUse, overlap_uses_of_row};
use crate::identity::overlap::OverlapRole;
use crate::identity::{IdHash, find_ids};
use crate::inputs::project::{RowId, StackId};

use super::readers::Reader;
use super::{ClaimIndex, ObjectKey, RowOrStack, RowRef, StackFacts};

/// A part of another stack that needs an object.
pub(crate) enum User<'a> {
    /// A resource that manages the same object, now or after its next apply.
    Manager(RowRef),
    /// A block that has read the object, or that asks for its name, id or alias.
    Reader(Reader<'a>),
    /// A data source that has found the object, and whose type can search by tags or filters.
    Search(RowRef),
    /// A resource whose state or real plan has an id of the object.
    Mention(RowRef, &'a RowMention),
    /// A block that has such an id only in its configuration.
    Argument(RowOrStack, &'a IdArgument),
    /// A resource that the object contains.
    Content(RowRef, &'a OverlapUse),
}

/// The object of one row, with the names by which other stacks may know it.
pub(crate) struct OwnedObject<'a> {
    /// They can belong to an older revision.
    pub(super) owner: &'a StackFacts,
    pub(super) row: RowId,
    keys: Vec<ObjectKey>,
    ids: Vec<IdHash>,
}

/// The arguments of all stacks, by the id that they have. The facts lack them, because finding them
/// is slow.
#[derive(Default)]
pub(crate) struct ConfiguredUses(FxHashMap<IdHash, Vec<(StackId, IdArgument)>>);

impl ConfiguredUses {
    pub(crate) fn add(&mut self, stack: StackId, argument: &IdArgument) {
        let arguments = self.0.entry(argument.mention.id).or_default();
        arguments.push((stack, argument.clone()));
    }
}

impl OwnedObject<'_> {
    /// Keeps only one identity. A replaced row has two objects.
    pub(crate) fn with_key(mut self, key: Option<ObjectKey>) -> Self {
        self.keys = Vec::from_iter(key);
        self
    }

    /// Adds the ids in its identity. Without a state, its row has no others.
    pub(crate) fn with_predicted_ids(mut self) -> Self {
        for key in &self.keys {
            find_ids(&key.id, &mut |id, _| self.ids.push(id));
        }
        self.ids.sort_unstable();
        self.ids.dedup();
        self
    }
}

impl ClaimIndex {
    pub(crate) fn object_of(&self, owner: RowRef) -> OwnedObject<'_> {
        let facts = self.facts(owner.stack);
        OwnedObject {
            owner: facts,
            row: owner.row,
            keys: self.object_keys(owner).collect(),
            ids: facts.ids.owned.ids_of_row(owner.row).collect(),
        }
    }

    /// All users of an object in other stacks. One block can be several kinds of user.
    pub(crate) fn users_of<'a>(
        &'a self,
        object: &OwnedObject,
        configured: &'a ConfiguredUses,
    ) -> Vec<User<'a>> {
        let mut users = Vec::new();
        for key in &object.keys {
            let managers = self.managers_of(key).into_iter().map(|it| it.row());
            let others =
                managers.filter(|row| self.can_reach((*row).into(), object.owner, object.row));
            users.extend(others.map(User::Manager));
            users.extend(self.readers_of(object, key).into_iter().map(User::Reader));
        }
        for &id in &object.ids {
            users.extend(
                self.searches_with_id(object.owner, object.row, id)
                    .map(User::Search),
            );
            let mentions = self.mentions_of_id(object.owner, object.row, id);
            users.extend(mentions.map(|(row, used)| User::Mention(row, used)));
            for (stack, argument) in configured.0.get(&id).into_iter().flatten() {
                let party = RowOrStack {
                    stack: *stack,
                    row: argument.row,
                };
                if self.has_stack(*stack) && self.can_use_id(party, object.owner, object.row, id) {
                    users.push(User::Argument(party, argument));
                }
            }
        }
        let uses = overlap_uses_of_row(&object.owner.overlap_uses, object.row).iter();
        for parent in uses.filter(|used| used.role() == OverlapRole::Parent) {
            for user in self.key_users(parent.key) {
                if user.used.role() == OverlapRole::Content
                    && self.can_reach(user.row().into(), object.owner, object.row)
                {
                    users.push(User::Content(user.row(), user.used));
                }
            }
        }
        users
    }

    /// Whether a party has another state than an owner, and may use the same server.
    pub(super) fn can_reach(&self, user: RowOrStack, owner: &StackFacts, row: RowId) -> bool {
        let facts = self.facts(user.stack);
        self.compares(owner.id, user.stack)
            && owner.id != user.stack
            && !facts.state.is_same(&owner.state)
            && !user.row.is_some_and(|own| facts.is_apart(own, owner, row))
    }
}
