//! What is the value of an expression, and which instances has a block?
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
//! The block certainly has two instances. Their names are `test-mail` and `test-print` only if the
//! pipeline passes no other `env`.
//!
//! An [`Evaluation`] has the variables, locals, module inputs and outputs of one stack. Each value
//! is evaluated once, when it is needed. A value that depends on itself is unknown. [`Evaluations`]
//! decides whether the default of a variable counts.

mod addresses;
mod blocks;
mod compared_arguments;
mod computed;
mod config_reader;
mod declarations;
mod defaults;
mod definitions;
mod endpoint_objects;
mod endpoints;
mod equal_expressions;
mod guesses;
mod ignored_removals;
mod inspection;
mod instance_lists;
mod instances;
mod lookups;
mod manifests;
mod map_keys;
mod moved_blocks;
mod nested_blocks;
mod object_references;
mod output_sources;
mod own_names;
mod parameters;
mod patterns;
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
pub(super) use blocks::{BlockInstance, ServingBlock};
pub(super) use compared_arguments::ArgumentReading;
pub(super) use config_reader::StackConfigReader;
pub(super) use defaults::{Evaluated, Evaluations};
pub(crate) use definitions::{ModuleSymbol, named_symbol};
pub(super) use guesses::{ANY_ACCOUNT, Guesses};
pub(super) use ignored_removals::is_ignored_removal;
pub use inspection::{InspectedExpression, InspectedValue};
pub(super) use instance_lists::Instance;
pub use instances::{BlockInstances, InstanceId, Repetition};
pub(super) use instances::{InstancePaths, is_repeated};
pub(super) use moved_blocks::Moves;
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
pub(super) use tag_support::shows_tags;
pub use tag_support::{
    Evidence, find_support, gets_identity, known_resource_types, missing_support, takes_tags,
};
pub(super) use unread_modules::{ModuleCall, find_unread_call};
pub(super) use value_flow::Flow;
pub(super) use value_sources::{SourceAttribute, SourceValue, ValueSources};

/// A block in a module instance: the instance, the address of the file, and the block.
type BlockKey = (InstanceId, usize, BlockId);

fn block_key(instance: InstanceId, block: &MergedBlock) -> BlockKey {
    let declared = block.base();
    let file = std::ptr::from_ref(&*declared.file) as usize;
    (instance, file, declared.id())
}

