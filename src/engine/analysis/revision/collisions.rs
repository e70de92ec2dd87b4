//! Finds the resources of an older revision whose creation may have failed.
//!
//! ```hcl
//! # platform
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//!
//! # app: the change deletes this block, whose apply may have failed with EntityAlreadyExists.
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//! ```
//!
//! If two stacks create one object and the cloud refuses the second, only one state has it. The
//! change that repairs such a collision then destroys nothing.

use std::collections::{BTreeSet, HashMap};

use gantrycd_claims::{
    Conflict, ConflictSubject, Harm, RowRef, own_contents, rows_with_key, slot_overlaps,
};
use gantrycd_identity::{Address, OnConflict, ResourceType};
use gantrycd_language::eval::Value;
use gantrycd_plan::{Action, Stack};

use super::OlderSnapshot;

impl OlderSnapshot {
    /// The resources that may have failed, with their contents: Terraform creates no policy of a
    /// bucket after the bucket has failed.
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

    /// The resources that want one name within their stack, if one of them still does.
    fn list_colliding_addresses<'a>(&self, old: &'a Stack) -> impl Iterator<Item = &'a Address> {
        let mut groups: HashMap<_, Vec<_>> = HashMap::new();
        for new in old.new_names.iter().filter(|new| new.is_exclusive) {
            groups
                .entry((&new.name, new.configuration))
                .or_default()
                .push(&new.address);
        }
        groups.retain(|(name, _), addresses| {
            addresses.len() > 1
                && ResourceType::find(&addresses[0].resource_type)
                    .on_conflict(&|_| Value::unknown())
                    == Some(OnConflict::Fails)
                && self
                    .current
                    .stacks
                    .try_plan(old.id)
                    .is_some_and(|stack| stack.new_names.iter().any(|it| it.name == **name))
        });
        groups.into_values().flatten()
    }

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
        // If all stacks drop the object, then one of them destroys it.
        conflict.harm == Some(Harm::Fails)
            && is_kept
            && others.any(|other| other != row && may_be_first(other))
    }
}
