//! Finds the stacks of a workspace, and the state of each.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::config::{Backend, Module};
use crate::settings::Tool;
use crate::state::StateFormat;

use super::layout::BackendFiles;
use super::paths::{is_editable, normalize, relative};
use super::root_modules::RootModules;
use super::stack_input::{StackInput, StackState, UnreadableState};
use super::tree::{ModuleTree, local_directories};
use super::{StateFile, Workspace, external};

/// The state file that a `local` backend names. `None` for another backend or the default file.
pub(crate) fn local_state_path(directory: &Path, backend: &Backend) -> Option<PathBuf> {
    local_path(directory, backend, "path")
}

/// The directory in which a `local` backend keeps the states of other workspaces. `None` for
/// another backend or the default directory:
/// <https://developer.hashicorp.com/terraform/language/backend/local>.
pub(crate) fn workspace_dir(directory: &Path, backend: &Backend) -> Option<PathBuf> {
    local_path(directory, backend, "workspace_dir")
}

fn local_path(directory: &Path, backend: &Backend, argument: &str) -> Option<PathBuf> {
    let path = backend
        .config
        .text(argument)
        .filter(|_| backend.config.is_local())?;
    Some(normalize(&directory.join(path)))
}

/// The state files of one directory, by their purpose.
#[derive(Default)]
struct DirectoryStates<'a> {
    /// `terraform.tfstate`, or the file that the `local` backend names.
    main: Option<(&'a Arc<Path>, &'a StateFile)>,
    errored: Option<(&'a Arc<Path>, &'a StateFile)>,
    show_json: Vec<(&'a Arc<Path>, &'a StateFile)>,
    workspaces: BTreeMap<Box<str>, (&'a Arc<Path>, &'a StateFile)>,
    named: Vec<(&'a Arc<Path>, &'a StateFile)>,
}

/// Builds the module tree of a stack from the files that a tool reads.
pub(crate) fn build_tree(
    workspace: &Workspace,
    root: &Arc<Module>,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
    tool: Tool,
) -> ModuleTree {
    let manifest = root.directory.join(".terraform/modules/modules.json");
    let manifest = workspace.manifests.get(&manifest).map(|(_, it)| &**it);
    ModuleTree::new(root, manifest, modules, tool)
}

