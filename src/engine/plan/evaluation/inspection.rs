//! Performs an *inspection*: evaluates an expression that the user asks about, and explains where
//! its value comes from.
//!
//! Hovering over `"${var.env}-${each.key}"`, for example, produces one value per instance and the
//! location that sets `env`. Any part that may be a secret is marked so that it can be hidden.

use std::rc::Rc;

use compact_str::CompactString;
use gantrycd_identity::{InstanceKey, ModulePath};
use gantrycd_inputs::config::{ConfigFile, MergedBlock};
use gantrycd_inputs::project::NodeId;
use gantrycd_language::eval::{Location, Value, ValueEntry};
use gantrycd_language::syntax::{Expression, NestedBlock};

use super::super::model::UnknownReference;
use super::scope::EvaluationScope;
use super::secret_sources::SecretSources;
use super::{BlockInstances, Evaluation, InstanceId, ModuleSymbol, Repetition};

/// An expression to inspect, along with the enclosing blocks that repeat it.
pub struct InspectedExpression<'a> {
    pub file: &'a ConfigFile,
    pub expression: &'a Expression,
    /// The top-level block, if the expression depends on its `each` or `count`.
    pub repeated_block: Option<&'a NestedBlock>,
    /// The `dynamic` blocks whose iterators the expression depends on, outermost first.
    pub dynamic_blocks: Vec<&'a NestedBlock>,
}

/// The value of an inspected expression in one instance.
pub struct InspectedValue {
    pub module: ModulePath,
    pub key: Option<InstanceKey>,
    pub value: Value,
    /// The variables that were read to compute the value, starting with those of the root module.
    pub inputs: Vec<ReadInput>,
    pub unknown_references: Vec<UnknownReference>,
    /// Whether the value uses a resource's configured argument, which the provider may store with a
    /// different spelling.
    pub is_configured: bool,
    /// Whether the value contains an ID from the stack's own state. The next apply may replace that
    /// object.
    pub is_recorded: bool,
}

/// A variable that was read during evaluation, and the location that sets it.
#[derive(Clone)]
pub struct ReadInput {
    pub name: CompactString,
    pub(crate) value: Value,
    pub location: Location,
    pub is_default: bool,
    /// Whether the user may pass a different value that isn't in any file we know of.
    pub is_overridable: bool,
}

impl From<Value> for InspectedValue {
    fn from(value: Value) -> Self {
        Self {
            module: ModulePath::default(),
            key: None,
            value,
            inputs: Vec::new(),
            unknown_references: Vec::new(),
            is_configured: false,
            is_recorded: false,
        }
    }
}

