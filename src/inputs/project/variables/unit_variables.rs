//! Models how Terragrunt passes values to the variables of a unit (a directory that it applies).
//!
//! Terragrunt passes `inputs` as `TF_VAR_NAME` environment variables, so they have the lowest
//! precedence and are converted to strings along the way. Variable files and extra arguments
//! override them. Inputs that read a `dependency` are evaluated separately, once the upstream
//! stack's outputs are available.

use std::path::Path;

use gantrycd_base::files::path_text;
use gantrycd_language::eval::{
    Budget, EvalResult, KeyLookup, Type, Value, ValueData, ValueEntry, ValueOrigin,
};
use gantrycd_language::syntax::ExpressionKind;

use crate::config::Module;
use crate::project::{ReadableState, StackInput, StateAddress};
use crate::terragrunt::{DependentInput, Unit, VariableArgument};

use super::layers::VariableLayer;
use super::variable_files::load_order;

/// The file that Terragrunt generates for inputs whose value is null.
const NULL_FILE: &str = ".terragrunt-null-vars.auto.tfvars.json";

/// Builds the variable layers for one Terragrunt unit.
pub(super) struct UnitLayers<'a> {
    pub unit: &'a Unit,
    pub module: &'a Module,
    /// The workspace root.
    pub root: &'a Path,
}

impl StackInput {
    /// Evaluates an input that reads a dependency's outputs, and converts it to the value Terraform
    /// would receive. Returns `None` if the stack isn't a unit or no upstream outputs are known.
    pub fn evaluate_dependent_input(
        &self,
        input: &DependentInput,
        budget: &Budget,
        read_outputs: impl Fn(&ReadableState) -> Option<Value>,
    ) -> Option<EvalResult> {
        let layers = self.unit_layers()?;
        let (value, _) = self.evaluate_in_unit(input, budget, read_outputs)?;
        Some(value.map(|value| layers.parse(&input.name, &value)))
    }

    /// Evaluates one of the unit's expressions against its dependencies' outputs. Also returns
    /// whether the real evaluation might fail even if this one succeeded.
    pub fn evaluate_in_unit(
        &self,
        input: &DependentInput,
        budget: &Budget,
        read_outputs: impl Fn(&ReadableState) -> Option<Value>,
    ) -> Option<(EvalResult, bool)> {
        if self.readable_states.is_empty() {
            return None;
        }
        let outputs = |directory: &Path| {
            let address = StateAddress::Unit(directory.to_owned());
            read_outputs(self.readable_states.get(&address)?)
        };
        Some(input.evaluate(self.unit.as_ref()?, &outputs, budget))
    }

    /// Evaluates `inputs` arguments whose keys aren't known up front, such as
    /// `inputs = dependency.a.outputs`. Returns an object with the variables that no other source
    /// sets, or `None` if the stack has no such argument.
    pub fn evaluate_inputs_with_unknown_keys(&self, budget: &Budget) -> Option<Value> {
        let layers = self.unit_layers()?;
        layers.unit.open_inputs.iter().flatten().next()?;
        if layers
            .overrides()
            .iter()
            .any(|it| matches!(it, VariableLayer::Unreadable))
        {
            return Some(Value::unknown());
        }
        let objects = layers.unit.open_inputs.iter().rev().map(|input| {
            self.evaluate_in_unit(input.as_ref()?, budget, |it| it.outputs(false))?
                .0
                .ok()
        });
        let objects: Vec<_> = objects
            .map(|it| it.unwrap_or_else(Value::unknown))
            .collect();
        let mut entries = Vec::new();
        let mut may_have_more = false;
        let names = layers.module.variables.names();
        for name in names.filter(|name| !self.input_variables.values.contains_key(*name)) {
            let mut lookups = objects.iter().map(|object| object.get(name));
            match lookups.find(|it| !matches!(it, KeyLookup::Absent)) {
                Some(KeyLookup::Entry(entry)) => {
                    entries.push(ValueEntry::new(name, layers.parse(name, &entry.value)))
                }
                other => may_have_more |= other.is_some(),
            }
        }
        Some(Value::partial(entries, may_have_more))
    }

    fn unit_layers(&self) -> Option<UnitLayers<'_>> {
        Some(UnitLayers {
            unit: self.unit.as_ref()?,
            module: self.module()?,
            root: &self.root,
        })
    }
}

