//! Finds the expressions of a stack at which each plan certainly fails.

use std::collections::BTreeSet;

use crate::identity::naming::NamedObjects;
use crate::inputs::config::{Argument, META_ARGUMENTS, MergedBlock};
use crate::language::eval::{Location, Type, Value, ValueData, try_evaluate};
use crate::language::syntax::{Body, Expression, NestedBlock};

use super::scope::EvaluationScope;
use super::{BlockInstances, Evaluation, InstanceId, Repetition};

/// Whether a part of a block is no value, or a plan may skip it. JSON has nested blocks as arguments,
/// and `//` as a comment.
fn is_skipped(name: &str) -> bool {
    META_ARGUMENTS.contains(&name) || matches!(name, "providers" | "dynamic" | "//")
}

impl Evaluation<'_> {
    /// Evaluates all blocks that certainly have an instance. Also checks the types for variables,
    /// `count` and `for_each`, and for the arguments whose name shows their type.
    pub(in crate::engine::plan) fn find_failures(&self) -> BTreeSet<Location> {
        let mut finder = FailureFinder {
            evaluation: self,
            failures: BTreeSet::new(),
        };
        finder.visit_dependent_inputs();
        for (node, _) in self.tree.current_nodes() {
            for (instance, _) in self.module_instances(node).into_iter().flatten() {
                finder.visit_module(instance);
            }
        }
        finder.failures
    }
}

/// Decides whether Terraform refuses the value of the argument with a name.
type ArgumentTest<'a> = &'a dyn Fn(&str, &Value) -> bool;

struct FailureFinder<'a> {
    evaluation: &'a Evaluation<'a>,
    failures: BTreeSet<Location>,
}

