//! A text that stands for an unknown one, so that the caller can see where that value arrives.
//!
//! It is known to be neither null nor empty. An operation that needs its content gives an unknown value.

use std::collections::BTreeSet;

use super::Value;

/// Encloses the name. Unicode reserves this character for the inner use of programs.
const MARK: char = '\u{FDD0}';

/// Separates the name from those of its [peers](Value::opaque_peers).
const PEER: char = '\u{FDD1}';

/// The functions whose whole result is unknown if one element of their list is.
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

/// The functions that pass a text on without reading it.
const PASSING_FUNCTIONS: [&str; 6] = [
    "coalesce",
    "format",
    "lookup",
    "nonsensitive",
    "sensitive",
    "tostring",
];

impl Value {
    pub fn opaque(name: &str) -> Self {
        Self::opaque_after("", name)
    }

    /// A text with a known start.
    pub fn opaque_after(start: &str, name: &str) -> Self {
        Self::text(&format!("{start}{MARK}{name}{MARK}"))
    }

    /// Whether it is a text with an opaque part.
    pub fn is_opaque(&self) -> bool {
        self.as_text()
            .is_some_and(|text| !text.is_ascii() && text.contains(MARK))
    }

    /// The text before its only opaque part, the name of that part, and the text after it.
    pub fn split_opaque(&self) -> Option<[&str; 3]> {
        let [before, names, after] = self.split_at_marks()?;
        Some([before, names.split(PEER).next()?, after])
    }

    /// The names of the opaque texts that must all be known before this one is.
    pub fn opaque_peers(&self) -> impl Iterator<Item = &str> {
        self.opaque_names().skip(1)
    }

    fn opaque_names(&self) -> impl Iterator<Item = &str> {
        (self.split_at_marks().into_iter()).flat_map(|[_, names, _]| names.split(PEER))
    }

    fn split_at_marks(&self) -> Option<[&str; 3]> {
        let text = self.as_text()?;
        if !self.is_opaque() {
            return None;
        }
        text.split(MARK).collect::<Vec<_>>().try_into().ok()
    }
}

/// Makes the opaque elements in the result of a function peers, if it needs all of them.
pub(super) fn join_peers(function: &str, result: Value) -> Value {
    if !result.elements().iter().any(Value::is_opaque) || !WHOLE_LIST_FUNCTIONS.contains(&function)
    {
        return result;
    }
    let names: BTreeSet<_> = result
        .elements()
        .iter()
        .flat_map(Value::opaque_names)
        .collect();
    let peers: String = names.iter().map(|name| format!("{PEER}{name}")).collect();
    result.with_data(result.map_children(&mut |element| {
        let Some([before, own, after]) = element.split_opaque() else {
            return element.clone();
        };
        let text = format!("{before}{MARK}{own}{peers}{MARK}{after}");
        element.with_data(Value::text(&text).data)
    }))
}

pub(super) fn needs_opaque_content(function: &str, arguments: &[Value]) -> bool {
    arguments.iter().any(Value::is_opaque) && !PASSING_FUNCTIONS.contains(&function)
}

pub(super) fn can_compare(left: &Value, right: &Value) -> bool {
    let is_blank = |side: &Value| side.as_text().is_none_or(str::is_empty);
    is_blank(left) || is_blank(right) || !left.is_opaque() && !right.is_opaque()
}
