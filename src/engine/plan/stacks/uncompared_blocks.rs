//! Lists the resource blocks that can't be compared because their identity is unknown, along with
//! whatever is known about their names. A partly known name is often enough to rule out a
//! duplicate.
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
//! ```
//!
//! A new queue named `jobs-prod` in another stack may duplicate this one, but one named `orders`
//! can't.

use gantrycd_identity::{Address, IdentityRegistry};
use gantrycd_inputs::project::ResourceId;
use gantrycd_language::eval::TextPattern;

use super::LazyStack;
use crate::evaluation::{BlockInstance, Evaluation};
use crate::model::{GapReason, Stack};
use crate::predict::{is_plain_name, name_argument, with_evaluations};

pub struct UncomparedBlock {
    pub block: ResourceId,
    pub gap: GapReason,
    /// The known parts of the object's name. `None` if no argument names the object.
    name: Option<TextPattern>,
}

impl UncomparedBlock {
    pub fn may_have_name(&self, name: Option<&str>) -> bool {
        self.name
            .as_ref()
            .zip(name)
            .is_none_or(|(own, name)| own.may_match(name))
    }
}

impl LazyStack {
    pub fn uncompared_blocks(&self, registry: &IdentityRegistry) -> &[UncomparedBlock] {
        let list = || {
            self.search(|stack| list_uncompared(stack, registry))
                .unwrap_or_default()
        };
        self.query_cache.get_or_init::<Vec<_>>(list)
    }
}

impl Stack {
    /// Returns the name that the configuration sets for a resource's object, if it is fully known.
    pub fn find_object_name(&self, address: &Address) -> Option<String> {
        let name = with_evaluations(self, |evaluations| {
            let evaluation = evaluations.likely();
            read_name(evaluation, &evaluation.resource_at(address)?)
        });
        name.flatten()?.as_whole_text().map(String::from)
    }
}

fn list_uncompared(stack: &Stack, registry: &IdentityRegistry) -> Option<Vec<UncomparedBlock>> {
    with_evaluations(stack, |evaluations| {
        let evaluation = evaluations.likely();
        let blocks = stack.unidentified.iter().filter_map(|instances| {
            let block = instances.block;
            Some(UncomparedBlock {
                block,
                gap: stack.find_block_gap(block, registry)?,
                name: read_name(evaluation, &evaluation.any_resource_instance(block)),
            })
        });
        blocks.collect()
    })
}

fn read_name(evaluation: &Evaluation, resource: &BlockInstance) -> Option<TextPattern> {
    let (argument, _) = name_argument(evaluation, resource)?;
    let is_name = is_plain_name(resource.block.base().block().label()?, &argument);
    is_name.then(|| evaluation.argument_pattern(resource, &argument))?
}
