//! Finds the damage that importing a resource would cause: a replacement, or an overwritten secret.
//!
//! The plans come from the real provider running against moto, an AWS emulator that doesn't always
//! return what was configured. The import's plan is therefore compared with a *control*: the plan
//! of the stack that created the resource. A change that appears in both is blamed on moto.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use super::batch::AppliedBatch;
use crate::tools::provider::imports::effects::{Effect, is_within};
use crate::tools::provider::text;

/// Finds the arguments that would replace an imported resource or overwrite one of its secrets,
/// keyed by the path to list in `ignore_changes`. `resource` is an element of the plan's
/// `resource_changes`.
pub fn find_harm(batch: &AppliedBatch, resource: &Json) -> BTreeMap<String, Effect> {
    let (resource_type, change) = (text(&resource["type"]), &resource["change"]);
    let control_change = batch.second_change(text(&resource["address"]));
    let mut harm = BTreeMap::new();
    let mut add = |path: &str, effect: Effect, is_in_control: bool| {
        let path = shorten_path(batch, resource, path);
        let effect = if is_in_control {
            Effect::Emulator
        } else {
            effect
        };
        // Real damage in one part of a block takes precedence over a moto inaccuracy in another.
        // `Effect::Emulator` sorts last, so `min` keeps the damage.
        let known = harm.entry(path).or_insert(effect);
        *known = effect.min(*known);
    };
    let control_paths = list_replacing_paths(control_change);
    for path in list_replacing_paths(change) {
        let is_in_control = control_paths.iter().any(|other| is_within(other, &path));
        add(&path, Effect::Replaces, is_in_control);
    }
    for argument in batch.schemas.list_arguments(resource_type) {
        let path = &argument.path;
        // A replacement object generates its own secrets, which doesn't count as extra damage.
        let is_generated = find_values(&change["after_unknown"], path).contains(&&Json::Bool(true));
        if argument.is_secret && is_changed(change, path) && !is_generated {
            add(path, Effect::Overwrites, is_changed(control_change, path));
        }
    }
    harm
}

/// Truncates a path at the first set, or at the first block that is missing from the imported
/// state, because `ignore_changes` has no effect inside those.
fn shorten_path(batch: &AppliedBatch, resource: &Json, path: &str) -> String {
    let mut blocks = path.match_indices('.').map(|(end, _)| &path[..end]);
    let last_block = blocks.find(|block| {
        !batch.schemas.is_block_list(text(&resource["type"]), block)
            || find_values(&resource["change"]["before"], block).is_empty()
    });
    last_block.unwrap_or(path).to_owned()
}

/// Returns the paths that force replacement in a planned change, dotted and without indices.
pub fn list_replacing_paths(change: &Json) -> BTreeSet<String> {
    let paths = change["replace_paths"].as_array().into_iter().flatten();
    let join_names = |path: &Json| {
        let steps = path.as_array().into_iter().flatten();
        Vec::from_iter(steps.filter_map(Json::as_str)).join(".")
    };
    BTreeSet::from_iter(paths.map(join_names))
}

/// Whether a planned change alters the values at a dotted path.
pub fn is_changed(change: &Json, path: &str) -> bool {
    find_values(&change["before"], path) != find_values(&change["after"], path)
}

/// Returns the non-null values or expressions at a dotted path, across all repetitions of its
/// blocks.
pub fn follow_path<'a>(object: &'a Json, path: &str) -> Vec<&'a Json> {
    let mut values = vec![object];
    for name in path.split('.') {
        let blocks = values.into_iter().flat_map(|value| match value {
            Json::Array(blocks) => blocks.as_slice(),
            block => std::slice::from_ref(block),
        });
        values = blocks.map(|block| &block[name]).collect();
    }
    values.retain(|value| !value.is_null());
    values
}

/// Like [`follow_path`], but also omits empty values, which the provider treats like null.
pub fn find_values<'a>(object: &'a Json, path: &str) -> Vec<&'a Json> {
    let mut values = follow_path(object, path);
    values.retain(|value| match value {
        Json::String(text) => !text.is_empty(),
        Json::Array(elements) => !elements.is_empty(),
        Json::Object(entries) => !entries.is_empty(),
        _ => true,
    });
    values
}
