//! Follows other states' outputs through a stack's data sources, locals, variables and module
//! calls, in order to find out which outputs the stack depends on.
//!
//! ```hcl
//! module "web" {
//!   source  = "./web"
//!   network = data.terraform_remote_state.network.outputs
//! }
//!
//! # In the module:
//! resource "aws_subnet" "a" { vpc_id = var.network.vpc_id }
//! ```
//!
//! The module doesn't mention a remote state, yet it fails without the output `vpc_id`. We know
//! this from the *trace* of `var.network`, which says that its value is that state's `outputs`
//! object. The sibling modules `blocks` and `expressions` contain the code that walks the
//! configuration.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_identity::{InstanceKey, Mode};
use gantrycd_inputs::config::{Argument, BlockRef, ConfigFile, MergedBlock, Module};
use gantrycd_inputs::project::{ModuleTree, NodeId};
use gantrycd_language::eval::{Location, Type, Value, ValueEntry};
use gantrycd_language::syntax::{Expression, ExpressionKind};
use index_vec::IndexVec;
use rustc_hash::FxHashMap;

use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, InstanceId, OutputSource, Repetition,
};
use crate::model::{OutputRead, PossibleRead, StackContext, Uncertainty};

use super::OutputSimulation;
use super::failures::Failures;
use super::trace::{OutputTrace, RemoteOutputs};

/// The name bound to the current element of a splat. It can't clash with a user's variable.
pub(super) const SPLAT_ELEMENT: &str = "*";

/// Finds a stack's references to other states' outputs.
pub(super) struct OutputTracer<'a> {
    pub stack: &'a StackContext,
    pub tree: &'a ModuleTree,
    pub evaluation: &'a Evaluation<'a>,
    /// Whether each module node, or any of its descendants, contains an [`OutputSource`].
    pub contains_source: IndexVec<NodeId, bool>,
    /// Cached traces, keyed by module instance and a reference such as `local.network`.
    symbols: RefCell<FxHashMap<(InstanceId, String), OutputTrace>>,
    pub reads: RefCell<Vec<OutputRead>>,
    pub possible_reads: RefCell<BTreeSet<(PossibleRead, Location)>>,
    /// The number of loop elements traced so far in the current top-level block.
    pub iterations: Cell<usize>,
    /// Incremented whenever an expression selects from a traced value or uses it as a whole.
    pub selections: Cell<usize>,
    /// Whether to follow data sources whose state address is only partly known.
    pub guesses_states: bool,
    /// If set, the tracer visits every block and collects `failures` instead of reads.
    pub simulation: Option<&'a OutputSimulation>,
    pub failures: RefCell<Failures>,
}

/// How a read is treated at some point in the configuration. Variants are ordered from weakest to
/// strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ReadMode {
    /// A quick pass that only determines whether the expression is worth tracing. All values are
    /// treated as unknown.
    Trial,
    /// Only the expression's trace is needed, so reads aren't recorded.
    Unrecorded,
    /// Terraform skips the expression, or tolerates its failure.
    Optional,
    /// An error in the expression fails the plan, though that isn't certain if the scope has an
    /// `uncertainty`.
    Required,
}

/// The context in which an expression is traced: its position in the stack, the variables in scope,
/// and whether Terraform evaluates it.
#[derive(Clone)]
pub(super) struct TraceScope<'a> {
    pub instance: InstanceId,
    pub repetition: Repetition,
    pub file: &'a ConfigFile,
    /// The enclosing top-level block. `nested_keyword` names the innermost nested block, and
    /// `argument` is the span of the enclosing argument's value.
    pub block: Option<&'a BlockRef>,
    pub nested_keyword: Option<&'a str>,
    pub argument: Option<Span>,
    pub mode: ReadMode,
    /// The outermost reason why we can't tell whether Terraform evaluates the expression.
    pub uncertainty: Option<Uncertainty>,
    /// The variables of the enclosing loops, innermost last.
    pub values: Vec<ValueEntry>,
    /// The traces of the loop variables and of `each`.
    pub traces: Vec<(&'a str, OutputTrace)>,
}

