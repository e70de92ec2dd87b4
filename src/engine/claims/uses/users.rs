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
//! [`users_of`] is the only list of the kinds of users. A caller that treats them
//! differently must `match` them without a wildcard, so that a new kind is a compile error there.

use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::{IdHash, find_ids};
use gantrycd_inputs::project::RowId;
use gantrycd_plan::uses::{IdArgument, RowMention};
use gantrycd_plan::{OverlapUse, overlap_uses_of_row};

use crate::index::ClaimIndex;
use crate::index::facts::StackFacts;
use crate::index::reach::{can_reach, can_use_id};
use crate::managers::ignored_managers::ignored_managers;
use crate::managers::overlaps::key_users;
use crate::model::{Ambiguity, Confidence, ObjectKey, RowOrStack, RowRef};
use crate::reads::readers::{Reader, readers_of};
use crate::reads::searches::searches_with_id;
use crate::uses::common_names::rows_pointing_to;
use crate::uses::configured::ConfiguredUses;
use crate::uses::mentions::{mentions_of_id, rows_mentioning};
use crate::uses::names::{NameOwner, NameUse, find_confidence_for, is_crowded, is_meaningless};
use crate::uses::references::as_user;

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
    Mention(RowRef, &'a RowMention, Confidence),
    /// A block that has one only in its configuration, or gets one through an output or a
    /// parameter.
    Argument(RowOrStack, &'a IdArgument, Confidence),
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
        matches!(self, Self::Mention(.., confidence) | Self::Argument(.., confidence) if confidence.is_possible())
    }
}

pub fn object_of(claims: &ClaimIndex, owner: RowRef) -> OwnedObject<'_> {
    let facts = claims.facts(owner.stack);
    OwnedObject {
        owner: facts,
        row: owner.row,
        keys: claims.object_keys(owner).collect(),
        ids: facts.ids.owned.ids_of_row(owner.row).collect(),
        names: NameOwner::recorded(facts, owner.row).collect(),
    }
}

/// All users of an object in other stacks. One block can be several kinds of user.
pub fn users_of<'a>(
    claims: &'a ClaimIndex,
    object: &OwnedObject,
    configured: &'a ConfiguredUses,
) -> Vec<User<'a>> {
    let mut users = Vec::new();
    for key in &object.keys {
        let managers = claims.managers_of(key).into_iter().map(|it| it.row());
        let others =
            managers.filter(|row| can_reach(claims, (*row).into(), object.owner, object.row));
        users.extend(others.map(User::Manager));
        let ignored = ignored_managers(claims, key).map(|manager| manager.row());
        let ignored =
            ignored.filter(|row| can_reach(claims, (*row).into(), object.owner, object.row));
        users.extend(ignored.map(User::IgnoredManager));
        users.extend(
            readers_of(claims, object.owner, object.row, key)
                .into_iter()
                .map(User::Reader),
        );
    }
    for &id in &object.ids {
        users.extend(searches_with_id(claims, object.owner, object.row, id).map(User::Search));
        let mentions = mentions_of_id(claims, object.owner, object.row, id);
        users.extend(mentions.map(|(row, used)| User::Mention(row, used, rate_id_mention(used))));
        for (stack, argument) in configured.arguments_with(id) {
            let party = RowOrStack {
                stack,
                row: argument.row,
            };
            if claims.has_stack(stack) && can_use_id(claims, party, object.owner, object.row, id) {
                users.push(User::Argument(party, argument, rate_id_argument(argument)));
            }
        }
    }
    for name in &object.names {
        users.extend(users_of_name(claims, *name, configured));
    }
    let exported = configured
        .exported_from(object.owner.row(object.row).into())
        .iter();
    users.extend(exported.filter_map(|used| as_user(claims, used, object.owner, object.row)));
    let uses = overlap_uses_of_row(&object.owner.overlap_uses, object.row).iter();
    for parent in uses.filter(|used| used.role() == OverlapRole::Parent) {
        for user in key_users(claims, parent.key) {
            if user.used.role() == OverlapRole::Content
                && can_reach(claims, user.row().into(), object.owner, object.row)
            {
                users.push(User::Content(user.row(), user.used));
            }
        }
    }
    users
}

/// The part of [`users_of`] for one name.
pub fn users_of_name<'a>(
    claims: &'a ClaimIndex,
    owner: NameOwner,
    configured: &'a ConfiguredUses,
) -> Vec<User<'a>> {
    if is_meaningless(claims, &owner.name) {
        return Vec::new();
    }
    let find_confidence = |used: NameUse| find_confidence_for(claims, &used, owner, configured);
    let mut users = Vec::new();
    let mentions = if is_crowded(claims, owner.name.id) {
        rows_pointing_to(claims, &owner.name)
    } else {
        rows_mentioning(claims, owner.name.id).collect::<Vec<_>>()
    };
    for (row, used) in mentions {
        let confidence = find_confidence(NameUse::in_row(row.stack, used));
        users.extend(confidence.map(|confidence| User::Mention(row, used, confidence)));
    }
    let arguments = configured.arguments_with(owner.name.id);
    for (stack, argument) in arguments.filter(|(stack, _)| claims.has_stack(*stack)) {
        let used = NameUse::in_argument(stack, argument);
        users.extend(
            find_confidence(used).map(|confidence| User::Argument(used.user, argument, confidence)),
        );
    }
    users
}

/// The evidence of an argument with the id of a recorded object.
pub(crate) fn rate_id_argument(argument: &IdArgument) -> Confidence {
    match argument.guess {
        Some(_) => Confidence::Possible(Ambiguity::UnknownValues),
        None => Confidence::Proven,
    }
}

/// The evidence of a row with the id of a recorded object.
pub(crate) fn rate_id_mention(used: &RowMention) -> Confidence {
    if used.is_hint {
        Confidence::Possible(Ambiguity::OnlyText)
    } else {
        Confidence::Proven
    }
}
