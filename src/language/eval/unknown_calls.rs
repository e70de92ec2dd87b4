//! Works out what is known about the result of a function call whose arguments have holes.
//!
//! `format("app-%s", var.env)` starts with `app-`, and `substr(var.env, 0, 3)` is a hole of its own.
//! Neither function is given the spelling of the hole.
//!
//! If all arguments are known, the call itself is the reason for an unknown result. That reason is
//! recorded during an inspection, which is an evaluation whose values are shown to the user.

use gantrycd_base::text::Span;

use super::evaluate::Evaluator;
use super::functions::json::{encode, quote};
use super::functions::{self, Function};
use super::hole::{Hole, HoleKind, Part, split_holes};
use super::known_parts::derive_hole;
use super::partial_text::{MAX_LENGTH, PartialText};
use super::types::Type;
use super::value::{Value, ValueData};

/// The length that an opaque input is assumed not to exceed.
const INPUT_LENGTH: usize = 12;

impl Evaluator<'_> {
    /// Adds what is known about an unknown `result`. Other results are returned unchanged.
    pub(super) fn explain_call(
        &self,
        name: &str,
        arguments: &[Value],
        span: Span,
        result: Value,
    ) -> Value {
        if result.is_known() {
            return result;
        }
        if arguments.iter().all(Value::is_wholly_known) {
            // All arguments are known, so the cause must be a limit or the function itself.
            if self.scope.is_inspection() {
                return result.with_marks(self.scope.mark_unknown_call(name, span));
            }
            return result;
        }
        // A function such as `element` returns one of its arguments. So does `coalesce`, but it
        // would skip one that turns out to be empty.
        let is_passed = result.known_parts().is_some()
            || result.known_parts.is_some() && name != "coalesce"
            || !matches!(result.data, ValueData::Unknown(_));
        match self.find_call_text(name, arguments) {
            Some(text) => result.with_known_parts(text),
            None if is_passed => result,
            // These also depend on a file, or on the entries that a lookup's map was reduced from.
            None if name.contains("file") || name == "lookup" => result,
            None => result.derived_from(name, &Vec::from_iter(arguments)),
        }
    }

    /// Calls a function that would have to read an [opaque](Value::is_opaque) argument. A resulting
    /// string is opaque too, unless it has lost track of an object.
    pub(super) fn call_with_holes(
        &self,
        name: &str,
        function: &Function,
        arguments: &[Value],
    ) -> Value {
        let marks = arguments.iter().map(Value::all_marks).collect();
        let text = (self.find_call_text(name, arguments))
            .or_else(|| derive_hole(name, &Vec::from_iter(arguments)))
            .unwrap_or_else(PartialText::unknown);
        let is_tracked = |it: Hole| it.kind().is_some_and(|it| it != HoleKind::Other);
        if function.result_type() == Type::Text
            && arguments.iter().all(Value::is_wholly_known)
            && text.holes().all(is_tracked)
        {
            return Value::text(&text).with_marks(marks);
        }
        self.unsupported().with_marks(marks).with_known_parts(text)
    }

    /// Builds the result of a function that keeps the text around the holes in its arguments.
    fn find_call_text(&self, name: &str, arguments: &[Value]) -> Option<PartialText> {
        let mut text = PartialText::default();
        match (name, arguments) {
            ("format", [format, values @ ..]) => {
                self.append_format(&format.to_visible_text()?, values, &mut text)?
            }
            // Sets are excluded because their order depends on their unknown elements.
            ("join", [separator, list])
                if matches!(list.data, ValueData::Tuple(_) | ValueData::List(..))
                    && !list.is_sensitive() =>
            {
                let parts = list.elements().iter().flat_map(|it| [separator, it]);
                for part in parts.skip(1) {
                    text.push(&part.to_partial_text());
                }
            }
            ("jsonencode", [document]) => {
                let mut json = String::new();
                encode_known_parts(document, &mut json);
                text.push(&json);
            }
            ("substr", [own, start, length])
                if own.is_opaque()
                    && start.as_integer() == Some(0)
                    && fits(own, length.as_integer()?) =>
            {
                text = own.to_partial_text()
            }
            ("lower" | "upper", [own]) => self.append_characters(name, own, &[], &mut text)?,
            ("replace", [own, rest @ ..])
                if is_one_character(&rest.first()?.to_visible_text()?) =>
            {
                self.append_characters(name, own, rest, &mut text)?
            }
            _ => return None,
        }
        Some(text)
    }

    /// Applies a function that treats each character on its own to each part of `value`.
    fn append_characters(
        &self,
        name: &str,
        value: &Value,
        rest: &[Value],
        text: &mut PartialText,
    ) -> Option<()> {
        let how = rest.iter().map(Value::to_visible_text);
        let how: Vec<_> = how.collect::<Option<_>>()?;
        for part in split_holes(&value.to_partial_text()) {
            match part {
                Part::Text(own) => text.push(&self.call_on_text(name, own, rest)?),
                // An opaque input is assumed to be spelled the way that the code wants it.
                Part::Hole(hole) if hole.is_input() && value.is_known() => text.push(hole.as_str()),
                Part::Hole(hole) => text.push(&hole.derive((name, &how))),
            }
        }
        Some(())
    }

    fn append_format(
        &self,
        mut format: &str,
        mut values: &[Value],
        text: &mut PartialText,
    ) -> Option<()> {
        while let Some((before, rest)) = format.split_once('%') {
            text.push(before);
            let (verb, after) =
                rest.split_at(rest.find(|it: char| it.is_ascii_alphabetic() || it == '%')? + 1);
            format = after;
            if verb == "%" {
                text.push("%");
                continue;
            }
            if verb.contains('[') {
                // An explicit index such as `%[2]s` also changes which arguments the later verbs use,
                // so treat them all as unknown.
                values = &[];
            }
            let part = values.split_off_first().and_then(|value| match verb {
                "s" | "v" => Some(value.to_partial_text()),
                _ if value.is_known() && !value.is_opaque() => {
                    self.call_on_text("format", &format!("%{verb}"), std::slice::from_ref(value))
                }
                _ => derive_hole(verb, &[value]),
            });
            text.push(&part.unwrap_or_else(PartialText::unknown));
        }
        text.push(format);
        Some(())
    }

    fn call_on_text(&self, name: &str, first: &str, rest: &[Value]) -> Option<PartialText> {
        let arguments = [&[Value::text(first)], rest].concat();
        let result = self.apply_function(functions::find(name)?, arguments);
        Some(result.ok()?.to_partial_text())
    }
}

