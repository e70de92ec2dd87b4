//! Opaque strings: strings with [holes](super::Hole) that are treated as known.
//!
//! An unknown value may turn out to be null or empty, so it makes a call such as `compact` unknown as
//! a whole. An opaque string is known to be neither, and passes through collections and conditions
//! like any other. The planner uses this to follow `aws_vpc.main.id` through locals and modules, and to
//! find the names that an unset variable ends up in. Operations that depend on its content yield
//! another hole.
//!
//! An opaque input is taken to be a plain name that the code doesn't treat specially, so
//! `var.env == "prod"` is false. Whatever is found that way is only a guess.

use std::collections::BTreeSet;

use super::Value;
use super::hole::{Hole, HoleKind, has_holes, list_holes};

/// Separates a traced hole's own name from the names of its [peers](Traced::peers).
const PEER: &str = "\n";

/// Functions for which Terraform returns a completely unknown result if any list element is
/// unknown.
const WHOLE_LIST_FUNCTIONS: [&str; 9] = [
    "compact",
    "distinct",
    "matchkeys",
    "setintersection",
    "setsubtract",
    "setunion",
    "sort",
    "toset",
    "try",
];

/// Functions that pass a string through without depending on its content.
const PASSING_FUNCTIONS: [&str; 6] = [
    "coalesce",
    "formatlist",
    "lookup",
    "nonsensitive",
    "sensitive",
    "tostring",
];

/// Functions that only read the text around an input, or compare it as a whole.
const FRAMING_FUNCTIONS: [&str; 9] = [
    "chomp",
    "contains",
    "endswith",
    "jsondecode",
    "startswith",
    "trimprefix",
    "trimspace",
    "trimsuffix",
    "yamldecode",
];

/// A string that contains exactly one [traced](HoleKind::Traced) hole.
pub struct Traced<'a> {
    pub before: &'a str,
    pub name: String,
    pub after: &'a str,
    /// The names of the holes that must all be known before Terraform knows this one, because they
    /// went through a function such as `sort` together.
    pub peers: Vec<String>,
}

impl Value {
    /// Creates an opaque string that consists of the known text `start` and a traced hole.
    pub fn traced(start: &str, name: &str) -> Self {
        Self::text(&[start, &HoleKind::Traced.hole(name)].concat())
    }

    /// Whether this is a string that has holes, but is treated as known.
    pub fn is_opaque(&self) -> bool {
        self.as_text().is_some_and(has_holes)
    }

    pub fn as_traced(&self) -> Option<Traced<'_>> {
        let text = self.as_text().filter(|it| has_holes(it))?;
        let mut holes = list_holes(text).filter(|it| it.kind() == Some(HoleKind::Traced));
        let hole = holes.next().filter(|_| holes.next().is_none())?;
        let (before, after) = text.split_once(hole.as_str())?;
        let names = hole.name();
        let mut names = names.split(PEER).map(str::to_owned);
        Some(Traced {
            before,
            name: names.next()?,
            after,
            peers: names.collect(),
        })
    }
}

/// If `function` is one of the [`WHOLE_LIST_FUNCTIONS`], records the traced elements of its result
/// as each other's peers.
pub(super) fn join_peers(function: &str, result: Value) -> Value {
    if !result.elements().iter().any(Value::is_opaque) || !WHOLE_LIST_FUNCTIONS.contains(&function)
    {
        return result;
    }
    let traced = result.elements().iter().filter_map(Value::as_traced);
    let names: BTreeSet<_> = traced
        .flat_map(|it| it.peers.into_iter().chain([it.name]))
        .collect();
    let peers = Vec::from_iter(names).join(PEER);
    result.with_data(result.map_children(&mut |element| {
        let Some(own) = element.as_traced() else {
            return element.clone();
        };
        let hole = HoleKind::Traced.hole(&[&own.name, PEER, &peers].concat());
        element.with_data(Value::text(&[own.before, &hole, own.after].concat()).data)
    }))
}

/// Whether a function's result depends on what is behind a hole in one of its arguments.
pub(super) fn reads_holes(function: &str, arguments: &[Value]) -> bool {
    let is_read = |it: &Value| {
        it.is_opaque() && !(FRAMING_FUNCTIONS.contains(&function) && has_only_inputs(it))
    };
    arguments.iter().any(is_read) && !PASSING_FUNCTIONS.contains(&function)
}

/// Whether `==` can be decided for two values. A hole for anything but an input could be any non-empty
/// string.
pub(super) fn can_compare(left: &Value, right: &Value) -> bool {
    let is_blank = |side: &Value| side.as_text().is_none_or(str::is_empty);
    is_blank(left) || is_blank(right) || has_only_inputs(left) && has_only_inputs(right)
}

fn has_only_inputs(value: &Value) -> bool {
    let text = value.as_text().filter(|it| has_holes(it));
    text.is_none_or(|it| list_holes(it).all(Hole::is_input))
}
