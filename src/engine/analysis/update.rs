//! Updates a snapshot after a change.
//!
//! An edit invalidates its file, the module of that file, the stacks that use the module, and the
//! claims of these stacks. A new state also invalidates the stacks that read its outputs. Everything
//! else is reused. Stacks are discovered again only if the edit could add or remove one, or if the
//! files in the workspace changed.

mod unplanned;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rayon::prelude::*;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::engine::claims::{ClaimIndex, OtherStacks, SharedKey, StackFacts};
use crate::engine::plan::{DataFiles, LazyStack, Stacks, plan_stack};
use crate::inputs::config::{ConfigFile, MissingFiles, Module};
use crate::inputs::github::paths::owning_directory;
use crate::inputs::project::discover;
use crate::inputs::project::{
    InputSources, ModuleTree, PendingChanges, ReadableStates, RootEvidence, SourcePattern,
    StackDefinition, StackId, StackInput, StackTrees, WORKSPACE_FILE, Workspace, is_module_file,
    is_variables_file, local_directories, local_state_path, source_patterns, workspace_dir,
};
use crate::inputs::settings::LabelIds;

use super::diff::SnapshotDiff;
use super::snapshot::Snapshot;
use super::stack_cache::{AnalysedStack, StackCache};
use super::units::UnitIndex;

/// If an update touches more stacks than this, it is a branch switch, not an edit: the parsed bodies
/// of their blocks are dropped.
pub(crate) const MAX_ACTIVE_STACKS: usize = 64;

/// Analyses a workspace once.
pub fn analyze(workspace: &mut Workspace) -> Snapshot {
    Analyzer::default().update(workspace).0
}

/// Analyses a workspace again after each change, and reuses what the change leaves valid.
#[derive(Clone, Default)]
pub struct Analyzer {
    cache: Option<AnalysisCache>,
    other_stacks: Arc<OtherStacks>,
}

impl Analyzer {
    /// Sets the stacks of other repositories for the next update.
    pub(crate) fn set_other_stacks(&mut self, workspace: &mut Workspace, new: &Arc<OtherStacks>) {
        workspace.pending_changes.other_stacks |= !Arc::ptr_eq(&self.other_stacks, new);
        self.other_stacks = new.clone();
    }

    /// Keeps the ids of labels as they are, so that an object has one id in all revisions.
    pub(super) fn freeze_label_ids(&mut self) {
        if let Some(cache) = &mut self.cache {
            cache.has_frozen_label_ids = true;
        }
    }

    /// Analyses what changed since the last call. Returns the new snapshot, and how it differs from
    /// the last one.
    pub fn update(&mut self, workspace: &mut Workspace) -> (Snapshot, SnapshotDiff) {
        if let Some(cache) = &self.cache
            && workspace.pending_changes.is_empty()
            && workspace.is_loaded() != cache.is_partial
        {
            return (cache.visible_snapshot(workspace), SnapshotDiff::default());
        }
        workspace.update_units();
        let mut changes = std::mem::take(&mut workspace.pending_changes);
        // If this update panics, the next one starts without a cache.
        let mut cache = self.cache.take().unwrap_or_else(|| {
            // At the first start, the changes have all files already.
            if !changes.files.iter().eq(workspace.config_files.keys()) {
                changes.files = workspace.config_files.keys().cloned().collect();
            }
            AnalysisCache::new(workspace)
        });
        // A change in one settings file or workflow can change the findings in all of them.
        changes.github |= changes
            .files
            .iter()
            .any(|path| owning_directory(path).is_some());
        changes.github |=
            changes.file_dependencies && cache.snapshot.github().has_changed_scripts();
        if changes.github {
            changes
                .files
                .extend(cache.snapshot.github().paths().clone());
        }

        let previous = cache.snapshot.stacks.clone();
        cache.snapshot.packages = workspace.packages.clone();
        cache.load_changed_files(workspace, &changes);
        cache.update_registry(workspace);
        let module_changes = cache.update_modules(&changes);
        let stacks = cache.discover_stacks(workspace, &changes, &module_changes);
        let facts = cache.plan_stacks(workspace, &changes, stacks);
        if changes.units || !previous.has_same_ids(&cache.snapshot.stacks) || cache.is_new {
            let units = Arc::new(UnitIndex::new(workspace, &cache.snapshot.stacks));
            changes
                .files
                .extend(units.changed_broken_files(&cache.snapshot.units));
            cache.snapshot.units = units;
        }
        let has_new_listing = cache.is_new || changes.states_or_listing;
        cache.is_new = false;
        let mut diff = cache.snapshot.update_indexes(&previous, facts);
        cache
            .snapshot
            .update_elsewhere(&self.other_stacks, &mut diff);
        if changes.file_dependencies {
            // The comparison of two writers reads data files that their plans may not need.
            let states = cache.snapshot.claims.states.shared_addresses();
            diff.shared.extend(states.cloned().map(SharedKey::State));
        }
        diff.files = changes.files;
        cache.update_data_files(&previous, &mut diff);
        cache.update_skipped_files(&mut diff);
        cache
            .snapshot
            .update_unread_paths(workspace, has_new_listing, &mut diff);
        cache.drop_inactive_bodies(&diff);

        let snapshot = cache.visible_snapshot(workspace);
        self.cache = Some(cache);
        (snapshot, diff)
    }
}

