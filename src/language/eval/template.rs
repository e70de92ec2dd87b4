//! Evaluates string templates, including `${…}` interpolations, `%{ if }` and `%{ for }`
//! directives, and the files rendered by `templatefile`.
//!
//! If one part is unknown, so is the whole string, but it keeps the text around its holes. A string
//! that may become Terragrunt-generated code also keeps its pieces, each with its source location.
//!
//! See <https://github.com/hashicorp/hcl/blob/v2.23.0/hclsyntax/expression_template.go>.

use std::path::Path;
use std::sync::Arc;

use compact_str::CompactString;
use gantrycd_base::text::{Source, Span};

use super::budget::BYTES_PER_STEP;
use super::composition::{Branches, PieceText, TextPiece, has_branches, may_be_code};
use super::conditional::sensitive_mark;
use super::convert::{EvalError, EvalResult, convert, to_bool};
use super::evaluate::{Evaluator, ForVariables, Frame};
use super::partial_text::PartialText;
use super::scope::{ResolvedReference, Scope};
use super::types::Type;
use super::value::{Location, Marks, Value, ValueData, ValueOrigin};
use crate::syntax::{Template, TemplatePart, parse_template};

/// The output that a template has produced so far.
#[derive(Default)]
struct TemplateText {
    /// The string so far, which stops growing once `is_unknown` is set.
    text: CompactString,
    /// The string with holes, from the first unknown or sensitive part on.
    partial: Option<PartialText>,
    marks: Marks,
    is_unknown: bool,
    /// The pieces with their source locations, or `None` if they aren't being tracked.
    pieces: Option<Vec<TextPiece>>,
}

impl TemplateText {
    /// Appends a part that has holes, or that follows one.
    fn push_partial(&mut self, part: &str) {
        let partial = self.partial.get_or_insert_with(|| {
            let mut start = PartialText::default();
            start.push(&self.text);
            start
        });
        partial.push(part);
    }
}

