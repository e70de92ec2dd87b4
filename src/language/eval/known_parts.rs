//! Gives an unknown text its known parts.
//!
//! One unknown image makes the whole JSON of a container unknown, yet it still names a table. The
//! pattern is in the origin of the value, so it passes through locals, inputs and outputs.

use std::sync::Arc;

use gantrycd_base::text::Span;

use super::composition::Composition;
use super::evaluate::Evaluator;
use super::functions::json::{encode, quote};
use super::text_pattern::{GAP, MAX_LENGTH, TextPattern};
use super::value::{Value, ValueData, ValueOrigin};

/// The functions that keep the known parts of their arguments. Any other, such as `replace`, may not.
pub(super) const TEXT_FUNCTIONS: [&str; 4] = ["format", "join", "jsonencode", "lower"];

impl ValueOrigin {
    /// Returns the known parts of the text. Call it only for the origin of an unknown value.
    pub fn pattern(&self) -> Option<TextPattern> {
        match self.composition.as_deref()? {
            Composition::Pattern { pattern, .. } => Some(pattern.clone()),
            Composition::Pieces(pieces) => {
                let mut pattern = TextPattern::default();
                for piece in pieces {
                    pattern.append(
                        &piece
                            .known_text()
                            .map_or_else(TextPattern::unknown, Into::into),
                    );
                }
                Some(pattern)
            }
        }
    }
}

impl Value {
    /// Returns the known parts of an unknown text, or `None` for any other value.
    pub fn pattern(&self) -> Option<TextPattern> {
        match self.data {
            ValueData::Unknown(_) => self.origin.as_ref()?.pattern(),
            _ => None,
        }
    }

    /// Returns the known parts of an unknown text, unless they may have a secret.
    pub fn visible_pattern(&self) -> Option<TextPattern> {
        match self.origin.as_ref()?.composition.as_deref()? {
            Composition::Pattern {
                omits_secrets: true,
                ..
            } => self.pattern(),
            _ if self.is_sensitive() => None,
            _ => self.pattern(),
        }
    }

    /// What it adds to another text. A secret is a gap.
    pub fn to_pattern(&self) -> TextPattern {
        match self.to_visible_text() {
            Some(text) => TextPattern::from(&*text),
            None => self.visible_pattern().unwrap_or_else(TextPattern::unknown),
        }
    }
}

impl Evaluator<'_> {
    pub(super) fn add_pattern(
        &self,
        value: Value,
        pattern: TextPattern,
        omits_secrets: bool,
        span: Span,
    ) -> Value {
        if pattern.as_str().len() > MAX_LENGTH {
            return value;
        }
        value.with_origin(ValueOrigin {
            composition: Some(Arc::new(Composition::Pattern {
                pattern,
                omits_secrets,
            })),
            ..ValueOrigin::computed(self.location(span))
        })
    }
}

/// The known parts of the result of one of the [`TEXT_FUNCTIONS`].
pub(super) fn find_call_pattern(name: &str, arguments: &[Value]) -> Option<TextPattern> {
    let mut pattern = TextPattern::default();
    match (name, arguments) {
        ("format", [format, values @ ..]) => {
            append_format(&format.to_visible_text()?, values, &mut pattern)?
        }
        // The order of a set depends on its unknown elements.
        ("join", [separator, list])
            if matches!(list.data, ValueData::Tuple(_) | ValueData::List(..))
                && !list.is_sensitive() =>
        {
            for part in list
                .elements()
                .iter()
                .flat_map(|it| [separator, it])
                .skip(1)
            {
                pattern.append(&part.to_pattern());
            }
        }
        ("jsonencode", [document]) => {
            let mut json = String::new();
            encode_known_parts(document, &mut json);
            pattern.push_text(&json);
        }
        ("lower", [text]) => {
            pattern = text.to_pattern();
            pattern.make_lowercase();
        }
        _ => return None,
    }
    Some(pattern)
}

fn append_format(mut format: &str, mut values: &[Value], pattern: &mut TextPattern) -> Option<()> {
    while let Some((before, rest)) = format.split_once('%') {
        pattern.push_text(before);
        let (verb, after) =
            rest.split_at(rest.find(|it: char| it.is_ascii_alphabetic() || it == '%')? + 1);
        format = after;
        if verb == "%" {
            pattern.push_text("%");
            continue;
        }
        if verb.contains('[') {
            // An index also selects the values of the following verbs.
            values = &[];
        }
        match (verb, values.split_off_first()) {
            ("s" | "v", Some(value)) => pattern.append(&value.to_pattern()),
            ("d", Some(value)) if value.as_text().is_none() && value.is_known() => {
                pattern.append(&value.to_pattern())
            }
            _ => pattern.push_gap(),
        }
    }
    pattern.push_text(format);
    Some(())
}

fn encode_known_parts(value: &Value, json: &mut String) {
    let separator = |position| if position == 0 { "" } else { "," };
    match &value.data {
        _ if json.len() > MAX_LENGTH => {}
        _ if value.is_sensitive() => json.push(GAP),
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
        _ => json.push_str(&encode(value).unwrap_or_else(|| quote(value.to_pattern().as_str()))),
    }
}