/// The last snapshot and its inputs.
#[derive(Clone)]
struct AnalysisCache {
    snapshot: Snapshot,
    modules: HashMap<Arc<Path>, Arc<Module>>,
    /// The configuration files of each module.
    files_by_module: FxHashMap<Arc<Path>, ModuleFiles>,
    /// Modules to which Terragrunt may add files.
    terragrunt_modules: HashSet<Arc<Path>>,
    /// No update has finished yet.
    is_new: bool,
    /// Some modules or states were not loaded yet.
    is_partial: bool,
    /// The stacks of the last edit. Their parsed bodies are kept.
    active_stacks: Vec<Arc<LazyStack>>,
    label_ids: LabelIds,
    has_frozen_label_ids: bool,
    /// Whether a stack has had `.tofu` files. Only these make a tool skip files.
    has_tofu_files: bool,
}

/// The files of one module, by path. `None` for an unreadable one.
type ModuleFiles = FxHashMap<Arc<Path>, Option<Arc<ConfigFile>>>;

/// The changes in the modules of a workspace.
struct ModuleChanges {
    /// The directories of modules with a changed file.
    directories: BTreeSet<Arc<Path>>,
    /// A module was added or removed.
    is_set_changed: bool,
    /// The change may add or remove stacks.
    affects_discovery: bool,
}

/// The facts about one module that decide which stacks exist.
#[derive(PartialEq)]
struct DiscoveryKey {
    root_evidence: RootEvidence,
    backend_kind: Option<Box<str>>,
    local_path: Option<Option<PathBuf>>,
    workspace_dir: Option<PathBuf>,
    calls: BTreeSet<PathBuf>,
    possible_calls: Vec<SourcePattern>,
}

impl DiscoveryKey {
    fn new(module: &Module) -> Self {
        let backend = module.backend();
        let local = backend.filter(|backend| backend.config.has_local_path());
        Self {
            root_evidence: RootEvidence::new(module),
            backend_kind: backend.map(|it| it.config.kind.clone()),
            local_path: local.map(|it| local_state_path(&module.directory, &it.config)),
            workspace_dir: backend.and_then(|it| workspace_dir(&module.directory, &it.config)),
            calls: local_directories(module).into_values().collect(),
            possible_calls: source_patterns(module).collect(),
        }
    }
}

/// The stacks whose inputs may have changed.
struct StackUpdates<T> {
    stacks: Vec<T>,
    /// Whether these are all stacks, in order. Otherwise, the other stacks of the last snapshot stay.
    are_all: bool,
}

