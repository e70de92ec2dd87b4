//! Renders the output of `github plan` and `github apply`, as text or JSON.
//!
//! A plan lists the environments and variables that must be created, changed or deleted for GitHub
//! to match the settings file, using Terraform's `+`, `~` and `-` notation. The outcome of an apply
//! shows which changes were applied, which one failed and which weren't attempted.

use std::cmp::Ordering;

use annotate_snippets::{Annotation, AnnotationKind, Group, Level, Renderer, Snippet};
use gantrycd_base::text::{Span, count_noun, escape_control_characters};
use gantrycd_github_sync::change::{ChangeAction, SettingChange};
use gantrycd_github_sync::kinds::KindId;
use gantrycd_github_sync::plan::{FailedChange, SettingsPlan};
use gantrycd_inputs::github::file::{FieldDiff, SettingsFile, SettingsFormat, rejection_message};
use gantrycd_inputs::settings::SettingsProblem;
use gantrycd_views::report::json::{FORMAT_VERSION, range_json};
use serde_json::{Value, json};

pub(super) struct PlanPrinter<'a> {
    /// The repository, as `OWNER/NAME`.
    pub(super) repository: &'a str,
    pub(super) file: &'a SettingsFile,
    pub(super) plan: &'a SettingsPlan<'a>,
}

