//! Groups the objects that one apply removes when one is a setting or a part of another, so that a
//! fix can preserve them together.
//!
//! ```hcl
//! # The user deletes both blocks.
//! resource "aws_s3_bucket" "logs" { bucket = "logs" }
//! resource "aws_s3_bucket_policy" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! These two [rows](gantrycd_identity::StateRow) form one group, because a fix that saved just the
//! bucket would still destroy its policy. Rows are linked through containment, through a setting's
//! identity, or because one records the other's ID. The groups are the connected components of
//! those links.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;
use std::sync::Arc;

use gantrycd_identity::naming::unique_ids;
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::{IdHash, MentionKind, ParentObject, StateRow};
use gantrycd_inputs::project::RowId;
use rustc_hash::{FxHashMap, FxHashSet};

use super::change::Action;
use super::stack::Stack;

/// Maps each removed resource instance that is related to another to its sorted group.
#[derive(Debug)]
pub struct RelatedRemovals(FxHashMap<RowId, Arc<[RowId]>>);

impl RelatedRemovals {
    pub(super) fn new(stack: &Stack) -> Self {
        let mut links = RowLinks::default();
        links.add_contents(stack);
        links.add_settings(stack);
        links.add_ids(stack);
        Self(links.into_groups())
    }

    /// Returns the group that contains `row`, or an empty slice if no other row is related to it.
    pub fn group(&self, row: RowId) -> &[RowId] {
        self.0.get(&row).map_or(&[], |group| group)
    }
}

impl Stack {
    /// Finds the other destroyed resource instances that `rows` depend on: their settings, parts
    /// and parents, and the objects whose IDs they use, such as a table's encryption key.
    pub fn destroyed_parts(&self, rows: &BTreeSet<RowId>) -> BTreeSet<RowId> {
        let mut parts = BTreeSet::<RowId>::new();
        for row in rows {
            if !parts.contains(row) {
                parts.extend(self.related_removals().group(*row));
            }
        }
        let used: FxHashSet<_> = rows.iter().flat_map(|row| self.used_ids(*row)).collect();
        let needed = destroyed_rows(self).filter(|(id, row)| {
            !rows.contains(id) && (parts.contains(id) || row.own_ids().any(|it| used.contains(&it)))
        });
        needed.map(|(id, _)| id).collect()
    }

    /// Lists the IDs that a resource instance in the state refers to, excluding those that only
    /// appear in permissions.
    pub(crate) fn used_ids(&self, row: RowId) -> impl Iterator<Item = IdHash> {
        let mentions = self
            .record(row)
            .into_iter()
            .flat_map(|record| &record.row.attributes.mentions);
        mentions
            .filter(|it| it.kind != MentionKind::Permission)
            .map(|it| it.id)
    }
}

/// An undirected graph of related rows, stored as adjacency lists.
#[derive(Default)]
struct RowLinks(BTreeMap<RowId, Vec<RowId>>);

impl RowLinks {
    /// Links each part to the parent with the same key. Parents that share a key are linked to each
    /// other.
    fn add<K: Eq + Hash>(
        &mut self,
        parents: impl Iterator<Item = (K, RowId)>,
        parts: impl Iterator<Item = (K, RowId)>,
    ) {
        let mut by_key = FxHashMap::default();
        for (key, parent) in parents {
            let first = *by_key.entry(key).or_insert(parent);
            self.link(first, parent);
        }
        for (key, part) in parts {
            if let Some(&parent) = by_key.get(&key) {
                self.link(parent, part);
            }
        }
    }

    fn link(&mut self, one: RowId, other: RowId) {
        if one != other {
            self.0.entry(one).or_default().push(other);
            self.0.entry(other).or_default().push(one);
        }
    }

    /// Links a parent to the objects it contains, such as a VPC to its subnets.
    fn add_contents(&mut self, stack: &Stack) {
        let ending = |role| {
            stack
                .overlap_uses
                .iter()
                .filter(move |used| used.role() == role && used.is_removal())
                .map(|used| (used.key, used.row))
        };
        self.add(ending(OverlapRole::Parent), ending(OverlapRole::Content));
    }

    /// Links an object to the settings whose identity is derived from it, such as a bucket to its
    /// policy.
    fn add_settings(&mut self, stack: &Stack) {
        let members = destroyed_rows(stack).filter_map(|(id, row)| {
            let resource_type = &*row.address.resource_type;
            let claim = stack.rows[id].recorded_claim()?;
            let parent = ParentObject::for_claim(resource_type, &claim.id)?;
            Some((parent.resource_type == resource_type, (parent, id)))
        });
        let (parents, settings): (Vec<_>, Vec<_>) = members.partition(|(is_parent, _)| *is_parent);
        let [parents, settings] =
            [parents, settings].map(|members| members.into_iter().map(|(_, member)| member));
        self.add(parents, settings);
    }

    /// Links an object to the resources whose state contains its ID, such as a key to its alias.
    fn add_ids(&mut self, stack: &Stack) {
        let owners =
            destroyed_rows(stack).flat_map(|(id, row)| unique_ids(row).map(move |text| (text, id)));
        let users = destroyed_rows(stack).flat_map(|(id, row)| {
            let attributes = &row.attributes;
            let texts = attributes
                .terraform_identity
                .iter()
                .chain([&attributes.others]);
            let texts = texts.flat_map(|texts| texts.iter());
            texts
                .flat_map(|(_, text)| text.lines())
                .map(move |text| (text, id))
        });
        self.add(owners, users);
    }

    fn into_groups(mut self) -> FxHashMap<RowId, Arc<[RowId]>> {
        let mut groups = FxHashMap::default();
        while let Some((first, mut pending)) = self.0.pop_first() {
            let mut group = vec![first];
            while let Some(row) = pending.pop() {
                if let Some(neighbors) = self.0.remove(&row) {
                    group.push(row);
                    pending.extend(neighbors);
                }
            }
            group.sort_unstable();
            let group = Arc::<[_]>::from(group);
            groups.extend(group.iter().map(|row| (*row, group.clone())));
        }
        groups
    }
}

fn destroyed_rows(stack: &Stack) -> impl Iterator<Item = (RowId, &StateRow)> {
    let rows = stack.records_enumerated();
    rows.map(|(id, record)| (id, &record.row))
        .filter(|(id, row)| {
            stack.rows[*id].change.action == Action::Destroy && row.deposed.is_none()
        })
}
