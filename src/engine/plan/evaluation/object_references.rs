//! Resolves computed attributes, such as `id`, that one block uses to refer to another block's
//! object.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" { bucket = "logs" }
//! resource "aws_s3_bucket_policy" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! Here `aws_s3_bucket.logs.id` evaluates to `logs`. A bucket can have just one policy, so knowing
//! the bucket reveals an overlap (a conflict between different resources) with any other stack that
//! sets a policy on it.
//!
//! These values assume that the object isn't replaced, unless the planner has already predicted
//! that it is. That is good enough for matching overlaps, but too weak for an identity or a
//! `count`, so callers opt in with `with_objects`.

use std::rc::Rc;

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, Mode, ModulePath, ModuleStep, RowAttributes};
use gantrycd_language::eval::Value;
use rustc_hash::FxHashMap;

use super::{BlockInstance, Evaluation, InstanceId, PlannedObject, Repetition};

/// The state attributes of the objects that survive the next apply, keyed by their address after
/// applying `moved` blocks.
pub(crate) type LastingObjects<'a> = Rc<FxHashMap<Address, &'a RowAttributes>>;

impl<'a> Evaluation<'a> {
    /// Returns an evaluation with the same inputs that also resolves references to objects.
    pub(crate) fn with_objects(&self, objects: LastingObjects<'a>) -> Self {
        Self {
            lasting_objects: Some(objects),
            ..self.with_inputs(self.inputs)
        }
    }

    /// Whether any result computed so far might be different under [`Self::with_objects`].
    pub(crate) fn needs_objects(&self) -> bool {
        self.needs_objects.get()
    }

    fn lasting_objects(&self) -> Option<&LastingObjects<'a>> {
        self.needs_objects.set(true);
        self.lasting_objects.as_ref()
    }

    /// Lists the attributes of a resource type that [`Self::referenced_attribute`] and
    /// [`Self::address_attribute`] may be able to resolve.
    pub(super) fn referenced_attributes(&self, resource_type: &str) -> Vec<&'static str> {
        let known = OverlapType::find(resource_type).filter(|_| self.lasting_objects().is_some());
        let references = known.into_iter().flat_map(OverlapType::references);
        let addresses = self.address_paths(resource_type).map(|it| split_path(it).0);
        references.map(|(name, _)| name).chain(addresses).collect()
    }

    /// Evaluates a computed attribute that identifies a block's object. The value comes from the
    /// argument that the attribute mirrors, if there is one, and otherwise from the state, the
    /// predicted ID or a data source lookup.
    pub(super) fn referenced_attribute(
        &self,
        resource: &BlockInstance,
        name: &str,
    ) -> Option<Value> {
        let (mode, resource_type, _) = resource.block.base().resource()?;
        let reference = OverlapType::find(resource_type)?
            .references()
            .find(|(attribute, _)| *attribute == name)?;
        let objects = self.lasting_objects()?;
        match reference {
            (_, Some(path)) if resource.block.has_blocks(&[split_path(path).0]) => {
                Some(self.argument_at(resource, path))
                    .filter(|it| !path.contains('.') || !it.is_null())
            }
            // The argument is a mirroring attribute too. If it is unset, `attribute_value` would
            // recurse back into this function.
            (_, Some(argument)) if OverlapType::find(resource_type)?.repeats_argument(argument) => {
                Some(self.argument(resource, argument)).filter(|it| it.as_text().is_some())
            }
            (_, Some(argument)) => {
                let instance = resource.module_instance;
                let repetition = &resource.repetition;
                Some(self.attribute_value(instance, repetition, resource.block, argument))
            }
            (_, None) => {
                let recorded = objects.get(&self.instance_address(resource)?).copied();
                let predicted = match (recorded, mode) {
                    (Some(_), _) => None,
                    (None, Mode::Managed) => self.object(resource.clone()).predict_id(),
                    (None, Mode::Data) => return self.looked_up_reference(resource, name),
                };
                OverlapType::recorded_reference(recorded.or(predicted.as_ref())?, name)
                    .map(Value::text)
            }
        }
    }

    /// Returns the address of a resource instance, or `None` if its instance key or that of an
    /// enclosing module call is unknown.
    pub(crate) fn instance_address(&self, resource: &BlockInstance) -> Option<Address> {
        let (mode, resource_type, name) = resource.block.base().resource()?;
        if matches!(resource.repetition, Repetition::Unknown) {
            return None;
        }
        Some(Address {
            module: self.instance_path(resource.module_instance)?,
            mode,
            resource_type: resource_type.into(),
            name: name.into(),
            key: resource.repetition.key().cloned(),
        })
    }

    /// Returns the path of a module instance, such as `module.app["eu"]`, or `None` if a module
    /// call's instance key is unknown.
    pub(crate) fn instance_path(&self, mut instance: InstanceId) -> Option<ModulePath> {
        let mut steps: Vec<ModuleStep> = Vec::new();
        while let Some(call) = self.calling_block(instance) {
            let name = self.tree.nodes()[self.module_node(instance)].name.clone();
            if matches!(call.repetition, Repetition::Unknown) {
                return None;
            }
            steps.push((name, call.repetition.key().cloned()));
            instance = call.module_instance;
        }
        Some(steps.into_iter().rev().collect())
    }
}
