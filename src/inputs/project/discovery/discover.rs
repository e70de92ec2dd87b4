//! Finds the stacks in a workspace and matches each one with its state.
//!
//! A root module or Terragrunt unit yields one stack per Terraform workspace or backend file, and a
//! state file without configuration can be a stack too. State may come from a local `.tfstate`
//! file, an inventory (state cached in `.gantrycd/state`), the organization index or a saved plan.
//!
//! [`discover`] collects the candidates, attaches the best state to each, and drops backups and
//! other copies, whose resources would otherwise all be reported as duplicates.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{normalize, relative};
use gantrycd_base::text::qualify_stack;
use rayon::prelude::*;

use crate::config::{BackendConfig, Module};
use crate::github::inputs::SiblingStacks;
use crate::state::State;

use super::declared_workspaces::{add_declared, remove_unused_defaults};
use super::ignored_stacks::remove_ignored_copies;
use super::module_sources::{local_directories, source_patterns};
use super::named_states::attach_named_states;
use super::root_modules::RootModules;
use super::state_copies::{
    follow_renamed_directories, move_inventories_to_planned_stacks, remove_copies,
};
use crate::project::loading::layout::BackendFiles;
use crate::project::loading::paths::is_editable;
use crate::project::states::external;
use crate::project::states::given_plans::{add_planned_workspaces, attach_plans};
use crate::project::states::published_states::attach_published_states;
use crate::project::states::state_files::{
    DirectoryStates, default_state, states_by_directory, to_stack_state,
};
use crate::project::{
    INVENTORY_DIRECTORY, StackDefinition, StackId, StackOrigin, StackState, UnreadableState,
    UnusedDirectory, Workspace,
};

/// A candidate stack during discovery. Its state may still be replaced, or it may turn out to be a
/// copy of another stack.
pub(crate) struct FoundStack<'a> {
    pub origin: StackOrigin,
    pub name: Box<str>,
    pub directory: Arc<Path>,
    pub module: Option<&'a Module>,
    pub state: Option<StackState>,
    pub(super) unreadable: Vec<UnreadableState>,
    pub(super) is_declared: bool,
}

impl<'a> FoundStack<'a> {
    pub(crate) fn new(
        origin: StackOrigin,
        directory: &Arc<Path>,
        module: Option<&'a Module>,
        (state, unreadable): (Option<StackState>, Vec<UnreadableState>),
    ) -> Self {
        Self {
            name: origin.to_string().into(),
            origin,
            directory: directory.clone(),
            module,
            state,
            unreadable,
            is_declared: false,
        }
    }

    /// Whether the stack has a state file, even an unreadable one.
    pub(crate) fn has_state_file(&self) -> bool {
        self.state.is_some() || !self.unreadable.is_empty()
    }

