//! Finds the arguments that read an output or a parameter. They use the objects that it carries, also
//! inside of a script or an encoding, where no state shows the id.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::mention::{KeyMeaning, ReferringType, is_policy_key};
use gantrycd_identity::{InstanceKey, MentionKind, Mode, ResourceType};
use gantrycd_inputs::project::{RowId, StateAddress};
use gantrycd_language::eval::{Location, Type};
use serde::{Deserialize, Serialize};

use crate::evaluation::{BlockInstance, Evaluation, Evaluations, Flow, OutputSource};
use crate::model::{Doubt, Stack};

use super::carried_objects::Carrier;
use super::declared_names::LinkedBlock;
use super::using_blocks::{UsingBlock, UsingInstance, find_argument};

/// An argument of an applied resource gets the value of an output or a parameter.
#[derive(PartialEq, Debug, Serialize, Deserialize)]
pub struct Reference {
    pub carrier: Carrier,
    /// Whether it takes only a part of the value, by keys that are not known.
    pub is_selection: bool,
    /// Whether it may take another value instead.
    pub is_uncertain: bool,
    pub kind: MentionKind,
    pub row: Option<RowId>,
    pub block: Arc<LinkedBlock>,
    pub argument: ArcStr,
    pub location: Option<Location>,
    pub doubt: Option<Doubt>,
}

pub(super) fn find_references(
    evaluations: &Evaluations,
    stack: &Stack,
    blocks: &[UsingBlock],
) -> Vec<Reference> {
    let mut found = Vec::new();
    if stack.read_states.is_empty() {
        return found;
    }
    let without_outputs = evaluations.with_defaults.without_outputs();
    let search = ReferenceSearch {
        evaluations,
        stack,
        evaluation: without_outputs
            .as_ref()
            .unwrap_or(evaluations.with_defaults),
    };
    for block in blocks.iter().filter(|block| block.manages_objects()) {
        let rules = ReferringType::new(Mode::Managed, block.find_type(evaluations));
        let mut names = block.list_arguments(&rules);
        // An object that is only named after another one does not need it.
        names.retain(|name| !rules.is_own_name(name) && !block.block.may_ignore_path(name));
        for instance in block.list_instances(evaluations, stack) {
            // A new resource gets the value that the owner has after its apply.
            let is_applied = instance.row.is_some_and(|row| stack.record(row).is_some())
                || !stack.knows_all_rows()
                    && stack.completeness.is_deployed()
                    && !instance.is_off_by_default;
            if is_applied {
                for name in &names {
                    search.add_argument(block, &instance, name, &mut found);
                }
            }
        }
    }
    found
}

struct ReferenceSearch<'a> {
    evaluations: &'a Evaluations<'a>,
    stack: &'a Stack,
    /// It knows no output, so each reference to one is a source.
    evaluation: &'a Evaluation<'a>,
}

impl ReferenceSearch<'_> {
    fn add_argument(
        &self,
        block: &UsingBlock,
        instance: &UsingInstance,
        name: &str,
        found: &mut Vec<Reference>,
    ) {
        let Some(resource) = self.evaluation.instance_at(&instance.address, block.block) else {
            return;
        };
        for (carrier, flow) in self.find_carriers(&resource, name) {
            let mut keys = flow.keys.iter().filter_map(|key| match key {
                InstanceKey::Name(name) => Some(name.as_str()),
                InstanceKey::Index(_) => None,
            });
            if keys.clone().any(|key| KeyMeaning::find(key).is_ignored) {
                continue;
            }
            // Only the text of a policy shows whether a statement needs its object.
            let is_policy = is_policy_key(name) || keys.any(is_policy_key);
            let location = find_argument(block.block, name);
            found.push(Reference {
                carrier,
                is_selection: flow.selection.is_some() || flow.is_in_template,
                is_uncertain: flow.is_uncertain,
                kind: MentionKind::new(is_policy, false),
                row: instance.row,
                block: block.to_link_end(self.evaluations, &instance.address),
                argument: name.into(),
                location: location
                    .and_then(|it| self.evaluations.tree.editable_location(block.node, it)),
                doubt: instance.doubt.clone(),
            });
        }
    }

    fn find_carriers(&self, block: &BlockInstance, name: &str) -> Vec<(Carrier, Flow)> {
        let (evaluation, mut found) = (self.evaluation, Vec::new());
        let value = evaluation.argument_or_blocks(block, name);
        if value.is_wholly_known() || matches!(value.ty(), Type::Bool | Type::Number) {
            return found;
        }
        let sources = evaluation.find_sources_through_templates(block, name);
        for source in sources.attributes {
            if source.address.mode == Mode::Data
                && let Some(data) = self.evaluations.with_defaults.resource_at(&source.address)
                && let Some(state) = self.find_state(&data, source.attribute())
            {
                found.push((Carrier::new(state, &source.path[1..]), source.flow));
            }
        }
        for (reference, flow) in &sources.open_references {
            found.extend(self.find_unit_input(reference, flow).into_iter().flatten());
        }
        found
    }

    fn find_state(&self, data: &BlockInstance, attribute: &str) -> Option<StateAddress> {
        let evaluation = self.evaluations.with_defaults;
        if ResourceType::find(data.block.base().block().label()?)
            .passed_values
            .contains(&attribute)
        {
            return evaluation.find_parameter(data).map(StateAddress::Parameter);
        }
        let source = OutputSource::from_block(data.block)
            .filter(|it| it.attributes().contains(&attribute))?;
        source.find_state(self.stack, evaluation, data)
    }

    /// The outputs that Terragrunt passes to a variable.
    fn find_unit_input(
        &self,
        reference: &[InstanceKey],
        flow: &Flow,
    ) -> Option<Vec<(Carrier, Flow)>> {
        let [
            InstanceKey::Name(root),
            InstanceKey::Name(variable),
            keys @ ..,
        ] = reference
        else {
            return None;
        };
        let mut inputs = self.stack.unit.as_ref()?.dependent_inputs.iter();
        let input = inputs
            .find(|it| root == "var" && *it.name == **variable)?
            .location();
        let mut found = Vec::new();
        for read in &self.stack.output_reads {
            if read.location.path != input.path || !input.span.contains(read.reference) {
                continue;
            }
            let (mut path, mut flow) = (vec![InstanceKey::Name(read.name.clone())], flow.clone());
            if read.reference == input.span {
                path.extend_from_slice(keys);
            } else {
                // The expression around the output is not followed.
                flow.is_uncertain |= !keys.is_empty();
                flow.selection.get_or_insert_default();
            }
            found.push((Carrier::new(StateAddress::clone(&read.state), &path), flow));
        }
        Some(found)
    }
}
