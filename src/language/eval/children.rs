//! Shared storage for a value's *children*: the elements of a list, set or tuple, or the entries of
//! a map or object.
//!
//! A map can have thousands of entries and be referenced by every instance of a block, so referring
//! to it or asking for its size must not traverse it. Size information is therefore computed once,
//! on construction. Each child's origin also lists the references it passed through, such as
//! `local.tags`, and those are added lazily.

use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};
use std::{fmt, mem};

use super::value::{Marks, ReferenceStep, Value, ValueData, ValueEntry};

/// The elements or entries of a collection, shared between clones. Dereferences to a slice.
#[derive(Clone)]
pub struct Children<T> {
    stored: Arc<StoredChildren<T>>,
    reference: Option<Arc<PendingReference<T>>>,
}

struct StoredChildren<T> {
    all: Box<[T]>,
    contents: Contents,
    /// The element indices sorted by string value, built on the first search. It holds `None`
    /// unless every element is a known string.
    by_text: OnceLock<Option<Box<[usize]>>>,
}

/// A reference to the collection as a whole, which is added to the children's origins when they are
/// first read.
struct PendingReference<T> {
    step: Arc<ReferenceStep>,
    applied: OnceLock<Arc<StoredChildren<T>>>,
}

/// Summary information about a value and everything nested in it. Shared parts are counted each
/// time they occur, so the sizes can exceed the actual memory use.
#[derive(Clone, Copy, Default)]
pub(super) struct Contents {
    pub(super) values: usize,
    /// The total length in bytes of all strings and keys.
    pub(super) bytes: usize,
    /// The number of nesting levels below the value.
    pub(super) depth: usize,
    pub(super) marks: Marks,
    pub(super) has_unknown: bool,
    /// Whether any leaf value is missing its origin.
    pub(super) lacks_origin: bool,
}

/// An item in a collection: either an element or a key-value entry.
pub trait Child: Clone {
    /// Returns the child's key and value. Elements have an empty key.
    fn key_and_value(&self) -> (&str, &Value);

    fn value_mut(&mut self) -> &mut Value;
}

impl Child for Value {
    fn key_and_value(&self) -> (&str, &Value) {
        ("", self)
    }

    fn value_mut(&mut self) -> &mut Value {
        self
    }
}

impl Child for ValueEntry {
    fn key_and_value(&self) -> (&str, &Value) {
        (&self.key, &self.value)
    }

    fn value_mut(&mut self) -> &mut Value {
        &mut self.value
    }
}

impl<T: Child> Children<T> {
    /// Returns a copy of the child at `position`, applying any pending reference to that child
    /// alone.
    pub(super) fn pick(&self, position: usize) -> Option<T> {
        let mut child = self.stored.all.get(position)?.clone();
        if let Some(reference) = &self.reference {
            child.value_mut().add_reference(&reference.step);
        }
        Some(child)
    }

    pub(super) fn position_of(&self, key: &str) -> Option<usize> {
        let all = &self.stored.all;
        all.binary_search_by(|it| it.key_and_value().0.cmp(key))
            .ok()
    }

    pub(super) fn is_shared(&self) -> bool {
        Arc::strong_count(&self.stored) > 1
    }

    fn add_reference(&mut self, step: &Arc<ReferenceStep>) {
        self.stored = self.apply_reference().clone();
        self.reference = Some(Arc::new(PendingReference {
            step: step.clone(),
            applied: OnceLock::new(),
        }));
    }

    fn apply_reference(&self) -> &Arc<StoredChildren<T>> {
        let Some(reference) = &self.reference else {
            return &self.stored;
        };
        reference.applied.get_or_init(|| {
            let mut all = self.stored.all.clone();
            let contents = self.stored.contents;
            for child in &mut all {
                child.value_mut().add_reference(&reference.step);
            }
            Arc::new(StoredChildren {
                all,
                contents,
                by_text: OnceLock::new(),
            })
        })
    }
}

impl Children<Value> {
    /// Finds the index of the first element equal to `text`, using binary search. Returns `None`
    /// unless every element is a known string.
    pub(super) fn search_text(&self, text: &str) -> Option<Result<usize, Absent>> {
        let StoredChildren { all, by_text, .. } = &*self.stored;
        let sorted = by_text.get_or_init(|| {
            let mut positions: Box<[_]> = (0..all.len()).collect();
            positions.sort_unstable_by_key(|at| (all[*at].as_text(), *at));
            all.iter()
                .all(|it| it.as_text().is_some())
                .then_some(positions)
        });
        let sorted = sorted.as_ref()?;
        let first = sorted.get(sorted.partition_point(|at| all[*at].as_text() < Some(text)));
        Some(
            first
                .copied()
                .filter(|at| all[*at].as_text() == Some(text))
                .ok_or(Absent),
        )
    }
}

pub(super) struct Absent;

