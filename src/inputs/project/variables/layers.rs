//! Merges the values of a stack's root variables from an ordered list of *layers*, in which later
//! layers override earlier ones, as `-var` overrides `terraform.tfvars`.
//!
//! We can't see everything that a pipeline passes, so a layer can also say that a value is unknown
//! or might be overridden. Variable defaults are uncertain for the same reason, until they are
//! *confirmed*.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use gantrycd_base::cache::Digest;
use gantrycd_language::eval::{Location, Value, ValueData, ValueOrigin, constant};

use crate::config::{ConfigFile, Module};

/// The effect of one source on the root variables. Each layer overrides the ones before it.
pub(crate) enum VariableLayer {
    /// Sets these variables to the given values.
    Values(Vec<(Box<str>, Value)>),
    /// Marks variables whose current values depend on the default of a Terragrunt feature flag.
    /// Holds their values as evaluated without that default.
    WithoutDefaults(Vec<(Box<str>, Value)>),
    /// Marks variables whose current values depend on the outputs of Terragrunt dependencies.
    FromOutputs(Vec<Box<str>>),
    /// Sets these variables to unknown values.
    Unknown(Vec<Box<str>>),
    /// May or may not set these variables, which makes their current values as uncertain as a
    /// default.
    MayOverride(Vec<Box<str>>),
    /// The source couldn't be read, so it may set any variable to any value.
    Unreadable,
}

impl VariableLayer {
    /// Builds the layers for a `.tfvars` file. If part of the file has a syntax error, that part
    /// might set any variable.
    pub(super) fn from_file(file: &ConfigFile) -> impl Iterator<Item = Self> {
        let body = file.top_level();
        let values = body.attributes.iter().map(|attribute| {
            let mut value = constant(&attribute.value, &file.path);
            // An empty collection has no elements to carry a source location, so attach one to the
            // value itself.
            if value.first_location().is_none() {
                let location = Location::new(&file.path, attribute.value.span);
                value = value.with_origin(ValueOrigin::computed(location));
            }
            (attribute.name.text.as_str().into(), value)
        });
        let unread = (!file.is_complete()).then_some(Self::Unreadable);
        unread.into_iter().chain([Self::Values(values.collect())])
    }

    /// Builds the layers for an object such as `variables = { … }`. If some keys are unknown, they
    /// might set any variable.
    pub(super) fn from_object(object: &Value) -> impl Iterator<Item = Self> {
        let has_all_keys = matches!(object.data, ValueData::Object(_) | ValueData::Map(..));
        let values = object
            .entries()
            .iter()
            .map(|entry| (Box::from(&*entry.key), entry.value.clone()));
        let unread = (!has_all_keys).then_some(Self::Unreadable);
        unread.into_iter().chain([Self::Values(values.collect())])
    }
}

/// The values of a stack's root variables, and how certain each one is.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct InputVariables {
    pub values: HashMap<Box<str>, Value>,
    /// Whether every source could be read. If not, variables missing from `values` are unknown
    /// instead of taking their defaults.
    pub is_complete: bool,
    /// The variables that another source might override, so their values are as uncertain as a
    /// default.
    overridable: BTreeSet<Box<str>>,
    /// For values that depend on a Terragrunt feature flag's default, the part that is known
    /// without it.
    certain_parts: BTreeMap<Box<str>, Value>,
    /// The variables whose values depend on the outputs of Terragrunt dependencies.
    from_outputs: BTreeSet<Box<str>>,
    /// The variables whose defaults are confirmed to apply if `values` doesn't set them.
    pub used_defaults: BTreeSet<Box<str>>,
    /// The value of `terraform.workspace` while one environment of the stack is being compared.
    pub assumed_workspace: Option<Box<str>>,
}

impl InputVariables {
    /// Merges layers, which must be ordered from lowest to highest precedence.
    pub(crate) fn new(root: &Module, layers: Vec<VariableLayer>) -> Self {
        let mut inputs = Self {
            is_complete: true,
            ..Self::default()
        };
        for layer in layers {
            inputs.add_layer(layer);
        }
        // Values for undeclared variables have no effect.
        inputs
            .values
            .retain(|name, _| root.variables.contains(name));
        inputs
    }

