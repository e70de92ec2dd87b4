//! Extracts the known parts of a string whose full value is unknown, so that it can still be
//! compared with other strings.
//!
//! ```hcl
//! variable "project" {}
//! locals { prefix = "/${var.project}" }
//! resource "aws_cloudwatch_log_group" "web" { name = "${local.prefix}/web" }
//! ```
//!
//! The log group's name matches the pattern `/*/web`. That proves it can't be `/shop/app`, whatever
//! value the variable has.

use std::cell::RefCell;

use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::eval::{Location, TextPattern, Value};
use gantrycd_language::syntax::{Expression, ExpressionKind, TemplatePart};
use rustc_hash::FxHashMap;

use super::scope::EvaluationScope;
use super::{BlockInstance, Evaluation, InstanceId, ModuleSymbol, Repetition};

/// Caches the patterns of variables, locals and outputs per module instance, since most names are
/// built from the same few symbols.
pub(super) type SymbolPatterns = RefCell<FxHashMap<(InstanceId, ModuleSymbol), TextPattern>>;

impl Evaluation<'_> {
    /// Returns the known parts of an argument, or `None` if it isn't set. A value that may be null
    /// has no known parts.
    pub(crate) fn argument_pattern(
        &self,
        instance: &BlockInstance,
        name: &str,
    ) -> Option<TextPattern> {
        let argument = instance.block.attribute(name)?;
        Some(self.pattern_in(
            instance.module_instance,
            &instance.repetition,
            argument.file,
            &argument.value,
        ))
    }

    /// Returns the known parts of an expression, evaluated in the given module and block instance.
    pub(crate) fn pattern_in(
        &self,
        instance: InstanceId,
        repetition: &Repetition,
        file: &ConfigFile,
        expression: &Expression,
    ) -> TextPattern {
        let scope = EvaluationScope {
            evaluation: self,
            instance,
            repetition,
            file,
            loop_variables: &[],
        };
        scope.pattern(expression)
    }

    fn append_symbol(&self, instance: InstanceId, symbol: ModuleSymbol, pattern: &mut TextPattern) {
        let key = (instance, symbol);
        if let Some(known) = self.symbol_patterns.borrow().get(&key) {
            return pattern.append(known);
        }
        // Cache an unknown pattern first, so that a cyclic definition terminates.
        self.symbol_patterns
            .borrow_mut()
            .insert(key.clone(), TextPattern::unknown());
        let value = self.symbol_value(instance, key.1.clone());
        let found = self.known_or(value.as_ref(), || self.definition_pattern(instance, &key.1));
        pattern.append(&found);
        self.symbol_patterns.borrow_mut().insert(key, found);
    }

    /// Returns a literal pattern if `value` is a known, non-sensitive string, and otherwise falls
    /// back to `parts`.
    fn known_or(
        &self,
        value: Option<&Value>,
        parts: impl FnOnce() -> Option<TextPattern>,
    ) -> TextPattern {
        if let Some(text) = value.and_then(Value::to_visible_text) {
            return TextPattern::from(&*text);
        }
        if self.is_inspection && value.is_some_and(Value::is_sensitive) {
            // Looking at the definition could reveal the secret, which may not be marked as
            // sensitive there.
            return TextPattern::unknown();
        }
        parts()
            .filter(TextPattern::has_text)
            .unwrap_or_else(TextPattern::unknown)
    }

    fn definition_pattern(
        &self,
        instance: InstanceId,
        symbol: &ModuleSymbol,
    ) -> Option<TextPattern> {
        let module = &self.tree.nodes()[self.module_node(instance)].module;
        let constraint = match symbol {
            ModuleSymbol::Variable(name) => module.variables.get(name)?.attribute("type"),
            ModuleSymbol::Output(name) => module.outputs.get(name)?.attribute("type"),
            ModuleSymbol::Local(_) => None,
        };
        if constraint.is_some_and(|it| !keeps_text(&it.value)) {
            return None;
        }
        let definition = self.find_definition(instance, symbol)?;
        Some(definition.scope().pattern(&definition.argument.value))
    }
}

/// Whether converting a string to this type constraint leaves it unchanged.
fn keeps_text(constraint: &Expression) -> bool {
    matches!(
        &constraint.kind,
        ExpressionKind::Variable(name) if matches!(&**name, "string" | "any")
    )
}

pub(super) fn is_directive(part: &TemplatePart) -> bool {
    matches!(part, TemplatePart::If(..) | TemplatePart::For(_))
}

impl EvaluationScope<'_> {
    pub(super) fn pattern(&self, expression: &Expression) -> TextPattern {
        let mut pattern = TextPattern::default();
        self.append(expression, &mut pattern);
        pattern
    }

    fn append(&self, expression: &Expression, pattern: &mut TextPattern) {
        let budget = self.evaluation.budget();
        if budget
            .descend(|| self.append_parts(expression, pattern))
            .is_none()
        {
            pattern.push_gap();
        }
        let location = || Location::new(&self.file.path, expression.span);
        self.evaluation.report_refusal(self.instance, location);
    }

    /// Appends the known parts of an expression to `pattern`. Templates without directives and
    /// plain symbol references bypass the evaluator, which would do the extra work of tracking
    /// where values come from.
    fn append_parts(&self, expression: &Expression, pattern: &mut TextPattern) {
        if let ExpressionKind::Template(template) = &expression.kind
            && !template.parts.iter().any(is_directive)
        {
            self.append_template(&template.parts, pattern);
        } else if let Some((instance, symbol)) =
            self.evaluation.find_symbol(self.instance, expression)
        {
            self.evaluation.append_symbol(instance, symbol, pattern);
        } else {
            let value = self.evaluation.evaluate_in(self, expression);
            pattern.append(
                &self
                    .evaluation
                    .known_or(Some(&value), || self.known_parts(expression, &value)),
            );
        }
    }

    fn append_template(&self, parts: &[TemplatePart], pattern: &mut TextPattern) {
        for part in parts {
            match part {
                TemplatePart::Literal(text, _) => pattern.push_text(text),
                TemplatePart::Interpolation(inner) => self.append(inner, pattern),
                TemplatePart::If(..) | TemplatePart::For(_) => pattern.push_gap(),
            }
        }
    }

    fn known_parts(&self, expression: &Expression, value: &Value) -> Option<TextPattern> {
        match &expression.kind {
            ExpressionKind::Template(template) => {
                let mut pattern = TextPattern::default();
                self.append_template(&template.parts, &mut pattern);
                Some(pattern)
            }
            ExpressionKind::Parenthesis(inner) => Some(self.pattern(inner)),
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                let is_true = self.evaluation.evaluate_in(self, condition).as_bool()?;
                Some(self.pattern(if is_true { then } else { otherwise }))
            }
            ExpressionKind::Call(call) if call.name.text == "coalesce" && !call.expands_last => {
                let choice = call.arguments.iter().find(|choice| {
                    let value = self.evaluation.evaluate_in(self, choice);
                    !value.is_null() && value.as_text() != Some("")
                });
                Some(self.pattern(choice?))
            }
            _ => value.visible_pattern(),
        }
    }
}
