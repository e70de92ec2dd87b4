//! Finds the environments of a directory whose pipeline passes no backend files.
//!
//! Such a pipeline computes the address of each state. Only variable files such as `config/dev.tfvars`
//! and `config/prod.tfvars` then show that the directory is applied several times.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_base::files::file_name;
use gantrycd_inputs::project::AddressGap;
use gantrycd_inputs::settings::is_environment_name;

use super::backend_files::BackendChoice;
use super::file_pattern::{path_from, with_wildcard};
use super::repository::{Repository, StackDirectory};
use super::scopes::environment_words;
use super::var_files::{self, COMMON_NAMES};

/// `None` unless the names of the files show environments, and each other file has a clear role too.
pub(super) fn choose(repository: &Repository, directory: &StackDirectory) -> Option<BackendChoice> {
    let block = directory.block(repository.snapshot);
    let is_open = matches!(
        directory.stack.address_gap(),
        Some(AddressGap::Arguments { .. })
    ) && directory.stacks.len() == 1
        && directory.stack.state.is_none()
        && block.is_none_or(|it| it.var_files.is_none() && !it.completes_backend());
    // A path such as `prod/api` has already chosen among the files.
    if !is_open || !environment_words(&directory.name).is_empty() {
        return None;
    }
    let mut by_pattern: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    for file in var_files::list_reaching(repository, directory) {
        let path = path_from(directory.path, file);
        for name in list_possible_names(file) {
            if let Some(pattern) = with_wildcard(&path, name) {
                by_pattern.entry(pattern).or_default().insert(name);
            }
        }
    }
    // `network.tfvars` and `dns.tfvars` would be passed together.
    let count_known = |names: &BTreeSet<&str>| {
        let known = names.iter().filter(|it| !environment_words(it).is_empty());
        known.count()
    };
    let names = by_pattern.into_values().max_by_key(count_known)?;
    let choice = BackendChoice {
        environments: names
            .iter()
            .map(|it| ((*it).to_owned(), Vec::new()))
            .collect(),
        ..BackendChoice::default()
    };
    let has_files = var_files::choose(repository, directory, &choice).is_ok();
    (count_known(&names) > 1 && has_files).then_some(choice)
}

/// The name of a file or of its folder can be that of an environment.
fn list_possible_names(file: &Path) -> impl Iterator<Item = &str> {
    let names = [var_files::stem(file), file.parent().map(file_name)];
    let names = names.into_iter().flatten();
    names.filter(|name| is_environment_name(name) && !COMMON_NAMES.contains(name))
}
