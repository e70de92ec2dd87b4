//! Compares both versions of an edited stack, for the searches that can't rely on its plan.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_claims::{
    AffectedConsumer, HarmUncertainty, NameOwner, RowRef, User, WeakUse,
    has_object_with_former_name, users_of_name,
};
use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::LazyStack;
use gantrycd_plan::uses::{DeclaredName, IdArgument};

use super::OlderSnapshot;
use crate::harm::uses::configured_uses;
use crate::revision::former_objects::FormerAddress;
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;

/// The victims by the address of their object.
pub(crate) type ConsumersByAddress = BTreeMap<FormerAddress, Vec<AffectedConsumer>>;

/// Both versions of one owner.
pub(crate) struct StackEdit<'a> {
    pub(crate) older: &'a OlderSnapshot,
    pub(crate) current: &'a Snapshot,
    pub(crate) old: &'a LazyStack,
    pub(crate) new: &'a LazyStack,
}

impl<'a> StackEdit<'a> {
    /// The names and ids of the older revision that no state and no block has now, by their block.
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

    pub(crate) fn list_users(&self, names: &[&DeclaredName]) -> Vec<User<'a>> {
        let facts = self.older.snapshot.claims.facts(self.old.id);
        let owners = names.iter().map(|name| NameOwner::declared(facts, name));
        let configured = configured_uses(self.current);
        owners
            .flat_map(|it| users_of_name(&self.current.claims, it, configured))
            .collect()
    }

    /// Whether the change ends the object, the name or the key of a resource. A `removed` block can
    /// take an object out of a state and keep it.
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

pub(crate) fn weaken(consumer: AffectedConsumer, reason: WeakUse) -> AffectedConsumer {
    AffectedConsumer {
        uncertainty: Some(HarmUncertainty::Weak(reason)),
        ..consumer
    }
}
