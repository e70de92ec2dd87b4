//! Generates each check's help page from the module header of its source file, and tests the
//! examples in it.
//!
//! A check's header has three parts:
//!
//! 1. One sentence that says what the check finds, followed by paragraphs on why it matters.
//! 2. `# Example`, with a fixture that produces findings. In a fixture, `#- path` starts a file and
//!    a line of `^^^` marks an expected finding.
//! 3. `# Fixed`, which explains what to do, and contains the files that must change.
//!
//! The page omits the fixtures' state, so the prose must say what has been applied.
//!
//! Run `GANTRYCD_REGENERATE=1 cargo test --test unit help_pages` to write the pages and the tables
//! of finding codes. A new check won't compile until its page exists, so create it first with
//! `touch docs/checks/CODE.md`.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use gantrycd_base::files::FileVersion;
use gantrycd_checks::{ALL, Check, Finding};
use gantrycd_support::fixture::{Fixture, check_without_data_loss};
use gantrycd_support::paths;
use gantrycd_support::review::{review_branch, review_for_editor};

/// Each folder under `src/engine/checks/rules`, and the title of its section in the manual.
const GROUPS: [(&str, &str); 4] = [
    ("stacks", "Between stacks"),
    ("tags", "Tags and identities"),
    ("comments", "Comments"),
    ("inputs", "Files and states"),
];

fn repository_path(path: &str) -> PathBuf {
    paths::repository().join(path)
}

/// A check's module header, split into its sections.
struct CheckDoc {
    /// The check's folder in [`GROUPS`].
    folder: &'static str,
    /// The paragraphs before `# Example`: the summary, and then why it matters.
    intro: Vec<String>,
    example: DocSection,
    fixed: DocSection,
}

/// The prose and the fixture under one heading.
struct DocSection {
    prose: Vec<String>,
    /// The path and content of each file in the fixture.
    files: Vec<(String, String)>,
}

impl CheckDoc {
    /// Reads and parses the module header of the check's source file.
    fn from_check(check: &Check) -> Self {
        let file = format!("{}.rs", check.code.replace('-', "_"));
        let found = GROUPS.into_iter().find_map(|(folder, _)| {
            let path = repository_path(&format!("src/engine/checks/rules/{folder}/{file}"));
            Some((folder, fs::read_to_string(path).ok()?))
        });
        let (folder, source) = found.expect(&file);
        let lines = source.lines().map_while(|it| it.strip_prefix("//!"));
        let lines = lines.map(|line| line.strip_prefix(' ').unwrap_or(line));
        let text: String = lines.map(|it| format!("{it}\n")).collect();
        let parts = text.split_once("\n# Example\n").and_then(|(intro, rest)| {
            let (example, fixed) = rest.split_once("\n# Fixed\n")?;
            Some((
                intro,
                DocSection::parse(example)?,
                DocSection::parse(fixed)?,
            ))
        });
        let Some((intro, example, fixed)) = parts else {
            panic!("{file}: expected `# Example` and `# Fixed`, each with an `hcl` code block");
        };
        Self {
            folder,
            intro: paragraphs(intro),
            example,
            fixed,
        }
    }

    /// Runs all checks on the example. Three checks only report anything when comparing two
    /// revisions, so they are given a second one.
    fn run_checks(&self, check: &Check, example: &Fixture) -> Vec<Finding> {
        // The files under `# Fixed` serve as the other revision.
        let files = self.fixed.files.iter();
        let other_revision = files.map(|(path, text)| {
            (
                example.path(path),
                FileVersion::Content(text.as_bytes().into()),
            )
        });
        match check.code {
            // Here they are newer files on the base branch.
            "branch-behind" => {
                review_branch(example, &Default::default(), &other_revision.collect())
            }
            // Here they are the files before the edit.
            "unchecked-module" => {
                review_branch(example, &other_revision.collect(), &Default::default())
            }
            // This check runs in the editor, on a variable file that didn't exist before.
            "unused-var-file" => {
                let older = [(example.path("store/prod.tfvars"), FileVersion::Missing)].into();
                let editor = review_for_editor(example.workspace(), &older, &Default::default());
                gantrycd_checks::run(&editor.snapshot, &Default::default())
            }
            _ => gantrycd_checks::run(&example.snapshot(), &Default::default()),
        }
    }

    fn example_fixture(&self) -> String {
        join_files(&self.example.files)
    }

