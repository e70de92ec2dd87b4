//! The list of all stacks in a workspace, with lookup by ID. Each entry is a `LazyStack`, which is
//! only planned once a caller needs its resources.
//!
//! There is one entry per state. A root module with the Terraform workspaces `test` and `prod`
//! therefore has two.

use std::sync::{Arc, OnceLock};

use gantrycd_inputs::project::StackId;
use rayon::prelude::*;
use rustc_hash::FxHashMap;

use crate::model::Stack;

use super::lazy_stack::LazyStack;
use super::redaction::{Redaction, has_sensitive_names};

/// The stacks of a workspace, sorted by name. Cheap to clone.
///
/// Accessing a [`Stack`] plans it, if so far only its cached results were loaded. Code that visits
/// every stack at startup should use [`Self::lazy`] and [`Self::iter_lazy`] instead.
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

    /// Returns a copy of the list with some stacks replaced by new versions.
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

    /// Returns a copy of the list in which planning `id` yields a [temporary
    /// copy](Stack::temporary) of that stack.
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

    /// Returns a stack with its resource instances, planning it first if necessary.
    ///
    /// # Panics
    ///
    /// If the stack isn't in the list.
    pub fn plan(&self, id: StackId) -> &Arc<Stack> {
        self.try_plan(id).expect("the stack is in this list")
    }

    /// Like [`Self::plan`], but returns `None` if the stack isn't in the list.
    pub fn try_plan(&self, id: StackId) -> Option<&Arc<Stack>> {
        match &self.temporary {
            Some(stack) if stack.id == id => Some(stack),
            _ => Some(self.get_lazy(id)?.force()),
        }
    }

    /// Returns the stack at an index in the sorted list, planning it first if necessary.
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

    /// Returns all stacks, planning any that haven't been planned yet.
    pub fn plan_all(&self) -> impl DoubleEndedIterator<Item = &Arc<Stack>> + Clone {
        // Only parallelize from outside the thread pool. A waiting worker runs other tasks, and one
        // of them could deadlock waiting for that worker's own result.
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

    /// Returns a stack's index in the sorted list.
    pub fn position(&self, id: StackId) -> usize {
        self.positions[&id]
    }

    pub fn ids(&self) -> impl Iterator<Item = StackId> + Clone {
        self.iter_lazy().map(|stack| stack.id)
    }
}
