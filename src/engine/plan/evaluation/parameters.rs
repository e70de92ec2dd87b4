//! Evaluates data sources that read a parameter written by another stack. Stacks often pass values
//! through a parameter store instead of outputs:
//!
//! ```hcl
//! # network
//! resource "aws_ssm_parameter" "vpc" {
//!   name  = "/network/vpc"
//!   value = aws_vpc.main.id
//! }
//!
//! # app
//! data "aws_ssm_parameter" "vpc" { name = "/network/vpc" }
//! ```
//!
//! In `app`, the data source's `value` evaluates to the VPC ID found in the state of `network`. As
//! with outputs, the value is only known if it is a resource's ID or name.

use arcstr::ArcStr;
use gantrycd_identity::naming::id_has_name;
use gantrycd_identity::{Address, Mode, ResourceType};
use gantrycd_inputs::project::StateAddress;
use gantrycd_language::eval::Value;
use rustc_hash::FxHashMap;

use super::{BlockInstance, Evaluation, Instance, PlannedObject};

/// The ID of each parameter in the stack's state, keyed by the address of its resource or data
/// source.
struct RecordedParameters(FxHashMap<Address, ArcStr>);

impl Evaluation<'_> {
    pub(super) fn parameter_value(&self, data: &BlockInstance) -> Option<Value> {
        if let Some(next) = &self.stack.read_values
            && let Some(value) = next.get(&self.instance_address(data)?)
        {
            return Some(value.clone());
        }
        // An inspection gets no value: the provider marks it as sensitive, so a hover must not show
        // it.
        if self.hides_outputs || self.is_inspection || self.stack.readable_states.is_empty() {
            return None;
        }
        let id = self.find_parameter(data)?;
        let state = self
            .stack
            .readable_states
            .get(&StateAddress::Parameter(id.clone()))?;
        // If this stack also manages the parameter, Terraform reads it after updating it, so the
        // value in the state may be stale.
        if state.owner == self.stack.id {
            return None;
        }
        state.parameter_value(&id)
    }

    /// Returns the ID of the parameter that a block manages or reads.
    pub(crate) fn find_parameter(&self, block: &BlockInstance) -> Option<ArcStr> {
        if !is_parameter(block.block.base().block().label()?) || block.block.base().is_opted_out() {
            return None;
        }
        let recorded = self.recorded_parameters();
        // Use the ID from the state, unless the block is known to specify a different name.
        if let Some(id) = self
            .instance_address(block)
            .and_then(|it| recorded.get(&it))
            && self
                .argument(block, "name")
                .as_text()
                .is_none_or(|name| id_has_name(id, name))
        {
            return Some(id.clone());
        }
        self.object(block.clone()).predict_id()?.full_id().cloned()
    }

    /// Lists the IDs of all parameters that the stack may read, according to either its state or
    /// its configuration.
    pub(crate) fn list_read_parameters(&self) -> Vec<ArcStr> {
        let recorded = self
            .recorded_parameters()
            .iter()
            .filter(|(address, _)| address.mode == Mode::Data);
        let configured = self
            .list_parameters(Mode::Data)
            .into_iter()
            .filter_map(|(_, data)| self.find_parameter(&data));
        recorded
            .map(|(_, id)| id.clone())
            .chain(configured)
            .collect()
    }

    fn recorded_parameters(&self) -> &FxHashMap<Address, ArcStr> {
        let RecordedParameters(ids) = self.stack.state_query_cache.get_or_init(|| {
            let rows = self.stack.records().map(|record| &record.row);
            let rows = rows.filter(|row| is_parameter(&row.address.resource_type));
            RecordedParameters(
                rows.filter_map(|row| {
                    Some((row.address.clone(), row.attributes.full_id()?.clone()))
                })
                .collect(),
            )
        });
        ids
    }

    /// Lists the instances of all parameter resources or all parameter data sources, depending on
    /// `mode`.
    pub(crate) fn list_parameters(&self, mode: Mode) -> Vec<(Address, BlockInstance<'_>)> {
        let mut found = Vec::new();
        for (node, module_node) in self.tree.current_nodes() {
            let blocks = module_node.module.resources().iter();
            for block in blocks.filter(|it| {
                it.base()
                    .resource()
                    .is_some_and(|(own, name, _)| own == mode && is_parameter(name))
            }) {
                for Instance::Known(address) | Instance::Any(address, _) in
                    self.list_instances(node, &self.module_instances(node), block)
                {
                    found.extend(self.instance_at(&address, block).map(|it| (address, it)));
                }
            }
        }
        found
    }
}

fn is_parameter(resource_type: &str) -> bool {
    !ResourceType::find(resource_type).passed_values.is_empty()
}
