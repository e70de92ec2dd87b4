//! Finds the references behind the graph's dependency edges.
//!
//! A *read* goes through a data source or a Terragrunt block, and a *use* is an ID or name in an
//! attribute. A large workspace can have millions of uses, so an edge only counts them. The formats
//! that list them search again, for one consumer at a time.

use std::collections::{BTreeMap, HashMap};

use gantrycd_analysis::{Snapshot, configured_uses, second_matches};
use gantrycd_claims::{ClaimIndex, Link, StackDependency, links_from};
use gantrycd_inputs::project::StackId;
use rayon::prelude::*;

use super::Selection;
use super::neighbors::node_id;

/// The number of stacks whose uses are searched together, sharing the lookups of common names.
const BATCH_SIZE: usize = 8;

/// The nodes of a reader and an owner.
type Edge = (StackId, StackId);

/// The reads and uses of each edge.
pub(super) type ReferencesByEdge = BTreeMap<Edge, (Vec<StackDependency>, UseCounts)>;

/// A summary of an edge's uses.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct UseCounts {
    pub(crate) total: usize,
    /// How many of the uses are only possible.
    pub(crate) possible: usize,
    /// Whether any use exists before the next apply.
    pub(crate) is_recorded: bool,
}

impl UseCounts {
    fn add(&mut self, other: Self) {
        self.total += other.total;
        self.possible += other.possible;
        self.is_recorded |= other.is_recorded;
    }
}

impl From<Link> for UseCounts {
    fn from(link: Link) -> Self {
        Self {
            total: 1,
            possible: link.confidence.is_possible().into(),
            is_recorded: link.timing.is_recorded(),
        }
    }
}

/// Searches for the references between stacks that are in the selected realm.
pub(super) struct References<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) claims: &'a ClaimIndex,
    pub(super) selection: Selection,
}

impl References<'_> {
    pub(super) fn by_edge(&self) -> ReferencesByEdge {
        let mut edges = ReferencesByEdge::new();
        for read in self.claims.dependencies() {
            let Some(edge) = self.edge(read.reader.stack, read.owner.stack) else {
                continue;
            };
            let object = self.snapshot.object_of(read);
            if (self.selection).includes_realm(object.and_then(|it| it.realm.as_ref())) {
                edges.entry(edge).or_default().0.push(*read);
            }
        }
        // Cache these first, so that the workers don't each compute them.
        configured_uses(self.snapshot);
        second_matches(self.snapshot);
        let stacks = self.claims.stack_ids();
        let batches = stacks.par_chunks(BATCH_SIZE).map(|readers| {
            let mut counts = HashMap::<_, UseCounts>::new();
            for (edge, link) in self.uses_from(readers) {
                counts.entry(edge).or_default().add(link.into());
            }
            counts
        });
        for (edge, counts) in batches.collect::<Vec<_>>().into_iter().flatten() {
            edges.entry(edge).or_default().1.add(counts);
        }
        edges
    }

    /// Lists the uses of the node `reader`, grouped by the owner's node.
    pub(super) fn uses_by_owner(&self, reader: StackId) -> HashMap<StackId, Vec<Link>> {
        let mut stacks = vec![reader];
        if reader.is_elsewhere() {
            stacks = self.claims.stack_ids();
            stacks.retain(|it| node_id(self.snapshot, *it) == reader);
        }
        let mut by_owner = HashMap::<_, Vec<_>>::new();
        for ((_, owner), link) in self.uses_from(&stacks) {
            by_owner.entry(owner).or_default().push(link);
        }
        by_owner
    }

    fn uses_from(&self, readers: &[StackId]) -> impl Iterator<Item = (Edge, Link)> {
        let links = links_from(self.claims, readers, configured_uses(self.snapshot));
        let searches = second_matches(self.snapshot).found.iter();
        let searches = searches.filter(|it| readers.contains(&it.user.stack()));
        (links.into_iter().chain(searches.cloned()))
            .filter(|link| !self.selection.has_realm() || self.is_in_realm(link))
            .filter_map(|link| Some((self.edge(link.user.stack(), link.owner.stack())?, link)))
    }

    fn is_in_realm(&self, link: &Link) -> bool {
        let owner = link.owner.row();
        let key = owner.and_then(|row| self.claims.object_keys(row).next());
        let realm = key.and_then(|it| it.realm);
        self.selection.includes_realm(realm.as_ref())
    }

    /// Returns `None` if both stacks are in other repositories.
    fn edge(&self, reader: StackId, owner: StackId) -> Option<Edge> {
        let node = |stack| node_id(self.snapshot, stack);
        (!reader.is_elsewhere() || !owner.is_elsewhere()).then(|| (node(reader), node(owner)))
    }
}
