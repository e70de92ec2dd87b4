//! Opaque strings: traceable placeholders for strings whose content isn't known.
//!
//! An ordinary unknown value doesn't say what it stands for. An opaque string embeds a name between
//! two marker characters, so it survives interpolation, and the caller can tell which arguments it
//! ends up in. The planner uses this to follow `aws_vpc.main.id` through locals and modules, for
//! example.
//!
//! An opaque string is known to be neither null nor empty. Operations that depend on its content
//! return an unknown value.

use std::collections::BTreeSet;

use super::Value;

/// Delimits the name inside an opaque string. This is a Unicode noncharacter, reserved for internal
/// use by programs.
const MARK: char = '\u{FDD0}';

/// Separates an opaque string's own name from the names of its [peers](Value::opaque_peers).
const PEER: char = '\u{FDD1}';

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

    /// Creates an opaque string that begins with the known prefix `start`.
    pub fn opaque_after(start: &str, name: &str) -> Self {
        Self::text(&format!("{start}{MARK}{name}{MARK}"))
    }

    /// Whether this is a string that contains an opaque part.
    pub fn is_opaque(&self) -> bool {
        self.as_text()
            .is_some_and(|text| !text.is_ascii() && text.contains(MARK))
    }

    /// Splits a string into the text before its opaque part, that part's name, and the text after
    /// it. Returns `None` unless there is exactly one opaque part.
    pub fn split_opaque(&self) -> Option<[&str; 3]> {
        let [before, names, after] = self.split_at_marks()?;
        Some([before, names.split(PEER).next()?, after])
    }

    /// Returns the names of the opaque strings that must all be known before Terraform knows this
    /// one, because they went through a function such as `sort` together.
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

/// If `function` is one of the [`WHOLE_LIST_FUNCTIONS`], records the opaque elements of its result
/// as each other's peers.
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

/// Whether `==` can be decided for two values. An opaque string can't be compared with another
/// non-empty string, because its content is unknown.
pub(super) fn can_compare(left: &Value, right: &Value) -> bool {
    let is_blank = |side: &Value| side.as_text().is_none_or(str::is_empty);
    is_blank(left) || is_blank(right) || !left.is_opaque() && !right.is_opaque()
}
