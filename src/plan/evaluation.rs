//! Evaluates the expressions of one stack: variables, locals, module inputs and outputs, and the
//! instances of `count` and `for_each`.
//!
//! Each value is evaluated once, when it is needed. A value that depends on itself is unknown.

mod blocks;
mod computed;
mod instances;
mod patterns;
mod placement;
mod read_files;
mod references;
mod scope;
mod unknown_references;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use rustc_hash::FxHashMap;

use crate::config::{Argument, ConfigFile, MergedBlock};
use crate::eval::{Marks, TypeConstraint, Value, ValueEntry, evaluate, parse_type_constraint};
use crate::project::{FileStamp, InputVariables, ModuleTree};
use crate::syntax::{BlockId, Expression, ExpressionKind};

use super::DataFiles;
use super::stack::Stack;

use instances::{ModuleInstance, RepetitionKey};
use placement::PlacementCache;
use scope::EvaluationScope;

pub(super) use blocks::{BlockInstance, ServingBlock};
pub(super) use instances::is_repeated;
pub(crate) use instances::{BlockInstances, Repetition};
pub(super) use placement::PlacedProvider;
pub(super) use placement::StatePlacement;
pub(crate) use read_files::find_read_files;
pub use unknown_references::{UnknownReason, UnknownReference};

/// Longer chains of references are unknown, because they could overflow the thread's stack.
const MAX_DEPTH: usize = 64;

/// The evaluator of one stack.
pub(crate) struct Evaluation<'a> {
    tree: &'a ModuleTree,
    /// The values of the root module's variables.
    inputs: &'a InputVariables,
    /// Has the Terraform workspace, the tool and the state.
    stack: &'a Stack,
    placements: PlacementCache,
    symbol_patterns: patterns::SymbolPatterns,
    instances: RefCell<Vec<ModuleInstance>>,
    /// The position in `instances`, by parent instance, node and key.
    instance_ids: RefCell<FxHashMap<(usize, usize, RepetitionKey), usize>>,
    /// Shared by all blocks with neither `count` nor `for_each`.
    single_instance: BlockInstances,
    /// The instances of each block, by module instance and file.
    block_instances: RefCell<FxHashMap<(usize, usize, BlockId), BlockInstances>>,
    symbol_values: RefCell<FxHashMap<(usize, ModuleSymbol), Option<Value>>>,
    /// The modules whose outputs were used.
    modules_with_used_outputs: RefCell<BTreeSet<u32>>,
    /// The files that expressions read, each with its stamp before the first read.
    file_dependencies: RefCell<BTreeMap<PathBuf, Option<FileStamp>>>,
    pub(super) data_files: RefCell<DataFiles>,
    /// The unknown references so far. `None` if they are not collected.
    unknown_references: RefCell<Option<Vec<UnknownReference>>>,
    depth: Cell<usize>,
}

/// A name that is defined in a module.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum ModuleSymbol {
    Variable(Box<str>),
    Local(Box<str>),
    Output(Box<str>),
}

impl<'a> Evaluation<'a> {
    pub(crate) fn new(tree: &'a ModuleTree, inputs: &'a InputVariables, stack: &'a Stack) -> Self {
        let root = ModuleInstance {
            module_node: 0,
            parent: None,
            repetition: Repetition::Single,
        };
        Self {
            tree,
            inputs,
            stack,
            placements: PlacementCache::default(),
            symbol_patterns: RefCell::default(),
            single_instance: [Repetition::Single].into_iter().collect(),
            instances: RefCell::new(vec![root]),
            instance_ids: RefCell::default(),
            block_instances: RefCell::default(),
            symbol_values: RefCell::default(),
            modules_with_used_outputs: RefCell::default(),
            file_dependencies: RefCell::default(),
            data_files: RefCell::default(),
            unknown_references: RefCell::default(),
            depth: Cell::new(0),
        }
    }

    /// The files that expressions read, with their stamps. `None` for a missing file.
    pub(crate) fn file_dependencies(&self) -> impl Iterator<Item = (PathBuf, Option<FileStamp>)> {
        self.file_dependencies.take().into_iter()
    }

    pub(super) fn modules_with_used_outputs(&self) -> BTreeSet<u32> {
        self.modules_with_used_outputs.take()
    }

    /// Evaluates an argument of a block.
    pub(crate) fn evaluate(
        &self,
        instance: usize,
        repetition: &Repetition,
        argument: Argument<'_>,
    ) -> Value {
        self.evaluate_expression(instance, repetition, argument.file, &argument.value)
    }

    /// Evaluates an expression inside of an argument.
    pub(super) fn evaluate_expression(
        &self,
        instance: usize,
        repetition: &Repetition,
        file: &ConfigFile,
        expression: &Expression,
    ) -> Value {
        self.evaluate_in_loop((instance, repetition), file, &[], expression)
    }

