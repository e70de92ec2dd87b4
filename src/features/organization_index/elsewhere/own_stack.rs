//! Matches the workspace's own stacks with their entries in the organization index, first by name
//! and then by backend address.
//!
//! This keeps a stack from being mistaken for another repository's. It also lets a stack without
//! state, as in a fresh clone, use its published rows (the index's records of what it manages and
//! uses) instead.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::IndexSubject;
use gantrycd_inputs::published::{IndexKey, IndexRow};
use gantrycd_plan::LazyStack;

use crate::client::{IndexAnswers, PublishedVersion};

use super::IndexedCheckout;

/// The keys under which one of the workspace's stacks may appear in the organization index.
#[derive(Clone, Copy)]
pub struct OwnStackKeys {
    /// The key of the stack's name. `None` if the repository has no name or the stack is external.
    pub(super) stack: Option<IndexKey>,
    /// The key of the state's lineage, or of the published state that the stack uses. `None` if it
    /// has neither.
    pub state: Option<IndexKey>,
    /// The key of the backend address. `None` if the address is unknown or the state is local.
    pub(super) backend: Option<IndexKey>,
}

impl OwnStackKeys {
    pub fn new(
        snapshot: &Snapshot,
        checkout: &IndexedCheckout,
        repository: Option<&str>,
        stack: &LazyStack,
    ) -> Self {
        let repository = if stack.origin.is_external() {
            None
        } else {
            repository
        };
        let address = snapshot.claims.facts(stack.id).state.address.as_ref();
        let lineage = stack.stored_state().and_then(|state| state.lineage());
        Self {
            stack: repository.map(|it| IndexKey::for_stack(it, &checkout.stack_name(stack))),
            state: match &stack.published {
                Some(published) => Some(published.source.state_key),
                None => lineage.map(IndexKey::for_lineage),
            },
            backend: address.and_then(IndexSubject::state).map(|it| it.key()),
        }
    }

    /// Whether `version` is a version of this stack's own state. A copied state has the same
    /// lineage, so the backend address must match too, or the stack name if either address is
    /// unknown.
    pub fn has_state(&self, version: &PublishedVersion) -> bool {
        self.state == Some(version.state_key)
            && match self.backend.zip(version.backend_key) {
                Some((own, published)) => own == published,
                None => self.stack == Some(version.stack_key),
            }
    }

    /// Whether the stack's backend address and the `published` one are both known and differ.
    pub(super) fn has_other_backend(&self, published: Option<IndexKey>) -> bool {
        let pair = self.backend.zip(published);
        pair.is_some_and(|(own, published)| own != published)
    }
}

/// A stack without local state, for which rows from the index can be used instead.
pub(super) struct StatelessStack {
    /// The stack's name in the workspace.
    pub name: Box<str>,
    pub keys: OwnStackKeys,
    /// Whether the stack's backend address is certain and isn't shared with another stack in the
    /// workspace.
    pub has_unique_backend: bool,
    /// The key of the published stack whose rows this stack already uses.
    pub source: Option<IndexKey>,
    pub is_selected: bool,
}

impl StatelessStack {
    /// Chooses the published rows to use as this stack's state. A match by name is preferred,
    /// followed by the most recently published of the `candidates` with the same backend address.
    pub(super) fn choose_rows<'a>(
        &self,
        candidates: &BTreeSet<IndexKey>,
        answers: &'a IndexAnswers,
    ) -> Option<&'a Arc<[IndexRow]>> {
        let rows_of = |key: &IndexKey| Some(&answers.by_stack.get(key)?.rows);
        let backend_of = |rows: &[IndexRow]| rows.iter().find_map(IndexRow::backend_key);
        let by_name = self.keys.stack.as_ref().and_then(rows_of);
        // Rows published from a different backend address say nothing about the state that
        // Terraform would load now.
        let by_name = by_name
            .filter(|rows| !rows.is_empty() && !self.keys.has_other_backend(backend_of(rows)));
        if let Some(rows) = by_name {
            return is_one_visible_state(rows).then_some(rows);
        }
        if !self.has_unique_backend {
            return None;
        }
        let backend = self.keys.backend?;
        let by_backend = candidates.iter().filter_map(rows_of);
        by_backend
            .filter(|rows| is_one_visible_state(rows) && backend_of(rows) == Some(backend))
            .max_by_key(|rows| rows[0].stack.published_at)
    }
}

/// Whether all rows belong to a single state that isn't hidden. Hidden rows lack resource
/// addresses, and if a stack was published under several `--instance` names, we can't tell which
/// one this checkout represents.
fn is_one_visible_state(rows: &[IndexRow]) -> bool {
    let mut stacks = rows.iter().map(|row| &row.stack);
    stacks.next().is_some_and(|first| {
        !first.is_hidden() && stacks.all(|other| other.state_key == first.state_key)
    })
}
