//! Assigns the state files of a workspace to directories.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::file_name;

use crate::config::{BackendConfig, Module};
use crate::project::{StackInput, StackState, StateFile, UnreadableState, Workspace, normalize};
use crate::state::{FileFault, StateFormat};

/// The state file that a `local` backend names. `None` for another backend or the default file.
pub fn local_state_path(directory: &Path, backend: &BackendConfig) -> Option<PathBuf> {
    local_path(directory, backend, "path")
}

/// The directory in which a `local` backend keeps the states of other workspaces. `None` for
/// another backend or the default directory:
/// <https://developer.hashicorp.com/terraform/language/backend/local>.
pub fn workspace_dir(directory: &Path, backend: &BackendConfig) -> Option<PathBuf> {
    local_path(directory, backend, "workspace_dir")
}

fn local_path(directory: &Path, backend: &BackendConfig, argument: &str) -> Option<PathBuf> {
    if !backend.is_local() {
        return None;
    }
    let path = backend.text(argument)?;
    Some(normalize(&directory.join(path)))
}

/// A state file with its real path.
type FoundState<'a> = (&'a Arc<Path>, &'a StateFile);

/// The state files of one directory, by their purpose.
#[derive(Default)]
pub(crate) struct DirectoryStates<'a> {
    /// `terraform.tfstate`, or the file that the `local` backend names.
    pub main: Option<FoundState<'a>>,
    pub errored: Option<FoundState<'a>>,
    pub show_json: Vec<FoundState<'a>>,
    pub workspaces: BTreeMap<Box<str>, FoundState<'a>>,
    /// The other files, each with its path in the directory.
    pub named: Vec<(&'a Path, FoundState<'a>)>,
}

/// Assigns every state file to a directory.
pub(crate) fn states_by_directory<'a>(
    workspace: &'a Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
) -> HashMap<Arc<Path>, DirectoryStates<'a>> {
    let mut by_directory: HashMap<Arc<Path>, DirectoryStates> = HashMap::new();
    let links = &workspace.listing.state_links;
    let mut taken = HashSet::new();
    // A workspace directory that several backends name belongs to none of them.
    let mut workspace_dirs: HashMap<PathBuf, Option<&Path>> = HashMap::new();
    // A state file belongs to the stack whose backend names it, wherever the file lies.
    let plain = modules
        .iter()
        .filter(|(it, _)| workspace.unit(it).is_none());
    let plain = plain.filter_map(|(it, module)| Some((it, &module.backend()?.config)));
    let units = workspace.all_units();
    let units = units.filter_map(|unit| Some((&unit.directory, unit.backend.as_ref()?)));
    for (directory, backend) in plain.chain(units) {
        if let Some(named) = workspace_dir(directory, backend) {
            let named = workspace_dirs.entry(named);
            named
                .and_modify(|owner| *owner = None)
                .or_insert(Some(directory));
        }
        if !backend.has_local_path() {
            continue;
        }
        taken.insert(directory.join("terraform.tfstate"));
        let Some(path) = local_state_path(directory, backend) else {
            continue;
        };
        if let Some(state) = workspace.states.get_key_value(links.resolve(&path)) {
            by_directory.entry(directory.clone()).or_default().main = Some(state);
            taken.insert(path);
        }
    }
    let targets = links.targets();
    let files = workspace
        .listing
        .states
        .iter()
        .map(|path| (&**path, &**path));
    for (path, target) in files.chain(links.iter()) {
        let state = workspace.states.get_key_value(target);
        if taken.contains(path) {
            continue;
        }
        let Some(state @ (_, file)) = state else {
            continue;
        };
        let name = file_name(path);
        let Some(parent) = path.parent() else {
            continue;
        };
        let workspaces = parent.parent().unwrap_or(parent);
        let by_default = workspaces.file_name() == Some("terraform.tfstate.d".as_ref());
        let stack_directory = match workspace_dirs.get(workspaces) {
            Some(named) => *named,
            None => {
                if by_default {
                    workspaces.parent()
                } else {
                    None
                }
            }
        };
        // The target of a link is the state of the link's stack. It is also the state of the stack
        // at its own path, but only if that stack has configuration.
        let is_only_target = path == target
            && targets.contains(path)
            && !modules.contains_key(stack_directory.unwrap_or(parent));
        if is_only_target && !path.is_symlink() {
            continue;
        }
        match (name, stack_directory) {
            ("terraform.tfstate", Some(directory)) => {
                let name = parent.file_name().unwrap_or_default().to_string_lossy();
                let states = by_directory.entry(directory.into()).or_default();
                states.workspaces.insert(name.into(), state);
            }
            (name, _) => {
                let states = by_directory.entry(parent.into()).or_default();
                match name {
                    "terraform.tfstate" => states.main = Some(state),
                    "errored.tfstate" => states.errored = Some(state),
                    name if !name.ends_with(".json") => states.named.push((path, state)),
                    _ if file.loaded.problem == Some(FileFault::NotAState) => {}
                    _ => states.show_json.push(state),
                }
            }
        }
    }
    by_directory
}