/// A stack whose variables and backend are not resolved yet.
type DiscoveredStack = (Arc<StackDefinition>, Option<Arc<ModuleTree>>);

impl<T: Send> StackUpdates<T> {
    fn some(stacks: impl IntoIterator<Item = T>) -> Self {
        Self {
            stacks: stacks.into_iter().collect(),
            are_all: false,
        }
    }

    /// Runs in parallel. For a single stack, rayon starts no thread.
    fn map<U: Send>(self, update: impl Fn(T) -> U + Send + Sync) -> StackUpdates<U> {
        StackUpdates {
            stacks: self.stacks.into_par_iter().map(update).collect(),
            are_all: self.are_all,
        }
    }
}

impl AnalysisCache {
    fn new(workspace: &Workspace) -> Self {
        Self {
            snapshot: Snapshot {
                root: workspace.root.clone(),
                registry: workspace.registry.clone(),
                stacks: Stacks::default(),
                claims: ClaimIndex::default(),
                elsewhere: None,
                revision: None,
                files: Default::default(),
                deleted_blocks: Default::default(),
                data_files: Arc::default(),
                symlinks: Arc::default(),
                module_nodes: Default::default(),
                sources: Arc::default(),
                outputs: Default::default(),
                unread_paths: Arc::default(),
                missing_content: Arc::default(),
                skipped_files: Arc::default(),
                units: Arc::default(),
                packages: Arc::default(),
            },
            modules: HashMap::new(),
            files_by_module: FxHashMap::default(),
            terragrunt_modules: HashSet::new(),
            is_new: true,
            is_partial: false,
            active_stacks: Vec::new(),
            label_ids: LabelIds::new(),
            has_frozen_label_ids: false,
            has_tofu_files: false,
        }
    }

    /// The snapshot that checks and editors see. While states are being loaded, it has only the
    /// files of the stacks that were loaded first.
    fn visible_snapshot(&self, workspace: &Workspace) -> Snapshot {
        let mut snapshot = self.snapshot.clone();
        if self.is_partial {
            let called = discover::called_directories(&self.modules);
            let roots = workspace.priority_directories.iter();
            let roots = roots.filter(|directory| {
                !called.contains(*directory) && !self.terragrunt_modules.contains(&***directory)
            });
            let paths = roots
                .filter_map(|it| self.files_by_module.get(&**it))
                .flat_map(ModuleFiles::keys);
            let file = |path: &Arc<Path>| Some((path.clone(), self.snapshot.file(path)?.clone()));
            snapshot.files = paths.filter_map(file).collect();
        }
        snapshot
    }

    /// Copies changed files into the snapshot, and updates the values of variables.
    fn load_changed_files(&mut self, workspace: &Workspace, changes: &PendingChanges) {
        for (path, entry) in workspace.find_config_files(&changes.files) {
            self.snapshot.track_deleted_blocks(path, entry);
            match entry.and_then(|it| it.file()) {
                Some(file) => _ = self.snapshot.files.insert(path.clone(), file.clone()),
                None => _ = self.snapshot.files.remove(path),
            }
            let Some(directory) = path.parent().filter(|_| is_module_file(path)) else {
                continue;
            };
            if let Some(entry) = entry {
                let files = self.files_by_module.entry(directory.into()).or_default();
                files.insert(path.clone(), entry.file().cloned());
            } else if let Some(files) = self.files_by_module.get_mut(directory) {
                files.remove(path);
                if files.is_empty() {
                    self.files_by_module.remove(directory);
                }
            }
        }
        if self.is_new || changes_variables(workspace, changes) {
            let mut github = self.snapshot.sources.github.clone();
            if changes.github {
                let files = changes.files.iter().filter_map(|it| self.snapshot.file(it));
                github = Arc::new(github.updated(files, workspace.github_cache.as_ref()));
            }
            self.snapshot.sources = Arc::new(InputSources::new(workspace, github));
        }
        if self.is_new || changes.states_or_listing {
            let links = workspace.listing.symlinks.iter();
            let links =
                links.map(|(path, target)| (path.as_path().into(), target.as_path().into()));
            self.snapshot.symlinks = Arc::new(links.collect());
        }
    }

