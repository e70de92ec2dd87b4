//! Predicts the tags and attributes by which searches find the objects of a stack.

use std::collections::BTreeSet;

use rustc_hash::FxHashSet;

use crate::engine::plan::evaluation::{BlockInstance, Evaluations, PlannedObject, ServingBlock};
use crate::engine::plan::model::{
    Action, ObjectProperties, ResolvedRow, SCOPE_PARTS, SearchScope, SearchableObject, Stack,
};
use crate::identity::search::{GENERATED_ATTRIBUTE, Property, PropertyKind, SearchType, TextHash};
use crate::identity::{Address, Mode};
use crate::inputs::config::IgnoredPart;
use crate::inputs::project::{ResourceId, RowId};
use crate::inputs::state::RecordedRow;
use crate::language::eval::{KeyLookup, Type, Value, ValueData};

use super::successors::successors_in_unread_modules;

/// The properties of an object that stays. `None` if nothing shows that they change.
pub(in crate::engine::plan) fn updated_properties(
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
    let provider = find_provider_block(evaluations, &instance);
    // A tool may generate the provider block, with its default tags.
    let has_provider_block = matches!(provider, ServingBlock::Known(_));
    let planned = configured_properties(evaluations, &instance, search_type);
    Some(planned.updating(recorded, |property| {
        property.kind == PropertyKind::DefaultTag && !has_provider_block
            || may_be_ignored(property, &instance)
    }))
}

/// The objects that the next apply may create. `changed` are the rows of the stack that searches may no longer find.
pub(in crate::engine::plan) fn new_searchable_objects(
    evaluations: &Evaluations,
    stack: &Stack,
    changed: &[RowId],
) -> Vec<SearchableObject> {
    let recorded = stack.records_enumerated().map(|(id, _)| &stack.rows[id]);
    let kept = recorded.filter(|row| row.keeps_object());
    let kept = FxHashSet::from_iter(kept.map(ResolvedRow::planned_address));
    let mut objects = objects_in_unread_modules(evaluations, stack, changed);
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

/// One instance without a key stands for all unknown ones.
fn new_instances<'a>(
    evaluations: &Evaluations<'a>,
    id: ResourceId,
    kept: &FxHashSet<&Address>,
) -> Vec<BlockInstance<'a>> {
    let evaluation = evaluations.without_defaults;
    let (instances, are_all_known) = evaluations.instances(id);
    let new = instances
        .iter()
        .filter(|(address, _)| !kept.contains(address));
    let new = new.filter_map(|(address, _)| evaluation.resource_at(address));
    let unknown = (!are_all_known).then(|| evaluation.any_resource_instance(id));
    new.chain(unknown).collect()
}

fn new_object(
    evaluations: &Evaluations,
    instance: BlockInstance,
    search_type: &SearchType,
) -> SearchableObject {
    let mut properties = configured_properties(evaluations, &instance, search_type);
    properties.generate_id();
    let object = evaluations.without_defaults.object(instance);
    SearchableObject {
        row: None,
        object_type: search_type.finds,
        scope: SCOPE_PARTS.map(|part| object.placement(part)),
        properties,
    }
}

fn objects_in_unread_modules(
    evaluations: &Evaluations,
    stack: &Stack,
    changed: &[RowId],
) -> Vec<SearchableObject> {
    let changed = changed.iter().map(|row| &stack.rows[*row]);
    let types = BTreeSet::from_iter(changed.map(|row| &*row.address.resource_type));
    let successors = successors_in_unread_modules(evaluations, &types).into_iter();
    let objects = successors.filter_map(|successor| {
        Some(SearchableObject {
            row: None,
            object_type: SearchType::find(&successor.resource_type)?.finds,
            scope: SearchScope::default(),
            properties: ObjectProperties::default(),
        })
    });
    objects.collect()
}

fn find_provider_block<'a>(
    evaluations: &Evaluations<'a>,
    instance: &BlockInstance,
) -> ServingBlock<'a> {
    let evaluation = evaluations.without_defaults;
    let wanted = evaluation.provider_of(instance);
    evaluation.serving_block(instance.module_instance, wanted.as_ref())
}

/// The pipeline may override the default of a variable, so such a value is unknown.
fn configured_properties(
    evaluations: &Evaluations,
    instance: &BlockInstance,
    search_type: &SearchType,
) -> ObjectProperties {
    let (evaluation, scheme) = (evaluations.without_defaults, instance.block.tag_scheme());
    let own = evaluation.argument(instance, scheme.own);
    let default = match find_provider_block(evaluations, instance) {
        ServingBlock::Known(provider) => evaluation.default_tags(&provider, scheme),
        ServingBlock::Implicit => Value::null(Type::Unknown),
        ServingBlock::Unknown => Value::unknown(),
    };
    let hash = |value: &Value| value.to_visible_text().map(|text| TextHash::new(&text));
    let mut properties = ObjectProperties {
        is_complete: has_all_keys(&own) && has_all_keys(&default),
        ..ObjectProperties::default()
    };
    for tags in [&default, &own] {
        for tag in tags.entries().iter().filter(|tag| !tag.value.is_null()) {
            let may_be_overridden = matches!(own.get(&tag.key), KeyLookup::Unknown);
            let value = hash(&tag.value).filter(|_| !may_be_overridden && !tags.is_sensitive());
            properties.values.insert(TextHash::for_tag(&tag.key), value);
        }
    }
    for name in search_type.attributes() {
        // The cloud chooses the value of an argument that is null or empty.
        let value = Some(evaluation.argument(instance, name));
        let value = value.filter(|value| value.as_text() != Some(""));
        let value = value.as_ref().and_then(hash);
        properties.values.insert(TextHash::new(name), value);
    }
    properties
}

impl ObjectProperties {
    /// Gives a new object an id that no search asks for yet.
    pub(in crate::engine::plan) fn generate_id(&mut self) {
        let id = Some(TextHash::new(""));
        self.values.insert(TextHash::new(GENERATED_ATTRIBUTE), id);
    }
}

/// Whether a map of tags is null, or shows all its keys.
pub(super) fn has_all_keys(tags: &Value) -> bool {
    match &tags.data {
        _ if tags.is_sensitive() => false,
        ValueData::Null(_) | ValueData::Object(_) | ValueData::Map(..) => true,
        ValueData::Partial(partial) => partial.all_keys_known(),
        _ => false,
    }
}

/// Whether `ignore_changes` may cover a property.
fn may_be_ignored(property: &Property, instance: &BlockInstance) -> bool {
    let scheme = instance.block.tag_scheme();
    instance.block.may_ignore_changes(&|name, part| match part {
        _ if property.kind == PropertyKind::Attribute => TextHash::new(name) == property.name,
        _ if name != scheme.own && name != scheme.sent => false,
        IgnoredPart::Entry(key) => TextHash::for_tag(key) == property.name,
        IgnoredPart::All | IgnoredPart::Unknown | IgnoredPart::Attribute => true,
    })
}
