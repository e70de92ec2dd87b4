//! Decides whether the default of a root variable counts.
//!
//! ```hcl
//! # The state has the topic "sales".
//! variable "topic" { default = "orders" }
//! resource "aws_sns_topic" "main" { name = var.topic }
//! ```
//!
//! The default alone proves no replacement of the topic.
//!
//! The user may pass other values with `-var` or the environment. So a result for a new object may
//! use a default only if nothing shows that the stack gets other values. For an existing object,
//! its state is stronger evidence than any default.

use std::cell::{OnceCell, RefCell};
use std::hash::Hash;
use std::rc::Rc;

use gantrycd_identity::{ModulePath, StateRow};
use gantrycd_inputs::project::{ModuleTree, RowId};
use gantrycd_language::eval::Value;
use rustc_hash::FxHashSet;

use crate::model::{Footprint, StackContext, Uncertainty};

use super::Evaluation;
use super::declarations::ModuleContext;

/// Whether an evaluation certainly gives a row another id than the recorded one.
type IdTest = fn(&Evaluation, &StateRow, are_names_confirmed: bool) -> bool;

/// A result of the configuration, with its evidence.
#[derive(PartialEq, Debug)]
pub(crate) enum Evaluated<T> {
    /// It holds for all values that a pipeline may pass.
    Certain(T),
    /// It needs the default of a root variable, and nothing shows that the stack gets other values.
    /// That is enough for a new object. For an existing one, its state is stronger evidence.
    ByDefault(T),
    Unknown(Uncertainty),
}

/// The two evaluations of a stack. They are the same one if no variable needs its default.
///
/// A query should not choose one of them, but call [`Self::evaluate`] or [`Self::evaluate_parts`].
pub(crate) struct Evaluations<'a> {
    pub stack: &'a StackContext,
    pub tree: &'a ModuleTree,
    pub with_defaults: &'a Evaluation<'a>,
    /// For an existing object, the state is stronger evidence than a default.
    pub without_defaults: &'a Evaluation<'a>,
    has_other_id: IdTest,
    /// The rows whose names, evaluated without defaults, equal the recorded names.
    confirmed_rows: RefCell<FxHashSet<RowId>>,
    /// Whether recorded ids contradict the defaults. Set when it is first needed, because it is
    /// slow.
    are_contradicted: OnceCell<bool>,
    /// The module of the last address. Neighbouring rows usually belong to the same module.
    pub(super) last_module: RefCell<Option<(ModulePath, Rc<ModuleContext>)>>,
}

impl<'a> Evaluations<'a> {
    pub(crate) fn new(
        with_defaults: &'a Evaluation<'a>,
        without_defaults: &'a Evaluation<'a>,
        has_other_id: IdTest,
    ) -> Self {
        Self {
            stack: with_defaults.stack,
            tree: with_defaults.tree,
            with_defaults,
            without_defaults,
            has_other_id,
            confirmed_rows: RefCell::default(),
            are_contradicted: OnceCell::new(),
            last_module: RefCell::default(),
        }
    }

    /// Whether some variable has only a default.
    pub(crate) fn have_defaults(&self) -> bool {
        !std::ptr::eq(self.with_defaults, self.without_defaults)
    }

    /// The evaluation with the defaults, unless the stack is known to get other values.
    pub(crate) fn likely(&self) -> &'a Evaluation<'a> {
        if self.stack.completeness.inputs.is_partial() {
            self.without_defaults
        } else {
            self.with_defaults
        }
    }

    /// Notes that no default can change the names of a row. They then need no second evaluation.
    pub(crate) fn confirm_names(&self, row: RowId) {
        self.confirmed_rows.borrow_mut().insert(row);
    }

    /// Whether a result counts. One that may need a default does not if the inputs of the stack are
    /// partial, or if its recorded ids contradict the defaults.
    pub(crate) fn accepts(&self, needs_no_default: bool) -> bool {
        let stack = self.stack;
        let contradicts = |id, row| {
            let is_confirmed = self.confirmed_rows.borrow().contains(&id);
            (self.has_other_id)(self.with_defaults, row, is_confirmed)
                && !(self.has_other_id)(self.without_defaults, row, is_confirmed)
        };
        let are_contradicted = || {
            stack
                .records_enumerated()
                .any(|(id, record)| contradicts(id, &record.row))
        };
        needs_no_default
            || !stack.completeness.inputs.is_partial()
                && (stack.state.is_none() || !*self.are_contradicted.get_or_init(are_contradicted))
    }

