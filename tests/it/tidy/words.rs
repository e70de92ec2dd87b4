//! Tests that two of our internal terms don't appear in the manual, `--help` or any message: "row"
//! (a resource instance) and "claim" (a resource's identity). Other `tidy` tests share the helpers
//! for reading the repository's files.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use regex::Regex;

pub fn in_repository(path: &str) -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// Reads the README and the text files in `src`, `docs` and `editors`, keyed by repository-relative
/// path. Files that Git ignores, npm's lock file and other projects' licenses are skipped.
pub fn texts() -> BTreeMap<String, String> {
    let mut texts = BTreeMap::new();
    let mut files = ignore::WalkBuilder::new(in_repository("README.md"));
    for folder in ["src", "docs", "editors"] {
        files.add(in_repository(folder));
    }
    for file in files.build() {
        let path = file.unwrap().into_path();
        // Binary files such as images aren't valid UTF-8, so they are skipped.
        if let Ok(text) = fs::read_to_string(&path)
            && !path.ends_with("package-lock.json")
            && !path.ends_with("THIRD-PARTY-NOTICES.txt")
        {
            let path = path.strip_prefix(in_repository("")).unwrap();
            texts.insert(path.to_str().unwrap().replace('\\', "/"), text);
        }
    }
    texts
}

/// Captures a Rust string literal in group 1. It also matches comments and `'"'`, so that their
/// quotes aren't mistaken for the start of a string.
pub static RUST_LITERAL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"//.*|'\\?"'|("(?:[^"\\]|\\(?s:.))*")"#).unwrap());

/// Extracts what users may see from a file: a page's prose without its code, or a program's string
/// literals without their placeholders.
fn texts_for_users(file: &str, text: &str) -> Vec<String> {
    /// Matches Markdown code blocks and inline code.
    static CODE: LazyLock<Regex> = LazyLock::new(|| Regex::new("(?s)```.*?```|`[^`]*`").unwrap());
    /// Matches a `{placeholder}` or a `.field` access inside a string, neither of which users see.
    static PLACEHOLDER: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\{[^{}']*\}|\.\w+").unwrap());
    /// Like [`RUST_LITERAL`], for JavaScript, TypeScript and Lua.
    static SCRIPT_LITERAL: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?://|--|/\*).*|('[^'\n]*'|`[^`]*`)").unwrap());
    let literal = match file.rsplit('.').next() {
        Some("md" | "txt" | "html") => return vec![CODE.replace_all(text, "").into_owned()],
        Some("rs") => &RUST_LITERAL,
        Some("js" | "ts" | "lua") => &SCRIPT_LITERAL,
        _ => return Vec::new(),
    };
    // Leave out a Rust file's inline tests.
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let literals = literal.captures_iter(code).filter_map(|found| found.get(1));
    literals
        .map(|it| PLACEHOLDER.replace_all(it.as_str(), "").into_owned())
        .collect()
}

/// Returns the `--help` output of a command and of all its subcommands.
fn help_texts(command: &[&str]) -> Vec<String> {
    let help = crate::cli::run(&in_repository(""), &[command, &["--help"]].concat()).out;
    // The help lists each subcommand on an indented line, followed by its description.
    let subcommand = Regex::new("(?m)^  ([a-z-]+)  ").unwrap();
    let names = subcommand
        .captures_iter(&help)
        .map(|found| found.get(1).unwrap().as_str());
    // Subcommands are nested at most two levels deep.
    let names = names.filter(|name| *name != "help" && command.len() < 2);
    let mut texts = Vec::from_iter(names.flat_map(|name| help_texts(&[command, &[name]].concat())));
    texts.push(help);
    texts
}

#[test]
fn user_facing_text_avoids_the_internal_terms_claim_and_row() {
    /// String literals that are exempt, because they are part of the released JSON output.
    const NAMES_IN_JSON: [&str; 3] = [r#""claims""#, r#""rows""#, r#""will-claim""#];
    /// A file is skipped if its path contains one of these.
    const NOT_FOR_USERS: [&str; 5] = [
        "test",
        "fixture",
        "architecture.md",
        "contributing",
        "CHANGELOG",
    ];
    let internal_term = Regex::new(r"(?i)\b(claim(s|ed|ing|ants?)?|rows?)\b").unwrap();
    let mut files = texts();
    files.retain(|file, _| !NOT_FOR_USERS.iter().any(|part| file.contains(part)));
    let mut user_texts = help_texts(&[]);
    // Make sure that the subcommands' help was collected: only a subcommand has this flag.
    assert!(
        user_texts
            .iter()
            .any(|help| help.contains("--require-index"))
    );
    user_texts.extend(
        files
            .iter()
            .flat_map(|(file, text)| texts_for_users(file, text)),
    );
    let lines = user_texts.iter().flat_map(|text| text.lines());
    // The idiom "in a row" is fine.
    let found = lines.filter(|line| {
        !NAMES_IN_JSON.contains(line) && internal_term.is_match(&line.replace("in a row", ""))
    });
    let found = Vec::from_iter(found);
    assert!(found.is_empty(), "internal terms in {found:#?}");
}