    /// Returns the example without its `^^^` marks, and with the files under `# Fixed` swapped in.
    fn fixed_fixture(&self) -> String {
        let fixed = &self.fixed.files;
        let is_fixed = |path: &String| fixed.iter().any(|(fixed, _)| fixed == path);
        let files = self.example.files.iter();
        let unchanged = files.filter(|(path, _)| !is_fixed(path));
        let others = unchanged.map(|(path, text)| (path.clone(), replace_marks(text, |_| None)));
        let files: Vec<_> = others.chain(fixed.iter().cloned()).collect();
        join_files(&files)
    }
}

impl DocSection {
    fn parse(text: &str) -> Option<Self> {
        let (prose, rest) = text.split_once("```hcl\n#- ")?;
        let (fixture, _) = rest.split_once("\n```\n")?;
        let files = fixture.split("\n#- ").map(|file| {
            let (path, text) = file.split_once('\n').unwrap_or((file, ""));
            (path.to_owned(), format!("{text}\n"))
        });
        Some(Self {
            prose: paragraphs(prose),
            files: files.collect(),
        })
    }
}

/// Splits prose into paragraphs and unwraps each one. List items and table rows keep their own
/// lines.
fn paragraphs(text: &str) -> Vec<String> {
    let paragraphs = text.trim().split("\n\n").filter(|it| !it.is_empty());
    let paragraphs = paragraphs.map(|paragraph| {
        if paragraph.starts_with(['-', '|']) {
            paragraph.replace("\n  ", " ")
        } else {
            paragraph.replace('\n', " ")
        }
    });
    paragraphs.collect()
}

fn join_files(files: &[(String, String)]) -> String {
    let files = files
        .iter()
        .map(|(path, text)| format!("#- {path}\n{text}"));
    files.collect()
}

/// Replaces each line of `^^^` marks with the result of `mark`, or deletes it if that is `None`.
fn replace_marks(text: &str, mark: impl Fn(&str) -> Option<String>) -> String {
    let lines = text.lines().filter_map(|line| {
        let is_mark = line.trim_start().starts_with('^');
        if is_mark {
            mark(line)
        } else {
            Some(line.to_owned())
        }
    });
    lines.map(|line| line + "\n").collect()
}

/// Renders a check's help page, including the first finding that its example produces.
fn render_page(check: &Check, doc: &CheckDoc) -> String {
    let fixture = Fixture::new(&doc.example_fixture());
    let snapshot = fixture.snapshot();
    let mut findings = doc.run_checks(check, &fixture);
    findings.retain(|finding| finding.code == check.code);
    let finding = findings.iter().min_by_key(|finding| &finding.location.path);
    let finding = finding.expect(check.code);
    let (summary, reasons) = doc.intro.split_first().unwrap();
    let mut parts = vec![format!("# {}", check.code), summary.clone()];
    parts.push("## Why it matters".into());
    parts.extend_from_slice(reasons);
    parts.push("## Example".into());
    parts.extend(render_section(&doc.example));
    parts.push(render_message(finding));
    parts.push("## How to fix".into());
    parts.extend(render_section(&doc.fixed));
    if finding.fixes(&snapshot).into_iter().any(|fix| fix.is_safe) {
        parts.push("`gantrycd-ls check --fix` repairs this example.".into());
    }
    parts.push(format!(
        "Default severity: {}. You can \
         [change that, or suppress a finding](../checks.md#suppress-a-finding).",
        describe_severity(check)
    ));
    parts.join("\n\n") + "\n"
}

/// Renders a finding's title and label. Its notes and help text would only repeat the page.
fn render_message(finding: &Finding) -> String {
    let severity = finding.severity.as_str();
    let mut lines = vec![format!(
        "{severity}[{}]: {}",
        finding.code, finding.text.title
    )];
    lines.extend(finding.text.label.clone());
    format!("```text\n{}\n```", lines.join("\n  "))
}

/// Renders a section's prose and files. It omits cached state under `.gantrycd`, and state files
/// that aren't JSON, since those use a shorthand that only tests understand.
fn render_section(section: &DocSection) -> Vec<String> {
    let mut parts = section.prose.clone();
    for (path, text) in &section.files {
        let language = match path.rsplit_once('.') {
            _ if path.starts_with(".gantrycd/") => continue,
            Some((_, "tfstate" | "json")) if text.starts_with('{') => "json",
            Some((_, "tfstate")) => continue,
            _ => "hcl",
        };
        // Keep the carets, but drop the text after them.
        let underlined = replace_marks(text, |mark| {
            Some(mark.trim_end_matches(|c| c != '^').to_owned())
        });
        parts.push(format!("`{path}`"));
        parts.push(format!("```{language}\n{}\n```", underlined.trim_end()));
    }
    parts
}

