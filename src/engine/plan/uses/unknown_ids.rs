//! Describes the arguments that take their value from outside of the configuration.
//!
//! ```hcl
//! # The pipeline sets the variable, and the subscription is not applied yet.
//! variable "topic" {}
//! resource "aws_sns_topic_subscription" "mail" { topic_arn = var.topic }
//! ```
//!
//! Neither a state nor the code shows which topic it will use. That matters only while another
//! stack removes an object that may fit. The argument is then a *gap*: it is reported as not
//! compared.

use arcstr::ArcStr;
use gantrycd_identity::mention::KeyMeaning;
use gantrycd_identity::naming::{id_prefixes, is_name_argument};
use gantrycd_identity::{Address, Mode, ProviderRules, ResourceType};
use gantrycd_inputs::project::{StackInput, StateAddress};
use gantrycd_language::eval::{TextPattern, Type};
use serde::{Deserialize, Serialize};

use crate::evaluation::{BlockInstance, Evaluation, Evaluations, OutputSource, SourceAttribute};
use crate::model::{NewRead, may_be_named};

use super::mentioned_ids::LostIds;
use super::using_blocks::{BlockKind, UsingBlock, UsingInstance};

/// An argument that may have the id of another stack's object.
#[derive(Debug, Serialize, Deserialize)]
pub struct UnknownId {
    /// Such as `data.aws_sns_topic.sales.name`.
    pub argument: String,
    candidates: Candidates,
}

/// The objects that an argument may name.
#[derive(PartialEq, Debug, Serialize, Deserialize)]
enum Candidates {
    /// Those of the type that a data source reads.
    ByName {
        data_type: ArcStr,
        name: TextPattern,
    },
    /// Those of the provider of a resource.
    OfProvider { own_type: ArcStr, id: TextPattern },
    /// Those whose id starts like an argument of a provider block.
    ById(TextPattern),
    /// Those of the types that an argument such as `role_arn` names.
    ByKey(ArcStr),
}

impl UnknownId {
    fn new(block: &UsingBlock, address: &Address, name: &str, candidates: Candidates) -> Self {
        Self {
            argument: block.describe_cause(address, name),
            candidates,
        }
    }

    /// Whether the argument may have an id of a removed object.
    pub fn may_be(&self, resource_type: &str, lost: &LostIds) -> bool {
        let lost_id = lost.full_id.as_deref();
        match &self.candidates {
            Candidates::ByName { data_type, name } => {
                let read = ResourceType::find(data_type).reads;
                read.map_or(data_type.as_str(), |(object_type, _)| object_type) == resource_type
                    && lost_id.is_none_or(|id| may_be_named(id, name))
            }
            Candidates::OfProvider { own_type, id } => {
                std::ptr::eq(
                    ProviderRules::for_type(own_type),
                    ProviderRules::for_type(resource_type),
                ) && (!id.has_text() || lost_id.is_some_and(|it| id.may_match(it)))
            }
            Candidates::ById(id) => lost_id.is_some_and(|it| id.may_match(it)),
            Candidates::ByKey(key) => is_name_argument(resource_type, key),
        }
    }
}

/// Whether the unknown arguments of a stack can be a gap. Without its remote state, each block
/// looks new. That stack has a gap already, and so has a directory that may be only a module.
pub fn reports_unknown_ids(stack: &StackInput) -> bool {
    stack.completeness.is_root_module()
        && (stack.knows_all_rows()
            || matches!(stack.find_state_address(), Some(StateAddress::File(_))))
}

/// The ids that an argument may get from outside. Its value must be partly unknown.
pub(super) fn find_unknown_ids(
    evaluations: &Evaluations,
    block: &UsingBlock,
    address: &Address,
    name: &str,
) -> Vec<UnknownId> {
    let find = |evaluation: &Evaluation| {
        let Some(instance) = evaluation.instance_at(address, block.block) else {
            return Vec::new();
        };
        let candidates = match block.kind {
            BlockKind::Resource => {
                let id = find_pattern(evaluation, &instance, name);
                // An argument such as `location` or `instance_type` names no object.
                if !KeyMeaning::find(name).may_hold_id && !id.has_text() {
                    return Vec::new();
                }
                let own_type = address.resource_type.clone();
                vec![Candidates::OfProvider { own_type, id }]
            }
            BlockKind::Provider => list_provider_candidates(evaluation, &instance, name),
            // A reader needs the object of its name, and an unread module has a gap of its own.
            BlockKind::Reader | BlockKind::UnreadCall => Vec::new(),
        };
        // The search for the sources is slow, so it comes last.
        if candidates.is_empty() || !is_from_outside(evaluations, evaluation, &instance, name) {
            return Vec::new();
        }
        candidates
    };
    evaluations
        .prove(Vec::is_empty, find)
        .into_iter()
        .map(|candidates| UnknownId::new(block, address, name, candidates))
        .collect()
}

