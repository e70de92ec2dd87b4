//! Resolves a plain name in an attribute (a *mention*) to the object in another stack that it
//! refers to, and rates the evidence. Unlike IDs, names are often shared by unrelated objects:
//!
//! ```hcl
//! # iam
//! resource "aws_iam_role" "orders" { name = "shop-orders" }
//!
//! # queues
//! resource "aws_sqs_queue" "orders" { name = "shop-orders" }
//!
//! # app: the `role` argument expects an IAM role, so this doesn't refer to the queue.
//! resource "aws_iam_instance_profile" "app" { role = "shop-orders" }
//! ```
//!
//! Every object with the mentioned name is a candidate, ranked by how well its type, its parent and
//! its *place* (provider, account and region) match. The best candidate wins, and a tie between
//! names only yields a possible link. If the mentioning stack's own object is among the best, the
//! name is taken to refer to that object, and there is no link.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::mention::{Fit, Guess, NameForm, WordHash};
use gantrycd_identity::{IdHash, Mention};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::uses::{IdArgument, LinkedBlock, ObjectName, RowMention, WrittenInstance};
use gantrycd_plan::{Action, Place, PlaceMatch};

use crate::index::ClaimIndex;
use crate::index::facts::{ObjectUse, StackFacts};
use crate::index::keys::KeyKind;
use crate::model::{Ambiguity, Confidence, RowOrStack, StackDependency};
use crate::uses::common_names::{find_confidence_among_many, has_common_name};
use crate::uses::configured::ConfiguredUses;
use crate::uses::owners::{Access, find_owners};
use crate::uses::users::User;

/// If more objects in state share a name than this, the name can't be a unique generated ID, and a
/// mere string match is no evidence.
const MAX_OBJECTS_PER_NAME: usize = 64;

/// A mention of a name or ID, together with the block that contains it and the context needed to
/// rank candidates.
#[derive(Clone, Copy)]
pub(crate) struct NameUse<'a> {
    pub user: RowOrStack,
    pub mention: &'a Mention,
    pub place: Place,
    guess: Option<Guess>,
    is_recorded: bool,
    /// Whether the block is a data source whose result is in the state.
    has_result: bool,
    /// See [`IdArgument::is_input`].
    is_input: bool,
    /// The address of a data source whose result is in the state, if the mention comes from its
    /// configuration.
    applied_read: Option<&'a str>,
}

impl<'a> NameUse<'a> {
    pub(crate) fn in_row(stack: StackId, used: &'a RowMention) -> Self {
        Self {
            user: RowOrStack {
                stack,
                row: Some(used.row),
            },
            mention: &used.mention,
            place: used.place,
            guess: None,
            is_recorded: used.action != Action::Create,
            has_result: used.is_read,
            is_input: false,
            applied_read: None,
        }
    }

    pub(crate) fn in_argument(stack: StackId, argument: &'a IdArgument) -> Self {
        Self {
            user: RowOrStack {
                stack,
                row: argument.row,
            },
            mention: &argument.mention,
            place: argument.place,
            guess: argument.guess,
            is_recorded: false,
            has_result: false,
            is_input: argument.is_input,
            applied_read: (argument.is_applied && argument.is_read)
                .then_some(&argument.block.address),
        }
    }

    pub(crate) fn in_user(user: &User<'a>) -> Option<Self> {
        match *user {
            User::Mention(row, used, _) => Some(Self::in_row(row.stack, used)),
            User::Argument(party, argument, _) => Some(Self::in_argument(party.stack, argument)),
            _ => None,
        }
    }
}

/// An object together with one of its names, which makes it a candidate for mentions of that name.
#[derive(Clone, Copy)]
pub struct NameOwner<'a> {
    /// The facts of the stack that owns the object. They may come from the base revision.
    pub(crate) facts: &'a StackFacts,
    pub row: Option<RowId>,
    pub name: ObjectName,
    /// The block that declares the name, or `None` if the name comes from the state.
    pub block: Option<&'a Arc<LinkedBlock>>,
}

impl<'a> NameOwner<'a> {
    pub fn declared(
        facts: &'a StackFacts,
        instance: &'a WrittenInstance,
        name: ObjectName,
    ) -> Self {
        Self {
            facts,
            row: instance.row,
            name,
            block: Some(&instance.block),
        }
    }