pub(crate) fn to_stack_state(
    path: &Arc<Path>,
    file: &StateFile,
) -> (Option<StackState>, Vec<UnreadableState>) {
    let state = file.loaded.state.as_ref().map(|state| StackState {
        path: path.clone(),
        file: state.clone(),
        modified: state.cached_at.or(file.modified()),
    });
    let unreadable = file.loaded.problem.iter().map(|problem| UnreadableState {
        path: path.clone(),
        problem: problem.to_string(),
        modified: file.modified(),
        is_partly_read: false,
    });
    (state, unreadable.collect())
}

/// The main state of the default workspace, or else the output of `show -json` beside the
/// configuration. That output does not name its workspace, so it is ignored if there are several.
pub(crate) fn default_state(
    states: &DirectoryStates,
) -> (Option<StackState>, Vec<UnreadableState>) {
    let (mut state, mut unreadable) = match states.main {
        Some((path, file)) => to_stack_state(path, file),
        None => (None, Vec::new()),
    };
    if let Some((path, file)) = states.errored {
        unreadable.extend(to_stack_state(path, file).1);
    }
    let alone = states.errored.is_none() && states.workspaces.is_empty();
    if state.is_none() && alone {
        let shown = states
            .show_json
            .iter()
            .map(|(path, file)| to_stack_state(path, file));
        let shown: Vec<_> = shown.collect();
        let first_with_format = |format| {
            let mut states = shown.iter().filter_map(|(state, _)| state.as_ref());
            states.find(|state| state.file.format == format).cloned()
        };
        let copy = first_with_format(StateFormat::ShowState)
            .or_else(|| first_with_format(StateFormat::ShowPlan));
        // For an encrypted state, for example, the copy is all that can be read.
        if let Some(copy) = copy
            && unreadable.iter().all(|it| it.is_superseded_by(&copy))
        {
            unreadable.clear();
            state = Some(copy);
        }
        let damaged = shown.into_iter().flat_map(|(_, unreadable)| unreadable);
        unreadable.extend(damaged.filter(|it| !state.iter().any(|copy| it.is_superseded_by(copy))));
    }
    (state, unreadable)
}

impl StackState {
    /// Whether Terraform wrote the file for another purpose, so that it says nothing about the
    /// present state in a remote backend. Only the user saves `show -json` of a state, as a copy.
    pub(crate) fn is_left_over(&self, backend: Option<&BackendConfig>) -> bool {
        backend.is_some_and(|it| !it.is_local())
            && match self.file.format {
                StateFormat::StateV4 => file_name(&self.path) != "errored.tfstate",
                StateFormat::ShowPlan => true,
                StateFormat::ShowState | StateFormat::Inventory => false,
            }
    }
}

impl StackInput {
    /// Whether a left-over file stands in for its remote state.
    pub fn has_left_over_state(&self) -> bool {
        self.plan.is_none()
            && self
                .state
                .as_ref()
                .is_some_and(|state| state.is_left_over(self.backend.as_deref()))
    }
}