impl UnitLayers<'_> {
    /// Builds the layers for `inputs`. Terragrunt passes them as environment variables, except
    /// where the environment already sets the same variable.
    pub(crate) fn inputs(&self) -> Vec<VariableLayer> {
        let mut layers = self.environment_layers(&self.unit.inputs, "");
        layers.extend(self.without_defaults(|_| true));
        let names = self
            .unit
            .dependent_inputs
            .iter()
            .map(|input| Box::from(&*input.name));
        layers.push(VariableLayer::FromOutputs(names.collect()));
        layers
    }

    /// Builds a layer with the selected inputs as evaluated without the defaults of feature flags.
    /// Returns `None` if the unit doesn't read any such default.
    fn without_defaults(&self, is_selected: fn(&Value) -> bool) -> Option<VariableLayer> {
        let certain = self.unit.inputs_without_defaults.as_ref()?;
        let inputs = self.unit.inputs.entries().iter();
        let inputs =
            inputs.filter(|it| is_selected(&it.value) && self.module.variables.contains(&it.key));
        let values = inputs.map(|input| {
            let value = certain.entry_value(&input.key);
            let value = value.map_or_else(Value::unknown, |it| self.parse(&input.key, it));
            (Box::from(&*input.key), value)
        });
        Some(VariableLayer::WithoutDefaults(values.collect()))
    }

    /// Builds the layers that override the pipeline's environment, from lowest to highest
    /// precedence: the unit's own `TF_VAR_NAME` variables, automatically loaded files, and
    /// command-line arguments.
    pub(super) fn overrides(&self) -> Vec<VariableLayer> {
        let mut layers = self.environment_layers(&self.unit.environment, "TF_VAR_");
        let files = self
            .unit
            .variable_files
            .iter()
            .map(|(name, file)| (&**name, Some(file)));
        let mut automatic: Vec<_> = files
            .chain([(NULL_FILE, None)])
            .filter_map(|(name, file)| Some((load_order(name)?, name, file)))
            .collect();
        automatic.sort_by_key(|(order, name, _)| (*order, *name));
        for (_, _, file) in automatic {
            match file {
                Some(Some(file)) => layers.extend(VariableLayer::from_file(file)),
                Some(None) => layers.push(VariableLayer::Unreadable),
                None => {
                    layers.push(self.null_inputs());
                    layers.extend(self.without_defaults(Value::is_null));
                }
            }
        }
        for argument in &self.unit.arguments {
            match argument {
                VariableArgument::File(file) => layers.extend(VariableLayer::from_file(file)),
                VariableArgument::Text(name, text) => {
                    layers.push(VariableLayer::Values(vec![(
                        name.clone(),
                        self.parse(name, text),
                    )]));
                }
                VariableArgument::Unknown => layers.push(VariableLayer::Unreadable),
            }
        }
        layers
    }

    fn null_inputs(&self) -> VariableLayer {
        let nulls = self
            .unit
            .inputs
            .entries()
            .iter()
            .filter(|entry| entry.value.is_null());
        VariableLayer::Values(
            nulls
                .map(|it| (Box::from(&*it.key), it.value.clone()))
                .collect(),
        )
    }

    /// Builds the layers for values passed through the environment, from the entries of `object`
    /// whose key is `prefix` followed by a declared variable's name.
    fn environment_layers(&self, object: &Value, prefix: &str) -> Vec<VariableLayer> {
        let variable = |entry: &ValueEntry| {
            let name = entry.key.strip_prefix(prefix)?;
            let is_declared = self.module.variables.contains(name);
            is_declared.then(|| (name.into(), self.parse(name, &entry.value)))
        };
        let values = VariableLayer::Values(object.entries().iter().filter_map(variable).collect());
        let unread = (!object.is_known()).then_some(VariableLayer::Unreadable);
        unread.into_iter().chain([values]).collect()
    }

    /// Returns what Terraform receives when `value` is passed as a string. Terraform takes the
    /// string literally if the variable has a primitive type or no type, and otherwise parses it as
    /// an expression.
    fn parse(&self, name: &str, value: &Value) -> Value {
        let variable = self.module.variables.get(name);
        let constraint = variable.and_then(|variable| variable.attribute("type"));
        let is_literal = constraint.is_none_or(
            |it| matches!(&it.value.kind, ExpressionKind::Variable(name) if **name != *"any"),
        );
        let parsed = match (&value.data, is_literal) {
            (ValueData::Null(_), _) | (ValueData::Text(_), true) => value.clone(),
            (ValueData::Text(_) | ValueData::Unknown(Type::Text), false) => Value::unknown(),
            (_, false) => value.clone(),
            (_, true) => Value {
                origin: value.origin.clone(),
                ..value
                    .to_visible_text()
                    .map_or_else(Value::unknown, |it| Value::text(&it))
            },
        };
        self.hide_root(&parsed)
    }

    /// Makes every string that contains the workspace root's path unknown. That path differs
    /// between machines and mustn't appear in messages.
    fn hide_root(&self, value: &Value) -> Value {
        let root = path_text(self.root);
        value.map_all(&mut |value| match value.as_text() {
            Some(text) if text.contains(&*root) => Value {
                origin: value.origin.map(|it| ValueOrigin::computed(it.location)),
                ..Value::unknown_of(Type::Text)
            },
            _ => value,
        })
    }
}