    /// Returns the backend as written in the configuration, without any `-backend-config` options.
    pub(super) fn backend(&self, workspace: &'a Workspace) -> Option<&'a BackendConfig> {
        match workspace.unit(&self.directory) {
            Some(unit) => unit.backend.as_deref(),
            None => Some(&self.module?.backend()?.config),
        }
    }

    /// Converts the candidate into its final definition. `in_directory` is `None` for a stack
    /// without configuration.
    fn define(
        self,
        workspace: &Workspace,
        id: StackId,
        in_directory: Option<&DirectoryStacks>,
    ) -> StackDefinition {
        let origin = self.origin;
        let mut unreadable = self.unreadable;
        unreadable.extend(self.state.as_ref().and_then(StackState::malformed_part));
        let mut state = self.state;
        let absent_state = state.take_if(|state| state.file.is_absent);
        StackDefinition {
            id,
            name: self.name,
            workspace: origin.workspace().into(),
            is_declared: self.is_declared,
            root_module: self.module.map(|module| module.directory.clone()),
            unit: self.module.and(workspace.unit(&self.directory)).cloned(),
            backend_files: in_directory.map_or_default(|it| it.backend_files.for_stack(&origin)),
            backend_arguments: in_directory.map_or_default(|it| {
                it.backend_files
                    .arguments(workspace.layout.blocks_at(&self.directory), &origin)
            }),
            var_files: in_directory
                .and_then(|_| workspace.layout.var_files(&origin, &self.directory)),
            siblings: in_directory.map_or(SiblingStacks::None, |it| it.siblings(&origin)),
            origin,
            directory: self.directory,
            state,
            absent_state,
            foreign_state: None,
            unreadable,
            plan: None,
            rejected_plan: None,
            published: None,
            assumed: None,
        }
    }
}

/// Information shared by all stacks that use one directory's configuration.
struct DirectoryStacks {
    backend_files: BackendFiles,
    /// The Terraform workspace of each stack in the directory.
    workspaces: Vec<Box<str>>,
}

impl DirectoryStacks {
    fn siblings(&self, origin: &StackOrigin) -> SiblingStacks {
        let same = self
            .workspaces
            .iter()
            .filter(|name| ***name == *origin.workspace());
        match (self.workspaces.len(), same.count()) {
            (1, _) => SiblingStacks::None,
            (_, 1) => SiblingStacks::OtherWorkspaces,
            _ => SiblingStacks::SameWorkspace,
        }
    }
}

/// The result of stack discovery. Every directory that declares resources appears in at least one
/// of these lists, unless it's used by a module call or a Terragrunt unit.
pub struct Discovery {
    /// The stacks, sorted by name.
    pub stacks: Vec<StackDefinition>,
    /// The directories that are neither a stack nor a called module, sorted by path.
    pub unused_directories: Vec<UnusedDirectory>,
    /// The Git-ignored directories whose stacks were dropped as likely copies.
    pub skipped_directories: BTreeSet<Arc<Path>>,
}

/// Finds all stacks in the workspace and attaches their state and plans. `modules` contains the
/// parsed module of each directory.
pub fn discover(workspace: &Workspace, modules: &HashMap<Arc<Path>, Arc<Module>>) -> Discovery {
    let mut states = states_by_directory(workspace, modules);
    let root_modules = RootModules::new(workspace, modules);
    let mut directories: BTreeSet<Arc<Path>> = states.keys().cloned().collect();
    directories.extend(modules.keys().filter(|it| is_editable(it)).cloned());
    directories.extend(workspace.all_units().map(|unit| unit.directory.clone()));

    let mut stacks = Vec::new();
    let mut errored = Vec::new();
    for directory in &directories {
        let mut states = states.remove(directory).unwrap_or_default();
        let module = find_root_module(workspace, modules, directory);
        let is_root = workspace.unit(directory).is_some()
            || module.is_some_and(|it| root_modules.contains(it));
        let is_module = !is_root && module.is_none_or(|it| root_modules.is_called(it));
        // `show -json` output in a called module's directory belongs to one of its callers.
        if is_module && states.main.is_none() {
            states.show_json.clear();
        }
        stacks.extend(find_in_directory(
            workspace, directory, module, is_root, &states,
        ));
        errored.extend(states.errored.map(|(path, file)| {
            let origin = StackOrigin::Directory(relative(&workspace.root, directory));
            let (state, _) = to_stack_state(path, file);
            FoundStack::new(origin, directory, module, (state, Vec::new()))
        }));
    }
    attach_inventories(workspace, modules, &mut stacks);
    follow_renamed_directories(workspace, &mut stacks);
    for candidate in errored {
        attach_errored_state(candidate, &mut stacks);
    }
    stacks.extend(external::find_external_stacks(workspace));
    remove_copies(&mut stacks);
    attach_named_states(workspace, (modules, &root_modules), &mut stacks);
    external::use_inventory_names(&mut stacks);
    add_planned_workspaces(workspace, &mut stacks);
    move_inventories_to_planned_stacks(workspace, &mut stacks);
    remove_unused_defaults(workspace, &mut stacks);
    let mut stacks = define_stacks(workspace, stacks);
    attach_published_states(workspace, &mut stacks);
    attach_plans(workspace, &mut stacks);
    let copies = remove_ignored_copies(workspace, modules, &mut stacks);
    directories.retain(|it| !workspace.listing.ignored_directories.contains(&**it));
    directories.extend(copies.unproven);
    for stack in &mut stacks {
        stack.unit = stack
            .unit
            .as_ref()
            .map(|it| stack.unit_marked_if_outdated(it).clone());
    }
    for stack in stacks.iter().filter(|it| it.root_module.is_some()) {
        directories.remove(&stack.directory);
    }
    let others = directories.iter().filter_map(|it| modules.get(it));
    let unused = others.filter_map(|it| UnusedDirectory::new(workspace, &root_modules, it));
    Discovery {
        stacks,
        unused_directories: unused.collect(),
        skipped_directories: copies.skipped,
    }
}

/// Returns the candidate stacks in one directory: the default one, plus one for each backend file,
/// Terraform workspace and additional state file.
fn find_in_directory<'a>(
    workspace: &Workspace,
    directory: &Arc<Path>,
    module: Option<&'a Module>,
    is_root: bool,
    states: &DirectoryStates,
) -> Vec<FoundStack<'a>> {
    let base = relative(&workspace.root, directory);
    let backend_files = module.map(|it| BackendFiles::new(workspace, directory, it).by_name);
    let backend_files = backend_files.unwrap_or_default();
    let origin = StackOrigin::Directory(base.clone());
    let new_stack = |origin, state| FoundStack::new(origin, directory, module, state);
    let mut stacks = vec![new_stack(origin, default_state(states))];
    for name in backend_files.keys() {
        let origin = StackOrigin::BackendFile {
            directory: base.clone(),
            name: name.as_str().into(),
        };
        stacks.push(new_stack(origin, Default::default()));
    }
    for (name, (path, file)) in &states.workspaces {
        // Skip workspace state named after a backend file, since it's left over from a `local`
        // backend.
        if !backend_files.contains_key(&**name) {
            let origin = StackOrigin::Workspace {
                directory: base.clone(),
                name: name.clone(),
            };
            stacks.push(new_stack(origin, to_stack_state(path, file)));
        }
    }
    let is_only_stack = is_root && stacks.len() == 1;
    if is_root || module.is_some() && stacks.iter().any(FoundStack::has_state_file) {
        add_declared(workspace, &mut stacks);
    }
    stacks.retain(|it| {
        is_only_stack || it.is_declared || it.has_state_file() || it.origin.is_backend_file()
    });
    let named = states.named.iter().map(|(name, (path, file))| {
        let origin = StackOrigin::StateOnly(relative(&workspace.root, &name.with_extension("")));
        FoundStack::new(origin, directory, None, to_stack_state(path, file))
    });
    stacks.extend(named.filter(FoundStack::has_state_file));
    // Remove copies right away, because an inventory may later replace the state they were copied
    // from.
    remove_copies(&mut stacks);
    stacks
}

