//! `check --format concise`, which prints one compiler-style line per finding for `grep` and
//! editors' error lists.

use gantrycd_base::text::{Encoding, escape_control_characters};

use super::problem_counts::ProblemCounts;
use super::report::CheckReport;
use super::summary;

/// Renders `PATH:LINE:COLUMN: SEVERITY[CODE]: TITLE` for each finding, followed by the summary.
pub(super) fn render(report: &CheckReport) -> String {
    let lines = report.findings.iter().map(|finding| {
        let shown = report.anchors.anchor(finding);
        let location = &shown.location;
        let [start, _] = report.snapshot.positions(location, Encoding::Utf32);
        let line = format!(
            "{}:{}:{}: {}[{}]: {}",
            report.snapshot.relative(&location.path),
            start.line + 1,
            start.character + 1,
            finding.severity.as_str(),
            finding.code,
            shown.text().title
        );
        escape_control_characters(&line) + "\n"
    });
    let counts: ProblemCounts = report.findings.iter().map(|it| it.severity).collect();
    lines.collect::<String>() + &summary::render(report, counts)
}
