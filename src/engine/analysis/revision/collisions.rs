//! Finds the resources in the base revision whose creation may have failed because of a name
//! collision.
//!
//! ```hcl
//! # platform
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//!
//! # app: the change deletes this block. Creating it may have failed with EntityAlreadyExists.
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//! ```
//!
//! If two stacks create the same object and the cloud rejects the second attempt, the object only
//! ends up in one state. Deleting the failed resource then destroys nothing. When state is missing
//! and we assume that the base revision was applied, these resources need special treatment, or the
//! fix would look like a breaking change.

use std::collections::{BTreeSet, HashMap};

use gantrycd_claims::{
    Conflict, ConflictSubject, Harm, RowRef, own_contents, rows_with_key, slot_overlaps,
};
use gantrycd_identity::{Address, OnConflict, ResourceType};
use gantrycd_language::eval::{Type, Value};
use gantrycd_plan::{Action, NewName, Stack};

use super::OlderSnapshot;

impl OlderSnapshot {
    /// Lists the resources in `old` that may never have been created, along with the resources they
    /// contain. For example, Terraform doesn't create a bucket's policy if creating the bucket
    /// failed.
    pub(super) fn find_collided_resources(&self, old: &Stack) -> BTreeSet<Address> {
        let claims = &self.snapshot.claims;
        let mut found = BTreeSet::new();
        for row in old.rows.indices().map(|row| RowRef { stack: old.id, row }) {
            let duplicates = claims
                .duplicates_of_row(row)
                .filter_map(|(duplicate, _)| duplicate.caused_by(row));
            let mut conflicts = duplicates.chain(slot_overlaps(claims, row));
            if conflicts.any(|conflict| self.may_have_failed(row, conflict)) {
                let rows = own_contents(claims, row).into_iter().chain([row]);
                found.extend(rows.map(|it| old.address(it.row).clone()));
            }
        }
        found.extend(self.list_colliding_addresses(old).cloned());
        found
    }

    /// Lists the resources that compete for the same unique name within one stack, provided that
    /// the current version of the stack still creates a resource with that name.
    fn list_colliding_addresses<'a>(&self, old: &'a Stack) -> impl Iterator<Item = &'a Address> {
        let mut groups: HashMap<_, Vec<_>> = HashMap::new();
        for new in old.new_names.iter().filter(|new| new.is_exclusive) {
            let group = groups.entry((new.key, new.configuration));
            group.or_default().push(new);
        }
        let fails_if_taken = |new: &&NewName| {
            // An argument such as `overwrite` can make the provider adopt the existing object.
            let argument = |name: &str| match old.resource(new.block).attribute(name) {
                Some(_) => Value::unknown(),
                None => Value::null(Type::Unknown),
            };
            ResourceType::find(&new.address.resource_type).on_conflict(&argument)
                == Some(OnConflict::Fails)
        };
        groups.retain(|(key, _), rivals| {
            rivals.len() > 1
                && rivals.iter().all(fails_if_taken)
                && self
                    .current
                    .stacks
                    .try_plan(old.id)
                    .is_some_and(|stack| stack.new_names.iter().any(|it| it.key == *key))
        });
        groups.into_values().flatten().map(|new| &new.address)
    }

    /// Whether creating `row` may have failed in the base revision because another resource in
    /// `conflict` got there first.
    fn may_have_failed(&self, row: RowRef, conflict: &Conflict) -> bool {
        let older = &self.snapshot;
        let claims = &self.current.claims;
        let is_kept = match &conflict.subject {
            ConflictSubject::Duplicate(key) => claims
                .rows_with_object(key)
                .iter()
                .any(|it| self.current.row(*it).planned_claim().is_some()),
            ConflictSubject::Overlap(used) => rows_with_key(claims, used.key).next().is_some(),
            _ => false,
        };
        let mut others = conflict.parties().filter_map(|party| party.row());
        let may_be_first = |other: RowRef| match older.row(other).change.action {
            Action::Import => false,
            Action::Create => !older.knows_all_rows(other.stack),
            _ => true,
        };
        // If no stack keeps the object, one of them does destroy it, whichever created it.
        conflict.harm == Some(Harm::Fails)
            && is_kept
            && others.any(|other| other != row && may_be_first(other))
    }
}
