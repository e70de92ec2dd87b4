//! The last lines of `check`: the numbers of problems, and what was not compared.

use gantrycd_base::text::{count_noun, escape_control_characters};

use super::finding_group::ProblemCounts;
use super::report::CheckReport;

/// The summary line, and its notes below it.
pub(super) fn render(report: &CheckReport, problems: ProblemCounts) -> String {
    let step = report.recommend();
    let lines = match step {
        Some(_) => &report.summary.coverage.lines_above_step(),
        None => &report.gap_lines,
    };
    let gaps = lines
        .iter()
        .map(|line| format!("  {}\n", escape_control_characters(line)));
    let omitted = describe_omitted(report).map(|note| note + "\n");
    let rest = gaps.chain(step.map(|step| step.to_string())).chain(omitted);
    summary_line(report, problems) + &String::from_iter(rest)
}

pub(super) fn summary_line(report: &CheckReport, problems: ProblemCounts) -> String {
    let summary = &report.summary;
    let counts = [
        (summary.coverage.stacks_without_state(), "without a state"),
        (summary.stacks_never_applied, "never applied"),
    ];
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let counts = counts.map(|(count, words)| format!(", {count} {words}"));
    format!(
        "{} in {}{}. Compared {}.\n",
        problems,
        count_noun(summary.stacks, "stack"),
        String::from_iter(counts),
        summary.coverage.share()
    )
}

/// One note for each reason why problems are left out.
pub(super) fn describe_omitted(report: &CheckReport) -> impl Iterator<Item = String> {
    let since = report.summary.since.iter();
    let older = since.filter(|it| !it.older.is_empty()).map(|since| {
        let revision = escape_control_characters(&since.revision);
        format!(
            "Already in {revision}: {}. To see them, run `gantrycd-ls check` without --since.",
            since.older
        )
    });
    older.chain(describe_outside_paths(report))
}

fn describe_outside_paths(report: &CheckReport) -> Option<String> {
    let problems = &report.summary.outside_paths;
    (!problems.is_empty()).then(|| {
        format!(
            "Outside of the checked paths: {problems}. To see them, run `gantrycd-ls check` at the \
             root of the workspace."
        )
    })
}
