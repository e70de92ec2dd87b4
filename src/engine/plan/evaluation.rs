//! Evaluates a stack's configuration without running Terraform: the value of each expression, and
//! the instances of each block. Predictions of the next apply are built on these results.
//!
//! ```hcl
//! variable "env" { default = "test" }
//!
//! resource "aws_sqs_queue" "jobs" {
//!   for_each = toset(["mail", "print"])
//!   name     = "${var.env}-${each.key}"
//! }
//! ```
//!
//! The block certainly has two instances, but they are only named `test-mail` and `test-print` if
//! the pipeline doesn't pass a different `env`.
//!
//! An [`Evaluation`] computes the variables, locals, module inputs and outputs of one stack on
//! demand, and caches them. A value that depends on itself is unknown. [`Evaluations`] decides
//! whether a variable's default can be trusted.

mod addresses;
mod blocks;
mod compared_arguments;
mod computed;
mod config_reader;
pub(crate) mod contents;
mod declarations;
mod defaults;
mod definitions;
mod endpoint_objects;
mod endpoints;
mod equal_expressions;
mod guesses;
mod holes;
mod ignored_removals;
mod inspection;
mod instance_lists;
mod instances;
mod lookups;
mod manifests;
mod map_keys;
mod moved_blocks;
mod named_paths;
mod nested_blocks;
mod object_references;
mod output_sources;
mod own_names;
mod parameters;
mod placement;
mod places;
mod planned_object;
mod read_files;
mod recorded_ids;
mod recorded_locations;
mod recorded_references;
mod references;
mod remote_outputs;
pub(crate) mod scope;
mod scopes;
mod secret_sources;
mod servers;
mod stack_limits;
mod stack_values;
mod stored_paths;
mod tag_mention;
mod tag_support;
mod triggers;
mod unknown_references;
mod unread_modules;
mod value_flow;
mod value_sources;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::hash::Hash;
use std::rc::Rc;

use compact_str::CompactString;
use gantrycd_base::text::Span;
use gantrycd_identity::ModulePath;
use gantrycd_identity::mention::Guess;
use gantrycd_inputs::config::{Argument, ConfigFile, MergedBlock};
use gantrycd_inputs::project::{InputVariables, ModuleTree, NodeId};
use gantrycd_language::eval::{Marks, Value, ValueEntry, evaluate};
use gantrycd_language::syntax::{BlockId, Expression};
use index_vec::IndexVec;
use rustc_hash::FxHashMap;

use super::model::{DataFiles, StackContext, UnknownReference};

use blocks::ProviderBlocks;
use instances::{ModuleInstance, RepetitionKey};
use manifests::Manifests;
use placement::PlacementCache;
use recorded_ids::RecordedIds;
use secret_sources::SecretSources;
use stack_limits::StackLimits;

pub(super) use addresses::AddressTime;
pub(super) use blocks::{BlockInstance, ResolvedProviderBlock};
pub(super) use compared_arguments::ArgumentReading;
pub(super) use config_reader::StackConfigReader;
pub(super) use defaults::{Evaluated, Evaluations};
pub(crate) use definitions::{ModuleSymbol, named_symbol};
pub(super) use guesses::Guesses;
pub(super) use holes::split_reference;
pub(super) use ignored_removals::is_ignored_removal;
pub use inspection::{InspectedExpression, InspectedValue};
pub(super) use instance_lists::Instance;
pub use instances::{BlockInstances, InstanceId, Repetition};
pub(super) use instances::{InstancePaths, is_repeated};
pub(super) use moved_blocks::Moves;
pub use named_paths::find_named_paths;
pub(super) use object_references::LastingObjects;
pub use output_sources::OutputSource;
pub(super) use placement::PlacedProvider;
pub(super) use planned_object::PlannedObject;
pub(super) use read_files::find_read_files;
pub use recorded_locations::find_recorded_reads;
pub(super) use recorded_references::RecordedReferences;
pub(super) use scope::EvaluationScope;
pub(super) use servers::find_servers;
pub use stack_values::{argument_or_blocks_value, argument_values, instance_count};
pub(super) use tag_mention::find_tag_mention;
pub use tag_support::{
    Evidence, TagsRejection, find_support, find_tags_rejection, gets_identity,
    known_resource_types, may_reject_tags, missing_support, takes_tags,
};
pub(super) use tag_support::{data_source_records_tags, has_id_attribute};
pub(super) use unread_modules::{ModuleCall, find_unread_call};
pub(super) use value_flow::Flow;
pub(super) use value_sources::{SourceAttribute, SourceValue, ValueSources};

