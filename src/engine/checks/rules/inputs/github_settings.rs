//! The GitHub settings file contains an error.
//!
//! [`github plan` and `github apply`](../guide/github.md) reject the file until you fix it. This
//! check also warns when variables are too large for workflows, or when pruning would delete an
//! environment that a workflow uses.
//!
//! # Example
//!
//! ```hcl
//! #- .github/settings.hcl
//! variables = [
//!   { name = "REGION", value = "eu-west-1" },
//!   { name = "region", value = "eu-central-1" },
//!             ^^^^^^ github-settings: Variable `region` is declared twice
//! ]
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- .github/settings.hcl
//! variables = [
//!   { name = "REGION", value = "eu-west-1" },
//! ]
//! ```

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::github::file::is_for_other_tool;
use gantrycd_inputs::github::repository::GithubRepository;
use gantrycd_inputs::github::scope::SettingScope;
use gantrycd_inputs::github::workflows::{JobEnvironment, Workflow};
use gantrycd_inputs::settings::SettingsProblem;
use gantrycd_language::eval::Location;

use crate::model::{Check, CheckScope, Finding, Fix, RelatedLocation, Severity, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: "github-settings",
    page: include_str!("../../../../../docs/checks/github-settings.md"),
    severity: Severity::Error,
    scope: CheckScope::File(|snapshot, path| check(snapshot, path).unwrap_or_default()),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Option<Vec<Finding>> {
    let repository = snapshot.github().of_file(path)?;
    let file = repository.settings.as_ref()?;
    if let Some(workflow) = repository.workflows.get(path) {
        // Skip reusable workflows, which use the environments of the repository that calls them.
        let is_pruned =
            file.settings.prunes_environments() && !file.has_errors() && !workflow.is_reusable;
        return is_pruned.then(|| find_pruned_environments(repository, workflow));
    }
    if file.file.path != *path {
        let other = snapshot.file(path).filter(|it| !is_for_other_tool(it))?;
        let title = "The repository has two settings files";
        let finding = CHECK
            .finding(super::first_line(other), title)
            .with_label("`github apply` rejects both")
            .with_help("move these settings to `settings.hcl`, then delete this file");
        return Some(vec![finding]);
    }
    let errors = file.problems.iter().map(|problem| error(path, problem));
    Some(errors.chain(check_total_size(repository)).collect())
}

fn error(path: &Arc<Path>, problem: &SettingsProblem) -> Finding {
    let first = |span| RelatedLocation::new("the first declaration", Location::new(path, span));
    let mut finding = CHECK
        .finding(Location::new(path, problem.span), &problem.title)
        .with_label("`github apply` rejects the file")
        .with_help(problem.details())
        .with_fix(problem.fix.clone().map(|fix| Fix::in_settings(path, fix)));
    finding
        .text
        .related
        .extend(problem.first_declaration.map(first));
    finding
}

/// Warns at the first repository variable that takes the total size past GitHub's limit.
/// Organization variables also count toward that limit, but they aren't known here.
fn check_total_size(repository: &GithubRepository) -> Option<Finding> {
    let (max_bytes, limit) = match &repository.cache {
        Some(cache) if cache.is_enterprise_server => (10 << 20, "10 MB"),
        _ => (256 << 10, "256 KB"),
    };
    let mut variables = repository
        .variables
        .iter()
        .filter(|it| it.scope == SettingScope::Repository);
    let mut bytes = 0;
    let first_beyond = variables.find(|variable| {
        bytes += variable.value.len();
        bytes > max_bytes
    })?;
    let finding = CHECK
        .finding(
            first_beyond.name_location.clone(),
            "Workflows can't see all of the repository's variables",
        )
        .with_label(format!(
            "the variables exceed GitHub's limit of {limit} in total"
        ))
        .with_help("move some of the variables to environments");
    Some(finding.with_severity(Severity::Warning))
}

fn find_pruned_environments(repository: &GithubRepository, workflow: &Workflow) -> Vec<Finding> {
    let mut findings = Vec::new();
    for job in &workflow.jobs {
        for environment in &job.environments {
            if let (JobEnvironment::Named(name), Some(span)) = (environment, job.environment_span)
                && repository.find_environment(name).is_none()
            {
                let location = Location::new(&workflow.file.path, span);
                let finding = CHECK
                    .finding(
                        location,
                        format!("`github apply` deletes the environment `{name}`"),
                    )
                    .with_label(format!("`{name}` is not declared"))
                    .with_note("its protection rules and secrets are deleted too")
                    .with_help("declare it in the settings file");
                findings.push(finding.with_severity(Severity::Warning));
            }
        }
    }
    findings
}