    pub fn recorded(facts: &'a StackFacts, row: RowId) -> impl Iterator<Item = Self> {
        facts.ids.names_of_row(row).map(move |name| Self {
            facts,
            row: Some(row),
            name,
            block: None,
        })
    }

    pub fn stack(&self) -> StackId {
        self.facts.id
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.facts.id == other.facts.id && self.block == other.block && self.row == other.row
    }
}

/// How well an object matches a mention. Fields are compared in order, and a better candidate
/// compares greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rank {
    can_warn: bool,
    fit: Fit,
    has_parent: bool,
    is_in_place: bool,
}

/// Resolves a mention to the objects in other stacks that it most likely refers to.
///
/// A mention of an ID is only matched against the predicted IDs of new objects here.
pub(crate) fn find_named_objects<'a>(
    claims: &'a ClaimIndex,
    used: &NameUse,
    configured: &'a ConfiguredUses,
) -> Vec<(NameOwner<'a>, Confidence)> {
    let named = list_objects_named(claims, used.mention.id, configured);
    choose_named_objects(claims, used, named, configured)
}

/// Like [`find_named_objects`], given the objects that [have the name](list_objects_named).
pub(crate) fn choose_named_objects<'a>(
    claims: &ClaimIndex,
    used: &NameUse,
    named: impl Iterator<Item = NameOwner<'a>>,
    configured: &ConfiguredUses,
) -> Vec<(NameOwner<'a>, Confidence)> {
    let mut best = None;
    let mut winners = Vec::new();
    let has_too_many_owners = has_too_many_owners(claims, used.mention.id);
    for owner in named.filter(|it| !has_too_many_owners || it.name.form != NameForm::Generated) {
        let Some((rank, confidence)) = rank_candidate(claims, used, &owner, configured) else {
            continue;
        };
        if Some(rank) > best {
            (best, winners) = (Some(rank), Vec::new());
        }
        if Some(rank) == best {
            winners.push((owner, confidence));
        }
    }
    if winners.iter().any(|(owner, _)| is_own(claims, used, owner)) {
        return Vec::new();
    }
    break_ties(used.user.stack, &mut winners);
    winners.retain(|(owner, confidence)| {
        // The organization index holds too little about another repository to judge a weak match
        // there.
        let is_far = owner.facts.id.is_elsewhere() || used.user.stack.is_elsewhere();
        claims.compares(owner.facts.id, used.user.stack)
            && !(is_far && confidence.is_possible())
            && !(has_too_many_owners && confidence.is_coincidental_match())
    });
    winners
}

/// An object that a consumer's name or ID could refer to.
pub struct PossibleOwner {
    pub stack: StackId,
    pub confidence: Confidence,
    /// Whether the object is known to be in the consumer's account and region, or its name is global.
    pub is_in_place: bool,
    /// The object's position among the extra candidates, if it is one of them.
    pub position: Option<usize>,
}

/// Lists every object that a consumer's name or ID could refer to, without breaking ties. `also` has
/// extra candidates that may be missing from the index. The list is empty if the consumer means an
/// object in its own stack.
pub fn list_possible_owners<'a>(
    claims: &'a ClaimIndex,
    user: &User,
    configured: &'a ConfiguredUses,
    also: impl Iterator<Item = NameOwner<'a>>,
) -> Vec<PossibleOwner> {
    let Some(used) = NameUse::in_user(user) else {
        return Vec::new();
    };
    let applied = configured.written_names_with(used.mention.id);
    let applied = applied.filter(|(stack, it, _)| it.is_applied && claims.has_stack(*stack));
    let applied =
        applied.map(|(stack, it, name)| NameOwner::declared(claims.facts(stack), it, name));
    let indexed = list_objects_named(claims, used.mention.id, configured).chain(applied);
    let all = indexed
        .map(|it| (None, it))
        .chain((0..).map(Some).zip(also));
    let ranked = Vec::from_iter(all.filter_map(|(position, owner)| {
        Some((
            rank_candidate(claims, &used, &owner, configured)?,
            position,
            owner,
        ))
    }));
    let best = ranked.iter().map(|((rank, _), ..)| *rank).max();
    let mut winners = ranked.iter().filter(|((rank, _), ..)| Some(*rank) == best);
    if winners.any(|(.., owner)| is_own(claims, &used, owner)) {
        return Vec::new();
    }
    let fitting = ranked
        .into_iter()
        .filter(|((rank, _), ..)| rank.fit > Fit::None || Some(*rank) == best);
    let to_owner = |((_, confidence), position, owner): (_, _, NameOwner)| PossibleOwner {
        stack: owner.stack(),
        confidence,
        is_in_place: compare_places(&used, &owner.name) == PlaceMatch::Same,
        position,
    };
    fitting.map(to_owner).collect()
}

