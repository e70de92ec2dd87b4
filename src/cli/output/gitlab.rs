//! `check --format gitlab`, which renders findings as a GitLab Code Quality report.
//!
//! A merge request only shows findings whose fingerprints are missing from the target branch's
//! report. The fingerprint therefore includes the finding's harm (its effect on another stack), so
//! that a known duplicate shows up as new once an edit would destroy the object.
//!
//! See <https://docs.gitlab.com/ci/testing/code_quality/#code-quality-report-format>.

use gantrycd_checks::{Finding, Severity, fingerprints, with_harm};
use gantrycd_claims::Harm;
use serde_json::{Value, json};

use super::report::CheckReport;
use super::repository_paths::RepositoryPaths;

pub(super) fn issues(report: &CheckReport) -> Value {
    let paths = RepositoryPaths::new(report.snapshot);
    let fingerprints = fingerprints(report.snapshot, report.findings);
    let findings = report.findings.iter().zip(fingerprints);
    let issues = findings.map(|(finding, fingerprint)| {
        let shown = report.anchors.anchor(finding);
        let region = paths.region(&shown.location);
        json!({
            "check_name": finding.code,
            "description": shown.text().message(),
            "fingerprint": with_harm(&fingerprint, finding),
            "severity": severity(finding),
            "location": {
                "path": paths.path(&shown.location),
                "lines": { "begin": region.start_line, "end": region.end_line },
            },
        })
    });
    issues.collect()
}

fn severity(finding: &Finding) -> &'static str {
    match finding.severity {
        Severity::Error if finding.harm() > Some(Harm::Overwrites) => "blocker",
        Severity::Error => "major",
        Severity::Warning => "minor",
        Severity::Information | Severity::Hint => "info",
    }
}
