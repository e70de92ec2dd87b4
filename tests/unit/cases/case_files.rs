//! Runs the fixtures in `tests/cases/findings`. `tests/cases/README.md` describes their format.

use std::panic::AssertUnwindSafe;
use std::path::Path;
use std::time::SystemTime;
use std::{env, fs, panic};

use gantrycd_analysis::{Analyzer, Snapshot, count_reviewed_coverage};
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_fixture::{Fixture, REPOSITORY, assert_findings, unrelated_resources};
use gantrycd_inputs::settings::Settings;

/// Selects the files whose names contain its value.
const FILTER_VARIABLE: &str = "GANTRYCD_CASE";

const GAPS_HEADING: &str = "\n#- GAPS";

/// A line of the description, for a case that destroys data but is about something else.
const WITHOUT_DATA_LOSS: &str = "\nWITHOUT data-loss\n";

/// The parts of a case file after its description.
struct Case<'a> {
    fixture: &'a str,
    /// `None` if the case does not compare the gaps.
    gaps: Option<&'a str>,
    counts_data_loss: bool,
}

impl<'a> Case<'a> {
    fn parse(text: &'a str) -> Self {
        let counts_data_loss = !text.contains(WITHOUT_DATA_LOSS);
        let lines = text.split_inclusive('\n');
        let description = lines.take_while(|line| !line.starts_with("#- "));
        let text = &text[description.map(str::len).sum()..];
        assert!(!text.is_empty(), "the case has no line `#- PATH`");
        match text.find(GAPS_HEADING) {
            Some(at) => Self {
                fixture: &text[..=at],
                gaps: Some(&text[at + GAPS_HEADING.len()..]),
                counts_data_loss,
            },
            None => Self {
                fixture: text,
                gaps: None,
                counts_data_loss,
            },
        }
    }

    fn check(&self, fixture: &Fixture) {
        let snapshot = assert_findings(fixture, &Settings::default(), |finding| {
            self.counts_data_loss || finding.code != "data-loss"
        });
        if let Some(expected) = self.gaps {
            assert_gaps(&snapshot, expected);
        }
    }
}

/// Each gap as `REASON STACK` or `REASON`, with the causes of all gaps for that reason.
pub(super) fn list_gaps(snapshot: &Snapshot) -> Vec<(String, String)> {
    let coverage = count_reviewed_coverage(
        snapshot,
        snapshot,
        None,
        &Default::default(),
        SystemTime::now(),
    );
    let mut gaps = Vec::new();
    for gap in &coverage.gaps {
        let reason = gap.reason.name();
        let causes = Vec::from_iter(gap.extent.causes.iter().map(|cause| &**cause)).join(", ");
        for stack in &gap.stacks {
            gaps.push((format!("{reason} {stack}"), causes.clone()));
        }
        if gap.stacks.is_empty() {
            gaps.push((reason.to_owned(), causes));
        }
    }
    gaps.sort();
    gaps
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

/// The name and the text of the selected files in a folder of `tests/cases`.
fn read_cases(folder: &str) -> Vec<(String, String)> {
    let cases = Path::new(REPOSITORY).join("tests/cases");
    let filter = env::var(FILTER_VARIABLE).unwrap_or_default();
    let mut selected = Vec::new();
    for file in fs::read_dir(cases.join(folder)).unwrap() {
        let file = file.unwrap();
        let name = file.file_name().into_string().unwrap();
        assert!(name.ends_with(".txt"), "{folder}/{name} must end in .txt");
        if name.contains(&filter) {
            selected.push((name, fs::read_to_string(file.path()).unwrap()));
        }
    }
    selected.sort();
    selected
}

fn write_incident(text: &str) -> Fixture {
    let (files, _) = Case::parse(text).fixture.split_once("#- EXPECT").unwrap();
    Fixture::new(&format!("#- gantrycd.hcl\n{files}"))
}

/// The name and the workspace of each case with findings, and of each incident.
pub(super) fn list_workspaces() -> impl Iterator<Item = (String, Fixture)> {
    let cases = read_cases("findings").into_iter();
    let cases = cases.map(|(name, text)| (name, Fixture::new(Case::parse(&text).fixture)));
    let incidents = read_cases("incidents").into_iter();
    cases.chain(incidents.map(|(name, text)| (name, write_incident(&text))))
}

/// The runs of a case that fail. The message of each failure is printed above its name.
fn find_failures(name: &str, text: &str) -> Vec<String> {
    let runs = [
        ("plain", Fixture::new as fn(&str) -> Fixture),
        ("noisy", Fixture::noisy),
    ];
    let mut failures = Vec::new();
    for (run, write) in runs {
        let check = || {
            let case = Case::parse(text);
            case.check(&write(case.fixture));
        };
        if panic::catch_unwind(AssertUnwindSafe(check)).is_err() {
            println!("FAILED: {name} ({run})\n");
            failures.push(format!("{name} ({run})"));
        }
    }
    failures
}

#[test]
fn each_case_has_its_marked_findings_and_gaps() {
    let cases = read_cases("findings");
    assert!(!cases.is_empty(), "{FILTER_VARIABLE} selects no case");
    let mut failures = Vec::new();
    for (name, text) in cases {
        failures.extend(find_failures(&name, &text));
    }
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

#[test]
fn an_unrelated_resource_changes_no_verdict_of_an_incident() {
    let mut differences = Vec::new();
    for (name, text) in read_cases("incidents") {
        let fixture = write_incident(&text);
        let before = describe_verdict(&fixture.snapshot());
        unrelated_resources::add_to(&fixture);
        let after = describe_verdict(&fixture.snapshot());
        if after != before {
            differences.push((name, before, after));
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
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
    for (name, text) in read_cases("findings") {
        let text = Case::parse(&text).fixture;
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
        let failures = find_failures("case", &format!("{stack}{gaps}"));
        assert_eq!(failures.len(), if is_right { 0 } else { 2 }, "{gaps}");
    }
}