impl PlanPrinter<'_> {
    pub(super) fn plan_text(&self) -> String {
        let repository = self.repository;
        let path = self.file.file.path.display();
        if self.plan.changes.is_empty() {
            return format!("No changes to {repository} from {path}.\n");
        }
        let changes: String = self
            .plan
            .changes
            .iter()
            .map(|it| self.change_text(it))
            .collect();
        let [create, update, delete] = self.counts();
        format!(
            "Changes to {repository} from {path}:\n\n{changes}\n\
             Plan: {create} to create, {update} to change, {delete} to delete.\n"
        )
    }

    fn counts(&self) -> [usize; 3] {
        let actions = [
            ChangeAction::Create,
            ChangeAction::Update,
            ChangeAction::Delete,
        ];
        actions.map(|action| self.plan.count(action))
    }

    fn change_text(&self, change: &SettingChange) -> String {
        use {ChangeAction::*, KindId::*};
        let mut text = change_line(change);
        for FieldDiff {
            name,
            before,
            after,
        } in &change.fields
        {
            let before = SettingsFormat::Hcl.inline(before);
            let after = SettingsFormat::Hcl.inline(after);
            text += &match (change.kind, change.action) {
                (Variables, Create) => format!(": {after}"),
                (Variables, Update) => format!("\n      {before} -> {after}"),
                (Variables, Delete) => format!(": {before}"),
                (Environments, Create) => format!("\n      {name}: {after}"),
                (Environments, _) => format!("\n      {name}: {before} -> {after}"),
            };
        }
        if (change.kind, change.action) == (Environments, Delete) {
            let contents = &self.plan.deleted_contents[&change.name];
            let variables = count_noun(contents.variables, "variable");
            let secrets = count_noun(contents.secrets, "secret");
            text += &format!("\n      also deletes {variables} and {secrets}");
        }
        text + "\n"
    }

    /// Renders the error for a failed change, pointing at its declaration in the settings file if
    /// there is one.
    pub(super) fn failure_text(&self, FailedChange { index, error }: &FailedChange) -> String {
        let change = &self.plan.changes[*index];
        let title = match change.action {
            ChangeAction::Create => format!("cannot create {change}"),
            ChangeAction::Update => format!("cannot change {change}"),
            ChangeAction::Delete => format!("cannot delete {change}: {}", error.message),
        };
        let declaration = self.name_span(change).map(|span| {
            snippet(self.file).annotation(
                AnnotationKind::Primary
                    .span(span.range())
                    .label(&error.message),
            )
        });
        let has_parts = change.kind == KindId::Environments && !change.fields.is_empty();
        let note =
            "GitHub may have applied part of this change; the next plan will show what is left";
        let group = Group::with_title(Level::ERROR.primary_title(title))
            .elements(declaration)
            .elements(error.help.as_ref().map(|help| Level::HELP.message(help)))
            .elements(has_parts.then(|| Level::NOTE.message(note)));
        Renderer::styled().render(&[group])
    }

    fn name_span(&self, change: &SettingChange) -> Option<Span> {
        Some(self.file.location(&change.path.as_ref()?.join("name")).span)
    }

    /// Renders the closing summary of an apply. After a failure, it also lists the changes that
    /// weren't attempted.
    pub(super) fn outcome_text(&self, failure: Option<&FailedChange>) -> String {
        let changes = &self.plan.changes;
        let Some(failure) = failure else {
            return format!("\n{} applied.\n", count_noun(changes.len(), "change"));
        };
        let rest = &changes[failure.index + 1..];
        let lines: String = rest
            .iter()
            .map(|change| change_line(change) + "\n")
            .collect();
        format!(
            "\n{} applied, 1 failed, {} not attempted{}\n{lines}Applied changes stay in place. Fix \
             the error, then run the command again to apply the rest.\n",
            count_noun(failure.index, "change"),
            rest.len(),
            if rest.is_empty() { '.' } else { ':' },
        )
    }

    pub(super) fn plan_json(&self) -> Value {
        let file = &self.file.file;
        let source = |span| json!({ "path": *file.path, "range": range_json(file.source(), span) });
        let changes = self.plan.changes.iter().map(|change| {
            json!({
                "kind": change.kind.as_str(),
                "action": change.action,
                "environment": change.scope.environment(),
                "name": change.name,
                "path": change.path.as_ref().map(ToString::to_string),
                "source": self.name_span(change).map(source),
                "fields": change.fields,
            })
        });
        let [create, update, delete] = self.counts();
        json!({
            "version": FORMAT_VERSION,
            "service": "github",
            "repository": self.repository,
            "changes": Value::from_iter(changes),
            "summary": { "create": create, "update": update, "delete": delete },
        })
    }

    pub(super) fn outcome_json(&self, failure: Option<&FailedChange>) -> Value {
        let mut document = self.plan_json();
        for index in 0..self.plan.changes.len() {
            let (outcome, error) = match failure.map(|it| (index.cmp(&it.index), &it.error)) {
                None | Some((Ordering::Less, _)) => ("applied", None),
                Some((Ordering::Equal, error)) => ("failed", Some(String::from(error.clone()))),
                Some((Ordering::Greater, _)) => ("not-attempted", None),
            };
            document["changes"][index]["outcome"] = outcome.into();
            document["changes"][index]["error"] = error.into();
        }
        document
    }
}

/// Renders a change as one line, such as `  + environment staging`.
pub(super) fn change_line(change: &SettingChange) -> String {
    match change.action {
        ChangeAction::Create => format!("  + {change}"),
        ChangeAction::Update => format!("  ~ {change}"),
        ChangeAction::Delete => format!("  - {change}"),
    }
}

/// Renders an error in the settings file, with a source snippet if `may_quote` is set.
pub(super) fn problem_text(
    file: &SettingsFile,
    problem: &SettingsProblem,
    may_quote: bool,
) -> String {
    let first = problem
        .first_declaration
        .map(|span| AnnotationKind::Context.span(span.range()));
    let snippet = snippet(file)
        .annotation(AnnotationKind::Primary.span(problem.span.range()))
        .annotations(first.map(|first| first.label("first declared here")));
    Renderer::styled().render(&[Level::ERROR
        .primary_title(escape_control_characters(&rejection_message(problem)))
        .elements(may_quote.then_some(snippet))])
}

fn snippet(settings: &SettingsFile) -> Snippet<'_, Annotation<'_>> {
    Snippet::source(settings.file.source().text()).path(settings.file.path.to_string_lossy())
}
