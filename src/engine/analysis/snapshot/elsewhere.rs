//! Compares the workspace's stacks with those "elsewhere", meaning in other repositories that
//! publish to the organization index.
//!
//! ```hcl
//! # In this repository, the block is deleted.
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # Another repository has published this lookup to the organization index, a shared database.
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! A second [`ClaimIndex`] combines the facts from both sides and finds the broken consumer.
//! Keeping it separate ensures that findings within the workspace never depend on the organization
//! index.
//!
//! A stack in another repository has a `StackId` and `StackFacts` (a summary of what it manages and
//! uses), but no `Stack`.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_base::text::describe_resource;
use gantrycd_claims::{
    ClaimIndex, Conflict, IndexSubject, OtherStacks, OtherUse, RowOrStack, RowRef, SharedKey,
    shared_keys, update_index,
};
use gantrycd_identity::Mention;
use gantrycd_inputs::project::{RowId, StackId, StateAddress};
use gantrycd_inputs::published::{IndexRow, IndexUsage};
use gantrycd_plan::object_noun;
use gantrycd_plan::uses::FutureUse;

use crate::snapshot::Snapshot;
use crate::snapshot::diff::SnapshotDiff;

/// The stacks in other repositories, and an index that relates them to the workspace's stacks.
pub(crate) struct Elsewhere {
    pub(crate) others: Arc<OtherStacks>,
    claims: ClaimIndex,
}

impl Snapshot {
    /// Updates the cross-repository index for the local stacks in `diff` and the published stacks
    /// in `others`, then adds the affected objects and states to `diff`.
    pub(crate) fn update_elsewhere(&mut self, others: &Arc<OtherStacks>, diff: &mut SnapshotDiff) {
        let previous = self.elsewhere.take();
        if others.stacks.is_empty() {
            let keys = previous.iter().flat_map(|it| shared_keys(&it.claims));
            return diff.shared.extend(keys);
        }
        let mut facts = BTreeMap::new();
        let mut claims = match &previous {
            Some(previous) => {
                let changed = diff.stacks.iter();
                facts.extend(changed.map(|id| (*id, self.claims.shared_facts(*id))));
                previous.claims.clone()
            }
            None => self.claims.for_other_repositories(),
        };
        let old = previous.as_ref().map(|previous| &previous.others);
        if old.is_none_or(|old| !Arc::ptr_eq(old, others)) {
            let removed = old.iter().flat_map(|old| old.stacks.keys());
            facts.extend(removed.map(|id| (*id, None)));
            let added = others.stacks.iter();
            facts.extend(added.map(|(id, stack)| (*id, Some(stack.facts.clone()))));
            let written = old
                .into_iter()
                .chain([others])
                .flat_map(|it| it.writers.keys());
            diff.shared.extend(written.cloned().map(SharedKey::State));
        }
        let keys = update_index(&mut claims, facts.into_iter().collect());
        diff.shared.extend(keys);
        let others = others.clone();
        self.elsewhere = Some(Arc::new(Elsewhere { others, claims }));
    }

    /// Returns the index that compares the workspace with other repositories, or `None` if no
    /// stacks from other repositories are loaded.
    pub fn claims_elsewhere(&self) -> Option<&ClaimIndex> {
        Some(&self.elsewhere.as_ref()?.claims)
    }

    /// Returns the workspace's own index, followed by the cross-repository one if it exists.
    pub fn claim_indexes(&self) -> impl Iterator<Item = &ClaimIndex> {
        [&self.claims].into_iter().chain(self.claims_elsewhere())
    }

    /// Returns the index that produced `conflict`.
    pub fn claims_of(&self, conflict: &Conflict) -> &ClaimIndex {
        let is_between = |_: &_| conflict.parties().any(|party| party.stack.is_elsewhere());
        let elsewhere = self.claims_elsewhere().filter(is_between);
        elsewhere.unwrap_or(&self.claims)
    }

    /// Returns the published record of a resource instance in another repository, or `None` for one
    /// in the workspace.
    pub fn row_elsewhere(&self, row: RowRef) -> Option<&Arc<IndexRow>> {
        let stack = self.elsewhere.as_ref()?.others.stacks.get(&row.stack)?;
        Some(&stack.uses[row.row.index()].row)
    }

