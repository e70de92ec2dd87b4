//! Chooses the Terraform workspaces that `gantrycd-ls init` proposes for a directory. Each
//! workspace has its own state, so each becomes a separate stack, such as `app@prod`.
//!
//! Names that a pipeline selects are certain. The rest are guessed from variable files, from maps
//! indexed by `terraform.workspace` and from scripts, and the user is asked to confirm them.

use std::collections::BTreeSet;

use gantrycd_inputs::github::workflows::SelectedWorkspace;
use gantrycd_inputs::project::{DEFAULT_WORKSPACE, StackInput, WrittenStates};
use gantrycd_inputs::settings::is_environment_name;

use super::environment_files::{find_names, names_environment};

use super::repository::{Repository, StackDirectory};
use super::scopes::environment_words;
use super::workspace_hints::{find_keys, read_selections};
use super::{FileQuestion, var_files};

#[derive(Default)]
pub(super) struct WorkspaceChoice {
    /// The workspace names. Empty if the directory appears to use only `default`.
    pub(super) names: BTreeSet<String>,
    /// Whether the configuration itself contains each workspace's values and no variable file was
    /// found, in which case `var_files = []` is proposed.
    pub(super) needs_no_file: bool,
    pub(super) question: Option<FileQuestion>,
}

pub(super) fn choose(repository: &Repository, directory: &StackDirectory) -> WorkspaceChoice {
    let mut choice = WorkspaceChoice::default();
    let stacks = &directory.stacks;
    let blocks = &repository.snapshot.settings().stack;
    if directory
        .stack
        .backend
        .as_ref()
        .is_some_and(|it| it.has_one_workspace())
        || stacks.iter().any(|it| it.origin.is_backend_file())
    {
        return choice;
    }
    if let Some(listed) = blocks.listed_workspaces(&directory.name) {
        choice.names.extend(listed.iter().cloned());
        return choice;
    }
    let selected = find_selected(repository, directory);
    choice.names.clone_from(&selected);
    // Don't guess if `default` has been applied, because it may be one of the environments that the
    // files suggest.
    let is_default_applied =
        directory.stack.origin.suffix().is_none() && directory.stack.record_count() > 0;
    if is_default_applied || stacks.iter().any(|it| it.is_declared) {
        return choice;
    }
    if !shares_workspace_names(repository, directory) {
        choice.add_guesses(repository, directory);
    }
    if choice.names.iter().all(|name| name == DEFAULT_WORKSPACE) {
        let is_open =
            stacks.len() == 1 && directory.stack.state.is_none() && needs_workspaces(directory);
        return WorkspaceChoice {
            question: is_open.then_some(FileQuestion::UnnamedWorkspaces),
            ..WorkspaceChoice::default()
        };
    }
    choice.question = (choice.names != selected).then_some(FileQuestion::GuessedWorkspaces);
    choice
}

/// Whether this directory and another one both select workspaces through a `cloud` block. Such
/// names are unique across the organization, so guessing `prod` for both would point them at the
/// same state.
fn shares_workspace_names(repository: &Repository, directory: &StackDirectory) -> bool {
    let selects_by_tags = |stack: &StackInput| {
        let backend = stack.backend.as_ref();
        backend.is_some_and(|it| &*it.kind == "cloud" && !it.has_one_workspace())
    };
    let mut others = repository.snapshot.stacks.iter_lazy();
    selects_by_tags(directory.stack)
        && others.any(|it| it.directory != directory.stack.directory && selects_by_tags(it))
}

