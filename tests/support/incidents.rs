//! Loads the *incidents* in `tests/data/cases/incidents`: workspaces in which one stack is about to
//! break another, and their harmless `-quiet` lookalikes.
//!
//! An incident is one text file. Each `#- path` line in it starts a file of the workspace, and the
//! expected results follow a final `#- EXPECT` line. Those are either the word `quiet`, or lines
//! such as `finding in live/base naming "live/shop"`.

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
    // Otherwise, a quick run would pass without testing anything.
    assert!(files.iter().any(|file| is_sampled(file)));
    files.sort();
    files
}

/// Whether this run should test an incident. A quick run tests about 1 in 4, and a run with
/// `GANTRYCD_SLOW_TESTS=1` tests all of them.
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
