//! Predicts the properties (tags and attributes) by which data sources can find a stack's objects
//! after its next apply.
//!
//! ```hcl
//! # network: before the edit, the tag was "main".
//! resource "aws_vpc" "main" { tags = { Name = "core" } }
//!
//! # app
//! data "aws_vpc" "main" { tags = { Name = "main" } }
//! ```
//!
//! Applying `network` destroys nothing, but the data source fails afterwards, unless another VPC
//! has or receives the old tag.

use std::sync::Arc;

use gantrycd_identity::search::{Property, PropertyKind, SearchType, TextHash, to_attribute_form};
use gantrycd_identity::{Address, Mode, PlacementPart, ProviderRules, StateRow};
use gantrycd_inputs::project::{ResourceId, RowId};
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::{KeyLookup, Type, Value, ValueData};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::evaluation::{
    BlockInstance, Evaluation, Evaluations, Instance, PlannedObject, ResolvedProviderBlock,
};
use crate::model::{Action, ExceededLimits, ObjectScope, ResolvedRow, Stack, Uncertainty};
use crate::predict::{successors_in_unread_modules, with_evaluations};

use super::object_properties::{ObjectProperties, new_properties, properties_after_update};

const SCOPE_PARTS: [PlacementPart; 2] = [PlacementPart::Account, PlacementPart::Region];

/// An object that will exist after the next apply and that a data source can find by its
/// properties.
#[derive(Debug)]
pub struct SearchableObject {
    /// The object's row in the state, or `None` if the apply adds the object.
    pub row: Option<RowId>,
    /// The canonical resource type for this kind of object.
    pub object_type: &'static str,
    pub scope: ObjectScope,
    pub properties: ObjectProperties,
}

/// The objects in one stack that data sources can find after its next apply.
#[derive(Debug)]
pub struct SearchableObjects {
    /// The objects in the state, sorted by row, followed by the new ones.
    pub all: Box<[SearchableObject]>,
    /// The sorted rows whose object is removed or loses a property.
    pub changed_rows: Arc<[RowId]>,
    pub limits: ExceededLimits,
}

pub fn recorded_scope(row: &StateRow) -> ObjectScope {
    let behavior = ProviderRules::behavior_for(&row.provider);
    SCOPE_PARTS.map(|part| behavior.recorded_placement(row, part).map(Arc::from))
}

pub fn searchable_objects(stack: &Stack) -> &SearchableObjects {
    stack
        .query_cache
        .get_or_init(|| find_searchable_objects(&stack.temporary()))
}

pub(super) fn find_searchable_objects(stack: &Stack) -> SearchableObjects {
    let changes = match stack.saved_plan() {
        Some(_) => changes_in_plan(stack),
        None => predict_changes(stack),
    };
    let ObjectChanges {
        mut updated,
        changed_rows,
        new,
        limits,
    } = changes;
    let kept = stack.records_enumerated().filter_map(|(id, record)| {
        let address = &record.row.address;
        let object_type = SearchType::find(&address.resource_type)?.finds;
        let is_removed = stack.rows[id].change.action.removes_object();
        (address.mode == Mode::Managed && !is_removed).then(|| SearchableObject {
            row: Some(id),
            object_type,
            scope: recorded_scope(&record.row),
            properties: (updated.remove(&id))
                .unwrap_or_else(|| ObjectProperties::recorded(&record.row)),
        })
    });
    SearchableObjects {
        all: kept.chain(new).collect(),
        changed_rows: changed_rows.into(),
        limits,
    }
}

fn predict_changes(stack: &Stack) -> ObjectChanges {
    let changes = with_evaluations(stack, |evaluations| {
        let updated = stack.records_enumerated().filter_map(|(id, record)| {
            Some((
                id,
                updated_properties(evaluations, &stack.rows[id], record)?,
            ))
        });
        let mut changes = ObjectChanges::new(stack, updated.collect());
        changes.new = new_searchable_objects(evaluations, stack);
        changes.limits = evaluations.with_defaults.take_exceeded_limits();
        changes
    });
    changes.unwrap_or_default()
}

fn changes_in_plan(stack: &Stack) -> ObjectChanges {
    let entries = || {
        stack
            .saved_plan()
            .into_iter()
            .flat_map(|plan| &plan.changes)
    };
    let updated = entries()
        .filter_map(|entry| Some((RowId::new(entry.row?), properties_after_update(entry)?)));
    let new = entries().filter_map(|entry| {
        Some(SearchableObject {
            row: None,
            object_type: SearchType::find(&entry.address.resource_type)?.finds,
            scope: stack.planned_scopes.get(&entry.address)?.clone(),
            properties: new_properties(entry)?,
        })
    });
    ObjectChanges {
        new: new.collect(),
        ..ObjectChanges::new(stack, updated.collect())
    }
}

