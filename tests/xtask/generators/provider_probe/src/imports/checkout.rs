//! Reads a checkout of the AWS, Google or Azure provider's Go source to learn how each resource
//! type is imported: which arguments the import sets, which of them the provider's acceptance tests
//! verify, and which release added import support.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use anyhow::{Context, Result, ensure};
use regex_lite::Regex;

use super::acceptance::{self, ImportTests};
use super::go::{self, Files, GoPackage};
use super::reading::{self, ImportCode};

/// What a provider's source says about importing each resource type.
#[derive(Default)]
pub struct Checkout {
    /// The newest version in the changelog.
    pub version: String,
    /// The analysis of the code that runs during an import, by type.
    pub code: BTreeMap<String, ImportCode>,
    /// The arguments that the acceptance tests verify or skip after an import, by type.
    pub tests: BTreeMap<String, ImportTests>,
    /// The version that added import support, by type.
    pub first_imports: BTreeMap<String, String>,
}

impl Checkout {
    /// Analyzes the checkout at `root`. Fails if it has no changelog or no importable type.
    pub fn read(root: &Path) -> Result<Self> {
        let mut checkout = Self::default();
        let changelogs = read_files(root, ".md")?;
        let newest = changelogs.get("CHANGELOG.md");
        let version = newest.and_then(|text| releases(text).next());
        checkout.version = version.context("no version in CHANGELOG.md")?.0.to_owned();
        for (_, text) in changelogs.iter().filter(|it| it.0.starts_with("CHANGELOG")) {
            checkout.first_imports.extend(first_imports(text));
        }

        // Only the AWS provider uses constants for attribute names.
        let names = fs::read_to_string(root.join("names/attr_consts_gen.go"));
        let names = go::name_constants(&names.unwrap_or_default());
        // Each service is one Go package. The AWS, Azure and Google providers keep them in these
        // directories, respectively.
        let service_roots = ["internal/service", "internal/services", "google/services"];
        let directories = service_roots
            .iter()
            .flat_map(|it| fs::read_dir(root.join(it)));
        let mut directories = Vec::from_iter(directories.flatten().flatten().map(|it| it.path()));
        directories.sort();
        for directory in directories.iter().filter(|it| it.is_dir()) {
            let mut files = read_files(directory, ".go")?;
            for text in files.values_mut() {
                *text = go::inline_names(text, &names);
            }
            checkout.add_package(&GoPackage::new(&files));
        }
        ensure!(!checkout.code.is_empty(), "it defines no resource type");
        Ok(checkout)
    }

    fn add_package(&mut self, package: &GoPackage) {
        for (type_name, file) in reading::find_types(package) {
            let code = ImportCode::find(package, file);
            self.code.extend(code.map(|code| (type_name, code)));
        }
        for (type_name, found) in acceptance::read(package) {
            let tests = self.tests.entry(type_name).or_default();
            tests.skipped.extend(found.skipped);
            tests.verified.extend(found.verified);
        }
    }
}

/// Reads the files directly inside `directory` whose names end with `ending`.
fn read_files(directory: &Path, ending: &str) -> Result<Files> {
    let mut files = Files::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.ends_with(ending) {
            let text = String::from_utf8_lossy(&fs::read(entry.path())?).into_owned();
            files.insert(name, text);
        }
    }
    Ok(files)
}

/// Splits a changelog at headings such as `## 5.10.0 (May 1, 2023)` into `(version, notes)` pairs,
/// newest first.
fn releases(changelog: &str) -> impl Iterator<Item = (&str, &str)> {
    let sections = changelog.split("## ").filter_map(|it| it.split_once(' '));
    sections.filter(|(version, _)| version.starts_with(|it: char| it.is_ascii_digit()))
}

/// Finds the version in which each type gained import support, according to a changelog.
pub fn first_imports(changelog: &str) -> BTreeMap<String, String> {
    // Matches notes such as `Add import support ([#2](link))`. The pull request link must follow
    // directly, which rules out notes about importing a single argument.
    static NOTE: LazyLock<Regex> = LazyLock::new(|| {
        let adds = r"add(ed|s)? (resource )?import (support|capabilities)\W*\(\[";
        let supports = r"supports? (for )?import(ing)?\W*\(\[|added ability to import `\w+` \(";
        Regex::new(&format!("(?i){adds}|{supports}")).unwrap()
    });
    let mut versions = BTreeMap::new();
    for (version, notes) in releases(changelog) {
        // The search for `mport`, which fits `import` and `Import`, spares most lines the regex.
        for note in notes
            .lines()
            .filter(|it| it.contains("mport") && NOTE.is_match(it))
        {
            let prefixes = ["aws_", "google_", "azurerm_"];
            let type_name = go::words(note).find(|it| prefixes.iter().any(|p| it.starts_with(p)));
            versions.extend(type_name.map(|it| (it.to_owned(), version.to_owned())));
        }
    }
    versions
}
