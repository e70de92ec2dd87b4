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

use gantrycd_identity::{Address, IdentityRegistry, Mode};
use gantrycd_inputs::project::ResourceId;
use gantrycd_language::eval::PartialText;

use super::LazyStack;
use crate::evaluation::{BlockInstance, Evaluation};
use crate::model::{GapReason, Stack};
use crate::predict::{is_plain_name, name_argument, with_evaluations};

pub struct UncomparedBlock {
    pub block: ResourceId,
    pub gap: GapReason,
    /// The known parts of the object's name.
    pub name: PartialText,
}

impl LazyStack {
    pub fn uncompared_blocks(&self, registry: &IdentityRegistry) -> &[UncomparedBlock] {
        let list = || {
            self.search(|stack| list_uncompared(stack, registry))
                .unwrap_or_default()
        };
        self.query_cache.get_or_init::<Vec<_>>(list)
    }

    /// Returns the type and the known parts of the name of every resource block, whether or not it
    /// can be compared.
    pub fn name_patterns(&self) -> &[(String, PartialText)] {
        self.evaluate_once::<Vec<_>>(|evaluations| {
            let (evaluation, mut patterns) = (evaluations.likely(), Vec::new());
            for (id, node) in evaluations.tree.current_nodes() {
                for (position, block) in node.module.resources().iter().enumerate() {
                    if let Some((Mode::Managed, resource_type, _)) = block.base().resource() {
                        let instance =
                            evaluation.any_resource_instance(ResourceId::new(id, position));
                        patterns.push((resource_type.to_owned(), read_name(evaluation, &instance)));
                    }
                }
            }
            patterns
        })
    }
}

impl Stack {
    /// Returns the known parts of the name that the configuration sets for a resource's object.
    pub fn find_object_name(&self, address: &Address) -> PartialText {
        let name = with_evaluations(self, |evaluations| {
            let evaluation = evaluations.likely();
            Some(read_name(evaluation, &evaluation.resource_at(address)?))
        });
        name.flatten().unwrap_or_else(PartialText::unknown)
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

fn read_name(evaluation: &Evaluation, resource: &BlockInstance) -> PartialText {
    let pattern = name_argument(evaluation, resource).and_then(|(argument, _)| {
        let is_name = is_plain_name(resource.block.base().block().label()?, &argument);
        is_name.then(|| evaluation.argument_text(resource, &argument))?
    });
    pattern.unwrap_or_else(PartialText::unknown)
}
