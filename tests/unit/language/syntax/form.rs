//! Renders syntax trees as compact strings, so that tests can compare them with an expected value
//! or with the output of another parser, the `hcl-rs` crate.
//!
//! | HCL       | Rendered as  | Rule                                                     |
//! |-----------|--------------|----------------------------------------------------------|
//! | `a + 1`   | `(+ a 1.0)`  | Operators come first, and numbers are floats.            |
//! | `f(a, b)` | `f(a b)`     | Lists are separated by spaces.                           |
//! | `a[*].b`  | `(* a _.b)`  | In a splat, `_` is the current element.                  |
//! | `"a${b}"` | `""a" ${b}"` | A template lists its parts between an extra pair of `"`. |

use std::fmt::Write as _;

use gantrycd_base::text::Source;
use gantrycd_language::syntax::{
    BinaryOperator, Body, Expression, ExpressionKind, KeyExpression, Name, TemplatePart,
    UnaryOperator,
};

/// Joins words with spaces.
pub fn list(words: impl IntoIterator<Item = String>) -> String {
    words.into_iter().collect::<Vec<_>>().join(" ")
}

/// Renders each attribute as `NAME@SPAN = VALUE`, and then each block as `KEYWORD@SPAN LABELS {…}`.
pub fn body(body: &Body) -> String {
    Form(None).body(body)
}

/// Renders an expression.
pub fn value(expression: &Expression) -> String {
    Form(None).value(expression)
}

/// Renders syntax trees. `Form(None)` renders everything.
///
/// `Form(Some(source))` is for comparing with hcl-rs, which doesn't strip whitespace from templates
/// correctly. It uses the file's source to recognize the templates that strip whitespace, and
/// renders them as `"~…"`, without their literal text.
pub struct Form<'a>(pub Option<&'a Source>);

/// Whether a template strips whitespace, either with `~` markers or as an indented heredoc.
pub fn strips_whitespace(text: &str) -> bool {
    text.starts_with("<<-") || ["{~", "~}"].iter().any(|it| text.contains(it))
}

