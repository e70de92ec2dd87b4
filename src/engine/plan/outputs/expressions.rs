//! Follows other states' outputs through an expression, and records each output that it reads.
//!
//! ```hcl
//! locals {
//!   net  = data.terraform_remote_state.network.outputs
//!   ids  = [for name in ["vpc_id", "subnet_id"] : local.net[name]]
//!   zone = lookup(local.net, "zone", "a")
//! }
//! ```
//!
//! These locals read three outputs. The plan requires the first two, but `zone` has a fallback. To
//! find them, we compute a *trace* for each subexpression, which says where in its value a state's
//! `outputs` object is.
//!
//! Evaluating conditions and collections is slow, and makes the stack depend on more modules and
//! files. We therefore only do so if a trial pass without their values finds outputs.

use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::Span;
use gantrycd_language::eval::{Location, Value, ValueData};
use gantrycd_language::syntax::{
    Call, EntryExpression, Expression, ExpressionKind, ForExpression, Guard, KeyExpression, Name,
    Part, Splat, TemplatePart,
};

use crate::model::{OutputRead, PossibleRead};

use super::trace::{OutputParts, OutputTrace};
use super::tracer::{OutputTracer, ReadMode, SPLAT_ELEMENT, TraceScope};

/// The evaluation budget spent on tracing one expression node.
const STEPS_PER_NODE: usize = 4;

/// One element of the collection that a loop iterates over.
pub(super) struct LoopElement {
    pub key: Value,
    pub value: Value,
    pub trace: OutputTrace,
}

/// The attribute name or index that an expression uses to select part of a value.
struct SelectedKey<'a> {
    text: &'a str,
    span: Span,
    is_literal: bool,
}