/// How an apply affects the objects that data sources can find.
#[derive(Default)]
struct ObjectChanges {
    updated: FxHashMap<RowId, ObjectProperties>,
    changed_rows: Vec<RowId>,
    new: Vec<SearchableObject>,
    limits: ExceededLimits,
}

impl ObjectChanges {
    /// Collects the changes to objects that are in the state, leaving `new` empty.
    fn new(stack: &Stack, updated: FxHashMap<RowId, ObjectProperties>) -> Self {
        let changed = stack.records_enumerated().filter(|(id, record)| {
            let properties = updated
                .get(id)
                .zip(record.row.attributes.properties.as_deref());
            properties.is_some_and(|(updated, recorded)| updated.loses_any(recorded))
                || stack.rows[*id].change.action.removes_object()
                    && SearchType::find(&record.row.address.resource_type).is_some()
        });
        Self {
            changed_rows: changed.map(|(id, _)| id).collect(),
            updated,
            ..Self::default()
        }
    }
}

/// Predicts the properties of an object that the apply keeps. Returns `None` if it isn't kept or no
/// prediction is possible.
fn updated_properties(
    evaluations: &Evaluations,
    row: &ResolvedRow,
    record: &RecordedRow,
) -> Option<ObjectProperties> {
    let recorded = record.row.attributes.properties.as_deref()?;
    let address = row.planned_address();
    let is_kept = matches!(row.change.action, Action::Keep | Action::Update);
    if !is_kept || address.mode == Mode::Data || evaluations.find_unread_block(row).is_some() {
        return None;
    }
    let search_type = SearchType::find(&address.resource_type)?;
    let instance = evaluations.instance_without_defaults(address, row.resource_id?)?;
    let provider = find_provider_block(evaluations.without_defaults, &instance);
    // If no provider block is visible, another tool may generate one that sets the default tags.
    let has_provider_block = matches!(provider, ResolvedProviderBlock::Known(_));
    // Treat values that depend on a variable default as unknown, since the pipeline may override
    // it.
    let planned = configured_properties(evaluations.without_defaults, &instance, search_type);
    Some(planned.updating(recorded, |property| {
        property.kind == PropertyKind::DefaultTag && !has_provider_block
            || may_be_ignored(property, &instance)
    }))
}

/// Lists the objects that the next apply may create.
fn new_searchable_objects(evaluations: &Evaluations, stack: &Stack) -> Vec<SearchableObject> {
    let recorded = stack.records_enumerated().map(|(id, _)| &stack.rows[id]);
    let kept = recorded.filter(|row| row.keeps_object());
    let kept: FxHashSet<_> = kept.map(ResolvedRow::planned_address).collect();
    let mut objects = Vec::new();
    for (module_node, node) in evaluations.tree.current_nodes() {
        for (resource, block) in node.module.resources().iter().enumerate() {
            if let Some((Mode::Managed, resource_type, _)) = block.base().resource()
                && let Some(search_type) = SearchType::find(resource_type)
            {
                let id = ResourceId::new(module_node, resource);
                let instances = new_instances(evaluations, id, &kept).into_iter();
                objects.extend(instances.map(|it| new_object(evaluations, it, search_type)));
            }
        }
    }
    objects
}

/// Lists the instances of a block for which the apply may create a new object.
fn new_instances<'a>(
    evaluations: &Evaluations<'a>,
    id: ResourceId,
    kept: &FxHashSet<&Address>,
) -> Vec<BlockInstance<'a>> {
    let evaluation = evaluations.without_defaults;
    let mut instances = Vec::new();
    for instance in evaluations.instances(id) {
        match instance {
            Instance::Known(address) if kept.contains(&address) => {}
            Instance::Known(address) | Instance::Any(address, _) => {
                instances.extend(evaluation.resource_at(&address));
            }
        }
    }
    instances
}

fn new_object(
    evaluations: &Evaluations,
    instance: BlockInstance,
    search_type: &SearchType,
) -> SearchableObject {
    let mut properties =
        configured_properties(evaluations.without_defaults, &instance, search_type);
    properties.generate_id();
    let object = evaluations.without_defaults.object(instance);
    SearchableObject {
        row: None,
        object_type: search_type.finds,
        scope: object.scope(),
        properties,
    }
}

