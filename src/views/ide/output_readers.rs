//! Finds where other stacks read a root module's `output`, for its code lens and for find
//! references.
//!
//! Terraform doesn't tell you who consumes an output through `terraform_remote_state` or a
//! Terragrunt dependency. We look up the state that the output's stack writes, and then the stacks
//! that read that state.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::output_readers;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{NodeId, StackId, StateAddress};
use gantrycd_language::eval::Location;

use super::lens::name_or_count;
use super::remote_output::output_definition;
use super::target::NavigationTarget;

/// Returns the header spans of the file's `output` blocks that other stacks read.
pub(super) fn lens_spans(snapshot: &Snapshot, file: &ConfigFile) -> Vec<Span> {
    let outputs: Vec<_> = file
        .blocks()
        .filter(|block| block.keyword == "output")
        .collect();
    if outputs.is_empty() {
        return Vec::new();
    }
    let read: BTreeSet<_> = written_states(snapshot, file)
        .flat_map(|state| output_readers(&snapshot.claims, state).into_keys())
        .collect();
    let outputs = outputs
        .iter()
        .filter(|block| block.label().is_some_and(|name| read.contains(name)));
    outputs.map(|block| block.header).collect()
}

/// Builds the lens title and targets for an `output` block, or returns `None` if no stack reads it.
pub(super) fn lens(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Option<(String, Vec<NavigationTarget>)> {
    let (stacks, targets): (BTreeSet<_>, BTreeSet<_>) = find_reads(snapshot, file, block.label()?)
        .into_iter()
        .unzip();
    let title = format!("read by {}", name_or_count(&stacks));
    (!stacks.is_empty()).then(|| (title, targets.into_iter().collect::<Vec<_>>()))
}

/// Finds all references to an output, sorted. Byte `offset` may be on the `output` block's header
/// or on one of the references.
pub(super) fn references(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
    with_declaration: bool,
) -> Option<Vec<NavigationTarget>> {
    let block = file.block_at(offset);
    let output = block.filter(|block| block.keyword == "output" && block.header.touches(offset));
    let declarations = if let Some(block) = output {
        vec![NavigationTarget::new(
            snapshot,
            Location::new(&file.path, block.header),
        )]
    } else {
        output_definition(snapshot, file, offset)?.targets
    };
    let mut targets = BTreeSet::new();
    for declaration in &declarations {
        let output = snapshot.block_at(&declaration.location)?;
        let reads = find_reads(snapshot, &output.file, output.block().label()?);
        targets.extend(reads.into_iter().map(|(_, target)| target));
    }
    if with_declaration && !targets.is_empty() {
        targets.extend(declarations);
    }
    Some(targets.into_iter().collect())
}

/// Finds every read of the output `name` declared in `file`, paired with the stack that reads it.
pub(super) fn find_reads(
    snapshot: &Snapshot,
    file: &ConfigFile,
    name: &str,
) -> Vec<(StackId, NavigationTarget)> {
    let mut found = Vec::new();
    for state in written_states(snapshot, file) {
        for &reader in snapshot.claims.states.readers(state) {
            let reads = snapshot.stacks.plan(reader).reads_of_output(state, name);
            let targets = reads.map(|it| NavigationTarget::new(snapshot, it.location.clone()));
            found.extend(targets.map(|target| (reader, target)));
        }
    }
    found
}

/// Returns the state addresses of the stacks whose root module contains `file`.
fn written_states<'a>(
    snapshot: &'a Snapshot,
    file: &'a ConfigFile,
) -> impl Iterator<Item = &'a StateAddress> {
    let roots = snapshot
        .nodes_of_file(file)
        .iter()
        .filter(|node| node.node == NodeId::ROOT);
    roots.flat_map(|root| snapshot.claims.facts(root.stack).state.addresses())
}
