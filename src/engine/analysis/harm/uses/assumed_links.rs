//! Applies the rule in [`sole_owner`](crate::sole_owner) to a consumer whose name or ID only
//! possibly refers to a changed object.
//!
//! For example, two stacks may both spell a name `"jobs-${var.env}"` while the variable is unknown.
//! The candidates are then the stacks that declare the same name and log in like the consumer.

use gantrycd_claims::{Ambiguity, ClaimIndex, Confidence, NameOwner, User, list_possible_owners};
use gantrycd_identity::{Mention, ProviderRules};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::uses::ObjectName;
use gantrycd_plan::{LazyStack, PlaceMatch, PlaceScope};

use super::configured_ids::configured_uses;
use crate::scopes::{is_compared, may_share_scope};
use crate::snapshot::Snapshot;
use crate::sole_owner::{
    find_sole_owner, has_nearer_candidate, may_declare_name, may_have_own_copy,
};

/// An object that the change under review removes or renames.
pub(crate) struct ChangedObject<'a> {
    pub stack: StackId,
    pub resource_type: &'a str,
    pub names: &'a [NameOwner<'a>],
    /// The object's name in the base revision's configuration, if it is fully known.
    pub name: Option<String>,
}

/// Upgrades a possible link to an assumed one if only `object` can be meant. Returns `false` if the
/// consumer evidently means another stack's object instead, and should be dropped.
pub(crate) fn settle_link(
    snapshot: &Snapshot,
    claims: &ClaimIndex,
    object: &ChangedObject,
    user: &mut User,
) -> bool {
    let (consumer, mention, reason) = match *user {
        User::Mention(row, used, Confidence::Possible(reason)) => {
            (row.stack, &used.mention, reason)
        }
        User::Argument(party, argument, Confidence::Possible(reason)) => {
            (party.stack, &argument.mention, reason)
        }
        _ => return true,
    };
    let stacks = &snapshot.stacks;
    let matched = object.names.iter().find(|it| it.name.id == mention.id);
    let (Some(consumer), Some(matched)) = (stacks.get_lazy(consumer), matched) else {
        return true;
    };
    let owners = list_possible_owners(claims, user, configured_uses(snapshot), *matched);
    if has_nearer_candidate(
        consumer.id,
        object.stack,
        owners.iter().map(|(it, _)| it.stack()),
    ) {
        return false;
    }
    let mut candidates = Vec::new();
    for (candidate, place) in owners {
        let stack = stacks.get_lazy(candidate.stack());
        if place == PlaceMatch::Same
            || stack.is_none_or(|it| may_share_scope(consumer, it, object.resource_type))
        {
            candidates.push(candidate.stack());
        }
    }
    // The consumer is only known to want the object's name if it wasn't guessed.
    let name = object
        .name
        .as_deref()
        .filter(|_| reason != Ambiguity::UnknownValues);
    let may_declare =
        |stack: &LazyStack| may_declare_name(stack, &snapshot.registry, object.resource_type, name);
    let provider = ProviderRules::for_type(object.resource_type).scope_name();
    if can_identify(mention, &matched.name, reason)
        && is_compared(consumer, provider)
        && is_compared(stacks.lazy(object.stack), provider)
        && find_sole_owner(consumer.id, &candidates) == Some(object.stack)
        && !may_have_own_copy(stacks, consumer.id, object.stack, may_declare)
    {
        user.set_confidence(Confidence::Assumed(reason));
    }
    true
}

/// Whether a match between `mention` and `name` is specific enough to be assumed.
fn can_identify(mention: &Mention, name: &ObjectName, reason: Ambiguity) -> bool {
    // A string that merely equals a name isn't known to refer to anything.
    let is_reference = !matches!(reason, Ambiguity::OnlyText | Ambiguity::SeveralObjects);
    // If the object's account is known, an ID that didn't match exactly belongs to another one.
    let is_in_other_account =
        mention.is_id() && matches!(name.place.scope, Some(PlaceScope::Id(_)));
    is_reference && name.form.is_distinctive() && !is_in_other_account
}
