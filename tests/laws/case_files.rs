//! Tests that each case in `tests/data/cases/findings` produces exactly the findings that it marks
//! with `^^^`, and the coverage gaps (things that couldn't be checked) that it lists under
//! `#- GAPS`. `tests/data/cases/README.md` describes the format.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, assert_findings};
use indoc::indoc;
use libtest_mimic::Trial;

use super::case::{CASES, Case};
use super::failures::{catch_panic, fail_if_any};
use super::verdict::list_gaps;

/// A line in a case's description that ignores `data-loss` findings, for a case that destroys data
/// but is about something else.
const WITHOUT_DATA_LOSS: &str = "\nWITHOUT data-loss\n";

/// Creates one `marks::findings/NAME` test per case.
pub fn list_trials() -> Vec<Trial> {
    CASES
        .iter()
        .filter(|case| case.has_marks())
        .map(|case| {
            Trial::test(case.test_name("marks"), || {
                fail_if_any(&find_failures(case))
            })
        })
        .collect()
}

fn assert_marks(case: &Case, fixture: &Fixture) {
    let snapshot = assert_findings(fixture, &Settings::default(), |finding| {
        finding.code != "data-loss" || !case.description.contains(WITHOUT_DATA_LOSS)
    });
    if let Some(expected) = &case.gaps {
        assert_gaps(&snapshot, expected);
    }
}

/// Asserts that the gaps are exactly those in `expected`, which has one `REASON STACK` per line. An
/// optional `: TEXT` suffix must appear among the gap's causes.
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

/// Checks a case twice, as written and with [irrelevant noise](Fixture::noisy) added, and returns a
/// message for each run that fails.
fn find_failures(case: &Case) -> Vec<String> {
    let runs = [
        ("plain", Fixture::new as fn(&str) -> Fixture),
        ("noisy", Fixture::noisy),
    ];
    let mut failures = Vec::new();
    for (run, write) in runs {
        if let Err(panic) = catch_panic(|| assert_marks(case, &write(&case.files))) {
            failures.push(format!("the {run} run {panic}"));
        }
    }
    failures
}

pub fn case_fails_unless_it_lists_exactly_the_expected_gaps() {
    let stack = indoc! {r#"
        A stack without its module.
        #- a/main.tf
        module "m" {
          source = "acme/queue/aws"
        }
        #- a/terraform.tfstate
        output.name
    "#};
    // Each entry is a section to append to the case, and whether the case should then pass.
    for (gaps, is_right) in [
        ("", true),
        ("#- GAPS\nmodule-not-installed a\n", true),
        ("#- GAPS\n", false),
        ("#- GAPS\nmodule-not-installed b\n", false),
        ("#- GAPS\nmodule-not-installed a: another cause\n", false),
        (
            indoc! {"
                #- GAPS
                module-not-installed a
                no-state a
            "},
            false,
        ),
        (
            indoc! {"
                #- a/more.tf
                locals {}
                ^^^^^^ syntax
            "},
            false,
        ),
    ] {
        let failures = find_failures(&Case::parse("case", &format!("{stack}{gaps}")));
        // A wrong expectation fails both the plain and the noisy run.
        assert_eq!(failures.len(), if is_right { 0 } else { 2 }, "{gaps}");
    }
}
