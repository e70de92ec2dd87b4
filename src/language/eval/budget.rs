//! Tracks the work and memory spent on evaluating expressions, and enforces the
//! [limits](gantrycd_base::limits) on them.
//!
//! A few nested `for` expressions can take practically forever, so the evaluator charges *steps* as
//! it goes: roughly one per syntax node, collection element or chunk of text. Steps are limited
//! both per expression and per Terraform stack. Once a limit is exceeded, the affected values
//! become unknown.

use std::cell::Cell;

use gantrycd_base::limits::Limit;
use gantrycd_base::work::Work;

use super::children::Contents;
use super::functions::RegexCache;
use super::shared_calls::SharedCalls;
use super::value::Value;

/// The number of bytes of a string that can be read for one step.
pub const BYTES_PER_STEP: usize = 128;

/// The number of bytes of YAML that can be parsed for one step.
pub const YAML_BYTES_PER_STEP: usize = 8;

/// The free call stack space, in bytes, required before each level of recursion. A level itself
/// needs up to 8 KiB in a debug build, but it may also parse a block or traverse a value.
const STACK_RESERVE: usize = 512 << 10;
const STACK_SEGMENT: usize = 8 << 20;

/// The steps and memory used so far by the evaluations in one Terraform stack.
///
/// Methods return `false` or `None` when a limit is exceeded, in which case the caller must produce
/// an unknown value.
#[derive(Default)]
pub struct Budget {
    depth: Cell<usize>,
    /// The steps spent on the expressions that are currently being evaluated.
    expression_steps: Cell<usize>,
    stack_steps: Cell<usize>,
    /// The portion of `stack_steps` that was charged for cached results, without the work being
    /// redone.
    spared_steps: Cell<usize>,
    produced_bytes: Cell<usize>,
    kept_values: Cell<usize>,
    /// The first limit exceeded since [`Self::take_exceeded`] was last called.
    exceeded: Cell<Option<Limit>>,
    /// The compiled regexes, whose compilation has already been charged to this budget.
    pub(super) regexes: RegexCache,
    pub(super) shared_calls: SharedCalls,
}

/// The cost of a piece of work, recorded so that it can be charged again when the result is reused.
#[derive(Clone, Copy)]
pub(super) struct BudgetUse {
    steps: usize,
    produced_bytes: usize,
}

impl Drop for Budget {
    fn drop(&mut self) {
        // Clamp the count, since a rejected request may have added an arbitrarily large amount.
        let steps = self.stack_steps.get().min(Limit::StackSteps.maximum());
        Work::EvaluationSteps.add(steps - self.spared_steps.get());
    }
}

impl Budget {
    /// Whether `quantity` is within `limit`. If it isn't, the limit is recorded as exceeded.
    pub fn check(&self, limit: Limit, quantity: usize) -> bool {
        let is_allowed = limit.allows(quantity);
        if !is_allowed {
            self.refuse(limit);
        }
        is_allowed
    }

    /// Records that exceeding `limit` made a value unknown. An earlier limit that hasn't been
    /// reported yet takes precedence, since it is the root cause.
    pub fn refuse(&self, limit: Limit) {
        self.exceeded.set(self.exceeded.get().or(Some(limit)));
    }

    /// Returns and clears the first limit that was exceeded since the previous call.
    pub fn take_exceeded(&self) -> Option<Limit> {
        self.exceeded.take()
    }

    fn add(&self, counter: &Cell<usize>, limit: Limit, quantity: usize) -> bool {
        counter.set(counter.get().saturating_add(quantity));
        self.check(limit, counter.get())
    }

    /// Runs `step` one recursion level deeper, growing the call stack if necessary. Returns `None`
    /// if that would exceed the depth limit.
    pub fn descend<T>(&self, step: impl FnOnce() -> T) -> Option<T> {
        let depth = self.depth.get();
        if !self.check(Limit::EvaluationDepth, depth + 1) {
            return None;
        }
        self.depth.set(depth + 1);
        let result = stacker::maybe_grow(STACK_RESERVE, STACK_SEGMENT, step);
        self.depth.set(depth);
        Some(result)
    }

