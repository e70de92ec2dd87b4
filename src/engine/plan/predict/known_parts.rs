//! Collects what the configuration reveals about an object whose identity is unknown, and what is
//! missing, so that a hover still has something useful to show.
//!
//! For a new queue with `name = "jobs-${var.env}"`, we can tell the user that its name starts with
//! `jobs-` and that its ARN depends on the unknown `var.env`.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::naming::NAME_IN_METADATA;
use gantrycd_identity::placeholder::placeholder;
use gantrycd_identity::{
    Address, IdSource, IdentityRegistry, Mode, NoIdentity, PlacementPart, ProviderRules,
    ResourceType,
};
use gantrycd_inputs::project::ResourceId;
use gantrycd_language::eval::TextPattern;

use super::object_names::name_argument;
use super::written_names::list_key_arguments;
use super::{Planner, is_plain_name, with_planner};
use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, Instance, InstanceId, PlannedObject, Repetition,
    gets_identity,
};
use crate::model::Stack;

/// The maximum number of instances to evaluate per block.
const MAX_INSTANCES: usize = 16;

/// What is known about a resource whose identity can't be predicted.
pub struct KnownParts {
    /// The distinct names of the block's instances, omitting those that are entirely unknown.
    pub names: Vec<TextPattern>,
    /// Whether a name depends on a variable default, which the user can override.
    pub uses_default: bool,
    pub region: Option<Arc<str>>,
    pub missing: MissingPart,
}

/// The reason why a resource's identity can't be predicted.
pub enum MissingPart {
    /// Resources of this type have no identity.
    Identity,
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
    /// The ID depends on the listed unknown variables or arguments. If the list is empty, the name
    /// is unset or sensitive.
    Arguments(Vec<String>),
    /// Part of the placement is unknown.
    Placement {
        /// The nouns to use in messages, such as `account`.
        nouns: Vec<&'static str>,
        /// The ID with each unknown part written like `<account>`. It is only meant for display.
        incomplete_id: Option<String>,
    },
}

/// Describes the instance `only`, or the block as a whole if that is `None`. Returns `None` if the
/// stack has no configuration.
pub fn find_known_parts(
    stack: &Stack,
    registry: &IdentityRegistry,
    id: ResourceId,
    only: Option<&Address>,
) -> Option<KnownParts> {
    with_planner(stack, registry, |mut planner| {
        let evaluations = planner.evaluations;
        let evaluation = evaluations.with_defaults;
        let instances = list_instances(evaluation, stack, id, only);
        let names = list_names(evaluation, stack, id, only);
        let (region, missing_in_id) = find_placement(evaluation, stack, &instances[0])
            .unwrap_or((None, Some(MissingPart::Provider)));
        let mut missing = planner.find_missing_part(id, &instances[0], missing_in_id);
        if let MissingPart::Arguments(values) = &mut missing {
            *values = list_unknown_values(evaluation, stack, id, only);
        }
        if let MissingPart::Placement { incomplete_id, .. } = &mut missing {
            incomplete_id.take_if(|_| has_hidden_argument(evaluation, stack, id, only));
        }
        KnownParts {
            uses_default: names != list_names(evaluations.without_defaults, stack, id, only),
            names,
            region,
            missing,
        }
    })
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
    stack: &'a Stack,
    id: ResourceId,
    only: Option<&Address>,
) -> Vec<BlockInstance<'a>> {
    if let Some(instance) = only.and_then(|it| evaluation.resource_at(it)) {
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

/// Lists the unknown root variables that a resource's ID depends on or, if there are none, its
/// unknown arguments.
fn list_unknown_values<'a>(
    evaluation: &Evaluation<'a>,
    stack: &'a Stack,
    id: ResourceId,
    only: Option<&Address>,
) -> Vec<String> {
    // Use a fresh evaluation, so that it has only read the variables behind these arguments.
    let evaluation = &evaluation.for_inspection();
    let instance = &list_instances(evaluation, stack, id, only)[0];
    let mut seen = BTreeSet::new();
    let arguments = list_key_arguments(instance.block)
        .into_iter()
        .filter(|name| seen.insert(*name) && !evaluation.argument_at(instance, name).is_known())
        .map(String::from)
        .collect();
    let variables: Vec<_> = evaluation
        .tree
        .root_module()
        .variables
        .names()
        .filter(|name| {
            evaluation.has_read_variable(name)
                && evaluation
                    .variable_value(InstanceId::ROOT, name)
                    .is_some_and(|it| !it.is_known())
        })
        .map(|name| format!("var.{name}"))
        .collect();
    if variables.is_empty() {
        arguments
    } else {
        variables
    }
}

