//! Calls a function on a large collection once for all instances of a block.
//!
//! Otherwise `keys(var.rules)[count.index]` would take steps for the square of the entries.

use std::cell::RefCell;
use std::collections::VecDeque;

use gantrycd_base::text::Span;

use super::convert::EvalResult;
use super::evaluate::{Evaluator, Frame};
use super::functions::{self, Function};
use super::value::{Location, Value};
use crate::syntax::Call;

/// These take only collections, and their result depends on nothing else.
const FUNCTIONS: &str = "compact concat distinct flatten keys merge sort tolist tomap toset values";

/// A smaller result is built each time, so that it does not displace a large one.
const MIN_CHILDREN: usize = 16;
const CAPACITY: usize = 64;

/// The latest one comes first.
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
        // An inspection searches each argument for secrets.
        if call.expands_last
            || self.in_template
            || self.scope.is_inspection()
            || self.scope.has_function(name)
        {
            return None;
        }
        functions::find(name)
    }

    /// Evaluates a call, or reuses its large result for the same arguments. A repeated call takes
    /// no steps for its result, so it serves only [`Self::eval_source`].
    pub(super) fn eval_shared_call(
        &self,
        function: &Function,
        call: &Call,
        span: Span,
        frame: Frame<'_>,
    ) -> EvalResult {
        let arguments = call.arguments.iter().map(|it| self.eval_source(it, frame));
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
