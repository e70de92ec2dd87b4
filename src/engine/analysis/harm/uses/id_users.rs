//! Decides whether the consumers (*users*) of a removed object will still use its ID after their
//! own next apply. A consumer that is *staying* breaks, whereas one that is *leaving* just has to
//! be applied first.
//!
//! ```hcl
//! # Stack `network` deletes sg-0a1b2c3d4e5f60718, which appears in both consumers' state.
//!
//! # Stack `shop` is staying: it keeps using the ID, so it breaks.
//! resource "aws_lb" "web" { security_groups = ["sg-0a1b2c3d4e5f60718"] }
//!
//! # Stack `billing` is leaving: it switches to another ID, so it must be applied first.
//! resource "aws_lb" "api" { security_groups = ["sg-0f9e8d7c6b5a40312"] }
//! ```
//!
//! If the argument's value is unknown, the consumer is treated as staying, but marked as uncertain.

use std::collections::BTreeMap;

use arcstr::ArcStr;
use gantrycd_claims::{
    AffectedConsumer, Confidence, HarmUncertainty, RowOrStack, RowRef, User, WeakUse, object_of,
    rows_losing, users_of,
};
use gantrycd_identity::{MentionKind, ResourceType, is_echo};
use gantrycd_plan::uses::{
    FutureUse, IdArgument, Question, RowMention, UseEdit, find_use_edit, future_use, selects_entry,
};
use gantrycd_plan::{Action, Uncertainty};

use super::configured_ids::configured_uses;
use crate::harm::origins::is_removed_in_base;
use crate::snapshot::Snapshot;

/// Sorts the consumers of one object's IDs into those that keep using it and those that stop.
pub(crate) struct IdUsers<'a> {
    snapshot: &'a Snapshot,
    /// The resource instance that manages the object, or `None` if its stack was deleted.
    owner: Option<RowRef>,
    resource_type: &'a str,
    /// The object's full ID, such as its ARN. Empty if it has none.
    full_id: &'a str,
    /// The consumers that keep using the object, keyed by resource (or stack) and attribute.
    staying: BTreeMap<(RowOrStack, Option<ArcStr>), AffectedConsumer>,
    /// The consumers that stop using the object with their own next apply.
    pub(super) leaving: Vec<AffectedConsumer>,
}

impl<'a> IdUsers<'a> {
    pub(crate) fn new(
        snapshot: &'a Snapshot,
        owner: Option<RowRef>,
        resource_type: &'a str,
        full_id: &'a str,
    ) -> Self {
        Self {
            snapshot,
            owner,
            resource_type,
            full_id,
            staying: BTreeMap::new(),
            leaving: Vec::new(),
        }
    }

