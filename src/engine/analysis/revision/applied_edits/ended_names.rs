//! Finds blocks in other stacks that still use a name, ID or parent object which an already applied
//! edit has removed.
//!
//! For example, a topic was renamed from `orders` to `orders-v2` and applied before merging, but
//! another stack still looks up `orders`. The owner's plan is empty by now, so the old name is
//! taken from the base revision.

use gantrycd_claims::{
    AffectedConsumer, Confidence, ObjectKey, RowRef, User, WeakUse, may_share_objects,
    rows_with_key,
};
use gantrycd_identity::Address;
use gantrycd_identity::mention::NameForm;
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_plan::uses::DeclaredName;
use gantrycd_plan::{Action, overlap_uses_of_row};

use crate::revision::orphans::{OlderObject, find_uses};
use crate::revision::stack_edit::{ConsumersByAddress, StackEdit, to_affected_consumer, weaken};

impl StackEdit<'_> {
    /// Adds the blocks that still use a name or ID that disappeared when the edit was applied.
    pub(crate) fn add_users_of_names(&self, found: &mut ConsumersByAddress) {
        for (text, names) in self.list_ended_names() {
            let Some(address) = Address::parse(text) else {
                continue;
            };
            let object = self.to_object(&address, &names);
            // Any other kind of consumer found for this row belongs to its new object.
            let mut users = object.find_users(&self.older.snapshot, self.current);
            users.retain(|user| matches!(user, User::Manager(_) | User::Reader(_)));
            let mut consumers = Vec::new();
            let mut by_name = self.list_users(&names);
            by_name.retain_mut(|user| self.settle_link(&address.resource_type, &names, user));
            for user in by_name {
                match user {
                    User::Mention(row, used, _)
                        if self.reads_output(row, &used.mention.attribute) =>
                    {
                        consumers.push(weaken(self.for_row(row), WeakUse::NeedsApply));
                    }
                    User::Mention(row, used, Confidence::Assumed(_) | Confidence::Possible(_))
                        if used.is_read && !self.older.revision.edits(row.stack) =>
                    {
                        consumers.extend(self.for_uncertain_user(&user, &address.resource_type));
                    }
                    User::Argument(.., Confidence::Assumed(_)) => {
                        consumers.extend(self.for_uncertain_user(&user, &address.resource_type));
                    }
                    _ => users.push(user),
                }
            }
            for used in find_uses(self.current, &object, users) {
                consumers.push(AffectedConsumer {
                    is_read: used.is_read,
                    uncertainty: self
                        .current
                        .claims
                        .facts(used.user)
                        .reader_uncertainty(used.uncertainty.as_ref()),
                    ..to_affected_consumer(used.user, used.address, Some(used.location))
                });
            }
            consumers.retain(|consumer| consumer.party.stack != self.new.id);
            if !consumers.is_empty() && self.is_lost(&address) {
                found.insert((&address).into(), consumers);
            }
        }
    }

    /// Describes the object that the base revision has at `address`. Its ID is empty unless that is
    /// among the removed `names`.
    fn to_object<'o>(&self, address: &'o Address, names: &[&DeclaredName]) -> OlderObject<'o> {
        let row = names
            .iter()
            .find(|it| it.name.form == NameForm::Id)
            .and_then(|it| it.row);
        let claim = row.and_then(|row| self.old.force().rows[row].planned_claim());
        OlderObject {
            owner: self.old.id,
            row,
            address,
            key: ObjectKey {
                id: claim.map(|it| it.id.clone()).unwrap_or_default(),
                realm: claim.and_then(|it| it.realm.clone()),
                resource_type: address.resource_type.clone(),
            },
        }
    }

    fn reads_output(&self, user: RowRef, argument: &str) -> bool {
        self.current
            .stacks
            .lazy(user.stack)
            .argument_ids()
            .references
            .iter()
            .any(|it| it.row == Some(user.row) && it.argument == argument)
    }

    /// Adds the resource instances that need a parent object or a slot which only exists in the
    /// base revision. A slot is a name or setting that only one resource can hold, such as a
    /// bucket's policy.
    pub(crate) fn add_users_of_keys(&self, found: &mut ConsumersByAddress) {
        let claims = &self.current.claims;
        let uses = self
            .older
            .snapshot
            .claims
            .facts(self.old.id)
            .overlap_uses
            .iter();
        for owned in uses.filter(|it| it.action == Action::Create) {
            let needing_role = match owned.role() {
                OverlapRole::Parent => OverlapRole::Content,
                OverlapRole::Slot => OverlapRole::Reader,
                _ => continue,
            };
            let find_use = |row: RowRef, role| {
                overlap_uses_of_row(&claims.facts(row.stack).overlap_uses, row.row)
                    .iter()
                    .find(|it| it.key == owned.key && it.role() == role)
            };
            if rows_with_key(claims, owned.key).any(|row| find_use(row, owned.role()).is_some()) {
                continue;
            }
            for row in rows_with_key(claims, owned.key).filter(|row| row.stack != self.new.id) {
                if let Some(need) = find_use(row, needing_role).filter(|it| it.stays())
                    && may_share_objects(claims, self.new.id, row.stack)
                    && let address = self.old.force().address(owned.row)
                    && self.is_lost(address)
                {
                    let consumers = found.entry(address.into()).or_default();
                    // The same dependency has often been found by name already.
                    if consumers.iter().all(|it| it.party.stack != row.stack) {
                        let uncertainty = claims
                            .facts(row.stack)
                            .reader_uncertainty(need.uncertainty.as_deref());
                        consumers.push(AffectedConsumer {
                            uncertainty,
                            ..self.for_row(row)
                        });
                    }
                }
            }
        }
    }
}
