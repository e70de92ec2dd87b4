//! The settings file for GitHub has an error.
//!
//! `gantrycd-ls github plan` and `github apply` reject `.github/settings.hcl` or
//! `.github/settings.yml` until the error is fixed. Two problems are only warnings: the variables of
//! the repository are too large for workflows, or a workflow uses an environment that pruning
//! deletes.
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

use crate::analysis::Snapshot;
use crate::checks::{Check, CheckScope, Finding, Fix, RelatedLocation, Severity, no_fixes};
use crate::eval::Location;
use crate::github::file::{DeclarationProblem, TWO_SETTINGS_FILES};
use crate::github::repository::GithubRepository;
use crate::github::scope::SettingScope;
use crate::github::workflows::{JobEnvironment, Workflow};
use crate::text::Span;

pub(super) const CHECK: Check = Check {
    code: "github-settings",
    page: include_str!("../../../docs/checks/github-settings.md"),
    severity: Severity::Error,
    scope: CheckScope::File(|snapshot, path| check(snapshot, path).unwrap_or_default()),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Option<Vec<Finding>> {
    let repository = snapshot.github().of_file(path)?;
    let file = repository.settings.as_ref()?;
    if let Some(workflow) = repository.workflows.get(path) {
        // a reusable workflow has the environments of the repository that calls it
        let is_pruned =
            file.settings.prunes_environments() && !file.has_errors() && !workflow.is_reusable;
        return is_pruned.then(|| find_pruned_environments(repository, workflow));
    }
    if file.file.path != *path {
        let source = snapshot.source(path)?;
        let first_line = source.first_line(Span::new(0, source.text().len()));
        return Some(vec![CHECK.finding(
            Location::new(path, first_line),
            TWO_SETTINGS_FILES.to_owned(),
        )]);
    }
    let errors = file.problems.iter().map(|problem| error(path, problem));
    Some(errors.chain(check_total_size(repository)).collect())
}

fn error(path: &Arc<Path>, problem: &DeclarationProblem) -> Finding {
    let first = |span| RelatedLocation::new("the first declaration", Location::new(path, span));
    Finding {
        related: Vec::from_iter(problem.first_declaration.map(first)),
        prepared_fix: problem.fix.clone().map(|fix| Fix::in_settings(path, fix)),
        ..CHECK.finding(Location::new(path, problem.span), problem.message.clone())
    }
}

fn warning(location: Location, message: String) -> Finding {
    Finding {
        severity: Severity::Warning,
        ..CHECK.finding(location, message)
    }
}

/// GitHub also counts the variables of the organisation, which are not known here.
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
    let message = format!(
        "The variables of the repository have more than {limit} in total, so workflows see only \
         some of them. Move some to environments."
    );
    Some(warning(first_beyond.name_location.clone(), message))
}

fn find_pruned_environments(repository: &GithubRepository, workflow: &Workflow) -> Vec<Finding> {
    let mut findings = Vec::new();
    for job in &workflow.jobs {
        for environment in &job.environments {
            if let (JobEnvironment::Named(name), Some(span)) = (environment, job.environment_span)
                && repository.find_environment(name).is_none()
            {
                let message = format!(
                    "Environment `{name}` is not declared, so `github apply` deletes it with its \
                     protection rules and secrets. Declare it in the settings file."
                );
                findings.push(warning(Location::new(&workflow.file.path, span), message));
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests;
