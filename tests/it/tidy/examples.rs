//! Tests the HCL examples in the `//!` comments under `src/engine`. They must all parse, and each
//! top-level module of the `plan` crate must have one.

use std::fs;
use std::path::{Path, PathBuf};

/// Lists each Rust file under `src/{folder}` with the HCL code blocks in its module header.
fn list_examples(folder: &str) -> Vec<(PathBuf, Vec<String>)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("src")
        .join(folder);
    let mut files = Vec::new();
    for entry in ignore::Walk::new(root) {
        let path = entry.unwrap().into_path();
        if path.extension().is_none_or(|it| it != "rs") {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap();
        // Skip the files that define a check. Their headers are help pages, whose examples have
        // their own test.
        if text.contains("CHECK: Check") {
            continue;
        }
        let header: String = text
            .split_inclusive('\n')
            .map_while(|line| line.strip_prefix("//!"))
            .collect();
        let examples = header
            .split("```")
            .filter_map(|part| part.strip_prefix("hcl"))
            .map(String::from)
            .collect();
        files.push((path, examples));
    }
    files
}

#[test]
fn hcl_examples_in_the_doc_comments_of_engine_modules_parse() {
    let mut errors = Vec::new();
    for (path, examples) in list_examples("engine") {
        for error in examples.iter().filter_map(|it| hcl::parse(it).err()) {
            errors.push(format!("{}: {error}", path.display()));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn each_top_level_module_of_the_plan_crate_has_an_hcl_example_in_its_doc_comment() {
    let mut top_level_modules = list_examples("engine/plan");
    top_level_modules
        .retain(|(path, _)| path.parent().unwrap().ends_with("plan") && !path.ends_with("lib.rs"));
    assert!(!top_level_modules.is_empty(), "no modules were found");
    for (path, examples) in top_level_modules {
        assert!(!examples.is_empty(), "{} has no example", path.display());
    }
}
