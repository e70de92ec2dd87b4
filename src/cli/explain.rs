//! The `explain` command, which prints everything known about a resource, value, stack or check, as
//! text or JSON.
//!
//! Its one argument can be any of these, so `run` tries each interpretation in turn: a finding
//! code or recipe, a variable or local value, a resource (by address, ID or source position), a stack, and
//! finally an ID that only the organization index knows. That index is the shared database to which
//! repositories publish their resources.

use std::path::Path;
use std::process::ExitCode;
use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::nearest::nearest;
use gantrycd_base::text::quote;
use gantrycd_checks::{self as checks, Check, Medium, list_page_names, standalone_page};
use gantrycd_fetch::stack_states_json;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::Settings;
use gantrycd_inputs::state::merge_objects;
use gantrycd_plan::Stack;
use gantrycd_views::report::json::{FORMAT_VERSION, format_json};
use gantrycd_views::report::{
    Explanation, OutputSyntax, QueryKind, ResourceMatches, StackReport, ValueReport,
    explanation_json, find_resources, relations_elsewhere, render_stacks, render_text,
};
use gantrycd_views::setup::{Advisor, CoverageReport};
use serde_json::{Value, json};

use super::affected::invocation_json;
use super::index::lookup::IndexLookup;
use super::index::owners;
use super::plans::PlanOptions;
use super::stack_argument::possible_names;
use super::status::{describe_status, next_step_json};
use super::{OutputFormat, WorkspaceArgs};

/// Arguments of `explain`.
#[derive(clap::Args)]
pub(super) struct ExplainArgs {
    /// What to explain: a resource (ADDRESS or STACK/ADDRESS; omit the instance key for all
    /// instances), an ARN, the ID in an identity tag, FILE:LINE[:COLUMN], STACK/local.NAME,
    /// STACK/var.NAME, a stack or its directory, a finding code, or a recipe that a finding's help
    /// names
    subject: String,
    #[command(flatten)]
    workspace: WorkspaceArgs,
    /// Only search for resources in this stack
    #[arg(long, value_name = "NAME")]
    stack: Option<String>,
    #[command(flatten)]
    plans: PlanOptions,
}

