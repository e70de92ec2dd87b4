//! Evaluates the expressions that `init` needs before anything is planned: module sources and
//! backend arguments. We need their values to discover a stack's modules and locate its state.
//!
//! An expression such as `source = "./modules/${var.kind}"` can use variables, local values, `path`
//! and functions, but not resources or module outputs:
//! <https://opentofu.org/docs/language/modules/sources/#support-for-variable-and-local-evaluation>.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::Path;
use std::rc::Rc;

use gantrycd_language::eval::{Budget, ResolvedReference, Scope, Value, evaluate};
use gantrycd_language::syntax::Expression;

use super::{Argument, ConfigFile, MergedBlock, Module};

/// Looks up the input value for a root module variable by name. `None` means that the default
/// applies.
pub(crate) type RootInput<'a> = &'a dyn Fn(&str) -> Option<Value>;

/// Resolves the references that are available during `init`, for one module in a module tree.
pub(crate) struct StaticScope<'a> {
    pub(super) module: &'a Module,
    inputs: StaticInputs<'a>,
    /// The root module's directory.
    working_directory: &'a Path,
    /// Memoized values, keyed by reference, such as `local.name`. An entry is unknown while it is
    /// being evaluated, which breaks cycles.
    values: RefCell<HashMap<String, Value>>,
    pub(super) budget: Rc<Budget>,
}

enum StaticInputs<'a> {
    Root(RootInput<'a>),
    Call(Box<StaticScope<'a>>, &'a MergedBlock),
}

impl<'a> StaticScope<'a> {
    /// Creates the scope for a root module whose variable values come from `input`.
    pub(crate) fn new(module: &'a Module, input: RootInput<'a>) -> Self {
        Self {
            module,
            inputs: StaticInputs::Root(input),
            working_directory: &module.directory,
            values: RefCell::default(),
            budget: Rc::default(),
        }
    }

    /// Creates the scope for a root module in which every variable is unknown.
    pub(crate) fn without_variables(module: &'a Module) -> Self {
        Self::new(module, &|_| Some(Value::unknown()))
    }

    /// Creates the scope for the child `module`, whose variables are set by the module call `call`
    /// in this scope.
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

    /// Evaluates argument `name` of `block`, a block in this module, to a string. Returns `None` if
    /// it is unset, unknown or sensitive.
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