/// Whether `user` could refer to `owner` by name if they turned out to share a scope (an account,
/// project or subscription), but isn't known to.
pub fn may_mean_in_same_scope(
    claims: &ClaimIndex,
    user: &User,
    mut owner: NameOwner,
    configured: &ConfiguredUses,
) -> bool {
    use Ambiguity::{OnlyText, OtherParent, UnknownScope, UnknownValues};
    owner.name.place.scope = None;
    NameUse::in_user(user).is_some_and(|used| {
        matches!(
            judge(claims, &used, &owner, configured),
            Some((
                _,
                Confidence::Possible(UnknownScope | UnknownValues | OtherParent | OnlyText)
            ))
        ) && can_mean(claims, &used, &owner)
    })
}

/// Whether `name` is supposedly a generated ID, but is shared by too many objects to identify one.
pub(crate) fn is_ambiguous_generated_id(claims: &ClaimIndex, name: &ObjectName) -> bool {
    name.form == NameForm::Generated && has_too_many_owners(claims, name.id)
}

pub(crate) fn has_too_many_owners(claims: &ClaimIndex, id: IdHash) -> bool {
    claims.keys[KeyKind::Name].with_hash(id.into()).len() > MAX_OBJECTS_PER_NAME
}

/// Returns the confidence that a mention refers to `owner`, or `None` if it doesn't.
///
/// Thousands of stacks can share a name, so this first tries to rule out `owner` by itself, then
/// against the mentioning stack's own objects, before comparing all candidates.
pub(crate) fn find_confidence_for(
    claims: &ClaimIndex,
    used: &NameUse,
    owner: NameOwner,
    configured: &ConfiguredUses,
) -> Option<Confidence> {
    let id = used.mention.id;
    let user = claims.facts(used.user.stack);
    let (rank, confidence) = rank_candidate(claims, used, &owner, configured)?;
    if is_own(claims, used, &owner)
        || confidence.is_coincidental_match() && has_too_many_owners(claims, id)
    {
        return None;
    }
    let recorded = claims.keys[KeyKind::Name]
        .of_stack(id.into(), false, user.id)
        .iter()
        .flat_map(|entry| NameOwner::recorded(user, entry.row));
    let declared = configured
        .names_in(user.id, id)
        .map(|(it, name)| NameOwner::declared(user, it, name));
    let own = recorded
        .chain(declared)
        .filter(|it| it.name.id == id && !is_ambiguous_generated_id(claims, &it.name));
    if own
        .filter_map(|it| rank_candidate(claims, used, &it, configured))
        .any(|(own, _)| own >= rank)
    {
        return None;
    }
    if has_common_name(claims, &owner, configured) {
        return find_confidence_among_many(claims, used, &owner, configured);
    }
    let mut meant = find_named_objects(claims, used, configured).into_iter();
    Some(meant.find(|(other, _)| other.is_same(&owner))?.1)
}

