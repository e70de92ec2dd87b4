//! The known parts of an unknown text.
//!
//! One unknown image makes the whole JSON of a container unknown, yet it still names a table. The
//! outline is in the origin of the value, so it passes through locals, inputs and outputs.

use std::sync::Arc;

use gantrycd_base::text::Span;

use super::composition::Composition;
use super::evaluate::Evaluator;
use super::functions::json::{encode, quote};
use super::unknown_calls::split_format;
use super::value::{Value, ValueData, ValueOrigin};

/// Stands for an unknown part. Unicode reserves this character for the inner use of programs.
pub(super) const GAP: &str = "\u{FDD2}";
/// Nested templates can double an outline in each step.
pub(super) const MAX_LENGTH: usize = 32 * 1024;

/// A text with gaps.
#[derive(PartialEq, Debug)]
pub struct Outline {
    text: Box<str>,
    /// Whether the parts that make its value sensitive are gaps too.
    pub omits_secrets: bool,
}

impl Outline {
    /// The texts between its gaps.
    pub fn known_parts(&self) -> impl Iterator<Item = &str> {
        self.text.split(GAP)
    }

    /// The text with `*` for each gap. JSON stays valid, because a whole value becomes `null`.
    pub fn fill_gaps(&self) -> String {
        if !self.text.trim_start().starts_with(['{', '[']) {
            return self.text.replace(GAP, "*");
        }
        let (mut filled, mut is_quoted, mut is_escaped) = (String::new(), false, false);
        for character in self.text.chars() {
            if GAP.starts_with(character) {
                filled.push_str(if is_quoted { "*" } else { "null" });
            } else {
                filled.push(character);
            }
            is_quoted ^= character == '"' && !is_escaped;
            is_escaped = character == '\\' && !is_escaped;
        }
        filled
    }
}

impl ValueOrigin {
    pub fn outline(&self) -> Option<&Outline> {
        match self.composition.as_deref()? {
            Composition::Outline(outline) => Some(outline),
            Composition::Pieces(_) => None,
        }
    }
}

impl Value {
    /// `None` unless it is an unknown text with known parts.
    pub fn outline(&self) -> Option<&Outline> {
        match self.data {
            ValueData::Unknown(_) => self.origin.as_ref()?.outline(),
            _ => None,
        }
    }

    /// The text that an unknown value adds to another outline.
    pub(super) fn outline_text(&self) -> &str {
        self.outline().map_or(GAP, |outline| &outline.text)
    }
}

impl Evaluator<'_> {
    pub(super) fn add_outline(
        &self,
        value: Value,
        text: &str,
        omits_secrets: bool,
        span: Span,
    ) -> Value {
        if text.len() > MAX_LENGTH {
            return value;
        }
        let outline = Outline {
            text: text.into(),
            omits_secrets,
        };
        value.with_origin(ValueOrigin {
            composition: Some(Arc::new(Composition::Outline(outline))),
            ..ValueOrigin::computed(self.location(span))
        })
    }

    /// Adds the outline to the unknown result of a function that builds a text.
    pub(super) fn outline_call(
        &self,
        name: &str,
        arguments: &[Value],
        span: Span,
        result: Value,
    ) -> Value {
        match (name, arguments) {
            // Only a limit makes such a result unknown, so the arguments can be huge.
            _ if arguments.iter().all(Value::is_wholly_known) => result,
            ("jsonencode", [document]) => {
                let mut text = String::new();
                encode_known_parts(document, &mut text);
                self.add_outline(result, &text, document.all_marks().is_sensitive(), span)
            }
            ("format", _) => match split_format(arguments, &self.location(span)) {
                Some(pieces) => {
                    let mut text = String::new();
                    for piece in &pieces {
                        extend(&mut text, piece.known_text().unwrap_or(GAP));
                    }
                    self.add_outline(result, &text, false, span)
                }
                None => result,
            },
            _ => result,
        }
    }
}

/// Stops once the outline is too long to keep.
fn extend(outline: &mut String, part: &str) {
    if outline.len() <= MAX_LENGTH {
        outline.push_str(part);
    }
}

fn encode_known_parts(value: &Value, json: &mut String) {
    let separator = |position| if position == 0 { "" } else { "," };
    match &value.data {
        _ if json.len() > MAX_LENGTH => {}
        _ if value.is_sensitive() => json.push_str(GAP),
        ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..) => {
            json.push('[');
            for (position, element) in value.elements().iter().enumerate() {
                json.push_str(separator(position));
                encode_known_parts(element, json);
            }
            json.push(']');
        }
        ValueData::Map(..) | ValueData::Object(_) | ValueData::Partial(_) => {
            json.push('{');
            for (position, entry) in value.entries().iter().enumerate() {
                json.extend([separator(position), &quote(&entry.key), ":"]);
                encode_known_parts(&entry.value, json);
            }
            json.push('}');
        }
        _ => json.push_str(&encode(value).unwrap_or_else(|| quote(value.outline_text()))),
    }
}
