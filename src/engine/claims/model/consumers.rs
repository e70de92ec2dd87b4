//! Stores the resources or stacks affected by a conflict, in a list that several conflicts can
//! share.
//!
//! If a thousand stacks configure the same bucket's notifications, each one affects all the others,
//! and separate lists would take quadratic space. Instead, the conflicts share one list, and each
//! selects ranges from it.

use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;

use rustc_hash::FxHashMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smallvec::SmallVec;

use crate::model::conflict::AffectedConsumer;
use crate::model::keys::RowOrStack;

/// Selections smaller than this are copied into their own list, so that no time is spent on the
/// unselected consumers.
const MIN_SHARED: usize = 32;

/// A list of affected consumers that is cheap to clone.
#[derive(Clone, Debug)]
pub struct AffectedConsumers {
    list: Arc<[AffectedConsumer]>,
    /// The selected ranges of `list`, in ascending order.
    ranges: SmallVec<Range<usize>, 2>,
}

impl AffectedConsumers {
    /// Selects the consumers at `positions`, which must be in ascending order.
    pub(crate) fn select(list: &Arc<[AffectedConsumer]>, positions: &[usize]) -> Self {
        if positions.len() < MIN_SHARED {
            return positions.iter().map(|at| list[*at].clone()).collect();
        }
        let runs = positions.chunk_by(|a, b| a + 1 == *b);
        Self {
            list: list.clone(),
            ranges: runs.map(|run| run[0]..run[0] + run.len()).collect(),
        }
    }

    fn slices(&self) -> impl Iterator<Item = &[AffectedConsumer]> + Clone {
        self.ranges.iter().map(|range| &self.list[range.clone()])
    }

    pub fn iter(&self) -> impl Iterator<Item = &AffectedConsumer> + Clone {
        self.slices().flatten()
    }

    /// Returns the consumers for editing, copying them first if they are shared.
    pub fn to_mut(&mut self) -> &mut [AffectedConsumer] {
        if self.len() < self.list.len() {
            *self = self.iter().cloned().collect();
        }
        Arc::make_mut(&mut self.list)
    }

    /// Applies `update` to the consumers of several conflicts. A shared list is only updated once,
    /// and remains shared.
    pub fn update_all<'a>(
        all: impl Iterator<Item = &'a mut Self>,
        update: impl Fn(&mut AffectedConsumer),
    ) {
        // The map is keyed by address. Each entry keeps the old list alive, so that its address
        // can't be reused.
        let mut updated = FxHashMap::default();
        for consumers in all {
            let (_, list) = updated.entry(consumers.list.as_ptr()).or_insert_with(|| {
                let mut list = consumers.list.clone();
                Arc::make_mut(&mut list).iter_mut().for_each(&update);
                (consumers.list.clone(), list)
            });
            consumers.list = list.clone();
        }
    }

    pub fn len(&self) -> usize {
        self.ranges.iter().map(Range::len).sum()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the first consumer.
    ///
    /// # Panics
    ///
    /// If the list is empty, which a conflict's list never is.
    pub fn first(&self) -> &AffectedConsumer {
        &self.list[self.ranges[0].start]
    }

    /// Whether `party` is in the list. The consumers must be sorted.
    pub(crate) fn contains(&self, party: RowOrStack) -> bool {
        self.slices()
            .any(|slice| slice.binary_search_by_key(&party, |it| it.party).is_ok())
    }

    /// Returns the parties that aren't in `other`, whose consumers must be sorted.
    pub fn difference<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = RowOrStack> {
        let is_shared = Arc::ptr_eq(&self.list, &other.list);
        let is_common =
            move |at: &usize| is_shared && other.ranges.iter().any(|it| it.contains(at));
        let positions = self.ranges.iter().cloned().flatten();
        let parties = positions
            .filter(move |at| !is_common(at))
            .map(|at| self.list[at].party);
        parties.filter(|party| !other.contains(*party))
    }
}

impl FromIterator<AffectedConsumer> for AffectedConsumers {
    fn from_iter<T: IntoIterator<Item = AffectedConsumer>>(consumers: T) -> Self {
        let list: Arc<[_]> = consumers.into_iter().collect();
        let ranges = std::iter::once(0..list.len()).collect();
        Self { list, ranges }
    }
}

impl From<Vec<AffectedConsumer>> for AffectedConsumers {
    fn from(consumers: Vec<AffectedConsumer>) -> Self {
        consumers.into_iter().collect()
    }
}

impl From<AffectedConsumer> for AffectedConsumers {
    fn from(consumer: AffectedConsumer) -> Self {
        Self::from_iter([consumer])
    }
}

impl PartialEq for AffectedConsumers {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.list, &other.list) && self.ranges == other.ranges
            || self.iter().eq(other.iter())
    }
}

impl Eq for AffectedConsumers {}

impl Hash for AffectedConsumers {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.len().hash(hasher);
        self.iter().for_each(|consumer| consumer.hash(hasher));
    }
}

impl Serialize for AffectedConsumers {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.iter().collect::<Vec<_>>().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for AffectedConsumers {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::from)
    }
}
