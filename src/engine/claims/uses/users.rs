//! Lists everything in other stacks that depends on an object, whether or not the next apply would
//! break it. The code calls these consumers *users*.
//!
//! ```hcl
//! # Each block depends on another stack's VPC in a different way.
//! data "aws_vpc" "reader" { id = "vpc-0a1b2c3d4e5f60718" }
//! data "aws_vpcs" "search" { tags = { Name = "main" } }
//! resource "aws_flow_log" "mention" { vpc_id = "vpc-0a1b2c3d4e5f60718" }
//! resource "aws_subnet" "content" { vpc_id = "vpc-0a1b2c3d4e5f60718" }
//! ```
//!
//! [`users_of`] is the one place that enumerates the kinds of consumer. Callers that treat them
//! differently must `match` without a wildcard, so that adding a kind causes a compile error there.

use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::{IdHash, Mention, find_ids};
use gantrycd_inputs::project::{RowId, StackId};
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
use crate::uses::common_names::mentions_targeting_type;
use crate::uses::configured::ConfiguredUses;
use crate::uses::mentions::{mentions_of_id, rows_mentioning};
use crate::uses::names::{
    NameOwner, NameUse, find_confidence_for, has_too_many_owners, is_ambiguous_generated_id,
};
use crate::uses::references::as_user;

/// A part of another stack that depends on an object.
#[derive(Clone)]
pub enum User<'a> {
    /// A resource that manages the same object, either now or after its next apply.
    Manager(RowRef),
    /// A resource that manages the same object but has an ignore comment. It is only affected if
    /// the object is removed.
    IgnoredManager(RowRef),
    /// A block that has read the object, or that looks it up by name, ID or alias.
    Reader(Reader<'a>),
    /// A data source that has found the object, and whose type supports lookups by tags or filters.
    Search(RowRef),
    /// A resource or data source whose state or saved plan contains one of the object's IDs or
    /// names.
    Mention(RowRef, &'a RowMention, Confidence),
    /// A block that contains the object's ID or name only in its configuration, or receives it
    /// through an output or parameter.
    Argument(RowOrStack, &'a IdArgument, Confidence),
    /// A resource contained in the object, such as a subnet in a VPC.
    Content(RowRef, &'a OverlapUse),
}

/// The object that a resource instance manages, with the identities, IDs and names that other
/// stacks may know it by.
pub struct OwnedObject<'a> {
    /// The facts of the stack that owns the object. They may come from the base revision.
    pub(crate) owner: &'a StackFacts,
    pub(crate) row: RowId,
    keys: Vec<ObjectKey>,
    ids: Vec<IdHash>,
    pub names: Vec<NameOwner<'a>>,
    finds_applied_uses: bool,
}

impl<'a> OwnedObject<'a> {
    /// Restricts the object to the identity `key`, or to none. A resource that is being replaced
    /// has two identities, one for the old object and one for the new.
    pub fn with_key(mut self, key: Option<ObjectKey>) -> Self {
        self.keys = key.into_iter().collect();
        self
    }

    /// Also finds the consumers in [`applied_uses`](gantrycd_plan::uses::ArgumentIds::applied_uses),
    /// which is only right if the object's own stack has no real state.
    pub fn with_applied_uses(mut self, is_wanted: bool) -> Self {
        self.finds_applied_uses = is_wanted;
        self
    }

    /// Drops the object's names, and adds the IDs in its identity, which are the only ones available
    /// without state.
    pub fn without_names(mut self) -> Self {
        self.names.clear();
        for key in &self.keys {
            find_ids(&key.id, &mut |id, _| self.ids.push(id));
        }
        self.ids.sort_unstable();
        self.ids.dedup();
        self
    }
}

impl<'a> User<'a> {
    /// Returns the consumer's stack and what it mentions, if that is an ID or a name.
    pub fn mention(&self) -> Option<(StackId, &'a Mention)> {
        match *self {
            Self::Mention(row, used, _) => Some((row.stack, &used.mention)),
            Self::Argument(party, argument, _) => Some((party.stack, &argument.mention)),
            _ => None,
        }
    }

    /// Returns the strength of the evidence, for a consumer that mentions an ID or a name.
    pub fn confidence(&self) -> Option<Confidence> {
        match self {
            Self::Mention(.., confidence) | Self::Argument(.., confidence) => Some(*confidence),
            _ => None,
        }
    }

    pub fn with_confidence(mut self, new: Confidence) -> Self {
        if let Self::Mention(.., confidence) | Self::Argument(.., confidence) = &mut self {
            *confidence = new;
        }
        self
    }

    /// Whether the evidence for this dependency is only rated as possible, as with a mere string
    /// match.
    pub fn is_only_possible(&self) -> bool {
        self.confidence().is_some_and(Confidence::is_possible)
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
        finds_applied_uses: false,
    }
}

/// Lists all consumers of an object in other stacks. A block may appear several times, as different
/// kinds of consumer.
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
        if object.finds_applied_uses {
            let applied = configured.applied_uses.with_hash(name.name.id);
            users.extend(rate_arguments(claims, *name, configured, applied));
        }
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

/// Lists the consumers that refer to an object by one particular name. This is one part of
/// [`users_of`].
pub(crate) fn users_of_name<'a>(
    claims: &'a ClaimIndex,
    owner: NameOwner,
    configured: &'a ConfiguredUses,
) -> Vec<User<'a>> {
    if is_ambiguous_generated_id(claims, &owner.name) {
        return Vec::new();
    }
    let find_confidence = |used: NameUse| find_confidence_for(claims, &used, owner, configured);
    let mut users = Vec::new();
    let mentions = if has_too_many_owners(claims, owner.name.id) {
        mentions_targeting_type(claims, &owner.name)
    } else {
        rows_mentioning(claims, owner.name.id).collect::<Vec<_>>()
    };
    for (row, used) in mentions {
        let confidence = find_confidence(NameUse::in_row(row.stack, used));
        users.extend(confidence.map(|confidence| User::Mention(row, used, confidence)));
    }
    let arguments = configured.arguments_with(owner.name.id);
    users.extend(rate_arguments(claims, owner, configured, arguments));
    users
}

