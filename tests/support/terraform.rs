//! Runs the real Terraform, and records its results in `tests/data/recordings` so that tests can
//! replay them without having it installed.

use std::fmt::Debug;
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::paths;
use super::programs::Tool;
use super::tools::are_slow_tests_on;

/// Returns the recording called `name`. With `GANTRYCD_SLOW_TESTS=1`, also calls `run_terraform`
/// and asserts that its result still matches.
///
/// Set `GANTRYCD_REGENERATE=1` to record the result again.
pub fn recorded<T>(name: &str, run_terraform: impl FnOnce() -> T) -> T
where
    T: Serialize + DeserializeOwned + PartialEq + Debug,
{
    recorded_by(Tool::Terraform, name, run_terraform)
}

/// Like [`recorded`], but for either Terraform or OpenTofu.
pub fn recorded_by<T>(tool: Tool, name: &str, run_tool: impl FnOnce() -> T) -> T
where
    T: Serialize + DeserializeOwned + PartialEq + Debug,
{
    if !are_slow_tests_on() && std::env::var_os("GANTRYCD_REGENERATE").is_none() {
        return read_recorded(name);
    }
    tool.require();
    confirm_recording(name, run_tool())
}

/// Asserts that a real program's `result` matches the recording, after updating the recording if
/// `GANTRYCD_REGENERATE` is set.
fn confirm_recording<T>(name: &str, result: T) -> T
where
    T: Serialize + DeserializeOwned + PartialEq + Debug,
{
    let path = recorded_path(name);
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        write_recorded(name, &result);
    }
    let is_up_to_date = result == read_recorded(name);
    assert!(
        is_up_to_date,
        "{path:?} is outdated: run the test with GANTRYCD_REGENERATE=1"
    );
    result
}

/// Saves `result` as the recording called `name`.
pub fn write_recorded(name: &str, result: &impl Serialize) {
    let text = format_one_entry_per_line(&serde_json::to_value(result).unwrap());
    std::fs::write(recorded_path(name), text).unwrap();
}

/// Reads the recording called `name`.
pub fn read_recorded<T: DeserializeOwned>(name: &str) -> T {
    serde_json::from_str(&std::fs::read_to_string(recorded_path(name)).unwrap()).unwrap()
}

fn recorded_path(name: &str) -> PathBuf {
    paths::repository().join(format!("tests/data/recordings/{name}.json"))
}

/// Formats JSON with one top-level entry per line, which keeps diffs readable.
fn format_one_entry_per_line(result: &Json) -> String {
    let (open, entries, close) = match result {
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
        _ => return format!("{result}\n"),
    };
    format!("{open}\n{}\n{close}\n", entries.join(",\n"))
}

/// Writes the files in `text`, each introduced by a `#- path` line, under `root`. Returns their
/// paths.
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

/// Runs Terraform in `root`, and returns its standard output. Panics if it fails.
pub fn run(root: &Path, arguments: &[&str]) -> Vec<u8> {
    Tool::Terraform.run(root, arguments, &[])
}

/// Initializes a root module and applies it.
pub fn apply(root: &Path) {
    run(root, &["init", "-no-color"]);
    run(root, &["apply", "-auto-approve", "-no-color"]);
}

/// Plans an initialized root module, and returns the output of `terraform show -json`.
pub fn plan(root: &Path) -> Json {
    run(root, &["plan", "-out=plan", "-input=false", "-no-color"]);
    let plan = run(root, &["show", "-json", "plan"]);
    std::fs::remove_file(root.join("plan")).unwrap();
    serde_json::from_slice(&plan).unwrap()
}
