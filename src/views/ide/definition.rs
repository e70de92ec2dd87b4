//! Go to definition across stacks, which Terraform's own references can't express.
//!
//! It jumps from a data source, or a hard-coded ID or name, to the resource that manages the object
//! (its *owner*), and from a remote state output to its `output` block. In Terragrunt files, it
//! follows dependencies and paths.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::{RowRef, StackDependency};
use gantrycd_identity::{IdOrigin, Identity, Mode};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{StackId, StateAddress};

use super::links::link_at;
use super::pasted_ids::pasted_definition;
use super::remote_output::output_definition;
use super::target::{NavigationTarget, targets};
use super::unit_paths::path_definition;

/// The result of go to definition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Definition {
    /// The byte range of the reference under the cursor.
    pub span: Span,
    /// The locations to jump to, sorted.
    pub targets: Vec<NavigationTarget>,
}

/// Finds the definition of whatever is at byte `offset` of a file.
///
/// A data source's header or identifying argument, or a hard-coded ID or name, leads to the
/// resource that manages the object. A remote state output leads to its `output` block, and a
/// Terragrunt dependency or path leads to its target.
pub fn definition(snapshot: &Snapshot, path: &Path, offset: u32) -> Option<Definition> {
    let file = snapshot.file(path)?;
    if let Some(repository) = snapshot.github().of_file(path) {
        return super::github::definition(repository, path, offset);
    }
    data_source_owners(snapshot, file, offset)
        .or_else(|| output_definition(snapshot, file, offset))
        .or_else(|| {
            let (span, owners) = declared_owners_at(snapshot, file, offset)?;
            let targets = targets(snapshot, owners);
            Some(Definition { span, targets })
        })
        .or_else(|| path_definition(snapshot, file, offset))
        .or_else(|| {
            let link = link_at(snapshot, file, offset)?;
            Some(Definition {
                span: link.span,
                targets: vec![link.target],
            })
        })
        .or_else(|| pasted_definition(snapshot, file, offset))
}

/// Finds the owners of what a data source reads, if the cursor is on its header or on an argument
/// that identifies the object.
fn data_source_owners(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Option<Definition> {
    let is_data = |block: &BlockHeader| matches!(block.resource(), Some((Mode::Data, ..)));
    let block = file.block_at(offset).filter(is_data)?;
    let dependencies = dependencies_of_block(snapshot, file, &block);
    let span = if block.header.touches(offset) {
        block.header
    } else {
        find_naming_argument(snapshot, file, &block, &dependencies, offset)?
    };
    let targets = targets(snapshot, dependencies.iter().map(|it| it.owner));
    (!targets.is_empty()).then_some(Definition { span, targets })
}

/// Resolves the Terragrunt dependency at the cursor: the header or path of a `dependency` block, or
/// an entry in `dependencies`. Returns its span and the sorted units that it refers to.
pub(super) fn declared_owners_at(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<(Span, Vec<StackId>)> {
    let mut span = None;
    let mut owners = BTreeSet::new();
    let units = snapshot.units_reading(&file.path);
    for dependency in units.flat_map(|(_, unit)| &unit.dependencies) {
        let mut locations = [&dependency.location, &dependency.path_location].into_iter();
        if let Some(location) = locations.find(|it| it.span.touches(offset) && it.path == file.path)
        {
            let state = StateAddress::Unit(dependency.directory.to_path_buf());
            owners.extend(snapshot.state_owners(&state).iter().copied());
            span = Some(location.span);
        }
    }
    if owners.is_empty() {
        return None;
    }
    let span = span?;
    Some((span, owners.into_iter().collect::<Vec<_>>()))
}

/// Returns the resource instances in other stacks that manage the objects a data source block
/// reads.
pub(super) fn owners_of_block(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Vec<RowRef> {
    let dependencies = dependencies_of_block(snapshot, file, block).into_iter();
    dependencies.filter_map(|it| it.owner.row()).collect()
}

fn dependencies_of_block(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Vec<StackDependency> {
    let rows = snapshot.rows_of(file, block.id);
    snapshot.dependencies_of_rows(&rows).copied().collect()
}

/// Returns the span of the argument name or literal value at the cursor, if that argument
/// identifies the object that the data source reads. References in values are left to other
/// language servers.
fn find_naming_argument(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
    dependencies: &[StackDependency],
    offset: u32,
) -> Option<Span> {
    if dependencies.is_empty() {
        return None;
    }
    let body = file.parse_body_uncached(block.id);
    let (name, span) = body.attributes.iter().find_map(|attribute| {
        let literal = attribute.value.literal().map(|_| attribute.value.span);
        let span = [attribute.name.span]
            .into_iter()
            .chain(literal)
            .find(|it| it.touches(offset))?;
        Some((&attribute.name.text, span))
    })?;
    let names_object = |dependency: &StackDependency| {
        let identity = snapshot.object_of(dependency)?;
        if **name == *"arn" && identity.origin == IdOrigin::Discovered {
            return Some(true);
        }
        let address = snapshot.address(dependency.reader.row()?);
        let value = snapshot.argument_value(dependency.reader.stack, address, name)?;
        Some(identity_has_name(identity, value.as_text()?))
    };
    dependencies
        .iter()
        .filter_map(names_object)
        .any(|it| it)
        .then_some(span)
}

/// Whether `text` is the identity's whole ID, or a part of it delimited by `:` or `/`. For an ARN,
/// only the resource portion is searched for such a part.
pub fn identity_has_name(identity: &Identity, text: &str) -> bool {
    let id = &*identity.id;
    let resource = if id.starts_with("arn:") {
        id.splitn(6, ':').nth(5).unwrap_or_default()
    } else {
        id
    };
    let is_whole = |at: usize| {
        let before = &resource[..at];
        let behind = &resource[at + text.len()..];
        (before.is_empty() || before.ends_with([':', '/']))
            && (behind.is_empty() || behind.starts_with([':', '/']))
    };
    !text.is_empty() && (text == id || resource.match_indices(text).any(|(at, _)| is_whole(at)))
}