fn rate_arguments<'a>(
    claims: &ClaimIndex,
    owner: NameOwner,
    configured: &ConfiguredUses,
    arguments: impl Iterator<Item = (StackId, &'a IdArgument)>,
) -> impl Iterator<Item = User<'a>> {
    let arguments = arguments.filter(|(stack, _)| claims.has_stack(*stack));
    arguments.filter_map(move |(stack, argument)| {
        let used = NameUse::in_argument(stack, argument);
        let confidence = find_confidence_for(claims, &used, owner, configured)?;
        Some(User::Argument(used.user, argument, confidence))
    })
}

/// Lists everything that mentions a name or ID, whichever object it means. The uses aren't rated
/// yet.
pub fn list_uses_of_name<'a>(
    claims: &'a ClaimIndex,
    id: IdHash,
    configured: &'a ConfiguredUses,
) -> impl Iterator<Item = User<'a>> {
    let unrated = Confidence::Possible(Ambiguity::OnlyText);
    let recorded =
        rows_mentioning(claims, id).map(move |(row, it)| User::Mention(row, it, unrated));
    let written = configured
        .arguments_with(id)
        .chain(configured.applied_uses.with_hash(id));
    let written = written.filter(|(stack, _)| claims.has_stack(*stack));
    recorded.chain(
        written
            .map(move |(stack, it)| User::Argument(RowOrStack { stack, row: it.row }, it, unrated)),
    )
}

/// Rates the evidence for an argument in the configuration that contains an existing object's ID.
pub(crate) fn rate_id_argument(argument: &IdArgument) -> Confidence {
    match argument.guess {
        Some(_) => Confidence::Possible(Ambiguity::UnknownValues),
        None => Confidence::Proven,
    }
}

/// Rates the evidence for a resource instance whose state or saved plan contains an existing
/// object's ID.
pub(crate) fn rate_id_mention(used: &RowMention) -> Confidence {
    if used.is_hint {
        Confidence::Possible(Ambiguity::OnlyText)
    } else {
        Confidence::Proven
    }
}
