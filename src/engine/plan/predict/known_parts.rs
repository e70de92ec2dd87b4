//! Collects what the configuration reveals about an object whose identity is unknown, and what is
//! missing, so that a hover still has something useful to show.
//!
//! For a new queue with `name = "jobs-${var.env}"`, we can tell the user that its ARN is
//! `arn:aws:sqs:<region>:<account>:jobs-<var.env>`, and that the variable is what's missing first.

use std::cell::RefCell;
use std::sync::Arc;

use gantrycd_identity::shown_id::{lacks_id, show_id};
use gantrycd_identity::shown_key::ShownKey;
use gantrycd_identity::{
    Address, IdentityRegistry, Mode, NoIdentity, PlacementPart, ProviderRules, ResourceType,
    RowAttributes,
};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::ResourceId;
use gantrycd_language::eval::{Hole, HoleKind, PartialText, Value, has_holes, is_hole};

use super::written_names::list_key_arguments;
use super::{Planner, with_evaluations, with_planner};
use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, Instance, InstanceId, PlannedObject, Repetition,
    has_id_attribute,
};
use crate::model::StackContext;

/// The maximum number of instances to evaluate per block.
const MAX_INSTANCES: usize = 16;

/// What is known about a resource whose identity can't be predicted.
pub struct KnownParts {
    /// The distinct IDs of the block's instances. Empty unless we know the form of the type's ID.
    pub ids: Vec<PartialText>,
    /// Whether resources of this type have an ID of their own, or `None` if only the state can show that.
    pub has_id: Option<bool>,
    /// The distinct keys of the block's instances, unless there are `ids`.
    pub keys: Vec<ShownKey>,
    /// Whether the ID depends on a variable default, which the user can override.
    pub uses_default: bool,
    pub missing: MissingPart,
}

/// The reason why a resource's identity can't be predicted.
pub enum MissingPart {
    /// The ID can't be derived from the arguments, so it is only known after an apply.
    RecordedId,
    /// A gantrycd tag opts the resource out, or is invalid.
    Refused(NoIdentity),
    /// The tags are unknown, and could set a realm or an ID.
    Tags,
    /// The provider configuration that serves the resource is unknown.
    Provider,
    /// The provider may talk to an emulator, whose IDs can't be predicted.
    Endpoint,
    /// `count` or `for_each` yields no instance.
    NoInstance,
    /// `count` or `for_each` is unknown.
    UnknownInstances,
    /// The stack looks like an example or a test.
    Deployment,
    /// The ID depends on a variable default that a pipeline may override.
    ConfirmedDefault,
    /// The ID depends on unknown arguments.
    Arguments { has_root_variable: bool },
    /// Part of the placement, such as the region, is unknown.
    Placement { is_only_scope: bool },
}

/// Describes the instance `only`, or the block as a whole if that is `None`. Returns `None` if the
/// stack has no configuration.
pub fn find_known_parts(
    stack: &StackContext,
    registry: &IdentityRegistry,
    id: ResourceId,
    only: Option<&Address>,
) -> Option<KnownParts> {
    with_planner(stack, registry, |mut planner| {
        let evaluations = planner.evaluations;
        let evaluation = evaluations.with_defaults;
        let instances = list_instances(evaluation, stack, id, only);
        let missing_in_id = find_missing_in_id(evaluation, stack, id, only);
        let config = planner.reader.instance_config(id, &instances[0], None);
        let id_tag = &config.own_tags.identity;
        // The tag replaces the provider's ID.
        let has_id_tag = id_tag.key.is_some() && !id_tag.is_absent();
        let has_id = has_own_id(stack.resource(id));
        let find = |evaluation| match has_id {
            Some(false) => Vec::new(),
            _ if has_id_tag => Vec::new(),
            _ => find_ids(evaluation, stack, id, only),
        };
        let ids = find(evaluation);
        KnownParts {
            keys: match ids[..] {
                [] => find_keys(evaluation, stack, id, only, None),
                _ => Vec::new(),
            },
            has_id: if has_id_tag || !ids.is_empty() {
                Some(true)
            } else {
                has_id
            },
            uses_default: ids != find(evaluations.without_defaults),
            ids,
            missing: planner.find_missing_part(id, &instances[0], missing_in_id),
        }
    })
}

