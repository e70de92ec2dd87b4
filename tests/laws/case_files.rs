//! Tests that each *case* (a workspace in a single text file) in `tests/data/cases/findings`
//! produces exactly the findings and coverage gaps that it expects.
//!
//! In a case, `#- PATH` starts a file, and a `^^^ CODE` line expects a finding on the line above.
//! The optional `#- GAPS` section lists everything that can't be checked, as `REASON STACK`.
//! `tests/data/cases/README.md` has the details. For example, these lines expect an error in
//! stack `a`, and no gaps:
//!
//! ```text
//! #- a/main.tf
//! provider "aws" {
//! ^^^^^^^^^^^^^^^^ error breaks-reader: destroys a topic that stack `b` reads
//! …
//! #- GAPS
//! ```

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

/// Asserts that `fixture` produces the findings that `case` marks, and the gaps that it lists.
fn assert_marks(case: &Case, fixture: &Fixture) {
    // The closure selects the findings to compare.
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

/// Checks a case twice, as written and with harmless [noise](Fixture::noisy) such as comments
/// added, and returns a message for each run that fails.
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

/// Tests the comparison itself, using a case whose only gap is a module that hasn't been
/// downloaded. The line `output.name` is shorthand for a state with one output.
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
    for (section, should_pass) in [
        // Without a `GAPS` section, gaps aren't compared.
        ("", true),
        // The right gap.
        ("#- GAPS\nmodule-not-installed a\n", true),
        // An empty section expects no gaps.
        ("#- GAPS\n", false),
        // The wrong stack.
        ("#- GAPS\nmodule-not-installed b\n", false),
        // The wrong cause.
        ("#- GAPS\nmodule-not-installed a: another cause\n", false),
        // One gap too many.
        (
            indoc! {"
                #- GAPS
                module-not-installed a
                no-state a
            "},
            false,
        ),
        // A marked finding that doesn't occur fails the case too.
        (
            indoc! {"
                #- a/more.tf
                locals {}
                ^^^^^^ syntax
            "},
            false,
        ),
    ] {
        let failures = find_failures(&Case::parse("case", &format!("{stack}{section}")));
        // A wrong expectation fails both the plain and the noisy run.
        assert_eq!(failures.len(), if should_pass { 0 } else { 2 }, "{section}");
    }
}
