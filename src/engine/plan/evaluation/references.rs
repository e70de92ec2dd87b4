//! Evaluates references to resources, data sources and module outputs without running a provider. A
//! reference to a configured argument resolves to that argument's value when we can trust the
//! provider to store it unchanged.
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! resource "aws_sqs_queue" "failed" { name = "${aws_sqs_queue.jobs.name}-failed" }
//! ```
//!
//! The second name evaluates to `jobs-failed`, because providers preserve configured strings. It
//! would be unknown if the first block had `ignore_changes = [name]`.

use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{InstanceKey, Mode, ResourceType, SensitiveAttributes};
use gantrycd_inputs::config::{META_ARGUMENTS, MergedBlock};
use gantrycd_language::eval::{ResolvedReference, Value, ValueData, ValueEntry};

use super::computed::computed_attributes;
use super::instances::{BlockInstances, Repetition, is_repeated};
use super::{BlockInstance, Evaluation, InstanceId, ModuleSymbol, block_key};

impl Evaluation<'_> {
    /// Returns an evaluation in which all attributes of managed resources are unknown. Tracing a
    /// value's sources then finds the resource behind it even if the attribute, such as a name,
    /// could have been evaluated.
    pub(crate) fn without_resources(&self) -> Self {
        Self {
            hides_resources: true,
            ..self.with_inputs(self.inputs)
        }
    }

    /// Resolves a reference to a resource or data source, as far as its value can be determined.
    /// The result is just `attribute` if one is given and the block has a single instance.
    /// Otherwise it is the whole resource, and the evaluator applies the rest of the reference.
    pub(super) fn resource_value(
        &self,
        instance: InstanceId,
        (mode, resource_type, name): (Mode, &str, &str),
        attribute: Option<&str>,
    ) -> Option<ResolvedReference> {
        // The number of names consumed after the root of the reference: `name` in `type.name`, or
        // `type.name` in `data.type.name`.
        let name_count = match mode {
            Mode::Managed => 1,
            Mode::Data => 2,
        };
        let module = &self.tree.nodes()[self.instance_data(instance).module_node].module;
        let resource = module.resource(mode, resource_type, name)?;
        if !is_repeated(resource) {
            // A disabled resource is null.
            if self.is_enabled(instance, resource) != Some(true) {
                return None;
            }
            let Some(attribute) = attribute else {
                let value = self.resource_object(instance, &Repetition::Single, resource);
                return Some(ResolvedReference::new(value, name_count));
            };
            let key = (block_key(instance, resource), attribute.into());
            let value = self.compute_once(&self.attribute_values, key, || {
                self.keep(self.attribute_value(instance, &Repetition::Single, resource, attribute))
            });
            return Some(ResolvedReference::new(value, name_count + 1));
        }
        let value = self.repeated_value(instance, resource, |repetition| {
            self.resource_object(instance, repetition, resource)
        });
        let value = value.unwrap_or_else(Value::unknown);
        Some(ResolvedReference::new(value, name_count))
    }

    /// Combines the values of all instances of a block that has `count` or `for_each`. Returns
    /// `None` if the instances are unknown.
    fn repeated_value(
        &self,
        instance: InstanceId,
        block: &MergedBlock,
        instance_value: impl Fn(&Repetition) -> Value,
    ) -> Option<Value> {
        let BlockInstances::Known(known) = self.block_instances(instance, block) else {
            return None;
        };
        Some(
            self.compute_once(&self.repeated_values, block_key(instance, block), || {
                let values = known.all.iter().map(|repetition| {
                    let value = instance_value(repetition);
                    let fits = self.budget().keep(&value);
                    fits.then_some((repetition, value))
                });
                let values: Option<Vec<_>> = values.collect();
                values.map_or_else(Value::unknown, |values| combine_instances(block, values))
            }),
        )
    }

    /// Builds the value of a resource instance from its configured arguments and the computed
    /// attributes that we can resolve. The object is partial, because the provider adds more
    /// attributes.
    fn resource_object(
        &self,
        instance: InstanceId,
        repetition: &Repetition,
        resource: &MergedBlock,
    ) -> Value {
        let mut names = resource.attribute_names();
        if let Some((Mode::Data, data_type, _)) = resource.base().resource() {
            names.extend(computed_attributes(data_type).iter().map(|it| (*it).into()));
            let passed = &ResourceType::find(data_type).passed_values;
            names.extend(passed.iter().map(|it| (*it).into()));
        }
        if let Some((mode, resource_type, _)) = resource.base().resource() {
            let recorded = self.recorded_attributes(mode, resource_type);
            names.extend(recorded.iter().map(|it| (*it).into()));
            names.extend(
                self.referenced_attributes(resource_type)
                    .into_iter()
                    .map(Into::into),
            );
        }
        if self.is_inspection {
            let recorded = self.list_recorded_ids(&BlockInstance {
                block: resource,
                module_instance: instance,
                repetition: repetition.clone(),
            });
            names.extend(recorded.into_iter().map(Into::into));
        }
        let entries = names.into_iter().map(|name| {
            let value = self.attribute_value(instance, repetition, resource, &name);
            ValueEntry::new(&name, value)
        });
        Value::partial(entries.collect(), true)
    }

    pub(super) fn attribute_value(
        &self,
        instance: InstanceId,
        repetition: &Repetition,
        resource: &MergedBlock,
        attribute: &str,
    ) -> Value {
        let mode = resource.base().resource().map(|it| it.0);
        if META_ARGUMENTS.contains(&attribute)
            || self.hides_resources && mode == Some(Mode::Managed)
        {
            return Value::unknown();
        }
        let computed = || {
            if attribute == "output" && resource.base().block().label() == Some("terraform_data") {
                return self.attribute_value(instance, repetition, resource, "input");
            }
            let resource = BlockInstance {
                block: resource,
                module_instance: instance,
                repetition: repetition.clone(),
            };
            let computed = self.computed_attribute(&resource, attribute);
            let known = computed.or_else(|| self.recorded_id(&resource, attribute));
            known.unwrap_or_else(Value::unknown)
        };
        let Some(argument) = resource.attribute(attribute) else {
            return computed();
        };
        // With `ignore_changes`, Terraform keeps the value in the state, which may differ from the
        // configuration.
        if resource.may_ignore_changes(&|name, part| name == attribute && part.key().is_none()) {
            return Value::unknown();
        }
        let mut value = self.evaluate(instance, repetition, argument);
        let ignored_keys = resource.ignored_keys(attribute);
        if !ignored_keys.is_empty() {
            value = value.with_uncertain_keys(&ignored_keys);
        }
        if self.is_inspection {
            value = value.mark_secrets_by_name(attribute);
            let label = resource.base().block().label();
            if label
                .and_then(SensitiveAttributes::find)
                .is_some_and(|it| it.covers(&[attribute]))
            {
                value = value.mark_sensitive_at(&[]);
            }
            self.has_read_argument.set(true);
        }
        // Providers preserve strings, unless they convert them to the attribute's type. They may
        // add to other values, so most of those are unknown.
        match &value.data {
            ValueData::Null(_) => computed(),
            ValueData::Text(text) if !reads_as_another_type(text) => value,
            // `terraform_data` stores its input as is, with no provider to alter it.
            _ if value.is_collection()
                && resource.base().block().label() == Some("terraform_data") =>
            {
                value
            }
            // Providers don't add entries to `tags`, but its exact type, and even whether it is a
            // map, depends on the provider.
            _ if attribute == "tags" && mode == Some(Mode::Managed) => recorded_tags(&value),
            ValueData::Object(_) | ValueData::Partial(..) if is_kept_whole(resource, attribute) => {
                value
            }
            ValueData::Unknown(_)
                if (resource.base().block().label())
                    .is_some_and(|it| is_name_argument(it, attribute)) =>
            {
                Value::unknown().with_known_parts(value.to_partial_text())
            }
            _ => Value::unknown(),
        }
    }

    pub(super) fn module_output(
        &self,
        instance: InstanceId,
        call: &str,
        names: &[&str],
    ) -> Option<ResolvedReference> {
        let child = self.called_node(instance, call)?;
        let node = &self.tree.nodes()[child];
        if node.is_outdated {
            return None;
        }
        let (_, block) = node.caller.as_ref()?;
        let outputs = |repetition: &Repetition| {
            let module = &self.tree.nodes()[child].module;
            let inner = self.intern_instance(instance, child, |_| repetition.clone());
            let outputs = module.outputs.names().map(|name| {
                let value = self.symbol_value(inner, ModuleSymbol::Output(name.into()));
                ValueEntry::new(name, value.unwrap_or_else(Value::unknown))
            });
            if module.has_all_blocks() {
                Value::object(outputs.collect())
            } else {
                Value::partial(outputs.collect(), true)
            }
        };
        let is_repeated = is_repeated(block);
        if !is_repeated && self.is_enabled(instance, block) != Some(true) {
            return None;
        }
        let value = match (is_repeated, names.first()) {
            // Evaluate just this output, because the others may depend on the referring expression
            // and form a cycle.
            (false, Some(output)) => {
                let inner = self.intern_instance(instance, child, |_| Repetition::Single);
                let value = self.symbol_value(inner, ModuleSymbol::Output((*output).into()))?;
                return Some(ResolvedReference::new(value, 2));
            }
            (false, None) => outputs(&Repetition::Single),
            (true, _) => self.repeated_value(instance, block, outputs)?,
        };
        Some(ResolvedReference::new(value, 1))
    }
}

