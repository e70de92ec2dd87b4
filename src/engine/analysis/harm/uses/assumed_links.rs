//! Decides what it means for a consumer that a change removes a name which it may refer to.
//!
//! ```hcl
//! # queues: the change deletes this block.
//! resource "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
//!
//! # app
//! data "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
//! ```
//!
//! Neither `var.env` nor the account is known, but the queue that `app` reads has to come from
//! somewhere. If every stack that [`find_owners`] chooses loses it, the link is *assumed*, and the
//! finding is a warning that says so. Otherwise the link stays *possible*, which is only a note.

use gantrycd_claims::{
    Access, Ambiguity, ClaimIndex, Confidence, NameOwner, Owners, RowRef, User, find_owners,
    list_possible_owners, rows_losing,
};
use gantrycd_identity::{Address, Mention, ProviderRules};
use gantrycd_language::eval::PartialText;
use gantrycd_plan::{LazyStack, PlaceScope};

use super::configured_ids::configured_uses;
use crate::hidden_copies::{has_hidden_copy, may_declare_name};
use crate::scopes::{is_compared, may_share_scope};
use crate::snapshot::Snapshot;

/// A name that the change removes, with the base version of the stack that had it.
type EndedName<'a> = (&'a LazyStack, NameOwner<'a>);

/// A use of an ended name, resolved to the stacks that it most likely refers to.
pub(crate) struct UncertainLink<'a> {
    snapshot: &'a Snapshot,
    consumer: &'a LazyStack,
    mention: &'a Mention,
    resource_type: &'a str,
    pub owners: Owners,
    /// The positions of the ended names that belong to the `owners`, each with the evidence that
    /// the consumer refers to it.
    pub meant: Vec<(usize, Confidence)>,
}

impl<'a> UncertainLink<'a> {
    /// Resolves `user` against the `ended` names and everything else that is called the same.
    pub(crate) fn find(
        snapshot: &'a Snapshot,
        claims: &ClaimIndex,
        user: &User<'a>,
        resource_type: &'a str,
        ended: &[EndedName],
    ) -> Option<Self> {
        let (consumer, mention) = user.mention()?;
        let consumer = snapshot.stacks.get_lazy(consumer)?;
        let names = ended.iter().map(|(_, name)| *name);
        let possible = list_possible_owners(claims, user, configured_uses(snapshot), names);
        let candidates = possible.iter().map(|it| {
            let current = || snapshot.stacks.get_lazy(it.stack).map(|it| &**it);
            let access = match it.position.map(|at| ended[at].0).or_else(current) {
                _ if it.is_in_place => Access::SameScope,
                Some(other) if !may_share_scope(consumer, other, resource_type) => {
                    Access::OtherCredentials
                }
                _ => Access::SameCredentials,
            };
            (it.stack, access)
        });
        let owners = find_owners(consumer.id, candidates)?;
        let meant = possible.iter().filter(|it| owners.contains(it.stack));
        Some(Self {
            meant: meant
                .filter_map(|it| Some((it.position?, it.confidence)))
                .collect(),
            snapshot,
            consumer,
            mention,
            resource_type,
            owners,
        })
    }

    /// Whether the consumer can be assumed to get an object with this name from one of the owners,
    /// and from nowhere else. `resource` is the object's address, if that is known.
    pub(crate) fn can_assume(
        &self,
        (old, owner): EndedName,
        resource: Option<&Address>,
        reason: Ambiguity,
    ) -> bool {
        // A string that merely equals a name isn't known to refer to anything.
        let is_reference = !matches!(reason, Ambiguity::OnlyText | Ambiguity::SeveralObjects);
        // If the object's account is known, an ID that didn't match exactly belongs to another one.
        let is_in_other_account =
            self.mention.is_id() && matches!(owner.name.place.scope, Some(PlaceScope::Id(_)));
        let provider = ProviderRules::for_type(self.resource_type).scope_name();
        let has_copy = || {
            let name =
                resource.map_or_else(PartialText::unknown, |it| old.force().find_object_name(it));
            let may_declare = |it: &LazyStack| {
                // An ID with a guessed account can't be compared with another stack's state.
                may_declare_name(it, self.resource_type, &name, !self.mention.is_id())
            };
            has_hidden_copy(
                &self.snapshot.stacks,
                self.consumer,
                &self.owners,
                provider,
                may_declare,
            )
        };
        is_reference
            && owner.name.form.is_distinctive()
            && !is_in_other_account
            && self.owners.access > Access::OtherCredentials
            && is_compared(self.consumer, provider)
            && is_compared(old, provider)
            && !has_copy()
    }
}

/// Upgrades a possible link to the object that `owner` removes to an assumed one, if the consumer
/// loses whichever object it means. Returns `None` if it evidently means another stack's object.
/// `names` are the object's names, and `old` is the base version of its stack.
pub(crate) fn settle_link<'a>(
    (snapshot, claims): (&'a Snapshot, &ClaimIndex),
    (old, owner, names): (&LazyStack, RowRef, &[NameOwner]),
    user: User<'a>,
) -> Option<User<'a>> {
    let address = snapshot.address(owner);
    if let Some(Confidence::Possible(reason)) = user.confidence()
        && let Some((_, mention)) = user.mention()
        && let Some(&name) = names.iter().find(|it| it.name.id == mention.id)
        && let Some(link) = UncertainLink::find(
            snapshot,
            claims,
            &user,
            &address.resource_type,
            &[(old, name)],
        )
    {
        let loses = |stack| {
            stack == owner.stack || rows_losing(claims, mention.id).any(|it| it.stack == stack)
        };
        let is_meant = link.owners.contains(owner.stack);
        let is_assumed = is_meant
            && link.owners.stacks.iter().copied().all(loses)
            && link.can_assume((old, name), Some(address), reason);
        return is_meant.then(|| user.with_confidence(Confidence::uncertain(reason, is_assumed)));
    }
    Some(user)
}