    /// Adds a resource instance whose state or saved plan contains the ID, as either staying or
    /// leaving. It is skipped if it doesn't actually depend on the object.
    pub(crate) fn add_mention(&mut self, row: RowRef, used: &RowMention, confidence: Confidence) {
        let snapshot = self.snapshot;
        let mut user = AffectedConsumer {
            part: Some(used.mention.attribute.clone()),
            confidence,
            ..AffectedConsumer::new(row, used.action == Action::Create)
        };
        let is_gone = (snapshot.stacks.get_lazy(row.stack))
            .is_some_and(|stack| stack.orphaned_copy().is_some());
        let is_permission = used.mention.kind == MentionKind::Permission;
        let mut future = find_future_use(snapshot, row, used, &mut user);
        if let FutureUse::DependsOnObject(content) = &future {
            future = content.decide(self.resource_type, self.full_id);
        }
        let mut edit = None;
        if let FutureUse::MayStay(Uncertainty::UnknownArgument(_)) = future {
            edit = find_edit(snapshot, row, used);
        }
        if edit == Some(UseEdit::Ends) {
            future = FutureUse::Ends;
        }
        // If one change removes both an object and its name in another stack, that confirms that
        // the name referred to the object.
        let is_meant = !confidence.is_possible()
            || snapshot.revision.as_ref().is_some_and(|it| {
                it.edits(row.stack) && self.owner.is_some_and(|owner| it.edits(owner.stack))
            });
        user.uncertainty = match future {
            FutureUse::Echo => return,
            FutureUse::MayStay(_) if self.is_attached_by_owner(row, used) => return,
            FutureUse::Found(question) if self.finds_other_object(used, &question) => return,
            // These impose no apply order: a permission stays valid without its object, an edited
            // data source reads a different one, and an unconfirmed name may be unrelated.
            FutureUse::Ends if is_permission || used.is_read || !is_meant => return,
            FutureUse::Ends => return self.leaving.push(user),
            _ if confidence.is_possible() => to_uncertainty(confidence),
            FutureUse::Found(_) if self.is_unselected_entry(row, used) => {
                Some(HarmUncertainty::Weak(WeakUse::InList))
            }
            _ if is_gone => Some(HarmUncertainty::Weak(WeakUse::NoDirectory)),
            // The grant may have been removed along with the object. Only the change that removes
            // the object can show that it wasn't.
            FutureUse::MayStay(Uncertainty::UnknownArgument(_))
                if is_permission && (edit.is_some() || !self.is_removed_by_change()) =>
            {
                Some(HarmUncertainty::Weak(WeakUse::Permission))
            }
            _ if is_permission => Some(rate_permission(self.resource_type)),
            FutureUse::Ignored => Some(HarmUncertainty::Weak(WeakUse::IgnoredChanges)),
            FutureUse::MayStay(_) if edit.is_some() => Some(HarmUncertainty::Weak(WeakUse::Edited)),
            FutureUse::MayStay(uncertainty) => Some(HarmUncertainty::Use(uncertainty)),
            FutureUse::Stays | FutureUse::Found(_) | FutureUse::DependsOnObject(_) => None,
        };
        self.add_staying(user);
    }

    fn is_removed_by_change(&self) -> bool {
        let is_old = |owner| is_removed_in_base(self.snapshot, owner);
        self.snapshot.revision.is_some() && !self.owner.is_some_and(is_old)
    }

    /// Whether the attribute merely reflects an attachment resource in the owner's stack that links
    /// the two objects. This only applies if the consumer's block couldn't be read.
    fn is_attached_by_owner(&self, row: RowRef, used: &RowMention) -> bool {
        let (claims, Some(owner)) = (&self.snapshot.claims, self.owner) else {
            return false;
        };
        if row.stack.is_elsewhere()
            || !is_echo(
                &self.snapshot.address(row).resource_type,
                &used.mention.attribute,
            )
        {
            return false;
        }
        let users = users_of(
            claims,
            &object_of(claims, row),
            configured_uses(self.snapshot),
        );
        self.snapshot.row(row).has_unread_block()
            && users.iter().any(|user| {
                let User::Mention(attachment, ..) = user else {
                    return false;
                };
                let record = self.snapshot.stack(*attachment).record(attachment.row);
                let mut mentions = record
                    .into_iter()
                    .flat_map(|it| &it.row.attributes.mentions);
                attachment.stack == owner.stack && mentions.any(|it| it.id == used.mention.id)
            })
    }

    fn finds_other_object(&self, used: &RowMention, question: &Question) -> bool {
        !is_list(used)
            && self
                .owner
                .is_some_and(|it| question.finds_other_object(self.snapshot.stack(it), it.row))
    }

    /// Whether the ID is in a list that still has other entries, and nothing shows that the
    /// consumer needs this particular one.
    fn is_unselected_entry(&self, row: RowRef, used: &RowMention) -> bool {
        if !is_list(used) {
            return false;
        }
        let claims = &self.snapshot.claims;
        let mut entries = claims.facts(row.stack).ids.mentions_of_row(row.row).iter();
        entries.any(|it| {
            it.mention.attribute == used.mention.attribute
                && rows_losing(claims, it.mention.id).next().is_none()
        }) && !selects_entry(self.snapshot.stack(row), row.row, self.full_id)
    }

