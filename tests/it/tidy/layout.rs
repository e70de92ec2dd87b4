//! Enforces the layout rules that rustfmt and Clippy leave out.

use std::fs;

use super::words::in_repository;

/// rustfmt's default `max_width`.
const MAX_WIDTH: usize = 100;

/// Lists the Rust files below `folder` as pairs of a repository-relative path and the contents.
fn rust_files(folder: &str) -> Vec<(String, String)> {
    let mut files = Vec::new();
    for entry in ignore::Walk::new(in_repository(folder)) {
        let path = entry.unwrap().into_path();
        if path.extension().is_some_and(|it| it == "rs") {
            let name = path.strip_prefix(in_repository("")).unwrap();
            let name = name.to_str().unwrap().replace('\\', "/");
            files.push((name, fs::read_to_string(&path).unwrap()));
        }
    }
    assert!(!files.is_empty(), "{folder}");
    files
}

/// Returns the numbers of the lines that are too wide. Comments are exempt, because they don't
/// affect rustfmt, and their tables and examples can't be wrapped.
fn find_long_lines(source: &str) -> Vec<usize> {
    (1..)
        .zip(source.lines())
        .filter(|(_, line)| line.chars().count() > MAX_WIDTH)
        .filter(|(_, line)| !line.trim_start().starts_with("//"))
        .map(|(number, _)| number)
        .collect()
}

/// When a string or a macro call can't fit on its line, rustfmt skips the whole surrounding
/// expression, and `cargo fmt --check` still passes.
#[test]
fn the_source_has_no_line_that_is_too_long_for_rustfmt() {
    let mut errors = Vec::new();
    for (path, source) in rust_files("src") {
        let lines = find_long_lines(&source).into_iter();
        errors.extend(lines.map(|line| format!("{path}:{line}")));
    }
    assert!(
        errors.is_empty(),
        "wrap these lines at {MAX_WIDTH} columns, using `\\` inside strings: {errors:#?}"
    );
}

#[test]
fn line_width_is_measured_in_characters_and_ignores_comments() {
    let lines = [
        "…".repeat(MAX_WIDTH),
        format!("\"{}\"", "a".repeat(MAX_WIDTH - 1)),
        format!("    /// {}", "a".repeat(MAX_WIDTH)),
    ];
    assert_eq!(find_long_lines(&lines.join("\n")), [2]);
}

/// Clippy's `mod_module_files` covers `src`, but deliberately skips `tests`.
#[test]
fn mod_rs_is_only_used_in_folders_shared_between_binaries() {
    let files = ["benches", "tests"].into_iter().flat_map(rust_files);
    let mut found: Vec<_> = files
        .filter_map(|(path, _)| Some(path.strip_suffix("/mod.rs")?.to_owned()))
        .collect();
    found.sort();
    // These are loaded by path, so Rust looks for their submodules next to the file.
    let shared = [
        "benches/generate",
        "benches/options",
        "tests/fuzz",
        "tests/fuzz/targets",
        "tests/real/tools",
    ];
    assert_eq!(found, shared);
}
