//! Texts with interpolations and directives, and template files.
//!
//! See <https://github.com/hashicorp/hcl/blob/v2.23.0/hclsyntax/expression_template.go>.

use std::path::Path;
use std::sync::Arc;

use super::budget::BYTES_PER_STEP;
use super::convert::{EvalError, EvalResult, convert, to_bool};
use super::evaluate::{Evaluator, ForVariables, Frame};
use super::scope::{ResolvedReference, Scope};
use super::types::Type;
use super::value::{KeyLookup, Location, Marks, Value, ValueData};
use crate::syntax::{Expression, ExpressionKind, TemplatePart, parse_template};
use crate::text::{Source, Span};

/// The text that a template has produced so far.
#[derive(Default)]
struct TemplateText {
    text: String,
    marks: Marks,
    is_unknown: bool,
}

impl Evaluator<'_> {
    pub(super) fn eval_template(&self, expression: &Expression, frame: Frame<'_>) -> EvalResult {
        let ExpressionKind::Template(template) = &expression.kind else {
            return self.eval(expression, frame);
        };
        // `"${value}"` keeps the type of the value
        if let [TemplatePart::Interpolation(inner)] = &template.parts[..] {
            return self.eval(inner, frame);
        }
        let value = self.eval_parts(&template.parts, frame)?;
        Ok(self.fill_origins(value, expression.span))
    }

    fn eval_parts(&self, parts: &[TemplatePart], frame: Frame<'_>) -> EvalResult {
        let mut text = TemplateText::default();
        for part in parts {
            self.append_part(part, frame, &mut text)?;
        }
        let value = if text.is_unknown {
            Value::unknown_of(Type::Text)
        } else {
            Value::text(&text.text)
        };
        Ok(value.with_marks(text.marks))
    }

    fn append_part(
        &self,
        part: &TemplatePart,
        frame: Frame<'_>,
        text: &mut TemplateText,
    ) -> Result<(), EvalError> {
        match part {
            TemplatePart::Literal(literal, _) => self.append_text(literal, text),
            TemplatePart::Interpolation(inner) => {
                self.append_value(&self.eval(inner, frame)?, text)?;
            }
            TemplatePart::If(condition, then, otherwise) => {
                let condition = self.eval(condition, frame)?;
                let is_true = to_bool(&condition)?;
                let eval_branch =
                    |parts| self.count_possible_errors(|| self.eval_parts(parts, frame));
                let (then, otherwise) = (eval_branch(then), eval_branch(otherwise));
                // a sensitive branch makes the text sensitive even if it is not taken
                let sensitive_mark = |result: &EvalResult| {
                    let marks = result
                        .as_ref()
                        .map_or(Marks::default(), |value| value.marks);
                    marks.only_sensitive()
                };
                text.marks |=
                    condition.marks | sensitive_mark(&then.0) | sensitive_mark(&otherwise.0);
                let (taken, other) = match is_true {
                    Some(true) => (then, otherwise),
                    Some(false) => (otherwise, then),
                    None => {
                        self.set_unknown(text);
                        return Ok(());
                    }
                };
                self.discard_possible_errors(other.1);
                self.append_value(&taken.0?, text)?;
            }
            TemplatePart::For(node) => {
                let collection = self.eval(&node.collection, frame)?;
                text.marks |= collection.marks;
                let Some(elements) = self.iterate(&collection)? else {
                    self.set_unknown(text);
                    return Ok(());
                };
                for element in elements {
                    if !self.spend_steps(1) {
                        self.set_unknown(text);
                        return Ok(());
                    }
                    let variables = ForVariables::new((&node.key, &node.value), element, frame);
                    let body = self.eval_parts(&node.body, frame.with_variables(&variables))?;
                    self.append_value(&body, text)?;
                }
            }
        }
        Ok(())
    }

    fn append_value(&self, value: &Value, text: &mut TemplateText) -> Result<(), EvalError> {
        text.marks |= value.marks;
        match convert(value, &Type::Text)?.data {
            ValueData::Text(part) => self.append_text(&part, text),
            ValueData::Null(_) => return Err(EvalError),
            _ => self.set_unknown(text),
        }
        Ok(())
    }

    fn append_text(&self, part: &str, text: &mut TemplateText) {
        let length = text.text.len() + part.len();
        if !text.is_unknown
            && self.allows_text(length)
            && self.spend_steps(part.len() / BYTES_PER_STEP)
            && self.budget.produce_text(part.len())
        {
            text.text.push_str(part);
        } else {
            self.set_unknown(text);
        }
    }

    fn set_unknown(&self, text: &mut TemplateText) {
        self.note_possible_error();
        text.is_unknown = true;
    }

    /// Renders the content of the template file at `path`, for `templatefile`.
    pub(super) fn render(&self, text: &str, path: &str, variables: &Value) -> EvalResult {
        match &variables.data {
            ValueData::Object(_) | ValueData::Map(..) => {}
            ValueData::Partial(_) | ValueData::Unknown(_) => return Ok(self.unsupported()),
            _ => return Err(EvalError),
        }
        let source = Source::new(text);
        if source.has_bom() || !self.spend_steps(text.len() / 16) {
            return Ok(self.unsupported());
        }
        let template = parse_template(&source, Span::new(0, text.len()));
        let path: Arc<Path> = Path::new(path).into();
        let scope = TemplateScope {
            variables,
            files: self.scope,
        };
        let value = self.eval_template_file(&template, &scope, &path)?;
        if value.is_null() {
            return Err(EvalError);
        }
        Ok(value.map_all(&mut |value| strip_template_origin(value, &path)))
    }
}

/// The variables of a template file, and the files that its functions can read.
struct TemplateScope<'a> {
    variables: &'a Value,
    files: &'a dyn Scope,
}

impl Scope for TemplateScope<'_> {
    fn resolve(&self, root: &str, _: &[&str]) -> Option<ResolvedReference> {
        match self.variables.get(root) {
            KeyLookup::Entry(entry) => Some(ResolvedReference::new(entry.value.clone(), 0)),
            KeyLookup::Absent | KeyLookup::Unknown => None,
        }
    }

    fn file(&self, path: &str) -> Option<Arc<[u8]>> {
        self.files.file(path)
    }

    fn has_file(&self, path: &str) -> bool {
        self.files.has_file(path)
    }

    fn working_directory(&self) -> Option<&str> {
        self.files.working_directory()
    }
}

/// Removes locations in the template file. They are useless to the user, who sees its path only in
/// the call.
fn strip_template_origin(value: Value, template: &Arc<Path>) -> Value {
    let is_inside = |location: &Location| Arc::ptr_eq(&location.path, template);
    let origin = value.origin.filter(|origin| !is_inside(&origin.location));
    let origin = origin.map(|mut origin| {
        while let Some(step) = origin.last_reference.clone()
            && is_inside(&step.location)
        {
            origin.last_reference = step.previous.clone();
        }
        origin
    });
    Value { origin, ..value }
}