/// The evaluator of one stack.
pub struct Evaluation<'a> {
    pub(super) tree: &'a ModuleTree,
    /// The values of the root module's variables.
    pub(super) inputs: &'a InputVariables,
    /// Has the Terraform workspace, the tool and the state.
    pub(super) stack: &'a StackContext,
    placements: PlacementCache,
    /// Shared by the evaluations of a stack, because no value decides them.
    provider_blocks: Rc<ProviderBlocks>,
    /// `None` unless references to objects are resolved.
    lasting_objects: Option<LastingObjects<'a>>,
    /// Whether an expression has asked for such a reference.
    needs_objects: Cell<bool>,
    /// `None` unless the arguments that replace objects are compared.
    recorded_references: Option<Rc<RecordedReferences<'a>>>,
    /// If set, the addresses of clusters and servers are [opaque](Value::opaque), and not unknown.
    followed_addresses: Option<AddressTime>,
    /// Whether a stand-in takes the place of a result, although the stack has a state.
    shows_questions: bool,
    /// Whether the outputs and parameters of other stacks are unknown.
    hides_outputs: bool,
    /// Whether all attributes of its own resources are unknown.
    hides_resources: bool,
    /// If set, some unknown inputs get a stand-in.
    guess: Option<Guess>,
    /// How often an expression has read `each` or `count`. Shared by the evaluations of a stack.
    key_reads: Rc<Cell<usize>>,
    symbol_patterns: patterns::SymbolPatterns,
    source_values: value_sources::SourceValues,
    instances: RefCell<IndexVec<InstanceId, ModuleInstance>>,
    /// By parent instance, node and key.
    instance_ids: RefCell<FxHashMap<(InstanceId, NodeId, RepetitionKey), InstanceId>>,
    /// The last path that was looked up. The next lookup is usually for the same one.
    last_instance: RefCell<Option<(ModulePath, InstanceId)>>,
    /// By module node. `None` if its instances are unknown.
    instance_paths: RefCell<FxHashMap<NodeId, Option<InstancePaths>>>,
    /// Shared by all blocks with neither `count` nor `for_each`.
    single_instance: BlockInstances,
    block_instances: RefCell<FxHashMap<BlockKey, BlockInstances>>,
    /// The instances that count for [`Limit::Instances`](gantrycd_base::limits::Limit::Instances).
    instance_count: Cell<usize>,
    /// The values of resources and module calls with `count` or `for_each`.
    repeated_values: RefCell<FxHashMap<BlockKey, Value>>,
    /// The attributes of the other resources.
    attribute_values: RefCell<FxHashMap<(BlockKey, CompactString), Value>>,
    /// `None` while the symbol is evaluated.
    pub(super) symbol_values: RefCell<FxHashMap<(InstanceId, ModuleSymbol), Option<Value>>>,
    /// By parent instance, module node and variable.
    common_inputs: RefCell<FxHashMap<(InstanceId, NodeId, CompactString), Value>>,
    data_files: RefCell<DataFiles>,
    manifests: Manifests,
    /// The unknown references so far. `None` if they are not collected.
    unknown_references: RefCell<Option<Vec<UnknownReference>>>,
    /// The expressions whose evaluation has not ended, by module instance and file.
    active_expressions: RefCell<Vec<(InstanceId, usize, Span)>>,
    /// The number of evaluations that stopped at a cycle or because they were too deep.
    truncation_count: Cell<usize>,
    limits: Rc<StackLimits>,
    /// Whether a user will read the values.
    is_inspection: bool,
    /// For the inspection of a unit: its `inputs`, with a mark on each secret.
    marked_inputs: Option<Value>,
    /// For an inspection: whether an argument of a resource stood in for its attribute.
    has_read_argument: Cell<bool>,
    /// For an inspection: the ids from the stack's own state.
    recorded_ids: RecordedIds,
    /// For an inspection, by module node.
    secret_sources: RefCell<FxHashMap<NodeId, Rc<SecretSources>>>,
    /// `Some` in a rehearsal: the inputs that a unit takes from whole outputs.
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
            guess: None,
            key_reads: Rc::default(),
            symbol_patterns: RefCell::default(),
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

    /// An evaluation of the same stack with other inputs. Both share one budget.
    pub(super) fn with_inputs(&self, inputs: &'a InputVariables) -> Self {
        Self {
            limits: self.limits.clone(),
            key_reads: self.key_reads.clone(),
            provider_blocks: self.provider_blocks.clone(),
            manifests: self.manifests.share_texts(),
            ..Self::new(self.tree, inputs, self.stack)
        }
    }

    /// Runs some evaluations for one instance of a block. Also returns whether all its instances
    /// certainly give this result.
    pub(super) fn for_any_key<T>(&self, evaluate: impl FnOnce() -> T) -> (T, bool) {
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

    /// Evaluates an expression inside of an argument.
    pub(super) fn evaluate_expression(
        &self,
        instance: InstanceId,
        repetition: &Repetition,
        file: &ConfigFile,
        expression: &Expression,
    ) -> Value {
        self.evaluate_in_loop((instance, repetition), file, &[], expression)
    }

    /// Evaluates an expression for one element of the loops around it.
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

    /// Computes a result once. A result is not stored if a cycle or the depth of the enclosing
    /// expressions stopped its evaluation. It may be known elsewhere.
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

    /// The value of a symbol. `None` if it is undeclared or depends on itself.
    pub(crate) fn symbol_value(&self, instance: InstanceId, symbol: ModuleSymbol) -> Option<Value> {
        let key = (instance, symbol);
        if let Some(known) = self.symbol_values.borrow().get(&key) {
            if known.is_none() {
                self.count_truncation();
            }
            return known.clone();
        }
        // Marks the symbol while it is evaluated, so that a cycle ends here.
        self.symbol_values.borrow_mut().insert(key.clone(), None);
        let mut value = match &key.1 {
            ModuleSymbol::Variable(name) => self.keep_variable(instance, name),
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
            // The text with the syntax error may have a type.
            None => Value::unknown(),
        };
        Some(value.with_marks(output.sensitive_mark()))
    }

    /// Evaluates a variable within the limits of the stack. The instances of a module call share
    /// each input that reads neither `each` nor `count`.
    fn keep_variable(&self, instance: InstanceId, name: &str) -> Option<Value> {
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
        let (value, is_common) = self.for_any_key(evaluate);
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

    /// The root variables that this or the `other` evaluation has read, and whose value is unknown
    /// here.
    fn find_unset_variables(&self, other: &Self) -> BTreeSet<Box<str>> {
        let unset = self
            .tree
            .root_module()
            .variables
            .iter()
            .filter(|(name, variable)| {
                let is_unset = match self.inputs.values.get(*name) {
                    // An unknown input of a unit is usually an output of a dependency.
                    Some(value) => !value.is_known() && self.stack.unit.is_none(),
                    None => !self.inputs.is_complete || variable.attribute("default").is_none(),
                };
                is_unset && (self.has_read_variable(name) || other.has_read_variable(name))
            });
        unset.map(|(name, _)| name.into()).collect()
    }

    /// Whether a result so far has needed this root variable.
    pub(super) fn has_read_variable(&self, name: &str) -> bool {
        let key = (InstanceId::ROOT, ModuleSymbol::Variable(name.into()));
        self.symbol_values.borrow().contains_key(&key)
    }
}
