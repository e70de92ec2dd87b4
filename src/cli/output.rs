//! Renders the result of `check` in the format chosen with `--format` or `--report`.
//!
//! Each format has its own submodule, and they all read from the same `CheckReport`. This module
//! dispatches to them, then redacts sensitive IDs and escapes anything that a CI runner could
//! interpret as a command.

mod accepted;
mod concise;
mod excerpt;
mod github_annotations;
mod gitlab;
mod json;
mod junit;
mod markdown;
mod problem_counts;
mod report;
mod report_file;
mod repository_paths;
mod sarif;
mod source_links;
mod summary;
mod text;
mod touched;

use clap::ValueEnum;
use gantrycd_checks::Severity;
use gantrycd_views::report::json::format_json;
use gantrycd_views::report::{OutputSyntax, escape_output};

pub(super) use problem_counts::ProblemCounts;
pub(super) use report::CheckReport;
pub(super) use report_file::ReportFile;

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum CheckFormat {
    /// Human-readable text with source snippets
    Text,
    /// One line per finding
    Concise,
    /// Versioned JSON document
    Json,
    /// SARIF 2.1.0, for code scanning and editors
    Sarif,
    /// GitHub Actions annotations
    Github,
    /// GitLab Code Quality report
    Gitlab,
    /// Markdown summary for a pull request
    Markdown,
    /// JUnit XML test report
    Junit,
}

impl CheckFormat {
    fn syntax(self) -> OutputSyntax {
        match self {
            Self::Text | Self::Concise | Self::Markdown => OutputSyntax::Text,
            Self::Json | Self::Sarif | Self::Gitlab => OutputSyntax::Json,
            Self::Github => OutputSyntax::Annotations,
            Self::Junit => OutputSyntax::Xml,
        }
    }
}

pub(super) struct OutputOptions {
    pub(super) format: CheckFormat,
    pub(super) is_quiet: bool,
    pub(super) is_colored: bool,
    /// The minimum severity that a JUnit report shows as a failure.
    pub(super) failing: Severity,
}

/// Prints the report to standard output. If the format leaves out what wasn't checked, that goes to
/// standard error.
pub(super) fn print(report: &CheckReport, options: &OutputOptions) -> Result<(), String> {
    use CheckFormat::{Concise, Github, Gitlab, Junit, Sarif, Text};

    super::print_verbatim(&render(report, options)?)?;
    let since = report.summary.since.as_ref();
    match (options.format, since) {
        // These formats have no way to say what wasn't checked.
        (Github | Gitlab | Junit | Sarif, Some(_)) => summary::list_unchecked(report)
            .into_iter()
            .chain(summary::count_unchecked(report))
            .for_each(super::print_message),
        (Github | Gitlab, None) => super::print_coverage(&report.summary.coverage),
        (Text | Concise, _) if !options.is_quiet => {}
        // If the comparison with the base was incomplete, the CI log must say so, even if the
        // report is redirected to a file.
        _ => (since.iter().flat_map(|it| &it.gaps))
            .for_each(|gap| super::print_message(format!("warning: {gap}"))),
    }
    Ok(())
}

/// Renders the report, with sensitive IDs redacted and CI commands escaped.
fn render(report: &CheckReport, options: &OutputOptions) -> Result<String, String> {
    let redaction = report.snapshot.stacks.redaction();
    let escape = |text: String| escape_output(&text, options.format.syntax());
    let output = match options.format {
        CheckFormat::Text if options.is_quiet => text::render_summary(report),
        CheckFormat::Text => text::render(report, options),
        CheckFormat::Concise => concise::render(report),
        CheckFormat::Json => json::render(report),
        CheckFormat::Sarif => sarif::render(report),
        CheckFormat::Github => github_annotations::render(report),
        CheckFormat::Gitlab => format_json(&gitlab::issues(report)),
        CheckFormat::Markdown => return Ok(escape(markdown::render(report, redaction))),
        CheckFormat::Junit => junit::render(report, options.failing)?,
    };
    Ok(escape(redaction.apply(output)))
}