/// Identifies a block in a module instance by the instance, the file's memory address and the
/// block's ID.
type BlockKey = (InstanceId, usize, BlockId);

fn block_key(instance: InstanceId, block: &MergedBlock) -> BlockKey {
    let declared = block.base();
    let file = std::ptr::from_ref(&*declared.file) as usize;
    (instance, file, declared.id())
}

/// Evaluates the expressions of one stack with one set of inputs, caching the results.
///
/// Methods such as `with_objects` and `for_inspection` derive a fresh evaluation in a different
/// mode, which resolves or hides particular kinds of values.
pub struct Evaluation<'a> {
    pub(super) tree: &'a ModuleTree,
    /// The values of the root module's variables.
    pub(super) inputs: &'a InputVariables,
    /// Provides the Terraform workspace, the state, and whether Terraform or OpenTofu is used.
    pub(super) stack: &'a StackContext,
    placements: PlacementCache,
    /// Cached provider lookups. They don't depend on any values, so derived evaluations share them.
    provider_blocks: Rc<ProviderBlocks>,
    /// `Some` if references to objects, such as a resource's ID, are resolved instead of left
    /// unknown.
    lasting_objects: Option<LastingObjects<'a>>,
    /// Whether an expression has tried to use `lasting_objects`, in which case resolving object
    /// references could change the results.
    needs_objects: Cell<bool>,
    /// `Some` while comparing the arguments that force replacement, which needs references to be
    /// resolved against the state.
    recorded_references: Option<Rc<RecordedReferences<'a>>>,
    /// If set, the network addresses of clusters and servers evaluate to [opaque](Value::is_opaque)
    /// strings instead of being unknown.
    followed_addresses: Option<AddressTime>,
    /// Whether a data source lookup evaluates to a hole even if the stack has state, so that
    /// identical lookups in two stacks produce equal strings.
    shows_questions: bool,
    /// Whether to treat other stacks' outputs and parameters as unknown.
    hides_outputs: bool,
    /// Whether to treat all attributes of the stack's managed resources as unknown.
    hides_resources: bool,
    /// Whether holes that aren't inputs are identified by their code, instead of being anonymous.
    compares_holes: bool,
    /// What to assume about the inputs that are unknown.
    guess: Option<Guess>,
    /// How many times an expression has read `each` or `count`. Derived evaluations share the
    /// counter.
    key_reads: Rc<Cell<usize>>,
    source_values: value_sources::SourceValues,
    instances: RefCell<IndexVec<InstanceId, ModuleInstance>>,
    /// The interned module instances, keyed by parent instance, module node and instance key.
    instance_ids: RefCell<FxHashMap<(InstanceId, NodeId, RepetitionKey), InstanceId>>,
    /// The most recently resolved module path. The next lookup is usually for the same one.
    last_instance: RefCell<Option<(ModulePath, InstanceId)>>,
    /// The instances of each module node, or `None` if they are unknown.
    instance_paths: RefCell<FxHashMap<NodeId, Option<InstancePaths>>>,
    /// The instance list shared by all blocks that use neither `count` nor `for_each`.
    single_instance: BlockInstances,
    block_instances: RefCell<FxHashMap<BlockKey, BlockInstances>>,
    /// The number of instances that count toward
    /// [`Limit::Instances`](gantrycd_base::limits::Limit::Instances).
    instance_count: Cell<usize>,
    /// The cached values of resources and module calls that use `count` or `for_each`.
    repeated_values: RefCell<FxHashMap<BlockKey, Value>>,
    /// The cached attributes of resources that use neither `count` nor `for_each`.
    attribute_values: RefCell<FxHashMap<(BlockKey, CompactString), Value>>,
    /// The cached variables, locals and outputs. An entry is `None` while it's being evaluated.
    pub(super) symbol_values: RefCell<FxHashMap<(InstanceId, ModuleSymbol), Option<Value>>>,
    /// The inputs that all instances of a module call share, keyed by parent instance, module node
    /// and variable name.
    common_inputs: RefCell<FxHashMap<(InstanceId, NodeId, CompactString), Value>>,
    data_files: RefCell<DataFiles>,
    manifests: Manifests,
    /// The unknown references encountered so far, or `None` if they aren't being collected.
    unknown_references: RefCell<Option<Vec<UnknownReference>>>,
    /// The expressions that are currently being evaluated, identified by module instance, file and
    /// span. Used to detect cycles.
    active_expressions: RefCell<Vec<(InstanceId, usize, Span)>>,
    /// How many times evaluation was truncated by a cycle or by the depth limit.
    truncation_count: Cell<usize>,
    limits: Rc<StackLimits>,
    /// Whether this is an inspection: the values will be shown to a user, as in a hover, so secrets
    /// must be marked.
    is_inspection: bool,
    /// When inspecting a Terragrunt unit, its `inputs` with each secret marked.
    marked_inputs: Option<Value>,
    /// For an inspection, whether a resource's configured argument was used as the value of its
    /// attribute.
    has_read_argument: Cell<bool>,
    /// For an inspection, the IDs taken from the stack's own state.
    recorded_ids: RecordedIds,
    /// For an inspection, the cached sources of secrets in each module node.
    secret_sources: RefCell<FxHashMap<NodeId, Rc<SecretSources>>>,
    /// `Some` when simulating the next outputs of upstream stacks. Contains the inputs that a
    /// Terragrunt unit takes from whole outputs.
    simulated_inputs: Option<Value>,
}

