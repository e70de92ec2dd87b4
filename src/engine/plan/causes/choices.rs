//! Finds the values that a stack's code names for an input, wherever its stores depend on them.
//!
//! ```hcl
//! resource "aws_dynamodb_table" "orders" {
//!   count = var.env == "qa" ? 0 : 1
//!   name  = { dev = "orders-dev", prod = "orders" }[var.env]
//! }
//! ```
//!
//! This names `qa`, `dev` and `prod` for `var.env`. There may be more, because the index is only
//! evaluated if the table exists. In a local value it would be *strict*: Terraform always evaluates
//! those, so any value other than the map's keys would fail the plan.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_identity::template::split_path;
use gantrycd_inputs::config::Module;
use gantrycd_inputs::project::InputVariables;
use gantrycd_language::eval::{Value, ValueData, ValueEntry, constant};
use gantrycd_language::syntax::{
    BinaryOperator, Body, Call, Expression, ExpressionKind, ForExpression, TemplatePart,
};
use rustc_hash::FxHashSet;

use super::environment_label::Input;
use super::losses::{may_have_content, with_calls};
use super::stack_version::list_resources;
use super::store_reach::{list_replacing_paths, list_store_calls};
use crate::evaluation::{
    BlockInstance, Evaluation, EvaluationScope, InstanceId, ModuleSymbol, Repetition,
};
use crate::model::StackContext;

/// Stands in for the values of an input that the code doesn't name. It has no separator, so that it
/// is still recognizable after a call to `replace`.
pub const OTHER_VALUE: &str = "qzxothervalue";

/// How many calls and definitions to follow to an input, which also ends a cycle among them.
const MAX_RESPELLINGS: usize = 6;

/// The values that one revision names for an input.
#[derive(Default)]
pub struct NamedValues {
    pub all: BTreeSet<Arc<str>>,
    /// Those that are keys of an indexed map, or listed in a validation.
    pub keys: BTreeSet<Arc<str>>,
    /// The only values that can be planned, if a strict index or a validation rejects the others.
    pub allowed: Option<BTreeSet<Arc<str>>>,
}

impl NamedValues {
    fn add_keys(&mut self, keys: BTreeSet<Arc<str>>, is_strict: bool) {
        self.all.extend(keys.iter().cloned());
        self.keys.extend(keys.iter().cloned());
        if is_strict {
            self.allowed = Some(self.allowed.as_ref().map_or(keys.clone(), |it| it & &keys));
        }
    }
}

/// Lists the inputs without a known value that decide a store's instances or its replacement.
pub fn list_choices(stack: &StackContext) -> BTreeMap<Input, NamedValues> {
    let Some(tree) = &stack.tree else {
        return BTreeMap::new();
    };
    let inputs = hide_text_defaults(&stack.input_variables, tree.root_module());
    let evaluation = Evaluation::new(tree, &inputs, stack);
    let mut search = ChoiceSearch::default();
    for (address, declared) in list_resources(&evaluation, may_have_content) {
        if let Some(store) = evaluation.instance_at(&address, stack.resource(declared.block)) {
            let paths = list_replacing_paths(stack, &address);
            let names: BTreeSet<_> = paths.map(|it| split_path(it).0).collect();
            search.visit_block(&evaluation, &store, names);
        }
    }
    for (node, block, _) in list_store_calls(stack) {
        let call = evaluation.block_instance(evaluation.any_instance(node), block, &None);
        let names = block.provider_arguments();
        search.visit_block(&evaluation, &call, names.iter().map(|it| &**it));
    }
    for (input, values) in &mut search.found {
        for keys in list_validated_values(&evaluation, input) {
            values.add_keys(keys, true);
        }
    }
    search.found
}

/// Makes the variables unknown whose default may name an environment. Other defaults stay, because
/// they are often the map that such a variable indexes.
fn hide_text_defaults(inputs: &InputVariables, root: &Module) -> InputVariables {
    let mut hidden = inputs.clone();
    for (name, variable) in root.variables.iter() {
        let default = variable.attribute("default");
        let default = default.map(|it| constant(&it.value, &it.file.path));
        if inputs.input(name).is_none()
            && default.is_some_and(|it| it.as_text().is_some() || it.is_null())
        {
            hidden.set(name, Value::unknown());
        }
    }
    hidden
}

/// Reads the list from each validation of the form `contains([…], var.env)`.
fn list_validated_values(evaluation: &Evaluation, input: &Input) -> Vec<BTreeSet<Arc<str>>> {
    let Input::Variable(name) = input else {
        return Vec::new();
    };
    let variable = evaluation.tree.root_module().variables.get(name);
    let validations = variable.map_or_default(|it| it.blocks("validation"));
    let lists = validations.iter().filter_map(|(file, validation)| {
        let condition = validation.body.attribute("condition")?;
        let [list, element] = &condition.call_of("contains")?.arguments[..] else {
            return None;
        };
        let scope = EvaluationScope {
            evaluation,
            instance: InstanceId::ROOT,
            repetition: &Repetition::Single,
            file,
            loop_variables: &[],
        };
        let list = evaluation.evaluate_in(&scope, list);
        let texts = list.elements().iter().map(read_text);
        let is_for_input = find_input(&scope, element).as_ref() == Some(input);
        (is_for_input && list.is_wholly_known()).then(|| texts.collect())?
    });
    lists.collect()
}

