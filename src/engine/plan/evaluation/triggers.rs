//! Resolves `replace_triggered_by` to the resource instances and attributes that it refers to, so
//! that the planner can predict the replacements it causes.
//!
//! ```hcl
//! resource "aws_instance" "web" {
//!   count = 2
//!   lifecycle { replace_triggered_by = [aws_ebs_volume.data[count.index].id] }
//! }
//! ```
//!
//! `web[1]` is triggered by the `id` of `aws_ebs_volume.data[1]`. Replacing that volume therefore
//! replaces `web[1]` too, even though none of its own arguments change.

use gantrycd_identity::{InstanceKey, Mode};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::eval::ValueData;
use gantrycd_language::syntax::{Expression, ExpressionKind};

use crate::model::TRIGGER;

use super::{BlockInstance, BlockInstances, Evaluation, SourceAttribute, is_repeated};

impl Evaluation<'_> {
    /// Lists the resource instances in a resource's `replace_triggered_by`, each with the
    /// referenced attribute path. Returns `None` if any of them can't be resolved.
    pub(crate) fn find_triggers(&self, resource: &BlockInstance) -> Option<Vec<SourceAttribute>> {
        let mut triggers = Vec::new();
        let Some(argument) = resource.block.lifecycle(TRIGGER) else {
            return Some(triggers);
        };
        let ExpressionKind::Tuple(references) = &argument.value.kind else {
            return None;
        };
        for reference in references.iter() {
            let steps = self.list_steps(resource, argument.file, reference)?;
            triggers.extend(self.find_instances(resource, &steps)?);
        }
        Some(triggers)
    }

    /// Splits a reference into its names and evaluated keys. For example,
    /// `aws_x.web[count.index].id` becomes `[aws_x, web, 0, id]` in the first instance.
    fn list_steps(
        &self,
        resource: &BlockInstance,
        file: &ConfigFile,
        mut reference: &Expression,
    ) -> Option<Vec<InstanceKey>> {
        let instance = resource.module_instance;
        let repetition = &resource.repetition;
        let mut steps = Vec::new();
        loop {
            let step;
            (reference, step) = match &reference.kind {
                ExpressionKind::Variable(root) => {
                    steps.push(InstanceKey::Name(root.as_str().into()));
                    steps.reverse();
                    return Some(steps);
                }
                ExpressionKind::Attribute(source, name) => {
                    (source, InstanceKey::Name(name.text.as_str().into()))
                }
                ExpressionKind::Index(source, key) => {
                    match self
                        .evaluate_expression(instance, repetition, file, key)
                        .data
                    {
                        ValueData::Text(name) => (source, InstanceKey::Name((*name).into())),
                        ValueData::Number(index) => {
                            (source, InstanceKey::Index(index.as_integer()?))
                        }
                        _ => return None,
                    }
                }
                _ => return None,
            };
            steps.push(step);
        }
    }

    /// Resolves the steps of a reference to resource instances. A reference without an instance key
    /// covers all instances of its block.
    fn find_instances(
        &self,
        resource: &BlockInstance,
        steps: &[InstanceKey],
    ) -> Option<Vec<SourceAttribute>> {
        let [
            InstanceKey::Name(resource_type),
            InstanceKey::Name(name),
            rest @ ..,
        ] = steps
        else {
            return None;
        };
        let instance = resource.module_instance;
        let module = &self.tree.nodes()[self.module_node(instance)].module;
        let block = module.resource(Mode::Managed, resource_type, name)?;
        let (keys, path) = match (rest, self.block_instances(instance, block)) {
            _ if !is_repeated(block) => (vec![None], rest),
            ([key, path @ ..], _) => (vec![Some(key.clone())], path),
            ([], BlockInstances::Known(known)) => {
                (known.all.iter().map(|it| it.key().cloned()).collect(), rest)
            }
            ([], BlockInstances::Unknown) => return None,
        };
        let instances = keys.iter().map(|key| {
            Some(SourceAttribute {
                flow: Default::default(),
                address: self.instance_address(&self.block_instance(instance, block, key))?,
                path: path.to_vec(),
            })
        });
        instances.collect()
    }
}
