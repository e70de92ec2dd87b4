//! Shared helpers for finding the consumers that an edit breaks when the edited stack's plan
//! doesn't reveal it, for example because its state is missing or the edit has already been
//! applied.
//!
//! [`StackEdit`] compares the stack's base and current versions directly. The `former_objects` and
//! `applied_edits` modules extend it with one method per kind of consumer.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_claims::{
    AffectedConsumer, Confidence, HarmUncertainty, NameOwner, RowRef, User, WeakUse,
    has_object_with_former_name, users_of_name,
};
use gantrycd_identity::{Address, MentionKind};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::LazyStack;
use gantrycd_plan::uses::{DeclaredName, IdArgument};

use super::OlderSnapshot;
use crate::harm::uses::{ChangedObject, configured_uses, rate_permission, settle_link};
use crate::revision::former_objects::FormerAddress;
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;

/// Affected consumers, keyed by the address of the object or output that they depend on.
pub(crate) type ConsumersByAddress = BTreeMap<FormerAddress, Vec<AffectedConsumer>>;

/// An edited stack in the base revision (`old`) and in the current workspace (`new`), with the
/// snapshot that contains each.
pub(crate) struct StackEdit<'a> {
    pub(crate) older: &'a OlderSnapshot,
    pub(crate) current: &'a Snapshot,
    pub(crate) old: &'a LazyStack,
    pub(crate) new: &'a LazyStack,
}

impl<'a> StackEdit<'a> {
    /// Lists the names and IDs that the stack declared in the base revision but that no longer
    /// appear in any state or configuration, grouped by the address of the declaring block.
    pub(crate) fn list_ended_names(&self) -> BTreeMap<&'a ArcStr, Vec<&'a DeclaredName>> {
        let mut ended = BTreeMap::<_, Vec<_>>::new();
        let kept: BTreeSet<_> = self
            .new
            .argument_ids()
            .declared
            .iter()
            .map(|it| it.name.id)
            .collect();
        for name in self.old.argument_ids().declared.iter() {
            if !kept.contains(&name.name.id)
                && !has_object_with_former_name(
                    &self.current.claims,
                    self.new.id,
                    &name.name,
                    configured_uses(self.current),
                    |other| {
                        Address::parse(&name.block.address).is_none_or(|it| {
                            may_share_scope(
                                self.new,
                                self.current.stacks.lazy(other),
                                &it.resource_type,
                            )
                        })
                    },
                )
            {
                ended.entry(&name.block.address).or_default().push(name);
            }
        }
        ended
    }

    fn to_owners(&self, names: &[&'a DeclaredName]) -> Vec<NameOwner<'a>> {
        let facts = self.older.snapshot.claims.facts(self.old.id);
        let owners = names.iter().map(|name| NameOwner::declared(facts, name));
        owners.collect()
    }

    pub(crate) fn list_users(&self, names: &[&'a DeclaredName]) -> Vec<User<'a>> {
        let configured = configured_uses(self.current);
        let owners = self.to_owners(names).into_iter();
        owners
            .flat_map(|it| users_of_name(&self.current.claims, it, configured))
            .collect()
    }

    /// Applies [`settle_link`] to a consumer of an object that had these `names` in the base
    /// revision.
    pub(crate) fn settle_link(
        &self,
        resource_type: &str,
        names: &[&'a DeclaredName],
        user: &mut User,
    ) -> bool {
        let object = ChangedObject {
            stack: self.new.id,
            resource_type,
            names: &self.to_owners(names),
            name: Address::parse(&names[0].block.address)
                .and_then(|it| self.old.force().find_object_name(&it)),
        };
        settle_link(self.current, &self.current.claims, &object, user)
    }

    /// Describes a consumer whose link to an object of `resource_type` is assumed or only possible.
    pub(crate) fn for_uncertain_user(
        &self,
        user: &User,
        resource_type: &str,
    ) -> Option<AffectedConsumer> {
        let (consumer, mention, confidence) = match *user {
            User::Argument(party, it, confidence) if it.gap.is_none() => {
                (self.for_argument(party.stack, it), &it.mention, confidence)
            }
            User::Mention(row, used, confidence) => (self.for_row(row), &used.mention, confidence),
            _ => return None,
        };
        let facts = self.current.claims.facts(consumer.party.stack);
        let uncertainty = match confidence {
            Confidence::Possible(reason) => Some(HarmUncertainty::Weak(WeakUse::Possible(reason))),
            _ if mention.kind == MentionKind::Permission => Some(rate_permission(resource_type)),
            _ => facts.reader_uncertainty(None),
        };
        Some(AffectedConsumer {
            confidence,
            uncertainty,
            ..consumer
        })
    }

    /// Whether the edit removes a resource's object, or makes it give up a name or an overlap key
    /// (such as a bucket's only policy). Being absent from the state doesn't prove this, since a
    /// `removed` block can forget an object without destroying it.
    pub(crate) fn is_lost(&self, address: &Address) -> bool {
        let effect = self.older.find_effect(Versions {
            old: self.old,
            new: self.new,
        });
        effect.lost.contains(address)
    }

    pub(crate) fn for_row(&self, row: RowRef) -> AffectedConsumer {
        let address = self.current.planned_address(row).to_string();
        to_affected_consumer(row.stack, address, self.current.target_location(row))
    }

    pub(crate) fn for_argument(&self, stack: StackId, argument: &IdArgument) -> AffectedConsumer {
        let location = argument
            .location
            .clone()
            .map(|it| self.current.written_location(it));
        AffectedConsumer {
            is_read: argument.is_read,
            ..to_affected_consumer(stack, argument.block.address.clone(), location)
        }
    }
}

pub(crate) fn to_affected_consumer(
    stack: StackId,
    block: impl Into<ArcStr>,
    location: Option<Location>,
) -> AffectedConsumer {
    AffectedConsumer {
        part: Some(block.into()),
        location,
        ..AffectedConsumer::new(stack, false)
    }
}

/// Marks a consumer as uncertain for the given reason, so that it warrants a note rather than a
/// warning.
pub(crate) fn weaken(consumer: AffectedConsumer, reason: WeakUse) -> AffectedConsumer {
    AffectedConsumer {
        uncertainty: Some(HarmUncertainty::Weak(reason)),
        ..consumer
    }
}