    /// Runs the evaluation of one expression. Once it finishes, its steps no longer count toward
    /// the per-expression limit, but still count toward the stack's.
    pub(super) fn run_expression<T>(&self, evaluate: impl FnOnce() -> T) -> T {
        let steps = self.expression_steps.get();
        let result = evaluate();
        self.expression_steps.set(steps);
        result
    }

    /// Runs `work` within the current expression and returns its result and cost. The cost is
    /// `None` if a limit has been exceeded.
    pub(super) fn record<T>(&self, work: impl FnOnce() -> T) -> (T, Option<BudgetUse>) {
        let steps = self.expression_steps.get();
        let bytes = self.produced_bytes.get();
        let result = work();
        let used = BudgetUse {
            steps: self.expression_steps.get() - steps,
            produced_bytes: self.produced_bytes.get() - bytes,
        };
        (result, self.exceeded.get().is_none().then_some(used))
    }

    /// Charges a [recorded](Self::record) cost again, when a cached result is reused. Returns
    /// `false` and charges nothing if that would exceed a limit.
    pub(super) fn try_spend(&self, used: BudgetUse) -> bool {
        let parts = [
            (&self.expression_steps, Limit::ExpressionSteps, used.steps),
            (&self.stack_steps, Limit::StackSteps, used.steps),
            (
                &self.produced_bytes,
                Limit::ProducedText,
                used.produced_bytes,
            ),
        ];
        let fits = |(counter, limit, more): &(&Cell<usize>, Limit, usize)| {
            limit.allows(counter.get().saturating_add(*more))
        };
        if !parts.iter().all(fits) {
            return false;
        }
        for (counter, _, more) in parts {
            counter.set(counter.get() + more);
        }
        self.spared_steps.set(self.spared_steps.get() + used.steps);
        true
    }

    /// Charges `steps` to both the current expression and the stack. This also fails once the stack
    /// has produced too much text.
    pub(super) fn spend_steps(&self, steps: usize) -> bool {
        self.check(Limit::ProducedText, self.produced_bytes.get())
            && self.add(&self.expression_steps, Limit::ExpressionSteps, steps)
            && self.spend_stack_steps(steps)
    }

    /// Charges `steps` to the stack alone, for work outside an expression.
    pub fn spend_stack_steps(&self, steps: usize) -> bool {
        self.add(&self.stack_steps, Limit::StackSteps, steps)
    }

    /// Checks a value's depth and size, and charges one step for each value in it. Returns `None`
    /// if a limit is exceeded.
    pub(super) fn measure(&self, value: &Value) -> Option<Contents> {
        self.check_size(value)
            .filter(|size| self.spend_steps(size.values))
    }

    fn check_size(&self, value: &Value) -> Option<Contents> {
        Some(value.contents()).filter(|size| {
            self.check(Limit::Nesting, size.depth) && self.check(Limit::ValueSize, size.values)
        })
    }

    /// Charges for `bytes` of newly produced text.
    pub(super) fn produce_text(&self, bytes: usize) -> bool {
        self.check(Limit::TextLength, bytes)
            && self.add(&self.produced_bytes, Limit::ProducedText, bytes)
    }

    /// Like [`Self::measure`], but for work outside an expression.
    pub(super) fn spend_stack_steps_for(&self, value: &Value) -> Option<Contents> {
        self.check_size(value)
            .filter(|size| self.spend_stack_steps(size.values))
    }

    /// Charges for a value that will be retained in memory. Returns `false` and charges nothing if
    /// it doesn't fit.
    pub fn keep(&self, value: &Value) -> bool {
        let Some(size) = self.check_size(value) else {
            return false;
        };
        let kept = self.kept_values.get() + size.values;
        let is_kept = self.check(Limit::KeptValues, kept);
        if is_kept {
            self.kept_values.set(kept);
        }
        is_kept
    }
}
