//! Finds the arguments that read another stack's output, a parameter or a data source. Such an
//! argument depends on the objects exported there, even if the ID ends up inside a script or an
//! encoded string where the state doesn't reveal it.
//!
//! ```hcl
//! resource "aws_instance" "worker" {
//!   user_data = base64encode("QUEUE=${data.terraform_remote_state.jobs.outputs.queue_url}")
//! }
//! ```
//!
//! The output exports the queue. If `jobs` replaces the queue with one that has a different name,
//! the running instance keeps the old URL.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::mention::{KeyMeaning, is_policy_key};
use gantrycd_identity::naming::is_id_argument;
use gantrycd_identity::search::SearchType;
use gantrycd_identity::{Address, IdHash, InstanceKey, MentionKind, Mode, ResourceType};
use gantrycd_inputs::project::{RowId, StateAddress};
use gantrycd_language::eval::{Location, Type};
use serde::{Deserialize, Serialize};

use crate::evaluation::{
    BlockInstance, Evaluation, Evaluations, Flow, OutputSource, SourceAttribute, ValueSources,
};
use crate::model::{Stack, Uncertainty};
use crate::predict::with_evaluations;

use super::declared_names::LinkedBlock;
use super::exported_objects::{Export, choose_id, is_object};
use super::using_blocks::{UsingBlock, UsingInstance, find_argument, list_using_blocks};

/// An argument of an applied resource that takes its value from an output or a parameter or, if
/// `Source` is [`FoundAttribute`], from a data source's result.
#[derive(PartialEq, Debug, Serialize, Deserialize)]
pub struct Reference<Source = Export> {
    pub export: Source,
    /// Whether the argument may use only part of the value, through indexing or a template file.
    pub is_selection: bool,
    /// Whether the argument may take a different value instead.
    pub is_uncertain: bool,
    pub kind: MentionKind,
    pub row: Option<RowId>,
    pub block: Arc<LinkedBlock>,
    pub argument: ArcStr,
    pub location: Option<Location>,
    pub uncertainty: Option<Uncertainty>,
}

/// A data source attribute that holds the ID or name of the object it found.
#[derive(PartialEq)]
pub struct FoundAttribute {
    pub data_source: Address,
    attribute: ArcStr,
}

impl FoundAttribute {
    /// Returns the hash that the attribute would hold if the data source found the object at `row`
    /// in `owner`. Returns `None` if the data source finds a different type of object.
    pub fn find_value(&self, owner: &Stack, row: RowId) -> Option<IdHash> {
        let [found, owned] = [&self.data_source, owner.address(row)].map(|it| {
            SearchType::find(&it.resource_type).map_or(&*it.resource_type, |search| search.finds)
        });
        let value = choose_id(owner, row, &self.attribute, None)?;
        (found == owned).then_some(value.id)
    }
}

/// Lists the arguments of applied resources that take their value from an output or a parameter.
pub(super) fn find_references(
    evaluations: &Evaluations,
    stack: &Stack,
    blocks: &[UsingBlock],
) -> Vec<Reference> {
    if stack.read_states.is_empty() {
        return Vec::new();
    }
    list_references(evaluations, stack, blocks, |search, sources| {
        search.find_exports(sources)
    })
}

/// Lists the arguments that take an ID or name from a data source, as in
/// `vpc_id = data.aws_vpc.main.id`. This is only needed if one of the two stacks lacks state,
/// because state records the IDs that the arguments received.
pub(crate) fn find_result_references(stack: &Stack) -> Vec<Reference<FoundAttribute>> {
    let found = with_evaluations(stack, |evaluations| {
        list_references(
            evaluations,
            stack,
            &list_using_blocks(evaluations),
            |_, sources| {
                sources
                    .attributes
                    .into_iter()
                    .filter_map(to_found_attribute)
                    .collect()
            },
        )
    });
    found.unwrap_or_default()
}

fn to_found_attribute(mut source: SourceAttribute) -> Option<(FoundAttribute, Flow)> {
    let attribute = match source.attribute() {
        _ if source.address.mode != Mode::Data => return None,
        "ids" => "id".into(),
        name if is_object(&source) && !name.is_empty() => name.into(),
        _ => return None,
    };
    // If the argument takes a single entry from a list, it may not be this object.
    source.flow.is_uncertain |= source.path.len() > 1 || source.flow.selection.is_some();
    Some((
        FoundAttribute {
            data_source: source.address,
            attribute,
        },
        source.flow,
    ))
}

/// Picks the exports or data source results out of an argument's sources.
type ExportFinder<Source> = fn(&ReferenceSearch, ValueSources) -> Vec<(Source, Flow)>;

fn list_references<Source>(
    evaluations: &Evaluations,
    stack: &Stack,
    blocks: &[UsingBlock],
    find_exports: ExportFinder<Source>,
) -> Vec<Reference<Source>> {
    let mut found = Vec::new();
    let without_outputs = evaluations.with_defaults.without_outputs();
    let search = ReferenceSearch {
        evaluations,
        stack,
        evaluation: without_outputs
            .as_ref()
            .unwrap_or(evaluations.with_defaults),
    };
    for block in blocks.iter().filter(|block| block.manages_objects()) {
        let rules = block.find_rules(evaluations);
        let mut names: Vec<_> = block.arguments.iter().collect();
        // An object that is merely named after another one doesn't depend on it.
        names.retain(|name| !rules.is_own_name(name) && !block.block.may_ignore_path(name));
        for instance in block.list_instances(evaluations, stack) {
            // Skip new resources, which receive the value that the upstream stack has after its
            // apply.
            let is_applied = instance.row.is_some_and(|row| stack.record(row).is_some())
                || !stack.knows_all_rows()
                    && stack.completeness.is_deployed()
                    && !instance.is_off_by_default;
            if is_applied {
                for name in &names {
                    search.add_argument(block, &instance, name, find_exports, &mut found);
                }
            }
        }
    }
    found
}