impl<'a> Evaluation<'a> {
    pub fn new(tree: &'a ModuleTree, inputs: &'a InputVariables, stack: &'a StackContext) -> Self {
        let root = ModuleInstance {
            module_node: NodeId::ROOT,
            parent: None,
            repetition: Repetition::Single,
        };
        Self {
            tree,
            inputs,
            stack,
            placements: PlacementCache::default(),
            provider_blocks: Rc::default(),
            lasting_objects: None,
            needs_objects: Cell::new(false),
            recorded_references: None,
            followed_addresses: None,
            shows_questions: false,
            hides_outputs: false,
            hides_resources: false,
            compares_holes: false,
            guess: None,
            key_reads: Rc::default(),
            source_values: RefCell::default(),
            single_instance: [Repetition::Single].into_iter().collect(),
            instances: RefCell::new(index_vec::index_vec![root]),
            instance_ids: RefCell::default(),
            last_instance: RefCell::default(),
            instance_paths: RefCell::default(),
            block_instances: RefCell::default(),
            instance_count: Cell::new(0),
            repeated_values: RefCell::default(),
            attribute_values: RefCell::default(),
            symbol_values: RefCell::default(),
            common_inputs: RefCell::default(),
            data_files: RefCell::default(),
            manifests: Manifests::default(),
            unknown_references: RefCell::default(),
            active_expressions: RefCell::default(),
            truncation_count: Cell::new(0),
            limits: Rc::default(),
            is_inspection: false,
            marked_inputs: None,
            has_read_argument: Cell::new(false),
            recorded_ids: RecordedIds::default(),
            secret_sources: RefCell::default(),
            simulated_inputs: None,
        }
    }

