//! Works out which directory each local state file belongs to, and what role it plays there.
//!
//! Besides `terraform.tfstate`, a stack can have workspace states in `terraform.tfstate.d`, an
//! `errored.tfstate` from a failed state write, or saved `terraform show -json` output. A `local`
//! backend or a symlink can also put its state in a different directory.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::file_name;

use crate::config::{BackendConfig, Module};
use crate::project::{StackInput, StackState, StateFile, UnreadableState, Workspace, normalize};
use crate::state::{FileFault, StateFormat};

/// Resolves the `path` argument of a `local` backend. Returns `None` for other backends, or if
/// `path` is unset or unknown.
pub fn local_state_path(directory: &Path, backend: &BackendConfig) -> Option<PathBuf> {
    local_path(directory, backend, "path")
}

/// Resolves the `workspace_dir` argument of a `local` backend, which holds the state of non-default
/// workspaces. Returns `None` for other backends, or if the argument is unset or unknown. See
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

/// A state file and its real path, after following any symlink.
type FoundState<'a> = (&'a Arc<Path>, &'a StateFile);

/// The state files that belong to one directory, grouped by role.
#[derive(Default)]
pub(crate) struct DirectoryStates<'a> {
    /// `terraform.tfstate`, or the file at the `local` backend's `path`.
    pub main: Option<FoundState<'a>>,
    pub errored: Option<FoundState<'a>>,
    pub show_json: Vec<FoundState<'a>>,
    pub workspaces: BTreeMap<Box<str>, FoundState<'a>>,
    /// State files with other names, each with the path at which it was found, which may be a
    /// symlink.
    pub named: Vec<(&'a Path, FoundState<'a>)>,
}

/// Groups the workspace's state files by the directory they belong to.
pub(crate) fn states_by_directory<'a>(
    workspace: &'a Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
) -> HashMap<Arc<Path>, DirectoryStates<'a>> {
    let mut by_directory: HashMap<Arc<Path>, DirectoryStates> = HashMap::new();
    let links = &workspace.listing.state_links;
    let mut taken = HashSet::new();
    // A `workspace_dir` that several backends share isn't assigned to any of them.
    let mut workspace_dirs: HashMap<PathBuf, Option<&Path>> = HashMap::new();
    // A state file belongs to the stack whose backend points at it, wherever the file is.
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
        // A symlink's target belongs to the stack that contains the link. It also belongs to the
        // target's own directory, but only if that has configuration.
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
                    name if !name.ends_with(".json") || is_raw(file) => {
                        states.named.push((path, state))
                    }
                    _ if file.loaded.problem == Some(FileFault::NotAState) => {}
                    _ => states.show_json.push(state),
                }
            }
        }
    }
    by_directory
}

fn is_raw(file: &StateFile) -> bool {
    let mut states = file.loaded.state.iter();
    states.any(|it| it.format == StateFormat::StateV4)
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

/// Selects the state of the `default` workspace, and lists the related files that couldn't be read.
///
/// Without a main state file, this falls back to `show -json` output saved next to the
/// configuration. That output doesn't name its workspace, so it is ignored if there are other
/// workspaces. It is also ignored if there is an `errored.tfstate`.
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
        // The copy may be all that we can read, for example if the state itself is encrypted.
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
    /// Whether this is a leftover file that says nothing about the current state in a remote
    /// backend, such as an old local `terraform.tfstate` or a plan. The `show -json` output of a
    /// state isn't a leftover, because users save it deliberately as a copy.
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
    /// Whether the stack has a remote backend, but its state was read from a leftover local file.
    pub fn has_left_over_state(&self) -> bool {
        self.plan.is_none()
            && self
                .state
                .as_ref()
                .is_some_and(|state| state.is_left_over(self.backend.as_deref()))
    }
}
