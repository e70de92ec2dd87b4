//! Finds the *settings* of a resource that a data source is about to replace: the other resources
//! in its stack that configure its object.
//!
//! ```hcl
//! resource "aws_s3_bucket" "tmp" { bucket = "assets" } # Another stack manages it.
//!
//! resource "aws_s3_bucket_lifecycle_configuration" "tmp" {
//!   bucket = aws_s3_bucket.tmp.id
//! }
//! ```
//!
//! If this reference pointed to a data source, the lifecycle rules would expire the other stack's
//! files. A setting can therefore only stay if it has been applied to that object already, and no
//! other stack manages it. Any other must be given up too, to a stack that has its own.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{RowRef, own_contents, slot_overlaps};
use gantrycd_identity::{Mode, is_setting_of};
use gantrycd_inputs::config::{BlockRef, ModuleReference};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::IdentityAfter;

/// A block that has to be given up along with the object that it configures.
pub(super) struct Setting {
    pub block: BlockRef,
    pub rows: Vec<RowRef>,
}

/// Lists the settings to give up along with `rows`, given the `references` to their block. Returns
/// `None` if a module that we can't read may start to configure the object.
pub(super) fn list_settings(
    snapshot: &Snapshot,
    rows: &[RowRef],
    references: &[ModuleReference],
) -> Option<Vec<Setting>> {
    let has_object = rows.iter().all(|row| is_applied(snapshot, *row));
    let parent = &snapshot.address(rows[0]).resource_type;
    // A setting may name its object without a reference, or through other values.
    let contents = rows
        .iter()
        .flat_map(|row| own_contents(&snapshot.claims, *row));
    let contents = contents.filter_map(|row| {
        let resource = snapshot.stack(row).resource(snapshot.row(row).resource_id?);
        Some(resource.base().clone())
    });
    let referring = (references.iter()).filter_map(|it| snapshot.block_at(&it.location));
    let mut settings = BTreeMap::new();
    for block in referring.chain(contents) {
        if !has_object && calls_unread_module(snapshot, &block) {
            return None;
        }
        if matches!(block.resource(), Some((Mode::Managed, own, _)) if is_setting_of(own, parent)) {
            settings.insert(block.header_location(), block);
        }
    }
    let settings = settings.into_values().map(|block| Setting {
        rows: list_planned_rows(snapshot, &block),
        block,
    });
    let may_stay = |setting: &Setting| {
        has_object
            && snapshot.instance_count(&setting.block) == Some(setting.rows.len())
            && (setting.rows.iter()).all(|row| {
                is_applied(snapshot, *row) && list_other_managers(snapshot, *row).is_empty()
            })
    };
    Some(settings.filter(|it| !may_stay(it)).collect())
}

/// Lists a block's instances after the next apply, across all stacks.
pub(super) fn list_planned_rows(snapshot: &Snapshot, block: &BlockRef) -> Vec<RowRef> {
    let mut rows = snapshot.rows_of(&block.file, block.id());
    rows.retain(|row| snapshot.row(*row).change.identity_after != IdentityAfter::Gone);
    rows
}

/// Whether the real state has the object that a resource instance manages after the next apply.
fn is_applied(snapshot: &Snapshot, row: RowRef) -> bool {
    let stack = snapshot.stack(row);
    stack.assumed.is_none() && stack.record(row.row).is_some() && snapshot.row(row).keeps_object()
}

fn calls_unread_module(snapshot: &Snapshot, block: &BlockRef) -> bool {
    let header = block.block();
    let Some(name) = header.label().filter(|_| header.keyword == "module") else {
        return false;
    };
    snapshot.nodes_of_file(&block.file).iter().any(|at| {
        let tree = snapshot.stacks.lazy(at.stack).tree.as_ref();
        tree.is_none_or(|tree| tree.child(at.node, name).is_none())
    })
}

/// Lists the stacks that manage the same setting as `row` after their next apply.
pub(super) fn list_other_managers(snapshot: &Snapshot, row: RowRef) -> BTreeSet<StackId> {
    let mut rows = Vec::new();
    for claims in snapshot.claim_indexes() {
        let duplicates = claims.duplicates_of_row(row);
        rows.extend(duplicates.flat_map(|(group, _)| group.planned.rows.iter().copied()));
        rows.extend(slot_overlaps(claims, row).flat_map(|it| it.consumer_rows()));
    }
    rows.into_iter().map(|row| row.stack).collect()
}
