//! Finds consumers whose state still has the ID of an object that was replaced by an already
//! applied edit, and that only need to be applied themselves to pick up the new ID.
//!
//! ```hcl
//! # network: the user has already applied a new CIDR block, which replaced the VPC.
//! resource "aws_vpc" "main" { cidr_block = "10.1.0.0/16" }
//! output "vpc_id" { value = aws_vpc.main.id }
//!
//! # app: its state still contains the old VPC's ID.
//! resource "aws_security_group" "web" {
//!   vpc_id = data.terraform_remote_state.network.outputs.vpc_id
//! }
//! ```
//!
//! The configuration of `app` needs no changes, so the finding is only informational.

use std::collections::BTreeSet;

use gantrycd_claims::{RowRef, WeakUse, rows_losing};
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_plan::PlaceMatch;

use crate::harm::uses::configured_uses;
use crate::revision::former_objects::FormerAddress;
use crate::revision::stack_edit::{ConsumersByAddress, StackEdit, to_affected_consumer, weaken};

impl StackEdit<'_> {
    /// Adds the resources that receive a new object through an output or parameter, while their own
    /// state still refers to a different one.
    pub(crate) fn add_readers_of_old_ids(&self, found: &mut ConsumersByAddress) {
        let claims = &self.current.claims;
        let ids = &claims.facts(self.new.id).ids;
        let named: BTreeSet<_> = found.values().flatten().map(|it| it.party.stack).collect();
        // The new objects are those that applying the base revision would remove.
        for lost in &self.older.snapshot.claims.facts(self.old.id).ids.lost {
            if ids.lost_by_row(lost.row).is_some() {
                continue;
            }
            let owner = RowRef {
                stack: self.new.id,
                row: lost.row,
            };
            let names = ids.names_of_row(lost.row).map(|name| name.id);
            let own: BTreeSet<_> = ids.owned.ids_of_row(lost.row).chain(names).collect();
            self.add_outdated_searches(owner, &own, found);
            for used in configured_uses(self.current).exported_from(owner.into()) {
                let (Some(user), wanted) = (used.user.row(), &used.argument.mention) else {
                    continue;
                };
                let mut recorded = claims
                    .facts(user.stack)
                    .ids
                    .mentions_of_row(user.row)
                    .iter()
                    .filter(|it| it.mention.attribute == wanted.attribute)
                    .peekable();
                if used.is_certain()
                    && wanted.kind != MentionKind::Permission
                    && !named.contains(&user.stack)
                    && recorded.peek().is_some()
                    && recorded.all(|it| {
                        // If the old object still exists, its removal already has a finding.
                        !own.contains(&it.mention.id)
                            && rows_losing(claims, it.mention.id).next().is_none()
                    })
                {
                    let consumer = weaken(
                        self.for_argument(user.stack, &used.argument),
                        WeakUse::NeedsApply,
                    );
                    found
                        .entry(FormerAddress::Block(used.block.address.clone()))
                        .or_default()
                        .push(consumer);
                }
            }
        }
    }

    /// Adds the data source lookups that would find `owner`'s new object, while their state still
    /// has a different one.
    fn add_outdated_searches(
        &self,
        owner: RowRef,
        own: &BTreeSet<IdHash>,
        found: &mut ConsumersByAddress,
    ) {
        let address = self.current.planned_address(owner);
        let mut objects = self.old.written_objects().iter();
        let Some(object) = objects.find(|it| it.address == *address) else {
            return;
        };
        for (reader, search) in self.list_searches_for(object) {
            let records = reader.temporary_records();
            let mut rows = records.unpack_all().iter().map(|record| &record.row);
            if search.place.compare(object.place) == PlaceMatch::Same
                && let Some(row) = rows.find(|it| it.address == search.address)
                && row
                    .attributes
                    .mentioned_ids()
                    .all(|it| !own.contains(&it.id))
                && row.own_ids().all(|id| !own.contains(&id))
            {
                let consumer = to_affected_consumer(
                    reader.id,
                    search.address.to_string(),
                    search.location.clone(),
                );
                let consumers = found.entry(address.into()).or_default();
                consumers.push(weaken(consumer, WeakUse::NeedsApply));
            }
        }
    }
}
