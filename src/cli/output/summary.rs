//! The closing lines of `check`'s human-readable output.
//!
//! The summary line counts the problems. What wasn't checked is listed above it, so that "0 errors"
//! isn't mistaken for an all-clear. At most two lines follow: one for the caveats that apply to the
//! whole report, and one for the next step. `status` has the rest.

use gantrycd_base::text::{count_noun, escape_control_characters, quote_briefly};
use gantrycd_inputs::project::LikelyRole;
use gantrycd_views::setup::is_lone_directory;

use super::problem_counts::ProblemCounts;
use super::report::CheckReport;

/// Renders what wasn't checked, the summary line and the lines that follow it.
pub(super) fn render(report: &CheckReport, problems: ProblemCounts) -> String {
    let mut lines = list_unchecked(report);
    lines.push(summary_line(report, problems));
    let caveats = [
        describe_assumption(report),
        describe_missed_comparison(report).map(str::to_owned),
        describe_skipped_directories(report),
        describe_outside_paths(report),
    ];
    lines.extend(
        caveats
            .into_iter()
            .flatten()
            .reduce(|text, next| text + " " + &next),
    );
    lines.extend(
        report
            .find_next_step()
            .map(|step| format!("Next step: {step}.")),
    );
    lines
        .iter()
        .map(|line| escape_control_characters(line) + "\n")
        .collect()
}

/// Lists what wasn't checked under a heading. With `--details`, each line stands on its own.
pub(super) fn list_unchecked(report: &CheckReport) -> Vec<String> {
    let mut lines: Vec<_> = report.list_unchecked().map(str::to_owned).collect();
    let heading = "Not checked:";
    match &mut lines[..] {
        _ if report.has_details => {}
        [] => {}
        [only] => *only = format!("{heading} {only}"),
        all => {
            all.iter_mut().for_each(|line| line.insert_str(0, "  "));
            lines.insert(0, heading.to_owned());
        }
    }
    lines
}

/// States the assumption that the problems would otherwise each repeat in a note.
pub(super) fn describe_assumption(report: &CheckReport) -> Option<String> {
    let revision = &report.summary.since.as_ref()?.revision;
    let mut problems = report.problems.iter();
    problems.any(|it| it.text.assumes_deployed_base()).then(|| {
        format!("Where state is missing or outdated, this assumes that `{revision}` is deployed.")
    })
}

/// Warns against reading "0 errors" as an all-clear when there was nothing to compare.
fn describe_missed_comparison(report: &CheckReport) -> Option<&'static str> {
    if is_lone_directory(report.snapshot) {
        return Some(
            "Only this directory was checked. To compare it with other stacks, run `gantrycd-ls \
             check` in their parent directory.",
        );
    }
    let coverage = &report.summary.coverage;
    if report.summary.since.is_none() && coverage.has_only_unsupported_providers() {
        return Some("No resource could be compared, because their providers aren't supported.");
    }
    // Conflicts can also be found through outputs, which the coverage doesn't count.
    let has_conflicts = report.findings.iter().any(|it| it.conflict.is_some());
    (report.summary.since.is_none()
        && coverage.compared == 0
        && coverage.total > 0
        && !has_conflicts)
        .then_some("No resource could be compared, so duplicates between stacks may go unnoticed.")
}

/// Names the directories that declare resources but weren't checked. Those that look like modules or
/// examples only matter if there is nothing else.
fn describe_skipped_directories(report: &CheckReport) -> Option<String> {
    let snapshot = report.snapshot;
    if report.summary.since.is_some() || is_lone_directory(snapshot) {
        return None;
    }
    let mut names = [LikelyRole::Stack, LikelyRole::Unclear]
        .map(|role| snapshot.list_unused(role))
        .concat();
    if names.is_empty() && report.summary.stacks == 0 {
        names = snapshot.list_unused(LikelyRole::Module);
    }
    let claim = match names.len() {
        0 => return None,
        1 => "it is a stack",
        _ => "they are stacks",
    };
    let names = quote_briefly(names.len(), &names);
    Some(format!(
        "Skipped {names}, because nothing shows that {claim}."
    ))
}

/// Builds the line with the counts. With `--since`, it describes the change instead of the
/// workspace's coverage.
pub(super) fn summary_line(report: &CheckReport, problems: ProblemCounts) -> String {
    let summary = &report.summary;
    let counts = [
        (summary.coverage.stacks_without_state(), "without a state"),
        (summary.stacks_never_applied, "never applied"),
    ];
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let counts = counts.map(|(count, words)| format!(", {count} {words}"));
    let rest = match &summary.since {
        Some(_) => {
            let unchecked = count_unchecked(report).map(|it| format!(" {it}"));
            describe_existing_problems(report).unwrap_or_default() + &unchecked.unwrap_or_default()
        }
        None => format!(" Compared {}.", summary.coverage.share()),
    };
    let stacks = count_noun(summary.stacks, "stack");
    format!("{problems} in {stacks}{}.{rest}", String::from_iter(counts))
}

/// Keeps the summary line from reading as an all-clear if part of a change wasn't checked.
pub(super) fn count_unchecked(report: &CheckReport) -> Option<String> {
    let edits = count_noun(report.unchecked.edit_count, "edit");
    Some(match report.unchecked.edit_count {
        0 if report.hides_edits => "Part of the change was not checked.".to_owned(),
        0 => return None,
        _ if report.list_unchecked().next().is_some() => format!("{edits} not checked."),
        _ => format!("{edits} not checked. See `--details`."),
    })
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
    (!counts.is_empty()).then(|| {
        format!(
            " Already in {revision}, so not shown: {}.",
            counts.join(", ")
        )
    })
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