/// Whether the ID contains a value that a hover hides, because it may be a secret.
fn has_hidden_argument<'a>(
    evaluation: &Evaluation<'a>,
    stack: &'a Stack,
    id: ResourceId,
    only: Option<&Address>,
) -> bool {
    let evaluation = &evaluation.for_inspection();
    let instance = &list_instances(evaluation, stack, id, only)[0];
    let resource_type = instance.block.base().block().label().unwrap_or_default();
    let mut arguments = ResourceType::find(resource_type).used_arguments();
    arguments.any(|name| {
        let pattern = evaluation.argument_pattern(instance, name);
        pattern.is_some_and(|it| it.to_glob().contains('*'))
    })
}

fn list_names<'a>(
    evaluation: &Evaluation<'a>,
    stack: &'a Stack,
    id: ResourceId,
    only: Option<&Address>,
) -> Vec<TextPattern> {
    let evaluation = &evaluation.for_inspection();
    let mut names = Vec::new();
    for instance in &list_instances(evaluation, stack, id, only) {
        if let Some(name) = find_name(evaluation, instance)
            && name.has_text()
            && !names.contains(&name)
        {
            names.push(name);
        }
    }
    names
}

fn find_name(evaluation: &Evaluation, instance: &BlockInstance) -> Option<TextPattern> {
    if let Some((argument, _)) = name_argument(evaluation, instance) {
        if !is_plain_name(instance.block.base().block().label()?, &argument) {
            return None;
        }
        return evaluation.argument_pattern(instance, &argument);
    }
    let name = evaluation.argument_at(instance, NAME_IN_METADATA);
    Some(TextPattern::from(&*name.to_visible_text()?))
}

/// Returns the region in a resource's ID and the part of the ID that is missing, if any. Returns
/// `None` if the provider configuration is unknown.
fn find_placement(
    evaluation: &Evaluation,
    stack: &Stack,
    instance: &BlockInstance,
) -> Option<(Option<Arc<str>>, Option<MissingPart>)> {
    let resource_type = instance.block.base().block().label()?;
    let provider = evaluation.placed_provider(instance);
    let source = match &provider {
        Some(provider) => provider.source.clone(),
        None => ProviderRules::for_type(resource_type).public_source()?,
    };
    if matches!(
        IdSource::for_type(resource_type, Mode::Managed),
        IdSource::Attributes(_)
    ) && !gets_identity(stack, resource_type, &source)
    {
        return Some((None, Some(MissingPart::Identity)));
    }
    if !ResourceType::find(resource_type).has_predictable_id() {
        return Some((None, Some(MissingPart::RecordedId)));
    }
    let provider = provider?;
    let behavior = provider.rules.behavior;
    let find = |part| match behavior
        .placement_argument(part)
        .map(|it| evaluation.argument(instance, it))
    {
        Some(own) if !own.is_null() => own.to_visible_text(),
        _ => evaluation.placement(&provider, part),
    };
    let name_part = |part| match part {
        PlacementPart::Account => Some(behavior.scope_noun()),
        PlacementPart::Region => Some("region"),
        PlacementPart::Zone => Some("zone"),
        PlacementPart::Other(name) => Some(name),
        // The provider tables have fallbacks for these.
        PlacementPart::Partition | PlacementPart::Declared => None,
    };
    let needed = RefCell::new(Vec::new());
    let id = behavior.predict_id(
        resource_type,
        &|name| evaluation.argument(instance, name),
        &|part| {
            needed.borrow_mut().push(part);
            find(part).or_else(|| Some(placeholder(name_part(part)?).into()))
        },
    );
    let needed = needed.into_inner();
    let parts = [
        PlacementPart::Account,
        PlacementPart::Region,
        PlacementPart::Zone,
    ];
    let unknown = parts
        .into_iter()
        .filter(|it| needed.contains(it) && find(*it).is_none());
    let nouns: Vec<_> = unknown.filter_map(name_part).collect();
    let region = if needed.contains(&PlacementPart::Region) {
        find(PlacementPart::Region)
    } else {
        None
    };
    let missing = match id {
        _ if provider.may_be_emulated => Some(MissingPart::Endpoint),
        None => Some(MissingPart::Arguments(Vec::new())),
        _ if nouns.is_empty() || evaluation.object(instance.clone()).predict_id().is_some() => None,
        Some(id) => {
            let show =
                |id: String, noun: &&str| id.replace(&placeholder(noun), &format!("<{noun}>"));
            let incomplete_id = IdSource::for_type(resource_type, Mode::Managed)
                .attributes()
                .iter()
                .find_map(|name| id.text(name))
                .map(|id| nouns.iter().fold(id.to_string(), show));
            Some(MissingPart::Placement {
                nouns,
                incomplete_id,
            })
        }
    };
    Some((region, missing))
}
