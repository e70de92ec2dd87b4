//! Decides whether the default of a root variable can be trusted, given that the user may override
//! it with `-var` or an environment variable.
//!
//! ```hcl
//! # In the state, the topic is named "sales".
//! variable "topic" { default = "orders" }
//! resource "aws_sns_topic" "main" { name = var.topic }
//! ```
//!
//! The default alone doesn't prove that the topic will be replaced.
//!
//! A stack is therefore evaluated both with and without its defaults. A prediction for a new object
//! may rely on a default only if nothing suggests that the stack receives other values. For an
//! existing object, the state is stronger evidence than any default.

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

/// Tests whether an evaluation certainly produces a different ID for a resource instance than the
/// one in the state.
type IdTest = fn(&Evaluation, &StateRow, are_names_confirmed: bool) -> bool;

/// A result computed from the configuration, along with how far it can be trusted.
#[derive(PartialEq, Debug)]
pub(crate) enum Evaluated<T> {
    /// The result holds whichever values a pipeline passes.
    Certain(T),
    /// The result depends on a root variable's default, and nothing suggests that the stack
    /// receives other values. That is enough for a new object, but for an existing one the state is
    /// stronger evidence.
    ByDefault(T),
    Unknown(Uncertainty),
}

/// The evaluations of a stack with and without the defaults of its root variables. They are the
/// same evaluation if no variable relies on its default.
///
/// Queries should call [`Self::evaluate`] or [`Self::evaluate_parts`] instead of choosing one of
/// the two.
pub(crate) struct Evaluations<'a> {
    pub stack: &'a StackContext,
    pub tree: &'a ModuleTree,
    pub with_defaults: &'a Evaluation<'a>,
    /// Treats a variable that only has a default as unknown. This suits existing objects, for which
    /// the state is stronger evidence than a default.
    pub without_defaults: &'a Evaluation<'a>,
    has_other_id: IdTest,
    /// The resource instances whose names, evaluated without defaults, match the state.
    confirmed_rows: RefCell<FxHashSet<RowId>>,
    /// Whether any ID in the state contradicts the defaults. This is slow to compute, so it's done
    /// on first use.
    are_contradicted: OnceCell<bool>,
    /// The module of the most recently queried address. Consecutive resource instances usually
    /// belong to the same module.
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

    /// Whether any root variable relies on its default, so that the two evaluations differ.
    pub(crate) fn have_defaults(&self) -> bool {
        !std::ptr::eq(self.with_defaults, self.without_defaults)
    }

    /// Returns the evaluation with defaults, or the one without if the stack is known to receive
    /// other values.
    pub(crate) fn likely(&self) -> &'a Evaluation<'a> {
        if self.stack.completeness.inputs.is_partial() {
            self.without_defaults
        } else {
            self.with_defaults
        }
    }

    /// Records that no default can change a resource instance's names, so they don't need to be
    /// evaluated again.
    pub(crate) fn confirm_names(&self, row: RowId) {
        self.confirmed_rows.borrow_mut().insert(row);
    }

    /// Whether a result can be trusted. One that may depend on a default is rejected if the stack's
    /// inputs are only partly known, or if an ID in its state contradicts the defaults.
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

    /// Evaluates a result that is either fully known or unknown, falling back to the defaults if
    /// they can be trusted. `find` returns `None` for an unknown result.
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

    /// Evaluates a value that may be partly known, such as a list. `find` extracts results from the
    /// known parts. If any parts remain unknown, a single [`Evaluated::Unknown`] at the end
    /// represents them all.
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

    /// Returns the most complete result that can be trusted for a new object. The defaults are only
    /// used if the result is incomplete without them and they can be trusted.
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

    /// Like `prove`, but uses two other evaluations, which must have the same inputs as these.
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

    /// Returns `likely` if the defaults can be trusted, and `certain` otherwise.
    pub(crate) fn choose<T: PartialEq>(&self, likely: T, certain: T) -> T {
        if self.accepts(likely == certain) {
            likely
        } else {
            certain
        }
    }

    /// Whether exceeding a limit has made any value unknown. This clears the record of exceeded
    /// limits.
    pub(crate) fn has_truncated_values(&self) -> bool {
        self.with_defaults
            .take_exceeded_limits()
            .keys()
            .any(|limit| limit.hides_values())
    }

    /// Removes and returns the record of everything that the results so far depend on.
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
