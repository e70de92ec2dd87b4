//! Renders syntax trees as compact strings, so that tests can compare them with another parser's
//! output or with an expected value. Operators come first and lists are separated by spaces, so
//! `f(a + 1, b[*].c)` becomes `f((+ a 1.0) (* b _.c))`.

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

/// A body as text, with the locations of its names.
pub fn body(body: &Body) -> String {
    Form(None).body(body)
}

pub fn value(expression: &Expression) -> String {
    Form(None).value(expression)
}

/// Renders syntax trees. If it is given the source, it omits the literal text of templates that
/// strip whitespace, because hcl-rs doesn't strip it correctly.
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
            Template(template)
                if self
                    .0
                    .is_some_and(|it| strips_whitespace(it.slice(expression.span))) =>
            {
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

    /// Renders a template's parts, including its literal text only if `literals` is set.
    fn parts(&self, parts: &[TemplatePart], literals: bool) -> String {
        list(parts.iter().filter_map(|it| {
            Some(match it {
                TemplatePart::Literal(text, _) if literals => format!("{text:?}"),
                TemplatePart::Literal(..) => return None,
                TemplatePart::Interpolation(it) => format!("${{{}}}", self.value(it)),
                TemplatePart::If(condition, then, otherwise) => format!(
                    "%{{if {} {{{}}} {{{}}}}}",
                    self.value(condition),
                    self.parts(then, literals),
                    self.parts(otherwise, literals)
                ),
                TemplatePart::For(it) => format!(
                    "%{{for {} in {} {{{}}}}}",
                    names(&it.key, &it.value),
                    self.value(&it.collection),
                    self.parts(&it.body, literals)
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
