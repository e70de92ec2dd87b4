//! `check` on the workspaces in `tests/data/cases/incidents`, in which one stack is about to hurt another.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, OnceLock};

use gantrycd_support::example::Example;
use gantrycd_support::tools::is_sampled;

use crate::cli::{Run, json, run};

const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/cases/incidents");

/// The name and the workspace of each case, with the run of `check --format json`. Several tests need
/// that run, so they share it.
pub(crate) fn incidents() -> impl Iterator<Item = (String, Example, &'static Run)> {
    static CASES: LazyLock<Vec<(PathBuf, OnceLock<Run>)>> = LazyLock::new(|| {
        let files = fs::read_dir(DIRECTORY).unwrap();
        let sample = files
            .map(Result::unwrap)
            .filter(|file| is_sampled(&file.file_name().to_string_lossy(), 4));
        Vec::from_iter(sample.map(|file| (file.path(), OnceLock::new())))
    });
    assert!(!CASES.is_empty());
    CASES.iter().map(|(path, checked)| {
        let (workspace, _) = read_incident(path);
        let checked = checked.get_or_init(|| run(workspace.root(), &["check", "--format", "json"]));
        (path.display().to_string(), workspace, checked)
    })
}

/// The workspace and the expected findings of one case.
pub(crate) fn read_incident(file: impl AsRef<Path>) -> (Example, String) {
    let text = fs::read_to_string(Path::new(DIRECTORY).join(file)).unwrap();
    let (files, expectations) = text.split_once("#- EXPECT\n").unwrap();
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    for file in files.split("\n#- ").skip(1) {
        let (name, content) = file.split_once('\n').unwrap_or((file, ""));
        workspace.write(name, format!("{content}\n"));
    }
    (workspace, expectations.to_owned())
}

#[test]
fn each_incident_is_reported_and_its_harmless_twin_is_not() {
    for (name, _, checked) in incidents() {
        check_incident(&name, checked, &read_incident(&name).1);
    }
}

fn check_incident(name: &str, checked: &Run, expectations: &str) {
    let context = format!("{name}: {}", checked.out);
    let is_quiet = expectations.trim() == "quiet";
    assert_eq!(checked.code, Some(i32::from(!is_quiet)), "{context}");
    let report = json(checked);
    for expected in expectations.lines().filter(|_| !is_quiet) {
        let expected = expected.strip_prefix("finding in ").unwrap();
        let (directory, names) = expected.split_once(" naming ").unwrap();
        let is_found = report["findings"]
            .as_array()
            .unwrap()
            .iter()
            .any(|finding| {
                let texts = format!("{} {}", finding["message"], finding["related"]);
                matches!(finding["severity"].as_str(), Some("error" | "warning"))
                    && (directory == "."
                        || Path::new(finding["path"].as_str().unwrap()).starts_with(directory))
                    && names
                        .split('"')
                        .skip(1)
                        .step_by(2)
                        .all(|name| texts.contains(name))
            });
        assert!(is_found, "{expected} in {context}");
    }
}
