//! Finds the objects whose ID or name a stack exports to other stacks through an output or a
//! parameter (such as an SSM parameter).
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! output "worker_env" { value = "QUEUE=${aws_sqs_queue.jobs.url}" }
//! ```
//!
//! The output exports the queue, so any resource in another stack that receives this value depends
//! on the queue. Following references in the configuration finds such objects no matter what
//! surrounds the ID. The state adds objects that were exported by the last apply but have since
//! been edited out.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::text::KeyHash;
use gantrycd_identity::mention::{
    ID_ATTRIBUTES, OwnName, PlainName, ReferringType, has_generated_id, has_objects,
};
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::replacement::{ArgumentTrait, ComparedArgument, ReplacementTable};
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, IdHash, InstanceKey, Mode, ResourceType, StateRow, find_ids};
use gantrycd_inputs::project::{RowId, StateAddress, StateIdentity};
use gantrycd_inputs::state::OutputShape;
use serde::{Deserialize, Serialize};

use crate::evaluation::{BlockInstance, Evaluations, InstanceId, Repetition, SourceAttribute};
use crate::model::{Action, Stack};

use super::declared_names::{LinkedBlock, link_block};

/// An output or a parameter, or a part of its value.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Export {
    pub state: StateAddress,
    /// The output's name (omitted for a parameter), followed by the keys that lead into the value.
    pub path: Vec<KeyHash>,
}

/// An object whose ID or name is part of an [`Export`].
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ExportedObject {
    pub export: Export,
    pub block: Arc<LinkedBlock>,
    /// The exported attribute. Empty if the whole resource is exported, or if the export was found
    /// in the state.
    attribute: ArcStr,
    /// The object's row and exported ID. `None` if the object isn't in the state or has no known
    /// ID.
    pub recorded: Option<(RowId, ExportedId)>,
    /// Whether the object is exported according to both the state and the configuration.
    pub is_unchanged: bool,
}

/// The ID or name that downstream stacks receive. The distinction matters because a new object can
/// reuse the old one's name.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub struct ExportedId {
    pub id: IdHash,
    pub is_name: bool,
}

impl From<&OwnName> for ExportedId {
    fn from(name: &OwnName) -> Self {
        Self {
            id: name.id,
            is_name: true,
        }
    }
}

impl Export {
    pub(super) fn new(state: StateAddress, keys: &[InstanceKey]) -> Self {
        Self {
            state,
            path: Vec::new(),
        }
        .join(keys)
    }

    /// Whether the two exports are the same, or one contains the other.
    pub fn overlaps(&self, other: &Self) -> bool {
        self.path
            .iter()
            .zip(&other.path)
            .all(|(own, key)| own == key)
            && self.state == other.state
    }

    fn join(&self, keys: &[InstanceKey]) -> Self {
        let mut part = self.clone();
        part.path.extend(keys.iter().map(|key| match key {
            InstanceKey::Name(name) => KeyHash::new(name),
            InstanceKey::Index(index) => KeyHash::new(&index.to_string()),
        }));
        part
    }
}

impl ExportedObject {
    /// Given an object exported in the base revision, finds it in the current version of its stack.
    /// Returns `None` unless that version destroys it.
    pub fn find_destroyed(&self, stack: &Stack) -> Option<Self> {
        let (row, _) = stack.records_enumerated().find(|(row, record)| {
            stack.rows.change(*row).action == Action::Destroy
                && record.row.deposed.is_none()
                && record.row.address.to_string() == *self.block.address
        })?;
        let id = match self.recorded {
            Some((_, id)) => id,
            None => choose_id(stack, row, &self.attribute, None)?,
        };
        Some(Self {
            recorded: Some((row, id)),
            is_unchanged: false,
            ..self.clone()
        })
    }
}