impl<'a> TraceScope<'a> {
    pub(crate) fn new(instance: InstanceId, file: &'a ConfigFile, mode: ReadMode) -> Self {
        Self {
            instance,
            repetition: Repetition::Single,
            file,
            mode,
            block: None,
            nested_keyword: None,
            argument: None,
            uncertainty: None,
            values: Vec::new(),
            traces: Vec::new(),
        }
    }

    pub(crate) fn at_most(&self, mode: ReadMode) -> Self {
        Self {
            mode: self.mode.min(mode),
            ..self.clone()
        }
    }

    /// Returns a scope whose reads are optional, unless `is_certain` says that Terraform definitely
    /// evaluates them.
    pub(crate) fn branch(&self, is_certain: bool) -> Self {
        self.at_most(if is_certain {
            ReadMode::Required
        } else {
            ReadMode::Optional
        })
    }

    /// Returns the scope for code that Terraform evaluates conditionally. If `is_evaluated` is
    /// unknown, the scope is marked as uncertain.
    pub(crate) fn branch_on(&self, is_evaluated: Option<bool>) -> Self {
        match is_evaluated {
            Some(is_evaluated) => self.branch(is_evaluated),
            None => self
                .clone()
                .with_uncertainty(Some(Uncertainty::UnknownCondition)),
        }
    }

    pub(crate) fn with_uncertainty(mut self, uncertainty: Option<Uncertainty>) -> Self {
        self.uncertainty = self.uncertainty.or(uncertainty);
        self
    }

    pub(crate) fn bind(&mut self, name: &'a str, value: Value, trace: OutputTrace) {
        self.values.push(ValueEntry::new(name, value));
        self.traces.push((name, trace));
    }

    pub(crate) fn find_variable(&self, name: &str) -> Option<OutputTrace> {
        let (_, trace) = self.traces.iter().rfind(|(bound, _)| *bound == name)?;
        Some(trace.clone())
    }

    pub(crate) fn is_in_splat(&self) -> bool {
        self.find_variable(SPLAT_ELEMENT).is_some()
    }

    /// Returns the scope for one instance of a block. `collection` is the trace of the block's
    /// `for_each`.
    pub(crate) fn repeat(&self, repetition: Repetition, collection: &OutputTrace) -> Self {
        let mut scope = self.clone();
        let element = collection.get(key_text(&repetition).as_deref());
        scope
            .traces
            .push(("each", OutputTrace::object([("value", element)])));
        Self {
            repetition,
            ..scope
        }
    }
}

impl<'a> OutputTracer<'a> {
    pub(crate) fn new(
        stack: &'a StackContext,
        tree: &'a ModuleTree,
        evaluation: &'a Evaluation<'a>,
    ) -> Self {
        Self {
            stack,
            tree,
            evaluation,
            contains_source: find_nodes_with_sources(tree),
            symbols: RefCell::default(),
            reads: RefCell::default(),
            possible_reads: RefCell::default(),
            iterations: Cell::new(0),
            selections: Cell::new(0),
            // Without resources in its own state, nothing shows that the stack has ever read
            // another state.
            guesses_states: stack
                .real_state()
                .is_some_and(|state| !state.rows.is_empty()),
            simulation: None,
            failures: RefCell::default(),
        }
    }

