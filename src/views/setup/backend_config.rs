//! Proposes the `backend_config` and `backend_environments` settings from the
//! `-backend-config=NAME=VALUE` options that CI pipelines pass to `terraform init`.
//!
//! Each distinct set of arguments is an environment, meaning a separate stack in the same
//! directory. For example, `key=dev/net` and `key=prod/net` yield the environments `dev` and `prod`
//! with the shared setting `key = "{environment}/net"`. If the environments can't be told apart,
//! the result is a question for the user.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::text::join_names;
use gantrycd_inputs::project::{AddressGap, DEFAULT_WORKSPACE};
use gantrycd_inputs::settings::{ENVIRONMENT_PLACEHOLDER, PassedArguments, is_environment_name};

use super::FileQuestion;
use super::backend_files::BackendChoice;
use super::file_pattern::{SEPARATORS, with_wildcard};
use super::pipelines::PipelineRun;
use super::repository::{Repository, StackDirectory};

/// The entries of a `backend_config` setting, by argument name.
pub(super) type ArgumentTexts = BTreeMap<String, String>;

/// The proposed backend arguments and environments for one directory.
#[derive(Default)]
pub(super) struct ArgumentChoice {
    /// The arguments for each `stack` block, keyed by the suffix of its label: empty for the
    /// directory, or `@NAME` for an environment.
    pub(super) by_suffix: BTreeMap<String, ArgumentTexts>,
    pub(super) environments: Vec<String>,
    /// A request for the values that the user still has to fill in.
    pub(super) question: Option<FileQuestion>,
}

/// Chooses a directory's `backend_config` from the arguments that pipelines pass, and records the
/// resulting environments in `backend`. Proposes nothing if the setting already exists.
pub(super) fn choose(
    repository: &Repository,
    directory: &StackDirectory,
    backend: &mut BackendChoice,
) -> Result<ArgumentChoice, FileQuestion> {
    let runs: Vec<_> = directory.runs_with_arguments().collect();
    if directory.has_backend_arguments() {
        assign_to_stacks(directory, &runs, backend);
        return Ok(ArgumentChoice::default());
    }
    if runs.is_empty() {
        return Ok(ArgumentChoice::default());
    }
    if is_also_applied_without_options(repository, directory) {
        return Err(FileQuestion::UnnamedEnvironments);
    }
    let question = ask_for_unknown_values(directory, &runs)?;
    let has_named_files = backend.has_named_environments();
    backend.arguments = if has_named_files {
        name_by_files(&runs, backend)?
    } else {
        name_by_values(&runs)?
    };
    let mut environments = Vec::new();
    if !has_named_files {
        let files = backend.environments.remove("").unwrap_or_default();
        let names = backend.arguments.keys();
        backend.environments = names
            .clone()
            .map(|it| (it.clone(), files.clone()))
            .collect();
        environments.extend(names.filter(|name| !name.is_empty()).cloned());
    }
    Ok(ArgumentChoice {
        by_suffix: split_by_environment(&backend.arguments),
        environments,
        question,
    })
}

/// Matches each environment that the settings already define with a pipeline run whose known
/// arguments agree, and records that run's arguments in `backend`.
fn assign_to_stacks(
    directory: &StackDirectory,
    runs: &[&PipelineRun],
    backend: &mut BackendChoice,
) {
    for stack in directory
        .stacks
        .iter()
        .filter(|it| it.origin.is_backend_file())
    {
        let own = runs.iter().find(|run| {
            let mut known = run.arguments.iter().filter(|(_, value)| value.is_some());
            known.all(|(name, value)| stack.backend_arguments.get(name) == Some(value))
        });
        let name = stack.origin.suffix().unwrap_or_default().to_owned();
        let arguments = own.map(|run| run.arguments.clone());
        backend
            .arguments
            .insert(name, arguments.unwrap_or_default());
    }
}

/// Whether the `backend` block is complete on its own and some pipeline uses it without overriding
/// any arguments.
fn is_also_applied_without_options(repository: &Repository, directory: &StackDirectory) -> bool {
    let github = repository.snapshot.github().applying(directory.path);
    let steps = github.and_then(|it| it.applies.get(directory.path));
    let mut steps = steps.into_iter().flatten();
    let mut runs = directory.runs.iter();
    directory.stack.address_gap().is_none()
        && (runs.any(|run| run.arguments.is_empty())
            || steps.any(|(_, step)| step.is_directory_known && step.backend_options.is_empty()))
}

/// Builds a question about the arguments whose values are secret or computed in the pipeline, if
/// there are any.
///
/// The known arguments are only safe to write if the `backend` block omits all the unknown ones, so
/// that the state address stays visibly incomplete. Otherwise, the question is returned as an
/// error.
fn ask_for_unknown_values(
    directory: &StackDirectory,
    runs: &[&PipelineRun],
) -> Result<Option<FileQuestion>, FileQuestion> {
    let arguments = runs.iter().flat_map(|run| &run.arguments);
    let unknown = arguments.filter(|(_, value)| value.is_none());
    let unknown: BTreeSet<_> = unknown.map(|(name, _)| name.as_str()).collect();
    if unknown.is_empty() {
        return Ok(None);
    }
    let names = join_names(unknown.iter().map(|name| format!("`{name}`")), ", ");
    let question = FileQuestion::ComputedArguments(names);
    match directory.stack.address_gap() {
        Some(AddressGap::Arguments { missing, .. })
            if unknown.iter().all(|name| missing.contains(name)) =>
        {
            Ok(Some(question))
        }
        _ => Err(question),
    }
}

