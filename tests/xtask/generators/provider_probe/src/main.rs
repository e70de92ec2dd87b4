//! The provider probe asks real providers which arguments force replacement when changed, and
//! writes the answers to `replaces.json`. It also generates `replaces_by_version.json` and
//! `imports.json`, and verifies what the rules in `src/identity/providers` say about replacement.
//!
//! The method is described in `README.md`, in this crate's folder.

mod configs;
mod generate;
mod hints;
mod imports;
mod keys;
mod planner;
mod probe;
mod process;
mod protocol;
mod provider;
mod provider_file;
mod refusing_server;
mod schema;
mod table;
#[cfg(test)]
mod tests;
mod trials;
mod value;
mod value_edits;
mod versions;

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Result, bail, ensure};

const PROVIDERS: [&str; 3] = ["aws", "google", "azurerm"];
const USAGE: &str = "usage: provider-probe PROGRAMS ANSWERS [aws|google|azurerm]...
       provider-probe --versions PROGRAMS ANSWERS [aws|google|azurerm]...
       provider-probe --keys PROGRAMS
       provider-probe --values PROGRAMS
       provider-probe --imports PROGRAMS SOURCES [aws|google|azurerm]...

Without an option, writes replaces.json: the arguments that force replacement.
  --versions  writes replaces_by_version.json: where older provider versions differ from that
  --keys      checks the rules in src/identity/providers against the pinned providers
  --values    records the plans that the tests compare our value rules with
  --imports   writes imports.json: the arguments that an import doesn't read

  PROGRAMS    the directory in which .ci/install-programs installed the providers
  ANSWERS     a cache directory for raw results, each reused until hints.json changes for its type
  SOURCES     a directory with a checkout of each provider, named terraform-provider-NAME";

fn main() -> Result<()> {
    let arguments = Vec::from_iter(env::args().skip(1));
    let arguments = Vec::from_iter(arguments.iter().map(String::as_str));
    match &arguments[..] {
        ["--keys", programs] => keys::check_all(Path::new(programs))?,
        ["--values", programs] => {
            let text = value_edits::record(Path::new(programs))?;
            write_table(&value_edits::path(), &text)?;
        }
        ["--versions", programs, answers, providers @ ..] => {
            for provider in select(providers)? {
                eprintln!("Asking older versions of {provider} which arguments force replacement");
                let text = versions::generate(provider, Path::new(programs), Path::new(answers))?;
                write_table(&versions::path(provider), &text)?;
            }
        }
        ["--imports", programs, sources, providers @ ..] => {
            for provider in select(providers)? {
                eprintln!("Finding the arguments that an import of {provider} does not read");
                let text = imports::generate(provider, Path::new(programs), Path::new(sources))?;
                write_table(&imports::path(provider), &text)?;
            }
        }
        [programs, answers, providers @ ..] if !programs.starts_with("--") => {
            for provider in select(providers)? {
                eprintln!("Asking {provider} which arguments force replacement");
                let text = generate::generate(provider, Path::new(programs), Path::new(answers))?;
                write_table(&table::path(provider), &text)?;
            }
        }
        _ => bail!(USAGE),
    }
    Ok(())
}

/// Validates the providers named on the command line, defaulting to all of them.
fn select<'a>(names: &'a [&'a str]) -> Result<&'a [&'a str]> {
    ensure!(names.iter().all(|it| PROVIDERS.contains(it)), USAGE);
    Ok(if names.is_empty() { &PROVIDERS } else { names })
}

/// Writes a table atomically, so that an interrupted run can't leave a partial file.
fn write_table(path: &Path, text: &str) -> Result<()> {
    let draft = path.with_extension("draft");
    fs::write(&draft, text)?;
    Ok(fs::rename(draft, path)?)
}

/// Resolves a path relative to the root of the gantrycd-ls repository.
fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../../..")
        .join(path)
}