impl Evaluator<'_> {
    pub(super) fn eval_template(
        &self,
        template: &Template,
        span: Span,
        frame: Frame<'_>,
    ) -> EvalResult {
        // A lone interpolation such as `"${value}"` keeps the value's type.
        if let [TemplatePart::Interpolation(inner)] = &template.parts[..] {
            return self.eval(inner, frame);
        }
        let keeps_pieces = self.scope.generates_code() && may_be_code(template);
        let is_in_text = !self.scope.generates_code();
        let frame = Frame {
            is_in_text,
            ..frame
        };
        let value = self.eval_parts(&template.parts, span, keeps_pieces, frame)?;
        Ok(self.fill_origins(value, span))
    }

    /// Evaluates the parts of a template and joins them into a string.
    ///
    /// The result's origin lists the pieces if `keeps_pieces` is set, or if an
    /// interpolated value carries the alternative branches of an unknown condition.
    fn eval_parts(
        &self,
        parts: &[TemplatePart],
        span: Span,
        keeps_pieces: bool,
        frame: Frame<'_>,
    ) -> EvalResult {
        let mut text = TemplateText {
            pieces: keeps_pieces.then(Vec::new),
            ..TemplateText::default()
        };
        for part in parts {
            self.append_part(part, frame, &mut text)?;
        }
        let mut value = if text.is_unknown {
            Value::unknown_of(Type::Text)
        } else {
            Value::text(&text.text)
        };
        if let Some(pieces) = text.pieces {
            value.origin = Some(ValueOrigin {
                pieces: Some(pieces.into()),
                ..ValueOrigin::computed(self.location(span))
            });
        }
        value.marks = text.marks;
        Ok(match text.partial {
            Some(partial) => value.with_known_parts(partial),
            None => value,
        })
    }

    fn append_part(
        &self,
        part: &TemplatePart,
        frame: Frame<'_>,
        text: &mut TemplateText,
    ) -> Result<(), EvalError> {
        let keeps_pieces = text.pieces.is_some();
        match part {
            TemplatePart::Literal(literal, span) => {
                self.append_text(literal, None, text);
                text.marks |= self.scope.mark_literal();
                self.add_piece(|| PieceText::Literal((**literal).into()), *span, text);
            }
            TemplatePart::Interpolation(inner) => {
                self.append_value(&self.eval(inner, frame)?, inner.span, text)?;
            }
            TemplatePart::If(condition, then, otherwise) => {
                let span = condition.span;
                let condition = self.eval(condition, frame)?;
                let is_true = to_bool(&condition)?;
                let eval_branch = |parts| {
                    self.count_possible_errors(|| self.eval_parts(parts, span, keeps_pieces, frame))
                };
                let then = eval_branch(then);
                let otherwise = eval_branch(otherwise);
                text.marks |=
                    condition.marks | sensitive_mark(&then.0) | sensitive_mark(&otherwise.0);
                let (taken, other) = match is_true {
                    Some(true) => (then, otherwise),
                    Some(false) => (otherwise, then),
                    None => {
                        self.skip_directive(span, text);
                        Self::add_branches(&then.0, &otherwise.0, text);
                        return Ok(());
                    }
                };
                self.discard_possible_errors(other.1);
                let taken = taken.0?.with_marks(condition.marks);
                self.append_value(&taken, span, text)?;
            }
            TemplatePart::For(node) => {
                let span = node.collection.span;
                let collection = self.eval(&node.collection, frame)?;
                text.marks |= collection.marks;
                let Some(elements) = self.iterate(&collection)? else {
                    self.skip_directive(span, text);
                    if keeps_pieces {
                        let element = (Value::unknown(), Value::unknown());
                        let variables = ForVariables::new((&node.key, &node.value), element, frame);
                        let body = self.eval_parts(
                            &node.body,
                            span,
                            true,
                            frame.with_variables(&variables),
                        );
                        Self::add_branches(&body, &Ok(Value::text("")), text);
                    }
                    return Ok(());
                };
                for element in elements {
                    if !self.spend_steps(1) {
                        self.skip_directive(span, text);
                        return Ok(());
                    }
                    let variables = ForVariables::new((&node.key, &node.value), element, frame);
                    let frame = frame.with_variables(&variables);
                    let body = self.eval_parts(&node.body, span, keeps_pieces, frame)?;
                    self.append_value(&body.with_marks(collection.marks), span, text)?;
                }
            }
        }
        Ok(())
    }

    /// Converts `value` to a string and appends it. `span` is the expression that produced the
    /// value.
    fn append_value(
        &self,
        value: &Value,
        span: Span,
        text: &mut TemplateText,
    ) -> Result<(), EvalError> {
        text.marks |= value.marks;
        let converted = match value.data {
            ValueData::Text(_) => value,
            _ => &convert(value, &Type::Text)?,
        };
        if text.pieces.is_none() && !text.is_unknown && has_branches(converted) {
            let start = PieceText::Value(text.text.as_str().into(), None);
            text.pieces = Some(vec![TextPiece::new(start, self.location(span))]);
        }
        match &converted.data {
            ValueData::Text(part) => {
                let hidden = value.is_sensitive().then(|| value.to_partial_text());
                self.append_text(part, hidden.as_deref(), text)
            }
            ValueData::Null(_) => return Err(EvalError),
            _ => self.append_unknown(&converted.to_partial_text(), text),
        }
        if let Some(pieces) = &mut text.pieces {
            let added = TextPiece::split(converted, &self.location(span));
            if self.reserve_values(added.len()) {
                pieces.extend(added);
            } else {
                self.skip_directive(span, text);
            }
        }
        Ok(())
    }

    fn add_piece(&self, piece: impl FnOnce() -> PieceText, span: Span, text: &mut TemplateText) {
        if let Some(pieces) = &mut text.pieces {
            pieces.push(TextPiece::new(piece(), self.location(span)));
        }
    }

    /// Attaches both possible results to the directive that `skip_directive` has just skipped.
    fn add_branches(then: &EvalResult, otherwise: &EvalResult, text: &mut TemplateText) {
        let directive = text.pieces.as_mut().and_then(|pieces| pieces.last_mut());
        if let (Some(directive), Ok(then), Ok(otherwise)) = (directive, then, otherwise) {
            directive.branches = Branches::new(directive.location.clone(), [then, otherwise]);
        }
    }

    /// Appends a hole for an `if` or `for` directive whose result is unknown.
    fn skip_directive(&self, span: Span, text: &mut TemplateText) {
        self.append_unknown(&PartialText::unknown(), text);
        self.add_piece(|| PieceText::UnknownDirective, span, text);
    }

    /// Appends a known string. If it is sensitive, `hidden` has what may be shown of it.
    fn append_text(&self, part: &str, hidden: Option<&str>, text: &mut TemplateText) {
        let shown = hidden.unwrap_or(part);
        let length = text.text.len() + part.len();
        if !text.is_unknown
            && self.allows_text(length)
            && self.spend_steps(part.len() / BYTES_PER_STEP)
            && self.budget.produce_text(part.len())
        {
            if hidden.is_some() || text.partial.is_some() {
                text.push_partial(shown);
            }
            text.text.push_str(part);
        } else {
            self.append_unknown(shown, text);
        }
    }

    /// Appends a part, and makes the string unknown.
    fn append_unknown(&self, part: &str, text: &mut TemplateText) {
        self.note_possible_error();
        text.is_unknown = true;
        text.push_partial(part);
    }

    /// Builds the result of the `file` function. If the content may become generated code, its
    /// origin points into the file that was read.
    pub(super) fn file_content(&self, path: &str, content: &str) -> Value {
        let mut value = Value::text(content);
        if self.scope.generates_code() {
            let source = Source::new(content);
            let span = Span::new(0, source.text().len());
            let path = self.scope.add_data_file(path, &source);
            value.origin = path.map(|path| ValueOrigin::literal(Location::new(&path, span)));
        }
        value
    }

    /// Renders `text` as a template with the given `variables`. `path` is the file passed to
    /// `templatefile`, or empty if the template doesn't come from a file.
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
        let is_code = self.scope.generates_code() && !path.is_empty();
        let data_file = is_code
            .then(|| self.scope.add_data_file(path, &source))
            .flatten();
        let keeps_locations = data_file.is_some();
        let path = data_file.unwrap_or_else(|| Path::new(path).into());
        let scope = TemplateScope {
            variables,
            files: self.scope,
            keeps_locations,
        };
        let value = self.eval_template_file(&template, &scope, &path)?;
        if value.is_null() {
            return Err(EvalError);
        }
        if keeps_locations {
            return Ok(value);
        }
        Ok(value.map_all(&mut |value| strip_template_origin(value, &path)))
    }
}