/// Returns the key of a resource instance in the state, if its type is compared by one.
pub fn find_recorded_key(
    stack: &StackContext,
    id: ResourceId,
    (address, recorded): (&Address, &RowAttributes),
) -> Option<ShownKey> {
    with_evaluations(stack, |it| {
        find_keys(it.with_defaults, stack, id, Some(address), Some(recorded)).pop()
    })?
}

impl Planner<'_> {
    /// Picks the reason to show. `missing_in_id` is what the provider's own ID lacks, if anything.
    fn find_missing_part(
        &mut self,
        id: ResourceId,
        instance: &BlockInstance,
        missing_in_id: Option<MissingPart>,
    ) -> MissingPart {
        let config = self.reader.instance_config(id, instance, None);
        let modules = self.evaluation.module_instances(id.module_node);
        let instances = self
            .evaluation
            .list_instances(id.module_node, &modules, instance.block);
        let Some(first @ (Instance::Known(address) | Instance::Any(address, _))) =
            instances.first()
        else {
            return MissingPart::NoInstance;
        };
        let tags = config.planned_tags(None).ok();
        let by_tags = self.identity_from_tags(address, &config);
        let has_unknown_id_tag = tags.is_none() && config.own_tags.identity.key.is_some();
        match (by_tags, missing_in_id) {
            (Some(Err(reason)), _) if reason.is_caused_by_tags() => MissingPart::Refused(reason),
            _ if !self.stack.completeness.predicts_identities() => MissingPart::Deployment,
            _ if has_unknown_id_tag => MissingPart::Tags,
            (None | Some(Err(_)), Some(missing)) => missing,
            _ if matches!(first, Instance::Any(..)) => MissingPart::UnknownInstances,
            _ if tags.is_none() => MissingPart::Tags,
            _ if self.evaluations.have_defaults() => MissingPart::ConfirmedDefault,
            _ => MissingPart::RecordedId,
        }
    }
}

/// Returns the instance `only`, or else the block's first [`MAX_INSTANCES`] instances. If none is
/// known, a single generic instance is returned, so the result is never empty.
fn list_instances<'a>(
    evaluation: &Evaluation<'a>,
    stack: &'a StackContext,
    id: ResourceId,
    only: Option<&Address>,
) -> Vec<BlockInstance<'a>> {
    // An address without a key stands for all instances of a repeated block.
    if let Some(instance) = only.and_then(|it| evaluation.resource_at(it))
        && !matches!(instance.repetition, Repetition::Unknown)
    {
        return vec![instance];
    }
    let block = stack.resource(id);
    let mut instances = Vec::new();
    let modules = evaluation
        .module_instances(id.module_node)
        .unwrap_or_default();
    for &(module_instance, _) in modules.iter().take(MAX_INSTANCES) {
        if let BlockInstances::Known(known) = evaluation.block_instances(module_instance, block) {
            let repetitions = known
                .all
                .iter()
                .take(MAX_INSTANCES - instances.len())
                .cloned();
            instances.extend(repetitions.map(|repetition| BlockInstance {
                block,
                module_instance,
                repetition,
            }));
        }
    }
    if instances.is_empty() {
        let module_instance = evaluation.any_instance(id.module_node);
        instances.push(BlockInstance {
            block,
            module_instance,
            repetition: Repetition::Unknown,
        });
    }
    instances
}

fn has_own_id(block: &MergedBlock) -> Option<bool> {
    match block.base().resource() {
        Some((_, name, _)) if !lacks_id(name) => {
            has_id_attribute(name).or(ResourceType::find(name).has_id_form().then_some(true))
        }
        _ => Some(false),
    }
}

fn find_ids<'a>(
    evaluation: &Evaluation<'a>,
    stack: &'a StackContext,
    id: ResourceId,
    only: Option<&Address>,
) -> Vec<PartialText> {
    let Some((mode, resource_type, _)) = stack.resource(id).base().resource() else {
        return Vec::new();
    };
    let evaluation = &evaluation.for_inspection();
    let mut forms = Vec::new();
    for instance in &list_instances(evaluation, stack, id, only) {
        let placement = |part| spell_placement(evaluation, instance, part);
        let arguments = |path: &str| spell_argument(evaluation, instance, path);
        let form = show_id((mode, resource_type), &arguments, &placement);
        forms.extend(form.filter(|it| !forms.contains(it)));
    }
    forms
}

