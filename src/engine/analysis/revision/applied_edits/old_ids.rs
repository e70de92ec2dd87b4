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

use gantrycd_base::versions::Versions;
use gantrycd_claims::{RowRef, WeakUse, rows_losing};
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_plan::LazyStack;
use gantrycd_plan::uses::IdArgument;

use super::searches::list_searches_for;
use crate::harm::uses::configured_uses;
use crate::revision::OlderSnapshot;
use crate::revision::affected::{
    Affected, FormerAddress, ObjectChange, to_affected_consumer, weaken,
};

/// Adds the resources that receive a new object through an output or parameter, while their own
/// state still refers to a different one.
pub(super) fn add_readers_of_old_ids(
    older: &OlderSnapshot,
    stacks: Versions<&LazyStack>,
    found: &mut Affected,
) {
    let claims = &older.current.claims;
    let ids = &claims.facts(stacks.new.id).ids;
    let named = found.list_gone(stacks.new.id);
    // The new objects are those that applying the base revision would remove.
    for lost in &older.snapshot.claims.facts(stacks.old.id).ids.lost {
        if ids.lost_by_row(lost.row).is_some() {
            continue;
        }
        let owner = RowRef {
            stack: stacks.new.id,
            row: lost.row,
        };
        let names = ids.names_of_row(lost.row).map(|name| name.id);
        let own: BTreeSet<_> = ids.owned.ids_of_row(lost.row).chain(names).collect();
        add_outdated_searches(older, stacks.old, owner, &own, found);
        for used in configured_uses(&older.current).exported_from(owner.into()) {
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
                let IdArgument {
                    block, location, ..
                } = &used.argument;
                let location = location
                    .clone()
                    .map(|it| older.current.written_location(it));
                let consumer = to_affected_consumer(user.stack, block.address.clone(), location);
                let consumer = weaken(consumer, WeakUse::NeedsApply);
                let address = FormerAddress::Block(used.block.address.clone());
                found.add(owner.stack, ObjectChange::Gone, address, consumer);
            }
        }
    }
}

/// Adds the data source lookups that would find `owner`'s new object, while their state still
/// has a different one.
fn add_outdated_searches(
    older: &OlderSnapshot,
    old: &LazyStack,
    owner: RowRef,
    own: &BTreeSet<IdHash>,
    found: &mut Affected,
) {
    let address = older.current.planned_address(owner);
    let mut objects = old.written_objects().iter();
    let Some(object) = objects.find(|it| it.address == *address) else {
        return;
    };
    for (reader, search) in list_searches_for(&older.current, owner.stack, object) {
        if let Some((_, row)) = reader.find_record(&search.address)
            && row
                .attributes
                .mentioned_ids()
                .all(|it| !own.contains(&it.id))
            && row.own_ids().all(|id| !own.contains(&id))
        {
            let (block, location) = (search.address.to_string(), search.location.clone());
            let consumer = to_affected_consumer(reader.id, block, location);
            let consumer = weaken(consumer, WeakUse::NeedsApply);
            found.add(owner.stack, ObjectChange::Gone, address, consumer);
        }
    }
}
