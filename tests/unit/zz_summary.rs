//! Lists the tests that `cargo test` skipped, because they are slow or lack a tool.
//!
//! Cargo runs the packages and their test programs in alphabetical order, so this one comes last.

#[path = "../support/tools.rs"]
#[allow(dead_code)]
mod tools;

use std::fs;
use std::io::Write as _;

#[test]
fn list_skipped_tests() {
    let Ok(features) = fs::read_dir(tools::skipped_tests()) else {
        return;
    };
    let mut features: Vec<_> = features.map(|it| it.unwrap().path()).collect();
    features.sort();
    let mut text = String::new();
    for feature in &features {
        let packages = fs::read_to_string(feature).unwrap();
        text += &format!("  {}: {packages}\n", feature.file_name().unwrap().display());
    }
    if !text.is_empty() {
        let title = "Skipped tests, and what they need (`.ci/run` provides all of it on Debian):";
        // unlike `println!`, this is visible although the test passes
        write!(std::io::stdout(), "\n{title}\n\n{text}\n").unwrap();
    }
}
