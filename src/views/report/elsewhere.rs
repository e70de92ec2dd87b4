//! Finds the resources in other repositories that are related to a local resource or output, for
//! example because they manage the same bucket or read the output.
//!
//! "Elsewhere" means in another repository that publishes to the organization index. Without data
//! from that index, the results are empty.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{IndexSubject, RowRef};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::NodeId;
use gantrycd_inputs::published::IndexRow;

use super::related::related_rows_in;
use super::{BlockObjects, RowRelation};

/// A resource in another repository, and how it relates to a resource or output in this workspace.
pub struct RelationElsewhere {
    pub relation: RowRelation,
    pub row: Arc<IndexRow>,
}

/// Lists the resources in other repositories that are related to `own`, sorted by relation and
/// stack.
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

/// Lists the resources in other repositories that read an `output` block or, for any other block,
/// are related to [its objects](BlockObjects).
pub fn block_relations_elsewhere(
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