/// Ranks an object as a candidate for a mention. Returns `None` if the mention can't refer to this
/// object, even if no other object has the name.
fn rank_candidate(
    claims: &ClaimIndex,
    used: &NameUse,
    owner: &NameOwner,
    configured: &ConfiguredUses,
) -> Option<(Rank, Confidence)> {
    // Run this check first, because it rejects most candidates without an index lookup.
    let (rank, confidence) = judge(claims, used, owner, configured)?;
    // A resource that mentions one of its own generated IDs isn't referring to another object of
    // its type. For example, a VM's public IP may refer to an address reservation, but not to
    // another VM.
    let own_names = used
        .user
        .row
        .into_iter()
        .flat_map(|row| claims.facts(used.user.stack).ids.names_of_row(row));
    let mut generated = own_names.filter(|name| name.form == NameForm::Generated);
    let own_type = generated
        .find(|name| name.id == used.mention.id)
        .map(|name| name.words);
    let is_own = is_own(claims, used, owner);
    // A mention in the state can't refer to an object that the same stack has yet to create.
    if is_own && used.is_recorded && owner.block.is_some()
        || Some(owner.name.words) == own_type
        || !is_own && !can_mean(claims, used, owner)
    {
        return None;
    }
    // A stack's own object is treated as being in the right place, even if the account is unknown.
    let rank = Rank {
        can_warn: rank.can_warn || is_own && rank.fit > Fit::None && rank.has_parent,
        is_in_place: rank.is_in_place || is_own,
        ..rank
    };
    Some((rank, confidence))
}

/// Lists the objects in all states and configurations that have a name or predicted ID.
pub fn list_objects_named<'a>(
    claims: &'a ClaimIndex,
    id: IdHash,
    configured: &'a ConfiguredUses,
) -> impl Iterator<Item = NameOwner<'a>> {
    let recorded = claims.keys[KeyKind::Name]
        .with_hash(id.into())
        .iter()
        .flat_map(|it| NameOwner::recorded(claims.facts(it.stack), it.row));
    let declared = configured
        .names_with(id)
        .filter(|(stack, ..)| claims.has_stack(*stack));
    let declared =
        declared.map(|(stack, it, name)| NameOwner::declared(claims.facts(stack), it, name));
    recorded
        .filter(move |owner| owner.name.id == id)
        .chain(declared)
}

fn is_own(claims: &ClaimIndex, used: &NameUse, owner: &NameOwner) -> bool {
    owner.facts.id == used.user.stack
        || claims
            .facts(used.user.stack)
            .state
            .is_same(&owner.facts.state)
}

/// Whether the mention could refer to `owner` at all. A link is ruled out by different servers,
/// different realms, or a data source that has found some other object.
fn can_mean(claims: &ClaimIndex, used: &NameUse, owner: &NameOwner) -> bool {
    let user = claims.facts(used.user.stack);
    let rows = used.user.row.zip(owner.row);
    let is_excluded = |(own, other)| {
        user.is_apart(own, owner.facts, other)
            || used.has_result
                && has_found_other_object(user.uses_of_row(own), owner.facts.uses_of_row(other))
    };
    let reads_other_stack = |address: &str| {
        let others = claims
            .dependencies_of(user.id)
            .iter()
            .filter(|it| it.owner.stack != owner.stack());
        let mut reads = others
            .filter_map(|it| it.reader.row)
            .flat_map(|row| user.uses_of_row(row));
        reads.any(|it| it.address.to_string() == address)
    };
    !rows.is_some_and(is_excluded)
        && !used.applied_read.is_some_and(reads_other_stack)
        && owner.facts.may_be_in_realm_of(owner.row, user)
}

/// Compares an object's type, place and parent with a mention. Returns `None` if the mention
/// doesn't refer to this object.
fn judge(
    claims: &ClaimIndex,
    used: &NameUse,
    owner: &NameOwner,
    configured: &ConfiguredUses,
) -> Option<(Rank, Confidence)> {
    let name = &owner.name;
    let fit = find_fit(used, name);
    let place = compare_places(used, name);
    // Looking up the parent is slow, so first reject candidates that fail even with a matching
    // parent.
    find_confidence(used, name, place, fit, true)?;
    let has_parent = match name.parent {
        None => true,
        Some(parent) if used.place.parent.is_none() => {
            is_own(claims, used, owner) || knows_parent(claims, used.user.stack, parent, configured)
        }
        Some(parent) if is_same_parent(claims, used.place.parent, parent, configured) => true,
        Some(_) => return None,
    };
    let confidence = find_confidence(used, name, place, fit, has_parent)?;
    let rank = Rank {
        can_warn: !confidence.is_possible(),
        // An object in a module that couldn't be read may be of the right type.
        fit: if name.words.is_known() {
            fit
        } else {
            Fit::LastWord
        },
        has_parent,
        is_in_place: place == PlaceMatch::Same,
    };
    Some((rank, confidence))
}