    /// Creates a fresh evaluation of the same stack with the given inputs and the default mode.
    /// Both evaluations share one budget.
    pub(super) fn with_inputs(&self, inputs: &'a InputVariables) -> Self {
        Self {
            limits: self.limits.clone(),
            key_reads: self.key_reads.clone(),
            provider_blocks: self.provider_blocks.clone(),
            manifests: self.manifests.share_texts(),
            ..Self::new(self.tree, inputs, self.stack)
        }
    }

    /// Runs `evaluate` for one instance of a block. The second result is true if it read neither
    /// `each` nor `count`, so that the first result holds for every instance.
    pub(super) fn track_instance_key_reads<T>(&self, evaluate: impl FnOnce() -> T) -> (T, bool) {
        let reads = self.key_reads.get();
        (evaluate(), self.key_reads.get() == reads)
    }

    /// Evaluates an argument of a block.
    pub fn evaluate(
        &self,
        instance: InstanceId,
        repetition: &Repetition,
        argument: Argument<'_>,
    ) -> Value {
        self.evaluate_expression(instance, repetition, argument.file, &argument.value)
    }

    /// Evaluates an expression within an argument.
    pub(super) fn evaluate_expression(
        &self,
        instance: InstanceId,
        repetition: &Repetition,
        file: &ConfigFile,
        expression: &Expression,
    ) -> Value {
        self.evaluate_in_loop((instance, repetition), file, &[], expression)
    }

    /// Evaluates an expression for one iteration of the loops that enclose it.
    pub(super) fn evaluate_in_loop(
        &self,
        (instance, repetition): (InstanceId, &Repetition),
        file: &ConfigFile,
        loop_variables: &[ValueEntry],
        expression: &Expression,
    ) -> Value {
        let scope = EvaluationScope {
            evaluation: self,
            instance,
            repetition,
            file,
            loop_variables,
        };
        self.evaluate_in(&scope, expression)
    }

    pub(super) fn evaluate_in(&self, scope: &EvaluationScope, expression: &Expression) -> Value {
        let file = std::ptr::from_ref(scope.file) as usize;
        let key = (scope.instance, file, expression.span);
        if self.active_expressions.borrow().contains(&key) {
            self.count_truncation();
            return Value::unknown();
        }
        self.active_expressions.borrow_mut().push(key);
        let value = evaluate(expression, scope, &scope.file.path);
        self.active_expressions.borrow_mut().pop();
        value
    }

    fn count_truncation(&self) {
        self.truncation_count.set(self.truncation_count.get() + 1);
    }

    /// Computes a result and caches it under `key`.
    ///
    /// A nested result isn't cached if a cycle or the depth limit truncated it, because it may be
    /// known when it's reached from somewhere else.
    fn compute_once<K: Eq + Hash, T: Clone>(
        &self,
        cache: &RefCell<FxHashMap<K, T>>,
        key: K,
        compute: impl FnOnce() -> T,
    ) -> T {
        if let Some(known) = cache.borrow().get(&key) {
            return known.clone();
        }
        let truncations = self.truncation_count.get();
        let result = compute();
        if truncations == self.truncation_count.get() || self.active_expressions.borrow().is_empty()
        {
            cache.borrow_mut().insert(key, result.clone());
        }
        result
    }

    /// Evaluates a variable, local or output. Returns `None` if the symbol is undeclared or depends
    /// on itself.
    pub(crate) fn symbol_value(&self, instance: InstanceId, symbol: ModuleSymbol) -> Option<Value> {
        let key = (instance, symbol);
        if let Some(known) = self.symbol_values.borrow().get(&key) {
            if known.is_none() {
                self.count_truncation();
            }
            return known.clone();
        }
        // Mark the symbol as in progress, so that a cycle stops here.
        self.symbol_values.borrow_mut().insert(key.clone(), None);
        let mut value = match &key.1 {
            ModuleSymbol::Variable(name) => self.evaluate_variable_within_limits(instance, name),
            ModuleSymbol::Local(_) => self
                .find_definition(instance, &key.1)
                .map(|local| self.keep(local.evaluate())),
            ModuleSymbol::Output(name) => self
                .output_value(instance, name)
                .map(|value| self.keep(value)),
        };
        if self.is_inspection {
            value = value.map(|value| self.hide_secrets(&key, value));
        }
        let mut values = self.symbol_values.borrow_mut();
        match &value {
            Some(_) => values.insert(key, value.clone()),
            None => values.remove(&key),
        };
        value
    }

