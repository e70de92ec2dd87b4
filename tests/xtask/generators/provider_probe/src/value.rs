//! Helpers for a resource's configuration or state, represented as JSON in which each nested block
//! is a list of objects. Values are addressed by paths without list indices, so `boot_disk.size`
//! finds the 10 in `{"boot_disk": [{"size": 10}]}`.

use serde_json::Value as Json;

/// A placeholder for a value that is only known after the apply.
pub const UNKNOWN: &str = "<unknown>";

/// Appends a name to a block's path. This is the inverse of [`split`].
pub fn join(block: &str, name: &str) -> String {
    if block.is_empty() {
        name.to_owned()
    } else {
        format!("{block}.{name}")
    }
}

/// Splits a path into its enclosing block and its last name. The top-level block is `""`.
pub fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('.').unwrap_or(("", path))
}

/// Whether `path` is equal to `outer` or nested inside it.
pub fn is_within(path: &str, outer: &str) -> bool {
    let rest = path.strip_prefix(outer);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Converts a path to a JSON pointer that follows the first block at each level.
fn pointer(path: &str) -> String {
    format!("/{}", path.replace('.', "/0/"))
}

/// Returns the value at `path`, following the first block at each level, or null if there is none.
pub fn first<'a>(object: &'a Json, path: &str) -> &'a Json {
    object.pointer(&pointer(path)).unwrap_or(&Json::Null)
}

pub fn first_mut<'a>(object: &'a mut Json, path: &str) -> Option<&'a mut Json> {
    object.pointer_mut(&pointer(path))
}

/// Returns the values at `path` across all repetitions of its blocks. If a value lacks the next
/// name, for example because it is null, that value itself is returned.
pub fn all<'a>(object: &'a Json, path: &str) -> Vec<&'a Json> {
    path.split('.').fold(vec![object], |parents, name| {
        let blocks = parents.into_iter().flat_map(elements);
        blocks.map(|it| it.get(name).unwrap_or(it)).collect()
    })
}

/// Returns the elements of a list, treating any other value as a list of one.
pub fn elements(value: &Json) -> &[Json] {
    match value {
        Json::Array(items) => items,
        _ => std::slice::from_ref(value),
    }
}

/// Whether a value is null, `""`, `false`, 0, `[]` or `{}`. State doesn't reliably distinguish
/// these from each other.
pub fn is_empty(value: &Json) -> bool {
    match value {
        Json::Null => true,
        Json::Bool(switch) => !switch,
        Json::Number(number) => number.as_f64() == Some(0.0),
        Json::String(text) => text.is_empty(),
        Json::Array(items) => items.is_empty(),
        Json::Object(fields) => fields.is_empty(),
    }
}

/// Recursively replaces every string that equals `placeholder`.
pub fn substitute(value: &mut Json, placeholder: &str, replacement: &Json) {
    let substitute = |inner| substitute(inner, placeholder, replacement);
    match value {
        Json::String(text) if text == placeholder => value.clone_from(replacement),
        Json::Array(items) => items.iter_mut().for_each(substitute),
        Json::Object(fields) => fields.values_mut().for_each(substitute),
        _ => {}
    }
}
