//! The folders of `src/` are layers: each may use those before it in the list, and none after it.

use std::fs;
use std::path::{Path, PathBuf};

const LAYERS: &[&str] = &[
    "limits",
    "text",
    "files",
    "cache",
    "syntax",
    "eval",
    "identity",
    "state",
    "organization_index",
    "config",
    "settings",
    "github",
    "terragrunt",
    "project",
    "plan",
    "claims",
    "analysis",
    "checks",
    "report",
    "setup",
    "fetch",
    "github_sync",
    "elsewhere",
    "ide",
    "graph",
    "lsp",
    "cli",
];

/// Pairs that must not depend on each other, although their order would allow it.
const SEPARATE: &[(&str, &str)] = &[
    ("syntax", "identity"),
    ("state", "syntax"),
    ("state", "config"),
    ("state", "eval"),
    ("organization_index", "syntax"),
    ("graph", "ide"),
    ("cli", "lsp"),
    ("ide", "fetch"),
];

fn sources(directory: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|it| it == "rs") {
            found.push(path);
        }
    }
}

/// The layers in a line of code, such as `crate::config::…` or `crate::{config, eval}`.
fn used_layers(line: &str) -> Vec<&str> {
    let paths = line.split("crate::").skip(1);
    paths
        .flat_map(|rest| rest.trim_start_matches('{').split([',', ' ', '}', ';']))
        .map(|path| path.split("::").next().unwrap_or_default())
        .filter(|it| LAYERS.contains(it))
        .collect()
}

#[test]
fn each_layer_uses_only_those_before_it() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut files = Vec::new();
    sources(&root, &mut files);
    let mut seen = 0;
    for path in files {
        let below = path.strip_prefix(&root).unwrap();
        let first = below.components().next().unwrap().as_os_str();
        let layer = first.to_str().unwrap().trim_end_matches(".rs");
        let Some(rank) = LAYERS.iter().position(|it| *it == layer) else {
            assert!(
                ["lib", "main", "fixture"].contains(&layer),
                "{layer} is no layer"
            );
            continue;
        };
        seen += 1;
        // tests may use everything
        if below
            .iter()
            .any(|part| part == "tests" || part == "tests.rs")
        {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap();
        let code = text.split("#[cfg(test)]").next().unwrap();
        for (number, line) in code.lines().enumerate() {
            for other in used_layers(line.split("//").next().unwrap()) {
                let other_rank = LAYERS.iter().position(|it| *it == other).unwrap();
                let place = format!("{}:{}", below.display(), number + 1);
                assert!(other_rank <= rank, "{place}: {layer} uses {other}");
                let are_separate = SEPARATE.contains(&(layer, other));
                assert!(!are_separate, "{place}: {layer} must not use {other}");
            }
        }
    }
    assert!(seen > LAYERS.len(), "only {seen} files were read");
}

#[test]
fn only_the_last_layers_use_types_of_the_protocol() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    for layer in LAYERS.iter().take_while(|it| **it != "lsp") {
        let mut files = Vec::new();
        if root.join(layer).is_dir() {
            sources(&root.join(layer), &mut files)
        } else {
            files.push(root.join(layer).with_extension("rs"))
        }
        for path in files {
            let text = fs::read_to_string(&path).unwrap();
            assert!(!text.contains("tower_lsp"), "{}", path.display());
        }
    }
}

#[test]
fn only_the_command_line_sends_requests_to_github() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut files = Vec::new();
    sources(&root, &mut files);
    let client = regex::Regex::new(r"\bapi::|::api\b|\bureq\b").unwrap();
    files.retain(|path| client.is_match(&fs::read_to_string(path).unwrap()));
    assert!(!files.is_empty());
    // `fetch` has a client of its own, for states
    let allowed = [
        "github_sync/api",
        "cli/github",
        "fetch/direct",
        "fetch/https.rs",
    ];
    let allowed = allowed.map(|folder| root.join(folder));
    files.retain(|path| !allowed.iter().any(|folder| path.starts_with(folder)));
    assert!(files.is_empty(), "{files:#?}");
}

#[test]
fn the_planner_names_no_cloud() {
    let mut files = Vec::new();
    sources(
        &Path::new(env!("CARGO_MANIFEST_DIR")).join("src/engine/plan"),
        &mut files,
    );
    files.retain(|path| !path.ends_with("tests.rs"));
    assert!(!files.is_empty());
    let cloud =
        regex::Regex::new(r"(?i:(\b|_)(aws|arn|google|azure))|Aws|Arn|Google|Azure").unwrap();
    for path in files {
        let text = fs::read_to_string(&path).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        for line in code.lines().filter(|it| !it.trim().starts_with("//")) {
            assert!(
                !cloud.is_match(line),
                "{}: move this to the provider's folder in identity/: {line}",
                path.display()
            );
        }
    }
}