impl WorkspaceChoice {
    fn add_guesses(&mut self, repository: &Repository, directory: &StackDirectory) {
        let is_certain = !self.names.is_empty() || needs_workspaces(directory);
        // Nothing proves that workspaces are used, so rule out other explanations. An incomplete
        // backend may be passed a different key per environment, and a path such as `prod/api`
        // already names its environment.
        if !is_certain
            && (directory.stack.address_gap().is_some()
                || names_environment(&directory.name)
                || !directory.runs.is_empty()
                || find_names(repository, directory, &self.names).len() < 2)
        {
            return;
        }
        let selections = repository
            .selections
            .get_or_init(|| read_selections(repository));
        let nearest = directory
            .ancestors()
            .find_map(|it| selections.get_key_value(it));
        let in_scripts = nearest.map(|(_, names)| names);
        if !is_certain
            && nearest.is_none()
            && matches!(directory.stack.written_states(), WrittenStates::Own)
            && !has_file_for_each_environment(repository, directory)
        {
            return;
        }
        let keys = find_keys(repository, directory);
        let stored = directory.stacks.iter().filter_map(|it| it.origin.suffix());
        let mut hints = &self.names | &keys;
        hints.extend(
            stored
                .map(str::to_owned)
                .chain(in_scripts.into_iter().flatten().cloned()),
        );
        let in_files = find_in_files(repository, directory, hints);
        self.needs_no_file = !keys.is_empty()
            && !directory.module.variables.is_empty()
            && var_files::list_candidate_var_files(repository, directory, &keys).is_empty();
        // Go from stronger to weaker evidence. A set that shares no name with those found so far
        // probably just spells the same environments differently.
        for names in [keys, in_files] {
            if self.names.is_empty() || !self.names.is_disjoint(&names) {
                self.names.extend(names);
            }
        }
        if let Some((home, names)) = nearest
            && self.names.is_empty()
        {
            // A single name is probably just an example. In a shared script, a specific name such
            // as `shop-dev` may be meant for another directory.
            let is_shared = home != directory.path && repository.directories_in(home).len() > 1;
            let is_general = |name: &String| environment_words(name).contains(name.as_str());
            let is_for_all = names.iter().all(is_general) && !names_environment(&directory.name);
            if names.len() > 1 && (!is_shared || is_for_all) {
                self.names.clone_from(names);
            }
        }
    }
}

/// Whether the directory has files of its own such as `dev.tfvars` and `prod.tfvars`, which can't
/// both be for one state.
fn has_file_for_each_environment(repository: &Repository, directory: &StackDirectory) -> bool {
    let hints = BTreeSet::new();
    let names = find_names(repository, directory, &hints);
    let files = var_files::list_candidate_var_files(repository, directory, &hints);
    names.iter().filter(|it| names_environment(it)).count() > 1
        && files.iter().all(|it| it.starts_with(directory.path))
}

/// Infers workspace names from the directory's variable files. `hints` are the names suggested by
/// other evidence.
fn find_in_files(
    repository: &Repository,
    directory: &StackDirectory,
    mut hints: BTreeSet<String>,
) -> BTreeSet<String> {
    // Even if some stack's directory is named `dev`, `dev.tfvars` may be meant for other stacks
    // too.
    hints.extend(
        repository
            .own_names
            .iter()
            .filter(|it| environment_words(it).contains(it.as_str()))
            .cloned(),
    );
    let mut names = find_names(repository, directory, &hints);
    // A path such as `prod/api` already determines which of the files applies.
    if names.iter().any(|name| directory.is_in(name)) {
        names.retain(|name| directory.is_in(name));
    }
    names
}

/// Whether the directory's configuration or state shows that it is applied in Terraform workspaces.
fn needs_workspaces(directory: &StackDirectory) -> bool {
    directory.names_workspace
        || directory.stack.is_missing_default()
        || directory
            .stacks
            .iter()
            .any(|it| it.origin.suffix().is_some())
}

/// Returns the workspaces in which Atlantis and GitHub workflows apply a directory. The set is
/// empty if they only use `default`.
fn find_selected(repository: &Repository, directory: &StackDirectory) -> BTreeSet<String> {
    let mut names: BTreeSet<_> = directory
        .runs
        .iter()
        .map(|it| it.workspace.clone())
        .collect();
    let github = repository.snapshot.github().applying(directory.path);
    for selected in github
        .into_iter()
        .flat_map(|it| it.selected_workspaces(directory.path))
    {
        match selected {
            SelectedWorkspace::Named(name) => _ = names.insert(name),
            SelectedWorkspace::Unselected => _ = names.insert(DEFAULT_WORKSPACE.to_owned()),
            SelectedWorkspace::Unknown => {}
        }
    }
    names.retain(|name| is_environment_name(name));
    if names.iter().all(|name| name == DEFAULT_WORKSPACE) {
        names.clear();
    }
    names
}