struct ReferenceSearch<'a> {
    evaluations: &'a Evaluations<'a>,
    stack: &'a Stack,
    /// An evaluation in which upstream outputs are unknown, so that every reference to one shows up
    /// as a source.
    evaluation: &'a Evaluation<'a>,
}

impl ReferenceSearch<'_> {
    fn add_argument<Source>(
        &self,
        block: &UsingBlock,
        instance: &UsingInstance,
        name: &str,
        find_exports: ExportFinder<Source>,
        found: &mut Vec<Reference<Source>>,
    ) {
        let Some(resource) = self.evaluation.instance_at(&instance.address, block.block) else {
            return;
        };
        let value = self.evaluation.argument_or_blocks(&resource, name);
        if value.is_wholly_known() || matches!(value.ty(), Type::Bool | Type::Number) {
            return;
        }
        let sources = self
            .evaluation
            .find_sources_through_templates(&resource, name);
        for (export, flow) in find_exports(self, sources) {
            let mut keys = flow.keys.iter().filter_map(|key| match key {
                InstanceKey::Name(name) => Some(name.as_str()),
                InstanceKey::Index(_) => None,
            });
            if keys.clone().any(|key| KeyMeaning::find(key).is_ignored)
                || block.block.may_ignore_at(flow.path_in(name))
            {
                continue;
            }
            // Treat a use in a policy as a mere permission, because only the policy's text could
            // show whether the statement needs the object.
            let is_policy = is_policy_key(name) || keys.any(is_policy_key);
            let location = find_argument(block.block, name);
            found.push(Reference {
                export,
                is_selection: flow.selection.is_some() || flow.is_in_template,
                is_uncertain: flow.is_uncertain,
                kind: MentionKind::new(is_policy, false),
                row: instance.row,
                block: block.to_link_end(self.evaluations, &instance.address),
                argument: name.into(),
                location: location
                    .and_then(|it| self.evaluations.tree.editable_location(block.node, it)),
                uncertainty: instance.uncertainty.clone(),
            });
        }
    }

    fn find_exports(&self, sources: ValueSources) -> Vec<(Export, Flow)> {
        let mut found = Vec::new();
        for source in sources.attributes {
            let source = self.find_asked_id(&source).unwrap_or(source);
            if source.address.mode == Mode::Data
                && let Some(data) = self.evaluations.with_defaults.resource_at(&source.address)
                && let Some(state) = self.find_state(&data, source.attribute())
            {
                found.push((Export::new(state, &source.path[1..]), source.flow));
            }
        }
        for (reference, flow) in &sources.open_references {
            found.extend(self.find_unit_input(reference, flow).into_iter().flatten());
        }
        found
    }

    /// Traces the ID that a data source returns back to the source of its `id` argument, since a
    /// lookup by ID returns that same object.
    fn find_asked_id(&self, result: &SourceAttribute) -> Option<SourceAttribute> {
        if result.address.mode != Mode::Data || !is_id_argument(result.attribute()) {
            return None;
        }
        let data = self.evaluation.resource_at(&result.address)?;
        let [mut id] = self
            .evaluation
            .find_sources(&data, "id")
            .attributes
            .try_into()
            .ok()?;
        id.flow.is_uncertain |= result.flow.is_uncertain;
        id.flow.keys.clone_from(&result.flow.keys);
        Some(id)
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

    /// Finds the dependency outputs that Terragrunt passes to the variable in `reference`.
    fn find_unit_input(
        &self,
        reference: &[InstanceKey],
        flow: &Flow,
    ) -> Option<Vec<(Export, Flow)>> {
        let [
            InstanceKey::Name(root),
            InstanceKey::Name(variable),
            keys @ ..,
        ] = reference
        else {
            return None;
        };
        let expression = self
            .stack
            .unit
            .as_ref()?
            .dependent_inputs
            .iter()
            .find(|it| root == "var" && *it.name == **variable)?;
        let input = expression.location();
        let mut found = Vec::new();
        for read in &self.stack.output_reads {
            if read.location.path != input.path || !input.span.contains(read.reference) {
                continue;
            }
            let mut path = vec![InstanceKey::Name(read.name.clone())];
            let mut flow = flow.clone();
            if read.reference == input.span {
                path.extend_from_slice(keys);
            } else {
                path.extend(
                    expression
                        .find_selected_key(read.reference)
                        .map(|key| InstanceKey::Name(key.into())),
                );
                // The output is only part of the input's expression, and the rest isn't traced.
                flow.is_uncertain |= !keys.is_empty();
                flow.selection.get_or_insert_default();
            }
            found.push((Export::new(StateAddress::clone(&read.state), &path), flow));
        }
        Some(found)
    }
}