    /// Adds a block whose configuration contains the ID, as a staying consumer.
    pub(crate) fn add_argument(
        &mut self,
        party: RowOrStack,
        argument: &IdArgument,
        confidence: Confidence,
    ) {
        // `find_unknown_uses` reports this argument as not checked instead.
        if argument.gap.is_some() {
            return;
        }
        let location = argument.location.clone();
        self.add_staying(AffectedConsumer {
            part: Some(argument.part()),
            confidence,
            is_read: argument.is_read,
            uncertainty: match argument.mention.kind {
                _ if confidence.is_possible() => to_uncertainty(confidence),
                MentionKind::Permission => Some(rate_permission(self.resource_type)),
                MentionKind::Use | MentionKind::Binding => {
                    argument.uncertainty.clone().map(HarmUncertainty::Use)
                }
            },
            location: location.map(|location| self.snapshot.written_location(location)),
            ..AffectedConsumer::new(party, argument.is_new)
        });
    }

    /// Adds a consumer that keeps using the ID. If the same attribute is added twice, the more
    /// severe entry wins.
    pub(crate) fn add_staying(&mut self, user: AffectedConsumer) {
        let key = (user.party, user.part.clone());
        let known = self.staying.get(&key);
        let rank =
            |it: &AffectedConsumer| (!it.is_harmed(), it.uncertainty.is_some(), it.confidence);
        if known.is_none_or(|known| rank(&user) < rank(known)) {
            self.staying.insert(key, user);
        }
    }

    /// Returns the consumers that keep using the ID and those that stop, each as a sorted list.
    pub(crate) fn finish(mut self) -> Users {
        self.leaving
            .sort_by_key(|user| (user.party, user.part.clone()));
        self.leaving.dedup();
        Users {
            staying: self.staying.into_values().collect(),
            leaving: self.leaving,
        }
    }
}

/// The consumers of an ID, split by what their own next apply does.
pub(crate) struct Users {
    /// The consumers that keep using the ID.
    pub staying: Vec<AffectedConsumer>,
    /// The consumers that stop using it, and therefore have to be applied before its owner.
    pub leaving: Vec<AffectedConsumer>,
}

/// Rates a consumer that only has permission to access a removed object. The policy stays valid,
/// but access to data is rarely granted without being used.
pub(super) fn rate_permission(resource_type: &str) -> HarmUncertainty {
    if ResourceType::find(resource_type).holds_data {
        HarmUncertainty::AssumedAccess
    } else {
        HarmUncertainty::Weak(WeakUse::Permission)
    }
}

fn to_uncertainty(confidence: Confidence) -> Option<HarmUncertainty> {
    match confidence {
        Confidence::Possible(reason) => Some(HarmUncertainty::Weak(WeakUse::Possible(reason))),
        Confidence::Proven | Confidence::Named | Confidence::Assumed(_) => None,
    }
}

/// Whether a mention is an entry in a data source's list of results, judging by a plural attribute
/// name such as `arns`.
fn is_list(used: &RowMention) -> bool {
    used.mention.attribute.ends_with('s')
}

/// Determines how the change under review edits the argument that mentions the ID, if at all.
fn find_edit(snapshot: &Snapshot, row: RowRef, used: &RowMention) -> Option<UseEdit> {
    let old = snapshot.revision.as_ref()?.edited.get(&row.stack)?;
    let new = snapshot.stacks.lazy(row.stack);
    if !old.has_same_state(new) {
        return None;
    }
    find_use_edit(old.force(), new.force(), used)
}

/// Predicts whether a resource instance will still use an ID after its own next apply, and stores
/// the argument's location in `user`.
fn find_future_use(
    snapshot: &Snapshot,
    row: RowRef,
    used: &RowMention,
    user: &mut AffectedConsumer,
) -> FutureUse {
    let Some(stack) = snapshot.stacks.try_plan(row.stack) else {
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
        (_, None) => FutureUse::MayStay(Uncertainty::NoConfiguration),
    }
}