/// Sorts the stacks by name, assigns their IDs, and resolves the backend and variable files passed
/// to each.
fn define_stacks(workspace: &Workspace, mut stacks: Vec<FoundStack>) -> Vec<StackDefinition> {
    let mut by_directory = HashMap::new();
    for stack in &stacks {
        let Some(module) = stack.module else { continue };
        let entry = by_directory.entry(stack.directory.clone());
        let in_directory = entry.or_insert_with(|| DirectoryStacks {
            backend_files: BackendFiles::new(workspace, &stack.directory, module),
            workspaces: Vec::new(),
        });
        in_directory
            .workspaces
            .push(stack.origin.workspace().into());
    }
    stacks.sort_by(|a, b| a.name.cmp(&b.name));
    let mut definitions: Vec<StackDefinition> = Vec::new();
    for stack in stacks {
        let id = match definitions.last() {
            Some(previous) if previous.name == stack.name => previous.id.next_with_same_name(),
            _ => StackId::new(&stack.name),
        };
        let in_directory = stack.module.and(by_directory.get(&stack.directory));
        definitions.push(stack.define(workspace, id, in_directory));
    }
    definitions
}

/// Returns the directories that the workspace's modules call, or may call through a computed
/// source.
pub fn called_directories(modules: &HashMap<Arc<Path>, Arc<Module>>) -> HashSet<PathBuf> {
    let calls = modules.par_iter();
    let calls = calls.flat_map_iter(|(_, module)| local_directories(module).into_values());
    let mut called: HashSet<_> = calls.collect();
    let patterns = modules.values().flat_map(|module| source_patterns(module));
    let patterns: Vec<_> = patterns.filter(|it| it.is_selective()).collect();
    // A computed source can also match root modules. Those usually configure a provider, so exclude
    // any module that does.
    let possible = modules.values().filter(|module| {
        patterns.iter().any(|it| it.matches(&module.directory))
            && !module.configures_provider()
            && module.computed_sources().is_empty()
    });
    called.extend(possible.map(|module| module.directory.to_path_buf()));
    called
}

/// Returns the root module for the stacks in a directory. A Terragrunt unit's root module may
/// consist of files from elsewhere.
fn find_root_module<'a>(
    workspace: &'a Workspace,
    modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    directory: &Path,
) -> Option<&'a Module> {
    let of_unit = workspace.unit(directory).map(|unit| &unit.module);
    of_unit.or_else(|| modules.get(directory)).map(Arc::as_ref)
}

