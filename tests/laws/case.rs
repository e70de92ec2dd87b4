//! Loads the *cases*: the test workspaces that the invariants (*laws*) run on. They come from the
//! text files in `tests/data/cases`, and from plans recorded with the real tools. The helpers at
//! the end read a case's files and state.
//!
//! A case file starts with a description, followed by sections. `#- PATH` starts a file,
//! `#- BEFORE PATH` gives that file's contents before the edit, and `#- GAPS` lists what is
//! expected to go unchecked. `tests/data/cases/README.md` has the details. For example:
//!
//! ```text
//! The edit renames a bucket.
//! #- a/main.tf
//! resource "aws_s3_bucket" "b" { bucket = "new" }
//! #- BEFORE a/main.tf
//! resource "aws_s3_bucket" "b" { bucket = "old" }
//! ```

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Source;
use gantrycd_identity::Address;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_plan::Stack;
use gantrycd_support::fixture::Fixture;
use gantrycd_support::paths;
use gantrycd_support::tools::is_sampled;
use serde_json::Value;

use super::recordings::list_recorded_cases;

/// All cases, loaded on first use.
pub static CASES: LazyLock<Vec<Case>> = LazyLock::new(read_cases);

fn read_cases() -> Vec<Case> {
    let mut cases = list_recorded_cases();
    // An *incident* is a case in which one stack is about to break another. Those files leave out
    // `gantrycd.hcl`, so add an empty one.
    for (folder, settings) in [("findings", ""), ("incidents", "#- gantrycd.hcl\n")] {
        for path in list_files(&in_repository("tests/data/cases").join(folder)) {
            let name = format!("{folder}/{}", path.file_name().unwrap().display());
            assert!(name.ends_with(".txt"), "{name} must end in .txt");
            let mut case = Case::parse(&name, &fs::read_to_string(path).unwrap());
            case.files.insert_str(0, settings);
            cases.push(case);
        }
    }
    cases
}

/// A test workspace, usually captured just after an edit and before its apply.
#[derive(Default)]
pub struct Case {
    /// The case's origin and name, such as `findings/deleted-topic-with-reader.txt`.
    pub name: String,
    /// The text before the first file. An `EXCEPT LAW: REASON` line exempts the case from a law.
    pub description: String,
    /// The workspace, as `#- PATH` sections. A [`Fixture`] writes these to a temporary directory.
    pub files: String,
    /// The workspace before the edit, in the same format, if the case provides it.
    pub base: Option<String>,
    /// The `#- GAPS` section, which lists what is expected to go unchecked. `None` skips the
    /// comparison.
    pub gaps: Option<String>,
    /// The plans recorded from Terraform or OpenTofu, keyed by stack name.
    pub plans: BTreeMap<String, Value>,
}

impl Case {
    /// Parses a case file. An incident's `#- EXPECT` section is ignored, because only
    /// `incidents.rs` needs it.
    pub fn parse(name: &str, text: &str) -> Self {
        let lines = text.split_inclusive('\n');
        let description = String::from_iter(lines.take_while(|line| !line.starts_with("#- ")));
        let text = text[description.len()..].split("#- EXPECT").next().unwrap();
        assert!(!text.is_empty(), "{name} has no line `#- PATH`");
        let mut parts = text.split("#- GAPS").map(str::to_owned);
        let (files, base) = split_off_base(&parts.next().unwrap());
        Self {
            name: name.to_owned(),
            description,
            files,
            base,
            gaps: parts.next(),
            ..Self::default()
        }
    }

    /// Writes the workspace to a temporary directory, and attaches its recorded plans.
    pub fn write(&self) -> Fixture {
        let mut fixture = self.write_without_plans();
        for (stack, plan) in &self.plans {
            fixture.add_plan(stack, plan);
        }
        fixture
    }

    /// Writes only the files. Use this if you edit the configuration, since the plans would no
    /// longer match it.
    pub fn write_without_plans(&self) -> Fixture {
        Fixture::new(&self.files)
    }

    /// Whether this is a randomly generated edit (from `tests/real/tools/provider/judge`) for which
    /// no plan was recorded. These cases only run the laws that need a base revision.
    pub fn is_random_edit_without_plan(&self) -> bool {
        self.name.starts_with("judge/") && self.plans.is_empty()
    }

    /// Whether the case marks its expected findings with `^^^`.
    pub fn has_marks(&self) -> bool {
        self.name.starts_with("findings/")
    }

