//! The resources of other repositories that claim, read or own the same as some rows.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{IndexSubject, RowRef};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::NodeId;
use gantrycd_inputs::published::IndexRow;

use super::related::related_rows_in;
use super::{BlockObjects, RowRelation};

/// A resource of another repository, and its relation to a resource of the workspace.
pub struct RelationElsewhere {
    pub relation: RowRelation,
    pub row: Arc<IndexRow>,
}

/// The relations of some rows, sorted by relation and stack.
pub fn relations_elsewhere(snapshot: &Snapshot, own: &[RowRef]) -> Vec<RelationElsewhere> {
    let Some(claims) = snapshot.claims_elsewhere() else {
        return Vec::new();
    };
    let related = related_rows_in(snapshot, claims, own).into_iter();
    published_rows(
        snapshot,
        related
            .filter_map(|it| Some((it.relation, it.end.row()?)))
            .collect(),
    )
}

/// The relations of an `output` block, or of the [objects of a block](BlockObjects).
pub(crate) fn block_relations_elsewhere(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Vec<RelationElsewhere> {
    let Some(claims) = snapshot.claims_elsewhere() else {
        return Vec::new();
    };
    let Some(name) = block.label().filter(|_| block.keyword == "output") else {
        return relations_elsewhere(snapshot, &BlockObjects::new(snapshot, file, block).rows);
    };
    let roots = snapshot
        .nodes_of_file(file)
        .iter()
        .filter(|it| it.node == NodeId::ROOT);
    let states = roots.filter_map(|root| snapshot.stacks.plan(root.stack).state_address.as_ref());
    let readers = states.flat_map(|state| {
        let output = IndexSubject::output(state, name);
        claims
            .states
            .readers(state)
            .iter()
            .filter_map(move |reader| snapshot.use_elsewhere(*reader, output.as_ref()?))
    });
    published_rows(
        snapshot,
        readers.map(|row| (RowRelation::Reader, row)).collect(),
    )
}

fn published_rows(
    snapshot: &Snapshot,
    related: BTreeSet<(RowRelation, RowRef)>,
) -> Vec<RelationElsewhere> {
    let published = related.into_iter().filter_map(|(relation, row)| {
        let row = snapshot.row_elsewhere(row)?.clone();
        Some(RelationElsewhere { relation, row })
    });
    published.collect()
}