/// Attaches an `errored.tfstate`, which Terraform writes next to the configuration when it can't
/// save state, regardless of workspace or backend. It replaces an older state with the same
/// lineage. If no stack has that lineage, it becomes the default stack's state, unless that stack
/// already has one.
fn attach_errored_state<'a>(default: FoundStack<'a>, stacks: &mut Vec<FoundStack<'a>>) {
    let Some(errored) = default.state.clone() else {
        return;
    };
    let same_lineage = stacks
        .iter_mut()
        .filter(|stack| stack.origin.directory() == default.origin.directory())
        .filter_map(|stack| stack.state.as_mut())
        .find(|state| state.file.lineage == errored.file.lineage);
    if let Some(state) = same_lineage {
        if state.file.serial < errored.file.serial {
            *state = errored;
        }
        return;
    }
    let Some(stack) = stacks.iter_mut().find(|it| it.origin == default.origin) else {
        return stacks.push(default);
    };
    match &stack.state {
        None => stack.state = Some(errored),
        // The current state has no lineage, so we can't tell whether the two belong to the same
        // stack.
        Some(main) if main.file.lineage.is_none() => {}
        Some(_) => stack.unreadable.push(UnreadableState {
            path: errored.path,
            problem: "its lineage doesn't match the stack's state".into(),
            modified: errored.modified,
            is_partly_read: false,
        }),
    }
}

/// Attaches each inventory (cached state) to the stack it names, creating the stack if necessary.
fn attach_inventories<'a>(
    workspace: &'a Workspace,
    modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    stacks: &mut Vec<FoundStack<'a>>,
) {
    if workspace.listing.inventories.is_empty() {
        return;
    }
    // If several stacks share a name, the inventory goes to the first.
    let names = stacks
        .iter()
        .map(|stack| stack.name.clone())
        .enumerate()
        .rev();
    let mut positions: HashMap<_, _> = names.map(|(position, name)| (name, position)).collect();
    for path in &workspace.listing.inventories {
        let Some((path, file)) = workspace.states.get_key_value(&**path) else {
            continue;
        };
        let (state, mut unreadable) = to_stack_state(path, file);
        // Terraform can leave empty state files behind, but an empty inventory is an error.
        if state.is_none() && unreadable.is_empty() {
            unreadable.push(UnreadableState {
                path: path.clone(),
                problem: "the file is empty: fetch or import the state again".into(),
                modified: file.modified(),
                is_partly_read: false,
            });
        }
        let name = name_inventory(workspace, path, state.as_ref());
        if let Some(stack) = positions.get(&name).map(|position| &mut stacks[*position]) {
            stack.unreadable.extend(unreadable);
            let backend = stack.backend(workspace);
            let is_local = backend.is_none_or(|it| it.is_local()) && stack.module.is_some();
            let own = stack.state.as_ref();
            let is_current = |cached: &StackState| {
                own.is_none_or(|own| replaces(&cached.file, &own.file, is_local))
            };
            if let Some(cached) = state.filter(is_current) {
                stack.unreadable.retain(|it| !it.is_superseded_by(&cached));
                stack.state = Some(cached);
            }
            continue;
        }
        let root = &workspace.root;
        let root_module = |directory: &Path| find_root_module(workspace, modules, directory);
        let origin = StackOrigin::parse(&name, |it| root_module(&root.join(it)).is_some());
        let directory: Arc<Path> =
            normalize(&root.join(origin.directory().unwrap_or(&name))).into();
        let module = root_module(&directory);
        let is_nothing = module.is_none() && state.as_ref().is_some_and(|it| it.file.is_absent);
        if !is_nothing && !workspace.layout.is_excluded(root, &directory) {
            positions.insert(name, stacks.len());
            stacks.push(FoundStack::new(
                origin,
                &directory,
                module,
                (state, unreadable),
            ));
        }
    }
}

/// Returns the name of the stack that an inventory belongs to. Inventories in a nested repository
/// use names relative to that repository, so its path is prepended.
fn name_inventory(workspace: &Workspace, path: &Path, state: Option<&StackState>) -> Box<str> {
    let root = workspace
        .repositories()
        .store_root_of(&workspace.root, path);
    let by_path = || relative(&root.join(INVENTORY_DIRECTORY), &path.with_extension(""));
    let name = state
        .and_then(|it| it.file.name.clone())
        .unwrap_or_else(by_path);
    qualify_stack(&relative(&workspace.root, root), &name).into()
}

/// Whether the inventory `cached` should replace `own`, the state found for the stack so far.
/// `is_local` says whether the stack uses a local backend.
fn replaces(cached: &State, own: &State, is_local: bool) -> bool {
    if let (Some(new), Some(old)) = (cached.cached_at, own.cached_at) {
        // Both a repository and a directory above it have cached the state, so the newer copy wins.
        new >= old
    } else if cached.is_absent {
        // The backend has no state, but the user may not have migrated the local state to it yet.
        own.lineage.is_none() && own.managed_rows().next().is_none()
    } else if own.lineage == cached.lineage {
        let was_moved_here = is_local && cached.address.is_some() && own.serial == cached.serial;
        own.serial <= cached.serial && !was_moved_here
    } else {
        // With a local backend, a state file with a new lineage supersedes whatever was cached
        // before.
        !is_local || own.lineage.is_none()
    }
}