    /// Evaluates a result that is either known or not. `find` returns `None` if it is unknown.
    pub(crate) fn evaluate<T>(
        &self,
        find: impl Fn(&Evaluation) -> Option<T>,
        uncertainty: impl FnOnce() -> Uncertainty,
    ) -> Evaluated<T> {
        if let Some(certain) = find(self.without_defaults) {
            return Evaluated::Certain(certain);
        }
        if self.have_defaults()
            && let Some(likely) = find(self.with_defaults)
            && self.accepts(false)
        {
            return Evaluated::ByDefault(likely);
        }
        Evaluated::Unknown(uncertainty())
    }

    /// Evaluates a value that can be partly known, such as a list. `find` lists the results in its
    /// known parts. One further element stands for all unknown parts.
    pub(crate) fn evaluate_parts<T: Eq + Hash>(
        &self,
        evaluate: impl Fn(&Evaluation) -> Value,
        find: impl Fn(&Value) -> Vec<T>,
        uncertainty: impl FnOnce() -> Uncertainty,
    ) -> Vec<Evaluated<T>> {
        let value = evaluate(self.without_defaults);
        let certain = find(&value);
        let mut is_known = value.is_wholly_known();
        let mut by_default = Vec::new();
        if !is_known && self.have_defaults() {
            let value = evaluate(self.with_defaults);
            let mut likely = find(&value);
            let known: FxHashSet<_> = certain.iter().collect();
            likely.retain(|part| !known.contains(part));
            if (value.is_wholly_known() || !likely.is_empty()) && self.accepts(false) {
                (by_default, is_known) = (likely, value.is_wholly_known());
            }
        }
        let mut parts: Vec<_> = certain.into_iter().map(Evaluated::Certain).collect();
        parts.extend(by_default.into_iter().map(Evaluated::ByDefault));
        if !is_known {
            parts.push(Evaluated::Unknown(uncertainty()));
        }
        parts
    }

    /// Evaluates the most complete result that counts for a new object. It uses the defaults only
    /// if the result is incomplete without them, and if they count.
    pub(crate) fn prove<T: PartialEq>(
        &self,
        is_complete: impl Fn(&T) -> bool,
        evaluate: impl Fn(&Evaluation) -> T,
    ) -> T {
        self.prove_in(
            self.with_defaults,
            self.without_defaults,
            is_complete,
            evaluate,
        )
    }

    /// Does the work of `prove` in two other evaluations, which have the inputs of these.
    pub(crate) fn prove_in<T: PartialEq>(
        &self,
        with_defaults: &Evaluation,
        without_defaults: &Evaluation,
        is_complete: impl Fn(&T) -> bool,
        evaluate: impl Fn(&Evaluation) -> T,
    ) -> T {
        let certain = evaluate(without_defaults);
        if is_complete(&certain) || !self.have_defaults() {
            return certain;
        }
        self.choose(evaluate(with_defaults), certain)
    }

    /// Returns `likely` if the defaults count, and otherwise `certain`.
    pub(crate) fn choose<T: PartialEq>(&self, likely: T, certain: T) -> T {
        if self.accepts(likely == certain) {
            likely
        } else {
            certain
        }
    }

    /// Whether a limit has made a value unknown. It takes the record of the limits.
    pub(crate) fn has_truncated_values(&self) -> bool {
        self.with_defaults
            .take_exceeded_limits()
            .keys()
            .any(|limit| limit.hides_values())
    }

    /// Takes the record of everything that the results so far depend on.
    pub(crate) fn take_footprint(&self) -> Footprint {
        let both = self.with_defaults;
        let other = self.without_defaults;
        Footprint {
            data_files: both.data_files.take(),
            unset_variables: both.find_unset_variables(other),
            outside_readers: both.take_outside_readers(),
            exceeded_limits: both.take_exceeded_limits(),
        }
    }
}
