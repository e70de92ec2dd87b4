//! Finds the known parts of a text whose value is unknown.
//!
//! `"/${var.project}/web"` is never `/shop/app`, whichever value the variable gets.

use crate::config::Argument;
use crate::eval::TextPattern;
use crate::syntax::{Call, Expression, ExpressionKind, TemplatePart};

use super::scope::EvaluationScope;
use super::{BlockInstance, Evaluation, Repetition};

/// After this many references, further ones are gaps. This also ends cycles.
const MAX_REFERENCES: u8 = 32;

impl Evaluation<'_> {
    /// The known parts of an argument whose value is unknown.
    pub(in crate::plan) fn argument_pattern(
        &self,
        instance: &BlockInstance,
        name: &str,
    ) -> Option<TextPattern> {
        let mut reader = PatternReader {
            evaluation: self,
            references_left: MAX_REFERENCES,
        };
        let argument = instance.block.attribute(name)?;
        reader.follow(instance.module_instance, &instance.repetition, &argument)
    }
}

/// Its functions return `None` for a text without known parts. Such a text may also be null.
struct PatternReader<'a> {
    evaluation: &'a Evaluation<'a>,
    references_left: u8,
}

impl PatternReader<'_> {
    fn follow(
        &mut self,
        instance: usize,
        repetition: &Repetition,
        argument: &Argument,
    ) -> Option<TextPattern> {
        self.references_left = self.references_left.checked_sub(1)?;
        let scope = EvaluationScope {
            evaluation: self.evaluation,
            instance,
            repetition,
            file: argument.file,
            loop_variables: &[],
        };
        self.read(&scope, &argument.value)
    }

    fn read(&mut self, scope: &EvaluationScope, expression: &Expression) -> Option<TextPattern> {
        let pattern = match &expression.kind {
            ExpressionKind::Template(template) => Some(self.read_template(scope, &template.parts)),
            ExpressionKind::Parenthesis(inner) => self.read(scope, inner),
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                let is_true = self.evaluation.evaluate_in(scope, condition).as_bool()?;
                self.read(scope, if is_true { then } else { otherwise })
            }
            ExpressionKind::Attribute(source, name) => match &source.kind {
                ExpressionKind::Variable(root) => {
                    self.read_symbol(scope.instance, root, &name.text)
                }
                _ => None,
            },
            ExpressionKind::Call(call) if !call.expands_last => self.read_call(scope, call),
            _ => None,
        };
        pattern.filter(TextPattern::has_text)
    }

    fn append(&mut self, scope: &EvaluationScope, part: &Expression, pattern: &mut TextPattern) {
        if let Some(text) = self.evaluation.evaluate_in(scope, part).to_visible_text() {
            pattern.push_text(&text);
        } else if let Some(inner) = self.read(scope, part) {
            pattern.append(&inner);
        } else {
            pattern.push_gap();
        }
    }

    fn read_template(&mut self, scope: &EvaluationScope, parts: &[TemplatePart]) -> TextPattern {
        let mut pattern = TextPattern::default();
        for part in parts {
            match part {
                TemplatePart::Literal(text, _) => pattern.push_text(text),
                TemplatePart::Interpolation(inner) => self.append(scope, inner, &mut pattern),
                TemplatePart::If(..) | TemplatePart::For(_) => pattern.push_gap(),
            }
        }
        pattern
    }

    fn read_symbol(&mut self, instance: usize, root: &str, name: &str) -> Option<TextPattern> {
        let called = self.evaluation.instance_data(instance);
        let node = &self.evaluation.tree.nodes()[called.module_node];
        match root {
            "local" => self.follow(instance, &Repetition::Single, &node.module.local(name)?),
            "var" => {
                let input = node.caller.as_ref()?.1.attribute(name)?;
                // A conversion to another type can change the text.
                let keeps_text = node.module.variables.get(name)?.attribute("type").is_none_or(|it| {
                    matches!(&it.value.kind, ExpressionKind::Variable(name) if matches!(&**name, "string" | "any"))
                });
                keeps_text.then(|| self.follow(called.parent?, &called.repetition, &input))?
            }
            _ => None,
        }
    }

    fn read_call(&mut self, scope: &EvaluationScope, call: &Call) -> Option<TextPattern> {
        let mut pattern = TextPattern::default();
        match (&*call.name.text, &call.arguments[..]) {
            ("coalesce", choices) => {
                let choice = choices.iter().find(|choice| {
                    let value = self.evaluation.evaluate_in(scope, choice);
                    !value.is_null() && value.as_text() != Some("")
                });
                self.append(scope, choice?, &mut pattern);
            }
            ("format", [format, values @ ..]) => {
                let format = self
                    .evaluation
                    .evaluate_in(scope, format)
                    .to_visible_text()?;
                let mut texts = format.split('%');
                pattern.push_text(texts.next()?);
                for (index, text) in texts.enumerate() {
                    self.append(scope, values.get(index)?, &mut pattern);
                    pattern.push_text(text.strip_prefix('s')?);
                }
            }
            ("join", [separator, list]) => {
                let ExpressionKind::Tuple(elements) = &list.kind else {
                    return None;
                };
                for part in elements.iter().flat_map(|it| [separator, it]).skip(1) {
                    self.append(scope, part, &mut pattern);
                }
            }
            ("lower", [text]) => {
                pattern = self.read(scope, text)?;
                pattern.make_lowercase();
            }
            _ => return None,
        }
        Some(pattern)
    }
}