impl OutputTracer<'_> {
    /// Records the reads in an expression, and returns the trace of its value.
    pub(super) fn trace(&self, expression: &Expression, scope: &TraceScope) -> OutputTrace {
        let budget = self.evaluation.budget();
        let selections = self.selections.get();
        let trace = if budget.spend_stack_steps(STEPS_PER_NODE) {
            budget.descend(|| self.dispatch(expression, scope))
        } else {
            None
        };
        let location = || Location::new(&scope.file.path, expression.span);
        self.evaluation.report_refusal(scope.instance, location);
        let trace = trace.unwrap_or_default();
        if self.simulation.is_some() {
            // Test the subexpression separately, since testing the whole argument would miss an
            // error behind an unknown condition or function.
            if self.selections.get() > selections {
                self.test(expression, scope, |_| false);
            }
            self.note_selection(&trace);
        }
        trace
    }

    fn dispatch(&self, expression: &Expression, scope: &TraceScope) -> OutputTrace {
        let span = expression.span;
        match &expression.kind {
            ExpressionKind::Variable(name) => scope.find_variable(name).unwrap_or_default(),
            ExpressionKind::Element => scope.find_variable(SPLAT_ELEMENT).unwrap_or_default(),
            ExpressionKind::Parenthesis(inner) => self.trace(inner, scope),
            ExpressionKind::Attribute(source, name) => {
                self.trace_attribute(source, name, span, scope)
            }
            ExpressionKind::Index(source, key) => {
                self.trace_index((source, &self.trace(source, scope)), key, span, scope)
            }
            ExpressionKind::Tuple(elements) => {
                OutputTrace::list(elements.iter().map(|element| self.trace(element, scope)))
            }
            ExpressionKind::Object(entries) => self.trace_object(entries, scope),
            ExpressionKind::Template(template) => match &template.parts[..] {
                [TemplatePart::Interpolation(only)] => self.trace(only, scope),
                _ => self.trace_parts(&expression.parts(), scope),
            },
            ExpressionKind::Splat(splat) => self.trace_splat(splat, scope),
            ExpressionKind::Call(call) => self.trace_call(call, span, scope),
            ExpressionKind::For(node) => self.trace_for(node, scope),
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                self.trace(condition, scope);
                self.trace_branches(condition, scope, &|is_true, scope| {
                    self.trace(if is_true { then } else { otherwise }, scope)
                })
            }
            _ => self.trace_parts(&expression.parts(), scope),
        }
    }

    /// Records the reads in subexpressions whose values don't appear unchanged in the result.
    fn trace_parts(&self, parts: &[Part], scope: &TraceScope) -> OutputTrace {
        for part in parts {
            self.trace_part(part, scope);
        }
        OutputTrace::Empty
    }

    fn trace_part(&self, part: &Part, scope: &TraceScope) -> OutputTrace {
        let (guard, parts) = match part {
            Part::Plain(expression) => return self.trace(expression, scope),
            Part::Guarded(guard, parts) => (*guard, &parts[..]),
        };
        // `try` returns one of its arguments, so a single part keeps its trace.
        let trace_single = |scope: &TraceScope| match parts {
            [only] => self.trace_part(only, scope),
            _ => self.trace_parts(parts, scope),
        };
        match guard {
            Guard::Equals(condition, expected) => {
                self.trace_branches(condition, scope, &|value, scope| {
                    self.trace_parts(if value == expected { parts } else { &[] }, scope)
                })
            }
            Guard::Loop {
                collection,
                key,
                value,
            } => {
                let collection = (collection, self.trace(collection, scope));
                self.trace_loop(collection, scope, &mut |element, scope| {
                    self.trace_parts(parts, &element.bind(key, value, scope))
                });
                OutputTrace::Empty
            }
            Guard::AllFail(earlier) if self.is_testing(scope) => {
                trace_single(&scope.branch_on(self.reaches_fallback(earlier, scope)))
            }
            Guard::AllFail(_) | Guard::Fallback => trace_single(&scope.branch(false)),
        }
    }

    fn trace_attribute(
        &self,
        source: &Expression,
        name: &Name,
        reference: Span,
        scope: &TraceScope,
    ) -> OutputTrace {
        if let Some(root @ ("local" | "var" | "module")) = root_name(source, scope) {
            return self.trace_symbol(scope.instance, &[root, &name.text]);
        }
        if let ExpressionKind::Attribute(root, data_type) = &source.kind
            && root_name(root, scope) == Some("data")
        {
            return self.trace_symbol(scope.instance, &["data", &data_type.text, &name.text]);
        }
        let trace = self.trace(source, scope);
        if self.simulation.is_some() {
            return self.follow_selection((source, &trace), &name.text, scope);
        }
        let key = SelectedKey {
            text: &name.text,
            span: name.span,
            is_literal: true,
        };
        self.select(&trace, &key, reference, scope)
    }

    fn trace_index(
        &self,
        (expression, source): (&Expression, &OutputTrace),
        key: &Expression,
        reference: Span,
        scope: &TraceScope,
    ) -> OutputTrace {
        self.trace(key, scope);
        if source.is_empty() {
            return OutputTrace::Empty;
        }
        let Some(text) = self.evaluate(key, scope).to_visible_text() else {
            self.note_selection(source);
            self.escape(source.own_parts(None), reference, scope);
            self.lose(source.own_parts(None), scope);
            return source.get(None);
        };
        if self.simulation.is_some() {
            return self.follow_selection((expression, source), &text, scope);
        }
        let key = SelectedKey {
            text: &text,
            span: key.text_span(),
            is_literal: key.literal().is_some() && !text.is_empty(),
        };
        self.select(source, &key, reference, scope)
    }

    /// Selects `key` from a traced value, and records a read if that value is a state's `outputs`
    /// object.
    fn select(
        &self,
        source: &OutputTrace,
        key: &SelectedKey,
        reference: Span,
        scope: &TraceScope,
    ) -> OutputTrace {
        self.note_selection(source);
        for alternative in source.alternatives() {
            if let OutputTrace::Outputs(outputs) = alternative
                && scope.mode > ReadMode::Unrecorded
            {
                // If the outputs are just one alternative, as in `merge`, the key may come from a
                // fallback instead.
                let is_selected =
                    matches!(source, OutputTrace::Outputs(_)) || outputs.uncertainty.is_some();
                let may_fail = scope.mode == ReadMode::Required
                    && is_selected
                    && !outputs.may_have_default(key.text);
                let uncertainty = outputs.uncertainty.as_ref().or(scope.uncertainty.as_ref());
                let uncertainty = if may_fail { uncertainty } else { None }.cloned();
                let state = outputs.state.clone();
                let name = key.text.into();
                let location = Location::new(&scope.file.path, key.span);
                if !outputs.is_glob {
                    self.reads.borrow_mut().push(OutputRead {
                        state,
                        name,
                        location,
                        reference,
                        is_literal: key.is_literal,
                        is_required: may_fail && uncertainty.is_none(),
                        uncertainty,
                        is_mocked_without_outputs: false,
                        module_node: Some(self.evaluation.module_node(scope.instance)),
                    });
                } else if uncertainty.is_some() {
                    let name = Some(name);
                    let read = PossibleRead {
                        state,
                        name,
                        uncertainty,
                    };
                    self.possible_reads.borrow_mut().insert((read, location));
                }
            }
        }
        source.get(Some(key.text))
    }

    /// Records the reads in an unparsed reference such as `local.net.vpc_id`. `start` is its offset
    /// in the file.
    pub(super) fn trace_text(&self, reference: &str, start: usize, scope: &TraceScope) {
        let names: Vec<_> = reference.split('.').collect();
        let length = if names[0] == "data" { 3 } else { 2 };
        let Some((symbol, keys)) = names.split_at_checked(length) else {
            return;
        };
        let mut trace = self.trace_symbol(scope.instance, symbol);
        let mut end = start + symbol.join(".").len();
        for &text in keys {
            let span = Span::new(end + 1, end + 1 + text.len());
            end = span.range().end;
            let key = SelectedKey {
                text,
                span,
                is_literal: true,
            };
            trace = self.select(&trace, &key, Span::new(start, end), scope);
        }
    }

    fn note_selection(&self, source: &OutputTrace) {
        self.selections
            .set(self.selections.get() + usize::from(!source.is_empty()));
    }

    /// Traces `part` in `ReadMode::Trial`, without evaluating any values. Returns the trace if that
    /// is sufficient, or `None` if the caller has to trace it again with values.
    fn try_without_values(
        &self,
        scope: &TraceScope,
        part: impl FnOnce(&TraceScope) -> OutputTrace,
    ) -> Option<OutputTrace> {
        let selections = self.selections.get();
        let trace = part(&scope.at_most(ReadMode::Trial));
        let may_read = scope.mode > ReadMode::Unrecorded && self.selections.get() > selections;
        (scope.mode == ReadMode::Trial || trace.is_empty() && !may_read).then_some(trace)
    }

    /// Calls `branch` for both outcomes of a condition. Returns the trace of the chosen branch, or
    /// of both if the condition is unknown.
    fn trace_branches(
        &self,
        condition: &Expression,
        scope: &TraceScope,
        branch: &dyn Fn(bool, &TraceScope) -> OutputTrace,
    ) -> OutputTrace {
        let trial = self.try_without_values(scope, |scope| {
            OutputTrace::uncertain([branch(true, scope), branch(false, scope)])
        });
        trial.unwrap_or_else(|| {
            let chosen = self.evaluate(condition, scope).as_bool();
            // `can(outputs.vpc)` is true for the current outputs, but becomes false once that
            // output is removed.
            let tests_outputs = || {
                let trace = |scope: &TraceScope| self.trace(condition, scope);
                self.try_without_values(scope, trace).is_none()
            };
            let is_guarded = self.may_guard(condition) && (chosen.is_none() || tests_outputs());
            let scope = scope.branch(!is_guarded);
            let [then, otherwise] = [true, false]
                .map(|value| branch(value, &scope.branch_on(chosen.map(|it| it == value))));
            match chosen {
                Some(true) => then,
                Some(false) => otherwise,
                None => OutputTrace::uncertain([then, otherwise]),
            }
        })
    }

    /// Calls `body` for each element of a collection and returns `None`. If the elements aren't
    /// needed, aren't known, or are too many, or if there are none, it traces a single unknown
    /// element instead and returns that trace.
    pub(super) fn trace_loop(
        &self,
        (collection, trace): (&Expression, OutputTrace),
        scope: &TraceScope,
        body: &mut dyn FnMut(LoopElement, &TraceScope) -> OutputTrace,
    ) -> Option<OutputTrace> {
        self.escape(trace.own_parts(None), collection.span, scope);
        let trial =
            self.try_without_values(scope, |scope| body(LoopElement::unknown(&trace), scope));
        if trial.is_some() {
            return trial;
        }
        let value = self.evaluate(collection, scope);
        let elements = known_elements(&value);
        self.iterations.set(self.iterations.get() + elements.len());
        let is_too_long = !Limit::TracedElements.allows(self.iterations.get());
        if is_too_long {
            let location = Location::new(&scope.file.path, collection.span);
            self.evaluation
                .report_limit(Limit::TracedElements, scope.instance, location);
        }
        if elements.is_empty() || is_too_long {
            let is_empty = value.is_known() && value.children().next().is_none();
            let scope = scope.branch_on((is_empty || self.may_guard(collection)).then_some(false));
            return Some(body(LoopElement::unknown(&trace), &scope));
        }
        for (key, value) in elements {
            let trace = trace.get(key.to_visible_text().as_deref());
            body(LoopElement { key, value, trace }, scope);
        }
        None
    }

    fn trace_for(&self, node: &ForExpression, scope: &TraceScope) -> OutputTrace {
        let mut entries = Vec::new();
        let collection = self.trace(&node.collection, scope);
        let derived = self.escape(collection.own_parts(None), node.collection.span, scope);
        let any = self.trace_loop(
            (&node.collection, collection),
            scope,
            &mut |element, scope| {
                let scope = element.bind(node.key.as_ref(), &node.value, scope);
                let is_included = node.condition.as_ref().map_or(Some(true), |condition| {
                    self.trace(condition, &scope);
                    self.evaluate(condition, &scope).as_bool()
                });
                let scope = scope.branch_on(is_included);
                let key = match &node.result_key {
                    Some(key) => {
                        self.trace(key, &scope);
                        self.evaluate(key, &scope).to_visible_text()
                    }
                    None => Some(entries.len().to_string().into()),
                };
                let mut trace = self.trace(&node.result, &scope);
                if node.is_grouped {
                    trace = OutputTrace::repeated(trace);
                }
                if is_included != Some(false) && scope.mode != ReadMode::Trial {
                    entries.push((is_included.and(key), trace.clone()));
                }
                trace
            },
        );
        any.map_or_else(|| collect_entries(entries), OutputTrace::repeated)
            .or(derived)
    }

    fn trace_splat(&self, splat: &Splat, scope: &TraceScope) -> OutputTrace {
        let source = self.trace(&splat.source, scope);
        let elements = source.splat_elements().into_iter().map(|(index, element)| {
            let mut scope = scope.branch(index.is_some());
            scope.traces.push((SPLAT_ELEMENT, element));
            (index, self.trace(&splat.each, &scope))
        });
        collect_entries(elements.collect())
    }

    fn trace_object(&self, entries: &[EntryExpression], scope: &TraceScope) -> OutputTrace {
        let entries = entries.iter().map(|entry| {
            if let KeyExpression::Expression(key) = &entry.key {
                self.trace(key, scope);
            }
            let key = entry.key.literal().map(|(text, _)| text.into());
            (key, self.trace(&entry.value, scope))
        });
        collect_entries(entries.collect())
    }

    fn trace_call(&self, call: &Call, reference: Span, scope: &TraceScope) -> OutputTrace {
        let function = call.name.text.trim_start_matches("core::");
        if let ("lookup", [source, key, defaults @ ..]) = (function, &call.arguments[..]) {
            let default = OutputTrace::uncertain(defaults.iter().map(|it| self.trace(it, scope)));
            let trace = self.trace(source, scope);
            return self
                .trace_index(
                    (source, &trace),
                    key,
                    reference,
                    &scope.branch(defaults.is_empty()),
                )
                .or(default);
        }
        let traces: Vec<_> = call
            .parts()
            .map(|part| self.trace_part(&part, scope))
            .collect();
        let all_parts = || {
            traces
                .iter()
                .flat_map(OutputTrace::all_parts)
                .collect::<OutputParts>()
        };
        let from_keys =
            |source: &OutputTrace| self.escape(source.own_parts(None), reference, scope);
        match (function, &traces[..]) {
            _ if call.expands_last => self.escape(all_parts(), reference, scope),
            ("sensitive" | "nonsensitive" | "tomap" | "tolist", [same])
            | ("try", [same @ OutputTrace::Outputs(_), ..]) => same.clone(),
            ("one", [list]) => list.get(Some("0")),
            ("element", [list, _]) => list.get(None),
            ("values", [object]) => OutputTrace::repeated(object.get(None)).or(from_keys(object)),
            ("keys" | "length", [source]) => from_keys(source),
            ("try" | "merge" | "coalesce", _) => OutputTrace::uncertain(traces.iter().cloned()),
            ("can", _) => OutputTrace::Empty,
            _ => {
                // We can't see the conditions inside a template or the code of a provider function.
                if function.starts_with("template") || function.starts_with("provider::") {
                    self.lose(all_parts(), scope);
                }
                self.escape(all_parts(), reference, scope)
            }
        }
    }
}