/// Explains the subject. Exits with 1 if nothing matches it.
pub(super) fn run(arguments: &ExplainArgs) -> Result<ExitCode, String> {
    let subject = &arguments.subject;
    let stack = arguments.stack.as_deref();
    // A finding code or recipe can be explained without loading a workspace. A recipe gives way to
    // a stack's directory with the same name.
    if let Some(page) = standalone_page(subject, Medium::Report)
        && stack.is_none()
        && (Check::by_code(subject).is_some() || !arguments.names_directory())
    {
        super::print_as(arguments.syntax(), &arguments.render_page(page))?;
        return Ok(ExitCode::SUCCESS);
    }
    let mut index = IndexLookup::start(false)?;
    let mut loaded = match arguments.plans.load_workspace(&arguments.workspace.path) {
        Ok(loaded) => loaded,
        // Even without a workspace, the organization index may know the subject as an ID.
        Err(error) if arguments.plans.is_empty() => {
            return arguments.print_index_matches(index)?.ok_or(error);
        }
        Err(error) => return Err(error),
    };
    let directory = std::env::current_dir().map_err(|it| it.to_string())?;
    let matching = index
        .as_ref()
        .map(|_| matching_stacks(&loaded.snapshot, arguments, &directory));
    let matching = matching.unwrap_or_default();
    if let Some(index) = index.take_if(|_| !matching.is_empty()) {
        index.add_to(&mut loaded, |stack| matching.contains(&stack.id))?;
    }
    let snapshot = &loaded.snapshot;
    let redaction = snapshot.stacks.redaction();
    super::warn_unreadable_states(snapshot);
    if let Some(report) = ValueReport::find(snapshot, subject, stack) {
        super::print_as(
            arguments.syntax(),
            &redaction.apply(arguments.render_values(&report)),
        )?;
        return Ok(ExitCode::SUCCESS);
    }
    let output =
        match find_resources(snapshot, subject, &directory, stack).map_err(|it| it.to_string()) {
            Ok(found) => arguments.render_resources(snapshot, &found),
            Err(message) if stack.is_some() => return arguments.fail(&redaction.apply(message)),
            Err(message) => match &find_stacks(snapshot, subject, &directory)[..] {
                [] => {
                    if let Some(code) = arguments.print_index_matches(index)? {
                        return Ok(code);
                    }
                    let message = suggest_name(snapshot, subject).unwrap_or(message);
                    return arguments.fail(&redaction.apply(message));
                }
                stacks => arguments.render_stacks(snapshot, stacks),
            },
        };
    super::print_as(arguments.syntax(), &redaction.apply(output))?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the stacks that contain a resource matching the subject or, if none does, the stacks
/// that the subject names.
fn matching_stacks(snapshot: &Snapshot, arguments: &ExplainArgs, current: &Path) -> Vec<StackId> {
    let subject = &arguments.subject;
    match find_resources(snapshot, subject, current, arguments.stack.as_deref()) {
        Ok(found) => found.matches.iter().map(|it| it.stack).collect(),
        Err(_) => find_stacks(snapshot, subject, current)
            .iter()
            .map(|it| it.id)
            .collect(),
    }
}

/// Finds the stack that `subject` refers to by name or path. If no stack has that name, returns all
/// stacks in that directory.
fn find_stacks<'a>(snapshot: &'a Snapshot, subject: &str, current: &Path) -> Vec<&'a Stack> {
    if subject.is_empty() {
        return Vec::new();
    }
    let names = possible_names(subject, &snapshot.root, current);
    if let Some(id) = names.iter().find_map(|name| snapshot.stack_id(name)) {
        return vec![&snapshot.stacks.plan(id)];
    }
    let stacks = snapshot.stacks.plan_all().map(|stack| &**stack);
    stacks
        .filter(|stack| names.contains(&snapshot.relative(&stack.directory)))
        .collect()
}

/// Builds a "did you mean" message if `subject` resembles the name of a stack, check or recipe.
fn suggest_name(snapshot: &Snapshot, subject: &str) -> Option<String> {
    let stacks = snapshot.stacks.iter_lazy().map(|stack| &*stack.name);
    let pages: Vec<_> = list_page_names().collect();
    let similar = nearest(subject, stacks.chain(pages))?.word;
    Some(format!(
        "{} was not found; did you mean {}?",
        quote(subject),
        quote(similar)
    ))
}

impl ExplainArgs {
    fn is_json(&self) -> bool {
        self.workspace.format == OutputFormat::Json
    }

    fn syntax(&self) -> OutputSyntax {
        if self.is_json() {
            OutputSyntax::Json
        } else {
            OutputSyntax::Text
        }
    }

    /// Builds the JSON output by merging `fields` over the empty defaults that every response
    /// includes.
    fn document(&self, fields: Value) -> String {
        let empty = json!({
            "version": FORMAT_VERSION,
            "subject": self.subject,
            "asked": null,
            "not_found": null,
            "resources": [],
            "more": 0,
            "elsewhere": [],
        });
        format_json(&merge_objects([empty, fields]))
    }

    fn fail(&self, message: &str) -> Result<ExitCode, String> {
        super::print_message(message);
        if self.is_json() {
            super::print_as(
                self.syntax(),
                &self.document(json!({ "not_found": message })),
            )?;
        }
        Ok(ExitCode::from(1))
    }

    /// Treats the subject as an ID, and prints the resources in the organization index that manage
    /// or use it. Returns `None` if there are none.
    fn print_index_matches(&self, index: Option<IndexLookup>) -> Result<Option<ExitCode>, String> {
        let users = owners::find_users(index, &self.subject)?;
        if users.is_empty() {
            return Ok(None);
        }
        let output = if self.is_json() {
            self.document(
                json!({ "asked": "identity", "elsewhere": owners::relations_json(&users) }),
            )
        } else {
            owners::render_text(&users)
        };
        super::print_as(self.syntax(), &output)?;
        Ok(Some(ExitCode::SUCCESS))
    }

