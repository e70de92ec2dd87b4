//! Reads single values of a settings file: texts, numbers, flags and lists.

use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;

use crate::base::text::{Source, Span, capitalize, with_unix_line_ends};
use crate::inputs::config::ConfigFile;
use crate::inputs::settings::keys::{SettingsKey, SettingsValue};
use crate::inputs::settings::{SettingsFix, find_unknown};
use crate::language::eval::{ValueData, constant};
use crate::language::syntax::{
    Expression, ExpressionKind, IgnoredYaml, UnaryOperator, find_ignored_yaml, parse_expression,
};

use super::DeclarationProblem;
use super::read::{ObjectValues, SettingsReader};

impl<'a> SettingsReader<'a> {
    pub(super) fn read_text(&mut self, values: &ObjectValues<'a>, name: &str) -> Option<String> {
        let (key, value) = values.get(name)?;
        self.text(key, value)
    }

    pub(super) fn read_texts(
        &mut self,
        values: &ObjectValues<'a>,
        name: &str,
    ) -> Option<Vec<String>> {
        let (key, value) = values.get(name)?;
        let list = self.list(key, value).unwrap_or_default();
        let texts = list.iter().filter_map(|value| self.text(key, value));
        Some(texts.collect())
    }

    pub(super) fn read_number(&mut self, values: &ObjectValues<'a>, name: &str) -> Option<u32> {
        let (key, value) = values.get(name)?;
        let number = match constant(value, &self.file.path).data {
            ValueData::Number(number) => number.as_integer(),
            _ => None,
        };
        let is_valid = |number: &u64| match &key.value {
            SettingsValue::Number(range) => range.contains(number),
            _ => false,
        };
        let number = number.and_then(|number| u64::try_from(number).ok());
        let number = number
            .filter(is_valid)
            .and_then(|number| number.try_into().ok());
        if number.is_none() {
            self.report_type(key, value);
        }
        number
    }

    pub(super) fn read_flag(&mut self, values: &ObjectValues<'a>, name: &str) -> Option<bool> {
        let (key, value) = values.get(name)?;
        match constant(value, &self.file.path).data {
            ValueData::Bool(flag) => Some(flag),
            _ => {
                self.report_type(key, value);
                None
            }
        }
    }

