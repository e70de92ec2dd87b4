//! Evaluates the expressions that `init` needs before any plan: module sources and backends.
//!
//! They can use variables, locals, `path` and functions, but no resources or outputs:
//! <https://opentofu.org/docs/language/modules/sources/#support-for-variable-and-local-evaluation>.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::Path;
use std::rc::Rc;

use gantrycd_language::eval::{Budget, ResolvedReference, Scope, Value, evaluate};
use gantrycd_language::syntax::Expression;

use super::{Argument, ConfigFile, MergedBlock, Module};

/// Gives a root variable its input. `None` if its default counts.
pub(crate) type RootInput<'a> = &'a dyn Fn(&str) -> Option<Value>;

/// The names that `init` knows in one module of a module tree.
pub(crate) struct StaticScope<'a> {
    pub(super) module: &'a Module,
    inputs: StaticInputs<'a>,
    /// The directory of the root module.
    working_directory: &'a Path,
    /// By reference, such as `local.name`. A value is unknown during its evaluation, so that a cycle
    /// ends.
    values: RefCell<HashMap<String, Value>>,
    pub(super) budget: Rc<Budget>,
}

enum StaticInputs<'a> {
    Root(RootInput<'a>),
    Call(Box<StaticScope<'a>>, &'a MergedBlock),
}

impl<'a> StaticScope<'a> {
    /// The scope of a root module.
    pub(crate) fn new(module: &'a Module, input: RootInput<'a>) -> Self {
        Self {
            module,
            inputs: StaticInputs::Root(input),
            working_directory: &module.directory,
            values: RefCell::default(),
            budget: Rc::default(),
        }
    }

    /// The scope of a root module in which every variable is unknown.
    pub(crate) fn without_variables(module: &'a Module) -> Self {
        Self::new(module, &|_| Some(Value::unknown()))
    }

    /// The scope of a module that this module calls.
    pub(crate) fn enter(self, call: &'a MergedBlock, module: &'a Module) -> Self {
        Self {
            module,
            working_directory: self.working_directory,
            values: RefCell::default(),
            budget: self.budget.clone(),
            inputs: StaticInputs::Call(Box::new(self), call),
        }
    }

    pub(super) fn evaluate(&self, file: &ConfigFile, expression: &Expression) -> Value {
        evaluate(expression, self, &file.path)
    }

    fn evaluate_argument(&self, argument: Argument<'_>) -> Value {
        self.evaluate(argument.file, &argument.value)
    }

    /// The text of an argument of a block in this module. `None` if it is unset or unknown.
    pub(crate) fn text(&self, block: &MergedBlock, name: &str) -> Option<Box<str>> {
        let value = self.evaluate_argument(block.attribute(name)?);
        value.to_visible_text().as_deref().map(Into::into)
    }

    fn variable_value(&self, name: &str) -> Option<Value> {
        let input = || match &self.inputs {
            StaticInputs::Root(input) => input(name),
            StaticInputs::Call(caller, call) => match call.attribute(name) {
                Some(argument) => Some(caller.evaluate_argument(argument)),
                None => (!call.is_complete()).then(Value::unknown),
            },
        };
        let variable = self.module.variables.get(name)?;
        Some(variable.variable_value(input, |it| self.evaluate_argument(it), &self.budget))
    }

    fn local_value(&self, name: &str) -> Option<Value> {
        Some(self.evaluate_argument(self.module.local(name)?))
    }

    fn compute_once(&self, reference: String, compute: impl FnOnce() -> Option<Value>) -> Value {
        if let Some(known) = self.values.borrow().get(&reference) {
            return known.clone();
        }
        let store = |value| self.values.borrow_mut().insert(reference.clone(), value);
        store(Value::unknown());
        let value = compute().filter(|value| self.budget.keep(value));
        let value = value.unwrap_or_else(Value::unknown);
        store(value.clone());
        value
    }
}

impl Scope for StaticScope<'_> {
    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference> {
        let name = *names.first()?;
        let reference = || format!("{root}.{name}");
        let is_root = matches!(self.inputs, StaticInputs::Root(_));
        let value = match (root, name) {
            ("var", _) => self.compute_once(reference(), || self.variable_value(name)),
            ("local", _) => self.compute_once(reference(), || self.local_value(name)),
            ("path", "module") if !is_root => Value::path(&self.module.directory),
            ("path", "module" | "root") => Value::text("."),
            ("path", "cwd") => Value::path(self.working_directory()?),
            _ => return None,
        };
        Some(ResolvedReference::new(value, 1))
    }

    fn budget(&self) -> Option<&Budget> {
        Some(&self.budget)
    }

    fn working_directory(&self) -> Option<&Path> {
        Some(self.working_directory)
    }
}
