//! Looks for the settings that keep an object although its resource is destroyed or replaced.
//!
//! ```hcl
//! resource "google_sql_database" "shop" {
//!   deletion_policy = var.env == "prod" ? "ABANDON" : "DELETE"
//! }
//! ```
//!
//! A known `"ABANDON"` would clear the loss. This one is unknown, so it only casts doubt on it.

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{ProviderRules, ResourceType};

use super::LossDoubt;
use crate::evaluation::{BlockInstance, Evaluation};

type Block<'a> = (&'a Evaluation<'a>, &'a BlockInstance<'a>);

/// Lists what may keep an object from being destroyed, or returns `None` if something does. The
/// provider follows the settings of the last apply, so most of them are read from the `old` block.
pub(super) fn list_doubts(
    resource_type: &str,
    old: Block,
    new: Option<Block>,
) -> Option<Vec<LossDoubt>> {
    if !ResourceType::find(resource_type).is_always_deleted() {
        return None;
    }
    let mut doubts = Vec::new();
    for (name, keeping) in list_keeping_values(resource_type) {
        let value = old.0.argument(old.1, name);
        match value.to_visible_text() {
            Some(text) if *text == *keeping => return None,
            None if !value.is_null() => doubts.push(LossDoubt::MayBeKept(name)),
            _ => {}
        }
    }
    let read_flag = |(evaluation, it): Block, flag| {
        evaluation.lifecycle_flag(it.module_instance, it.block, flag)
    };
    match read_flag(new.unwrap_or(old), ("destroy", true)) {
        Some(false) => return None,
        Some(true) => {}
        None => doubts.push(LossDoubt::MayBeKept("destroy")),
    }
    if new.is_some_and(|it| read_flag(it, ("prevent_destroy", false)) != Some(false)) {
        doubts.push(LossDoubt::PreventDestroy);
    }
    Some(doubts)
}

/// Lists the arguments that make the provider keep or archive an object, each with that value.
fn list_keeping_values(resource_type: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let rules = OverlapType::find(resource_type).into_iter();
    let flags = (rules.flat_map(|it| &it.rules)).filter_map(|id| id.rule().survives_with);
    let arguments = ProviderRules::for_type(resource_type).keeping_arguments;
    (arguments.iter().copied()).chain(flags.map(|name| (name, "true")))
}