    /// Turns providers on or off. After such a change, no stack can be reused.
    fn update_registry(&mut self, workspace: &Workspace) {
        let settings = &workspace.settings().identity;
        let registry = workspace.registry.without(|it| settings.is_off(it));
        if registry != *self.snapshot.registry {
            self.snapshot.registry = Arc::new(registry);
            self.snapshot.stacks = Stacks::default();
            self.is_new = true;
        }
    }

    /// Builds the modules of changed files again.
    fn update_modules(&mut self, changes: &PendingChanges) -> ModuleChanges {
        let files = changes.files.iter().filter(|it| is_module_file(it));
        let mut parents = Vec::from_iter(files.filter_map(|path| path.parent()));
        parents.dedup();
        let directories: BTreeSet<Arc<Path>> = parents.into_iter().map(Arc::from).collect();
        let modules: Vec<_> = directories
            .par_iter()
            .map(|it| self.build_module(it))
            .collect();
        let mut is_set_changed = self.is_new;
        let mut affects_discovery = self.is_new;
        for (directory, new) in directories.iter().zip(modules) {
            let old = match &new {
                Some(new) => self.modules.insert(directory.clone(), new.clone()),
                None => self.modules.remove(directory),
            };
            is_set_changed |= old.is_some() != new.is_some();
            let key = |module: Option<Arc<Module>>| module.as_deref().map(DiscoveryKey::new);
            affects_discovery = affects_discovery || key(old) != key(new);
        }
        ModuleChanges {
            directories,
            is_set_changed,
            affects_discovery,
        }
    }

    /// The module of a directory. `None` without configuration.
    fn build_module(&self, directory: &Arc<Path>) -> Option<Arc<Module>> {
        let paths = self.files_by_module.get(directory)?;
        let files: Vec<_> = paths.values().flatten().cloned().collect();
        let missing_files = if files.len() < paths.len() {
            Some(MissingFiles::Unreadable)
        } else {
            self.terragrunt_modules
                .contains(directory)
                .then_some(MissingFiles::Terragrunt)
        };
        Some(Arc::new(Module::new(
            directory.clone(),
            files,
            missing_files,
        )))
    }

    /// Lists the stacks that may need a new plan.
    fn discover_stacks(
        &mut self,
        workspace: &Workspace,
        changes: &PendingChanges,
        module_changes: &ModuleChanges,
    ) -> StackUpdates<DiscoveredStack> {
        let was_partial = std::mem::replace(&mut self.is_partial, !workspace.is_loaded());
        if module_changes.affects_discovery
            || changes.states_or_listing
            || changes.manifests
            || changes.layout
            || was_partial
        {
            self.update_terragrunt_modules(workspace);
            return self.rediscover_stacks(workspace, changes, module_changes);
        }
        self.find_changed_stacks(workspace, changes, &module_changes.directories)
    }

