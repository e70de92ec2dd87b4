//! One line for each finding, as compilers print them, for `grep` and the error lists of editors.

use gantrycd_base::text::{Encoding, escape_control_characters};
use gantrycd_checks::FindingGroup;

use super::problem_counts::ProblemCounts;
use super::report::CheckReport;
use super::summary;

/// Renders `PATH:LINE:COLUMN: SEVERITY[CODE]: TITLE` for each finding, then the summary.
pub(super) fn render(report: &CheckReport) -> String {
    let lines = report.findings.iter().map(|finding| {
        let location = &finding.location;
        let [start, _] = report.snapshot.positions(location, Encoding::Utf32);
        let line = format!(
            "{}:{}:{}: {}[{}]: {}",
            report.snapshot.relative(&location.path),
            start.line + 1,
            start.character + 1,
            finding.severity.as_str(),
            finding.code,
            finding.title
        );
        escape_control_characters(&line) + "\n"
    });
    String::from_iter(lines)
        + &summary::render(
            report,
            ProblemCounts::from_groups(&FindingGroup::by_subject(report.snapshot, report.findings)),
        )
}