/// Whether a function keeps the text around the holes in its arguments, and derives any new hole from
/// nothing else.
pub fn builds_text(function: &str) -> bool {
    matches!(function, "format" | "join" | "lower" | "replace" | "upper")
}

/// Whether a string of inputs is probably no longer than `length`. Names are often cut off at a limit
/// that they never reach.
fn fits(value: &Value, length: i64) -> bool {
    let text = value.to_partial_text();
    let expected = text.texts().map(str::len).sum::<usize>() + text.holes().count() * INPUT_LENGTH;
    text.only_needs_inputs() && usize::try_from(length).is_ok_and(|it| expected <= it)
}

/// Whether what `replace` searches for is a single character, or a class such as `/[^a-z]/`.
fn is_one_character(search: &str) -> bool {
    match search.strip_circumfix("/[", "]/") {
        Some(class) => !class.contains(']'),
        None => search.chars().count() == 1,
    }
}

fn encode_known_parts(value: &Value, json: &mut String) {
    let separator = |position| if position == 0 { "" } else { "," };
    match &value.data {
        _ if json.len() > MAX_LENGTH => {}
        _ if value.is_sensitive() => json.push_str(Hole::ANONYMOUS.as_str()),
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
        _ => json.push_str(&encode(value).unwrap_or_else(|| quote(&value.to_partial_text()))),
    }
}
