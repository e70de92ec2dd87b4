//! Finds the calls to downloaded modules. Users can't edit the resources inside such a module, so
//! the ignore comment that excludes them from identity checks goes on the call instead:
//!
//! ```hcl
//! # gantrycd:resource-identity: ignore=true
//! module "logs" {
//!   source = "terraform-aws-modules/s3-bucket/aws"
//!   bucket = "acme-logs"
//! }
//! ```
//!
//! The comment covers every [row](gantrycd_identity::StateRow) in `module.logs`. For a Terragrunt
//! unit with a remote `source`, the block that sets the source acts as the call.

use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::{BlockRef, ConfigFile};
use gantrycd_inputs::project::{StackId, is_editable, is_path};

/// Whether a block calls a downloaded module, either as a `module` block or as the block that
/// represents a Terragrunt unit with a remote source.
pub fn calls_downloaded_module(snapshot: &Snapshot, block: &BlockRef) -> bool {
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
    // The module can also be downloaded if the source is computed, or is a path into `.terraform`.
    source.is_some_and(|(source, _)| !is_path(source))
        || snapshot.nodes_of_file(file).iter().any(|at| {
            let tree = snapshot.stacks.lazy(at.stack).tree.as_ref();
            let called = tree.and_then(|it| Some(&it.nodes()[it.child(at.node, name)?]));
            called.is_some_and(|node| !is_editable(&node.module.directory))
        })
}

/// Lists the blocks that may download a resource instance's module: the module calls that lead to
/// it, and its Terragrunt unit's source. Empty if the instance's own block is editable.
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
    // A `source` from an included file only applies if the unit doesn't set its own.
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

/// Finds the calls to downloaded modules whose ignore comment covers a resource instance.
pub(crate) fn find_ignored_calls(snapshot: &Snapshot, row: RowRef) -> Vec<BlockRef> {
    // Cross-stack findings lag behind edits, so the stack or resource instance may no longer exist.
    let may_be_covered = snapshot.stacks.get_lazy(row.stack).is_some()
        && has_comments(snapshot, row.stack)
        && snapshot.stack(row).rows.get(row.row).is_some();
    if !may_be_covered {
        return Vec::new();
    }
    let mut calls = find_calls(snapshot, row);
    calls.retain(|call| call.is_opted_out() && calls_downloaded_module(snapshot, call));
    calls
}

/// Whether a stack may have an ignore comment on a call. This is a cheap test that doesn't plan the
/// stack.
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

/// Whether a resource instance comes from a downloaded module, so that its findings belong on a
/// call instead of its own block.
pub(crate) fn is_downloaded(snapshot: &Snapshot, row: RowRef) -> bool {
    let calls = find_calls(snapshot, row);
    calls
        .iter()
        .any(|call| calls_downloaded_module(snapshot, call))
}

/// Iterates over the resource instances that a comment on `call` would cover, in the stacks
/// accepted by `is_wanted`.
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
