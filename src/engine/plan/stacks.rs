//! The stacks of a workspace, by id.

use std::ops::{Deref, Index};
use std::sync::{Arc, OnceLock};

use rayon::prelude::*;
use rustc_hash::FxHashMap;

use crate::inputs::project::StackId;

use super::{LazyStack, Stack};

/// Stacks, sorted by name. Cheap to clone.
///
/// Every access to a [`Stack`] plans it if the cache had its results. Code that runs for all stacks at
/// each start should use [`Self::lazy`] and [`Self::iter_lazy`].
#[derive(Clone, Default)]
pub struct Stacks {
    sorted: Arc<[Arc<LazyStack>]>,
    positions: Arc<FxHashMap<StackId, usize>>,
    planned: Arc<OnceLock<Box<[Arc<Stack>]>>>,
}

impl Stacks {
    fn new(sorted: Vec<Arc<LazyStack>>) -> Self {
        debug_assert!(sorted.is_sorted_by(|a, b| a.id < b.id));
        let positions = sorted.iter().map(|stack| stack.id).zip(0..);
        Self {
            positions: Arc::new(positions.collect()),
            sorted: sorted.into(),
            planned: Arc::default(),
        }
    }

    /// Like [`Self::new`]. It shares the positions if the ids are the same.
    pub(crate) fn updated(&self, sorted: Vec<Arc<LazyStack>>) -> Self {
        let is_same =
            |(a, b): (&Arc<LazyStack>, &Arc<LazyStack>)| Arc::ptr_eq(a, b) || a.id == b.id;
        if sorted.len() != self.len() || !sorted.iter().zip(self.iter_lazy()).all(is_same) {
            return Self::new(sorted);
        }
        Self {
            positions: self.positions.clone(),
            sorted: sorted.into(),
            planned: Arc::default(),
        }
    }

    pub(crate) fn has_same_ids(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.positions, &other.positions) || self.ids().eq(other.ids())
    }

    pub fn len(&self) -> usize {
        self.sorted.len()
    }

    pub fn is_empty(&self) -> bool {
        self.sorted.is_empty()
    }

    pub(crate) fn get(&self, id: StackId) -> Option<&Arc<Stack>> {
        Some(self.get_lazy(id)?.force())
    }

    pub(crate) fn get_lazy(&self, id: StackId) -> Option<&Arc<LazyStack>> {
        Some(&self.sorted[*self.positions.get(&id)?])
    }

    pub(crate) fn lazy(&self, id: StackId) -> &Arc<LazyStack> {
        &self.sorted[self.position(id)]
    }

    pub(crate) fn iter_lazy(&self) -> std::slice::Iter<'_, Arc<LazyStack>> {
        self.sorted.iter()
    }

    /// The position of a stack in the order of names.
    pub(crate) fn position(&self, id: StackId) -> usize {
        self.positions[&id]
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = StackId> + Clone {
        self.iter_lazy().map(|stack| stack.id)
    }
}

impl Deref for Stacks {
    type Target = [Arc<Stack>];

    fn deref(&self) -> &Self::Target {
        // A worker that waits for others runs further tasks, which could wait for its own result.
        if self.planned.get().is_none()
            && rayon::current_thread_index().is_none()
            && self.iter_lazy().any(|stack| stack.if_planned().is_none())
        {
            self.sorted.par_iter().for_each(|stack| _ = stack.force());
        }
        let all = self.iter_lazy().map(|stack| stack.force().clone());
        self.planned.get_or_init(|| all.collect())
    }
}

impl Index<StackId> for Stacks {
    type Output = Arc<Stack>;

    fn index(&self, id: StackId) -> &Arc<Stack> {
        self.lazy(id).force()
    }
}

/// By position in the order of names.
impl Index<usize> for Stacks {
    type Output = Arc<Stack>;

    fn index(&self, position: usize) -> &Arc<Stack> {
        self.sorted[position].force()
    }
}

impl<'a> IntoIterator for &'a Stacks {
    type Item = &'a Arc<Stack>;
    type IntoIter = std::slice::Iter<'a, Arc<Stack>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