    /// Selects among the stacks of the last snapshot. `changed_modules` are directories.
    fn find_changed_stacks(
        &self,
        workspace: &Workspace,
        changes: &PendingChanges,
        changed_modules: &BTreeSet<Arc<Path>>,
    ) -> StackUpdates<DiscoveredStack> {
        let nodes = changed_modules
            .iter()
            .flat_map(|it| self.snapshot.nodes_of_directory(it));
        let with_changed_module: FxHashSet<StackId> = nodes.map(|it| it.stack).collect();
        let with_changed_file = if changes.file_dependencies {
            self.find_changed_file_dependencies()
        } else {
            FxHashSet::default()
        };
        let github = self.snapshot.github();
        let affects_variables = changes_variables(workspace, changes);
        let mut trees = StackTrees::new(workspace, &self.modules);
        let stacks = &self.snapshot.stacks;
        let mut candidates = BTreeSet::from_iter(&with_changed_module | &with_changed_file);
        candidates.extend(&changes.stacks);
        if changes.units || affects_variables {
            candidates = stacks.ids().collect();
        }
        StackUpdates::some(candidates.into_iter().filter_map(|id| {
            let stack = stacks.get_lazy(id)?;
            if let Some(old) = stack.unit.as_ref().filter(|_| changes.units)
                && let Some(unit) = workspace
                    .unit(&stack.directory)
                    .map(|it| stack.view_unit(it))
                && unit != old
            {
                let definition = Arc::new(stack.with_unit(unit));
                let tree = trees.get(&definition);
                return Some((definition, tree));
            }
            if !with_changed_module.contains(&stack.id) {
                let may_have_other_inputs = affects_variables
                    && (may_change_variables(changes, stack)
                        || github.passes_any(&stack.directory, &changes.files))
                    || with_changed_file.contains(&stack.id)
                    || changes.stacks.contains(&stack.id);
                if !may_have_other_inputs {
                    return None;
                }
                trees.reuse(stack);
            }
            Some((stack.definition.clone(), trees.get(stack)))
        }))
    }

    fn find_changed_file_dependencies(&self) -> FxHashSet<StackId> {
        let stacks = self.snapshot.stacks.iter_lazy().as_slice().par_iter();
        let changed = stacks.filter(|stack| !stack.file_dependencies_unchanged());
        changed.map(|stack| stack.id).collect()
    }

    /// Finds the modules to which Terragrunt may add files. Rebuilds each module that joins or leaves
    /// this set.
    fn update_terragrunt_modules(&mut self, workspace: &Workspace) {
        let found = workspace.find_terragrunt_modules(&self.modules);
        let previous = std::mem::replace(&mut self.terragrunt_modules, found);
        let changed = previous.symmetric_difference(&self.terragrunt_modules);
        for directory in changed.cloned().collect::<Vec<_>>() {
            if let Some(module) = self.build_module(&directory) {
                self.modules.insert(directory, module);
            }
        }
    }

    fn rediscover_stacks(
        &self,
        workspace: &Workspace,
        changes: &PendingChanges,
        module_changes: &ModuleChanges,
    ) -> StackUpdates<DiscoveredStack> {
        let mut trees = StackTrees::new(workspace, &self.modules);
        for stack in (self.snapshot.stacks.iter_lazy()).filter(|_| !changes.manifests) {
            if !module_changes.is_set_changed || !trees.may_gain_module(stack) {
                trees.reuse_if_current(stack);
            }
        }
        let mut stacks = discover::discover(workspace, &self.modules);
        if self.is_partial {
            stacks.retain(|stack| workspace.priority_directories.contains(&*stack.directory));
        }
        trees.build_missing(&stacks);
        let updates = stacks.into_iter().map(|stack| {
            let tree = trees.get(&stack);
            (Arc::new(stack), tree)
        });
        StackUpdates {
            stacks: updates.collect(),
            are_all: true,
        }
    }

    fn resolve_inputs(
        &self,
        workspace: &Workspace,
        stacks: StackUpdates<DiscoveredStack>,
    ) -> StackUpdates<StackInput> {
        stacks.map(|(stack, tree)| {
            let input = self.snapshot.sources.resolve(workspace, stack, tree);
            let input = input.with_assumptions(workspace);
            let input = input.with_computed_calls(workspace, &self.modules);
            input.with_old_copies_outdated()
        })
    }

