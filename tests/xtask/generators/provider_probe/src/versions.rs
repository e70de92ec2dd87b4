//! Generates `replaces_by_version.json`. Its sibling `replaces.json` says which arguments force
//! replacement in the pinned provider version, and this table lists where older versions differ.
//!
//! Both tables describe an argument with a list of *traits*, such as `may` (only some changes force
//! replacement), `removed` (removing it does) and `{"default": 1}`. This one adds the effect in
//! each version, as in `{"versions": {"5.0.0": "never", "6.0.0": "replaces"}}`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use crate::generate::load_or_probe;
use crate::hints::Hints;
use crate::probe::{self, Arguments};
use crate::provider::{Package, Provider};
use crate::table;

/// Whether changing an argument forces replacement in a given provider version.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    Replaces,
    May,
    Never,
}

/// The result of probing one type with one provider version.
pub struct TypeAnswer {
    pub version: String,
    /// The arguments that can force replacement, in the format of `replaces.json`.
    pub line: Map<String, Json>,
    /// The arguments for which the provider planned a change, whether or not it forced replacement.
    pub tried: BTreeSet<String>,
}

pub fn path(provider: &str) -> PathBuf {
    table::path(provider).with_file_name("replaces_by_version.json")
}

/// Returns the contents of a provider's `replaces_by_version.json`. Its `replaces.json` must be up
/// to date. The providers are installed in `programs`, and raw results are cached in `answers`.
pub fn generate(name: &str, programs: &Path, answers: &Path) -> Result<String> {
    let hints = Hints::read()?;
    let pinned = Package::find(programs, name, &["versions", "provider-versions"])?;
    let older = Package::find_all(programs, name, &["previous-provider-versions"])?;
    let mut types = BTreeMap::<String, Vec<TypeAnswer>>::new();
    for (position, package) in older.iter().enumerate() {
        eprintln!("Asking version {}", package.version);
        for (type_name, answer) in probe_version(package, older.get(position + 1), &hints, answers)?
        {
            types.entry(type_name).or_default().push(answer);
        }
    }

    let table: Json = serde_json::from_slice(&fs::read(table::path(name))?)?;
    let provider = Provider::start(pinned)?;
    // A type that no older version contains can still differ in the releases from `hints.json`.
    for type_name in provider.type_names() {
        types.entry(type_name).or_default();
    }
    let mut lines = Vec::new();
    for (type_name, older) in &types {
        let pinned = read_pinned(&provider, &table, type_name, &hints)?;
        let line = find_differences(type_name, &pinned, older, &hints);
        if !line.is_empty() {
            lines.push(format!("{}:{}", json!(type_name), Json::Object(line)));
        }
    }
    let older_versions = Vec::from_iter(older.iter().map(|package| &package.version));
    Ok(format!(
        "{{\n\"version\":{},\n\"older\":{},\n\"types\":{{\n{}\n}}\n}}\n",
        table["version"],
        json!(older_versions),
        lines.join(",\n"),
    ))
}

/// Probes every type in one provider version. `previous` is the next older version, whose defaults
/// may still appear in state.
fn probe_version(
    package: &Package,
    previous: Option<&Package>,
    hints: &Hints,
    answers: &Path,
) -> Result<Vec<(String, TypeAnswer)>> {
    let answers = answers.join(format!("{}-{}", package.name, package.version));
    fs::create_dir_all(&answers)?;
    let mut provider = Provider::start(package.clone())?;
    let mut previous = previous.cloned().map(Provider::start).transpose()?;
    let mut types = Vec::new();
    for type_name in provider.type_names() {
        let file = answers.join(format!("{type_name}.json"));
        // The starting configurations in `hints.json` are written for the pinned version. If an
        // older one rejects them, we learn nothing about the type.
        let Ok(mut arguments) = load_or_probe(&mut provider, &type_name, hints, &file)?.arguments
        else {
            continue;
        };
        if let Some(previous) = &mut previous {
            probe::compare_defaults(previous, &type_name, hints, &mut arguments)
                .with_context(|| format!("cannot plan {type_name} with the previous version"))?;
        }
        let mut tried = probe::list_tried_paths(&provider, &type_name, hints)?;
        drop_refused(&mut arguments, &mut tried);
        let answer = TypeAnswer {
            version: package.version.clone(),
            line: table::line(&type_name, &arguments, hints),
            tried,
        };
        types.push((type_name, answer));
    }
    Ok(types)
}