/// Whether Terraform evaluates an expression whatever the inputs are, so that an error in it fails
/// the plan.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    Always,
    Sometimes,
}

impl Reach {
    /// Returns `Always` if each of the blocks has exactly one instance.
    fn inside<'a>(mut blocks: impl Iterator<Item = BlockInstance<'a>>) -> Self {
        if blocks.all(|it| it.block.is_certainly_single()) {
            Self::Always
        } else {
            Self::Sometimes
        }
    }

    fn in_module(evaluation: &Evaluation, instance: InstanceId) -> Self {
        let call = evaluation.calling_block(instance);
        Self::inside(call.iter().flat_map(|it| with_calls(evaluation, it)))
    }
}

#[derive(Default)]
struct ChoiceSearch {
    found: BTreeMap<Input, NamedValues>,
    visited: FxHashSet<(InstanceId, ModuleSymbol)>,
    /// The definitions that remain to be visited. A long chain of locals would overflow the stack
    /// if they were followed recursively.
    pending: Vec<(InstanceId, ModuleSymbol)>,
}

impl ChoiceSearch {
    /// Visits what decides the instances of a block and its module calls, and the arguments
    /// `names`.
    fn visit_block<'a, 'n>(
        &mut self,
        evaluation: &Evaluation<'a>,
        block: &BlockInstance<'a>,
        names: impl IntoIterator<Item = &'n str>,
    ) {
        for level in with_calls(evaluation, block) {
            let selectors = ["count", "for_each"].map(|it| level.block.attribute(it));
            let enabled = level.block.lifecycle("enabled");
            for argument in selectors.into_iter().chain([enabled]).flatten() {
                let reach = Reach::in_module(evaluation, level.module_instance);
                let scope = evaluation.scope(&level, argument.file);
                self.visit(&scope, &argument.value, reach);
            }
        }
        let reach = Reach::inside(with_calls(evaluation, block));
        for name in names {
            if let Some(argument) = block.block.attribute(name) {
                let scope = evaluation.scope(block, argument.file);
                self.visit(&scope, &argument.value, reach);
            }
            for (file, nested) in
                [block.block.blocks(name), block.block.dynamic_blocks(name)].concat()
            {
                self.visit_body(&evaluation.scope(block, file), &nested.body);
            }
        }
        while let Some((instance, symbol)) = self.pending.pop() {
            if let Some(definition) = evaluation.find_definition(instance, &symbol)
                && !(evaluation.symbol_value(instance, symbol))
                    .is_some_and(|it| it.is_wholly_known())
            {
                let reach = Reach::in_module(evaluation, instance);
                self.visit(&definition.scope(), &definition.argument.value, reach);
            }
        }
    }

    fn visit_body(&mut self, scope: &EvaluationScope, body: &Body) {
        for attribute in &body.attributes {
            self.visit(scope, &attribute.value, Reach::Sometimes);
        }
        for block in &body.blocks {
            self.visit_body(scope, &block.body);
        }
    }

