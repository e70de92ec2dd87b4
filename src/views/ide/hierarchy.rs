//! Presents the dependencies between stacks as an LSP call hierarchy, so that users can browse them
//! as a tree.
//!
//! Each stack plays the role of a function, and each data source or Terragrunt dependency that
//! reads from another stack is a call. Incoming calls are therefore the downstream stacks
//! (*readers*), and outgoing calls are the upstream stacks (*owners*).

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::StackDependency;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::target::{NavigationTarget, block_at_header, reader_targets, targets};

/// An upstream or downstream stack in the call hierarchy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RelatedStack {
    /// The related stack.
    pub stack: StackId,
    /// The location that the editor opens for this entry.
    pub target: NavigationTarget,
    /// The call sites: the sorted header spans of the data sources, within the file shown for the
    /// downstream stack.
    pub data_sources: Vec<Span>,
}

/// Returns the stacks that use the block whose header is at `offset`, along with the block's
/// location.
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

/// Lists the stacks that read from `stack`, sorted. A stack appears once for each file that
/// contains such reads, because LSP requires all call sites to be in the caller's file.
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
            let targets = reader_targets(snapshot, dependencies);
            let target = targets.first()?.clone();
            Some(RelatedStack {
                stack,
                target,
                data_sources: targets.iter().map(|it| it.location.span).collect(),
            })
        });
    related.collect()
}

/// Lists the stacks that `stack` reads from, sorted, each located at the first resource that is
/// read.
///
/// `path` is the file in which the editor shows `stack`. Call sites in other files are omitted, and
/// `fallback_span` is used if that leaves none.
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
        })
    });
    related.collect()
}
