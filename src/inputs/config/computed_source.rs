//! The known parts of a module source that is not a literal.

use gantrycd_language::syntax::{Expression, ExpressionKind, TemplatePart};

use super::{ConfigFile, MergedBlock, Module, StaticScope};

/// The source of a module call, as far as it is known without the inputs of a stack.
#[derive(Clone, PartialEq, Debug)]
pub struct ComputedSource {
    /// Its value if all variables have their defaults.
    pub(crate) by_default: Option<Box<str>>,
    /// `None` if it depends on no variable.
    pub(crate) ends: Option<SourceEnds>,
}

/// The text before the first unknown part of a source, and after the last one.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct SourceEnds {
    pub start: String,
    pub end: String,
}

impl ComputedSource {
    pub(super) fn new(module: &Module, call: &MergedBlock) -> Self {
        let scope = StaticScope::without_variables(module);
        let is_constant = scope.text(call, "source").is_some();
        Self {
            by_default: StaticScope::new(module, &|_| None).text(call, "source"),
            ends: scope.source_ends(call).filter(|_| !is_constant),
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum TextSide {
    Start,
    End,
}

impl StaticScope<'_> {
    /// The known ends of the source of a call in this module.
    pub(crate) fn source_ends(&self, call: &MergedBlock) -> Option<SourceEnds> {
        let source = call.attribute("source")?;
        let start = self.known_text(source.file, &source.value, TextSide::Start);
        let end = self.known_text(source.file, &source.value, TextSide::End);
        Some(SourceEnds { start, end })
    }

    /// The text on one side of an unknown expression.
    fn known_text(&self, file: &ConfigFile, expression: &Expression, side: TextSide) -> String {
        let text = self.budget.descend(|| match &expression.kind {
            ExpressionKind::Template(template) => {
                Some(self.known_parts(file, &template.parts, side))
            }
            ExpressionKind::Attribute(object, name) => {
                let is_local =
                    matches!(&object.kind, ExpressionKind::Variable(it) if **it == *"local");
                if !is_local {
                    return None;
                }
                let local = self.module.local(&name.text)?;
                Some(self.known_text(local.file, &local.value, side))
            }
            _ => None,
        });
        text.flatten().unwrap_or_default()
    }

    fn known_parts(&self, file: &ConfigFile, parts: &[TemplatePart], side: TextSide) -> String {
        let mut parts = parts.iter();
        let mut texts = Vec::new();
        while let Some(part) = match side {
            TextSide::Start => parts.next(),
            TextSide::End => parts.next_back(),
        } {
            match part {
                TemplatePart::Literal(text, _) => texts.push(text.to_string()),
                TemplatePart::Interpolation(inner) => {
                    let Some(text) = self.evaluate(file, inner).to_visible_text() else {
                        texts.push(self.known_text(file, inner, side));
                        break;
                    };
                    texts.push(text.to_string());
                }
                TemplatePart::If(..) | TemplatePart::For(_) => break,
            }
        }
        if side == TextSide::End {
            texts.reverse();
        }
        texts.concat()
    }
}
