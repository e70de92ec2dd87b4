//! Go to definition from a reference to another stack's output, such as
//! `data.terraform_remote_state.network.outputs.vpc_id`, to the `output` block in the stack that
//! writes that state.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_plan::OutputRead;

use super::definition::Definition;
use super::target::NavigationTarget;

/// Finds the `output` blocks that the reference at byte `offset` reads. There can be several if the
/// data source's instances, or the stacks that share the file, read different states.
pub(super) fn output_definition(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<Definition> {
    let reads = reads_at(snapshot, file, offset);
    let span = reads.first()?.reference;
    let blocks = reads.iter().flat_map(|read| {
        let modules = snapshot
            .state_owners(&read.state)
            .iter()
            .filter_map(|owner| snapshot.stacks.lazy(*owner).module());
        modules.filter_map(|module| module.outputs.get(&read.name))
    });
    let targets =
        blocks.map(|block| NavigationTarget::new(snapshot, block.base().header_location()));
    let targets: Vec<_> = targets.collect::<BTreeSet<_>>().into_iter().collect();
    (!targets.is_empty()).then_some(Definition { span, targets })
}

/// Returns the output reads made by the innermost reference at byte `offset`, across all stacks
/// that use the file.
pub fn reads_at<'a>(snapshot: &'a Snapshot, file: &ConfigFile, offset: u32) -> Vec<&'a OutputRead> {
    let stacks = snapshot.stacks_of(file);
    let mut reads: Vec<_> = stacks
        .into_iter()
        .flat_map(|stack| &snapshot.stacks.plan(stack).output_reads)
        .filter(|read| read.reference.touches(offset) && read.location.path == file.path)
        .collect();
    let shortest = reads.iter().map(|read| read.reference.len()).min();
    reads.retain(|read| Some(read.reference.len()) == shortest);
    reads
}
