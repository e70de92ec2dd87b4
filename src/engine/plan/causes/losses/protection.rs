//! Looks for the settings that keep an object although its resource is destroyed or replaced.
//!
//! ```hcl
//! resource "google_sql_database" "shop" {
//!   deletion_policy = var.env == "prod" ? "ABANDON" : "DELETE"
//! }
//! ```
//!
//! A known `"ABANDON"` would clear the loss. This one is unknown, so it only casts doubt on it.

use gantrycd_identity::ResourceType;
use gantrycd_identity::overlap::OverlapType;

use super::LossDoubt;
use crate::evaluation::contents::{has_value, holds_no_data, list_keeping_arguments};
use crate::evaluation::{BlockInstance, Evaluation};
use crate::model::declares_content;

type Block<'a> = (&'a Evaluation<'a>, &'a BlockInstance<'a>);

/// Lists what may keep an object's contents from being lost, or returns `None` if something does.
/// The provider follows the settings of the last apply, so most are read from the `old` block.
pub(super) fn list_doubts(
    resource_type: &str,
    old: Block,
    new: Option<Block>,
) -> Option<Vec<LossDoubt>> {
    let has_content = declares_content(old.1.block) && !holds_no_data(old.0, old.1, resource_type);
    if !has_content || !ResourceType::find(resource_type).is_always_deleted() {
        return None;
    }
    let mut doubts = Vec::new();
    let archiving = list_archiving_flags(resource_type)
        .map(|name| (name, has_value(&old.0.argument(old.1, name), "true", false)));
    for (name, keeps) in list_keeping_arguments(old.0, old.1, resource_type).chain(archiving) {
        match keeps {
            Some(true) => return None,
            Some(false) => {}
            None => doubts.push(LossDoubt::MayBeKept(name)),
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

/// Lists the Boolean arguments that make the provider archive an object instead of deleting it.
fn list_archiving_flags(resource_type: &str) -> impl Iterator<Item = &'static str> {
    let rules = OverlapType::find(resource_type).into_iter();
    (rules.flat_map(|it| &it.rules)).filter_map(|id| id.rule().survives_with)
}