impl FailureFinder<'_> {
    fn visit_dependent_inputs(&mut self) {
        let evaluation = self.evaluation;
        let (stack, variables) = (evaluation.stack, &evaluation.tree.root_module().variables);
        for input in stack.unit.iter().flat_map(|unit| &unit.dependent_inputs) {
            let variable = variables.get(&input.name);
            let variable = variable.filter(|_| evaluation.inputs.needs_outputs(&input.name));
            let result =
                stack.evaluate_dependent_input(input, evaluation.budget(), |it| it.outputs(false));
            if result.is_some_and(|it| it.ok().is_none_or(|value| is_refused(variable, &value))) {
                self.failures.insert(input.location());
            }
        }
    }

    fn visit_module(&mut self, instance: InstanceId) {
        let evaluation = self.evaluation;
        let nodes = evaluation.tree.nodes();
        let module = &nodes[evaluation.module_node(instance)].module;
        for block in module.locals_blocks() {
            let body = block.body();
            for attribute in body.attributes.iter().filter(|_| body.errors.is_empty()) {
                let local = module.local(&attribute.name.text);
                self.visit_argument((instance, &Repetition::Single), local, &|_| false);
            }
        }
        for output in module.outputs.blocks().filter(|it| it.is_complete()) {
            let value = output.attribute("value");
            self.visit_argument((instance, &Repetition::Single), value, &|_| false);
        }
        for resource in module.resources() {
            let resource_type = resource.base().block().label().unwrap_or_default();
            self.visit_block(instance, resource, &|name, value| {
                NamedObjects::find(resource_type, name).is_some_and(|it| has_wrong_type(it, value))
            });
        }
        for (name, call) in module.calls.iter() {
            let called = evaluation.called_node(instance, name).map(|it| &nodes[it]);
            let called = called.filter(|node| !node.is_outdated);
            self.visit_block(instance, call, &|name, value| {
                is_refused(called.and_then(|it| it.module.variables.get(name)), value)
            });
        }
    }

    fn visit_block(&mut self, instance: InstanceId, block: &MergedBlock, refuses: ArgumentTest) {
        if !block.is_complete() {
            return;
        }
        let (evaluation, outer) = (self.evaluation, (instance, &Repetition::Single));
        self.visit_argument(outer, block.attribute("count"), &Value::is_collection);
        self.visit_argument(outer, block.attribute("for_each"), &is_invalid_for_each);
        let BlockInstances::Known(known) = evaluation.block_instances(instance, block) else {
            return;
        };
        let (names, base) = (block.attribute_names(), block.base());
        for repetition in &known.all {
            for name in names.iter().filter(|it| !is_skipped(it)) {
                let argument = block
                    .attribute(name)
                    .filter(|it| !may_have_dynamic_block(it));
                self.visit_argument((instance, repetition), argument, &|it| refuses(name, it));
            }
            let scope = EvaluationScope {
                evaluation,
                instance,
                repetition,
                file: &base.file,
                loop_variables: &[],
            };
            for nested in base.body().blocks.iter().filter(|_| !block.has_overrides()) {
                self.visit_nested(&scope, nested, refuses);
            }
        }
    }

    fn visit_nested(
        &mut self,
        scope: &EvaluationScope,
        block: &NestedBlock,
        refuses: ArgumentTest,
    ) {
        let (keyword, body) = (block.effective_keyword(), &block.body);
        if is_skipped(keyword) {
            return;
        }
        if !block.is_dynamic() {
            return self.visit_body(scope, body, refuses);
        }
        if let Some(collection) = body.attribute("for_each") {
            self.visit_expression(scope, collection, &Value::is_primitive);
        }
        for iterator in scope.iterators(body, keyword).into_iter().flatten() {
            let scope = EvaluationScope {
                loop_variables: &[scope.loop_variables, &[iterator]].concat(),
                ..*scope
            };
            for content in body.blocks("content") {
                self.visit_body(&scope, &content.body, refuses);
            }
        }
    }

    fn visit_body(&mut self, scope: &EvaluationScope, body: &Body, refuses: ArgumentTest) {
        for attribute in &body.attributes {
            self.visit_expression(scope, &attribute.value, &|it| {
                refuses(&attribute.name.text, it)
            });
        }
        for nested in &body.blocks {
            self.visit_nested(scope, nested, refuses);
        }
    }

    fn visit_argument(
        &mut self,
        (instance, repetition): (InstanceId, &Repetition),
        argument: Option<Argument>,
        refuses: &dyn Fn(&Value) -> bool,
    ) {
        let Some(Argument { file, value }) = argument else {
            return;
        };
        let scope = EvaluationScope {
            evaluation: self.evaluation,
            instance,
            repetition,
            file,
            loop_variables: &[],
        };
        self.visit_expression(&scope, &value, refuses);
    }

    fn visit_expression(
        &mut self,
        scope: &EvaluationScope,
        expression: &Expression,
        refuses: &dyn Fn(&Value) -> bool,
    ) {
        let result = try_evaluate(expression, scope, &scope.file.path);
        if result.ok().is_none_or(|value| refuses(&value)) {
            let location = Location::new(&scope.file.path, expression.span);
            self.failures.insert(location);
        }
    }
}

/// Whether the type of a variable certainly refuses an input.
fn is_refused(variable: Option<&MergedBlock>, input: &Value) -> bool {
    let variable = variable.filter(|variable| variable.is_complete());
    let constraint = variable.and_then(MergedBlock::type_constraint);
    constraint.is_some_and(|constraint| constraint.refuses(input))
}

/// Whether a value is certainly no text, or no list of texts.
fn has_wrong_type(expected: NamedObjects, value: &Value) -> bool {
    let is_sequence = |value: &Value| match &value.data {
        ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..) => true,
        ValueData::Unknown(ty) => value.is_collection() && ty.may_be_sequence(),
        _ => false,
    };
    match expected {
        NamedObjects::One => value.is_collection(),
        NamedObjects::Several if is_sequence(value) => value.children().any(is_sequence),
        NamedObjects::Several => value.is_primitive() || value.is_collection(),
    }
}

/// Terraform needs a map or a set of texts. A list of an unknown type may stand for a set.
fn is_invalid_for_each(value: &Value) -> bool {
    match &value.data {
        ValueData::Null(_) | ValueData::Tuple(_) => true,
        ValueData::List(ty, _) if *ty != Type::Unknown => true,
        ValueData::List(..) | ValueData::Set(..) => value.children().any(Value::is_collection),
        _ => value.is_primitive(),
    }
}

/// In JSON, a `dynamic` block looks like an object, but Terraform may not evaluate its content.
fn may_have_dynamic_block(Argument { file, value }: &Argument) -> bool {
    file.syntax().is_none() && file.source().slice(value.span).contains("\"dynamic\"")
}
