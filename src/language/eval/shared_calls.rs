//! Caches function calls on large collections, so that all instances of a block can share one
//! result.
//!
//! An expression such as `keys(var.rules)[count.index]` is evaluated once per instance. Recomputing
//! `keys` each time would take quadratic time, and use up the step budget that limits an
//! evaluation.

use std::cell::RefCell;
use std::collections::VecDeque;

use gantrycd_base::text::Span;

use super::convert::EvalResult;
use super::evaluate::{Evaluator, Frame};
use super::functions::{self, Function};
use super::value::{Location, Value};
use crate::syntax::Call;

/// The functions whose results can be cached. They only take collections, and their results depend
/// on nothing but their arguments.
const FUNCTIONS: &str = "compact concat distinct flatten keys merge sort tolist tomap toset values";

/// The minimum number of elements or entries in a cached result. Smaller results are recomputed
/// each time, so that they don't evict large ones.
const MIN_CHILDREN: usize = 16;
const CAPACITY: usize = 64;

/// The cached calls, most recently added first.
pub(super) type SharedCalls = RefCell<VecDeque<SharedCall>>;

pub(super) struct SharedCall {
    location: Location,
    arguments: Vec<Value>,
    result: Value,
    may_be_error: bool,
}

impl Evaluator<'_> {
    pub(super) fn find_shared_function(&self, call: &Call) -> Option<&'static Function> {
        let name = FUNCTIONS.split(' ').find(|name| *name == call.name.text)?;
        // An inspection (an evaluation for display) has to scan every argument for secrets.
        if call.expands_last
            || self.in_template
            || self.scope.is_inspection()
            || self.scope.has_function(name)
        {
            return None;
        }
        functions::find(name)
    }

    /// Evaluates a call, or reuses a cached result from the same call site with the same arguments.
    ///
    /// A cache hit doesn't charge the budget for the size of the result, so this must only be
    /// called from [`Self::eval_for_selection`].
    pub(super) fn eval_shared_call(
        &self,
        function: &Function,
        call: &Call,
        span: Span,
        frame: Frame<'_>,
    ) -> EvalResult {
        let arguments = call
            .arguments
            .iter()
            .map(|it| self.eval_for_selection(it, frame));
        let arguments = arguments.collect::<Result<Vec<_>, _>>()?;
        let location = self.location(span);
        let is_same = |known: &&SharedCall| {
            known.location == location
                && known
                    .arguments
                    .iter()
                    .zip(&arguments)
                    .all(|(a, b)| a.shares_children_with(b))
        };
        if let Some(known) = self.budget.shared_calls.borrow().iter().find(is_same) {
            if known.may_be_error {
                self.note_possible_error();
            }
            return Ok(known.result.clone());
        }
        let (result, possible_errors) = self.count_possible_errors(|| {
            self.finish_operation(
                self.call_function(&call.name.text, function, arguments.clone(), span),
                None,
            )
        });
        if let Ok(result) = &result
            && result.child_count() >= MIN_CHILDREN
        {
            let mut calls = self.budget.shared_calls.borrow_mut();
            calls.truncate(CAPACITY - 1);
            calls.push_front(SharedCall {
                location,
                arguments,
                result: result.clone(),
                may_be_error: possible_errors > 0,
            });
        }
        result
    }
}
