//! The placeholders in the values of `backend_config`.

/// Stands for the `NAME` of `DIRECTORY@NAME`.
pub const ENVIRONMENT_PLACEHOLDER: &str = "{environment}";

/// A part of a text with placeholders.
enum ValuePart<'a> {
    Text(&'a str),
    /// The steps of the directory from the first position to the second. 1 is the first step, and
    /// -1 the last.
    Steps(isize, isize),
    Environment,
}

/// The first text in braces that is no placeholder, or a brace without its counterpart.
pub fn find_invalid_placeholder(text: &str) -> Option<&str> {
    parse(text).err()
}

/// Replaces the placeholders of a text. `directory` is relative to the workspace root. `None` if
/// the stack lacks a step or an environment that the text needs.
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
        _ => placeholder.strip_prefix("{directory:")?.strip_suffix('}')?,
    };
    let (first, last) = match range.split_once("..") {
        Some((first, "")) => (first, "-1"),
        Some(ends) => ends,
        None => (range, range),
    };
    let position = |text: &str| text.parse::<isize>().ok().filter(|it| *it != 0);
    Some(ValuePart::Steps(position(first)?, position(last)?))
}