/// Forgets the arguments for which the provider rejected every change, as if they weren't tried.
fn drop_refused(arguments: &mut Arguments, tried: &mut BTreeSet<String>) {
    arguments.retain(|path, traits| {
        if traits.is_refused() {
            tried.remove(path);
        }
        !traits.is_refused()
    });
}

/// Reads the pinned version's result for a type from `table`, which is its `replaces.json`.
fn read_pinned(
    provider: &Provider,
    table: &Json,
    type_name: &str,
    hints: &Hints,
) -> Result<TypeAnswer> {
    let unanswered = table["unanswered"].as_array().context("a list")?;
    let line = table["types"][type_name].as_object();
    let mut tried = probe::list_tried_paths(provider, type_name, hints)?;
    if unanswered.contains(&json!(type_name)) {
        tried.clear();
    }
    Ok(TypeAnswer {
        version: provider.package.version.clone(),
        line: line.cloned().unwrap_or_default(),
        tried,
    })
}

/// Builds a type's entry from the arguments that the pinned version lacks, and those on which the
/// versions disagree. `older` is sorted from newest to oldest.
pub fn find_differences(
    type_name: &str,
    pinned: &TypeAnswer,
    older: &[TypeAnswer],
    hints: &Hints,
) -> Map<String, Json> {
    let answers = || [pinned].into_iter().chain(older);
    let paths = BTreeSet::from_iter(answers().flat_map(|answer| answer.line.keys()));
    let mut differences = Map::new();
    for path in paths {
        let Some(newest_traits) = answers().find_map(|answer| answer.line.get(path)?.as_array())
        else {
            continue;
        };
        // `hints.json` supplies the effects in versions that we can't install.
        let mut effects = BTreeMap::from_iter(hints.effects_by_version(type_name, path));
        for answer in answers() {
            if let Some(effect) = answer.find_effect(path, newest_traits) {
                effects.insert(&answer.version, effect);
            }
        }
        let do_all_agree = effects
            .values()
            .all(|it| Some(it) == effects.values().next());
        let mut entry_traits = Vec::new();
        if !pinned.line.contains_key(path) {
            // `replaces.json` has no traits for this argument, so include them here. If the
            // versions disagree, `may` is recorded per version instead.
            entry_traits.extend(
                newest_traits
                    .iter()
                    .filter(|it| do_all_agree || **it != "may")
                    .cloned(),
            );
        } else if do_all_agree {
            continue;
        }
        if !do_all_agree {
            entry_traits.push(json!({ "versions": effects }));
        }
        differences.insert(path.clone(), Json::Array(entry_traits));
    }
    differences
}

impl TypeAnswer {
    /// Returns the effect of changing an argument in this version, or `None` if it wasn't probed.
    /// `newest_traits` come from the newest version that lists the argument, and are the ones that
    /// gantrycd-ls uses.
    fn find_effect(&self, path: &str, newest_traits: &[Json]) -> Option<Effect> {
        let Some(entry_traits) = self.line.get(path).and_then(Json::as_array) else {
            return self.tried.contains(path).then_some(Effect::Never);
        };
        // If the default differs, an argument that was never set would look as if it was removed.
        // The default is given by either a `{"default": …}` object or `computed`.
        let default_traits = |entry_traits: &[Json]| {
            let entry_traits = entry_traits
                .iter()
                .filter(|it| it.is_object() || **it == "computed");
            Vec::from_iter(entry_traits.cloned())
        };
        let has_other_default = newest_traits.contains(&json!("removed"))
            && default_traits(entry_traits) != default_traits(newest_traits);
        if entry_traits.contains(&json!("may")) || has_other_default {
            return Some(Effect::May);
        }
        Some(Effect::Replaces)
    }
}
