//! Finds the stacks of this workspace in the index: by their names, else by their backend
//! addresses.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::IndexSubject;
use gantrycd_inputs::published::{IndexKey, IndexRow};
use gantrycd_plan::LazyStack;

use crate::organization_index::{IndexAnswers, PublishedVersion};

use super::IndexedCheckout;

/// The keys under which the index may know a stack of this workspace.
#[derive(Clone, Copy)]
pub struct OwnStackKeys {
    /// `None` if the repository has no name.
    pub(super) stack: Option<IndexKey>,
    /// `None` without a lineage.
    pub state: Option<IndexKey>,
    /// `None` if the address of the state is unknown or local.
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

    /// Whether a published state is a version of this stack's state, and not a copy of it.
    pub fn has_state(&self, version: &PublishedVersion) -> bool {
        self.state == Some(version.state_key)
            && match self.backend.zip(version.backend_key) {
                Some((own, published)) => own == published,
                None => self.stack == Some(version.stack_key),
            }
    }

    /// Whether both addresses are known, and differ.
    pub(super) fn has_other_backend(&self, published: Option<IndexKey>) -> bool {
        let pair = self.backend.zip(published);
        pair.is_some_and(|(own, published)| own != published)
    }
}

/// A stack without a state. Published rows can stand in for it.
pub(super) struct StatelessStack {
    /// Its name in the workspace.
    pub name: Box<str>,
    pub keys: OwnStackKeys,
    /// Whether its backend address is certain, and no other stack of the workspace has it.
    pub has_unique_backend: bool,
    /// The published stack whose rows this stack already uses.
    pub source: Option<IndexKey>,
    pub is_selected: bool,
}

impl StatelessStack {
    /// Chooses among the rows of the published stacks in `candidates`.
    pub(super) fn choose_rows<'a>(
        &self,
        candidates: &BTreeSet<IndexKey>,
        answers: &'a IndexAnswers,
    ) -> Option<&'a Arc<[IndexRow]>> {
        let rows_of = |key: &IndexKey| Some(&answers.by_stack.get(key)?.rows);
        let backend_of = |rows: &[IndexRow]| rows.iter().find_map(IndexRow::backend_key);
        let by_name = self.keys.stack.as_ref().and_then(rows_of);
        // Rows from another address prove nothing about the state that Terraform loads now.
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

/// Whether all rows belong to one state that is not hidden. Hidden rows have no addresses, and it
/// is unknown which of several instances a checkout represents.
fn is_one_visible_state(rows: &[IndexRow]) -> bool {
    let mut stacks = rows.iter().map(|row| &row.stack);
    stacks.next().is_some_and(|first| {
        !first.is_hidden() && stacks.all(|other| other.state_key == first.state_key)
    })
}
