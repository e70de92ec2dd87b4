//! Resolves the computed attributes through which one block names the object of another.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" { bucket = "logs" }
//! resource "aws_s3_bucket_policy" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! The `id` is `logs`. A bucket has only one policy, so this policy overlaps with one that another
//! stack sets for that bucket.
//!
//! Only the keys of overlaps use these values. They assume that no change replaces the object,
//! except those that the planner knows. That is too weak for an identity, or for `count`.

use std::rc::Rc;

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, Mode, ModulePath, ModuleStep, ResourceType, RowAttributes};
use gantrycd_language::eval::Value;
use rustc_hash::FxHashMap;

use super::{BlockInstance, Evaluation, InstanceId, PlannedObject, Repetition};

/// The recorded attributes of the objects that stay, by their address after `moved` blocks.
pub(crate) type LastingObjects<'a> = Rc<FxHashMap<Address, &'a RowAttributes>>;

impl<'a> Evaluation<'a> {
    /// An evaluation with the same inputs that also resolves references to objects.
    pub(crate) fn with_objects(&self, objects: LastingObjects<'a>) -> Self {
        Self {
            lasting_objects: Some(objects),
            ..self.with_inputs(self.inputs)
        }
    }

    /// Whether [`Self::with_objects`] could change one of the results so far.
    pub(crate) fn needs_objects(&self) -> bool {
        self.needs_objects.get()
    }

    fn lasting_objects(&self) -> Option<&LastingObjects<'a>> {
        self.needs_objects.set(true);
        self.lasting_objects.as_ref()
    }

    /// The attributes of a type that [`Self::referenced_attribute`] and [`Self::address_attribute`]
    /// may know.
    pub(super) fn referenced_attributes(&self, resource_type: &str) -> Vec<&'static str> {
        let known = OverlapType::find(resource_type).filter(|_| self.lasting_objects().is_some());
        let references = known.into_iter().flat_map(OverlapType::references);
        let addresses = self.address_paths(resource_type).map(|it| split_path(it).0);
        references.map(|(name, _)| name).chain(addresses).collect()
    }

    /// Evaluates an attribute that names the object of a block: from the argument that it repeats,
    /// from the state, or from the predicted id.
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
            // An argument that is not set would lead to this function again.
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
                if recorded.is_none() && ResourceType::find(resource_type).id_copy == Some(name) {
                    return self.referenced_attribute(resource, "id");
                }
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

    /// The address of a resource instance. `None` if the key of the resource or of a module call is
    /// unknown.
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

    /// The path of a module instance, such as `module.app["eu"]`. `None` if the key of a module
    /// call is unknown.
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
