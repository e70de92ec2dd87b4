//! Finds the sensitive values in a plan that an ID would reveal.
//!
//! If a bucket's name comes from a sensitive variable, the plan marks the name as sensitive but not
//! the ARN that contains it. We collect these values so that they can be redacted wherever an ID is
//! shown.

use gantrycd_identity::mention::ID_ATTRIBUTES;
use serde_json::Value as Json;

/// Whether a sensitive attribute could be a name that is part of an ID.
///
/// The excluded attributes are always marked by their providers, and would only match by
/// coincidence: a parameter `/prod/stage` with the value `prod` doesn't have a secret name.
pub(super) fn may_be_name(attribute: &str) -> bool {
    !(matches!(
        attribute,
        "value" | "secret_string" | "secret_binary" | "secret_data"
    ) || attribute.ends_with("password")
        || attribute.ends_with("_wo"))
}

/// Returns the sensitive strings that are part of an object's ID, in lowercase. `decides_id`
/// identifies the arguments that a new object's ID is built from.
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
            // Trim slashes, because both `/a/b` and `a/b` appear in an ARN as `parameter/a/b`.
            let text = value.as_str()?.trim_matches('/').to_lowercase();
            let is_revealed = decides_id(name) || ids.iter().any(|id| id.contains(&text));
            (is_revealed && !text.is_empty()).then_some(text)
        })
        .collect()
}