pub(super) fn find_exported_objects(
    evaluations: &Evaluations,
    stack: &Stack,
) -> Vec<ExportedObject> {
    let evaluation = evaluations.with_defaults.without_resources();
    let state = stack.state.as_ref().map(|state| &state.file);
    let mut found = Vec::new();
    let applied = state.and_then(|state| state.outputs.as_ref());
    let own_state = StateIdentity::new(stack, stack.state_address.clone());
    for (name, block) in evaluations.tree.root_module().outputs.iter() {
        // An output that hasn't been applied yet can't have been read by another stack.
        if applied.is_some_and(|names| names.iter().all(|it| it != name)) {
            continue;
        }
        let output = BlockInstance {
            block,
            module_instance: InstanceId::ROOT,
            repetition: Repetition::Single,
        };
        let shape = state.and_then(|state| state.output_shapes.get(name));
        for address in own_state.addresses() {
            let export = Export::new(address.clone(), &[InstanceKey::Name(name.into())]);
            let sources = evaluation.find_sources(&output, "value").attributes;
            found.extend(list_objects(evaluations, stack, &export, sources, shape));
        }
    }
    for (address, parameter) in evaluations.with_defaults.list_parameters(Mode::Managed) {
        let Some((id, parameter)) = evaluations
            .with_defaults
            .find_parameter(&parameter)
            .zip(evaluation.resource_at(&address))
        else {
            continue;
        };
        let written = ResourceType::find(&address.resource_type)
            .passed_values
            .iter()
            .filter(|name| !parameter.block.may_ignore_path(name));
        let sources = written.flat_map(|name| evaluation.find_sources(&parameter, name).attributes);
        let shape = state.and_then(|state| state.passed_values.get(&id));
        let export = Export::new(StateAddress::Parameter(id), &[]);
        found.extend(list_objects(
            evaluations,
            stack,
            &export,
            sources.collect(),
            shape,
        ));
    }
    found
}

/// Lists the objects that one output or parameter exports, based on the references in its
/// expression and on its `shape` in the state.
fn list_objects(
    evaluations: &Evaluations,
    stack: &Stack,
    export: &Export,
    mut sources: Vec<SourceAttribute>,
    shape: Option<&OutputShape>,
) -> Vec<ExportedObject> {
    sources.retain(|it| it.address.mode == Mode::Managed && is_object(it));
    let mut found = Vec::new();
    for (path, reference) in shape.into_iter().flat_map(OutputShape::list_references) {
        let row = RowId::new(reference.row);
        let text = reference.text(&stack.records);
        let Some(id) = choose_id(stack, row, "", text) else {
            continue;
        };
        let address = stack.rows[row].planned_address();
        // A string such as `prod` can equal an object's name by chance, so a plain name must be
        // backed by a reference to that resource type.
        if text.is_none_or(|text| hash_id(text).is_some())
            || sources
                .iter()
                .any(|it| it.address.resource_type == address.resource_type)
        {
            found.push(ExportedObject {
                export: Export {
                    state: export.state.clone(),
                    path: [&export.path[..], &path].concat(),
                },
                block: link_block(evaluations, address),
                attribute: ArcStr::new(),
                recorded: Some((row, id)),
                is_unchanged: sources.iter().any(|it| it.address == *address),
            });
        }
    }
    for source in sources.iter().filter(|it| !it.flow.is_uncertain) {
        let block = link_block(evaluations, &source.address);
        let export = export.join(source.flow.position());
        let is_one_of_several = source.flow.selection.is_some() && sources.len() > 1;
        // Prefer an entry from the state, which knows the keys that a `for` expression produces.
        if !is_one_of_several
            && !found
                .iter()
                .any(|it| it.block == block && it.export.path.starts_with(&export.path))
        {
            let row = find_row(evaluations, stack, &source.address);
            let id = row.and_then(|row| choose_id(stack, row, source.attribute(), None));
            let object = ExportedObject {
                export,
                block,
                attribute: source.attribute().into(),
                recorded: row.zip(id),
                is_unchanged: false,
            };
            if let Some(row) = row
                && source.attribute().is_empty()
            {
                found.extend(list_named_parts(stack, row, &object));
            }
            found.push(object);
        }
    }
    found
}

/// Whether a reference identifies an object, either as a whole resource or through an ID or name
/// attribute. A port number, for example, doesn't.
pub(super) fn is_object(source: &SourceAttribute) -> bool {
    let resource_type = &source.address.resource_type;
    let attribute = source.attribute();
    has_objects(resource_type)
        && (attribute.is_empty()
            || source.names_object()
            || ReferringType::new(Mode::Managed, resource_type).is_own_name(attribute))
}

fn find_row(evaluations: &Evaluations, stack: &Stack, address: &Address) -> Option<RowId> {
    stack
        .rows_of_resource(evaluations.find_resource(address)?)
        .find(|row| {
            stack.rows[*row].planned_address() == address
                && stack
                    .record(*row)
                    .is_some_and(|it| it.row.deposed.is_none())
        })
}

