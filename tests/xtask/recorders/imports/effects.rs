//! Records whether an import reads each secret, and each optional argument that forces replacement.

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

const MAX_VALUE_BYTES: usize = 42;

impl Effects {
    /// Collects a trial for each relevant argument from the plan that imports a batch. A trial is
    /// an argument's configured value, its imported value and the resulting effect.
    pub fn from_plan(batch: &AppliedBatch, plan: &Json) -> Self {
        let mut effects = Self::default();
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

    fn add(&mut self, resource_type: &str, path: String, trial: Trial) {
        let paths = self.0.entry(resource_type.to_owned()).or_default();
        let trials = paths.entry(path).or_default();
        if !trials.contains(&trial) {
            trials.push(trial);
        }
    }
}

/// Returns the effect of the import on each argument that causes damage, and on each other
/// configured argument that would have caused damage if the import hadn't read it.
fn find_effects(
    batch: &AppliedBatch,
    resource: &Json,
    expressions: &Json,
) -> BTreeMap<String, Effect> {
    let resource_type = text(&resource["type"]);
    let old_change = batch.second_change(text(&resource["address"]));
    let mut effects = find_harm(batch, resource);
    for argument in batch.schemas.list_arguments(resource_type) {
        let path = argument.path;
        let is_replacing = !REPLACING_ARGUMENTS[resource_type][&path].is_null();
        // `replaces.json` doesn't cover maps, so assume that any map could force replacement.
        let is_read_map = argument.is_map && !is_changed(&resource["change"], &path);
        let could_harm =
            argument.is_secret || !argument.is_required && (is_replacing || is_read_map);
        let is_written = !follow_path(expressions, &path).is_empty();
        let has_effect = effects.keys().any(|known| is_within(&path, known));
        if could_harm && is_written && !has_effect && !matches!(&*path, "region" | "tags") {
            let effect = if is_changed(old_change, &path) {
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