    /// Returns the first published record of a stack in another repository, or `None` for a stack
    /// in the workspace.
    pub fn first_row_elsewhere(&self, stack: StackId) -> Option<&IndexRow> {
        self.row_elsewhere(RowRef {
            stack,
            row: RowId::new(0),
        })
        .map(|row| &**row)
    }

    /// Formats the address of a resource instance, which may be in another repository. Returns
    /// `None` if that repository's details are hidden.
    pub fn address_text(&self, row: RowRef) -> Option<String> {
        match self.row_elsewhere(row) {
            Some(published) => published.shown_address().map(String::from),
            None => Some(self.address(row).to_string()),
        }
    }

    /// Finds the first published record in which a stack in another repository uses `subject`.
    pub fn use_elsewhere(&self, stack: StackId, subject: &IndexSubject) -> Option<RowRef> {
        let row = self
            .elsewhere
            .as_ref()?
            .others
            .stacks
            .get(&stack)?
            .uses
            .iter()
            .position(|used| used.subject == *subject)
            .map(RowId::new)?;
        Some(RowRef { stack, row })
    }

    /// Returns the stacks in other repositories that write to a state address, each with its
    /// published records.
    pub(crate) fn writers_elsewhere(
        &self,
        address: &StateAddress,
    ) -> impl Iterator<Item = (StackId, &[OtherUse])> {
        self.elsewhere
            .as_deref()
            .into_iter()
            .flat_map(move |Elsewhere { others, .. }| {
                let writers = others.writers.get(address).into_iter().flatten();
                writers.map(|id| (*id, &*others.stacks[id].uses))
            })
    }

    /// Returns the [`FutureUse`] of an ID or name that a resource in another repository mentions.
    /// We can't predict that stack's next apply, so the use is assumed to stay unless it was
    /// published as ignored.
    pub(crate) fn published_use(&self, row: RowRef, mention: &Mention) -> FutureUse {
        let stack = self
            .elsewhere
            .as_ref()
            .and_then(|it| it.others.stacks.get(&row.stack));
        let address = self.row_elsewhere(row).and_then(|it| it.resource_address());
        // A mention whose address is hidden is treated as a resource of its own, so it is the first
        // of these records.
        let mut rows = stack.into_iter().flat_map(|it| &it.uses[row.row.index()..]);
        let is_ignored = rows.find_map(|OtherUse { row, .. }| match row.details.usage {
            IndexUsage::MentionsId { id, is_ignored, .. }
            | IndexUsage::MentionsName { id, is_ignored, .. } => {
                let has_attribute = row.attribute().is_none_or(|it| it == mention.attribute);
                (id == mention.id && row.resource_address() == address && has_attribute)
                    .then_some(is_ignored)
            }
            _ => None,
        });
        if is_ignored == Some(true) {
            FutureUse::Ignored
        } else {
            FutureUse::Stays
        }
    }

    /// Returns the resource instance that `target` refers to. For a whole stack in another
    /// repository, returns the published record of its backend instead.
    pub fn published_target(&self, target: RowOrStack) -> Option<RowRef> {
        target.row().or_else(|| {
            let address = self
                .claims_elsewhere()?
                .facts(target.stack)
                .state
                .address
                .as_ref();
            self.use_elsewhere(target.stack, &IndexSubject::state(address?)?)
        })
    }

    /// While the organization index isn't responding, returns the age of its last response,
    /// formatted for display.
    pub fn index_outdated_by(&self) -> Option<&str> {
        self.elsewhere.as_ref()?.others.outdated_by.as_deref()
    }

    /// Returns the noun to use in messages for a resource instance's object, such as "bucket". The
    /// instance may be in another repository.
    pub fn noun(&self, row: RowRef) -> &str {
        let address = if row.stack.is_elsewhere() {
            self.claims_elsewhere().and_then(|it| it.address(row))
        } else {
            Some(self.address(row))
        };
        address.map_or("resource", |it| object_noun(&it.resource_type))
    }

    /// Names a resource and its stack in a sentence, even one in another repository. For a whole
    /// stack, names just the stack.
    pub fn describe_party(&self, party: impl Into<RowOrStack>) -> String {
        let party = party.into();
        let Some(row) = party.row() else {
            return party.stack.to_string();
        };
        match self.row_elsewhere(row) {
            Some(published) => published.describe(),
            None => describe_resource(self.address(row), row.stack.name()),
        }
    }
}
