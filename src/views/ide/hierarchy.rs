//! The dependencies between stacks as a call hierarchy: a stack is a function, a data source a call.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::StackDependency;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::target::{NavigationTarget, block_at_header, reader_targets, targets};

/// A stack that reads from another, or is read by it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RelatedStack {
    /// Position of the other stack in [`Snapshot::stacks`].
    pub stack: StackId,
    /// Where the editor shows it.
    pub target: NavigationTarget,
    /// The headers of the data sources, sorted. They are in the file where the reader is shown.
    pub data_sources: Vec<Span>,
    /// Whether a Terragrunt block declares one of the dependencies.
    pub is_declared: bool,
}

/// The stacks that use the block whose header is at `offset`, and the location of the block.
pub fn stacks_at(
    snapshot: &Snapshot,
    path: &Path,
    offset: u32,
) -> Option<(Vec<StackId>, NavigationTarget)> {
    let file = snapshot.file(path)?;
    let block = if snapshot.is_terragrunt_file(path) {
        file.block_at(offset)
            .filter(|it| it.header.touches(offset))?
    } else {
        block_at_header(file, offset)?
    };
    let nodes = snapshot.nodes_of_file(file).iter().map(|it| it.stack);
    let units = snapshot.units_reading(path).map(|(stack, _)| stack);
    let stacks: Vec<_> = nodes
        .chain(units)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect();
    let location = Location::new(&file.path, block.header);
    Some((stacks, NavigationTarget::new(snapshot, location)))
}

/// The stacks that read from a stack, sorted. A stack appears once for each file with such data
/// sources, because the protocol allows only calls in the file of the caller.
pub fn reader_stacks(snapshot: &Snapshot, stack: StackId) -> Vec<RelatedStack> {
    let mut readers: BTreeMap<_, Vec<&StackDependency>> = BTreeMap::new();
    for dependency in snapshot.dependencies_on_stack(stack) {
        let Some(target) = reader_targets(snapshot, [dependency]).pop() else {
            continue;
        };
        let file = target.location.path;
        let of_file = readers.entry((dependency.reader.stack, file)).or_default();
        of_file.push(dependency);
    }
    let related = readers
        .into_iter()
        .filter_map(|((stack, _), dependencies)| {
            let is_declared = dependencies.iter().any(|it| it.is_declared());
            let targets = reader_targets(snapshot, dependencies);
            let target = targets.first()?.clone();
            Some(RelatedStack {
                stack,
                target,
                data_sources: targets.iter().map(|it| it.location.span).collect(),
                is_declared,
            })
        });
    related.collect()
}

/// The stacks that a stack reads from, sorted, each at the first resource that is read. `path` is
/// the file where the reader is shown. Data sources in other files are left out. If none remain,
/// `fallback_span` takes their place.
pub fn owner_stacks(
    snapshot: &Snapshot,
    stack: StackId,
    path: &Path,
    fallback_span: Span,
) -> Vec<RelatedStack> {
    let mut owners: BTreeMap<StackId, Vec<&StackDependency>> = BTreeMap::new();
    for dependency in snapshot.dependencies_of(stack) {
        let of_owner = owners.entry(dependency.owner.stack).or_default();
        of_owner.push(dependency);
    }
    let related = owners.into_iter().filter_map(|(stack, readers)| {
        let owned = readers.iter().map(|it| it.owner);
        let target = targets(snapshot, owned).into_iter().next()?;
        let is_declared = readers.iter().any(|it| it.is_declared());
        let in_file = reader_targets(snapshot, readers)
            .into_iter()
            .filter(|target| *target.location.path == *path);
        let mut spans: Vec<_> = in_file.map(|it| it.location.span).collect();
        if spans.is_empty() {
            spans.push(fallback_span);
        }
        Some(RelatedStack {
            stack,
            target,
            data_sources: spans,
            is_declared,
        })
    });
    related.collect()
}
