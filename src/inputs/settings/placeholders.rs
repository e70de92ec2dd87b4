//! Expands the placeholders in `backend_config` values, which let one `stack` block describe the
//! state addresses of many stacks.
//!
//! For stack `live/eu/web@prod`, `{environment}` is `prod` and `{directory}` is `live/eu/web`. Path
//! segments can be selected by position: `{directory:2}` is `eu`, `{directory:-1}` is `web`, and
//! `{directory:2..}` is `eu/web`.

/// The placeholder for the `NAME` in `DIRECTORY@NAME`.
pub const ENVIRONMENT_PLACEHOLDER: &str = "{environment}";

/// A piece of a parsed value: either literal text or a placeholder.
enum ValuePart<'a> {
    Text(&'a str),
    /// An inclusive range of the directory's path segments, where 1 is the first segment and -1 is
    /// the last.
    Steps(isize, isize),
    Environment,
}

/// Returns the first part of `text` that is an unrecognized placeholder or has an unmatched brace.
pub fn find_invalid_placeholder(text: &str) -> Option<&str> {
    parse(text).err()
}

/// Replaces the placeholders in `text`. `directory` is relative to the workspace root.
///
/// Returns `None` if a placeholder is invalid, or refers to a path segment or environment that the
/// stack doesn't have.
pub fn fill_placeholders(text: &str, directory: &str, environment: Option<&str>) -> Option<String> {
    let steps: Vec<_> = directory.split('/').collect();
    let index = |position: isize| match position {
        1.. => Some(position.unsigned_abs() - 1),
        _ => steps.len().checked_add_signed(position),
    };
    let parts = parse(text).ok()?.into_iter().map(|part| match part {
        ValuePart::Text(text) => Some(text.to_owned()),
        ValuePart::Environment => environment.map(str::to_owned),
        ValuePart::Steps(first, last) => {
            let selected = steps.get(index(first)?..=index(last)?)?;
            (!selected.is_empty()).then(|| selected.join("/"))
        }
    });
    parts.collect()
}

fn parse(mut text: &str) -> Result<Vec<ValuePart<'_>>, &str> {
    let mut parts = Vec::new();
    while let Some(start) = text.find(['{', '}']) {
        let (before, rest) = text.split_at(start);
        let (placeholder, after) = rest.split_at(rest.find('}').map_or(rest.len(), |at| at + 1));
        parts.push(ValuePart::Text(before));
        parts.push(parse_placeholder(placeholder).ok_or(placeholder)?);
        text = after;
    }
    parts.push(ValuePart::Text(text));
    Ok(parts)
}

fn parse_placeholder(placeholder: &str) -> Option<ValuePart<'static>> {
    let range = match placeholder {
        ENVIRONMENT_PLACEHOLDER => return Some(ValuePart::Environment),
        "{directory}" => "1..",
        _ => placeholder.strip_circumfix("{directory:", '}')?,
    };
    let (first, last) = match range.split_once("..") {
        Some((first, "")) => (first, "-1"),
        Some(ends) => ends,
        None => (range, range),
    };
    let position = |text: &str| text.parse::<isize>().ok().filter(|it| *it != 0);
    Some(ValuePart::Steps(position(first)?, position(last)?))
}