impl LoopElement {
    fn unknown(collection: &OutputTrace) -> Self {
        Self {
            key: Value::unknown(),
            value: Value::unknown(),
            trace: collection.get(None),
        }
    }

    /// Returns a scope in which the variables of a `for` are bound to this element.
    fn bind<'a>(
        self,
        key: Option<&'a Name>,
        value: &'a Name,
        outer: &TraceScope<'a>,
    ) -> TraceScope<'a> {
        let mut scope = outer.clone();
        if let Some(key) = key {
            scope.bind(&key.text, self.key, OutputTrace::Empty);
        }
        scope.bind(&value.text, self.value, self.trace);
        scope
    }
}

/// Returns the name if `expression` is a bare identifier such as `local`, and isn't a loop
/// variable.
fn root_name<'a>(expression: &'a Expression, scope: &TraceScope) -> Option<&'a str> {
    match &expression.kind {
        ExpressionKind::Variable(name) if scope.find_variable(name).is_none() => Some(name),
        _ => None,
    }
}

/// Returns a collection's keys and values, or nothing if they are unknown or sensitive.
fn known_elements(collection: &Value) -> Vec<(Value, Value)> {
    let elements = collection.elements().iter().cloned();
    match &collection.data {
        _ if collection.is_sensitive() => Vec::new(),
        ValueData::Set(..) if collection.is_wholly_known() => {
            elements.clone().zip(elements).collect()
        }
        ValueData::Tuple(_) | ValueData::List(..) => {
            (0..).map(Value::integer).zip(elements).collect()
        }
        ValueData::Object(entries) | ValueData::Map(_, entries) => entries
            .iter()
            .map(|entry| (Value::text(&entry.key), entry.value.clone()))
            .collect(),
        _ => Vec::new(),
    }
}

/// Builds a collection's trace from its entries. If any key is unknown, all keys are treated as
/// unknown.
fn collect_entries(entries: Vec<(Option<Arc<str>>, OutputTrace)>) -> OutputTrace {
    let (keys, traces): (Vec<_>, Vec<_>) = entries.into_iter().unzip();
    match keys.into_iter().collect::<Option<Vec<_>>>() {
        Some(keys) => OutputTrace::object(keys.into_iter().zip(traces)),
        None => OutputTrace::repeated(OutputTrace::uncertain(traces)),
    }
}
