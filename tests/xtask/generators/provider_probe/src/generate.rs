//! Generates a provider's `replaces.json`, the table of arguments that force replacement.
//!
//! Each resource type is *probed*: the real provider plans changes to its arguments, helped by the
//! hints in `hints.json`. That is slow, so each type's result, its [`Answer`], is cached on disk. A
//! type that can't be probed is *unanswered*.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::hints::{Hints, TypeHints};
use crate::probe::{self, Arguments};
use crate::provider::{Package, Provider};
use crate::table;

/// The raw result of probing one type, which is saved for later runs.
#[derive(Serialize, Deserialize)]
pub struct Answer {
    /// The hints that were used. The result is stale once they change.
    hints: TypeHints,
    /// The arguments that can force replacement, or why the type couldn't be probed.
    pub arguments: Result<Arguments, String>,
}

/// Probes every type of the provider `name`, and returns the contents of its `replaces.json`.
///
/// `programs` is the directory into which `.ci/install-programs` put the providers, and `answers`
/// is the cache directory.
pub fn generate(name: &str, programs: &Path, answers: &Path) -> Result<String> {
    let hints = Hints::read()?;
    // `versions` and the other names are files in `.ci` that pin provider versions. We probe the
    // current version, and take the defaults of the previous major version into account.
    let package = Package::find(programs, name, &["versions", "provider-versions"])?;
    let previous = Package::find(programs, name, &["previous-provider-versions"])?;
    let answers = answers.join(format!("{name}-{}", package.version));
    fs::create_dir_all(&answers)?;

    let mut provider = Provider::start(package.clone())?;
    check_hints(&provider, &hints)?;
    let (mut types, mut failures) = (BTreeMap::new(), BTreeMap::new());
    for type_name in provider.type_names() {
        let file = answers.join(format!("{type_name}.json"));
        match load_or_probe(&mut provider, &type_name, &hints, &file)?.arguments {
            Ok(arguments) => _ = types.insert(type_name, arguments),
            Err(reason) => {
                eprintln!("{type_name} has no answer: {reason}");
                failures.insert(type_name, reason);
            }
        }
    }
    drop(provider);
    let unanswered = Vec::from_iter(failures.keys().map(String::as_str));
    check_unanswered(name, &unanswered, &hints)?;

    // State written by the previous major version holds that version's defaults. Where they differ,
    // an argument that was never set would look as if it had been removed.
    let mut previous = Provider::start(previous)?;
    for (type_name, arguments) in &mut types {
        probe::compare_defaults(&mut previous, type_name, &hints, arguments)
            .with_context(|| format!("cannot plan {type_name} with the previous major version"))?;
    }
    Ok(table::render(&package.version, &unanswered, &types, &hints))
}

/// Loads a type's result from `file`. If it is missing or the type's hints have changed, probes the
/// type and saves the result there.
pub fn load_or_probe(
    provider: &mut Provider,
    type_name: &str,
    hints: &Hints,
    file: &Path,
) -> Result<Answer> {
    let type_hints = hints.for_type(type_name);
    if let Ok(bytes) = fs::read(file)
        && let Ok(answer) = serde_json::from_slice::<Answer>(&bytes)
        && answer.hints == type_hints
    {
        return Ok(answer);
    }
    let arguments = probe::probe(provider, type_name, hints);
    let answer = Answer {
        hints: type_hints,
        arguments: arguments.map_err(|error| format!("{error:#}")),
    };
    fs::write(file, serde_json::to_vec_pretty(&answer)?)?;
    Ok(answer)
}

/// Fails if the hints name a type or argument that the provider doesn't have.
pub fn check_hints(provider: &Provider, hints: &Hints) -> Result<()> {
    let prefix = format!("{}_", provider.package.name);
    for (type_name, type_hints) in hints.types.iter().filter(|it| it.0.starts_with(&prefix)) {
        let schema = provider.schema(type_name)?.context("no such type");
        schema
            .and_then(|schema| type_hints.check_names(&schema))
            .with_context(|| format!("hints.json is wrong about {type_name}"))?;
    }
    Ok(())
}

/// Fails if an important type couldn't be probed and its hints don't say why. A type is important
/// if it is listed in `types.json`, which holds gantrycd-ls's rules for identifying objects.
pub fn check_unanswered(provider: &str, unanswered: &[&str], hints: &Hints) -> Result<()> {
    let rules = fs::read(table::path(provider).with_file_name("types.json"))?;
    let rules: Json = serde_json::from_slice(&rules)?;
    let mut unexplained = unanswered.to_vec();
    unexplained.retain(|name| {
        rules["types"].get(name).is_some() && hints.for_type(name).unanswered.is_none()
    });
    ensure!(
        unexplained.is_empty(),
        "{unexplained:?} have a row in types.json, but no answer. \
         Give each a `seed` in hints.json, or the reason as `unanswered`"
    );
    Ok(())
}