    pub(crate) fn module(&self, instance: InstanceId) -> &'a Module {
        &self.tree.nodes()[self.evaluation.module_node(instance)].module
    }

    /// Returns the module that a `module` block calls, or `None` if it wasn't read or is outdated.
    pub(crate) fn called_module(&self, call: &str, scope: &TraceScope) -> Option<&'a Module> {
        let node = &self.tree.nodes()[self
            .tree
            .child(self.evaluation.module_node(scope.instance), call)?];
        if node.is_outdated {
            None
        } else {
            Some(&node.module)
        }
    }

    /// Whether `condition` may guard against a missing output, for example with `can` or `try`.
    /// This is false during a simulation, which knows which outputs exist, so that an unknown
    /// condition must have another cause.
    pub(crate) fn may_guard(&self, condition: &Expression) -> bool {
        self.simulation.is_none() && condition.may_test_presence()
    }

    pub(crate) fn evaluate(&self, expression: &Expression, scope: &TraceScope) -> Value {
        if scope.mode == ReadMode::Trial {
            return Value::unknown();
        }
        let position = (scope.instance, &scope.repetition);
        self.evaluation
            .evaluate_in_loop(position, scope.file, &scope.values, expression)
    }

    /// Returns the trace of a reference such as `["local", "network"]`.
    pub(crate) fn trace_symbol(&self, instance: InstanceId, names: &[&str]) -> OutputTrace {
        let key = (instance, names.join("."));
        if let Some(known) = self.symbols.borrow().get(&key) {
            return known.clone();
        }
        // Insert an empty trace first, so that reference cycles terminate.
        self.symbols
            .borrow_mut()
            .insert(key.clone(), OutputTrace::Empty);
        let trace = match *names {
            ["local", name] => {
                Some(self.trace_argument(instance, self.module(instance).local(name)))
            }
            ["var", name] => self.trace_variable(instance, name),
            ["module", name] => self.trace_module(instance, name),
            ["data", data_type, name] => self.trace_data_source(instance, data_type, name),
            _ => None,
        };
        let trace = trace.unwrap_or_default();
        self.symbols.borrow_mut().insert(key, trace.clone());
        trace
    }

    /// Returns the trace of an argument without recording its reads. `each` and `count` aren't
    /// bound.
    pub(crate) fn trace_argument(
        &self,
        instance: InstanceId,
        argument: Option<Argument>,
    ) -> OutputTrace {
        argument.map_or(OutputTrace::Empty, |Argument { file, value }| {
            self.trace(
                &value,
                &TraceScope::new(instance, file, ReadMode::Unrecorded),
            )
        })
    }

    fn trace_variable(&self, instance: InstanceId, name: &str) -> Option<OutputTrace> {
        if instance == InstanceId::ROOT && self.simulation.is_some() {
            let parts = self.parts_in_input(name);
            return (!parts.is_empty()).then(|| OutputTrace::Derived(parts.into()));
        }
        let call = self.evaluation.calling_block(instance)?;
        let variable = self.module(instance).variables.get(name)?;
        let input = call.block.attribute(name)?;
        let each = self.trace_argument(call.module_instance, call.block.attribute("for_each"));
        let scope = TraceScope::new(call.module_instance, input.file, ReadMode::Unrecorded);
        let trace = self.trace(&input.value, &scope.repeat(call.repetition, &each));
        if !trace.is_empty() && may_add_attributes(variable) {
            return Some(OutputTrace::uncertain([trace]));
        }
        Some(trace)
    }

    fn trace_module(&self, instance: InstanceId, name: &str) -> Option<OutputTrace> {
        let node = self.tree.child(self.evaluation.module_node(instance), name);
        let node = node.filter(|node| self.contains_source[*node] || self.simulation.is_some())?;
        let call = self.module(instance).calls.get(name)?;
        Some(self.trace_instances(instance, call, |repetition| {
            let called = self
                .evaluation
                .intern_instance(instance, node, |_| repetition);
            OutputTrace::object(self.module(called).outputs.iter().map(|(name, output)| {
                (name, self.trace_argument(called, output.attribute("value")))
            }))
        }))
    }

    fn trace_data_source(
        &self,
        instance: InstanceId,
        data_type: &str,
        name: &str,
    ) -> Option<OutputTrace> {
        let block = self
            .module(instance)
            .resource(Mode::Data, data_type, name)?;
        let source = OutputSource::from_block(block)?;
        Some(self.trace_instances(instance, block, |repetition| {
            let data = BlockInstance {
                block,
                module_instance: instance,
                repetition,
            };
            let address = || format!("data.{data_type}.{name}");
            let Some(outputs) = self.find_outputs(source, &data, address) else {
                return OutputTrace::Empty;
            };
            let outputs = OutputTrace::Outputs(outputs.into());
            OutputTrace::object(
                source
                    .attributes()
                    .iter()
                    .map(|name| (*name, outputs.clone())),
            )
        }))
    }

    /// Returns the outputs that one data source instance reads, or `None` if its state can't be
    /// located.
    fn find_outputs(
        &self,
        source: OutputSource,
        data: &BlockInstance,
        address: impl Fn() -> String,
    ) -> Option<RemoteOutputs> {
        let stack = self.stack;
        let evaluation = self.evaluation;
        let block = data.block;
        let (state, is_glob, uncertainty) = if !block.is_complete() {
            let uncertainty = Uncertainty::for_syntax_error(stack, &block.base().file.path);
            (
                source.guess_state(stack, evaluation, data)?,
                false,
                Some(uncertainty),
            )
        } else if let Some(state) = source.find_state(stack, evaluation, data) {
            let is_unknown = self.has_instances(data.module_instance, block).is_none();
            let uncertainty = is_unknown.then(|| Uncertainty::UnknownInstances(address().into()));
            (state, false, uncertainty)
        } else if self.guesses_states {
            let uncertainty = Uncertainty::UnknownState(address().into());
            (
                source.find_state_glob(stack, evaluation, data)?,
                true,
                Some(uncertainty),
            )
        } else {
            return None;
        };
        let defaults = block.attribute("defaults");
        let defaults = defaults.map(|_| evaluation.argument(data, "defaults"));
        Some(RemoteOutputs {
            state: Arc::new(state),
            is_glob,
            defaults: defaults.unwrap_or_else(|| Value::null(Type::Unknown)),
            uncertainty,
        })
    }

    /// Combines the traces of a block's instances into the trace of a reference to the whole block.
    fn trace_instances(
        &self,
        instance: InstanceId,
        block: &MergedBlock,
        trace: impl Fn(Repetition) -> OutputTrace,
    ) -> OutputTrace {
        let has_keys = || {
            ["count", "for_each"]
                .iter()
                .any(|name| block.attribute(name).is_some())
        };
        match &self.repetitions(instance, block)[..] {
            [Repetition::Single] => trace(Repetition::Single),
            [Repetition::Unknown] if has_keys() => {
                OutputTrace::repeated(trace(Repetition::Unknown))
            }
            [Repetition::Unknown] => OutputTrace::uncertain([trace(Repetition::Unknown)]),
            keyed => {
                OutputTrace::object(keyed.iter().filter_map(|repetition| {
                    Some((key_text(repetition)?, trace(repetition.clone())))
                }))
            }
        }
    }

    /// Whether a block has any instances, or `None` if that is unknown.
    pub(crate) fn has_instances(&self, instance: InstanceId, block: &MergedBlock) -> Option<bool> {
        match self.evaluation.block_instances(instance, block) {
            BlockInstances::Known(known) => Some(!known.all.is_empty()),
            BlockInstances::Unknown => None,
        }
    }

    /// Returns a block's instances. If none are known, this returns a single unknown instance so
    /// that editors can still follow the block's references.
    pub(crate) fn repetitions(&self, instance: InstanceId, block: &MergedBlock) -> Vec<Repetition> {
        match self.evaluation.block_instances(instance, block) {
            BlockInstances::Known(known) if !known.all.is_empty() => known.all.clone(),
            _ => vec![Repetition::Unknown],
        }
    }
}