    /// Evaluates an expression for one element of the loops around it.
    pub(super) fn evaluate_in_loop(
        &self,
        (instance, repetition): (usize, &Repetition),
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

    fn evaluate_in(&self, scope: &EvaluationScope, expression: &Expression) -> Value {
        if self.depth.get() >= MAX_DEPTH {
            return Value::unknown();
        }
        self.depth.set(self.depth.get() + 1);
        let value = evaluate(expression, scope, &scope.file.path);
        self.depth.set(self.depth.get() - 1);
        value
    }

    /// The value of a symbol. `None` if it is undeclared or depends on itself.
    fn symbol_value(&self, instance: usize, symbol: ModuleSymbol) -> Option<Value> {
        let key = (instance, symbol);
        if let Some(known) = self.symbol_values.borrow().get(&key) {
            return known.clone();
        }
        // Marks the symbol while it is evaluated, so that a cycle ends here.
        self.symbol_values.borrow_mut().insert(key.clone(), None);
        let value = match &key.1 {
            ModuleSymbol::Variable(name) => self.variable_value(instance, name),
            ModuleSymbol::Local(name) => {
                let module = &self.tree.nodes()[self.module_node(instance)].module;
                let local = module.local(name);
                local.map(|it| self.evaluate(instance, &Repetition::Single, it))
            }
            ModuleSymbol::Output(name) => self.output_value(instance, name),
        };
        self.symbol_values.borrow_mut().insert(key, value.clone());
        value
    }

    fn output_value(&self, instance: usize, name: &str) -> Option<Value> {
        let module = &self.tree.nodes()[self.module_node(instance)].module;
        let output = module.outputs.get(name)?;
        let value = output.attribute("value")?;
        let value = self.evaluate(instance, &Repetition::Single, value);
        let value = match type_constraint(output) {
            Some(constraint) => constraint.apply(&value),
            None if output.is_complete() => value,
            // The text with the syntax error may have a type.
            None => Value::unknown(),
        };
        Some(value.with_marks(sensitive_mark(output)))
    }

    fn variable_value(&self, instance: usize, name: &str) -> Option<Value> {
        let module_instance = self.instance_data(instance);
        let node = &self.tree.nodes()[module_instance.module_node];
        let variable = node.module.variables.get(name)?;
        // Terraform keeps ephemeral values out of the state.
        if !variable.is_complete() || literal_bool(variable, "ephemeral") == Some(true) {
            return Some(Value::unknown());
        }
        let input = match (&node.caller, module_instance.parent) {
            (Some((_, call)), Some(parent)) => match call.attribute(name) {
                Some(argument) => {
                    Some(self.evaluate(parent, &module_instance.repetition, argument))
                }
                None if call.is_complete() => None,
                None => Some(Value::unknown()),
            },
            _ => match self.inputs.values.get(name) {
                None if !self.inputs.is_complete => Some(Value::unknown()),
                input => input.cloned(),
            },
        };
        let nullable = literal_bool(variable, "nullable") != Some(false);
        let input = input.filter(|value| nullable || !value.is_null());
        let value = input.or_else(|| {
            let default = variable.attribute("default")?;
            Some(self.evaluate(instance, &Repetition::Single, default))
        });
        let constraint = type_constraint(variable).unwrap_or_else(TypeConstraint::any);
        let value = match value {
            Some(value) => constraint.apply(&value),
            None => Value::unknown_of(constraint.ty()),
        };
        Some(value.with_marks(sensitive_mark(variable)))
    }
}

/// The `type` of a variable or an output.
fn type_constraint(block: &MergedBlock) -> Option<TypeConstraint> {
    let attribute = block.attribute("type")?;
    Some(parse_type_constraint(
        &attribute.value,
        &attribute.file.path,
    ))
}

fn sensitive_mark(block: &MergedBlock) -> Marks {
    if literal_bool(block, "sensitive") == Some(true) {
        Marks::SENSITIVE
    } else {
        Marks::default()
    }
}

/// The value of an argument that is `true` or `false`, with or without quotes.
fn literal_bool(block: &MergedBlock, name: &str) -> Option<bool> {
    let value = block.attribute(name)?.value;
    match value.kind {
        ExpressionKind::Bool(value) => Some(value),
        _ => value.literal()?.0.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::Fixture;
    use crate::identity::Address;

    /// The value of an argument in the only stack. `None` if a part of it is unknown.
    pub(super) fn text(fixture: &str, address: &str, argument: &str) -> Option<String> {
        let fixture = Fixture::new(fixture);
        let snapshot = fixture.snapshot();
        let address = Address::parse(address).unwrap();
        let value = snapshot.argument_value(snapshot.stacks[0].id, &address, argument)?;
        value.as_text().map(str::to_owned)
    }

    #[test]
    fn cycles_and_long_chains_terminate() {
        let mut chain = String::new();
        for at in 0..10_000 {
            chain += &format!("locals {{\n  l{at} = local.l{}\n}}\n", at + 1);
        }
        let circles = format!(
            r#"
#- main.tf
locals {{
  a = local.b
  b = "${{local.a}}"
  self = {{ x = local.self }}
}}
variable "v" {{
  default = "v"
}}
module "m" {{
  source = "./m"
  count  = length(module.m)
  in     = module.m[0].out
}}
module "n" {{
  source = "./m"
  in     = module.n.out
}}
resource "aws_x" "r" {{
  for_each = aws_x.r
  name     = aws_x.r["a"].name
}}
resource "aws_x" "t" {{
  name  = aws_x.t.name
  a     = local.a
  self  = local.self.x
  m     = module.m[0].out
  n     = module.n.out
  chain = local.l0
  fine  = var.v
}}
{chain}
#- m/main.tf
variable "in" {{}}
output "out" {{
  value = var.in
}}
"#
        );
        for argument in ["name", "a", "self", "m", "n", "chain"] {
            assert_eq!(text(&circles, "aws_x.t", argument), None, "{argument}");
        }
        assert_eq!(text(&circles, r#"aws_x.r["a"]"#, "name"), None);
        assert_eq!(text(&circles, "aws_x.t", "fine").as_deref(), Some("v"));
    }
}
