//! Runs the real Terraform, and records its results so that tests can replay them.

use std::fmt::Debug;
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::paths;
use super::programs::Tool;
use super::tools::are_slow_tests_on;

/// Returns Terraform's recorded answer. With the slow tests, Terraform must confirm it.
///
/// `GANTRYCD_REGENERATE=1` records the answer.
pub fn recorded<T>(name: &str, ask_terraform: impl FnOnce() -> T) -> T
where
    T: Serialize + DeserializeOwned + PartialEq + Debug,
{
    recorded_by(Tool::Terraform, name, ask_terraform)
}

/// Like [`recorded`], for `terraform` or `tofu`.
pub fn recorded_by<T>(tool: Tool, name: &str, ask: impl FnOnce() -> T) -> T
where
    T: Serialize + DeserializeOwned + PartialEq + Debug,
{
    if !are_slow_tests_on() && std::env::var_os("GANTRYCD_REGENERATE").is_none() {
        return read_recorded(name);
    }
    tool.require();
    confirm_recording(name, ask())
}

/// Fails unless the answer of a real program equals the recorded one.
fn confirm_recording<T>(name: &str, answer: T) -> T
where
    T: Serialize + DeserializeOwned + PartialEq + Debug,
{
    let path = recorded_path(name);
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        write_recorded(name, &answer);
    }
    let is_recorded = answer == read_recorded(name);
    assert!(
        is_recorded,
        "{path:?} is outdated: run the test with GANTRYCD_REGENERATE=1"
    );
    answer
}

/// Replaces the recorded answer with this name.
pub fn write_recorded(name: &str, answer: &impl Serialize) {
    let text = lines(&serde_json::to_value(answer).unwrap());
    std::fs::write(recorded_path(name), text).unwrap();
}

/// The recorded answer with this name.
pub fn read_recorded<T: DeserializeOwned>(name: &str) -> T {
    serde_json::from_str(&std::fs::read_to_string(recorded_path(name)).unwrap()).unwrap()
}

fn recorded_path(name: &str) -> PathBuf {
    paths::repository().join(format!("tests/data/recordings/{name}.json"))
}

/// JSON with a line for each entry.
fn lines(answer: &Json) -> String {
    let (open, entries, close) = match answer {
        Json::Array(items) => (
            "[",
            items.iter().map(Json::to_string).collect::<Vec<_>>(),
            "]",
        ),
        Json::Object(entries) => {
            let entries = entries
                .iter()
                .map(|(key, value)| format!("{}: {value}", Json::from(&**key)));
            ("{", entries.collect(), "}")
        }
        _ => return format!("{answer}\n"),
    };
    format!("{open}\n{}\n{close}\n", entries.join(",\n"))
}

/// Writes the files of a text, each after a line `#- path`.
pub fn write_files(root: &Path, text: &str) -> Vec<PathBuf> {
    let write = |file: &str| {
        let (name, text) = file.split_once('\n').unwrap();
        let path = root.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, text).unwrap();
        path
    };
    text.split("#- ").skip(1).map(write).collect()
}

/// Runs a command that must succeed, and returns its output.
pub fn run(root: &Path, arguments: &[&str]) -> Vec<u8> {
    Tool::Terraform.run(root, arguments, &[])
}

/// Initializes a root module and applies it.
pub fn apply(root: &Path) {
    run(root, &["init", "-no-color"]);
    run(root, &["apply", "-auto-approve", "-no-color"]);
}

/// The plan of an initialized root module.
pub fn plan(root: &Path) -> Json {
    run(root, &["plan", "-out=plan", "-input=false", "-no-color"]);
    let plan = run(root, &["show", "-json", "plan"]);
    std::fs::remove_file(root.join("plan")).unwrap();
    serde_json::from_slice(&plan).unwrap()
}