    /// The elements of a list that is written with brackets.
    pub(super) fn list(
        &mut self,
        key: &SettingsKey,
        value: &'a Expression,
    ) -> Option<&'a [Expression]> {
        if let ExpressionKind::Tuple(elements) = &value.kind {
            return Some(elements);
        }
        self.report_type(key, value);
        None
    }

    fn text(&mut self, key: &SettingsKey, value: &Expression) -> Option<String> {
        let text = constant_text(value, self.file);
        if text.is_none() {
            self.report_type(key, value);
        }
        text
    }

    /// Reports a value that its key does not take.
    pub(super) fn report_type(&mut self, key: &SettingsKey, value: &Expression) {
        let name = key.name;
        match value.kind {
            _ if self.has_syntax_error(value) => return,
            ExpressionKind::Null => {
                let help = if key.is_required {
                    "write a value"
                } else {
                    "remove the key to keep the value on GitHub"
                };
                self.report(value.span, &format!("`{name}` is null"), help);
                return;
            }
            _ => {}
        }
        let source = self.file.source();
        if let Some(unknown) = find_unknown(value, self.file) {
            let span = source.first_line(unknown);
            let what = format!(
                "`{name}` must be constant, but `{}` is not",
                source.slice(span)
            );
            let template = source.text()[..span.range().start].strip_suffix("${");
            let help = match template {
                Some(_) => "write `$${` for the text `${`",
                None => "write the value itself. Text needs quotes",
            };
            let fix = template.map(|before| escape_template(before.len(), false));
            self.report(span, &what, help).fix = fix;
            return;
        }
        let span = source.first_line(value.text_span());
        let what = format!("`{name}` cannot be `{}`", source.slice(span));
        self.report(span, &what, &format!("it takes {}", key.value));
    }

    /// Whether a syntax error already explains why a value is wrong.
    pub(super) fn has_syntax_error(&self, value: &Expression) -> bool {
        let is_unreadable = matches!(value.kind, ExpressionKind::Unreadable);
        let mut errors = self.file.syntax_errors().iter();
        errors.any(|error| is_unreadable || value.span.contains(error.span()))
    }

    /// Reports the syntax errors of the file.
    pub(super) fn report_syntax_errors(&mut self) {
        let source = self.file.source();
        for (error, span) in self.file.main_syntax_errors() {
            let start = source.line_start(span.start) as usize;
            let line = source.text()[start..].lines().next().unwrap_or_default();
            let mut templates = line.match_indices("${{").map(|(at, _)| at);
            let unescaped = templates.find(|at| !line[..*at].ends_with('$'));
            let workflow_expression = unescaped.map(|at| start + at);
            match workflow_expression.filter(|_| self.file.yaml().is_none()) {
                Some(start) => {
                    let what = "`${{` starts a template of HCL";
                    let span = Span::new(start, start + 3);
                    let problem = self.report(span, what, "write `$${{` for the text `${{`");
                    problem.fix = Some(escape_template(start, true));
                }
                None => {
                    let what = capitalize(&error.to_string());
                    self.report(span, &what, "correct the syntax");
                }
            }
        }
    }

    /// Reports YAML whose meaning would be lost.
    pub(super) fn report_ignored_yaml(&mut self) {
        let ignored = self
            .file
            .yaml()
            .and_then(|_| find_ignored_yaml(self.file.source()));
        let Some((ignored, span)) = ignored else {
            return;
        };
        let (what, help) = match ignored {
            IgnoredYaml::Tag => (
                "YAML tags are not supported",
                "remove the tag, or put the text in quotes",
            ),
            IgnoredYaml::Document if is_empty_document(self.file.source().slice(span)) => return,
            IgnoredYaml::Document => (
                "A second YAML document is not supported",
                "merge the documents",
            ),
        };
        self.report(span, what, help);
    }

    /// Adds an error.
    pub(super) fn report(&mut self, span: Span, what: &str, help: &str) -> &mut DeclarationProblem {
        self.problems.push(DeclarationProblem {
            span: self.file.source().first_line(span),
            title: what.to_owned(),
            help: help.to_owned(),
            first_declaration: None,
            fix: None,
        });
        self.problems.last_mut().expect("it was just added")
    }
}

/// The text of a constant. Numbers and booleans count as written, and Unicode is not normalized.
pub(super) fn constant_text(value: &Expression, file: &ConfigFile) -> Option<String> {
    // The parser of YAML has already replaced the line ends.
    let (Cow::Owned(text), None) = (
        with_unix_line_ends(file.source().slice(value.span)),
        file.yaml(),
    ) else {
        return text_as_written(value, file.source(), &file.path);
    };
    // A heredoc must have the same value in a checkout on Windows. An escaped `\r` stays.
    let source = Source::new(&format!("{}\n", text.trim_end_matches('\r')));
    let value = parse_expression(&source, Span::new(0, source.text().len()));
    text_as_written(&value, &source, &file.path)
}

fn text_as_written(value: &Expression, source: &Source, path: &Arc<Path>) -> Option<String> {
    let written = |value: &Expression| source.slice(value.span);
    match (&value.kind, value.literal()) {
        (_, Some((text, _))) => Some(text.to_owned()),
        (ExpressionKind::Number(_) | ExpressionKind::Bool(_), _) => Some(written(value).to_owned()),
        (ExpressionKind::Unary(UnaryOperator::Minus, number), _)
            if matches!(number.kind, ExpressionKind::Number(_)) =>
        {
            Some(format!("-{}", written(number)))
        }
        _ => constant(value, path).as_text().map(str::to_owned),
    }
}

/// Whether YAML has only the markers of documents, and comments.
fn is_empty_document(text: &str) -> bool {
    let mut lines = text.lines().filter_map(|line| line.split('#').next());
    lines.all(|line| matches!(line.trim(), "" | "---" | "..."))
}

/// Writes `$${` for the `${` at byte `start`.
fn escape_template(start: usize, is_safe: bool) -> SettingsFix {
    SettingsFix {
        title: "Write `$${` for the text `${`".to_owned(),
        span: Span::empty_at(start),
        new_text: "$".to_owned(),
        is_safe,
    }
}