/// The scope inside a template file. References resolve to the template's variables, while file
/// access and functions are delegated to the caller's scope.
struct TemplateScope<'a> {
    variables: &'a Value,
    files: &'a dyn Scope,
    /// Whether the template was registered with `files` through `add_data_file`, so that values can
    /// have locations inside it.
    keeps_locations: bool,
}

impl Scope for TemplateScope<'_> {
    fn resolve(&self, root: &str, _: &[&str]) -> Option<ResolvedReference> {
        let value = self.variables.entry_value(root)?;
        Some(ResolvedReference::new(value.clone(), 0))
    }

    fn file(&self, path: &str) -> Option<Arc<[u8]>> {
        self.files.file(path)
    }

    fn file_size(&self, path: &str) -> Option<usize> {
        self.files.file_size(path)
    }

    fn has_file(&self, path: &str) -> bool {
        self.files.has_file(path)
    }

    fn lacks_file(&self, path: &str) -> bool {
        self.files.lacks_file(path)
    }

    fn has_function(&self, name: &str) -> bool {
        self.files.has_function(name)
    }

    fn call(&self, name: &str, arguments: &[Value]) -> EvalResult {
        self.files.call(name, arguments)
    }

    fn lacks_variable(&self, _root: &str) -> bool {
        self.files.predicts_apply_errors()
    }

    fn predicts_apply_errors(&self) -> bool {
        self.files.predicts_apply_errors()
    }

    fn is_inspection(&self) -> bool {
        self.files.is_inspection()
    }

    fn secret_texts(&self) -> &[String] {
        self.files.secret_texts()
    }

    fn generates_code(&self) -> bool {
        self.keeps_locations
    }

    fn working_directory(&self) -> Option<&Path> {
        self.files.working_directory()
    }
}

/// Removes the locations that point into the template file from a value's origin. They are of no
/// use to the user, who only sees the file's path in the function call.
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
