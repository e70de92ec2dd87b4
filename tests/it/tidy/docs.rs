//! Tests that the files, headings and tests mentioned in the docs exist, and that the manual covers
//! all commands and JSON fields.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use regex::Regex;
use serde_json::Value;

fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Lists the Markdown pages to check, including those of the editor plugins.
fn pages() -> Vec<PathBuf> {
    let mut pages = vec![
        repository().join("README.md"),
        repository().join("CHANGELOG.md"),
        repository().join("CONTRIBUTING.md"),
        repository().join("tests/security.md"),
    ];
    for folder in ["docs", "editors"] {
        let files = ignore::Walk::new(repository().join(folder));
        let files = files.map(|file| file.unwrap().into_path());
        pages.extend(files.filter(|path| path.extension().is_some_and(|it| it == "md")));
    }
    pages
}

/// Returns the text of a page without its code blocks.
fn prose(page: &Path) -> String {
    let text = fs::read_to_string(page).unwrap();
    // Splitting at the fences alternates between prose and code.
    let parts = text.split("```").step_by(2);
    parts.collect()
}

/// Returns the fragments that a link to this page may use: GitHub's slug for each heading, and the
/// ID of each `<a>` element.
fn anchors(page: &Path) -> BTreeSet<String> {
    let prose = prose(page);
    let headings = prose.lines().filter(|line| line.starts_with('#'));
    let anchors = headings.map(|heading| {
        let title = heading.trim_start_matches('#').trim().to_lowercase();
        let is_in_slug = |letter: &char| letter.is_alphanumeric() || "-_ ".contains(*letter);
        title
            .chars()
            .filter(is_in_slug)
            .collect::<String>()
            .replace(' ', "-")
    });
    let element = Regex::new(r#"<a id="([^"]+)">"#).unwrap();
    let elements = element.captures_iter(&prose).map(|it| it[1].to_owned());
    anchors.chain(elements).collect()
}

#[test]
fn relative_links_point_to_existing_files_and_headings() {
    let link = Regex::new(r"\]\(([^)\s]+)\)").unwrap();
    let mut broken = Vec::new();
    for page in pages() {
        for found in link.captures_iter(&prose(&page)) {
            let target = &found[1];
            if target.contains("://") {
                continue;
            }
            let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
            let file = if path.is_empty() {
                page.clone()
            } else {
                page.parent().unwrap().join(path)
            };
            if !file.exists() || !(anchor.is_empty() || anchors(&file).contains(anchor)) {
                broken.push(format!("{}: {target}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn source_paths_mentioned_in_the_docs_exist() {
    let path = Regex::new(r"`((?:src|tests|editors|benches)/[\w./-]+)`").unwrap();
    let mut missing = Vec::new();
    for page in pages() {
        for found in path.captures_iter(&prose(&page)) {
            // Paths with `my_` are examples of files that the reader would add.
            let is_example = found[1].contains("/my_");
            if !is_example && !repository().join(&found[1]).exists() {
                missing.push(format!("{}: {}", page.display(), &found[1]));
            }
        }
    }
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn tests_named_on_the_security_page_exist() {
    let folders = ["src", "tests"].map(|folder| ignore::Walk::new(repository().join(folder)));
    let files = folders
        .into_iter()
        .flatten()
        .map(|file| file.unwrap().into_path());
    let files = files.filter(|path| path.extension().is_some_and(|it| it == "rs"));
    let code: String = files
        .map(|path| fs::read_to_string(path).unwrap())
        .collect();
    let page = prose(&repository().join("tests/security.md"));
    // Treat any snake_case name of three or more words in backticks as the name of a test.
    let name = Regex::new(r"`([a-z]+(?:_[a-z]+){2,})`").unwrap();
    let mut names: Vec<_> = name
        .captures_iter(&page)
        .map(|it| it[1].to_owned())
        .collect();
    assert!(names.len() > 30, "the regex found too few names: {names:?}");
    names.retain(|name| !code.contains(&format!("fn {name}(")));
    assert!(names.is_empty(), "these tests don't exist: {names:#?}");
}

#[test]
fn the_help_and_the_manual_list_all_commands() {
    let run = |arguments: &[&str]| crate::cli::run(repository(), arguments).out;
    let (help, script) = (run(&["--help"]), run(&["completions", "fish"]));
    let page = prose(&repository().join("docs/reference/command-line.md"));
    // The fish completion script is a convenient list of every command and its description.
    let command = Regex::new(r#"needs_command" -f -a "([a-z-]+)" -d '(.*)'"#).unwrap();
    let commands = command.captures_iter(&script).map(|it| it.extract::<2>().1);
    // `help` and the debugging command `replay` don't need to be documented.
    let commands = Vec::from_iter(commands.filter(|[name, _]| !["help", "replay"].contains(name)));
    assert!(
        commands.len() > 10,
        "the regex found too few commands: {script}"
    );
    for [name, about] in commands {
        assert!(
            help.contains(&format!("\n  {name:<12}  {about}\n")),
            "{name}"
        );
        assert!(page.contains(&format!("`{name}`")), "{name}");
    }
}

/// Adds the keys of every object in `value` to `fields`.
fn collect_fields(value: &Value, fields: &mut BTreeSet<String>) {
    match value {
        Value::Object(members) => {
            for (name, value) in members {
                fields.insert(name.clone());
                collect_fields(value, fields);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect_fields(item, fields)),
        _ => {}
    }
}

#[test]
fn json_reference_documents_every_output_field() {
    let page = fs::read_to_string(repository().join("docs/reference/json.md")).unwrap();
    let words: BTreeSet<_> = page
        .split(|letter: char| !letter.is_alphanumeric() && letter != '_')
        .collect();
    for command in [
        "check",
        "export",
        "status",
        "graph",
        "affected gantrycd.hcl",
        "explain live/account",
        "explain syntax",
    ] {
        let output = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"))
            .args(command.split(' ').chain(["--format", "json"]))
            .current_dir(repository().join("tests/example"))
            .output()
            .unwrap();
        let mut fields = BTreeSet::new();
        collect_fields(
            &serde_json::from_slice(&output.stdout).unwrap(),
            &mut fields,
        );
        fields.retain(|field| !words.contains(&**field));
        assert!(
            fields.is_empty(),
            "undocumented fields of `{command}`: {fields:?}"
        );
    }
}

#[test]
fn json_reference_documents_every_reason_for_a_planned_action_or_missing_identity() {
    let page = fs::read_to_string(repository().join("docs/reference/json.md")).unwrap();
    // A reason code explains a resource's predicted action, or why it has no identity. The codes
    // are read from the match arms that name each variant of these two enums.
    let name = Regex::new(r#"(?:PlanReason|NoIdentity)::\S+ => "([a-z-]+)","#).unwrap();
    for file in [
        "src/engine/plan/model/reason.rs",
        "src/identity/contract/no_identity.rs",
    ] {
        let code = fs::read_to_string(repository().join(file)).unwrap();
        let mut names: Vec<_> = name
            .captures_iter(&code)
            .map(|it| it[1].to_owned())
            .collect();
        assert!(names.len() > 10, "too few codes in {file}: {names:?}");
        names.retain(|name| !page.contains(&format!("`{name}`")));
        assert!(names.is_empty(), "undocumented codes: {names:?}");
    }
}
