//! Findings as a code quality report of GitLab.
//!
//! See <https://docs.gitlab.com/ci/testing/code_quality/#code-quality-report-format>. A merge request
//! shows the fingerprints that the target branch lacks, so they include the harm.

use gantrycd_checks::{Finding, Severity, fingerprints, with_harm};
use gantrycd_claims::Harm;
use rayon::prelude::*;
use serde_json::{Value, json};

use super::report::CheckReport;
use super::repository_paths::RepositoryPaths;

pub(super) fn issues(report: &CheckReport) -> Value {
    let paths = RepositoryPaths::new(report.snapshot);
    let fingerprints = fingerprints(report.snapshot, report.findings);
    let findings = report.findings.par_iter();
    let shown: Vec<_> = findings.map(|it| it.at_edit()).collect();
    let findings = report.findings.iter().zip(shown).zip(fingerprints);
    let issues = findings.map(|((finding, shown), fingerprint)| {
        let region = paths.region(&shown.location);
        json!({
            "check_name": finding.code,
            "description": shown.message(),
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
