//! Tests the `surfaces` invariant: the editor and every output format show the same problems in the
//! same places, and a message only names an action that is offered.
//!
//! Unlike most invariants, this one runs the binary, both as `check` and as a language server,
//! because that is where each surface could still add something of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use gantrycd_base::files::FileVersion;
use gantrycd_support::git;
use gantrycd_support::test_editor::{TestEditor, server};
use serde_json::{Value, json};

use super::case::{elements, list_files};
use super::case_run::{CaseRun, Setup};
use super::edit::{Edit, is_state};
use super::law::{Violations, combine_attempts};

/// A path relative to the workspace, and a line number.
type Place = (String, u64);

/// `surfaces`: checks the case with and without state, both on its own and as an edit in Git.
pub fn every_surface_gives_the_same_answer(case: &CaseRun) -> Violations {
    let mut attempts = Vec::new();
    let mut attempt = |label: String, root: &Path, arguments: &[&str]| {
        let reports = Reports::write(root, arguments);
        let violations = [
            reports.compare_places(),
            reports.compare_counts(),
            reports.compare_stacks(),
            compare_with_editor(root, &reports.json),
        ];
        let violations = violations.concat().into_iter();
        attempts.push(violations.map(|it| format!("{label}: {it}")).collect());
    };
    let fixture = case.write_without_plans();
    let root = fixture.path("");
    attempt("with state".into(), &root, &[]);
    for state in list_files(&root).iter().filter(|it| is_state(it)) {
        fs::remove_file(state).unwrap();
    }
    attempt("without state".into(), &root, &[]);
    for setup in [Setup::WithState, Setup::WithoutState] {
        if let Some(edit) = setup.write(case) {
            commit_base(&edit);
            let root = edit.fixture.path("");
            attempt(format!("{setup:?} in Git"), &root, &["--since", "HEAD"]);
        }
    }
    combine_attempts(attempts)
}

/// Turns the edit's directory into a repository whose only commit is the base revision.
fn commit_base(edit: &Edit) {
    let replace = |path: &Path, content: Option<&[u8]>| {
        let old = fs::read(path).ok();
        match content {
            Some(content) => {
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, content).unwrap();
            }
            None => fs::remove_file(path).unwrap(),
        }
        old
    };
    let mut current = Vec::new();
    for (path, version) in &edit.base_files {
        let base = match version {
            FileVersion::Content(bytes) => Some(&bytes[..]),
            _ => None,
        };
        current.push((path, replace(path, base)));
    }
    let root = edit.fixture.path("");
    git::run(&root, "init --initial-branch=main --template=");
    git::commit_all(&root);
    for (path, content) in current {
        replace(path, content.as_deref());
    }
}

/// The output of one run of `check` in several formats.
struct Reports {
    text: String,
    concise: String,
    markdown: String,
    junit: String,
    json: Value,
    sarif: Value,
    gitlab: Value,
}

impl Reports {
    fn write(root: &Path, arguments: &[&str]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let formats = ["concise", "markdown", "junit", "json", "sarif", "gitlab"];
        let mut check = server();
        check.current_dir(root).arg("check").args(arguments);
        for format in formats {
            let path = directory.path().join(format);
            check.arg(format!("--report={format}={}", path.display()));
        }
        let output = check.env("GANTRYCD_LS_NO_CACHE", "1").output().unwrap();
        let [concise, markdown, junit, json, sarif, gitlab] = formats.map(|format| {
            fs::read_to_string(directory.path().join(format))
                .unwrap_or_else(|_| panic!("no {format} report: {output:?}"))
        });
        let [json, sarif, gitlab] = [json, sarif, gitlab].map(|it| it.parse().unwrap());
        Self {
            text: String::from_utf8(output.stdout).unwrap(),
            concise,
            markdown,
            junit,
            json,
            sarif,
            gitlab,
        }
    }

    /// Splits the lines of the concise format into their place and severity.
    fn list_concise_lines(&self) -> impl Iterator<Item = (Place, &str)> {
        self.concise.lines().filter_map(|line| {
            let (position, rest) = line.split_once(": ")?;
            Some((parse_place(position)?, rest.split_once('[')?.0))
        })
    }

    /// The formats that list findings agree on their places, and one of a problem's findings is
    /// where the text report shows that problem.
    fn compare_places(&self) -> Vec<String> {
        let concise: Vec<_> = self.list_concise_lines().map(|(place, _)| place).collect();
        let sarif = elements(&self.sarif["runs"][0]["results"]).map(|result| {
            let location = &result["locations"][0]["physicalLocation"];
            let path = &location["artifactLocation"]["uri"];
            to_place(path, &location["region"]["startLine"])
        });
        let gitlab = elements(&self.gitlab).map(|issue| {
            let location = &issue["location"];
            to_place(&location["path"], &location["lines"]["begin"])
        });
        let mut violations = Vec::new();
        for (format, places) in [
            ("SARIF", Vec::from_iter(sarif)),
            ("GitLab", gitlab.collect()),
        ] {
            if places != concise {
                violations.push(format!("{format} has {places:?}, concise has {concise:?}"));
            }
        }
        for (path, line) in &concise {
            if !self.junit.contains(&format!(">{path}:{line}:")) {
                violations.push(format!("JUnit has nothing at {path}:{line}"));
            }
        }
        for (place, title) in list_problems(&self.json).into_values() {
            if !concise.contains(&place) {
                violations.push(format!("concise has nothing at {place:?}: {title}"));
            }
        }
        violations
    }

