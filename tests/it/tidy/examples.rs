//! Tests that the HCL examples in the engine's module headers parse, and that each folder of the
//! `plan` crate starts with one.

use std::fs;
use std::path::{Path, PathBuf};

/// Lists each Rust file under `src/{below}` with the HCL code blocks in its module header.
fn list_examples(below: &str) -> Vec<(PathBuf, Vec<String>)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("src")
        .join(below);
    let mut files = Vec::new();
    for entry in ignore::Walk::new(root) {
        let path = entry.unwrap().into_path();
        if path.extension().is_none_or(|it| it != "rs") {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap();
        // A check's header is its help page, whose examples have their own test.
        if text.contains("CHECK: Check") {
            continue;
        }
        let head: String = text
            .split_inclusive('\n')
            .map_while(|line| line.strip_prefix("//!"))
            .collect();
        let examples = head
            .split("```")
            .filter_map(|part| part.strip_prefix("hcl"))
            .map(String::from)
            .collect();
        files.push((path, examples));
    }
    files
}

#[test]
fn examples_in_engine_module_headers_are_valid_hcl() {
    let mut errors = Vec::new();
    for (path, examples) in list_examples("engine") {
        for error in examples.iter().filter_map(|it| hcl::parse(it).err()) {
            errors.push(format!("{}: {error}", path.display()));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn each_top_level_module_of_the_plan_crate_starts_with_an_example() {
    let mut roots = list_examples("engine/plan");
    roots.retain(|(path, _)| path.parent().unwrap().ends_with("plan") && !path.ends_with("lib.rs"));
    assert!(!roots.is_empty());
    for (path, examples) in roots {
        assert!(!examples.is_empty(), "{}", path.display());
    }
}