/// All stacks of a workspace, sorted by name. Reuses `trees`, by directory.
pub(crate) fn discover(
    workspace: &Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
    trees: &HashMap<Arc<Path>, Arc<ModuleTree>>,
) -> Vec<StackInput> {
    let root = &workspace.root;
    let mut states = states_by_directory(workspace, modules);
    let root_modules = RootModules::new(workspace, modules);
    let mut directories: BTreeSet<Arc<Path>> = states.keys().cloned().collect();
    directories.extend(modules.keys().filter(|it| is_editable(it)).cloned());

    let mut stacks = Vec::new();
    let mut errored = Vec::new();
    for directory in directories {
        let mut found_states = states.remove(&directory).unwrap_or_default();
        let module = modules.get(&directory);
        let base = relative(root, &directory);
        let tree = module.map(|module| match trees.get(&directory) {
            Some(known) => known.clone(),
            None => Arc::new(build_tree(workspace, module, modules, Tool::Tofu)),
        });
        let mut push = |name: Box<str>, workspace: &str, tree, read| {
            stacks.push(StackInput::new(
                name,
                directory.clone(),
                workspace,
                tree,
                read,
            ));
        };
        let is_root = module.is_some_and(|it| root_modules.contains(it));
        let is_module = !is_root && module.is_none_or(|it| root_modules.is_called(it));
        // `show -json` beside a called module belongs to one of its callers.
        if is_module && found_states.main.is_none() {
            found_states.show_json.clear();
        }
        let (state, unreadable) = default_state(&found_states);
        let has_state = state.is_some() || !unreadable.is_empty();
        let backend_files = module
            .map(|it| BackendFiles::new(workspace, it).by_name)
            .unwrap_or_default();
        if has_state || (is_root && found_states.workspaces.is_empty() && backend_files.is_empty())
        {
            push(base.clone(), "default", tree.clone(), (state, unreadable));
        }
        if let Some((path, file)) = found_states.errored
            && let (Some(state), _) = to_stack_state(path, file)
        {
            errored.push(ErroredState {
                name: base.clone(),
                directory: directory.clone(),
                tree: tree.clone(),
                state,
            });
        }
        let named = newest_by_lineage(&found_states);
        for name in backend_files.keys() {
            // A state of a Terraform workspace with this name is left from a `local` backend.
            found_states.workspaces.remove(&**name);
            push(
                format!("{base}@{name}").into(),
                "default",
                tree.clone(),
                Default::default(),
            );
        }
        for (name, (path, file)) in found_states.workspaces {
            let state = to_stack_state(path, file);
            if state.0.is_some() || !state.1.is_empty() {
                push(format!("{base}@{name}").into(), &name, tree.clone(), state);
            }
        }
        for (path, file) in named {
            let state = to_stack_state(path, file);
            if state.0.is_some() || !state.1.is_empty() {
                let name = relative(root, &path.with_extension(""));
                push(name, "default", None, state);
            }
        }
    }
    attach_inventories(workspace, modules, &mut stacks);
    for candidate in errored {
        candidate.attach(&mut stacks);
    }
    remove_copies(&mut stacks);
    attach_passed_files(workspace, &mut stacks);
    remove_former_names(&mut stacks);
    external::add_external_stacks(workspace, &mut stacks);
    stacks.sort_by_key(|stack| stack.id);
    for at in 1..stacks.len() {
        if stacks[at].name == stacks[at - 1].name {
            stacks[at].id = stacks[at - 1].id.next_namesake();
        }
    }
    stacks
}

/// Gives each stack with configuration its backend files and its `var_files`.
fn attach_passed_files(workspace: &Workspace, stacks: &mut [StackInput]) {
    let mut by_directory = HashMap::new();
    for stack in stacks {
        let Some(module) = stack.module() else {
            continue;
        };
        let files = by_directory
            .entry(stack.directory.clone())
            .or_insert_with(|| BackendFiles::new(workspace, module));
        let own = stack.name_suffix().and_then(|name| files.by_name.get(name));
        stack.backend_files = own.unwrap_or(&files.common).clone();
        stack.var_files = workspace.layout.var_files(stack);
    }
}

/// Removes stacks that exist only as a cached state under an old name. Adding or renaming a backend
/// file renames its stack. With both names, all its resources would be duplicates.
fn remove_former_names(stacks: &mut Vec<StackInput>) {
    let state_key = |stack: &StackInput| {
        let lineage = stack.state.as_ref()?.file.lineage.clone();
        Some((
            stack.directory.clone(),
            lineage.filter(|it| !it.is_empty())?,
        ))
    };
    let current = stacks.iter().filter(|it| it.has_own_backend_file());
    let current: HashSet<_> = current.filter_map(state_key).collect();
    stacks.retain(|stack| {
        stack.has_own_backend_file() || state_key(stack).is_none_or(|key| !current.contains(&key))
    });
}

/// Removes backups and downloaded copies: states without configuration that have the lineage of a
/// stack with configuration. This includes the inventory of a directory that was renamed.
fn remove_copies(stacks: &mut Vec<StackInput>) {
    let lineage = |state: &StackState| {
        let lineage = state.file.lineage.clone();
        lineage.filter(|it| !it.is_empty())
    };
    let configured = stacks.iter().filter(|it| it.tree.is_some());
    let configured: HashSet<_> = configured
        .filter_map(|stack| lineage(stack.state.as_ref()?))
        .collect();
    let is_copy = |state: &StackState| lineage(state).is_some_and(|it| configured.contains(&it));
    stacks.retain(|stack| stack.tree.is_some() || !stack.state.as_ref().is_some_and(is_copy));
}

