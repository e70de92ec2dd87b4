//! Finds the arguments of new blocks that take their value from outside of the configuration.
//!
//! Neither a state nor the code shows which object `topic_arn = var.topic` will use. That matters
//! only while another stack removes an object.

use std::collections::BTreeSet;

use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use crate::engine::plan::evaluation::{BlockInstance, Evaluations, OutputSource, SourceAttribute};
use crate::engine::plan::model::{Stack, may_be_named};
use crate::engine::plan::predict::with_evaluations;
use crate::identity::{Address, Mode, ProviderRules, ResourceType};
use crate::language::eval::{TextPattern, Type};

use super::id_arguments::names_with_possible_ids;
use super::mentioned_ids::LostIds;
use super::new_reads::{find_instance, find_name_argument};

/// An argument of a new block whose value comes from outside of the configuration.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UnknownId {
    pub address: Address,
    /// Such as `data.aws_sns_topic.sales.name`.
    pub argument: String,
    pub pattern: TextPattern,
}

impl UnknownId {
    /// Whether it may be an id of a removed object.
    pub(crate) fn may_be(&self, resource_type: &str, lost: &LostIds) -> bool {
        let (own_type, id) = (self.address.resource_type.as_str(), lost.full_id.as_deref());
        match self.address.mode {
            Mode::Data => {
                let read = ResourceType::find(own_type).reads;
                read.map_or(own_type, |(object_type, _)| object_type) == resource_type
                    && id.is_none_or(|id| may_be_named(id, &self.pattern))
            }
            Mode::Managed => {
                std::ptr::eq(
                    ProviderRules::for_type(own_type),
                    ProviderRules::for_type(resource_type),
                ) && (!self.pattern.has_text() || id.is_some_and(|id| self.pattern.may_match(id)))
            }
        }
    }
}

/// The arguments of new blocks that may have the id of any object.
pub(crate) fn unknown_ids(stack: &Stack) -> Vec<UnknownId> {
    let stack = &stack.temporary();
    with_evaluations(stack, |it| find_unknown_ids(it, stack)).unwrap_or_default()
}

fn find_unknown_ids(evaluations: &Evaluations, stack: &Stack) -> Vec<UnknownId> {
    let (evaluation, mut found) = (evaluations.with_defaults, Vec::new());
    for (address, block) in &stack.unnamed_reads {
        if let Some(instance) = find_instance(evaluation, address, block.find(stack))
            && let Some((argument, _)) = find_name_argument(evaluation, address, &instance)
        {
            found.extend(find_unknown_id(evaluations, address, &instance, &argument));
        }
    }
    // A real plan has the values of its resources.
    if stack.plan.is_some() {
        return found;
    }
    let recorded = stack.rows.unpack_all().iter().take(stack.record_count());
    let recorded = FxHashSet::from_iter(recorded.map(|row| row.planned_address()));
    let with_rows = stack
        .arriving_rows()
        .filter_map(|row| stack.rows[row].resource_id);
    for block in BTreeSet::from_iter(with_rows.chain(stack.unidentified_blocks())) {
        let names = names_with_possible_ids(evaluations.resource(block));
        for (address, _) in evaluations.instances(block).0 {
            if !recorded.contains(&address)
                && let Some(instance) = evaluation.resource_at(&address)
            {
                found.extend(
                    names
                        .iter()
                        .filter_map(|name| find_unknown_id(evaluations, &address, &instance, name)),
                );
            }
        }
    }
    found
}

fn find_unknown_id(
    evaluations: &Evaluations,
    address: &Address,
    instance: &BlockInstance,
    argument: &str,
) -> Option<UnknownId> {
    let value = evaluations
        .with_defaults
        .argument_or_blocks(instance, argument);
    if value.is_wholly_known() || matches!(value.ty(), Type::Bool | Type::Number) {
        return None;
    }
    let sources = evaluations
        .with_defaults
        .find_sources(instance, argument)
        .attributes;
    if !value.all_marks().has_unknown_input()
        && !sources
            .iter()
            .any(|source| may_give_any_id(evaluations, source))
    {
        return None;
    }
    // A document can have the id anywhere.
    let pattern = evaluations
        .with_defaults
        .argument_pattern(instance, argument)
        .filter(|text| !text.contains('{'));
    let keyword = instance.block.base().block().keyword;
    let argument = format!(
        "{keyword}.{}.{}.{argument}",
        address.resource_type, address.name
    );
    Some(UnknownId {
        address: address.clone(),
        argument: argument.trim_start_matches("resource.").to_owned(),
        pattern: pattern.unwrap_or_else(TextPattern::unknown),
    })
}

/// Whether it is the content of a parameter, a secret or the like. The object that a data source
/// names, and an output, have their own comparisons.
fn may_give_any_id(evaluations: &Evaluations, source: &SourceAttribute) -> bool {
    let Some(block) = evaluations.find_resource(&source.address) else {
        return false;
    };
    source.address.mode == Mode::Data
        && !source.names_object()
        && OutputSource::from_block(evaluations.resource(block)).is_none()
}
