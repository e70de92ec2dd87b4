//! Works out what can be known about a module call's `source` when it is an expression rather than
//! a literal.
//!
//! For example, `source = "./modules/${var.kind}/main"` depends on the stack's inputs. Without
//! them, we can still evaluate it with the variable's default, and we know that any result starts
//! with `./modules/` and ends with `/main`. That narrows down which directories the call can refer
//! to.

use gantrycd_language::syntax::{Expression, ExpressionKind, TemplatePart};

use super::{ConfigFile, MergedBlock, Module, StaticScope};

/// What is known about a module call's `source` without any stack's inputs.
#[derive(Clone, PartialEq, Debug)]
pub struct ComputedSource {
    /// The source when every variable takes its default value, if that can be evaluated.
    pub(crate) by_default: Option<Box<str>>,
    /// The source's known prefix and suffix, or `None` if it doesn't depend on any variable.
    pub(crate) ends: Option<SourceEnds>,
}

/// The known prefix and suffix of a module source: the text before its first unknown part and after
/// its last one.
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
    /// Returns the known prefix and suffix of the `source` of `call`, a module call in this scope's
    /// module.
    pub(crate) fn source_ends(&self, call: &MergedBlock) -> Option<SourceEnds> {
        let source = call.attribute("source")?;
        let start = self.known_text(source.file, &source.value, TextSide::Start);
        let end = self.known_text(source.file, &source.value, TextSide::End);
        Some(SourceEnds { start, end })
    }

    /// Returns the known prefix or suffix of a partly unknown expression, looking through string
    /// templates and local values.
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
