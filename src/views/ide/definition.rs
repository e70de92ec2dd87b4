//! Go to definition: from a data source, an id or a name to the resource of another stack that owns the
//! object, and from a path in a Terragrunt file to its target.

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

/// The definition of an object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Definition {
    /// The text that names the object, in bytes of the file.
    pub span: Span,
    /// The resources that own it, sorted.
    pub targets: Vec<NavigationTarget>,
}

/// The owner of the object that is named at byte `offset` of a file: by the header of a data source,
/// by one of its arguments, or by a pasted id or name. For an output of a remote state, its `output` block.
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

/// The owners of what a data source reads, if the cursor is at its header or at a naming argument.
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

/// The header or the path of the `dependency` block at the cursor, or the entry of `dependencies`, and the
/// sorted units that it names.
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

/// The resources of other stacks that own what the data sources of a block read.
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

/// The argument at the cursor, if it names the object that the data source reads: its name or its
/// literal value. Other language servers follow references in values.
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

/// Whether a text is an id, or a whole segment in the resource part of an ARN.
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