/// Chooses the hash that represents an exported object. This is the name at `attribute` or in
/// `text` if there is one, and otherwise the object's ID.
///
/// If there is no usable ID, a name that changes whenever the attribute does serves as a
/// placeholder.
pub(super) fn choose_id(
    stack: &Stack,
    at: RowId,
    attribute: &str,
    text: Option<&str>,
) -> Option<ExportedId> {
    let row = &stack.record(at)?.row;
    let names = row.own_names();
    let written = text.and_then(PlainName::find).map(|name| name.id);
    if let Some(name) = names
        .iter()
        .find(|name| name.path == attribute || Some(name.id) == written)
    {
        return Some(name.into());
    }
    // Prefer the full ID. The others may belong to parts of the object, which an update can remove.
    let full_id = row.attributes.full_id().and_then(|id| hash_id(id));
    let resource_type = &row.address.resource_type;
    let is_opaque = stack.assumed.is_some() && full_id.is_none();
    if let Some(id) = row.own_ids().min_by_key(|id| Some(*id) != full_id)
        && (!is_opaque || is_generated(row, attribute))
    {
        return Some(ExportedId { id, is_name: false });
    }
    let is_source = |name: &&OwnName| changes_with(resource_type, attribute, &name.path);
    let placeholder = names
        .iter()
        .find(is_source)
        .or(names.iter().find(|name| name.path == "id"));
    // Any name will do with real state, which omits the name in `id` if it repeats another, and for
    // a removal, which loses every name.
    if stack.assumed.is_none() || stack.rows.change(at).action.removes_object() {
        return placeholder.or(names.first()).map(ExportedId::from);
    }
    placeholder.map(ExportedId::from)
}

/// Whether a replacement object always has a different value for `attribute`. That isn't true of a
/// name, which the new object can reuse.
fn is_generated(row: &StateRow, attribute: &str) -> bool {
    let resource_type = &row.address.resource_type;
    let mut names = row.attributes.names.iter();
    has_generated_id(&row.address)
        && !(attribute.ends_with("name")
            && ReferringType::new(Mode::Managed, resource_type).is_usual_name(attribute))
        && !names.any(|name| repeats(resource_type, attribute, &name.path))
}

/// Whether a computed attribute is a copy of `argument`.
fn repeats(resource_type: &str, attribute: &str, argument: &str) -> bool {
    let mut repeated = OverlapType::find(resource_type)
        .into_iter()
        .flat_map(OverlapType::references);
    repeated.any(|it| it == (attribute, Some(argument)))
        || attribute == "id" && ResourceType::find(resource_type).is_part_of_import_id(argument)
}

/// Whether a computed attribute changes whenever the name in `argument` does.
fn changes_with(resource_type: &str, attribute: &str, argument: &str) -> bool {
    let is_id =
        attribute.is_empty() || ID_ATTRIBUTES.contains(&attribute) || attribute.ends_with("_id");
    if !is_id && ReplacementTable::for_type(resource_type).is_none() {
        // The provider derives its other names from the configured ones, as with a team's `slug`.
        return true;
    }
    let mut compared = ComparedArgument::list(Mode::Managed, resource_type).iter();
    compared.any(|it| {
        it.path == argument && !it.has(ArgumentTrait::May) && !it.has(ArgumentTrait::Updates)
    }) || repeats(resource_type, attribute, argument)
}

/// For a resource that is exported whole, lists each of its names as a separate export under the
/// key that a downstream stack would select.
fn list_named_parts(stack: &Stack, row: RowId, whole: &ExportedObject) -> Vec<ExportedObject> {
    let rules = ReferringType::new(Mode::Managed, &stack.address(row).resource_type);
    let names = stack
        .record(row)
        .into_iter()
        .flat_map(|record| &record.row.attributes.names);
    let parts = names
        .filter(|name| rules.is_own_name(&name.path))
        .map(|name| {
            let (key, _) = split_path(&name.path);
            ExportedObject {
                export: whole.export.join(&[InstanceKey::Name(key.into())]),
                recorded: Some((row, name.into())),
                ..whole.clone()
            }
        });
    parts.collect()
}

fn hash_id(text: &str) -> Option<IdHash> {
    let mut last = None;
    find_ids(text, &mut |id, _| last = Some(id));
    last
}