/// Names a module that wasn't read, and that may create an object of this type.
pub fn find_unread_successor(stack: &Stack, resource_type: &str) -> Option<Uncertainty> {
    let find = |it: &Evaluations| successors_in_unread_modules(it, &[resource_type].into()).pop();
    match stack.saved_plan() {
        Some(_) => None,
        None => with_evaluations(stack, find).flatten()?.uncertainty,
    }
}

fn find_provider_block<'a>(
    evaluation: &Evaluation<'a>,
    instance: &BlockInstance,
) -> ResolvedProviderBlock<'a> {
    let wanted = evaluation.provider_of(instance);
    evaluation.resolve_provider_block(instance.module_instance, wanted.as_ref())
}

pub(super) fn configured_properties(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    search_type: &SearchType,
) -> ObjectProperties {
    let scheme = instance.block.tag_scheme();
    let own = evaluation.argument(instance, scheme.own);
    let default = match find_provider_block(evaluation, instance) {
        ResolvedProviderBlock::Known(provider) => evaluation.default_tags(&provider, scheme),
        ResolvedProviderBlock::Implicit => Value::null(Type::Unknown),
        ResolvedProviderBlock::Unknown => Value::unknown(),
    };
    let hash = |value: &Value| value.to_visible_text().map(|text| TextHash::new(&text));
    let mut properties = ObjectProperties {
        is_complete: has_all_keys(&own) && has_all_keys(&default),
        ..ObjectProperties::default()
    };
    for tags in [&default, &own] {
        for tag in tags.entries().iter().filter(|tag| !tag.value.is_null()) {
            let may_be_overridden = matches!(own.get(&tag.key), KeyLookup::Unknown);
            let value = if !may_be_overridden && !tags.is_sensitive() {
                hash(&tag.value)
            } else {
                None
            };
            let name = TextHash::for_tag(&tag.key);
            properties.values.insert(name, value);
            match value.and(tag.value.to_visible_text()) {
                Some(text) => properties.texts.insert(name, text),
                None => properties.texts.remove(&name),
            };
        }
    }
    for name in search_type.attributes() {
        // If an argument is null or empty, the cloud chooses its value, so it is unknown.
        let value = Some(evaluation.argument(instance, name));
        let value = value.filter(|value| value.as_text() != Some(""));
        let value =
            value.and_then(|it| Some(TextHash::new(to_attribute_form(&it.to_visible_text()?))));
        properties.values.insert(TextHash::new(name), value);
    }
    properties
}

/// Returns the known properties that an object would have once its block is applied, for use in
/// assumed state. Returns `None` if data sources can't search for this type.
pub(crate) fn assume_properties(
    evaluation: &Evaluation,
    address: &Address,
    instance: &BlockInstance,
) -> Option<Arc<[Property]>> {
    let search_type = SearchType::find(&address.resource_type)?;
    let written = configured_properties(evaluation, instance, search_type);
    let own = evaluation.argument(instance, instance.block.tag_scheme().own);
    let properties = written.values.iter().filter_map(|(&name, &value)| {
        let kind = if !written.texts.contains_key(&name) {
            PropertyKind::Attribute
        } else if own
            .entries()
            .iter()
            .any(|tag| TextHash::for_tag(&tag.key) == name)
        {
            PropertyKind::Tag
        } else {
            PropertyKind::DefaultTag
        };
        Some(Property {
            name,
            value: value?,
            kind,
        })
    });
    Some(
        properties
            .filter(|it| !may_be_ignored(it, instance))
            .collect(),
    )
}

/// Whether all keys of a tag map are known. A null map qualifies, but a sensitive one doesn't.
pub(super) fn has_all_keys(tags: &Value) -> bool {
    match &tags.data {
        _ if tags.is_sensitive() => false,
        ValueData::Null(_) | ValueData::Object(_) | ValueData::Map(..) => true,
        ValueData::Partial(partial) => partial.all_keys_known(),
        _ => false,
    }
}

/// Whether `ignore_changes` may cover `property`.
fn may_be_ignored(property: &Property, instance: &BlockInstance) -> bool {
    let scheme = instance.block.tag_scheme();
    instance.block.may_ignore_changes(&|name, part| match part {
        _ if property.kind == PropertyKind::Attribute => TextHash::new(name) == property.name,
        _ if name != scheme.own && name != scheme.sent => false,
        _ => (part.key()).is_none_or(|key| TextHash::for_tag(key) == property.name),
    })
}
