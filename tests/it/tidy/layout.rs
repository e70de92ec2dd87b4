//! Enforces two rules for this repository's Rust code that rustfmt and Clippy leave out: no line in
//! `src` is too wide, and tests and benchmarks only use `mod.rs` files where they must.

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
    assert!(!files.is_empty(), "{folder} contains no Rust files");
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
fn no_source_line_exceeds_the_rustfmt_width() {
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
        // At the limit in characters, although over it in bytes.
        "…".repeat(MAX_WIDTH),
        // One character over the limit, counting the quotes. Only this line is reported.
        format!("\"{}\"", "a".repeat(MAX_WIDTH - 1)),
        // Over the limit, but a comment.
        format!("    /// {}", "a".repeat(MAX_WIDTH)),
    ];
    assert_eq!(find_long_lines(&lines.join("\n")), [2]);
}

/// A module should be `NAME.rs` rather than `NAME/mod.rs`. Clippy's `mod_module_files` lint
/// enforces that in `src`, but deliberately skips `tests`.
#[test]
fn tests_and_benchmarks_use_mod_rs_files_only_for_modules_shared_between_binaries() {
    let files = ["benches", "tests"].into_iter().flat_map(rust_files);
    let mut found: Vec<_> = files
        .filter_map(|(path, _)| Some(path.strip_suffix("/mod.rs")?.to_owned()))
        .collect();
    found.sort();
    // Other binaries load these with `#[path]`, directly or through a parent module. Rust then
    // looks for submodules next to the loaded file, so that file has to be inside its folder.
    let shared = [
        "benches/generate",
        "benches/options",
        "tests/fuzz",
        "tests/fuzz/targets",
        "tests/real/tools",
    ];
    assert_eq!(found, shared);
}
