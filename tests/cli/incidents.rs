//! `check` on the workspaces in `tests/cases/incidents`, in which one stack is about to hurt another.

use std::fs;
use std::path::Path;

use crate::cli::{json, run};
use crate::support::example::Example;

const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cases/incidents");

/// The name, the workspace and the expected findings of each case.
pub(crate) fn incidents() -> impl Iterator<Item = (String, Example, String)> {
    let cases: Vec<_> = fs::read_dir(DIRECTORY).unwrap().collect();
    assert!(!cases.is_empty());
    cases.into_iter().map(|case| {
        let path = case.unwrap().path();
        let (workspace, expectations) = read_incident(&path);
        (path.display().to_string(), workspace, expectations)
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
    for (name, workspace, expectations) in incidents() {
        check_incident(&name, &workspace, &expectations);
    }
}

fn check_incident(name: &str, workspace: &Example, expectations: &str) {
    let checked = run(workspace.root(), &["check", "--format", "json"]);
    let context = format!("{name}: {}", checked.out);
    let is_quiet = expectations.trim() == "quiet";
    assert_eq!(checked.code, Some(i32::from(!is_quiet)), "{context}");
    let report = json(&checked);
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