/// Assigns every state file to a directory.
fn states_by_directory<'a>(
    workspace: &'a Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
) -> HashMap<Arc<Path>, DirectoryStates<'a>> {
    let mut by_directory: HashMap<Arc<Path>, DirectoryStates> = HashMap::new();
    let mut taken = HashSet::new();
    // A workspace directory that several backends name belongs to none of them.
    let mut workspace_dirs: HashMap<PathBuf, Option<&Path>> = HashMap::new();
    // A state file belongs to the stack whose backend names it, wherever the file lies.
    for (directory, module) in modules {
        let backend = module.backend();
        if let Some(named) = backend.and_then(|it| workspace_dir(directory, it)) {
            let named = workspace_dirs.entry(named);
            named
                .and_modify(|owner| *owner = None)
                .or_insert(Some(directory));
        }
        let Some(backend) = backend.filter(|it| it.config.has_local_path()) else {
            continue;
        };
        taken.insert(directory.join("terraform.tfstate"));
        let Some(path) = local_state_path(directory, backend) else {
            continue;
        };
        if let Some((path, file)) = workspace.states.get_key_value(&*path) {
            taken.insert(path.to_path_buf());
            by_directory.entry(directory.clone()).or_default().main = Some((path, file));
        }
    }
    for (path, file) in &workspace.states {
        let is_elsewhere = workspace.external_files.files.contains_key(&**path);
        if taken.contains(&**path)
            || workspace.listing.inventories.contains(&**path)
            || is_elsewhere
        {
            continue;
        }
        let name = path
            .file_name()
            .and_then(|it| it.to_str())
            .unwrap_or_default();
        let Some(parent) = path.parent() else {
            continue;
        };
        let workspaces = parent.parent().unwrap_or(parent);
        let by_default = workspaces.file_name() == Some("terraform.tfstate.d".as_ref());
        let stack_directory = match workspace_dirs.get(workspaces) {
            Some(named) => *named,
            None => workspaces.parent().filter(|_| by_default),
        };
        match (name, stack_directory) {
            ("terraform.tfstate", Some(directory)) => {
                let name = parent.file_name().unwrap_or_default().to_string_lossy();
                let states = by_directory.entry(directory.into()).or_default();
                states.workspaces.insert(name.into(), (path, file));
            }
            (name, _) => {
                let states = by_directory.entry(parent.into()).or_default();
                match name {
                    "terraform.tfstate" => states.main = Some((path, file)),
                    "errored.tfstate" => states.errored = Some((path, file)),
                    name if name.ends_with(".json") => states.show_json.push((path, file)),
                    _ => states.named.push((path, file)),
                }
            }
        }
    }
    by_directory
}

/// The directories that modules of this workspace call.
pub(crate) fn called_directories(modules: &HashMap<Arc<Path>, Arc<Module>>) -> HashSet<PathBuf> {
    let calls = modules
        .values()
        .flat_map(|module| local_directories(module).into_values());
    calls.collect()
}

/// Root modules to which Terragrunt may add files and variables before they run. These are the
/// modules beside a Terragrunt configuration, and those without a backend, lock file, state or
/// caller. Empty if the workspace does not use Terragrunt.
pub(crate) fn find_terragrunt_modules(
    workspace: &Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
) -> Vec<Arc<Path>> {
    let listing = &workspace.listing;
    if listing.terragrunt_directories.is_empty() {
        return Vec::new();
    }
    let called = called_directories(modules);
    let with_states: HashSet<&Path> = listing.states.iter().filter_map(|it| it.parent()).collect();
    let may_use_terragrunt = |directory: &Path, module: &Module| {
        let alone = module.backend().is_none()
            && !listing.locked_directories.contains(directory)
            && !with_states.contains(directory)
            && !called.contains(directory);
        alone || listing.terragrunt_directories.contains(directory)
    };
    let roots = modules
        .iter()
        .filter(|(path, it)| may_use_terragrunt(path, it));
    roots.map(|(directory, _)| directory.clone()).collect()
}