/// Assigns each run's arguments to the environment whose backend files that run passes.
fn name_by_files(
    runs: &[&PipelineRun],
    backend: &BackendChoice,
) -> Result<BTreeMap<String, PassedArguments>, FileQuestion> {
    if runs.iter().all(|run| run.backend_files.is_empty())
        && let [only] = distinct_arguments(runs)[..]
    {
        return Ok([(String::new(), only.clone())].into());
    }
    let mut by_name = BTreeMap::new();
    for run in runs {
        let name = backend
            .stack_name(run)
            .ok_or(FileQuestion::UnnamedEnvironments)?;
        let known = by_name
            .entry(name.to_owned())
            .or_insert_with(|| run.arguments.clone());
        if *known != run.arguments {
            return Err(FileQuestion::UnnamedEnvironments);
        }
    }
    Ok(by_name)
}

/// Derives environment names from the part of an argument that differs between runs, preferring the
/// shortest names. If all runs agree, there is a single environment with an empty name.
fn name_by_values(
    runs: &[&PipelineRun],
) -> Result<BTreeMap<String, PassedArguments>, FileQuestion> {
    let all = distinct_arguments(runs);
    if let [only] = all[..] {
        return Ok([(String::new(), only.clone())].into());
    }
    if runs.iter().any(|run| run.workspace != DEFAULT_WORKSPACE) {
        return Err(FileQuestion::BackendFilesWithWorkspaces);
    }
    let choices = all[0].keys().filter_map(|argument| {
        let values = all.iter().map(|it| it.get(argument)?.as_deref());
        let names = differing_words(&values.collect::<Option<Vec<_>>>()?);
        let valid: BTreeSet<_> = names
            .iter()
            .filter(|name| is_environment_name(name))
            .collect();
        (valid.len() == all.len()).then_some(names)
    });
    let names = choices.min_by_key(|names| names.concat().len());
    let names = names.ok_or(FileQuestion::UnnamedEnvironments)?.into_iter();
    Ok(names
        .map(str::to_owned)
        .zip(all.into_iter().cloned())
        .collect())
}

fn distinct_arguments<'a>(runs: &[&'a PipelineRun]) -> Vec<&'a PassedArguments> {
    runs.iter()
        .map(|run| &run.arguments)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect()
}

/// Strips the leading and trailing words that all `texts` share. For example, `app/dev.tfstate` and
/// `app/prod.tfstate` become `dev` and `prod`.
fn differing_words<'a>(texts: &[&'a str]) -> Vec<&'a str> {
    let separators = |text: &'a str| text.match_indices(SEPARATORS).map(|(at, _)| at);
    let first = texts[0];
    let mut starts = separators(first).map(|at| &first[..=at]);
    let start = starts.rfind(|start| texts.iter().all(|text| text.starts_with(start)));
    let rests: Vec<_> = texts
        .iter()
        .map(|text| &text[start.map_or(0, str::len)..])
        .collect();
    let first = rests[0];
    let mut ends = separators(first).map(|at| &first[at..]);
    let end = ends.find(|end| rests.iter().all(|rest| rest.ends_with(end)));
    let names = rests
        .iter()
        .map(|rest| &rest[..rest.len() - end.map_or(0, str::len)]);
    names.collect()
}

/// Distributes the arguments between the directory's `stack` block and those of its environments.
/// An argument is set once for the directory if one string fits every environment, possibly by
/// using `{environment}`.
fn split_by_environment(
    by_name: &BTreeMap<String, PassedArguments>,
) -> BTreeMap<String, ArgumentTexts> {
    let mut by_suffix: BTreeMap<_, ArgumentTexts> = BTreeMap::new();
    let mut add = |suffix: String, argument: &str, text: String| {
        by_suffix
            .entry(suffix)
            .or_default()
            .insert(argument.to_owned(), text);
    };
    for argument in by_name
        .values()
        .flat_map(|it| it.keys())
        .collect::<BTreeSet<_>>()
    {
        let values = by_name
            .iter()
            .filter_map(|(name, it)| Some((name, it.get(argument)?.as_ref()?)));
        let values: Vec<_> = values.collect();
        let patterns = values
            .iter()
            .map(|(name, value)| match with_wildcard(value, name) {
                Some(pattern) => pattern.replace('*', ENVIRONMENT_PLACEHOLDER),
                None => (*value).clone(),
            });
        let literals = values.iter().map(|(_, value)| (*value).clone());
        let choices = [
            patterns.into_iter().collect::<BTreeSet<_>>(),
            literals.into_iter().collect::<BTreeSet<_>>(),
        ];
        let common = choices
            .into_iter()
            .find(|it| it.len() == 1 && values.len() == by_name.len());
        match common.and_then(|mut texts| texts.pop_first()) {
            Some(text) => add(String::new(), argument, text),
            None => {
                for (name, value) in values {
                    add(format!("@{name}"), argument, value.clone());
                }
            }
        }
    }
    by_suffix
}