    /// A summary counts the errors and warnings that are printed above it.
    fn compare_counts(&self) -> Vec<String> {
        let in_text = (self.text.lines()).filter_map(|line| Some(line.split_once('[')?.0));
        let in_concise = self.list_concise_lines().map(|(_, severity)| severity);
        let mut violations = Vec::new();
        for (report, printed) in [
            (&self.text, Vec::from_iter(in_text)),
            (&self.concise, in_concise.collect()),
        ] {
            for severity in ["error", "warning"] {
                let count = printed.iter().filter(|it| **it == severity).count();
                let expected = format!("{count} {severity}");
                if !(report.split([',', '\n'])).any(|it| it.trim().starts_with(&expected)) {
                    violations.push(format!("the summary doesn't say {expected}:\n{report}"));
                }
            }
        }
        violations
    }

    /// The Markdown report names the affected stacks that the text report names, without the reader
    /// having to unfold anything.
    fn compare_stacks(&self) -> Vec<String> {
        let mut parts = self.markdown.split("<details>");
        let mut unfolded = parts.next().unwrap().to_owned();
        unfolded.extend(parts.filter_map(|it| Some(it.split_once("</details>")?.1)));
        let lists = (self.text.lines()).filter_map(|it| Some(it.split_once("this affects ")?.1));
        let names = lists.flat_map(|list| list.split('`').skip(1).step_by(2));
        names
            .filter(|name| *name != "--details" && !unfolded.contains(&format!("`{name}`")))
            .map(|name| format!("the Markdown report doesn't name stack `{name}`"))
            .collect()
    }
}

/// Parses `PATH:LINE:COLUMN`.
fn parse_place(position: &str) -> Option<Place> {
    let mut parts = position.rsplitn(3, ':').skip(1);
    let line = parts.next()?.parse().ok()?;
    Some((parts.next()?.to_owned(), line))
}

fn to_place(path: &Value, line: &Value) -> Place {
    (path.as_str().unwrap().to_owned(), line.as_u64().unwrap())
}

/// Lists the place and title of each problem in the text report, by its ID in the JSON report.
fn list_problems(report: &Value) -> BTreeMap<u64, (Place, &str)> {
    let groups = elements(&report["findings"]).map(|finding| &finding["group"]);
    let problems = groups.map(|group| {
        let (path, index) = to_place(&group["path"], &group["range"]["start"]["line"]);
        let title = group["title"].as_str().unwrap();
        (group["id"].as_u64().unwrap(), ((path, index + 1), title))
    });
    problems.collect()
}

/// The editor shows each of the report's problems on the same line and under the same title, and
/// offers the actions that its messages name.
fn compare_with_editor(root: &Path, report: &Value) -> Vec<String> {
    let capabilities = json!({
        "window": { "showDocument": { "support": true } },
        "workspace": {
            "workspaceEdit": { "documentChanges": true, "resourceOperations": ["create"] },
        },
    });
    let mut editor = TestEditor::builder(root).capabilities(capabilities).start();
    let mut diagnostics = Vec::new();
    for (file, list) in editor.all_diagnostics() {
        diagnostics.extend(list.list.iter().map(|it| (file.to_owned(), it.clone())));
    }
    let is_source = |file: &str| root.join(file).is_file() && !is_state(Path::new(file));
    diagnostics.retain(|(file, _)| is_source(file));

    let mut violations = Vec::new();
    for ((path, line), title) in list_problems(report).into_values() {
        let on_line = (diagnostics.iter())
            .filter(|(file, it)| *file == path && it["range"]["start"]["line"] == line - 1);
        let messages: Vec<_> = on_line
            .filter_map(|(_, it)| it["message"].as_str())
            .collect();
        if is_source(&path) && !messages.iter().any(|it| it.starts_with(title)) {
            violations.push(format!(
                "the report has \"{title}\" at {path}:{line}, the editor has {messages:?}"
            ));
        }
    }
    let files: BTreeSet<_> = diagnostics.iter().map(|(file, _)| file).collect();
    files.into_iter().for_each(|file| editor.open(file));
    for (file, diagnostic) in &diagnostics {
        let mut params = editor.document_params(file);
        params["range"] = diagnostic["range"].clone();
        params["context"] = json!({ "diagnostics": [diagnostic] });
        let actions = editor.request("textDocument/codeAction", params);
        let actions = actions.as_array().into_iter().flatten();
        let titles: Vec<_> = actions.filter_map(|it| it["title"].as_str()).collect();
        let message = diagnostic["message"].as_str().unwrap();
        for action in list_named_actions(message) {
            if !titles.iter().any(|title| title.contains(action)) {
                violations.push(format!("{file} only offers {titles:?} for: {message}"));
            }
        }
    }
    violations
}

/// Lists the actions that a diagnostic refers to, each as a part of that action's title.
fn list_named_actions(message: &str) -> Vec<&str> {
    let mut names = Vec::new();
    let pieces: Vec<_> = message.split('"').collect();
    for window in pieces.windows(3) {
        let before = window[0].to_lowercase();
        if before.ends_with("recipe ")
            || before.ends_with("run ")
            || window[2].starts_with(" quick fix")
        {
            names.push(window[1]);
        }
    }
    for (words, title) in [
        (
            "In the others, use the quick fix",
            "Replace with a data source",
        ),
        ("with a quick fix", "Declare that"),
    ] {
        let is_for_other_stacks = message.contains("keep it in this stack");
        names.extend((message.contains(words) && !is_for_other_stacks).then_some(title));
    }
    names
}
