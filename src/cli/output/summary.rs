//! The closing lines of `check`'s human-readable output.
//!
//! The summary line counts the problems and says how many resources were compared. The lines around
//! it explain what wasn't checked and why (the *gaps*), and recommend the next setup step, so that
//! "0 errors" isn't mistaken for an all-clear.

use gantrycd_base::text::{count_noun, escape_control_characters};
use gantrycd_views::setup::is_lone_directory;

use super::problem_counts::ProblemCounts;
use super::report::CheckReport;

/// Renders the unchecked edits, the summary line and the notes that follow it.
pub(super) fn render(report: &CheckReport, problems: ProblemCounts) -> String {
    let step = report.recommend().map(|step| step.to_string());
    let lines = match step {
        Some(_) => &report.summary.coverage.lines_above_step(),
        None => &report.gap_lines,
    };
    // The recommendation may already include a gap's line, so don't print it twice.
    let gaps = lines
        .iter()
        .filter(|line| step.as_ref().is_none_or(|step| !step.contains(*line)))
        .map(|line| format!("  {}\n", escape_control_characters(line)));
    let omitted = describe_outside_paths(report).map(|note| note + "\n");
    let rest = gaps.chain(step.clone()).chain(omitted);
    report
        .unchecked
        .lines
        .iter()
        .map(|line| format!("{}\n", escape_control_characters(line)))
        .chain([summary_line(report, problems)])
        .chain(describe_empty_comparison(report).map(|line| format!("{line}\n")))
        .chain(describe_lone_directory(report).map(|line| format!("{line}\n")))
        .chain(rest)
        .collect()
}

/// Warns against reading "0 errors" as an all-clear when no resource could be compared.
fn describe_empty_comparison(report: &CheckReport) -> Option<&'static str> {
    let coverage = &report.summary.coverage;
    // `--since` can still find conflicts, through outputs or by assuming that the base revision was
    // applied.
    let has_conflicts = report.findings.iter().any(|it| it.conflict.is_some());
    (coverage.compared == 0 && coverage.total > 0 && !has_conflicts)
        .then_some("No resource could be compared, so duplicates between stacks may go unnoticed.")
}

fn describe_lone_directory(report: &CheckReport) -> Option<&'static str> {
    is_lone_directory(report.snapshot).then_some(
        "Only this directory was checked. To compare it with other stacks, run `gantrycd-ls check` \
         in their parent directory.",
    )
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
        "{} in {}{}. Compared {}.{}{}\n",
        problems,
        count_noun(summary.stacks, "stack"),
        String::from_iter(counts),
        summary.coverage.share(),
        describe_existing_problems(report).unwrap_or_default(),
        describe_unchecked(report)
    )
}

/// Keeps the summary line from reading as an all-clear if part of a change wasn't checked.
fn describe_unchecked(report: &CheckReport) -> String {
    match report.unchecked.edit_count {
        0 if report.hides_edits => " Part of the change was not checked.".to_owned(),
        0 => String::new(),
        count => format!(" {} not checked.", count_noun(count, "edit")),
    }
}

/// Builds the sentence that counts the problems `--since` omits because the base revision has them
/// too. Existing notes need no attention, so they are only counted with `--details`.
fn describe_existing_problems(report: &CheckReport) -> Option<String> {
    let since = report.summary.since.as_ref()?;
    let notes = if report.has_details {
        since.older.notes
    } else {
        0
    };
    let counts = [
        (since.older.errors, "error"),
        (since.older.warnings, "warning"),
        (notes, "note"),
    ];
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let counts: Vec<_> = counts
        .map(|(count, noun)| count_noun(*count, noun))
        .collect();
    let revision = escape_control_characters(&since.revision);
    (!counts.is_empty()).then(|| format!(" Already in {revision}: {}.", counts.join(", ")))
}

pub(super) fn describe_outside_paths(report: &CheckReport) -> Option<String> {
    let problems = &report.summary.outside_paths;
    (!problems.is_empty()).then(|| {
        format!(
            "Outside the checked paths: {problems}. To see them, run `gantrycd-ls check` from the \
             workspace root."
        )
    })
}
