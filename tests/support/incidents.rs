//! Loads the workspaces in `tests/data/cases/incidents`, in which one stack is about to break
//! another, and their harmless `-quiet` lookalikes.

use std::fs;
use std::path::PathBuf;

use crate::example::Example;
use crate::{paths, tools};

fn directory() -> PathBuf {
    paths::repository().join("tests/data/cases/incidents")
}

/// Lists the file names of all incidents, in sorted order.
pub fn list_incidents() -> Vec<String> {
    let mut files: Vec<_> = fs::read_dir(directory())
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    assert!(files.iter().any(|file| is_sampled(file)));
    files.sort();
    files
}

/// Whether this run should test an incident. That is about 1 in 4, or all of them with the slow
/// tests.
pub fn is_sampled(file: &str) -> bool {
    tools::is_sampled(file, 4)
}

/// Writes an incident's files to a temporary workspace, and returns it along with the text of the
/// `#- EXPECT` section.
pub fn read_incident(file: &str) -> (Example, String) {
    let text = fs::read_to_string(directory().join(file)).unwrap();
    let (files, expectations) = text.split_once("#- EXPECT\n").unwrap();
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    for file in files.split("\n#- ").skip(1) {
        let (name, content) = file.split_once('\n').unwrap_or((file, ""));
        workspace.write(name, format!("{content}\n"));
    }
    (workspace, expectations.to_owned())
}