/// Returns the default severity, followed by the severity in editors if that differs.
fn describe_severity(check: &Check) -> String {
    let (severity, in_editor) = (check.severity, check.severity_in_editor());
    if severity == in_editor {
        severity.as_str().to_owned()
    } else {
        format!("{} ({} in editors)", severity.as_str(), in_editor.as_str())
    }
}

/// Renders one table of finding codes for each of the [`GROUPS`].
fn render_tables(docs: &[CheckDoc]) -> String {
    let tables = GROUPS.map(|(folder, title)| {
        let checks = ALL.iter().zip(docs).filter(|(_, doc)| doc.folder == folder);
        let rows = checks.map(|(check, doc)| {
            let (code, severity, summary) = (check.code, describe_severity(check), &doc.intro[0]);
            format!("| [`{code}`](checks/{code}.md) | {severity} | {summary} |\n")
        });
        let rows = String::from_iter(rows);
        format!("## {title}\n\n| code | severity | what it finds |\n|---|---|---|\n{rows}")
    });
    tables.join("\n")
}

#[test]
fn generated_help_page_of_every_check_is_up_to_date() {
    const TABLE_DELIMITERS: [&str; 2] = ["<!-- table of codes -->\n", "<!-- end -->\n"];
    let docs: Vec<_> = ALL.iter().map(CheckDoc::from_check).collect();
    // The expected contents of each check's page, and of the index with its tables.
    let mut files: Vec<(PathBuf, String)> = Vec::new();
    for (check, doc) in ALL.iter().zip(&docs) {
        let path = repository_path(&format!("docs/checks/{}.md", check.code));
        files.push((path, render_page(check, doc)));
    }
    let index = repository_path("docs/checks.md");
    let text = fs::read_to_string(&index).unwrap();
    let around_tables = text
        .split_once(TABLE_DELIMITERS[0])
        .and_then(|(before, rest)| {
            let (_, after) = rest.split_once(TABLE_DELIMITERS[1])?;
            Some((before, after))
        });
    let (before, after) =
        around_tables.unwrap_or_else(|| panic!("{}: {TABLE_DELIMITERS:?}", index.display()));
    let table = render_tables(&docs);
    let text = [
        before,
        TABLE_DELIMITERS[0],
        "\n",
        &table,
        "\n",
        TABLE_DELIMITERS[1],
        after,
    ]
    .concat();
    files.push((index, text));
    let is_stale =
        |(path, text): &&(PathBuf, String)| fs::read_to_string(path).ok().as_ref() != Some(text);
    let pages = fs::read_dir(repository_path("docs/checks")).unwrap();
    let pages = pages.map(|entry| entry.unwrap().path());
    let orphans = pages.filter(|page| !files.iter().any(|(path, _)| path == page));
    let orphans: Vec<_> = orphans.collect();
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        for (path, text) in files.iter().filter(is_stale) {
            fs::write(path, text).unwrap();
        }
        orphans
            .iter()
            .for_each(|page| fs::remove_file(page).unwrap());
        return;
    }
    let stale: Vec<_> = files
        .iter()
        .filter(is_stale)
        .map(|(path, _)| path)
        .collect();
    assert!(
        stale.is_empty(),
        "outdated, run the test with GANTRYCD_REGENERATE=1: {stale:#?}"
    );
    assert!(orphans.is_empty(), "pages without a check: {orphans:#?}");
    for (check, doc) in ALL.iter().zip(&docs) {
        // The summary also goes into a table cell, so it must be a sentence without `|`.
        let summary = check.summary();
        assert_eq!(summary, doc.intro[0]);
        assert!(
            summary.ends_with('.') && !summary.contains('|'),
            "{summary}"
        );
    }
}

#[test]
fn examples_produce_exactly_their_marked_findings_before_and_after_the_fix() {
    for check in ALL {
        let doc = CheckDoc::from_check(check);
        let (before, after) = (doc.example_fixture(), doc.fixed_fixture());
        println!("{}", check.code); // printed only if the test fails
        let findings = doc.run_checks(check, &Fixture::new(&before));
        let codes: BTreeSet<_> = findings.iter().map(|it| it.code).collect();
        assert!(codes.contains(check.code), "{codes:?}");
        // `check_page` asserts that a fixture's findings match its `^^^` marks. Some examples also
        // destroy a bucket, so `data-loss` findings are ignored except on that check's own page.
        let check_page = if check.code == "data-loss" {
            gantrycd_support::fixture::check
        } else {
            check_without_data_loss
        };
        check_page(&before);
        check_page(&after);
    }
}
