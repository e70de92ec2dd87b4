//! Extracts from an import's plan whether the provider read each risky argument back into the
//! state.
//!
//! The risky arguments are secrets, which the next apply would overwrite, and optional arguments
//! that force replacement. The results are collected in `Effects`, by resource type and then by
//! argument path. `Effect::Emulator` marks a result that is inconclusive because of the emulator.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value as Json;

use super::batch::AppliedBatch;
use super::comparison::{find_harm, find_values, follow_path, is_changed};
use crate::tools::provider::imports::effects::{
    Effect, Effects, REPLACING_ARGUMENTS, Trial, is_within,
};
use crate::tools::provider::{items, text};

/// Replaces a recorded value that is too long, or that would differ between runs.
const PLACEHOLDER: &str = "...";

/// The length of the longest JSON value that is recorded as is.
const MAX_VALUE_BYTES: usize = 42;

impl Effects {
    /// Collects a trial for each relevant argument from the plan that imports a batch. A trial is
    /// an argument's configured value, its imported value and the resulting effect.
    pub fn from_plan(batch: &AppliedBatch, plan: &Json) -> Self {
        let mut effects = Self::default();
        // Each block's `expressions` hold its arguments as they are written in the configuration.
        let blocks = items(&plan["configuration"]["root_module"]["resources"]);
        for resource in items(&plan["resource_changes"]) {
            if !resource["change"]["importing"].is_object() {
                continue;
            }
            let is_own_block = |block: &&Json| {
                block["type"] == resource["type"] && block["name"] == resource["name"]
            };
            let expressions = &blocks.iter().find(is_own_block).unwrap()["expressions"];
            for (path, result) in find_effects(batch, resource, expressions) {
                let written = follow_path(expressions, &path);
                let imported = find_values(&resource["change"]["before"], &path);
                let trial = Trial::new(result, &written, &imported);
                effects.add(text(&resource["type"]), path, trial);
            }
        }
        effects
    }

    pub fn merge(&mut self, other: Self) {
        for (resource_type, paths) in other.0 {
            for (path, trials) in paths {
                for trial in trials {
                    self.add(&resource_type, path.clone(), trial);
                }
            }
        }
    }

    /// Adds a trial, unless the argument already has an identical one.
    fn add(&mut self, resource_type: &str, path: String, trial: Trial) {
        let paths = self.0.entry(resource_type.to_owned()).or_default();
        let trials = paths.entry(path).or_default();
        if !trials.contains(&trial) {
            trials.push(trial);
        }
    }
}

/// Returns the effect of the import on each risky argument of `resource`, an element of the plan's
/// `resource_changes`. Arguments that do no damage are only included if the configuration sets
/// them, since that is what proves that the import reads them.
fn find_effects(
    batch: &AppliedBatch,
    resource: &Json,
    expressions: &Json,
) -> BTreeMap<String, Effect> {
    let resource_type = text(&resource["type"]);
    let change_without_import = batch.second_change(text(&resource["address"]));
    let mut effects = find_harm(batch, resource);
    for argument in batch.schemas.list_arguments(resource_type) {
        let path = argument.path;
        let forces_replacement = !REPLACING_ARGUMENTS[resource_type][&path].is_null();
        // That table of arguments that force replacement doesn't cover maps, so assume that any map
        // could force it.
        let is_read_map = argument.is_map && !is_changed(&resource["change"], &path);
        let is_risky =
            argument.is_secret || !argument.is_required && (forces_replacement || is_read_map);
        let is_written = !follow_path(expressions, &path).is_empty();
        let has_effect = effects.keys().any(|known| is_within(&path, known));
        // These two aren't specific to any type, so leave them out of the recording.
        let is_generic = matches!(&*path, "region" | "tags");
        if is_risky && is_written && !has_effect && !is_generic {
            let effect = if is_changed(change_without_import, &path) {
                Effect::Emulator
            } else {
                Effect::Read
            };
            effects.insert(path, effect);
        }
    }
    effects
}

impl Trial {
    /// Builds a trial from an argument's configured `expressions` and `imported` values, of which
    /// there is one per repetition of its block.
    fn new(result: Effect, expressions: &[&Json], imported: &[&Json]) -> Self {
        let placeholder = Json::from(PLACEHOLDER);
        let constants = expressions
            .iter()
            .map(|expression| expression.get("constant_value").unwrap_or(&placeholder));
        let written = shorten_values(&Vec::from_iter(constants));
        // A reference can evaluate to a random value that doesn't look random, so mask it too.
        let imported = if written == placeholder && !imported.is_empty() {
            placeholder
        } else {
            shorten_values(imported)
        };
        Self {
            result,
            written,
            imported,
        }
    }
}

/// Returns the value to record: null if there is none, the value itself if there is exactly one and
/// it is short and reproducible, and otherwise [`PLACEHOLDER`].
fn shorten_values(values: &[&Json]) -> Json {
    static RANDOM: LazyLock<Regex> = LazyLock::new(|| Regex::new("[0-9a-f]{8}").unwrap());
    let is_stable = |json: &str| json.len() <= MAX_VALUE_BYTES && !RANDOM.is_match(json);
    match values {
        [] => Json::Null,
        [value] if is_stable(&value.to_string()) => (*value).clone(),
        _ => PLACEHOLDER.into(),
    }
}