fn find_keys<'a>(
    evaluation: &Evaluation<'a>,
    stack: &'a StackContext,
    id: ResourceId,
    only: Option<&Address>,
    recorded: Option<&RowAttributes>,
) -> Vec<ShownKey> {
    let Some((Mode::Managed, resource_type, _)) = stack.resource(id).base().resource() else {
        return Vec::new();
    };
    let evaluation = &evaluation.for_inspection();
    let mut keys = Vec::new();
    for instance in &list_instances(evaluation, stack, id, only) {
        let placement = |part| spell_placement(evaluation, instance, part);
        let arguments = |path: &str| spell_argument(evaluation, instance, path);
        let key = ShownKey::new(resource_type, &arguments, recorded, &placement);
        keys.extend(key.filter(|it| !keys.contains(it)));
    }
    keys
}

/// Returns the argument at `path` for a hover, or `None` if it isn't set. `evaluation` must be an
/// inspection, or secrets would be shown.
fn spell_argument(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    path: &str,
) -> Option<PartialText> {
    let value = evaluation.argument_at(instance, path);
    let is_empty = value.is_collection() && value.children().next().is_none();
    if value.is_null() || value.as_text() == Some("") || is_empty && value.is_wholly_known() {
        return None;
    }
    let elements = value.elements().iter().map(Value::to_visible_text);
    let text = match elements.collect::<Option<Vec<_>>>() {
        Some(texts) if !texts.is_empty() && !value.is_sensitive() => texts.join(", ").into(),
        _ => value.to_partial_text(),
    };
    Some(text.map_holes(|hole| match hole {
        Hole::ANONYMOUS => HoleKind::Other.hole(path),
        // Alone, the name of an operand would look like the whole value.
        _ if hole.is_computed() && is_hole(&text) => HoleKind::Other.hole(path),
        // Instances that look the same are only shown once.
        _ => HoleKind::Other.hole(&hole.name()),
    }))
}

fn spell_placement(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    part: PlacementPart,
) -> Option<String> {
    let known = evaluation.placement(&*evaluation.placed_provider(instance)?, part)?;
    (!has_holes(&known)).then(|| known.to_string())
}

/// Finds what keeps us from predicting the ID that the provider gives a resource, if anything.
fn find_missing_in_id<'a>(
    evaluation: &Evaluation<'a>,
    stack: &'a StackContext,
    id: ResourceId,
    only: Option<&Address>,
) -> Option<MissingPart> {
    let instance = &list_instances(evaluation, stack, id, only)[0];
    let resource_type = instance.block.base().block().label()?;
    if !ResourceType::find(resource_type).has_predictable_id() {
        return Some(MissingPart::RecordedId);
    }
    let Some(provider) = evaluation.placed_provider(instance) else {
        return Some(MissingPart::Provider);
    };
    let object = evaluation.object(instance.clone());
    let unknown = RefCell::new(Vec::new());
    let placement = |part| {
        object.placement(part).or_else(|| {
            // The provider tables have fallbacks for these.
            if matches!(part, PlacementPart::Partition | PlacementPart::Declared) {
                return None;
            }
            unknown.borrow_mut().push(part);
            Some(Arc::from(Hole::SCOPE.as_str()))
        })
    };
    let behavior = ProviderRules::for_type(resource_type).behavior;
    match behavior.predict_id(resource_type, &|name| object.argument(name), &placement) {
        _ if provider.may_be_emulated => Some(MissingPart::Endpoint),
        None => Some(MissingPart::Arguments {
            has_root_variable: needs_root_variable(evaluation, stack, id, only),
        }),
        Some(_) if object.predict_id().is_some() => None,
        Some(_) => Some(MissingPart::Placement {
            is_only_scope: (unknown.borrow().iter()).all(|it| *it == PlacementPart::Account),
        }),
    }
}

/// Whether the arguments in a resource's ID depend on a root variable whose value is unknown.
fn needs_root_variable<'a>(
    evaluation: &Evaluation<'a>,
    stack: &'a StackContext,
    id: ResourceId,
    only: Option<&Address>,
) -> bool {
    // Use a fresh evaluation, so that it has only read the variables behind these arguments.
    let evaluation = &evaluation.for_inspection();
    let instance = &list_instances(evaluation, stack, id, only)[0];
    for name in list_key_arguments(instance.block) {
        evaluation.argument_at(instance, name);
    }
    let mut variables = evaluation.tree.root_module().variables.names();
    variables.any(|name| {
        evaluation.has_read_variable(name)
            && (evaluation.variable_value(InstanceId::ROOT, name)).is_some_and(|it| !it.is_known())
    })
}