    /// Lists the readable states again if a stack has a new state. Its readers then count as changed.
    fn update_readable_states(&mut self, updates: &mut StackUpdates<StackInput>) {
        let previous = &self.snapshot.stacks;
        let offers_other_state = |input: &StackInput| {
            let old = previous.get_lazy(input.id);
            old.is_none_or(|old| old.offered_states().ne(input.offered_states()))
        };
        let is_count_changed = updates.are_all && updates.stacks.len() != previous.len();
        if !is_count_changed && !updates.stacks.iter().any(offers_other_state) {
            return;
        }
        let mut inputs = BTreeMap::from_iter(updates.stacks.iter().map(|it| (it.id, it)));
        let others = previous.iter_lazy().filter(|_| !updates.are_all);
        let mut others = Vec::from_iter(others.filter(|it| !inputs.contains_key(&it.id)));
        inputs.extend(others.iter().map(|&stack| (stack.id, &***stack)));
        let states = ReadableStates::new(inputs.values().copied());
        others.retain(|it| states.select(&it.outline.read_states) != it.readable_states);
        let readers = others.into_iter().map(|reader| StackInput::clone(reader));
        updates.stacks.extend(readers);
        self.snapshot.outputs.states = states;
    }

    /// Plans the stacks whose inputs changed. Returns their facts.
    fn plan_stacks(
        &mut self,
        workspace: &Workspace,
        changes: &PendingChanges,
        stacks: StackUpdates<DiscoveredStack>,
    ) -> Vec<Arc<StackFacts>> {
        let mut stacks = self.resolve_inputs(workspace, stacks);
        self.update_readable_states(&mut stacks);
        self.snapshot.outputs.cache.clone_from(&workspace.cache);
        let has_scopes = !self.label_ids.is_empty()
            || self.snapshot.settings().all_scopes().next().is_some()
            || stacks.stacks.iter().any(|input| !input.scopes.is_empty());
        let may_change_labels =
            has_scopes || stacks.are_all || changes_variables(workspace, changes);
        let mut facts = self.plan_resolved_stacks(workspace, changes, stacks);
        if !may_change_labels || self.has_frozen_label_ids {
            return facts;
        }
        let label_ids = self.snapshot.find_label_ids(&facts);
        if label_ids != self.label_ids {
            self.label_ids = label_ids;
            let stacks = self.find_stacks_with_new_label_ids();
            let again = self.plan_resolved_stacks(workspace, changes, stacks);
            let ids = FxHashSet::from_iter(again.iter().map(|facts| facts.id));
            facts.retain(|facts| !ids.contains(&facts.id));
            facts.extend(again);
        }
        facts
    }

    fn find_stacks_with_new_label_ids(&self) -> StackUpdates<StackInput> {
        let stacks = self.snapshot.stacks.iter_lazy();
        let stacks = stacks.filter(|it| it.scopes != it.scopes.with_label_ids(&self.label_ids));
        StackUpdates::some(stacks.map(|stack| StackInput::clone(stack)))
    }

    fn plan_resolved_stacks(
        &mut self,
        workspace: &Workspace,
        changes: &PendingChanges,
        stacks: StackUpdates<StackInput>,
    ) -> Vec<Arc<StackFacts>> {
        let snapshot = &self.snapshot;
        let recompute_count = stacks.stacks.len();
        let cache = StackCache::new(workspace, snapshot);

        let planned = stacks.map(|mut input| {
            input.scopes = input.scopes.with_label_ids(&self.label_ids);
            let (states, previous) = (&snapshot.outputs.states, snapshot.stacks.get_lazy(input.id));
            let previous = previous.filter(|_| !changes.stacks.contains(&input.id));
            if let Some(previous) = previous {
                input.overlay = previous.overlay.clone();
                input.readable_states = states.select(&previous.outline.read_states);
                if previous.has_same_inputs(&input) {
                    return (Arc::clone(previous), None);
                }
            }
            input.readable_states = states.clone();
            input.overlay = workspace.overlay.clone();
            let plan = |input: StackInput| {
                let before = previous.and_then(|it| it.if_planned());
                plan_stack(input, &snapshot.registry, before.map(|it| &**it))
            };
            let AnalysedStack { stack, facts } = match &cache {
                Some(cache) => cache.analyse(input, plan),
                None => AnalysedStack::new(plan(input), &snapshot.registry, None),
            };
            // The facts read some bodies, so this must follow them.
            if recompute_count > MAX_ACTIVE_STACKS && stack.if_planned().is_some() {
                stack.drop_root_bodies();
            }
            (Arc::new(stack), Some(Arc::new(facts)))
        });
        let (stacks, facts): (Vec<_>, Vec<_>) = planned.stacks.into_iter().unzip();
        self.snapshot.stacks = if planned.are_all {
            Stacks::new(stacks)
        } else {
            self.snapshot.stacks.with_versions(stacks)
        };
        facts.into_iter().flatten().collect()
    }