pub(super) fn to_stack_state(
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
        problem: problem.clone(),
        modified: file.modified(),
    });
    (state, unreadable.collect())
}

/// The main state of the default workspace, or else the output of `show -json` beside the
/// configuration. That output does not name its workspace, so it is ignored if there are several.
fn default_state(states: &DirectoryStates) -> (Option<StackState>, Vec<UnreadableState>) {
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
    }
    (state, unreadable)
}

/// A readable `errored.tfstate`. Terraform writes it beside the configuration, for every workspace
/// and backend, so only the lineage tells which stack it belongs to.
struct ErroredState {
    /// The name of the directory's default stack.
    name: Box<str>,
    directory: Arc<Path>,
    tree: Option<Arc<ModuleTree>>,
    state: StackState,
}

impl ErroredState {
    /// Replaces an older state of the same lineage. If no stack has this lineage, it becomes the
    /// state of the default stack, unless that already has one.
    fn attach(self, stacks: &mut Vec<StackInput>) {
        let mut own_stacks = stacks.iter_mut().filter(|stack| {
            let workspace = stack.name.strip_prefix(&*self.name);
            workspace.is_some_and(|rest| rest.is_empty() || rest.starts_with('@'))
        });
        let same_lineage = own_stacks.find(|stack| {
            let state = stack.state.as_ref();
            state.is_some_and(|state| state.file.lineage == self.state.file.lineage)
        });
        if let Some(StackInput {
            state: Some(state), ..
        }) = same_lineage
        {
            if state.file.serial < self.state.file.serial {
                *state = self.state;
            }
            return;
        }
        match stacks.iter_mut().find(|stack| stack.name == self.name) {
            None => {
                let states = (Some(self.state), Vec::new());
                stacks.push(StackInput::new(
                    self.name,
                    self.directory,
                    "default",
                    self.tree,
                    states,
                ));
            }
            Some(stack) => match &stack.state {
                None => stack.state = Some(self.state),
                // A state without a lineage may belong to another stack.
                Some(main) if main.file.lineage.is_none() => {}
                Some(_) => stack.unreadable.push(UnreadableState {
                    path: self.state.path,
                    problem: "it has another lineage than the stack's state".into(),
                    modified: self.state.modified,
                }),
            },
        }
    }
}

/// The newest state of each lineage among states with their own names. The others are earlier
/// versions. Skips lineages of the directory's stacks, because these files are copies.
fn newest_by_lineage<'a>(states: &DirectoryStates<'a>) -> Vec<(&'a Arc<Path>, &'a StateFile)> {
    let stamp = |file: &StateFile| {
        let state = file.loaded.state.as_ref()?;
        let lineage = state.lineage.clone().filter(|it| !it.is_empty())?;
        Some((lineage, state.serial))
    };
    let stack_states = states.main.iter().chain(&states.errored);
    let stack_states = stack_states.chain(states.workspaces.values());
    let taken: HashSet<_> = stack_states
        .filter_map(|(_, file)| Some(stamp(file)?.0))
        .collect();
    let mut newest: Vec<(&Arc<Path>, &StateFile)> = Vec::new();
    for (path, file) in &states.named {
        let Some((lineage, serial)) = stamp(file) else {
            newest.push((path, file));
            continue;
        };
        if taken.contains(&lineage) {
            continue;
        }
        let same_lineage = newest
            .iter_mut()
            .find(|(_, file)| stamp(file).is_some_and(|(other, _)| other == lineage));
        match same_lineage {
            Some(same_lineage)
                if stamp(same_lineage.1).is_some_and(|(_, other)| other < serial) =>
            {
                *same_lineage = (path, file);
            }
            Some(_) => {}
            None => newest.push((path, file)),
        }
    }
    newest
}

