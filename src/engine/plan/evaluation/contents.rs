//! Reads from a resource's block whether destroying it loses anything, where its type alone doesn't
//! say.
//!
//! ```hcl
//! resource "aws_db_instance" "reports" {
//!   replicate_source_db = aws_db_instance.orders.identifier # The data lives elsewhere.
//! }
//! resource "google_sql_database" "shop" {
//!   deletion_policy = "ABANDON" # The provider keeps the database.
//! }
//! ```

use gantrycd_identity::{ProviderRules, ResourceType, Setting};
use gantrycd_language::eval::{Type, Value};

use super::{BlockInstance, Evaluation, ResolvedProviderBlock};

/// The one argument that keeps objects and that a `provider` block or the type can set by default.
const DELETION_POLICY: &str = "deletion_policy";

/// Whether a resource's data certainly lives elsewhere.
pub(crate) fn holds_no_data(
    evaluation: &Evaluation,
    resource: &BlockInstance,
    resource_type: &str,
) -> bool {
    // A replica that ignores its source may have been promoted by hand.
    ResourceType::find(resource_type).holds_no_data(|it| {
        !resource.block.may_ignore_path(it.argument) && has_setting(evaluation, resource, it)
    })
}

fn has_setting(evaluation: &Evaluation, resource: &BlockInstance, setting: Setting) -> bool {
    let value = evaluation.argument_or_blocks(resource, setting.argument);
    let is_reference = || {
        let sources = evaluation.find_sources(resource, setting.argument);
        !sources.attributes.is_empty() && !sources.has_other_source && !sources.is_truncated
    };
    match (setting.value, value.to_visible_text()) {
        (Some(wanted), text) => text.is_some_and(|it| it.eq_ignore_ascii_case(wanted)),
        (None, Some(text)) => !["", "false"].contains(&&*text),
        (None, None) => value.children().next().is_some() || !value.is_known() && is_reference(),
    }
}

/// Lists the provider's arguments that can keep a destroyed object, each with whether it does so for
/// this resource, or `None` if that is unknown.
pub(crate) fn list_keeping_arguments(
    evaluation: &Evaluation,
    resource: &BlockInstance,
    resource_type: &str,
) -> impl Iterator<Item = (&'static str, Option<bool>)> {
    let arguments = ProviderRules::for_type(resource_type).keeping_arguments;
    arguments.iter().map(|&(name, keeping)| {
        let mut value = evaluation.argument(resource, name);
        let mut is_default = false;
        if name == DELETION_POLICY && value.is_null() {
            value = read_provider_argument(evaluation, resource, name);
            is_default = ResourceType::find(resource_type).is_abandoned_by_default;
        }
        (name, has_value(&value, keeping, is_default))
    })
}

/// Whether a value equals `wanted`, or `None` if it is unknown. Null yields `if_null`.
pub(crate) fn has_value(value: &Value, wanted: &str, if_null: bool) -> Option<bool> {
    if value.is_null() {
        return Some(if_null);
    }
    value.to_visible_text().map(|it| *it == *wanted)
}

/// Reads an argument of the `provider` block that serves a resource, if that block is known.
fn read_provider_argument(evaluation: &Evaluation, resource: &BlockInstance, name: &str) -> Value {
    let provider = evaluation.provider_of(resource);
    match evaluation.resolve_provider_block(resource.module_instance, provider.as_ref()) {
        ResolvedProviderBlock::Known(block) => evaluation.argument(&block, name),
        ResolvedProviderBlock::Implicit | ResolvedProviderBlock::Unknown => {
            Value::null(Type::Unknown)
        }
    }
}
