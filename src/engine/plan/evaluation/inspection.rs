//! Evaluates one expression that a user asks about, and explains its value.
//!
//! A hover over `"${var.env}-${each.key}"` is such an inspection. It gets a value for each
//! instance, the text that sets `env`, and a mark on each part that may be a secret.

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

/// An expression with the blocks that repeat it.
pub struct InspectedExpression<'a> {
    pub file: &'a ConfigFile,
    pub expression: &'a Expression,
    /// The top-level block, if the expression needs its `each` or `count`.
    pub repeated_block: Option<&'a NestedBlock>,
    /// The `dynamic` blocks whose iterators it needs, the outermost first.
    pub dynamic_blocks: Vec<&'a NestedBlock>,
}

/// The value of an expression in one instance.
pub struct InspectedValue {
    pub module: ModulePath,
    pub key: Option<InstanceKey>,
    pub value: Value,
    /// The variables that the evaluation has read, those of the root module first.
    pub inputs: Vec<ReadInput>,
    pub unknown_references: Vec<UnknownReference>,
    /// Whether it uses the argument of a resource. The provider may store another spelling.
    pub is_configured: bool,
    /// Whether it has an id from the stack's own state. The next apply may replace that object.
    pub is_recorded: bool,
}

/// A variable, and the text that sets it.
#[derive(Clone)]
pub struct ReadInput {
    pub name: CompactString,
    pub(crate) value: Value,
    pub location: Location,
    pub is_default: bool,
    /// Whether the user may pass another value, which no known file has.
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
    /// An evaluation with the same inputs, whose values a hover may show unless they are sensitive.
    pub(crate) fn for_inspection(&self) -> Self {
        Self {
            is_inspection: true,
            ..self.with_inputs(self.inputs)
        }
    }

    /// The values in the first `limit` instances. Unknown instances count as one.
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

    /// Evaluates the expression in one instance of its block. There is one value for each block
    /// that the `dynamic` blocks create.
    fn inspect_instance(
        &self,
        (instance, module): &(InstanceId, ModulePath),
        repetition: &Repetition,
        inspected: &InspectedExpression,
        limit: usize,
    ) -> Vec<InspectedValue> {
        // Afterwards, the cache lists the variables that this instance has read.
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

    /// Adds the sources of the value that was just evaluated.
    fn explain_value(&self, value: Value) -> InspectedValue {
        // A reference to a repeated resource reads all its arguments, also if it selects only an
        // id.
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

    /// Finds the text that sets a variable. Returns `None` if no known text sets it, or if its call
    /// only passes on another variable.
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

    /// Marks the secrets in the value of a variable, a local or an output. These include values
    /// that Terraform does not mark: ephemeral ones, and those with a secret's name.
    pub(super) fn hide_secrets(
        &self,
        (instance, symbol): &(InstanceId, ModuleSymbol),
        mut value: Value,
    ) -> Value {
        if let (Some(inputs), ModuleSymbol::Variable(name)) = (&self.marked_inputs, symbol)
            && *instance == InstanceId::ROOT
            && let Some(input) = inputs.entry_value(name)
        {
            value = value.hidden_like(&input.clone().with_marks(inputs.marks));
        }
        let module = &self.tree.nodes()[self.module_node(*instance)].module;
        let (name, block) = match symbol {
            ModuleSymbol::Variable(name) => (name, module.variables.get(name)),
            ModuleSymbol::Output(name) => (name, module.outputs.get(name)),
            ModuleSymbol::Local(name) => (name, None),
        };
        let marks = block.map(MergedBlock::secret_mark).unwrap_or_default();
        let sources = self.secret_sources(self.module_node(*instance));
        sources.hide_in_symbol(symbol, value.hidden_by_name(name).with_marks(marks))
    }

    fn secret_sources(&self, node: NodeId) -> Rc<SecretSources> {
        self.compute_once(&self.secret_sources, node, || {
            Rc::new(SecretSources::new(self.tree, node, &|child| {
                self.secret_sources(child)
            }))
        })
    }

    /// Marks the parts of a unit's `inputs` that its module passes to a sensitive variable or
    /// output.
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
