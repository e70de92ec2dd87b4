//! Finds `terraform_remote_state` blocks that nothing refers to, so that `dependency-cycle` can
//! suggest deleting them.
//!
//! ```hcl
//! # network: nothing refers to this block, and stack `web` reads this stack's state in turn.
//! data "terraform_remote_state" "web" {
//!   backend = "local"
//!   config  = { path = "../web/terraform.tfstate" }
//! }
//! ```
//!
//! Terraform reads the state even though the result is unused, so the block still makes `network`
//! depend on `web`. Deleting it is the easiest way to break the cycle.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::StackDependency;
use gantrycd_inputs::config::{BlockRef, Module};
use gantrycd_inputs::project::StackId;
use rustc_hash::FxHashMap;

const DATA_TYPE: &str = "terraform_remote_state";

/// Maps each upstream stack to the addresses of the unused data sources that cause the dependency
/// on it. The value is `None` if deleting unused blocks isn't enough to remove the dependency.
pub(super) type UnusedReads = FxHashMap<StackId, Option<Vec<String>>>;

pub(super) fn find_unused_reads(snapshot: &Snapshot, reader: StackId) -> UnusedReads {
    let mut reads = UnusedReads::default();
    let dependencies = snapshot.dependencies_of(reader).iter();
    for dependency in dependencies.filter(|it| it.timing.is_planned()) {
        let is_unused = find_block(snapshot, dependency).is_some_and(|(module, block)| {
            module.is_complete() && module.references_to(&block).is_some_and(|it| it.is_empty())
        });
        match reads
            .entry(dependency.owner.stack)
            .or_insert(Some(Vec::new()))
        {
            Some(addresses) if is_unused => addresses.push(snapshot.reader_name(dependency)),
            addresses => *addresses = None,
        }
    }
    reads
}

/// Returns the `terraform_remote_state` block behind a dependency, along with its module. Returns
/// `None` for any other kind of block, or if the file is shared through a symlink.
fn find_block<'a>(
    snapshot: &'a Snapshot,
    dependency: &StackDependency,
) -> Option<(&'a Module, BlockRef)> {
    let location = snapshot.location(dependency.reader.row()?)?;
    let file = snapshot.file(&location.path)?;
    let block = file.block_at(location.span.start)?;
    let ("data", [data_type, _]) = (block.keyword, &block.labels[..]) else {
        return None;
    };
    // A symlinked file may be part of another module, which could refer to the block.
    if data_type.text != DATA_TYPE || snapshot.is_symlink_or_target(&file.path) {
        return None;
    }
    let node = snapshot.module_node(*snapshot.nodes_of_file(file).first()?);
    Some((&node.module, BlockRef::new(file, block.id)))
}
