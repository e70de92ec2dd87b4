//! Finds the stacks that may need an object which the next apply removes, although nothing shows
//! that they would break. Each of these only warrants a note.
//!
//! ```hcl
//! # Stacks `a` and `b` both declare this topic, and their accounts are unknown.
//! # The change deletes the block from `a`.
//! resource "aws_sns_topic" "alerts" { name = "alerts" }
//! ```
//!
//! Deleting one copy looks like the way to resolve a duplicate, but if both stacks use the same
//! account, it destroys the shared topic.

use std::collections::BTreeSet;

use gantrycd_claims::{
    RowRef, User, WeakUse, broken_readers, find_owner_of_mismatched_read, stacks_providing,
};
use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::LazyStack;
use gantrycd_plan::moves::{NewAddress, new_addresses};
use gantrycd_plan::predict::WrittenName;

use crate::harm::uses::users_of;
use crate::revision::OlderSnapshot;
use crate::revision::affected::ObjectChange::{Leaving, Relabeled};
use crate::revision::affected::{Affected, for_row, to_affected_consumer, weaken};
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;

/// Adds the doubtful uses that involve an `edited` stack.
pub(super) fn add_doubtful_uses(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    edited: StackId,
    found: &mut Affected,
) {
    let mut removed = BTreeSet::new();
    for row in older.list_harmful_rows(reviewed, edited) {
        let (planned, users) = (reviewed.row(row), users_of(reviewed, row));
        for reader in list_relabeled_readers(reviewed, row, &users) {
            let consumer = weaken(for_row(reviewed, reader), WeakUse::Recreated);
            found.add(edited, Relabeled(row), &planned.address, consumer);
        }
        if !planned.change.action.removes_object() {
            continue;
        }
        removed.insert(reviewed.address(row));
        let keeps_id = planned
            .planned_claim()
            .is_some_and(|new| Some(new) == planned.recorded_claim());
        for reader in users
            .iter()
            .filter_map(|it| find_state_only_reader(older, reviewed, it))
        {
            if !keeps_id && reader.stack != edited {
                let block = reviewed.address(reader).to_string();
                let location = reviewed.target_location(reader.stack);
                let consumer = to_affected_consumer(reader.stack, block, location);
                let consumer = weaken(consumer, WeakUse::OnlyInState);
                found.add(edited, Leaving, &planned.address, consumer);
            }
        }
    }
    if !removed.is_empty() {
        add_possible_duplicates(older, edited, &removed, found);
    }
    // If a data source was edited to look up a name that no stack declares, while its old object is
    // removed, the two edits probably don't match.
    for read in &reviewed.claims.facts(edited).new_reads {
        if let Some(owner) = find_owner_of_mismatched_read(&reviewed.claims, edited, read)
            && older.revision.edits(owner.stack)
        {
            let location = reviewed.read_location(edited, read);
            let consumer = to_affected_consumer(edited, read.to_string(), location);
            found.add(
                owner.stack,
                Leaving,
                reviewed.planned_address(owner),
                weaken(consumer, WeakUse::OtherName),
            );
        }
    }
}

/// Lists the data sources that read the object of a resource which is renamed without a `moved`
/// block. Terraform destroys the old resource and creates the new one in no particular order, so
/// whether the object exists afterward is a matter of luck.
///
/// The list is empty if destroying the object affects another stack regardless of the order, because
/// that case has its own finding and fix.
fn list_relabeled_readers(snapshot: &Snapshot, owner: RowRef, users: &[User]) -> Vec<RowRef> {
    let mut readers = Vec::new();
    for user in users {
        match user {
            User::Manager(row) | User::Content(row, _) if row.stack != owner.stack => {
                return Vec::new();
            }
            // Consumers in other repositories are kept in a separate index.
            User::Reader(it) if it.name.is_some() && !it.party.stack.is_elsewhere() => {
                readers.push(it.clone())
            }
            _ => {}
        }
    }
    let is_relabeled = !readers.is_empty()
        && broken_readers(&snapshot.claims, owner, &readers).is_none()
        && matches!(
            new_addresses(snapshot.stack(owner)).get(&owner.row),
            Some(NewAddress::Evident(_) | NewAddress::Unmovable)
        );
    let rows = readers.iter().filter_map(|it| it.party.row());
    rows.filter(|it| is_relabeled && it.stack != owner.stack)
        .collect()
}

/// Returns a data source that is in its stack's state, but isn't declared in either revision. Its
/// deletion may not have been applied yet, but a colleague may also have applied a branch that isn't
/// merged.
fn find_state_only_reader(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    user: &User,
) -> Option<RowRef> {
    let reader = match user {
        User::Reader(reader) if reader.name.is_none() => reader.party.row()?,
        User::Search(reader) => *reader,
        _ => return None,
    };
    let lacks_block = |snapshot: &Snapshot| {
        // If some of the stack's code couldn't be read, the other rules trust the state and already
        // report this consumer.
        snapshot.stacks.get_lazy(reader.stack).is_some_and(|stack| {
            stack.tree.is_some()
                && !stack.outline.coverage.gaps.keys().any(|it| it.hides_code())
                && stack.assumed.is_none()
                && reader.row.index() < stack.record_count()
                && snapshot.row(reader).resource_id.is_none()
        })
    };
    (lacks_block(reviewed) && lacks_block(&older.snapshot)).then_some(reader)
}

/// Adds the stacks that may also manage the `removed` objects of stack `owner`, if an unknown scope
/// (account, project or subscription) prevents us from proving that.
fn add_possible_duplicates(
    older: &OlderSnapshot,
    owner: StackId,
    removed: &BTreeSet<&Address>,
    found: &mut Affected,
) {
    let old = &older.revision.edited[&owner];
    for name in old
        .written_names()
        .iter()
        .filter(|it| removed.contains(&it.address))
    {
        for other in stacks_providing(&older.current.claims, &name.address.resource_type) {
            let other = older.current.stacks.lazy(other);
            // Require the copy in the base revision too. If the same change adds it to the other
            // stack, this is a move.
            if let Some(copy) = find_copy(old, name, other)
                && let Some(versions) = older.find_versions(other.id)
                && find_copy(old, name, versions.old).is_some()
            {
                let header = other.resource(copy.block).base().header_location();
                let location = Some(older.current.written_location(header));
                let consumer = to_affected_consumer(other.id, copy.address.to_string(), location);
                let consumer = weaken(consumer, WeakUse::PossibleDuplicate);
                found.add(owner, Leaving, &name.address, consumer);
            }
        }
    }
}

/// Finds a resource in stack `other` that would be a duplicate of `name` in stack `own` if their
/// scopes were known to be the same.
fn find_copy<'s>(
    own: &LazyStack,
    name: &WrittenName,
    other: &'s LazyStack,
) -> Option<&'s WrittenName> {
    let resource_type = &name.address.resource_type;
    let is_candidate = other.directory != own.directory
        && (other.state.is_none() || own.state.is_none())
        && other.completeness.is_deployed();
    let names = is_candidate.then(|| other.written_names())?;
    let copy = names.iter().find(|it| name.differs_only_by_scope(it))?;
    may_share_scope(other, own, resource_type).then_some(copy)
}