impl Form<'_> {
    pub fn body(&self, body: &Body) -> String {
        let mut form = String::new();
        for it in &body.attributes {
            let span = it.name.span;
            let _ = writeln!(
                form,
                "{}@{span:?} = {}",
                it.name.text,
                self.value(&it.value)
            );
        }
        for it in &body.blocks {
            let labels = it.labels.iter().map(|it| format!("{:?} ", it.text));
            let labels = labels.collect::<String>();
            let span = it.keyword.span;
            let inner = self.body(&it.body);
            let _ = writeln!(form, "{}@{span:?} {labels}{{\n{inner}}}", it.keyword.text);
        }
        form
    }

    pub fn value(&self, expression: &Expression) -> String {
        use ExpressionKind::*;
        let value = |it: &Expression| self.value(it);
        match &expression.kind {
            Template(template) if self.omits_literals_of(expression) => {
                format!("\"~{}\"", self.parts(&template.parts, false))
            }
            Null => "null".into(),
            Bool(value) => value.to_string(),
            Number(text) => number(text),
            Template(template) => match &template.parts[..] {
                [] => "\"\"".into(),
                [TemplatePart::Literal(text, _)] => format!("{text:?}"),
                parts => format!("\"{}\"", self.parts(parts, true)),
            },
            Tuple(elements) => format!("[{}]", list(elements.iter().map(value))),
            Object(entries) => {
                let entries = entries.iter().map(|it| {
                    let key = match &it.key {
                        KeyExpression::Name(name) => name.text.to_string(),
                        KeyExpression::Expression(key) => value(key),
                    };
                    format!("{key}={}", value(&it.value))
                });
                format!("{{{}}}", list(entries))
            }
            Variable(name) => name.to_string(),
            Attribute(source, name) => format!("{}.{}", value(source), name.text),
            Index(source, key) => format!("{}[{}]", value(source), value(key)),
            Splat(splat) => format!("(* {} {})", value(&splat.source), value(&splat.each)),
            Element => "_".into(),
            Call(call) => format!(
                "{}({}{})",
                call.name.text,
                list(call.arguments.iter().map(value)),
                if call.expands_last { "..." } else { "" }
            ),
            Unary(operator, operand) => {
                let sign = match operator {
                    UnaryOperator::Not => "!",
                    UnaryOperator::Minus => "-",
                };
                format!("({sign} {})", value(operand))
            }
            Binary(operator, left, right) => {
                format!("({} {} {})", sign(*operator), value(left), value(right))
            }
            Conditional(parts) => format!("(? {})", list(parts.iter().map(value))),
            For(it) => {
                let key = it.result_key.as_ref().map(|it| value(it) + "=>");
                format!(
                    "(for {} in {} : {}{}{}{})",
                    names(&it.key, &it.value),
                    value(&it.collection),
                    key.unwrap_or_default(),
                    value(&it.result),
                    if it.is_grouped { "..." } else { "" },
                    it.condition
                        .as_ref()
                        .map_or(String::new(), |it| format!(" if {}", value(it)))
                )
            }
            Parenthesis(inner) => format!("({})", value(inner)),
            Unreadable => "UNREADABLE".into(),
        }
    }

    /// Whether this template's literal text must be left out of a comparison with hcl-rs.
    fn omits_literals_of(&self, template: &Expression) -> bool {
        let Self(source) = self;
        source.is_some_and(|it| strips_whitespace(it.slice(template.span)))
    }

    /// Renders a template's parts, including its literal text only if `with_literals` is set. An
    /// `if` directive becomes `%{if CONDITION {THEN} {ELSE}}`, and a `for` directive becomes
    /// `%{for NAMES in COLLECTION {BODY}}`.
    fn parts(&self, parts: &[TemplatePart], with_literals: bool) -> String {
        list(parts.iter().filter_map(|it| {
            Some(match it {
                TemplatePart::Literal(text, _) if with_literals => format!("{text:?}"),
                TemplatePart::Literal(..) => return None,
                TemplatePart::Interpolation(it) => format!("${{{}}}", self.value(it)),
                TemplatePart::If(condition, then, otherwise) => format!(
                    "%{{if {} {{{}}} {{{}}}}}",
                    self.value(condition),
                    self.parts(then, with_literals),
                    self.parts(otherwise, with_literals)
                ),
                TemplatePart::For(it) => format!(
                    "%{{for {} in {} {{{}}}}}",
                    names(&it.key, &it.value),
                    self.value(&it.collection),
                    self.parts(&it.body, with_literals)
                ),
            })
        }))
    }
}

/// Renders a number in a canonical form. hcl-rs treats a minus sign as part of the number, so that
/// is rendered as a negation to match our parser.
pub fn number(text: &str) -> String {
    if let Some(number) = text.strip_prefix('-') {
        return format!("(- {})", self::number(number));
    }
    match text.parse::<f64>() {
        Ok(number) => format!("{number:?}"),
        Err(_) => format!("NOT A NUMBER: {text}"),
    }
}

/// Returns the symbol of an operator.
pub fn sign(operator: BinaryOperator) -> &'static str {
    use BinaryOperator::*;
    match operator {
        Or => "||",
        And => "&&",
        Equal => "==",
        NotEqual => "!=",
        Less => "<",
        LessOrEqual => "<=",
        Greater => ">",
        GreaterOrEqual => ">=",
        Add => "+",
        Subtract => "-",
        Multiply => "*",
        Divide => "/",
        Modulo => "%",
    }
}

/// Renders the variables of a `for` expression or directive.
fn names(key: &Option<Name>, value: &Name) -> String {
    match key {
        Some(key) => format!("{},{}", key.text, value.text),
        None => value.text.to_string(),
    }
}
