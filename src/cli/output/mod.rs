//! The output formats of `check`, one in each file.

mod closing_notes;
mod excerpt;
mod finding_group;
mod github_annotations;
mod json;
mod junit;
mod report;
mod repository_paths;
mod sarif;
mod text;

use clap::ValueEnum;

use super::plans::Redaction;
use crate::checks::Severity;
use crate::report::OutputSyntax;
use crate::report::json::format_json;

pub(super) use report::CheckReport;

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum CheckFormat {
    /// Text with the source code
    Text,
    /// One JSON document with a version
    Json,
    /// SARIF 2.1.0, for code scanning and editors
    Sarif,
    /// Annotations for a GitHub workflow
    Github,
    /// A JUnit test report
    Junit,
}

pub(super) struct OutputOptions {
    pub(super) format: CheckFormat,
    pub(super) is_quiet: bool,
    pub(super) is_coloured: bool,
    /// Findings of this severity or worse are failures in a test report.
    pub(super) failing: Severity,
}

/// Prints the report on standard output.
pub(super) fn print(report: &CheckReport, options: &OutputOptions) -> Result<(), String> {
    let output = match options.format {
        CheckFormat::Text if options.is_quiet => text::render_summary(report),
        CheckFormat::Text => {
            text::render(report, options.is_coloured) + &closing_notes::render(report)
        }
        CheckFormat::Json => format_json(&json::report_json(report)),
        CheckFormat::Sarif => format_json(&sarif::log(report)),
        CheckFormat::Github => github_annotations::render(report),
        CheckFormat::Junit => junit::render(report, options.failing)?,
    };
    let redaction = Redaction::new(report.snapshot).map_err(|it| it.to_string())?;
    let syntax = match options.format {
        CheckFormat::Text => OutputSyntax::Text,
        CheckFormat::Json | CheckFormat::Sarif => OutputSyntax::Json,
        CheckFormat::Github => OutputSyntax::Annotations,
        CheckFormat::Junit => OutputSyntax::Xml,
    };
    super::print_as(syntax, &redaction.apply(output))
}