impl Evaluation<'_> {
    /// Derives an evaluation with the same inputs that marks secrets, so that a hover can show any
    /// value that isn't marked sensitive.
    pub(crate) fn for_inspection(&self) -> Self {
        Self {
            is_inspection: true,
            ..self.with_inputs(self.inputs)
        }
    }

    /// Evaluates an expression in each instance, returning at most `limit` values. If the instances
    /// are unknown, a single value represents them all.
    pub(crate) fn inspect(
        mut self,
        node: NodeId,
        inspected: &InspectedExpression,
        unit_inputs: Option<&Value>,
        limit: usize,
    ) -> Vec<InspectedValue> {
        self.is_inspection = true;
        self.marked_inputs = unit_inputs.cloned();
        self.collect_unknown_references();
        let this = &self;
        let modules = this.module_instances(node).unwrap_or_else(|| {
            let calls = this.tree.call_path(node).into_iter();
            vec![(
                this.any_instance(node),
                calls.map(|name| (name.into(), None)).collect(),
            )]
        });
        let block = (inspected.repeated_block)
            .map(|block| this.tree.nodes()[node].module.merged_block(block));
        let values = modules.iter().flat_map(|module| {
            let repetitions =
                match block.map(|block| block.map(|it| this.block_instances(module.0, it))) {
                    None => vec![Repetition::Single],
                    Some(Some(BlockInstances::Known(known))) => known.all.clone(),
                    Some(_) => vec![Repetition::Unknown],
                };
            repetitions
                .into_iter()
                .flat_map(move |it| this.inspect_instance(module, &it, inspected, limit))
        });
        values.take(limit).collect()
    }

    /// Evaluates the expression in one instance of its block. Returns one value for each nested
    /// block that the enclosing `dynamic` blocks generate.
    fn inspect_instance(
        &self,
        (instance, module): &(InstanceId, ModulePath),
        repetition: &Repetition,
        inspected: &InspectedExpression,
        limit: usize,
    ) -> Vec<InspectedValue> {
        // Clear the caches, so that afterwards they list only the variables that this instance
        // read.
        self.symbol_values.take();
        self.common_inputs.take();
        self.attribute_values.take();
        self.repeated_values.take();
        self.has_read_argument.set(false);
        let scope = EvaluationScope {
            evaluation: self,
            instance: *instance,
            repetition,
            file: inspected.file,
            loop_variables: &[],
        };
        let mut loops = vec![Vec::new()];
        for block in &inspected.dynamic_blocks {
            let inner = loops.iter().flat_map(|loop_variables| {
                let known = EvaluationScope {
                    loop_variables,
                    ..scope
                }
                .iterators(&block.body, block.effective_keyword());
                let iterators = known.unwrap_or_else(|| {
                    vec![ValueEntry::new(block.iterator_name(), Value::unknown())]
                });
                iterators
                    .into_iter()
                    .map(|it| [&loop_variables[..], &[it]].concat())
            });
            loops = inner.take(limit).collect();
        }
        let values = loops.iter().map(|loop_variables| {
            let value = self.evaluate_in(
                &EvaluationScope {
                    loop_variables,
                    ..scope
                },
                inspected.expression,
            );
            let node = self.module_node(*instance);
            let value = self.complete_output(node, inspected, value);
            let location = Location::new(&inspected.file.path, inspected.expression.span);
            let value = self
                .secret_sources(node)
                .hide_in_expression(&location, value);
            InspectedValue {
                module: module.clone(),
                key: repetition.key().cloned(),
                ..self.explain_value(value)
            }
        });
        values.collect()
    }

    /// Annotates the value that was just evaluated with where it came from.
    fn explain_value(&self, value: Value) -> InspectedValue {
        // A reference to a repeated resource reads all of its arguments even if it only selects an
        // ID, so check what the value really contains.
        let texts = value.list_texts();
        let ids = &self.recorded_ids;
        let has_other_text = texts.iter().any(|text| !ids.is_id(text));
        let is_recorded = texts.iter().any(|text| ids.is_in(text));
        InspectedValue {
            module: ModulePath::default(),
            key: None,
            inputs: if is_recorded && !has_other_text {
                Vec::new()
            } else {
                self.list_read_inputs()
            },
            is_configured: self.has_read_argument.get() && value.is_known() && has_other_text,
            is_recorded,
            unknown_references: self.unknown_references(value.marks_of_unknown_parts()),
            value,
        }
    }

    pub(crate) fn list_read_inputs(&self) -> Vec<ReadInput> {
        let symbols = self.symbol_values.borrow();
        let mut variables: Vec<_> = symbols
            .iter()
            .filter_map(|(key, value)| match key {
                (instance, ModuleSymbol::Variable(name)) => {
                    Some((*instance, name, value.as_ref()?))
                }
                _ => None,
            })
            .collect();
        variables.sort_by_key(|&(instance, name, _)| (instance, name));
        variables
            .into_iter()
            .filter_map(|(instance, name, value)| self.find_input(instance, name, value))
            .collect()
    }

    /// Finds the location that sets a variable. Returns `None` if there is no known location, or if
    /// the module call just passes on another variable.
    fn find_input(&self, instance: InstanceId, name: &str, value: &Value) -> Option<ReadInput> {
        let node = &self.tree.nodes()[self.module_node(instance)];
        let given = match &node.caller {
            Some((_, call)) => call.attribute(name).map(|argument| {
                let is_passed_on = matches!(
                    super::named_symbol(&argument.value),
                    Some(ModuleSymbol::Variable(_))
                );
                (!is_passed_on).then(|| Location::new(&argument.file.path, argument.value.span))
            }),
            None => self
                .inputs
                .input(name)
                .map(|it| it.first_location().cloned()),
        };
        let is_default = given.is_none();
        let location = given.unwrap_or_else(|| {
            let default = node.module.variables.get(name)?.attribute("default")?;
            Some(Location::new(&default.file.path, default.value.span))
        })?;
        Some(ReadInput {
            name: name.into(),
            value: value.clone(),
            location,
            is_default,
            is_overridable: node.caller.is_none()
                && (is_default || self.inputs.is_overridable(name)),
        })
    }

    /// Marks the secrets in the value of a variable, local or output. This includes values that
    /// Terraform doesn't mark as sensitive: ephemeral ones, and those whose name suggests a secret.
    pub(super) fn hide_secrets(
        &self,
        (instance, symbol): &(InstanceId, ModuleSymbol),
        mut value: Value,
    ) -> Value {
        if let (Some(inputs), ModuleSymbol::Variable(name)) = (&self.marked_inputs, symbol)
            && *instance == InstanceId::ROOT
            && let Some(input) = inputs.entry_value(name)
        {
            value = value.copy_sensitive_marks(&input.clone().with_marks(inputs.marks));
        }
        let module = &self.tree.nodes()[self.module_node(*instance)].module;
        let (name, block) = match symbol {
            ModuleSymbol::Variable(name) => (name, module.variables.get(name)),
            ModuleSymbol::Output(name) => (name, module.outputs.get(name)),
            ModuleSymbol::Local(name) => (name, None),
        };
        let marks = block.map_or_default(MergedBlock::secret_mark);
        let sources = self.secret_sources(self.module_node(*instance));
        sources.hide_in_symbol(symbol, value.mark_secrets_by_name(name).with_marks(marks))
    }

    fn secret_sources(&self, node: NodeId) -> Rc<SecretSources> {
        self.compute_once(&self.secret_sources, node, || {
            Rc::new(SecretSources::new(self.tree, node, &|child| {
                self.secret_sources(child)
            }))
        })
    }

    /// Marks the parts of a Terragrunt unit's `inputs` that its module passes on to a sensitive
    /// variable or output.
    pub(crate) fn hide_passed_inputs(&self, inputs: &Value) -> Value {
        let sources = self.secret_sources(NodeId::ROOT);
        let entries = inputs.entries().iter().map(|input| {
            let variable = ModuleSymbol::Variable((*input.key).into());
            ValueEntry::new(
                &input.key,
                sources.hide_in_symbol(&variable, input.value.clone()),
            )
        });
        Value::object(entries.collect())
    }
}
