//! Preserves the known parts of a string that is unknown as a whole.
//!
//! For example, an unknown image name makes a container definition's entire `jsonencode` result
//! unknown, but the JSON may still mention a table that another stack manages. We keep such
//! fragments as a *pattern*: known text with gaps for the unknown parts. The pattern is stored in
//! the value's origin, so it passes through locals, inputs and outputs.

use std::sync::Arc;

use gantrycd_base::text::Span;

use super::composition::Composition;
use super::evaluate::Evaluator;
use super::functions::json::{encode, quote};
use super::text_pattern::{GAP, MAX_LENGTH, TextPattern};
use super::value::{Value, ValueData, ValueOrigin};

/// The functions whose results retain the known parts of their arguments. Others, such as
/// `replace`, could alter those parts.
pub(super) const TEXT_FUNCTIONS: [&str; 4] = ["format", "join", "jsonencode", "lower"];

impl ValueOrigin {
    /// Returns the known parts of the string. Only call this on the origin of an unknown value.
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
    /// Returns the known parts of an unknown string, or `None` if the value is known or has no
    /// recorded parts.
    pub fn pattern(&self) -> Option<TextPattern> {
        match self.data {
            ValueData::Unknown(_) => self.origin.as_ref()?.pattern(),
            _ => None,
        }
    }

    /// Like [`Self::pattern`], but returns `None` if the known parts may contain a secret.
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

    /// Returns the pattern that this value contributes when it is embedded in another string.
    /// Secrets become gaps.
    pub fn to_pattern(&self) -> TextPattern {
        match self.to_visible_text() {
            Some(text) => TextPattern::from(&*text),
            None => self.visible_pattern().unwrap_or_else(TextPattern::unknown),
        }
    }
}

impl Evaluator<'_> {
    /// Attaches `pattern` to an unknown value, with the expression at `span` as its origin. A
    /// pattern that is too long is dropped.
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

/// Computes the known parts of the result of a call to one of the [`TEXT_FUNCTIONS`].
pub(super) fn find_call_pattern(name: &str, arguments: &[Value]) -> Option<TextPattern> {
    let mut pattern = TextPattern::default();
    match (name, arguments) {
        ("format", [format, values @ ..]) => {
            append_format(&format.to_visible_text()?, values, &mut pattern)?
        }
        // Sets are excluded because their order depends on their unknown elements.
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
            // An explicit index such as `%[2]s` also changes which arguments the later verbs use,
            // so treat them all as gaps.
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