    /// Collects the data files of all stacks, and adds those with a new text to the diff.
    fn update_data_files(&mut self, previous: &Stacks, diff: &mut SnapshotDiff) {
        let stacks = &self.snapshot.stacks;
        let has_none = |at: &StackId| {
            previous.lazy(*at).data_files().is_none() && stacks.lazy(*at).data_files().is_none()
        };
        if !diff.stack_list_changed && diff.stacks.iter().all(has_none) {
            return;
        }
        let files = stacks.iter_lazy().filter_map(|it| it.data_files().cloned());
        let files: DataFiles = files.flatten().collect();
        for (path, source) in &files {
            if self
                .snapshot
                .data_files
                .get(path)
                .is_none_or(|old| !old.is_same(source))
            {
                diff.files.insert(path.clone());
            }
        }
        self.snapshot.data_files = Arc::new(files);
    }

    /// Finds the files that no stack reads. Adds those that join or leave this set to the diff.
    fn update_skipped_files(&mut self, diff: &mut SnapshotDiff) {
        let stacks = diff
            .stacks
            .iter()
            .filter_map(|id| self.snapshot.stacks.get_lazy(*id));
        let mut trees = stacks.flat_map(|stack| &stack.tree);
        if !self.has_tofu_files && !trees.any(|tree| tree.has_tofu_files) {
            return;
        }
        self.has_tofu_files = true;
        let skipped = self.snapshot.find_skipped_files(self.modules.values());
        diff.files.extend(
            skipped
                .symmetric_difference(&self.snapshot.skipped_files)
                .cloned(),
        );
        self.snapshot.skipped_files = Arc::new(skipped);
    }

    /// Drops the parsed bodies of stacks that the user no longer edits.
    fn drop_inactive_bodies(&mut self, diff: &SnapshotDiff) {
        if diff.stacks.is_empty() {
            return;
        }
        let stacks = &self.snapshot.stacks;
        let planned: Vec<_> = diff
            .stacks
            .iter()
            .filter_map(|id| stacks.get_lazy(*id).cloned())
            .collect();
        let inactive = if planned.len() > MAX_ACTIVE_STACKS {
            planned
        } else {
            let mut inactive = std::mem::replace(&mut self.active_stacks, planned);
            let active: HashSet<_> = self.active_stacks.iter().map(|it| &it.name).collect();
            inactive.retain(|stack| !active.contains(&stack.name));
            inactive
        };
        inactive.iter().for_each(|it| it.drop_parsed_bodies());
    }
}

fn changes_variables(workspace: &Workspace, changes: &PendingChanges) -> bool {
    let passed = &workspace.listing.passed_files.paths;
    let has_values = |path: &Arc<Path>| has_variable_values(path) || passed.contains(&**path);
    changes.github
        || changes.editor_variables
        || changes.layout
        || changes.files.iter().any(has_values)
}

/// Whether a change may give the variables or the backend of a stack other values.
fn may_change_variables(changes: &PendingChanges, stack: &StackInput) -> bool {
    changes.github
        || changes.editor_variables
        // The user may pass any such file to any stack.
        || changes.files.iter().any(|path| has_variable_values(path) || stack.is_passed(path))
}

/// Whether a file gives values to variables, by its name.
fn has_variable_values(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name == WORKSPACE_FILE || is_variables_file(&name)
}