/// Attaches each cached inventory to the stack that it names, or creates that stack.
fn attach_inventories(
    workspace: &Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
    stacks: &mut Vec<StackInput>,
) {
    for path in &workspace.listing.inventories {
        let Some((path, file)) = workspace.states.get_key_value(&**path) else {
            continue;
        };
        let (state, unreadable) = to_stack_state(path, file);
        let name = state.as_ref().and_then(|it| it.file.name.clone());
        let name = name.unwrap_or_else(|| {
            let cache = workspace.root.join(".gantrycd/state");
            relative(&cache, &path.with_extension(""))
        });
        if let Some(stack) = stacks.iter_mut().find(|stack| stack.name == name) {
            stack.unreadable.extend(unreadable);
            let backend = stack.module().and_then(|it| it.backend());
            let is_local =
                backend.is_none_or(|backend| backend.config.is_local()) && stack.tree.is_some();
            // A new local state replaces whatever was cached before.
            let is_current = |cached: &StackState| {
                let Some(own) = &stack.state else {
                    return true;
                };
                if own.file.lineage == cached.file.lineage {
                    own.file.serial <= cached.file.serial
                } else {
                    !is_local || own.file.lineage.is_none()
                }
            };
            if let Some(cached) = state.filter(is_current) {
                stack.unreadable.retain(|it| !it.is_superseded_by(&cached));
                stack.state = Some(cached);
            }
            continue;
        }
        let (directory, terraform_workspace) = match name.split_once('@') {
            Some((directory, workspace)) => (directory, workspace),
            None => (&*name, "default"),
        };
        let directory: Arc<Path> = normalize(&workspace.root.join(directory)).into();
        if workspace.layout.is_excluded(&workspace.root, &directory) {
            continue;
        }
        let known_stack = stacks.iter().find(|stack| stack.directory == directory);
        let tree = known_stack.and_then(|it| it.tree.clone()).or_else(|| {
            Some(Arc::new(build_tree(
                workspace,
                modules.get(&directory)?,
                modules,
                Tool::Tofu,
            )))
        });
        let workspace = terraform_workspace.to_owned();
        let states = (state, unreadable);
        stacks.push(StackInput::new(name, directory, &workspace, tree, states));
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::Fixture;
    use crate::text::Source;

    /// `name: state format` for each stack, with `-` for none.
    fn stacks(text: &str) -> Vec<String> {
        let snapshot = Fixture::new(text).snapshot();
        let lines = snapshot.stacks.iter().map(|stack| match &stack.state {
            Some(state) => format!("{}: {}", stack.name, snapshot.relative(&state.path)),
            None => format!("{}: -", stack.name),
        });
        lines.collect()
    }

    #[test]
    fn workspaces_and_named_states() {
        assert_eq!(
            stacks(
                r#"
#- main.tf
#- terraform.tfstate.d/dev/terraform.tfstate
aws_vpc.v id=x
#- terraform.tfstate.d/prod/terraform.tfstate
aws_vpc.v id=y
#- a/main.tf
#- a/terraform.tfstate
aws_vpc.v id=a
#- a/terraform.tfstate.d/dev/terraform.tfstate
aws_vpc.v id=b
#- states/net-443.tfstate
aws_vpc.v id=c
#- states/net-22.tfstate
aws_vpc.v id=d
"#
            ),
            [
                ".@dev: terraform.tfstate.d/dev/terraform.tfstate",
                ".@prod: terraform.tfstate.d/prod/terraform.tfstate",
                "a: a/terraform.tfstate",
                "a@dev: a/terraform.tfstate.d/dev/terraform.tfstate",
                "states/net-22: states/net-22.tfstate",
                "states/net-443: states/net-443.tfstate",
            ]
        );
    }

    #[test]
    fn the_file_that_a_local_backend_names() {
        assert_eq!(
            stacks(
                r#"
#- live/net/main.tf
terraform {
  backend "local" {
    path = "../../states/net.tfstate"
  }
}
#- live/net/terraform.tfstate
aws_vpc.left_behind id=x
#- live/dns/main.tf
terraform {
  backend "local" {
    path = "dns.state"
  }
}
#- live/dns/dns.state
{"version": 4, "serial": 1, "lineage": "dns", "resources": []}
#- states/net.tfstate
aws_vpc.v id=x
"#
            ),
            [
                "live/dns: live/dns/dns.state",
                "live/net: states/net.tfstate",
            ]
        );
    }

    #[test]
    fn an_older_state_is_not_a_stack() {
        let state = |serial| {
            format!(r#"{{"version": 4, "lineage": "l", "serial": {serial}, "resources": []}}"#)
        };
        assert_eq!(
            stacks(&format!(
                "#- a-old.tfstate\n{}\n#- a.tfstate\n{}\n#- b/a.tfstate\n{}\n",
                state(3),
                state(4),
                state(3),
            )),
            ["a: a.tfstate", "b/a: b/a.tfstate"]
        );
        // The same for a copy in another directory.
        assert_eq!(
            stacks(&format!(
                "#- a/main.tf\n#- a/terraform.tfstate\n{}\n#- backup/a/terraform.tfstate\n{}\n\
                 #- c/main.tf\n#- c/terraform.tfstate\n{}\n#- old.tfstate\n{}\n",
                state(4),
                state(3),
                state(4),
                state(5),
            )),
            ["a: a/terraform.tfstate", "c: c/terraform.tfstate"]
        );
    }

    #[test]
    fn a_copy_of_a_state_is_not_a_stack() {
        let state = |lineage, serial| {
            format!(
                r#"{{"version": 4, "lineage": "{lineage}", "serial": {serial}, "resources": []}}"#
            )
        };
        let nameless = r#"{"version": 4, "lineage": "", "serial": 1, "resources": []}"#;
        assert_eq!(
            stacks(&format!(
                "#- a/before.tfstate\n{}\n#- a/main.tf\n#- a/terraform.tfstate\n{}\n\
                 #- b/before.tfstate\n{}\n#- b/terraform.tfstate.d/dev/terraform.tfstate\n{}\n\
                 #- c/x.tfstate\n{nameless}\n#- c/y.tfstate\n{nameless}\n",
                state("a", 3),
                state("a", 4),
                state("b", 9),
                state("b", 4),
            )),
            [
                "a: a/terraform.tfstate",
                "b@dev: b/terraform.tfstate.d/dev/terraform.tfstate",
                "c/x: c/x.tfstate",
                "c/y: c/y.tfstate",
            ]
        );
    }

    #[test]
    fn an_errored_state_belongs_to_the_workspace_of_its_lineage() {
        let state = |lineage, serial| {
            format!(
                r#"{{"version": 4, "lineage": "{lineage}", "serial": {serial}, "resources": []}}"#
            )
        };
        let inventory = |name| {
            format!(
                r#"{{"version": 1, "name": "{name}", "state": {{"serial": 4, "lineage": "remote"}}, "resources": []}}"#
            )
        };
        assert_eq!(
            stacks(&format!(
                "#- a/main.tf\n#- a/errored.tfstate\n{}\n\
                 #- a/terraform.tfstate\n{}\n\
                 #- a/terraform.tfstate.d/dev/terraform.tfstate\n{}\n\
                 #- b/main.tf\n#- b/errored.tfstate\n{}\n\
                 #- b/terraform.tfstate.d/dev/terraform.tfstate\n{}\n\
                 #- c/main.tf\n#- c/errored.tfstate\n{}\n#- .gantrycd/state/c.json\n{}\n\
                 #- d/errored.tfstate\n{}\n",
                state("dev", 5),
                state("default", 9),
                state("dev", 4),
                state("dev", 3),
                state("dev", 4),
                state("remote", 5),
                inventory("c@prod"),
                state("d", 1),
            )),
            [
                "a: a/terraform.tfstate",
                "a@dev: a/errored.tfstate",
                "b@dev: b/terraform.tfstate.d/dev/terraform.tfstate",
                "c@prod: c/errored.tfstate",
                "d: d/errored.tfstate",
            ]
        );
    }

    #[test]
    fn workspace_dir_of_a_local_backend() {
        let backend = |named: &str| {
            format!("terraform {{\n  backend \"local\" {{\n    workspace_dir = {named}\n  }}\n}}\n")
        };
        assert_eq!(
            stacks(&format!(
                "#- a/main.tf\n{}#- a/terraform.tfstate\naws_vpc.v id=a\n\
                 #- a/ws/dev/terraform.tfstate\naws_vpc.v id=b\n\
                 #- b/main.tf\n{}#- states/b/dev/terraform.tfstate\naws_vpc.v id=c\n\
                 #- c/main.tf\n{1}#- states/b/prod/terraform.tfstate\naws_vpc.v id=d\n\
                 #- d/main.tf\n{}#- d/ws/dev/terraform.tfstate\naws_vpc.v id=e\n\
                 #- e/main.tf\n{}#- states/e/dev/terraform.tfstate\naws_vpc.v id=f\n",
                backend("\"ws\""),
                backend("\"../states/b\""),
                backend("var.x"),
                backend("\"../states/e/\"").replace("\"local\"", "\"s3\""),
            )),
            [
                "a: a/terraform.tfstate",
                "a@dev: a/ws/dev/terraform.tfstate",
                "b: -",
                "c: -",
                "d: -",
                "d/ws/dev: d/ws/dev/terraform.tfstate",
                "e: -",
                "states/b/dev: states/b/dev/terraform.tfstate",
                "states/b/prod: states/b/prod/terraform.tfstate",
                "states/e/dev: states/e/dev/terraform.tfstate",
            ]
        );
    }

    #[test]
    fn an_edit_of_workspace_dir_is_detected() {
        let backend = |named: &str| {
            format!(
                "terraform {{\n  backend \"local\" {{\n    workspace_dir = \"{named}\"\n  }}\n}}\n"
            )
        };
        let fixture = Fixture::new(&format!(
            "#- a/main.tf\n{}#- a/ws/dev/terraform.tfstate\naws_vpc.v id=a\n",
            backend("other")
        ));
        let mut workspace = fixture.workspace();
        let mut names = |named: &str| {
            let text = Source::new(&backend(named));
            workspace.open_document(&fixture.path("a/main.tf"), text);
            let snapshot = crate::analysis::analyze(&mut workspace);
            let names = snapshot.stacks.iter().map(|it| it.name.to_string());
            names.collect::<Vec<_>>()
        };
        assert_eq!(names("other"), ["a", "a/ws/dev"]);
        assert_eq!(names("ws"), ["a@dev"]);
    }

    #[test]
    fn show_json_beside_configuration_is_a_state() {
        let show = r#"{"format_version": "1.0", "values": {"root_module": {}}}"#;
        let plan = r#"{"format_version": "1.2", "planned_values": {}}"#;
        assert_eq!(
            stacks(&format!(
                r#"
#- a/main.tf
#- a/plan.json
{plan}
#- a/show.json
{show}
#- b/main.tf
#- b/plan.json
{plan}
#- b/package.json
{{"name": "x"}}
#- c/show.json
{show}
#- d/main.tf
#- d/terraform.tfstate
{show}
"#
            )),
            ["a: a/show.json", "b: b/plan.json", "d: d/terraform.tfstate"]
        );
        // The output does not name its workspace.
        assert_eq!(
            stacks(&format!(
                "#- main.tf\n#- show.json\n{show}\n#- terraform.tfstate.d/dev/terraform.tfstate\naws_vpc.v id=x\n"
            )),
            [".@dev: terraform.tfstate.d/dev/terraform.tfstate"]
        );
    }

    #[test]
    fn show_json_beside_a_called_module_is_ignored() {
        let show = r#"{"format_version": "1.0", "values": {"root_module": {}}}"#;
        assert_eq!(
            stacks(&format!(
                "#- a/main.tf\nmodule \"m\" {{\n  source = \"./m\"\n}}\n#- a/m/main.tf\n#- a/m/state.json\n{show}\n"
            )),
            ["a: -"]
        );
    }

    #[test]
    fn inventories_belong_to_the_stacks_that_they_name() {
        let inventory = |name: &str, serial: u32| {
            format!(
                r#"{{"version": 1, "name": "{name}", "directory": "x", "workspace": "default", "state": {{"path": "p", "format": "state-v4", "serial": {serial}, "lineage": "{name}/terraform.tfstate"}}, "resources": []}}"#
            )
        };
        assert_eq!(
            stacks(&format!(
                r#"
#- a/main.tf
#- a/terraform.tfstate
aws_vpc.v id=x
#- b/main.tf
#- .gantrycd/state/a.json
{}
#- .gantrycd/state/deep/b.json
{}
#- .gantrycd/state/c.json
{}
"#,
                inventory("a", 0),
                inventory("b", 7),
                inventory("elsewhere@prod", 7),
            )),
            [
                "a: a/terraform.tfstate",
                "b: .gantrycd/state/deep/b.json",
                "elsewhere@prod: .gantrycd/state/c.json",
            ]
        );
    }

    #[test]
    fn rows_find_the_block_that_declares_them() {
        let fixture = Fixture::new(
            r#"
#- a/main.tf
module "one" {
  source = "../m"
}
module "installed" {
  source  = "example/m/aws"
  version = "1.0"
}
resource "aws_vpc" "counted" {
  count = 2
}
data "aws_vpc" "d" {}
#- a/.terraform/modules/modules.json
{"Modules": [{"Key": "installed", "Source": "registry.terraform.io/example/m/aws", "Version": "1.0.0", "Dir": ".terraform/modules/installed"}]}
#- a/.terraform/modules/installed/main.tf
resource "aws_vpc" "v" {}
#- m/main.tf
module "two" {
  source = "./n"
}
#- m/n/main.tf
# a first line
resource "aws_vpc" "v" {}
#- a/terraform.tfstate
aws_vpc.counted[0] id=a
aws_vpc.counted[1] id=b
aws_vpc.gone id=c
data.aws_vpc.d
module.one["x"].module.two[0].aws_vpc.v id=d
module.installed.aws_vpc.v id=e
module.gone.aws_vpc.v id=f
"#,
        );
        let snapshot = fixture.snapshot();
        let stack = &snapshot.stacks[0];
        let lines: Vec<_> = (0..stack.rows.len())
            .map(|row| {
                let address = stack.address(row);
                match &stack.rows[row].resource_id {
                    Some(resource_id) => {
                        let declared = stack.resource(*resource_id).base();
                        let file = &declared.file;
                        let at = declared.block().header.start;
                        let line = file.source().position(at, Default::default()).line + 1;
                        format!("{address} {}:{line}", snapshot.relative(&file.path))
                    }
                    None => format!("{address} -"),
                }
            })
            .collect();
        assert_eq!(
            lines,
            [
                "aws_vpc.counted[0] a/main.tf:8",
                "aws_vpc.counted[1] a/main.tf:8",
                "aws_vpc.gone -",
                "data.aws_vpc.d a/main.tf:11",
                "module.one[\"x\"].module.two[0].aws_vpc.v m/n/main.tf:2",
                "module.installed.aws_vpc.v a/.terraform/modules/installed/main.tf:1",
                "module.gone.aws_vpc.v -",
            ]
        );
    }

    #[test]
    fn recursive_modules_terminate() {
        let found = stacks(
            "#- a/main.tf\nmodule \"b\" {\n  source = \"../b\"\n}\n#- b/main.tf\nmodule \"a\" {\n  source = \"../a\"\n}\nmodule \"self\" {\n  source = \"../b\"\n}\n#- b/terraform.tfstate\naws_vpc.v id=x\n",
        );
        assert_eq!(found, ["b: b/terraform.tfstate"]);
    }
}
