//! The part of the source search that resolves references. The search finds the resource attributes
//! that an argument is built from, even if their values are unknown.
//!
//! ```hcl
//! # In the root module:
//! resource "aws_subnet" "a" { vpc_id = module.network.vpc_id }
//!
//! # In module `network`:
//! output "vpc_id" { value = aws_vpc.main.id }
//! ```
//!
//! Starting from the subnet's `vpc_id`, the search passes through the module output and ends at the
//! `id` of `module.network.aws_vpc.main`. Locals, input variables and `each.value` are followed the
//! same way.

use gantrycd_base::limits::Limit;
use gantrycd_identity::{InstanceKey, Mode};
use gantrycd_inputs::config::MergedBlock;

use crate::evaluation::{
    BlockInstance, BlockInstances, Flow, InstanceId, ModuleSymbol, Repetition, is_repeated,
};

use super::{SourceAttribute, SourceContext, SourceSearch, split_name};

impl SourceSearch<'_> {
    /// Follows a reference made up of `root`, such as `local` or a resource type, and the names and
    /// keys in `path`. Returns `None` if it can't be fully traced.
    pub(super) fn follow_reference(
        &mut self,
        context: SourceContext,
        root: &str,
        path: &[InstanceKey],
    ) -> Option<()> {
        let evaluation = self.evaluation;
        let instance = context.scope.instance;
        let flow = context.flow;
        let module = &evaluation.tree.nodes()[evaluation.module_node(instance)].module;
        let (name, rest) = split_name(path)?;
        match root {
            "local" => self.add_symbol((instance, ModuleSymbol::Local(name.into())), rest, flow),
            "var" => self.add_symbol((instance, ModuleSymbol::Variable(name.into())), rest, flow),
            "each" => {
                let block = BlockInstance {
                    block: context.block?,
                    module_instance: instance,
                    repetition: Repetition::Single,
                };
                match context.scope.repetition.key() {
                    Some(key) => self.add_argument(
                        (&block, "for_each"),
                        &[std::slice::from_ref(key), rest].concat(),
                        flow,
                    ),
                    None => self
                        .add_argument((&block, "for_each"), &[], &flow.selected(rest))
                        .and(None),
                }
            }
            "module" => self.follow_output(context, module.calls.get(name)?, rest),
            "data" => {
                let (label, rest) = split_name(rest)?;
                self.add_attribute(context, module.resource(Mode::Data, name, label)?, rest)
            }
            _ => self.add_attribute(context, module.resource(Mode::Managed, root, name)?, rest),
        }
    }

    fn follow_output(
        &mut self,
        context: SourceContext,
        call: &MergedBlock,
        path: &[InstanceKey],
    ) -> Option<()> {
        let evaluation = self.evaluation;
        let caller = context.scope.instance;
        let name = call.base().block().label()?;
        if evaluation.tree.nodes()[evaluation.called_node(caller, name)?].is_outdated {
            return None;
        }
        let (keys, path) = self.select_instances(caller, call, path)?;
        let (output, rest) = split_name(path)?;
        for key in keys {
            let instance = evaluation.called_instance(caller, &(name.into(), key))?;
            self.add_symbol(
                (instance, ModuleSymbol::Output(output.into())),
                rest,
                context.flow,
            )?;
        }
        Some(())
    }

    /// Records a resource or data source attribute as a source. If the attribute just passes on the
    /// block's own arguments, like the `output` of `terraform_data`, those arguments are followed
    /// instead.
    fn add_attribute(
        &mut self,
        context: SourceContext,
        block: &MergedBlock,
        path: &[InstanceKey],
    ) -> Option<()> {
        let is_whole_map =
            path.is_empty() && context.flow.selection.is_none() && is_repeated(block);
        let (keys, path) = self.select_instances(context.scope.instance, block, path)?;
        for key in keys {
            self.take_step()?;
            let resource = self
                .evaluation
                .block_instance(context.scope.instance, block, &key);
            let source = SourceAttribute {
                address: self.evaluation.instance_address(&resource)?,
                path: path.to_vec(),
                flow: if is_whole_map {
                    context.flow.below(key)
                } else {
                    context.flow.clone()
                },
            };
            match split_name(path) {
                Some(("output", rest)) if source.address.resource_type == "terraform_data" => {
                    self.add_argument((&resource, "input"), rest, context.flow)?;
                }
                Some((name, rest)) if !source.names_object() && block.attribute(name).is_some() => {
                    self.add_argument((&resource, name), rest, context.flow)?;
                }
                _ if self.enters_templates && source.is_template() => {
                    let base = block.base();
                    let flow = &context.flow.reshaped();
                    let scope = self.evaluation.scope(&resource, &base.file);
                    self.add_body(
                        SourceContext {
                            scope,
                            block: Some(block),
                            flow,
                        },
                        &base.body(),
                    )?;
                }
                _ => self.found.attributes.push(source),
            }
        }
        Some(())
    }

    /// Returns the keys of the block instances that `path` selects, and the remainder of the path.
    /// A path without an instance key selects all instances.
    fn select_instances<'p>(
        &mut self,
        module: InstanceId,
        block: &MergedBlock,
        path: &'p [InstanceKey],
    ) -> Option<(Vec<Option<InstanceKey>>, &'p [InstanceKey])> {
        if !is_repeated(block) {
            return Some((vec![None], path));
        }
        // After a splat, the path starts with an attribute name instead of an index.
        if let [key, rest @ ..] = path
            && matches!(key, InstanceKey::Index(_)) == block.attribute("count").is_some()
        {
            return Some((vec![Some(key.clone())], rest));
        }
        let BlockInstances::Known(known) = self.evaluation.block_instances(module, block) else {
            return None;
        };
        if !Limit::SourceSteps.allows(known.all.len()) {
            self.steps += known.all.len();
            return None;
        }
        Some((known.all.iter().map(|it| it.key().cloned()).collect(), path))
    }

    fn add_symbol(
        &mut self,
        (instance, symbol): (InstanceId, ModuleSymbol),
        path: &[InstanceKey],
        flow: &Flow,
    ) -> Option<()> {
        let definition = self.evaluation.find_definition(instance, &symbol)?;
        let context = SourceContext {
            scope: definition.scope(),
            block: definition.call,
            flow,
        };
        self.add(context, &definition.argument.value, path)
    }

    fn add_argument(
        &mut self,
        (block, name): (&BlockInstance, &str),
        path: &[InstanceKey],
        flow: &Flow,
    ) -> Option<()> {
        let argument = block.block.attribute(name)?;
        let context = SourceContext {
            scope: self.evaluation.scope(block, argument.file),
            block: Some(block.block),
            flow,
        };
        self.add(context, &argument.value, path)
    }
}
