//! Finds the users of a replaced object that only need their own apply to get the new id.
//!
//! ```hcl
//! # network: the user has applied a new range, which has replaced the VPC.
//! resource "aws_vpc" "main" { cidr_block = "10.1.0.0/16" }
//! output "vpc_id" { value = aws_vpc.main.id }
//!
//! # app: its state still has the id of the old VPC.
//! resource "aws_security_group" "web" {
//!   vpc_id = data.terraform_remote_state.network.outputs.vpc_id
//! }
//! ```
//!
//! The code of `app` needs no edit, so the finding is only information.

use std::collections::BTreeSet;

use gantrycd_claims::{RowRef, WeakUse, rows_losing};
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_plan::PlaceMatch;

use crate::harm::uses::configured_uses;
use crate::revision::former_objects::FormerAddress;
use crate::revision::stack_edit::{ConsumersByAddress, StackEdit, to_affected_consumer, weaken};

impl StackEdit<'_> {
    /// Adds the resources that get a new object from an output, while their own state has another
    /// one.
    pub(crate) fn add_readers_of_old_ids(&self, found: &mut ConsumersByAddress) {
        let claims = &self.current.claims;
        let ids = &claims.facts(self.new.id).ids;
        let named: BTreeSet<_> = found.values().flatten().map(|it| it.party.stack).collect();
        // The apply of the older revision would remove the new object.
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
                        // The loss of an old object that still exists has a finding already.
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

    /// Adds the searches that find the new object of a row, while their state has another one.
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
