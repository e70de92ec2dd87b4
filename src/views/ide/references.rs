//! Find references across stacks: for a resource, module call or Terragrunt unit, lists the blocks
//! that look up its objects, use their IDs or also manage them.
//!
//! A deleted block has no references left to find, so [`consumers_at`] instead lists the consumers
//! that the deletion would break, based on the findings reported there.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Anchor, FileProblems};
use gantrycd_identity::Mode;
use gantrycd_language::eval::Location;

use super::definition::{declared_owners_at, owners_of_block};
use super::target::{NavigationTarget, related_targets, sorted_targets, targets};
use crate::report::uses::locate_end;
use crate::report::{BlockObjects, RowRelation, list_state_readers, related_rows};

/// Finds the references to the block whose header is at byte `offset`, sorted. For a data source,
/// these are all data sources that read the same object.
///
/// If `declaration` is set, the result also includes the block itself or, for a data source, the
/// resources that manage the object.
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
        // For a module call or a unit, the declaration is the block itself, not each of its
        // resources.
        if declared.is_empty() || block.resource().is_none() {
            locations.push(Location::new(&file.path, block.header));
        } else {
            let rows = declared.iter();
            locations.extend(rows.filter_map(|row| snapshot.target_location(*row)));
        }
    }
    sorted_targets(snapshot, locations.into_iter())
}

/// Lists the consumers affected by the findings at byte `offset`, sorted. They substitute for the
/// references of a deleted block, whose finding matches anywhere on its line.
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

/// Lists the locations of the affected consumers, provided that `anchor` is on the side that causes
/// the conflict. Findings can be older than the snapshot, so this uses their stored locations
/// instead of looking up resource instances.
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