    fn names_directory(&self) -> bool {
        let root = super::resolve(&self.workspace.path).map(|it| super::workspace_root(&it));
        Path::new(&self.subject).is_dir() || root.is_ok_and(|it| it.join(&self.subject).is_dir())
    }

    fn render_page(&self, page: String) -> String {
        if !self.is_json() {
            return page;
        }
        self.document(match Check::by_code(&self.subject) {
            Some(check) => {
                let severity = check.severity.as_str();
                let check = json!({ "code": check.code, "severity": severity, "page": page });
                json!({ "asked": "check", "check": check })
            }
            None => json!({ "asked": "recipe", "recipe": { "name": self.subject, "page": page } }),
        })
    }

    fn render_values(&self, report: &ValueReport) -> String {
        if !self.is_json() {
            return report.to_text();
        }
        self.document(merge_objects([
            json!({ "asked": "value" }),
            report.to_json(),
        ]))
    }

    fn render_resources(&self, snapshot: &Snapshot, found: &ResourceMatches) -> String {
        let findings = checks::run(snapshot, &Default::default());
        let explanations: Vec<_> = found
            .matches
            .iter()
            .map(|it| Explanation::new(snapshot, &findings, it))
            .collect();
        let rows: Vec<_> = found.matches.iter().filter_map(|it| it.row).collect();
        let elsewhere = relations_elsewhere(snapshot, &rows);
        if !self.is_json() {
            let colored = super::is_stdout_colored();
            let text = render_text(snapshot, &self.subject, found, &explanations, colored);
            let separator = if elsewhere.is_empty() { "" } else { "\n" };
            return text + separator + &owners::render_text(&elsewhere);
        }
        let resources = explanations.iter();
        self.document(json!({
            "asked": match found.query_kind {
                QueryKind::Address => "address",
                QueryKind::Identity => "identity",
                QueryKind::Location => "place",
            },
            "resources": resources.map(|it| explanation_json(snapshot, it)).collect::<Vec<_>>(),
            "more": found.omitted,
            "elsewhere": owners::relations_json(&elsewhere),
        }))
    }

    fn render_stacks(&self, snapshot: &Snapshot, stacks: &[&Stack]) -> String {
        let findings = checks::run(snapshot, &Default::default());
        let report = |stack| StackReport::new(snapshot, stack, &findings);
        let settings = snapshot.merged_settings(&Settings::default()).states;
        let advisor = Advisor::new(snapshot);
        if !self.is_json() {
            let reports: Vec<_> = stacks.iter().copied().map(report).collect();
            let status = |stack: &Stack| describe_status(snapshot, &advisor, stack, &settings);
            let coverage = |stack: &Stack| {
                let report = CoverageReport::for_stack(&advisor, stack.id);
                let gaps = report.messages().map(String::from);
                [report.share()].into_iter().chain(gaps).collect::<Vec<_>>()
            };
            let is_colored = super::is_stdout_colored();
            return render_stacks(snapshot, &reports, status, coverage, is_colored);
        }
        let states = stack_states_json(snapshot, &settings, SystemTime::now());
        let states = states.into_iter().zip(snapshot.stacks.plan_all());
        let selected = states.filter(|(_, stack)| stacks.iter().any(|it| it.id == stack.id));
        let stacks = selected.map(|(state, stack)| {
            merge_objects([
                state,
                next_step_json(snapshot, &advisor, stack),
                invocation_json(snapshot, stack),
                report(stack).to_json(snapshot),
            ])
        });
        self.document(json!({ "asked": "stack", "stacks": Vec::from_iter(stacks) }))
    }
}