pub(super) fn sources(module: &Module) -> impl Iterator<Item = OutputSource> {
    module
        .data_sources()
        .filter_map(|(_, block)| OutputSource::from_block(block))
}

fn find_nodes_with_sources(tree: &ModuleTree) -> IndexVec<NodeId, bool> {
    let mut found = index_vec::index_vec![false; tree.nodes().len()];
    // Child modules come after their caller, so iterating in reverse visits them first.
    for (at, node) in tree.nodes().iter_enumerated().rev() {
        found[at] =
            node.children().any(|child| found[child]) || sources(&node.module).next().is_some();
    }
    found
}

/// Whether a variable's type may fill in attributes that are missing from its input, through
/// `optional`.
fn may_add_attributes(variable: &MergedBlock) -> bool {
    !variable.is_complete()
        || variable
            .attribute("type")
            .is_some_and(|constraint| has_optional(&constraint.value))
}

fn has_optional(constraint: &Expression) -> bool {
    match &constraint.kind {
        ExpressionKind::Call(call) if *call.name.text == *"optional" => true,
        // In JSON, the type constraint is written as a string.
        ExpressionKind::Template(_) => constraint
            .literal()
            .is_none_or(|(text, _)| text.contains("optional")),
        _ => constraint.children().into_iter().any(has_optional),
    }
}

fn key_text(repetition: &Repetition) -> Option<String> {
    Some(match repetition.key()? {
        InstanceKey::Index(index) => index.to_string(),
        InstanceKey::Name(name) => name.to_string(),
    })
}