    /// Whether a plain `cargo test` runs the laws on this case, which it does for about 1 in 25.
    pub fn is_sampled(&self) -> bool {
        is_sampled(&self.name, 25)
    }

    /// Returns a name such as `edit_laws::findings/deleted-topic-with-reader`.
    pub fn test_name(&self, group: &str) -> String {
        format!("{group}::{}", self.name.trim_end_matches(".txt"))
    }
}

/// Splits a case's text into its current files and its base revision.
///
/// The base is the current files with each `#- BEFORE PATH` section substituted, or `None` if there
/// are no such sections. An empty section means that the edit adds the file.
fn split_off_base(text: &str) -> (String, Option<String>) {
    let Some(start) = text.find("#- BEFORE ") else {
        return (text.to_owned(), None);
    };
    let (files, before_sections) = text.split_at(start);
    let to_file = |section: &'_ str| {
        let (path, content) = section.split_once('\n').unwrap();
        (path.to_owned(), content.to_owned())
    };
    let mut base = BTreeMap::from_iter(files.split("#- ").skip(1).map(to_file));
    for (path, content) in before_sections.split("#- BEFORE ").skip(1).map(to_file) {
        if content.is_empty() {
            base.remove(&path);
        } else {
            base.insert(path, content);
        }
    }
    let base = base.iter().map(|(path, text)| format!("#- {path}\n{text}"));
    (files.to_owned(), Some(base.collect()))
}

/// Resolves a path relative to the root of this repository.
pub fn in_repository(path: &str) -> PathBuf {
    paths::repository().join(path)
}

/// Lists all files under `root` in sorted order, including hidden and ignored ones.
pub fn list_files(root: &Path) -> Vec<PathBuf> {
    let mut walk = ignore::WalkBuilder::new(root);
    let entries = walk
        .standard_filters(false)
        .sort_by_file_path(Path::cmp)
        .build();
    let paths = entries.map(|entry| entry.unwrap().into_path());
    paths.filter(|path| path.is_file()).collect()
}

/// Parses a fixture's `.tf` files, skipping those with syntax errors.
pub fn parse_files(fixture: &Fixture) -> Vec<ConfigFile> {
    let mut files = Vec::new();
    for path in list_files(&fixture.path("")) {
        if path.extension() == Some("tf".as_ref())
            && let Ok(text) = fs::read_to_string(&path)
        {
            files.push(ConfigFile::parse(path.into(), Source::new(&text)));
        }
    }
    files.retain(|file| file.syntax_errors().is_empty());
    files
}

/// Appends `text` to a file, creating the file and its directory if necessary.
pub fn append(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, fs::read_to_string(path).unwrap_or_default() + text).unwrap();
}

pub fn read_json(path: &Path) -> Option<Value> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

/// Iterates over a JSON array. Any other value is treated as empty.
pub fn elements(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Lists the ordinary Terraform stacks in an analysis, leaving out Terragrunt units and stacks that
/// only have state.
pub fn list_plain_stacks(snapshot: &Snapshot) -> impl Iterator<Item = &Stack> {
    let stacks = snapshot.stacks.ids().map(|id| &**snapshot.stacks.plan(id));
    stacks.filter(|stack| stack.module().is_some() && stack.unit.is_none())
}

/// Reads a stack's local state file, provided that it uses version 4 of Terraform's format.
pub fn read_state(stack: &Stack) -> Option<Value> {
    read_json(&stack.local_state()?.path).filter(|state| state["version"] == 4)
}

/// Lists each resource instance in a state file as `(address, resource JSON, instance JSON)`.
pub fn list_instances(state: &Value) -> Vec<(Address, &Value, &Value)> {
    let mut instances = Vec::new();
    for resource in elements(&state["resources"]) {
        let parts = ["module", "mode", "type", "name"]
            .map(|key| resource[key].as_str().unwrap_or_default());
        let [module, mode, resource_type, name] = parts;
        let mode = if mode == "data" { ".data" } else { "" };
        for instance in elements(&resource["instances"]) {
            let key = instance
                .get("index_key")
                .map(|key| format!("[{key}]"))
                .unwrap_or_default();
            let address = format!("{module}{mode}.{resource_type}.{name}{key}");
            instances.push((
                Address::parse(address.trim_start_matches('.')).unwrap(),
                resource,
                instance,
            ));
        }
    }
    instances
}
