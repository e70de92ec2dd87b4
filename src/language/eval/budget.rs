//! Counts the work and the memory of evaluations, and stops them at the [limits](gantrycd_base::limits).

use std::cell::Cell;

use gantrycd_base::limits::Limit;
use gantrycd_base::work::Work;

use super::children::Contents;
use super::functions::RegexCache;
use super::shared_calls::SharedCalls;
use super::value::Value;

/// The bytes of text that one step reads.
pub const BYTES_PER_STEP: usize = 128;

/// The bytes of YAML that one step parses.
pub const YAML_BYTES_PER_STEP: usize = 8;

/// The bytes of call stack that must be free at each level. A level needs up to 8 KiB in a debug
/// build, but it can also parse a block or walk a value.
const STACK_RESERVE: usize = 512 << 10;
const STACK_SEGMENT: usize = 8 << 20;

/// The steps and the memory that the evaluations of one stack have used.
///
/// A method returns false if a limit is exceeded. The caller must then return an unknown value.
#[derive(Default)]
pub struct Budget {
    depth: Cell<usize>,
    /// The steps of all expressions whose evaluation has not ended.
    expression_steps: Cell<usize>,
    stack_steps: Cell<usize>,
    /// The part of them that a kept result has spared.
    spared_steps: Cell<usize>,
    produced_bytes: Cell<usize>,
    kept_values: Cell<usize>,
    /// The limit that caused the last refusal, until it is reported.
    exceeded: Cell<Option<Limit>>,
    /// The compiled patterns. The steps for compiling them are already counted.
    pub(super) regexes: RegexCache,
    pub(super) shared_calls: SharedCalls,
}

/// The part of a budget that some work has used.
#[derive(Clone, Copy)]
pub(super) struct BudgetUse {
    steps: usize,
    produced_bytes: usize,
}

impl Drop for Budget {
    fn drop(&mut self) {
        // A refused request can have added any number.
        let steps = self.stack_steps.get().min(Limit::StackSteps.maximum());
        Work::EvaluationSteps.add(steps - self.spared_steps.get());
    }
}

impl Budget {
    /// Whether a quantity is within a limit.
    pub fn check(&self, limit: Limit, quantity: usize) -> bool {
        let is_allowed = limit.allows(quantity);
        if !is_allowed {
            self.refuse(limit);
        }
        is_allowed
    }

    /// Notes that a limit makes a value unknown. The first limit is the cause of later ones.
    pub fn refuse(&self, limit: Limit) {
        self.exceeded.set(self.exceeded.get().or(Some(limit)));
    }

    /// The limit that was exceeded since the last call.
    pub fn take_exceeded(&self) -> Option<Limit> {
        self.exceeded.take()
    }

    fn add(&self, counter: &Cell<usize>, limit: Limit, quantity: usize) -> bool {
        counter.set(counter.get().saturating_add(quantity));
        self.check(limit, counter.get())
    }

    /// Runs `step` one level deeper. `None` if that is too deep.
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

    /// Runs the evaluation of one expression. Afterwards, its steps count only for the stack.
    pub(super) fn run_expression<T>(&self, evaluate: impl FnOnce() -> T) -> T {
        let steps = self.expression_steps.get();
        let result = evaluate();
        self.expression_steps.set(steps);
        result
    }

    /// Runs a part of an expression. Its use is `None` if it exceeds a limit.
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

    /// Takes a [recorded](Self::record) use again. Takes nothing if that would exceed a limit.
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

    /// Takes steps for the current expression.
    pub(super) fn spend_steps(&self, steps: usize) -> bool {
        self.check(Limit::ProducedText, self.produced_bytes.get())
            && self.add(&self.expression_steps, Limit::ExpressionSteps, steps)
            && self.spend_stack_steps(steps)
    }

    /// Takes steps for work outside of an expression.
    pub fn spend_stack_steps(&self, steps: usize) -> bool {
        self.add(&self.stack_steps, Limit::StackSteps, steps)
    }

    /// Takes a step for each element of a value. `None` if that exceeds a limit.
    pub(super) fn measure(&self, value: &Value) -> Option<Contents> {
        self.check_size(value)
            .filter(|size| self.spend_steps(size.values))
    }

    fn check_size(&self, value: &Value) -> Option<Contents> {
        Some(value.contents()).filter(|size| {
            self.check(Limit::Nesting, size.depth) && self.check(Limit::ValueSize, size.values)
        })
    }

    /// Counts new text.
    pub(super) fn produce_text(&self, bytes: usize) -> bool {
        self.check(Limit::TextLength, bytes)
            && self.add(&self.produced_bytes, Limit::ProducedText, bytes)
    }

    /// Like [`Self::measure`], outside of an expression.
    pub(super) fn measure_for_stack(&self, value: &Value) -> Option<Contents> {
        self.check_size(value)
            .filter(|size| self.spend_stack_steps(size.values))
    }

    /// Counts a value that stays in memory.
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