fn find_fit(used: &NameUse, name: &ObjectName) -> Fit {
    let target_types = used.mention.target_types;
    target_types.map_or(Fit::Type, |it| it.fit(name.words))
}

/// Compares the places of a mention and a name. A global name is the same in every place.
fn compare_places(used: &NameUse, name: &ObjectName) -> PlaceMatch {
    if name.is_global
        && (used.place.provider == name.place.provider || find_fit(used, name) == Fit::Type)
    {
        return PlaceMatch::Same;
    }
    used.place.compare(name.place)
}

/// Whether the parent that a data source looks in (`asked`) is the object's `parent`. One block may
/// identify the parent by name and the other by generated ID.
fn is_same_parent(
    claims: &ClaimIndex,
    asked: WordHash,
    parent: IdHash,
    configured: &ConfiguredUses,
) -> bool {
    asked == parent.into()
        || list_objects_named(claims, parent, configured).any(|owner| {
            let mut names = owner
                .row
                .into_iter()
                .flat_map(|row| owner.facts.ids.names_of_row(row));
            names.any(|name| asked == name.id.into())
        })
}

/// Whether stack `user` has some connection to the parent called `name`: it mentions or owns the
/// parent's name or ID, reads the parent, or reads the outputs of the parent's stack.
fn knows_parent(
    claims: &ClaimIndex,
    user: StackId,
    name: IdHash,
    configured: &ConfiguredUses,
) -> bool {
    let is_known = |parent: NameOwner| {
        let is_read = |it: &StackDependency| {
            it.owner.stack == parent.facts.id
                && (it.owner.row.is_none() || it.owner.row == parent.row)
        };
        let mut ids = parent
            .row
            .into_iter()
            .flat_map(|row| parent.facts.ids.owned.ids_of_row(row));
        claims.dependencies_of(user).iter().any(is_read)
            || ids.any(|id| has_name(claims, user, id, configured))
    };
    has_name(claims, user, name, configured)
        || list_objects_named(claims, name, configured).any(is_known)
}

/// Whether a stack mentions a name or owns an object with that name.
fn has_name(claims: &ClaimIndex, stack: StackId, id: IdHash, configured: &ConfiguredUses) -> bool {
    claims.keys[KeyKind::Mention].has(id.into(), true, stack)
        || claims.keys[KeyKind::Name].has(id.into(), false, stack)
        || configured.has_name(stack, id)
}

/// Whether a data source has found a different object of the owner's type, such as a public DNS
/// zone with the same name as a private one.
fn has_found_other_object(found: &[ObjectUse], owned: &[ObjectUse]) -> bool {
    let pairs = found
        .iter()
        .flat_map(|it| owned.iter().map(move |own| (it.key(), own.key())));
    let mut alike = pairs
        .filter(|(a, b)| a.resource_type == b.resource_type)
        .peekable();
    alike.peek().is_some() && alike.all(|(a, b)| a.id != b.id)
}

