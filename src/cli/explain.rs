//! `explain`: everything known about a resource, as text or JSON.

use std::process::ExitCode;

use serde_json::json;

use crate::checks;
use crate::report::json::{FORMAT_VERSION, format_json};
use crate::report::{
    Explanation, OutputSyntax, QueryKind, explanation_json, find_resources, render_text,
};

use super::plans::{PlanOptions, Redaction};
use super::{OutputFormat, WorkspaceArgs};

/// Arguments of `explain`.
#[derive(clap::Args)]
pub(super) struct ExplainArgs {
    /// ADDRESS or STACK/ADDRESS (without a key: all instances), an ARN, the id of an identity tag,
    /// or FILE:LINE[:COLUMN]
    subject: String,
    #[command(flatten)]
    workspace: WorkspaceArgs,
    /// Search only the stack with this name
    #[arg(long, value_name = "NAME")]
    stack: Option<String>,
    #[command(flatten)]
    plans: PlanOptions,
}

/// Explains the resources that match the subject. The exit code is 1 if there is none.
pub(super) fn run(arguments: &ExplainArgs) -> Result<ExitCode, String> {
    let ExplainArgs {
        subject,
        workspace,
        stack,
        plans,
    } = arguments;
    let loaded = plans.load_workspace(&workspace.path)?;
    let snapshot = &loaded.snapshot;
    let redaction = Redaction::new(snapshot).map_err(|it| it.to_string())?;
    super::warn_unreadable_states(snapshot);
    let directory = std::env::current_dir().map_err(|it| it.to_string())?;
    let is_json = workspace.format == OutputFormat::Json;
    let found = match find_resources(snapshot, subject, &directory, stack.as_deref()) {
        Ok(found) => found,
        Err(message) => {
            let message = redaction.apply(message);
            super::print_message(&message);
            if is_json {
                super::print_json(&json!({
                    "version": FORMAT_VERSION,
                    "subject": subject,
                    "asked": null,
                    "not_found": message,
                    "resources": [],
                    "more": 0,
                }))?;
            }
            return Ok(ExitCode::from(1));
        }
    };
    let findings = checks::run(snapshot, &Default::default());
    let matches = found.matches.iter();
    let explanations: Vec<_> = matches
        .map(|it| Explanation::new(snapshot, &findings, it))
        .collect();
    let output = if is_json {
        let resources = explanations.iter();
        format_json(&json!({
            "version": FORMAT_VERSION,
            "subject": subject,
            "asked": match found.query_kind {
                QueryKind::Address => "address",
                QueryKind::Identity => "identity",
                QueryKind::Location => "place",
            },
            "not_found": null,
            "resources": resources.map(|it| explanation_json(snapshot, it)).collect::<Vec<_>>(),
            "more": found.omitted,
        }))
    } else {
        let coloured = super::is_stdout_coloured();
        render_text(snapshot, subject, &found, &explanations, coloured)
    };
    let syntax = if is_json {
        OutputSyntax::Json
    } else {
        OutputSyntax::Text
    };
    super::print_as(syntax, &redaction.apply(output))?;
    Ok(ExitCode::SUCCESS)
}