    fn visit(&mut self, scope: &EvaluationScope, expression: &Expression, reach: Reach) {
        if let Some(symbol) = scope.evaluation.find_symbol(scope.instance, expression) {
            if self.visited.insert(symbol.clone()) {
                self.pending.push(symbol);
            }
            return;
        }
        let mut inner = reach;
        match &expression.kind {
            ExpressionKind::Binary(BinaryOperator::Equal | BinaryOperator::NotEqual, a, b) => {
                self.add_literals(scope, a, b);
                self.add_literals(scope, b, a);
            }
            ExpressionKind::Index(map, key) => self.add_keys(scope, key, map, reach),
            ExpressionKind::Call(call) => inner = self.visit_call(scope, call, reach),
            ExpressionKind::For(parts) => return self.visit_loop(scope, parts, reach),
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                self.visit(scope, condition, reach);
                self.visit(scope, then, Reach::Sometimes);
                return self.visit(scope, otherwise, Reach::Sometimes);
            }
            ExpressionKind::Binary(BinaryOperator::And | BinaryOperator::Or, ..)
            | ExpressionKind::Splat(_) => inner = Reach::Sometimes,
            ExpressionKind::Template(template)
                if (template.parts.iter())
                    .any(|it| matches!(it, TemplatePart::If(..) | TemplatePart::For(_))) =>
            {
                inner = Reach::Sometimes;
            }
            _ => {}
        }
        for child in expression.children() {
            self.visit(scope, child, inner);
        }
    }

    /// Returns the reach of the call's arguments.
    fn visit_call(&mut self, scope: &EvaluationScope, call: &Call, reach: Reach) -> Reach {
        match (call.name.text.trim_prefix("core::"), &call.arguments[..]) {
            ("contains", [list, element]) => self.add_literals(scope, element, list),
            ("lookup", [map, key]) => self.add_keys(scope, key, map, reach),
            ("lookup", [map, key, _]) => self.add_keys(scope, key, map, Reach::Sometimes),
            ("try" | "can", _) => return Reach::Sometimes,
            _ => {}
        }
        reach
    }

    /// Visits a loop's body once for each element, which may hold the values, as in
    /// `if contains(table.environments, var.env)`.
    fn visit_loop(&mut self, scope: &EvaluationScope, parts: &ForExpression, reach: Reach) {
        self.visit(scope, &parts.collection, reach);
        let collection = scope.evaluation.evaluate_in(scope, &parts.collection);
        let unknown = (!collection.is_known()).then(Value::unknown);
        let entries = (collection.entries().iter()).map(|it| (Value::text(&it.key), &it.value));
        let elements = collection.elements().iter().chain(&unknown);
        for (key, value) in entries.chain(elements.map(|it| (Value::unknown(), it))) {
            if !scope.evaluation.budget().spend_stack_steps(1) {
                return;
            }
            let mut variables = scope.loop_variables.to_vec();
            variables.extend(parts.key.as_ref().map(|it| ValueEntry::new(&it.text, key)));
            let value = value.clone().with_marks(collection.marks);
            variables.push(ValueEntry::new(&parts.value.text, value));
            let scope = EvaluationScope {
                loop_variables: &variables,
                ..*scope
            };
            let body = parts.result_key.iter().chain(&parts.condition);
            for part in body.chain([&parts.result]) {
                self.visit(&scope, part, Reach::Sometimes);
            }
        }
    }

    /// If `operand` is an input, records the string or the list of strings that it is compared
    /// with.
    fn add_literals(&mut self, scope: &EvaluationScope, operand: &Expression, other: &Expression) {
        if let Some(input) = find_respelled_input(scope, operand, MAX_RESPELLINGS) {
            let other = scope.evaluation.evaluate_in(scope, other);
            let values = other.elements().iter().chain([&other]);
            let texts = values.filter(|_| !is_secret(&other)).filter_map(read_text);
            self.found.entry(input).or_default().all.extend(texts);
        }
    }

    /// If `key` is an input, records the keys of the map that it indexes.
    fn add_keys(
        &mut self,
        scope: &EvaluationScope,
        key: &Expression,
        map: &Expression,
        reach: Reach,
    ) {
        let Some(input) = find_respelled_input(scope, key, MAX_RESPELLINGS) else {
            return;
        };
        let map = scope.evaluation.evaluate_in(scope, map);
        if !is_secret(&map) {
            let has_all_keys = matches!(map.data, ValueData::Object(_) | ValueData::Map(..));
            // Several spellings of the input may lead to the same key.
            let is_strict =
                reach == Reach::Always && has_all_keys && find_input(scope, key).is_some();
            let keys = map.entries().iter().map(|it| it.key.clone()).collect();
            let values = self.found.entry(input).or_default();
            values.add_keys(keys, is_strict);
        }
    }
}

/// Returns the input that an expression evaluates to, possibly by way of locals and module calls.
fn find_input(scope: &EvaluationScope, expression: &Expression) -> Option<Input> {
    let value = scope.evaluation.evaluate_in(scope, expression);
    let text = value.to_partial_text();
    let hole = text.holes().next()?;
    if hole.as_str() != &*text || !hole.is_input() || hole.is_computed() {
        return None;
    }
    let variables = &scope.evaluation.tree.root_module().variables;
    match hole.name().split_once('.')? {
        ("terraform" | "tofu", "workspace") => Some(Input::Workspace),
        ("var", name) if variables.contains(name) => Some(Input::Variable(name.into())),
        _ => None,
    }
}

/// Like [`find_input`], but also looks through calls that leave a typical name as it is, as in
/// `lower(replace(terraform.workspace, "_", "-"))`.
fn find_respelled_input(
    scope: &EvaluationScope,
    expression: &Expression,
    steps: usize,
) -> Option<Input> {
    find_input(scope, expression).or_else(|| {
        let steps = steps.checked_sub(1)?;
        if let Some(call) = expression
            .call_of("lower")
            .or(expression.call_of("replace"))
        {
            return find_respelled_input(scope, call.arguments.first()?, steps);
        }
        let (instance, symbol) = scope.evaluation.find_symbol(scope.instance, expression)?;
        let definition = scope.evaluation.find_definition(instance, &symbol)?;
        find_respelled_input(&definition.scope(), &definition.argument.value, steps)
    })
}

fn read_text(value: &Value) -> Option<Arc<str>> {
    value.as_text().filter(|_| !is_secret(value)).map(Arc::from)
}

/// Whether a value must not be shown, as the name of an environment would be.
fn is_secret(value: &Value) -> bool {
    value.marks.is_sensitive() || value.marks.is_external()
}