/// Rates the evidence that a mention refers to the object called `name`. Returns `None` if the
/// evidence is too weak for a link.
fn find_confidence(
    used: &NameUse,
    name: &ObjectName,
    place: PlaceMatch,
    fit: Fit,
    has_parent: bool,
) -> Option<Confidence> {
    let possible = |reason| Some(Confidence::Possible(reason));
    let guesses = match name.form {
        NameForm::Guessed { guess, .. } => [used.guess, Some(guess)],
        _ => [used.guess, None],
    };
    let Some(target_types) = used.mention.target_types else {
        return match (guesses, place) {
            ([None, None], _) => Some(Confidence::Proven),
            // The guess replaced the account in the ID with a hole, so the ID also matches
            // in unrelated accounts.
            ([_, Some(_)], PlaceMatch::Apart) if name.place.scope.is_some() => None,
            _ => possible(Ambiguity::UnknownValues),
        };
    };
    if name.form == NameForm::Generated {
        // Objects can be shared between the accounts of a cloud, but separate servers assign their
        // IDs independently.
        if place == PlaceMatch::Apart && !name.place.is_in_cloud() {
            return None;
        }
        let is_meant = used.place.provider == name.place.provider || fit > Fit::None;
        return if is_meant {
            Some(Confidence::Named)
        } else {
            possible(Ambiguity::OnlyText)
        };
    }
    // A hostname is the same from every account. Among private zones, the one in the same place
    // ranks first.
    if name.form == NameForm::Host && fit != Fit::Excluded {
        return match used.guess {
            None => Some(Confidence::Named),
            Some(_) => possible(Ambiguity::UnknownValues),
        };
    }
    if fit == Fit::Excluded || place == PlaceMatch::Apart {
        return None;
    }
    // Reject the match if neither the type, the parent nor the account supports it.
    let has_type = fit == Fit::Type && !used.is_input;
    if !has_type && (!has_parent || name.has_unknown_parent) && place != PlaceMatch::Same {
        return None;
    }
    let is_common = name.form == NameForm::Common;
    if fit == Fit::None {
        let says_enough = match name.form {
            _ if !name.words.is_known() => target_types.is_complete(),
            // Unlike a user-chosen key, a provider-defined argument only refers to the types that
            // its name suggests.
            _ if !target_types.has_user_key() => false,
            NameForm::Common => false,
            NameForm::Word => place == PlaceMatch::Same,
            _ => true,
        };
        return if says_enough {
            possible(Ambiguity::OnlyText)
        } else {
            None
        };
    }
    // A common name such as `main` needs more evidence: a matching parent, or an attribute known to
    // accept only this type.
    if is_common && (!has_parent || name.parent.is_none() && !target_types.is_complete()) {
        return None;
    }
    if !has_parent {
        return possible(Ambiguity::OtherParent);
    }
    match (guesses, place) {
        // Both names were evaluated by guessing only their stack's Terraform workspace. Since they
        // came out equal and the type fits, they presumably name the same object, even if the
        // account is unknown.
        ([Some(Guess::Workspace), Some(Guess::Workspace)], _) if fit == Fit::Type => {
            Some(Confidence::Named)
        }
        ([Some(Guess::OneTag), _], _) => possible(Ambiguity::SeveralObjects),
        ([Some(_), _] | [_, Some(_)], _) => possible(Ambiguity::UnknownValues),
        (_, PlaceMatch::Same) => Some(Confidence::Named),
        _ => possible(Ambiguity::UnknownScope),
    }
}

/// Resolves a tie between equally ranked candidates. Tied name matches are downgraded to possible
/// links, and possible links are only kept for the stacks nearest to `user`.
///
/// One new object and one existing object don't form a tie, because the new one may be replacing
/// the old one.
fn break_ties(user: StackId, winners: &mut Vec<(NameOwner, Confidence)>) {
    let total = winners.len();
    let new_count = winners.iter().filter(|it| it.0.block.is_some()).count();
    let is_tie = |owner: &NameOwner| match owner.block {
        Some(_) => new_count > 1,
        None => total - new_count > 1,
    };
    if !winners.iter().any(|(owner, _)| is_tie(owner)) {
        return;
    }
    let stacks = || winners.iter().map(|(it, _)| it.stack());
    let Some(nearest) = find_owners(user, stacks().map(|it| (it, Access::SameCredentials))) else {
        return;
    };
    // Nearness is only decisive between directories at the same depth, such as environments.
    let depths = BTreeSet::from_iter(stacks().map(|it| it.name().matches('/').count()));
    let is_decided = depths.len() == 1 && nearest.stacks.len() == 1;
    winners.retain_mut(|(owner, confidence)| {
        // Each of these new blocks is only a guess, and at most one can be right.
        if !is_decided && confidence.is_possible() && owner.block.is_some() {
            return false;
        }
        // Only names are downgraded. Stacks that create the same ID are duplicates, and the mention
        // refers to all of them.
        if is_tie(owner)
            && *confidence == Confidence::Named
            && owner.name.form != NameForm::Generated
        {
            *confidence = Confidence::Possible(Ambiguity::SeveralObjects);
        }
        !confidence.is_possible() || nearest.contains(owner.facts.id)
    });
}
