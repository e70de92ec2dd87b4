//! Generates `imports.json`, which lists the arguments that `terraform import` leaves out of the
//! state. The next apply sees such an *unread* argument as changed, and may replace the object or
//! overwrite a secret or data.
//!
//! To find these arguments, we read the provider's source code and acceptance tests, recordings of
//! real imports, and the manual corrections in `import_hints.json`. For each suspect, the real
//! provider then plans the first apply after an import, to show the effect. The result has one
//! entry, a [`Line`], per resource type.

mod acceptance;
mod checkout;
mod evidence;
mod go;
mod hints;
mod line;
mod reading;
#[cfg(test)]
mod tests;
mod trial;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use crate::configs::Configs;
use crate::hints::Hints;
use crate::planner::Planner;
use crate::provider::{Package, Provider};
use crate::table;
use checkout::Checkout;
use evidence::{Evidence, Runs};
use hints::ImportHints;
use line::{Line, LineBuilder};

/// The recorded effects of real imports, which `cargo xtask record_the_imports` writes.
const RECORDING: &str = "tests/data/recordings/import_effects.json";

/// Returns the location of a provider's `imports.json`.
pub fn path(provider: &str) -> PathBuf {
    table::path(provider).with_file_name("imports.json")
}

/// Returns the contents of `imports.json` for the provider `name`, and prints the evidence for each
/// unread argument.
///
/// `programs` is the directory of installed providers, and `sources` holds their Git checkouts.
pub fn generate(name: &str, programs: &Path, sources: &Path) -> Result<String> {
    // `hints` helps to build configurations that the provider can plan.
    let (hints, import_hints) = (Hints::read()?, ImportHints::read()?);
    // `versions` and `provider-versions` are files in `.ci` that pin the provider's version.
    let package = Package::find(programs, name, &["versions", "provider-versions"])?;
    let root = sources.join(format!("terraform-provider-{name}"));
    let checkout = Checkout::read(&root).with_context(|| format!("cannot read {root:?}"))?;
    let is_current = checkout.version == package.version;
    if !is_current {
        let version = &checkout.version;
        eprintln!("{root:?} has the version {version}, so its source alone proves nothing");
    }
    let recorded_imports: BTreeMap<String, Runs> = read_json(&crate::in_repository(RECORDING))?;
    // `replaces.json`, which lists the arguments that force replacement.
    let replaces_table: Json = read_json(&table::path(name))?;

    let mut provider = Provider::start(package.clone())?;
    let mut lines = BTreeMap::new();
    for type_name in provider.type_names() {
        let schema = provider.schema(&type_name)?.context("no such type")?;
        let evidence = Evidence {
            type_name: &type_name,
            schema: &schema,
            hints: &import_hints,
            runs: recorded_imports.get(&type_name),
            code: checkout.code.get(&type_name),
            tests: checkout.tests.get(&type_name),
            is_current,
        };
        let planner = Planner::new(&mut provider, Configs::new(&type_name, &schema, &hints));
        let mut line = LineBuilder::build(&evidence, planner, &replaces_table["types"][&type_name])
            .with_context(|| format!("cannot plan {type_name}"))?;
        // Record the first version that can import the type, from the hints or else the changelog.
        let since = import_hints.since.get(&type_name).map(|it| &it.version);
        let since = since.or(checkout.first_imports.get(&type_name));
        line.since = since.filter(|it| is_recent(name, it)).cloned();
        lines.insert(type_name, line);
    }
    check_hints_are_used(name, &import_hints, &lines)?;

    // Write one type per line to keep diffs readable, and omit types with nothing to report.
    let mut entries = vec![format!("\"version\":{}", json!(package.version))];
    for (type_name, line) in lines.iter().filter(|it| !line::is_default(it.1)) {
        entries.push(format!(
            "{}:{}",
            json!(type_name),
            serde_json::to_string(line)?
        ));
    }
    Ok(format!("{{\n{}\n}}\n", entries.join(",\n")))
}

fn read_json<T: DeserializeOwned>(path: &Path) -> Result<T> {
    let read = || anyhow::Ok(serde_json::from_slice(&fs::read(path)?)?);
    read().with_context(|| format!("cannot read {path:?}"))
}

/// Whether `version` is newer than the oldest provider version that the tables cover: 3.0.0 for
/// Azure, and 4.0.0 for the others.
fn is_recent(provider: &str, version: &str) -> bool {
    let oldest = if provider == "azurerm" { 3 } else { 4 };
    let numbers = version.split('.').map_while(|it| it.parse::<u32>().ok());
    numbers.gt([oldest, 0, 0])
}

/// Fails if an `unread` hint had no effect, which means that it is misspelled or the provider has
/// changed.
fn check_hints_are_used(
    name: &str,
    hints: &ImportHints,
    lines: &BTreeMap<String, Line>,
) -> Result<()> {
    let arguments = hints.unread.iter().flat_map(|hint| &hint.arguments);
    let unused = arguments.filter(|argument| {
        let (type_name, path) = argument.split_once('.').unwrap_or((argument, ""));
        let is_used = lines
            .get(type_name)
            .is_some_and(|it| it.unread.contains_key(path));
        type_name.starts_with(name) && !is_used
    });
    let unused = Vec::from_iter(unused);
    ensure!(
        unused.is_empty(),
        "import_hints.json has {unused:?}, but no plan shows any effect"
    );
    Ok(())
}
