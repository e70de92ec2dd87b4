//! A cache for lists whose items are decoded on demand.
//!
//! Large lists, such as a stack's resource instances, are stored in a compact (*packed*) encoding
//! to save memory. A [`LazyList`] sits next to the packed data and holds the items that have been
//! unpacked so far.

use std::sync::OnceLock;

use elsa::sync::FrozenBTreeMap;

/// The items that have been unpacked from a compactly encoded list. Callers usually need either a
/// few items or all of them, so the two cases are cached separately.
pub struct LazyList<T> {
    all: OnceLock<Box<[T]>>,
    single: FrozenBTreeMap<usize, Box<T>>,
}

impl<T> Default for LazyList<T> {
    fn default() -> Self {
        Self {
            all: OnceLock::new(),
            single: FrozenBTreeMap::new(),
        }
    }
}

impl<T> From<Vec<T>> for LazyList<T> {
    fn from(items: Vec<T>) -> Self {
        Self {
            all: items.into_boxed_slice().into(),
            single: FrozenBTreeMap::new(),
        }
    }
}

impl<T> LazyList<T> {
    /// Returns the item at `position`, calling `unpack` if it isn't cached yet. The position must
    /// be in bounds.
    #[inline]
    pub fn get(&self, position: usize, unpack: impl FnOnce() -> T) -> &T {
        if let Some(all) = self.all.get() {
            return &all[position];
        }
        let known = self.single.get(&position);
        known.unwrap_or_else(|| self.single.insert(position, unpack().into()))
    }

    #[inline]
    pub fn all(&self, unpack: impl FnOnce() -> Vec<T>) -> &[T] {
        self.all.get_or_init(|| unpack().into())
    }

    pub fn has_all(&self) -> bool {
        self.all.get().is_some()
    }

    /// Returns the number of distinct items that have been unpacked.
    pub fn unpacked_count(&self) -> usize {
        self.all
            .get()
            .map_or_else(|| self.single.len(), |all| all.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_item_is_unpacked_once() {
        let list = LazyList::default();
        assert_eq!(*list.get(1, || 'b'), 'b');
        assert_eq!(*list.get(1, || unreachable!()), 'b');
        assert_eq!((list.unpacked_count(), list.has_all()), (1, false));

        assert_eq!(list.all(|| vec!['a', 'b', 'c']), ['a', 'b', 'c']);
        assert_eq!(*list.get(2, || unreachable!()), 'c');
        assert_eq!((list.unpacked_count(), list.has_all()), (3, true));
    }
}