/// Whether the resource type table says that the state stores `argument` exactly as configured,
/// including its nested values.
fn is_kept_whole(resource: &MergedBlock, argument: &str) -> bool {
    let known = resource
        .base()
        .resource()
        .and_then(|(_, name, _)| OverlapType::find(name));
    known.is_some_and(|known| {
        known
            .references()
            .any(|it| it == (argument, Some(argument)))
    })
}

/// Predicts how a provider stores `tags`. Null entries are dropped, and bools and numbers become
/// unknown because they may be converted to strings.
fn recorded_tags(value: &Value) -> Value {
    let may_have_more = match &value.data {
        ValueData::Object(_) | ValueData::Map(..) => false,
        ValueData::Partial(partial) => !partial.all_keys_known(),
        _ => return Value::unknown(),
    };
    let entries = value.entries().iter().filter(|it| !it.value.is_null());
    let entries = entries.cloned().map(|mut entry| {
        if matches!(entry.value.data, ValueData::Bool(_) | ValueData::Number(_)) {
            entry.value = Value::unknown().with_marks(entry.value.marks);
        }
        entry
    });
    Value::partial(entries.collect(), may_have_more).with_marks(value.marks)
}

/// Whether a provider may convert a string to a number or a bool.
fn reads_as_another_type(text: &str) -> bool {
    matches!(text, "true" | "false") || text.parse::<f64>().is_ok()
}

/// Combines the values of a block's instances into a tuple for `count`, or an object for
/// `for_each`.
fn combine_instances(block: &MergedBlock, instances: Vec<(&Repetition, Value)>) -> Value {
    let instances = instances.into_iter();
    if block.attribute("count").is_some() {
        return Value::tuple(instances.map(|(_, value)| value).collect::<Vec<_>>());
    }
    let entry = |(repetition, value): (&Repetition, Value)| match repetition {
        Repetition::Keyed(InstanceKey::Name(name), _) => Some(ValueEntry::new(name, value)),
        _ => None,
    };
    match instances.map(entry).collect() {
        Some(entries) => Value::object(entries),
        None => Value::unknown(),
    }
}
