//! Parses YAML into JSON values. All scalars become strings, like the inputs of a GitHub Action.

use std::collections::HashMap;
use std::iter::from_fn;

use saphyr_parser::{Event, Parser};
use serde_json::Value;

pub fn parse(text: &str) -> Value {
    let events = Parser::new_from_str(text).map(|event| event.unwrap().0);
    // Skip the events that start the stream and the document.
    next_value(&mut events.skip(2), &mut HashMap::new()).unwrap()
}

/// Parses the next value, or returns `None` at the end of a sequence or mapping. `anchors`
/// collects the values marked with `&anchor`, so that a later `*alias` can copy them.
fn next_value<'a>(
    events: &mut impl Iterator<Item = Event<'a>>,
    anchors: &mut HashMap<usize, Value>,
) -> Option<Value> {
    let (anchor, value) = match events.next()? {
        Event::Alias(anchor) => return Some(anchors[&anchor].clone()),
        Event::Scalar(text, _, anchor, _) => (anchor, Value::from(&*text)),
        Event::SequenceStart(anchor, _) => {
            (anchor, from_fn(|| next_value(events, anchors)).collect())
        }
        Event::MappingStart(anchor, _) => {
            let members = from_fn(|| {
                let key = next_value(events, anchors)?;
                Some((key.as_str()?.to_owned(), next_value(events, anchors)?))
            });
            (anchor, members.collect())
        }
        _ => return None,
    };
    anchors.insert(anchor, value.clone());
    Some(value)
}

/// Iterates over a mapping's entries. A missing mapping is treated as empty.
pub fn members(mapping: &Value) -> impl Iterator<Item = (&String, &Value)> {
    mapping.as_object().into_iter().flatten()
}

/// Returns the elements of a value that must be a sequence.
pub fn items(sequence: &Value) -> &[Value] {
    sequence.as_array().unwrap()
}

/// Returns the string in a value that must be a scalar.
pub fn text(scalar: &Value) -> &str {
    scalar.as_str().unwrap()
}