#[cfg(test)]
mod tests {
    use super::Analyzer;
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use crate::fixture::Fixture;
    use crate::identity::IdentityRegistry;
    use crate::inputs::project::Workspace;

    const STACKS: &str = r#"
#- a/main.tf
module "m" {
  source = "../m"
}
resource "aws_sqs_queue" "q" {}
#- a/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
#- b/main.tf
resource "aws_sqs_queue" "q" {}
module "m" {
  source = "../m"
}
#- b/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
#- m/main.tf
resource "aws_vpc" "v" {}
"#;

    #[test]
    fn a_partial_snapshot_has_only_final_results() {
        let fixture = Fixture::new(STACKS);
        let registry = Arc::new(IdentityRegistry::built_in());
        let root = fixture.path("");
        let mut workspace = Workspace::open_without_states(&root, registry, Arc::default());
        let mut analyzer = Analyzer::default();
        let first = ["b", "m"].map(|it| fixture.path(it));
        workspace.load_first(BTreeSet::from(first));
        assert!(!workspace.is_loaded());
        let snapshot = analyzer.update(&mut workspace).0;
        let names: Vec<_> = snapshot.stacks.plan_all().map(|it| &*it.name).collect();
        assert_eq!(names, ["b"]);
        assert_eq!(snapshot.duplicates().count(), 0);
        let files = snapshot.editable_files();
        let files: Vec<_> = files.map(|it| snapshot.relative(&it.path)).collect();
        // Stacks that are not loaded yet may use the module.
        assert_eq!(files, [Box::<str>::from("b/main.tf")]);

        // Edits count while states are loaded.
        let text = "data \"aws_sqs_queue\" \"q\" {}\n";
        let path = fixture.path("b/main.tf");
        workspace.open_document(&path, crate::base::text::Source::new(text));
        let snapshot = analyzer.update(&mut workspace).0;
        assert!(snapshot.stacks[0].rows[0].planned_claim().is_none());
        workspace.close_document(&path);

        workspace.load_all();
        assert!(workspace.is_loaded());
        let (snapshot, diff) = analyzer.update(&mut workspace);
        assert!(diff.stack_list_changed);
        assert_eq!(snapshot.stacks.len(), 2);
        assert_eq!(snapshot.duplicates().count(), 1);
        assert_eq!(snapshot.editable_files().count(), 3);
    }

    #[test]
    fn dependencies_are_updated_when_an_owner_is_renamed() {
        let arn = "arn=arn:aws:sqs:eu-west-1:111122223333:q";
        let rows = |names: [&str; 2]| {
            names
                .map(|it| format!("aws_sqs_queue.{it} {arn}\n"))
                .concat()
        };
        let text = format!(
            "#- owner/terraform.tfstate\n{}#- reader/terraform.tfstate\n\
             data.aws_sqs_queue.q {arn}\n",
            rows(["a", "b"])
        );
        let fixture = Fixture::new(&text);
        let owners = |snapshot: &super::Snapshot| -> Vec<String> {
            let edges = snapshot.dependencies_of(snapshot.stacks[1].id).iter();
            edges
                .map(|dependency| {
                    snapshot
                        .address(dependency.owner.row().unwrap())
                        .to_string()
                })
                .collect()
        };
        let mut workspace = fixture.workspace();
        let mut analyzer = Analyzer::default();
        assert_eq!(
            owners(&analyzer.update(&mut workspace).0),
            ["aws_sqs_queue.a", "aws_sqs_queue.b"]
        );
        let path = fixture.path("owner/terraform.tfstate");
        let state = crate::fixture::state_json("owner", &rows(["z", "b"]));
        std::fs::write(&path, state).unwrap();
        workspace.reload_paths(&BTreeSet::from([path]));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        assert_eq!(diff.stacks, BTreeSet::from([snapshot.stacks[0].id]));
        assert!(diff.dependencies_changed);
        assert_eq!(owners(&snapshot), ["aws_sqs_queue.b", "aws_sqs_queue.z"]);
    }
}
