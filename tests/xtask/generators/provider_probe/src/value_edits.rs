//! Records which edits to an argument force replacement, so that the tests can compare the
//! `value_rules` in `src/identity` with the real providers' plans.
//!
//! `value_samples.json` lists the values to try for each argument. Every pair is planned in both
//! directions.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::configs::Configs;
use crate::hints::{Hints, Seed};
use crate::planner::Planner;
use crate::provider::{Package, Provider};
use crate::{PROVIDERS, in_repository, value};

/// What to try for one argument.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Samples {
    /// The values, with `null` for omitting the argument.
    values: Vec<Json>,
    /// The other arguments that the configurations need.
    #[serde(default)]
    seed: Seed,
    /// The arguments that must be set differently along with a string value, by that value.
    #[serde(default)]
    with: BTreeMap<String, Seed>,
    /// The attributes that only an apply would add to the state. `"$value"` is the old value.
    #[serde(default)]
    applied: Seed,
}

pub fn path() -> PathBuf {
    in_repository("tests/data/recordings/value_edits.json")
}

/// Plans all sample edits, and returns the recording: one line for each argument, with the provider
/// version and each `[old, new, replaces]`. Edits that the provider rejects are left out.
pub fn record(programs: &Path) -> Result<String> {
    let hints = Hints::read()?;
    let text = fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("value_samples.json"))?;
    let samples: BTreeMap<String, Samples> = serde_json::from_slice(&text)?;
    let mut lines = Vec::new();
    for name in PROVIDERS {
        let package = Package::find(programs, name, &["versions", "provider-versions"])?;
        let version = package.version.clone();
        let mut provider = Provider::start(package)?;
        for (key, samples) in samples.iter().filter(|(key, _)| key.starts_with(name)) {
            let (type_name, path) = key.split_once('.').context("a key is TYPE.PATH")?;
            let schema =
                (provider.schema(type_name)?).with_context(|| format!("no {type_name}"))?;
            let mut configs = Configs::new(type_name, &schema, &hints);
            configs.type_hints.seed.extend(samples.seed.clone());
            let edits = plan_edits(&mut Planner::new(&mut provider, configs), path, samples)?;
            ensure!(!edits.is_empty(), "{name} rejects every edit to {key}");
            let line = json!({ "version": version, "edits": edits });
            lines.push(format!("\"{key}\":{line}"));
        }
    }
    Ok(format!("{{\n{}\n}}\n", lines.join(",\n")))
}

fn plan_edits(planner: &mut Planner, path: &str, samples: &Samples) -> Result<Vec<Json>> {
    let configure = |planner: &Planner, content: &Json| {
        let mut config = planner.config(path, content);
        let others = content.as_str().and_then(|it| samples.with.get(it));
        for (name, other) in others.into_iter().flatten() {
            planner.configs.set(&mut config, name, other);
        }
        config
    };
    let mut edits = Vec::new();
    for old in &samples.values {
        let mut prior = planner.create(&configure(planner, old))?;
        for (name, content) in &samples.applied {
            let mut content = content.clone();
            value::substitute(&mut content, "$value", old);
            planner.configs.set(&mut prior, name, &content);
        }
        for new in samples.values.iter().filter(|new| *new != old) {
            match planner.plan(&prior, &configure(planner, new))? {
                Ok(plan) => {
                    let replaces =
                        (plan.replacing_paths.iter()).any(|it| value::is_within(path, it));
                    edits.push(json!([old, new, replaces]));
                }
                Err(refusal) => eprintln!("{path} from {old} to {new}: {refusal}"),
            }
        }
    }
    Ok(edits)
}
