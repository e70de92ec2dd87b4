//! The stacks of a workspace, by id.
//!
//! A root module with the Terraform workspaces `test` and `prod` has two states, and so two
//! entries.

use std::sync::{Arc, OnceLock};

use gantrycd_inputs::project::StackId;
use rayon::prelude::*;
use rustc_hash::FxHashMap;

use crate::model::Stack;

use super::lazy_stack::LazyStack;
use super::redaction::{Redaction, has_sensitive_names};

/// Stacks, sorted by name. Cheap to clone.
///
/// Every access to a [`Stack`] plans it if the cache had its results. Code that runs for all stacks
/// at each start should use [`Self::lazy`] and [`Self::iter_lazy`].
#[derive(Clone, Default)]
pub struct Stacks {
    sorted: Arc<[Arc<LazyStack>]>,
    positions: Arc<FxHashMap<StackId, usize>>,
    /// See [`Self::with_temporary`].
    temporary: Option<Arc<Stack>>,
    pub(super) redaction: Arc<OnceLock<Redaction>>,
}

impl Stacks {
    pub fn new(sorted: Vec<Arc<LazyStack>>) -> Self {
        debug_assert!(sorted.is_sorted_by(|a, b| a.id < b.id));
        let positions = sorted.iter().map(|stack| stack.id).zip(0..);
        Self {
            positions: Arc::new(positions.collect()),
            sorted: sorted.into(),
            temporary: None,
            redaction: Arc::default(),
        }
    }

    /// The same list with new versions of some stacks.
    pub fn with_versions(&self, versions: impl IntoIterator<Item = Arc<LazyStack>>) -> Self {
        let mut stacks = self.clone();
        stacks.temporary = None;
        for new in versions {
            if new.plan.is_some()
                || has_sensitive_names(&new)
                || has_sensitive_names(self.lazy(new.id))
            {
                stacks.redaction = Arc::default();
            }
            let position = self.position(new.id);
            Arc::make_mut(&mut stacks.sorted)[position] = new;
        }
        stacks
    }

    /// The same list, in which the id of a stack gives a [temporary copy](Stack::temporary).
    pub fn with_temporary(&self, id: StackId) -> Self {
        Self {
            temporary: self.try_plan(id).map(|stack| stack.temporary().into()),
            ..self.clone()
        }
    }

    pub fn has_same_ids(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.positions, &other.positions) || self.ids().eq(other.ids())
    }

    pub fn len(&self) -> usize {
        self.sorted.len()
    }

    pub fn is_empty(&self) -> bool {
        self.sorted.is_empty()
    }

    /// Returns a stack with its rows. That plans it, unless it is planned already.
    ///
    /// # Panics
    /// If the list lacks the stack.
    pub fn plan(&self, id: StackId) -> &Arc<Stack> {
        self.try_plan(id).expect("the stack is in this list")
    }

    /// Like [`Self::plan`], but returns `None` if the list lacks the stack.
    pub fn try_plan(&self, id: StackId) -> Option<&Arc<Stack>> {
        match &self.temporary {
            Some(stack) if stack.id == id => Some(stack),
            _ => Some(self.get_lazy(id)?.force()),
        }
    }

    /// Like [`Self::plan`], for a position in the order of names.
    pub fn plan_at(&self, position: usize) -> &Arc<Stack> {
        self.sorted[position].force()
    }

    pub fn get_lazy(&self, id: StackId) -> Option<&Arc<LazyStack>> {
        Some(&self.sorted[*self.positions.get(&id)?])
    }

    pub fn lazy(&self, id: StackId) -> &Arc<LazyStack> {
        &self.sorted[self.position(id)]
    }

    pub fn iter_lazy(&self) -> std::slice::Iter<'_, Arc<LazyStack>> {
        self.sorted.iter()
    }

    /// Plans all stacks that the cache left unplanned, and returns all.
    pub fn plan_all(&self) -> impl DoubleEndedIterator<Item = &Arc<Stack>> + Clone {
        // A worker that waits for others runs further tasks, which could wait for its own result.
        if rayon::current_thread_index().is_none()
            && self.iter_lazy().any(|stack| stack.if_planned().is_none())
        {
            self.par_plan_all().for_each(|_| {});
        }
        self.iter_lazy().map(|stack| stack.force())
    }

    pub fn par_plan_all(&self) -> impl IndexedParallelIterator<Item = &Arc<Stack>> {
        self.sorted.par_iter().map(|stack| stack.force())
    }

    /// The position of a stack in the order of names.
    pub fn position(&self, id: StackId) -> usize {
        self.positions[&id]
    }

    pub fn ids(&self) -> impl Iterator<Item = StackId> + Clone {
        self.iter_lazy().map(|stack| stack.id)
    }
}
