//! Finds the data sources that read an object whose stack was deleted.

use std::collections::BTreeSet;

use crate::engine::analysis::Snapshot;
use crate::identity::Address;
use crate::inputs::project::{ResourceId, StackId};

use super::readers::{OlderObject, ReaderSearch};

/// A data source that reads an object which no stack manages any more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct OrphanedRead {
    pub reader: StackId,
    pub block: ResourceId,
    pub address: Address,
    /// The deleted stack.
    pub owner: StackId,
    /// Whether only the name shows that it reads this object.
    pub is_scope_assumed: bool,
}

pub(super) fn find_orphaned_reads(
    snapshots @ [older, current]: [&Snapshot; 2],
    deleted: &[StackId],
) -> BTreeSet<OrphanedRead> {
    let mut found = BTreeSet::new();
    if deleted.is_empty() {
        return found;
    }
    let search = ReaderSearch::new(snapshots);
    for object in (deleted.iter()).flat_map(|id| OlderObject::list(&older.stacks[*id])) {
        let mut rows = current.claims.rows_with_object(&object.key);
        // The cached state of the deleted stack can still have the object.
        rows.retain(|row| row.stack != object.owner);
        if rows
            .iter()
            .any(|row| current.row(*row).planned_claim().is_some())
        {
            continue;
        }
        let recorded = rows.into_iter().filter_map(|row| {
            let resolved = Some(current.row(row)).filter(|it| it.has_certain_lookup())?;
            Some((
                row.stack,
                resolved.resource_id?,
                resolved.planned_address(),
                false,
            ))
        });
        let new = search.find(&object, None).into_iter();
        let new = new.filter_map(|it| {
            Some((
                it.stack,
                it.read.block.data_source()?,
                &it.read.address,
                it.is_scope_assumed,
            ))
        });
        let reads = recorded.chain(new);
        found.extend(
            reads.map(|(reader, block, address, is_scope_assumed)| OrphanedRead {
                reader,
                block,
                address: address.clone(),
                owner: object.owner,
                is_scope_assumed,
            }),
        );
    }
    found
}
