//! Completes the keys of the GitHub settings file, and the names of environments and variables in
//! workflows. Names come from the settings file and from the cached copy of what exists on GitHub.

use std::collections::BTreeSet;

use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::file::keys;
use gantrycd_inputs::github::names::stored_variable_name;
use gantrycd_inputs::github::paths::{is_settings_file, is_workflow};
use gantrycd_inputs::github::repository::GithubRepository;
use gantrycd_inputs::github::scope::SettingScope;
use gantrycd_inputs::github::workflows::JobEnvironment;

use crate::ide::completion::{Completion, CompletionKind};
use crate::ide::key_cursor::{KeyCursor, SettingsPosition, word_at};

/// Locates the cursor in the settings file's schema. Returns `None` for any other file.
pub(super) fn find_cursor(
    file: &ConfigFile,
    offset: u32,
) -> Option<(KeyCursor<'_>, SettingsPosition)> {
    if !is_settings_file(&file.path) {
        return None;
    }
    let cursor = KeyCursor::find(file, offset)?;
    let position = cursor.position(keys::keys())?;
    Some((cursor, position))
}

pub(in crate::ide) fn complete(
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
) -> Vec<Completion> {
    let completions = if is_workflow(&file.path) {
        complete_variable(repository, file, offset)
            .or_else(|| complete_environment(repository, file, offset))
    } else {
        find_cursor(file, offset).map(|(cursor, position)| cursor.complete(position))
    };
    completions.unwrap_or_default()
}

/// Completes a name after `vars.` with the variables that the enclosing job can read.
fn complete_variable(
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
) -> Option<Vec<Completion>> {
    let source = file.source();
    let span = word_at(source.text(), offset)?;
    let line = source
        .slice(source.line_start(offset)..span.start)
        .strip_suffix("vars.")?;
    let is_expression = line.rfind("${{") > line.rfind("}}") || line.contains("if:");
    if !is_expression || !line.ends_with([' ', '{', '(', '!', ',']) {
        return None;
    }
    let jobs = &repository.workflows.get(&file.path)?.jobs;
    let job = jobs.iter().find(|job| job.span.touches(offset));
    let job = job.filter(|job| !job.environments.contains(&JobEnvironment::Unknown));
    let is_visible = |scope: &SettingScope| {
        let is_own =
            |environment: &JobEnvironment| environment.scope().is_some_and(|it| it.is_same(scope));
        *scope == SettingScope::Repository
            || job.is_none_or(|job| job.environments.iter().any(is_own))
    };
    let completions = variable_names(repository, is_visible)
        .into_iter()
        .map(|name| Completion::new(&name, CompletionKind::Value, "", span));
    Some(completions.collect())
}

/// Completes a job's `environment:` with the environments that are declared or cached from GitHub.
fn complete_environment(
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
) -> Option<Vec<Completion>> {
    let cursor = KeyCursor::find(file, offset).filter(|cursor| cursor.path.is_value)?;
    let (["jobs", _, "environment"] | ["jobs", _, "environment", "name"]) = cursor.path.keys[..]
    else {
        return None;
    };
    let declared = repository.environments().map(|(name, _)| name.to_owned());
    let undeclared: BTreeSet<_> = cached_scopes(repository)
        .filter_map(|scope| scope.environment().map(str::to_owned))
        .filter(|name| repository.find_environment(name).is_none())
        .collect();
    let names = declared.chain(undeclared);
    let completions = names.map(|name| cursor.complete_text(&name, CompletionKind::Value, ""));
    Some(completions.collect())
}

/// Returns the names of the declared and cached variables in the scopes that `is_included` accepts.
fn variable_names(
    repository: &GithubRepository,
    is_included: impl Fn(&SettingScope) -> bool,
) -> BTreeSet<String> {
    let declared = repository
        .variables
        .iter()
        .filter(|it| is_included(&it.scope));
    let scopes = cached_scopes(repository).filter(&is_included);
    let cached = scopes
        .filter_map(|scope| repository.cached(&scope))
        .flat_map(|it| it.names());
    declared
        .map(|it| &*it.name)
        .chain(cached)
        .map(stored_variable_name)
        .collect()
}

fn cached_scopes(repository: &GithubRepository) -> impl Iterator<Item = SettingScope> {
    repository.cache.iter().flat_map(|cache| cache.scopes())
}
