//! Finds the sensitive values that an id reveals. A plan marks a sensitive name, but not the ARN
//! that contains it.

use gantrycd_identity::mention::ID_ATTRIBUTES;
use serde_json::Value as Json;

/// Whether an attribute can be part of an id. Providers mark these others in every resource, and a
/// parameter `/prod/stage` with the value `prod` has no secret name.
pub(super) fn may_be_name(attribute: &str) -> bool {
    !(matches!(
        attribute,
        "value" | "secret_string" | "secret_binary" | "secret_data"
    ) || attribute.ends_with("password")
        || attribute.ends_with("_wo"))
}

/// The marked texts that are part of the id of an object, in lower case. `decides_id` tells the
/// arguments from which the id of a new object is built.
pub(super) fn find_names(
    values: &Json,
    marks: &Json,
    identity: &Json,
    decides_id: impl Fn(&str) -> bool,
) -> Vec<String> {
    let identity = identity.as_object().into_iter().flat_map(|it| it.values());
    let ids = ID_ATTRIBUTES
        .iter()
        .map(|name| &values[name])
        .chain(identity);
    let ids: Vec<_> = ids
        .filter_map(Json::as_str)
        .map(str::to_lowercase)
        .collect();
    let attributes = values.as_object().into_iter().flatten();
    attributes
        .filter(|(name, _)| (*marks == true || marks[name] == true) && may_be_name(name))
        .filter_map(|(name, value)| {
            // An ARN has the name `/a/b` as `parameter/a/b`, and `a/b` in the same way.
            let text = value.as_str()?.trim_matches('/').to_lowercase();
            let is_revealed = decides_id(name) || ids.iter().any(|id| id.contains(&text));
            (is_revealed && !text.is_empty()).then_some(text)
        })
        .collect()
}