/// The objects that a reader may ask for in an argument. `read` has its name, if only its account
/// or its region is unknown.
pub(super) fn find_unknown_name(
    evaluations: &Evaluations,
    block: &UsingBlock,
    instance: &UsingInstance,
    argument: &str,
    read: Option<&NewRead>,
) -> Option<UnknownId> {
    let address = &instance.address;
    let find = |evaluation: &Evaluation| {
        let data = evaluation.instance_at(address, block.block)?;
        // Unknown instances can have any keys, and a default may be all that turns the block off.
        let is_open = || {
            instance.is_off_by_default
                || instance.uncertainty.is_some()
                    && !evaluation.argument(&data, argument).is_known()
                    && evaluation.find_sources(&data, argument).has_other_source
        };
        if is_from_outside(evaluations, evaluation, &data, argument) || is_open() {
            return Some(find_pattern(evaluation, &data, argument));
        }
        None
    };
    let name = match read {
        Some(read) => TextPattern::from(read.name.as_str()),
        None => evaluations.prove(Option::is_none, find)?,
    };
    let data_type = address.resource_type.clone();
    Some(UnknownId::new(
        block,
        address,
        argument,
        Candidates::ByName { data_type, name },
    ))
}

/// Describes the objects that an argument of a provider block may name. Most such arguments are no
/// ids, so one counts only if its text or its name says so.
fn list_provider_candidates(
    evaluation: &Evaluation,
    provider: &BlockInstance,
    name: &str,
) -> Vec<Candidates> {
    let mut patterns: Vec<(ArcStr, _)> = evaluation
        .argument_pattern(provider, name)
        .map(|it| (name.into(), it))
        .into_iter()
        .collect();
    for (file, nested) in provider.block.blocks(name) {
        for attribute in &nested.body.attributes {
            let module = provider.module_instance;
            let repetition = &provider.repetition;
            let pattern = evaluation.pattern_in(module, repetition, file, &attribute.value);
            patterns.push((attribute.name.text.as_str().into(), pattern));
        }
    }
    let mut candidates = Vec::new();
    for (key, pattern) in patterns {
        let text = pattern.to_glob();
        // A single word, such as `profile`, is also the end of unrelated types.
        if !pattern.has_text() && key.contains('_') {
            candidates.push(Candidates::ByKey(key));
        } else if pattern.as_whole_text().is_none() && id_prefixes().any(|it| text.starts_with(it))
        {
            candidates.push(Candidates::ById(pattern));
        }
    }
    candidates
}

fn find_pattern(evaluation: &Evaluation, instance: &BlockInstance, name: &str) -> TextPattern {
    // A document can have the id anywhere.
    let pattern = evaluation.argument_pattern(instance, name);
    pattern
        .filter(|text| !text.contains('{'))
        .unwrap_or_else(TextPattern::unknown)
}

/// Whether an argument needs an unset variable, a parameter, a secret or the like.
fn is_from_outside(
    evaluations: &Evaluations,
    evaluation: &Evaluation,
    instance: &BlockInstance,
    name: &str,
) -> bool {
    let value = evaluation.argument_or_blocks(instance, name);
    if value.is_wholly_known() || matches!(value.ty(), Type::Bool | Type::Number) {
        return false;
    }
    if value.all_marks().has_unknown_input() {
        return true;
    }
    let sources = evaluation.find_sources(instance, name).attributes;
    sources
        .iter()
        .any(|source| may_give_any_id(evaluations, source))
}

/// Whether a source is a result of a data source that can be any id, such as the value of a
/// parameter. The object that a data source names, and an output, have their own comparisons.
fn may_give_any_id(evaluations: &Evaluations, source: &SourceAttribute) -> bool {
    let Some(block) = evaluations.find_resource(&source.address) else {
        return false;
    };
    source.address.mode == Mode::Data
        && !source.names_object()
        && OutputSource::from_block(evaluations.resource(block)).is_none()
}
