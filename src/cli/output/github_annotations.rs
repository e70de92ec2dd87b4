//! `check --format github`, which prints problems as workflow commands such as
//! `::error file=main.tf,line=3::…`. GitHub Actions shows them as annotations on the pull request.
//!
//! See <https://docs.github.com/actions/reference/workflows-and-actions/workflow-commands>. The
//! escaping rules come from `command.ts` in the Actions toolkit.

use std::fmt::Write;

use gantrycd_checks::{Medium, Problem, Severity};

use super::report::CheckReport;
use super::repository_paths::RepositoryPaths;

/// Renders one workflow command per line. Returns an empty string if there are no problems.
pub(super) fn render(checked: &CheckReport) -> String {
    let paths = RepositoryPaths::new(checked.snapshot);
    let mut out = String::new();
    // GitHub only shows a step's first 10 annotations, so list each problem once before any of its
    // additional locations.
    let others: Vec<_> = checked
        .problems
        .iter()
        .flat_map(|problem| checked.anchors.list_additional_anchors(problem))
        .map(Problem::for_anchor)
        .collect();
    for problem in checked.problems.iter().chain(&others) {
        let command = match problem.severity {
            Severity::Error => "error",
            Severity::Warning => "warning",
            Severity::Information | Severity::Hint => "notice",
        };
        let path = escape_property(&paths.path(&problem.location));
        let at = paths.region(&problem.location);
        _ = write!(
            out,
            "::{command} file={path},line={},endLine={}",
            at.start_line, at.end_line
        );
        // GitHub rejects columns on an annotation that spans several lines.
        if at.start_line == at.end_line {
            _ = write!(out, ",col={},endColumn={}", at.start_column, at.end_column);
        }
        let mut message = problem.text.multiline_message(Medium::Report);
        if !problem.is_summary() {
            message += &paths.related_lines(&problem.text);
        }
        let title = escape_property(problem.main().code);
        _ = writeln!(out, ",title={title}::{}", escape_data(&message));
    }
    out
}

fn escape_data(text: &str) -> String {
    let shown = |c: char| match c {
        '%' => "%25".to_owned(),
        '\r' => "%0D".to_owned(),
        '\n' => "%0A".to_owned(),
        // A control character could manipulate the terminal that displays the log.
        c if c.is_control() => c.escape_default().to_string(),
        c => c.to_string(),
    };
    text.chars().map(shown).collect()
}

fn escape_property(text: &str) -> String {
    escape_data(text).replace(':', "%3A").replace(',', "%2C")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_and_properties_are_escaped() {
        assert_eq!(escape_data("100%: a,\r\nb::c"), "100%25: a,%0D%0Ab::c");
        assert_eq!(escape_property("a,b:c%\n"), "a%2Cb%3Ac%25%0A");
    }
}