impl Value {
    /// Whether both values are clones of the same known collection. This compares pointers instead
    /// of children, so collections that are merely equal don't match unless they are empty.
    pub(super) fn shares_children_with(&self, other: &Self) -> bool {
        let elements = self.element_list().zip(other.element_list());
        let entries = self.entry_list().zip(other.entry_list());
        let is_shared = elements.is_some_and(|(a, b)| Arc::ptr_eq(&a.stored, &b.stored))
            || entries.is_some_and(|(a, b)| Arc::ptr_eq(&a.stored, &b.stored))
            || self.child_count() + other.child_count() == 0 && self.data == other.data;
        is_shared
            && self.is_known()
            && self.marks == other.marks
            && mem::discriminant(&self.data) == mem::discriminant(&other.data)
    }

    pub(super) fn element_list(&self) -> Option<&Children<Value>> {
        match &self.data {
            ValueData::Tuple(elements)
            | ValueData::List(_, elements)
            | ValueData::Set(_, elements) => Some(elements),
            _ => None,
        }
    }

    pub(super) fn entry_list(&self) -> Option<&Children<ValueEntry>> {
        match &self.data {
            ValueData::Map(_, entries) | ValueData::Object(entries) => Some(entries),
            ValueData::Partial(partial) => Some(&partial.entries),
            _ => None,
        }
    }

    pub(super) fn pick_element(&self, position: usize) -> Option<Value> {
        self.element_list()?.pick(position)
    }

    pub(super) fn pick_entry(&self, key: &str) -> Option<ValueEntry> {
        let entries = self.entry_list()?;
        entries.pick(entries.position_of(key)?)
    }

    pub(super) fn child_count(&self) -> usize {
        self.element_list().map_or(0, |it| it.stored.all.len())
            + self.entry_list().map_or(0, |it| it.stored.all.len())
    }

    #[inline]
    pub(super) fn contents(&self) -> Contents {
        let inner = match (self.element_list(), self.entry_list()) {
            (Some(elements), _) => elements.stored.contents,
            (_, Some(entries)) => entries.stored.contents,
            (None, None) => Contents::default(),
        };
        Contents {
            values: inner.values.saturating_add(1),
            bytes: self.as_text().map_or(inner.bytes, str::len),
            depth: inner.depth,
            marks: inner.marks | self.marks,
            has_unknown: inner.has_unknown || !self.is_known(),
            lacks_origin: inner.lacks_origin || inner.values == 0 && self.origin.is_none(),
        }
    }

    /// Records that this value and everything in it passed through the reference `step`, whose
    /// `previous` field must be `None`.
    pub(super) fn add_reference(&mut self, step: &Arc<ReferenceStep>) {
        if let Some(origin) = &mut self.origin {
            origin.last_reference = Some(match origin.last_reference.take() {
                None => step.clone(),
                previous => Arc::new(ReferenceStep {
                    reference: step.reference.clone(),
                    location: step.location.clone(),
                    previous,
                }),
            });
        }
        match &mut self.data {
            ValueData::Tuple(elements)
            | ValueData::List(_, elements)
            | ValueData::Set(_, elements) => elements.add_reference(step),
            ValueData::Map(_, entries) | ValueData::Object(entries) => entries.add_reference(step),
            ValueData::Partial(partial) => Arc::make_mut(partial).entries.add_reference(step),
            _ => {}
        }
    }
}

impl<T: Child> Deref for Children<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.apply_reference().all
    }
}

impl<T: Child> From<Vec<T>> for Children<T> {
    fn from(all: Vec<T>) -> Self {
        let mut contents = Contents::default();
        for (key, value) in all.iter().map(T::key_and_value) {
            let child = value.contents();
            contents.values = contents.values.saturating_add(child.values);
            contents.bytes = contents
                .bytes
                .saturating_add(child.bytes)
                .saturating_add(key.len());
            contents.depth = contents.depth.max(child.depth + 1);
            contents.marks |= child.marks;
            contents.has_unknown |= child.has_unknown;
            contents.lacks_origin |= child.lacks_origin;
        }
        let all = all.into_boxed_slice();
        Self {
            stored: Arc::new(StoredChildren {
                all,
                contents,
                by_text: OnceLock::new(),
            }),
            reference: None,
        }
    }
}

impl<T: Child> FromIterator<T> for Children<T> {
    fn from_iter<I: IntoIterator<Item = T>>(children: I) -> Self {
        children.into_iter().collect::<Vec<_>>().into()
    }
}

impl<T: Child> Default for Children<T> {
    fn default() -> Self {
        Vec::new().into()
    }
}

impl<T: Child + PartialEq> PartialEq for Children<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: Child + Hash> Hash for Children<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (**self).hash(hasher);
    }
}

impl<T: Child + fmt::Debug> fmt::Debug for Children<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}
