//! Describes arguments whose value comes from outside the configuration, and which may therefore
//! refer to another stack's object.
//!
//! ```hcl
//! # The pipeline sets the variable, and the subscription hasn't been created yet.
//! variable "topic" {}
//! resource "aws_sns_topic_subscription" "mail" { topic_arn = var.topic }
//! ```
//!
//! Neither the state nor the configuration shows which topic the subscription will use. That only
//! matters when another stack removes an object that could fit, in which case the argument is
//! reported as not checked.

use arcstr::ArcStr;
use gantrycd_identity::mention::KeyMeaning;
use gantrycd_identity::naming::{id_prefixes, is_name_argument};
use gantrycd_identity::{Address, Mode, ProviderRules, ResourceType};
use gantrycd_inputs::project::{StackInput, StateAddress};
use gantrycd_language::eval::{PartialText, Type};
use serde::{Deserialize, Serialize};

use crate::evaluation::{BlockInstance, Evaluation, Evaluations, OutputSource, SourceAttribute};
use crate::model::{NewRead, may_be_named};

use super::mentioned_ids::LostIds;
use super::using_blocks::{BlockKind, UsingBlock, UsingInstance};

/// An argument with an unknown value that may be the ID of another stack's object.
#[derive(Debug, Serialize, Deserialize)]
pub struct UnknownId {
    /// A description of the argument, such as `data.aws_sns_topic.sales.name`.
    pub argument: String,
    candidates: Candidates,
}

/// The objects that an unknown argument may refer to.
#[derive(PartialEq, Debug, Serialize, Deserialize)]
enum Candidates {
    /// Objects of the type that a data source reads, whose name fits the pattern.
    ByName {
        data_type: ArcStr,
        name: PartialText,
    },
    /// Objects from the same provider as the resource, whose ID fits the pattern.
    OfProvider { own_type: ArcStr, id: PartialText },
    /// Objects whose ID fits the known parts of a provider block's argument.
    ById(PartialText),
    /// Objects of the types suggested by an argument's name, such as `role_arn`.
    ByKey(ArcStr),
}

impl UnknownId {
    fn new(block: &UsingBlock, address: &Address, name: &str, candidates: Candidates) -> Self {
        Self {
            argument: block.describe_cause(address, name),
            candidates,
        }
    }

    /// Whether the argument may refer to a removed object of `resource_type` with these lost IDs.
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

/// Whether a stack's unknown arguments should be reported as not checked.
///
/// They aren't if its remote state is missing, which makes every block look new, or if the
/// directory may just be a module. Both cases are already reported.
pub fn reports_unknown_ids(stack: &StackInput) -> bool {
    stack.completeness.is_root_module()
        && (stack.knows_all_rows()
            || matches!(stack.find_state_address(), Some(StateAddress::File(_))))
}

/// Describes the IDs that an argument may receive from outside the configuration. The argument's
/// value must be at least partly unknown.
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
                // Arguments such as `location` and `instance_type` don't refer to objects.
                if !KeyMeaning::find(name).may_hold_id && !id.has_text() {
                    return Vec::new();
                }
                let own_type = address.resource_type.clone();
                vec![Candidates::OfProvider { own_type, id }]
            }
            BlockKind::Provider => list_provider_candidates(evaluation, &instance, name),
            // Data sources are handled by `find_unknown_name`, and a module that wasn't loaded is
            // reported separately.
            BlockKind::Reader | BlockKind::UnreadCall => Vec::new(),
        };
        // Tracing the value's sources is slow, so do it last.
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

/// Describes the objects that a data source may look up through `argument`. `read` is set if the
/// name is known and only the account or region isn't.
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
        // Unknown instances can have any key, and a block that is only disabled by a default may be
        // enabled after all.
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
        Some(read) => PartialText::from(read.name.as_str()),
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

/// Describes the objects that a provider block's argument may refer to. Most provider arguments
/// aren't IDs, so one is only included if its name or the known part of its value suggests an ID.
fn list_provider_candidates(
    evaluation: &Evaluation,
    provider: &BlockInstance,
    name: &str,
) -> Vec<Candidates> {
    let mut patterns: Vec<(ArcStr, _)> = evaluation
        .argument_text(provider, name)
        .map(|it| (name.into(), it))
        .into_iter()
        .collect();
    for (file, nested) in provider.block.blocks(name) {
        for attribute in &nested.body.attributes {
            let scope = evaluation.scope(provider, file);
            let pattern = evaluation
                .evaluate_in(&scope, &attribute.value)
                .to_partial_text();
            patterns.push((attribute.name.text.as_str().into(), pattern));
        }
    }
    let mut candidates = Vec::new();
    for (key, pattern) in patterns {
        let text = pattern.to_glob();
        // Require an underscore, since a single word such as `profile` also ends the names of
        // unrelated resource types.
        if !pattern.has_text() && key.contains('_') {
            candidates.push(Candidates::ByKey(key));
        } else if pattern.as_whole_text().is_none() && id_prefixes().any(|it| text.starts_with(it))
        {
            candidates.push(Candidates::ById(pattern));
        }
    }
    candidates
}

fn find_pattern(evaluation: &Evaluation, instance: &BlockInstance, name: &str) -> PartialText {
    // A JSON document may contain the ID anywhere, so its pattern is of no use.
    let pattern = evaluation.argument_text(instance, name);
    pattern
        .filter(|text| !text.contains('{'))
        .unwrap_or_else(PartialText::unknown)
}

/// Whether an argument depends on an unset variable, a parameter, a secret or a similar external
/// value.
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

/// Whether a source is a data source result that could be any ID, such as a parameter's value.
/// Outputs and the IDs of looked-up objects are excluded, because other checks handle them.
fn may_give_any_id(evaluations: &Evaluations, source: &SourceAttribute) -> bool {
    let Some(block) = evaluations.find_resource(&source.address) else {
        return false;
    };
    source.address.mode == Mode::Data
        && !source.names_object()
        && OutputSource::from_block(evaluations.resource(block)).is_none()
}