    fn add_layer(&mut self, layer: VariableLayer) {
        match layer {
            VariableLayer::Values(values) => {
                for (name, value) in values {
                    self.overridable.remove(&name);
                    self.certain_parts.remove(&name);
                    self.from_outputs.remove(&name);
                    self.values.insert(name, value);
                }
            }
            VariableLayer::WithoutDefaults(values) => self.certain_parts.extend(values),
            VariableLayer::FromOutputs(names) => self.from_outputs.extend(names),
            VariableLayer::Unknown(names) => {
                self.from_outputs.retain(|name| !names.contains(name));
                self.certain_parts.retain(|name, _| !names.contains(name));
                let values = names.into_iter().map(|name| (name, Value::unknown()));
                self.values.extend(values);
            }
            VariableLayer::MayOverride(mut names) => {
                self.from_outputs.retain(|name| !names.contains(name));
                names.retain(|name| self.values.get(name).is_none_or(Value::is_known));
                self.overridable.extend(names);
            }
            VariableLayer::Unreadable => {
                self.values.clear();
                self.certain_parts.clear();
                self.from_outputs.clear();
                self.is_complete = false;
            }
        }
    }

    /// Returns the value passed for a variable, which may be unknown, or `None` if its default
    /// applies.
    pub fn input(&self, name: &str) -> Option<Value> {
        let value = self.values.get(name).cloned();
        value.or_else(|| (!self.is_complete).then(Value::unknown))
    }

    /// Whether a variable's value has unknown parts that the outputs of Terragrunt dependencies
    /// could fill in.
    pub fn needs_outputs(&self, name: &str) -> bool {
        self.from_outputs.contains(name)
            && (self.values.get(name)).is_some_and(|value| !value.is_wholly_known())
    }

    /// Lists the variables that have neither a value nor a default.
    pub fn unset_names<'a>(&self, root: &'a Module) -> impl Iterator<Item = &'a str> {
        let unset = root.variables.iter().filter(|(name, variable)| {
            !self.values.contains_key(*name) && variable.attribute("default").is_none()
        });
        unset.map(|(name, _)| name)
    }

    /// Whether any variable's value is unknown, even if defaults apply.
    pub fn has_unknown_values(&self, root: &Module) -> bool {
        !self.is_complete
            || self.unset_names(root).next().is_some()
            || self.values.values().any(|it| !it.is_wholly_known())
    }

    pub fn digest(&self) -> Digest {
        let values: BTreeMap<_, _> = self.values.iter().collect();
        Digest::new((
            values,
            self.is_complete,
            &self.overridable,
            &self.certain_parts,
            &self.from_outputs,
            &self.used_defaults,
            &self.assumed_workspace,
        ))
    }

    /// Whether a variable's value might be overridden by a source we can't see, making it as
    /// uncertain as a default.
    pub fn is_overridable(&self, name: &str) -> bool {
        let certain = self.certain_parts.get(name);
        self.overridable.contains(name) || certain.is_some_and(|it| !it.is_wholly_known())
    }

    pub(crate) fn has_overridable_values(&self) -> bool {
        !self.overridable.is_empty()
    }

    /// Records that nothing overrides the variables in `names`, so their known values or defaults
    /// are certain.
    pub(crate) fn confirm_defaults(&mut self, names: &BTreeSet<Box<str>>) {
        self.used_defaults.clone_from(names);
        let is_confirmed = |name: &str| names.contains(name) && self.values.contains_key(name);
        self.overridable.retain(|name| !is_confirmed(name));
    }

    /// Whether a variable takes its default, or has a value that another source might override.
    pub fn needs_confirmation(&self, name: &str) -> bool {
        self.input(name).is_none() || self.is_complete && self.overridable.contains(name)
    }

    /// Overrides a variable with a value that may be unknown.
    pub fn set(&mut self, name: &str, value: Value) {
        self.add_layer(VariableLayer::Values(vec![(name.into(), value)]));
    }

    /// Returns a copy in which the variable `name` is unknown.
    pub fn with_unknown(&self, name: &str) -> Self {
        let mut inputs = self.clone();
        inputs.add_layer(VariableLayer::Unknown(vec![name.into()]));
        inputs
    }

    /// Returns a copy in which unconfirmed defaults and overridable values are unknown. For
    /// example, a tag in the state may come from an environment variable that overrode the default.
    pub fn without_defaults(&self, root: &Module) -> Self {
        let names = root.variables.names();
        let unset = names.filter(|name| !self.values.contains_key(*name));
        let uncertain = unset
            .filter(|name| !self.used_defaults.contains(*name))
            .map(Box::from)
            .chain(self.overridable.clone())
            .collect();
        let mut inputs = self.clone();
        inputs
            .values
            .extend(std::mem::take(&mut inputs.certain_parts));
        inputs.add_layer(VariableLayer::Unknown(uncertain));
        inputs
    }
}
