//! Runs the fixtures in `tests/data/cases/findings`. `tests/data/cases/README.md` describes their format.

use std::panic::AssertUnwindSafe;
use std::path::Path;
use std::{fs, panic};

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, assert_findings};

use super::case::{ALL_CASES, Case, read_cases};
use super::verdict::list_gaps;

/// A line of the description, for a case that destroys data but is about something else.
const WITHOUT_DATA_LOSS: &str = "\nWITHOUT data-loss\n";

fn list_marked_cases(cases: &[Case]) -> impl Iterator<Item = &Case> {
    cases
        .iter()
        .filter(|case| case.name.starts_with("findings/"))
}

fn assert_marks(case: &Case, fixture: &Fixture) {
    let snapshot = assert_findings(fixture, &Settings::default(), |finding| {
        finding.code != "data-loss" || !case.description.contains(WITHOUT_DATA_LOSS)
    });
    if let Some(expected) = &case.gaps {
        assert_gaps(&snapshot, expected);
    }
}

fn assert_gaps(snapshot: &Snapshot, expected: &str) {
    let found = list_gaps(snapshot);
    let mut unmatched = found.clone();
    let lines = expected.lines().map(str::trim);
    for line in lines.filter(|line| !line.is_empty()) {
        let (wanted, cause) = line.split_once(": ").unwrap_or((line, ""));
        let position = unmatched
            .iter()
            .position(|(gap, causes)| gap == wanted && causes.contains(cause));
        match position {
            Some(position) => _ = unmatched.remove(position),
            None => panic!("gap not found: {line}\nfound: {found:#?}"),
        }
    }
    assert!(unmatched.is_empty(), "gaps not expected: {unmatched:#?}");
}

/// The runs of a case that fail. The message of each failure is printed above its name.
fn find_failures(case: &Case) -> Vec<String> {
    let name = &case.name;
    let runs = [
        ("plain", Fixture::new as fn(&str) -> Fixture),
        ("noisy", Fixture::noisy),
    ];
    let mut failures = Vec::new();
    for (run, write) in runs {
        let check = || assert_marks(case, &write(&case.files));
        if panic::catch_unwind(AssertUnwindSafe(check)).is_err() {
            println!("FAILED: {name} ({run})\n");
            failures.push(format!("{name} ({run})"));
        }
    }
    failures
}

#[test]
fn each_case_has_its_marked_findings_and_gaps() {
    let failures = Vec::from_iter(list_marked_cases(&read_cases()).flat_map(find_failures));
    assert!(failures.is_empty(), "these cases fail: {failures:#?}");
}

/// The findings and the gaps of a workspace.
fn describe_verdict(snapshot: &Snapshot) -> Vec<String> {
    let mut lines = Vec::new();
    for finding in checks::run(snapshot, &Settings::default()) {
        let (location, severity) = (&finding.location, finding.severity.as_str());
        let (path, start) = (snapshot.relative(&location.path), location.span.start);
        lines.push(format!("{path}@{start} {severity} {}", finding.message()));
    }
    let gaps = list_gaps(snapshot).into_iter();
    lines.extend(gaps.map(|(gap, causes)| format!("{gap}: {causes}")));
    lines
}

/// The verdict of an editor in which a file first has another text, and then that on disk.
fn describe_verdict_after_edit(fixture: &Fixture, path: &Path, before: &str) -> Vec<String> {
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    workspace.open_document(path, Source::new(before));
    // This fills the answers that the edit must outdate.
    describe_verdict(&analyzer.update(&mut workspace).0);
    workspace.close_document(path);
    describe_verdict(&analyzer.update(&mut workspace).0)
}

#[test]
fn a_case_has_the_same_verdict_if_any_block_is_typed_last() {
    let mut differences = Vec::new();
    for Case {
        name, files: text, ..
    } in list_marked_cases(&ALL_CASES)
    {
        let fixture = Fixture::new(text);
        let fresh = describe_verdict(&Analyzer::default().update(&mut fixture.workspace()).0);
        let files = text.lines().filter_map(|line| line.strip_prefix("#- "));
        for file in files.filter(|file| file.ends_with(".tf")) {
            let path = fixture.path(file);
            let text = fs::read_to_string(&path).unwrap();
            for block in text.split_inclusive("\n}\n") {
                let before = text.replacen(block, "", 1);
                let edited = describe_verdict_after_edit(&fixture, &path, &before);
                if edited != fresh {
                    differences.push((name.clone(), block.to_owned(), fresh.clone(), edited));
                }
            }
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn a_case_fails_unless_it_lists_exactly_its_gaps() {
    let stack = "A stack without its module.\n#- a/main.tf\n\
                 module \"m\" {\n  source = \"acme/queue/aws\"\n}\n\
                 #- a/terraform.tfstate\noutput.name\n";
    for (gaps, is_right) in [
        ("", true),
        ("#- GAPS\nmodule-not-installed a\n", true),
        ("#- GAPS\n", false),
        ("#- GAPS\nmodule-not-installed b\n", false),
        ("#- GAPS\nmodule-not-installed a: another cause\n", false),
        ("#- GAPS\nmodule-not-installed a\nno-state a\n", false),
        ("#- a/more.tf\nlocals {}\n^^^^^^ syntax\n", false),
    ] {
        let failures = find_failures(&Case::parse("case", &format!("{stack}{gaps}")));
        assert_eq!(failures.len(), if is_right { 0 } else { 2 }, "{gaps}");
    }
}