    fn output_value(&self, instance: InstanceId, name: &str) -> Option<Value> {
        let module = &self.tree.nodes()[self.module_node(instance)].module;
        let output = module.outputs.get(name)?;
        let value = output.attribute("value")?;
        let value = self.evaluate(instance, &Repetition::Single, value);
        let value = match output.type_constraint() {
            Some(constraint) => constraint.apply(&value, self.budget()),
            None if output.is_complete() => value,
            // The part of the block with the syntax error may declare a type.
            None => Value::unknown(),
        };
        Some(value.with_marks(output.sensitive_mark()))
    }

    /// Evaluates a variable, subject to the stack's limits. An input that reads neither `each` nor
    /// `count` is shared by all instances of the module call.
    fn evaluate_variable_within_limits(&self, instance: InstanceId, name: &str) -> Option<Value> {
        let evaluate = || Some(self.keep(self.variable_value(instance, name)?));
        let called = self.instance_data(instance);
        if matches!(called.repetition, Repetition::Single) {
            return evaluate();
        }
        let key = (called.parent?, called.module_node, name.into());
        if let Some(known) = self.common_inputs.borrow().get(&key) {
            return Some(known.clone());
        }
        let truncations = self.truncation_count.get();
        let (value, is_common) = self.track_instance_key_reads(evaluate);
        if is_common && truncations == self.truncation_count.get() {
            self.common_inputs.borrow_mut().insert(key, value.clone()?);
        }
        value
    }

    pub(super) fn variable_value(&self, instance: InstanceId, name: &str) -> Option<Value> {
        let module_instance = self.instance_data(instance);
        let node = &self.tree.nodes()[module_instance.module_node];
        let variable = node.module.variables.get(name)?;
        let input = || match (&node.caller, module_instance.parent) {
            (Some((_, call)), Some(parent)) => match call.attribute(name) {
                Some(argument) => {
                    Some(self.evaluate(parent, &module_instance.repetition, argument))
                }
                None if call.is_complete() => None,
                None => Some(Value::unknown()),
            },
            _ => self.root_input(name),
        };
        let default = |default: Argument<'_>| self.evaluate(instance, &Repetition::Single, default);
        let value = variable.variable_value(input, default, self.budget());
        Some(if node.caller.is_none() && !value.is_known() {
            let guessed = self.guess_variable(name, variable);
            guessed.unwrap_or(value.with_marks(Marks::UNKNOWN_INPUT))
        } else {
            value
        })
    }

    /// Returns the root variables that have no known value here and that either this evaluation or
    /// `other` has read.
    fn find_unset_variables(&self, other: &Self) -> BTreeSet<Box<str>> {
        let unset = self
            .tree
            .root_module()
            .variables
            .iter()
            .filter(|(name, variable)| {
                let is_unset = match self.inputs.values.get(*name) {
                    // An unknown input to a Terragrunt unit is usually a dependency's output, not
                    // an unset variable.
                    Some(value) => !value.is_known() && self.stack.unit.is_none(),
                    None => !self.inputs.is_complete || variable.attribute("default").is_none(),
                };
                is_unset && (self.has_read_variable(name) || other.has_read_variable(name))
            });
        unset.map(|(name, _)| name.into()).collect()
    }

    /// Whether anything evaluated so far has read the root variable `name`.
    pub(super) fn has_read_variable(&self, name: &str) -> bool {
        let key = (InstanceId::ROOT, ModuleSymbol::Variable(name.into()));
        self.symbol_values.borrow().contains_key(&key)
    }
}
