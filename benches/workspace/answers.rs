//! Compares the output of `check` with the results that the workspace generator expects.

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::generate::{Answers, FileLine, Finding};

#[derive(Deserialize)]
pub struct Report {
    findings: Vec<ReportedFinding>,
    summary: Summary,
}

#[derive(Deserialize)]
struct Summary {
    rows: usize,
}

#[derive(Deserialize)]
struct ReportedFinding {
    code: String,
    path: String,
    range: Range,
    fixes: Vec<IgnoredAny>,
}

#[derive(Deserialize)]
struct Range {
    start: Position,
}

#[derive(Deserialize)]
struct Position {
    line: usize,
}

pub fn compare(report: &Report, answers: &Answers) {
    assert_eq!(report.summary.rows, answers.rows);
    let mut found = Vec::new();
    for finding in &report.findings {
        let location = FileLine {
            path: finding.path.clone(),
            line: finding.range.start.line,
        };
        let needs_fix = finding.code == "duplicate-identity";
        assert!(!needs_fix || !finding.fixes.is_empty(), "{location:?}");
        let code = finding.code.clone();
        found.push(Finding { location, code });
    }
    found.sort();
    assert!(
        found == answers.findings,
        "missing: {:#?}, not expected: {:#?}",
        first_absent(&answers.findings, &found),
        first_absent(&found, &answers.findings)
    );
}

fn first_absent<'a>(findings: &'a [Finding], sorted: &[Finding]) -> Vec<&'a Finding> {
    let absent = findings
        .iter()
        .filter(|it| sorted.binary_search(it).is_err());
    absent.take(10).collect()
}
