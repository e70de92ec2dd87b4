//! Finds the call of a downloaded module. It takes the ignore comment, because the user cannot edit
//! the blocks of that module.
//!
//! ```hcl
//! # gantrycd:resource-identity: ignore=true
//! module "logs" {
//!   source = "terraform-aws-modules/s3-bucket/aws"
//!   bucket = "acme-logs"
//! }
//! ```
//!
//! The comment covers each row (resource instance) in `module.logs`.

use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::{BlockRef, ConfigFile};
use gantrycd_inputs::project::{StackId, is_editable, is_path};

/// Whether a block is a `module` block with a remote source, or gives a unit such a source.
pub fn calls_download(snapshot: &Snapshot, block: &BlockRef) -> bool {
    let file = &block.file;
    let header = block.block();
    if snapshot.is_terragrunt_file(&file.path) {
        let is_source = header.keyword == "terraform" && block.body().attribute("source").is_some();
        return snapshot.units_reading(&file.path).any(|(_, unit)| {
            let is_shown =
                unit.location.path == file.path && header.span.contains(unit.location.span);
            unit.remote_source.is_some() && (is_shown || is_source)
        });
    }
    if header.keyword != "module" {
        return false;
    }
    let Some(name) = header.label() else {
        return false;
    };
    let body = block.body();
    let source = body.attribute("source").and_then(|it| it.literal());
    // The source can also be computed, or be a path into `.terraform`.
    source.is_some_and(|(source, _)| !is_path(source))
        || snapshot.nodes_of_file(file).iter().any(|at| {
            let tree = snapshot.stacks.lazy(at.stack).tree.as_ref();
            let called = tree.and_then(|it| Some(&it.nodes()[it.child(at.node, name)?]));
            called.is_some_and(|node| !is_editable(&node.module.directory))
        })
}

/// The editable blocks that may download the block of a row: the module calls on its way, and the
/// source of its unit.
fn find_calls(snapshot: &Snapshot, row: RowRef) -> Vec<BlockRef> {
    let stack = snapshot.stack(row);
    let block = snapshot.row(row).resource_id.map(|id| stack.resource(id));
    if block.is_some_and(|it| is_editable(&it.base().file.path)) {
        return Vec::new();
    }
    let mut locations = stack.module_call_locations(snapshot.address(row));
    locations.extend(stack.unit.as_ref().map(|unit| unit.location.clone()));
    let mut calls: Vec<_> = locations
        .iter()
        .filter_map(|it| snapshot.block_at(it))
        .collect();
    let includes = stack.unit.iter().flat_map(|unit| &unit.includes);
    // An included `source` counts only if the unit has none of its own.
    if calls
        .last()
        .is_some_and(|it| it.block().keyword == "include")
    {
        for file in includes.filter_map(|path| snapshot.file(path)) {
            let sources = file.blocks().filter(|it| it.keyword == "terraform");
            calls.extend(sources.map(|it| BlockRef::new(file, it.id)));
        }
    }
    calls
}

/// The calls with an ignore comment that cover a row.
pub(crate) fn find_ignored_calls(snapshot: &Snapshot, row: RowRef) -> Vec<BlockRef> {
    // A finding between stacks is updated after an edit, which may have removed its stack or row.
    let may_be_covered = snapshot.stacks.get_lazy(row.stack).is_some()
        && has_comments(snapshot, row.stack)
        && snapshot.stack(row).rows.get(row.row).is_some();
    if !may_be_covered {
        return Vec::new();
    }
    let mut calls = find_calls(snapshot, row);
    calls.retain(|call| call.is_opted_out() && calls_download(snapshot, call));
    calls
}

/// Whether a stack may have an ignore comment at a call. It needs no plan.
pub(crate) fn has_comments(snapshot: &Snapshot, stack: StackId) -> bool {
    let stack = snapshot.stacks.lazy(stack);
    let has_comment = |file: &Arc<ConfigFile>| !file.comments.is_empty();
    let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
    let mut calls = nodes.flat_map(|node| node.module.calls.iter());
    let unit_paths =
        (stack.unit.iter()).flat_map(|it| it.includes.iter().chain([&it.location.path]));
    calls.any(|(_, call)| call.base().is_opted_out())
        || unit_paths
            .filter_map(|it| snapshot.file(it))
            .any(has_comment)
}

/// Whether the finding of a row is at a call, because the user cannot edit its block.
pub(crate) fn is_downloaded(snapshot: &Snapshot, row: RowRef) -> bool {
    let calls = find_calls(snapshot, row);
    calls.iter().any(|call| calls_download(snapshot, call))
}

/// The rows that a comment at a call would cover, in the wanted stacks.
pub(crate) fn rows_of_call<'a>(
    snapshot: &'a Snapshot,
    call: &'a BlockRef,
    is_wanted: impl Fn(&StackId) -> bool + 'a,
) -> impl Iterator<Item = RowRef> + 'a {
    let stacks = snapshot.stacks_of(&call.file).into_iter().filter(is_wanted);
    let rows = stacks.flat_map(|stack| {
        let rows = snapshot.stacks.plan(stack).rows.unpack_all().indices();
        rows.map(move |row| RowRef { stack, row })
    });
    let is_call = |other: &BlockRef| other.file.path == call.file.path && other.id() == call.id();
    rows.filter(move |row| find_calls(snapshot, *row).iter().any(is_call))
}
