//! The stacks of a workspace, by id.

use std::ops::{Deref, Index};
use std::sync::Arc;

use rustc_hash::FxHashMap;

use crate::project::StackId;

use super::Stack;

/// Stacks, sorted by name. Cheap to clone.
#[derive(Clone, Default, Debug)]
pub struct Stacks {
    sorted: Arc<[Arc<Stack>]>,
    positions: Arc<FxHashMap<StackId, usize>>,
}

impl Stacks {
    pub(crate) fn new(sorted: Vec<Arc<Stack>>) -> Self {
        debug_assert!(sorted.is_sorted_by(|a, b| a.id < b.id));
        let positions = sorted.iter().map(|stack| stack.id).zip(0..);
        Self {
            positions: Arc::new(positions.collect()),
            sorted: sorted.into(),
        }
    }

    pub(crate) fn get(&self, id: StackId) -> Option<&Arc<Stack>> {
        Some(&self.sorted[*self.positions.get(&id)?])
    }

    /// The position of a stack in the order of names.
    pub(crate) fn position(&self, id: StackId) -> usize {
        self.positions[&id]
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = StackId> + Clone {
        self.iter().map(|stack| stack.id)
    }
}

impl Deref for Stacks {
    type Target = [Arc<Stack>];

    fn deref(&self) -> &Self::Target {
        &self.sorted
    }
}

impl Index<StackId> for Stacks {
    type Output = Arc<Stack>;

    fn index(&self, id: StackId) -> &Arc<Stack> {
        &self.sorted[self.position(id)]
    }
}

/// By position in the order of names.
impl Index<usize> for Stacks {
    type Output = Arc<Stack>;

    fn index(&self, position: usize) -> &Arc<Stack> {
        &self.sorted[position]
    }
}

impl<'a> IntoIterator for &'a Stacks {
    type Item = &'a Arc<Stack>;
    type IntoIter = std::slice::Iter<'a, Arc<Stack>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
