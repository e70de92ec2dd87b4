//! Answers "who needs this object?", whether or not an apply harms these users.
//!
//! ```hcl
//! # Each block is another kind of user of a VPC that network manages.
//! data "aws_vpc" "reader" { id = "vpc-0a1b2c3d4e5f60718" }
//! data "aws_vpcs" "search" { tags = { Name = "main" } }
//! resource "aws_flow_log" "mention" { vpc_id = "vpc-0a1b2c3d4e5f60718" }
//! resource "aws_subnet" "content" { vpc_id = "vpc-0a1b2c3d4e5f60718" }
//! ```
//!
//! [`ClaimIndex::users_of`] is the only list of the kinds of users. A caller that treats them
//! differently must `match` them without a wildcard, so that a new kind is a compile error there.

use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::{IdHash, find_ids};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::uses::{IdArgument, RowMention};
use gantrycd_plan::{OverlapUse, overlap_uses_of_row};

use crate::reads::readers::Reader;
use crate::uses::names::{NameOwner, NameUse};
use crate::{
    ClaimIndex, ConfiguredUses, Grade, ObjectKey, RowOrStack, RowRef, StackFacts, Uncertainty,
};

/// A part of another stack that needs an object.
pub enum User<'a> {
    /// A resource that manages the same object, now or after its next apply.
    Manager(RowRef),
    /// The same with an ignore comment. Only the removal of the object concerns it.
    IgnoredManager(RowRef),
    /// A block that has read the object, or that asks for its name, id or alias.
    Reader(Reader<'a>),
    /// A data source that has found the object, and whose type can search by tags or filters.
    Search(RowRef),
    /// A resource or a data source whose state or real plan has an id or a name of the object.
    Mention(RowRef, &'a RowMention, Grade),
    /// A block that has one only in its configuration, or gets one through an output or a
    /// parameter.
    Argument(RowOrStack, &'a IdArgument, Grade),
    /// A resource that the object contains.
    Content(RowRef, &'a OverlapUse),
}

/// The object of one row, with the names by which other stacks may know it.
pub struct OwnedObject<'a> {
    /// They can belong to an older revision.
    pub(crate) owner: &'a StackFacts,
    pub(crate) row: RowId,
    keys: Vec<ObjectKey>,
    ids: Vec<IdHash>,
    names: Vec<NameOwner<'a>>,
}

impl<'a> OwnedObject<'a> {
    /// Keeps only one identity. A replaced row has two objects.
    pub fn with_key(mut self, key: Option<ObjectKey>) -> Self {
        self.keys = key.into_iter().collect();
        self
    }

    /// Adds the ids and names that its block gives it. Without a state, its row has no others.
    pub fn with_declared_names(mut self, configured: &'a ConfiguredUses) -> Self {
        let declared = configured.names_of(self.owner.id).iter();
        let own = declared.filter(|name| name.row == Some(self.row));
        self.names
            .extend(own.map(|name| NameOwner::declared(self.owner, name)));
        for key in &self.keys {
            find_ids(&key.id, &mut |id, _| self.ids.push(id));
        }
        self.ids.sort_unstable();
        self.ids.dedup();
        self
    }
}

impl User<'_> {
    /// Whether only an equal text suggests that it needs the object.
    pub fn is_only_possible(&self) -> bool {
        matches!(self, Self::Mention(.., grade) | Self::Argument(.., grade) if grade.is_possible())
    }
}

impl ClaimIndex {
    pub fn object_of(&self, owner: RowRef) -> OwnedObject<'_> {
        let facts = self.facts(owner.stack);
        OwnedObject {
            owner: facts,
            row: owner.row,
            keys: self.object_keys(owner).collect(),
            ids: facts.ids.owned.ids_of_row(owner.row).collect(),
            names: NameOwner::recorded(facts, owner.row).collect(),
        }
    }

    /// All users of an object in other stacks. One block can be several kinds of user.
    pub fn users_of<'a>(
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
            let ignored = self.ignored_managers(key).map(|manager| manager.row());
            let ignored =
                ignored.filter(|row| self.can_reach((*row).into(), object.owner, object.row));
            users.extend(ignored.map(User::IgnoredManager));
            users.extend(self.readers_of(object, key).into_iter().map(User::Reader));
        }
        for &id in &object.ids {
            users.extend(
                self.searches_with_id(object.owner, object.row, id)
                    .map(User::Search),
            );
            let mentions = self.mentions_of_id(object.owner, object.row, id);
            users.extend(
                mentions.map(|(row, used)| User::Mention(row, used, grade_id_mention(used))),
            );
            for (stack, argument) in configured.arguments_with(id) {
                let party = RowOrStack {
                    stack,
                    row: argument.row,
                };
                if self.has_stack(stack) && self.can_use_id(party, object.owner, object.row, id) {
                    users.push(User::Argument(party, argument, grade_id_argument(argument)));
                }
            }
        }
        for name in &object.names {
            users.extend(self.users_of_name(*name, configured));
        }
        let carried = configured
            .carried_from(object.owner.row(object.row).into())
            .iter();
        users.extend(carried.filter_map(|used| self.as_user(used, object.owner, object.row)));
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

    /// The part of [`Self::users_of`] for one name.
    pub fn users_of_name<'a>(
        &'a self,
        owner: NameOwner,
        configured: &'a ConfiguredUses,
    ) -> Vec<User<'a>> {
        if self.is_meaningless(&owner.name) {
            return Vec::new();
        }
        let find_grade = |used: NameUse| self.find_grade_for(&used, owner, configured);
        let mut users = Vec::new();
        let mentions = if self.is_crowded(owner.name.id) {
            self.rows_pointing_to(&owner.name)
        } else {
            self.rows_mentioning(owner.name.id).collect::<Vec<_>>()
        };
        for (row, used) in mentions {
            let grade = find_grade(NameUse::in_row(row.stack, used));
            users.extend(grade.map(|grade| User::Mention(row, used, grade)));
        }
        let arguments = configured.arguments_with(owner.name.id);
        for (stack, argument) in arguments.filter(|(stack, _)| self.has_stack(*stack)) {
            let used = NameUse::in_argument(stack, argument);
            users.extend(find_grade(used).map(|grade| User::Argument(used.user, argument, grade)));
        }
        users
    }

    /// Whether two stacks have different states and a common realm.
    pub fn may_share_objects(&self, owner: StackId, user: StackId) -> bool {
        let owner = self.facts(owner);
        let user = self.facts(user);
        owner.id != user.id
            && !user.state.is_same(&owner.state)
            && owner.may_be_in_realm_of(None, user)
    }

    /// Whether a party has another state than an owner, and may use the same server.
    pub(crate) fn can_reach(&self, user: RowOrStack, owner: &StackFacts, row: RowId) -> bool {
        let facts = self.facts(user.stack);
        self.compares(owner.id, user.stack)
            && owner.id != user.stack
            && !facts.state.is_same(&owner.state)
            && !user.row.is_some_and(|own| facts.is_apart(own, owner, row))
    }
}

/// The evidence of an argument with the id of a recorded object.
pub(crate) fn grade_id_argument(argument: &IdArgument) -> Grade {
    match argument.guess {
        Some(_) => Grade::Possible(Uncertainty::UnknownValues),
        None => Grade::Proven,
    }
}

/// The evidence of a row with the id of a recorded object.
pub(crate) fn grade_id_mention(used: &RowMention) -> Grade {
    if used.is_hint {
        Grade::Possible(Uncertainty::OnlyText)
    } else {
        Grade::Proven
    }
}
