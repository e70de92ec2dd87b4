//! References of a resource, a module call or a unit: the blocks that read, use or claim its objects.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Anchor, FileProblems};
use gantrycd_identity::Mode;
use gantrycd_language::eval::Location;

use super::definition::{declared_owners_at, owners_of_block};
use super::target::{NavigationTarget, related_targets, sorted_targets, targets};
use crate::report::uses::locate_end;
use crate::report::{BlockObjects, RowRelation, list_state_readers, related_rows};

/// The references of the block whose header byte `offset` of a file touches, sorted. For a data
/// source: all readers of the object that it reads. With `declaration` also the block itself, or the
/// owners of that object.
pub fn references(
    snapshot: &Snapshot,
    path: &Path,
    offset: u32,
    declaration: bool,
) -> Vec<NavigationTarget> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    if let Some(repository) = snapshot.github().of_file(path) {
        return super::github::references(repository, path, offset, declaration);
    }
    if let Some((_, owners)) = declared_owners_at(snapshot, file, offset) {
        let mut found = related_targets(snapshot, &list_state_readers(snapshot, &owners));
        if declaration {
            found.extend(targets(snapshot, owners));
        }
        found.sort();
        return found;
    }
    let block = file.block_at(offset);
    let Some(block) = block.filter(|it| it.header.touches(offset) && it.keyword != "output") else {
        return super::output_readers::references(snapshot, file, offset, declaration)
            .unwrap_or_default();
    };
    let is_data = matches!(block.resource(), Some((Mode::Data, ..)));
    let (mut related, declared) = if is_data {
        let owners = owners_of_block(snapshot, file, &block);
        (related_rows(snapshot, &owners), owners)
    } else {
        let objects = BlockObjects::new(snapshot, file, &block);
        (objects.related(snapshot), objects.rows)
    };
    related.retain(|it| {
        (it.relation == RowRelation::Reader || !is_data) && !it.is_among(snapshot, &declared)
    });
    let mut locations: Vec<_> = related
        .iter()
        .filter_map(|it| locate_end(&it.end, snapshot))
        .collect();
    if declaration && !related.is_empty() {
        // A call or a unit declares itself, and not each of its resources.
        if declared.is_empty() || block.resource().is_none() {
            locations.push(Location::new(&file.path, block.header));
        } else {
            let rows = declared.iter();
            locations.extend(rows.filter_map(|row| snapshot.target_location(*row)));
        }
    }
    sorted_targets(snapshot, locations.into_iter())
}

/// The victims of the findings at byte `offset` of their file, sorted. They stand in for the
/// references of a deleted block. The finding of such a block matches anywhere in its line.
pub fn consumers_at(file: &FileProblems, offset: u32) -> Vec<NavigationTarget> {
    let snapshot = file.snapshot;
    let is_at_cursor = |anchor: &&Anchor| {
        let span = anchor.location.span;
        let source = snapshot.source(&anchor.location.path);
        span.touches(offset)
            || span.range().is_empty()
                && source.is_some_and(|it| it.line_start(offset) == span.start)
    };
    let anchors = file.anchors.iter().filter(is_at_cursor);
    sorted_targets(
        snapshot,
        anchors.flat_map(|it| consumer_locations(snapshot, it)),
    )
}

/// Lists the locations of the victims, if the finding is shown at their cause. The findings can be
/// older than the snapshot, so their rows are not looked up.
fn consumer_locations(snapshot: &Snapshot, anchor: &Anchor) -> Vec<Location> {
    let Some(conflict) = &anchor.finding.conflict else {
        return Vec::new();
    };
    if conflict.duplicate_key().is_some() {
        if !anchor.is_to_blame() {
            return Vec::new();
        }
        return anchor.related().into_iter().map(|it| it.location).collect();
    }
    let is_at_cause = anchor
        .party()
        .is_some_and(|party| conflict.causes.contains(&party));
    let consumers = conflict.consumers.iter().filter(|_| is_at_cause);
    let locations = consumers.filter_map(|consumer| {
        let location = consumer.location.clone()?;
        let block = if consumer.party.row().is_some() {
            snapshot.block_at(&location)
        } else {
            None
        };
        Some(block.map_or(location, |block| block.header_location()))
    });
    locations.collect()
}
