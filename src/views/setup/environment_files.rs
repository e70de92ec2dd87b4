//! Guesses a directory's environments from the names of its variable files.
//!
//! Some pipelines compute the state address at run time instead of passing a backend file. Files
//! such as `config/dev.tfvars` and `config/prod.tfvars` are then the only evidence that the
//! directory is applied several times, and that `init` should propose one stack for each.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_base::files::file_name;
use gantrycd_inputs::project::AddressGap;
use gantrycd_inputs::project::file_names::{COMMON_NAMES, FILLER_WORDS, trim_fillers};
use gantrycd_inputs::settings::is_environment_name;

use super::backend_files::BackendChoice;
use super::file_pattern::{path_from, with_wildcard};
use super::repository::{Repository, StackDirectory};
use super::scopes::environment_words;
use super::var_files;

/// Guesses a directory's environments from its variable files. Returns `None` unless there are
/// several, at least one of which has a typical name, and the files can be assigned to stacks
/// without asking the user.
pub(super) fn choose(repository: &Repository, directory: &StackDirectory) -> Option<BackendChoice> {
    let block = directory.block(repository.snapshot);
    let is_open = matches!(
        directory.stack.address_gap(),
        Some(AddressGap::Arguments { .. })
    ) && directory.stacks.len() == 1
        && directory.stack.state.is_none()
        && block.is_none_or(|it| it.var_files.is_none() && !it.completes_backend());
    // A directory such as `prod/api` already belongs to one environment.
    if !is_open || !environment_words(&directory.name).is_empty() {
        return None;
    }
    let names = find_names(repository, directory, &BTreeSet::new());
    let are_environments = names.len() > 1 && names.iter().any(|it| names_environment(it));
    let choice = BackendChoice {
        environments: names.into_iter().map(|it| (it, Vec::new())).collect(),
        ..BackendChoice::default()
    };
    (are_environments && var_files::choose(repository, directory, &choice).is_ok())
        .then_some(choice)
}

/// Finds the names that distinguish a directory's variable files, such as `dev` and `prod`. `hints`
/// contains names that other evidence makes likely.
pub(super) fn find_names(
    repository: &Repository,
    directory: &StackDirectory,
    hints: &BTreeSet<String>,
) -> BTreeSet<String> {
    let mut by_pattern: BTreeMap<String, BTreeMap<&str, &Path>> = BTreeMap::new();
    for file in var_files::list_candidate_var_files(repository, directory, hints) {
        let path = path_from(directory.path, file);
        for name in list_possible_names(file).chain(hints.iter().map(String::as_str)) {
            if let Some(pattern) = with_wildcard(&path, name) {
                by_pattern.entry(pattern).or_default().insert(name, file);
            }
        }
    }
    let is_likely = |name: &str| hints.contains(name) || names_environment(name);
    for files in by_pattern.values_mut() {
        // Files for different environments set some of the same variables, whereas files such as
        // `network.tfvars` and `dns.tfvars` are meant to be passed together.
        let all = files.clone();
        files.retain(|name, file| {
            is_likely(name)
                || all
                    .values()
                    .any(|other| are_alternatives(repository, file, other))
        });
    }
    let best = by_pattern.into_values().max_by_key(|files| {
        let likely = files.keys().filter(|name| is_likely(name)).count();
        let hinted = files.keys().filter(|name| hints.contains(**name)).count();
        (likely, hinted, files.len())
    });
    best.into_iter()
        .flatten()
        .map(|(name, _)| name.to_owned())
        .collect()
}

/// Whether a name contains a typical environment word, such as `dev` or `Production`.
pub(super) fn names_environment(name: &str) -> bool {
    !environment_words(&name.to_lowercase()).is_empty()
}

fn are_alternatives(repository: &Repository, one: &Path, other: &Path) -> bool {
    let files = repository.file(one).zip(repository.file(other));
    one != other && files.is_some_and(|(one, other)| !one.names.is_disjoint(&other.names))
}

/// Lists the parts of a file's name, and the name of its parent directory, that could be
/// environment names.
fn list_possible_names(file: &Path) -> impl Iterator<Item = &str> {
    let names = trim_fillers(file_name(file))
        .split('.')
        .chain(file.parent().map(file_name));
    names.filter(|name| {
        is_environment_name(name) && !COMMON_NAMES.contains(name) && !FILLER_WORDS.contains(name)
    })
}
