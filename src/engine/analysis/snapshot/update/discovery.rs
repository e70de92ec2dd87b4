//! Determines which stacks a change may affect, so that an incremental update can skip the rest.
//!
//! Editing a resource in `modules/db` only affects the stacks that call that module. Adding a
//! `backend` block, however, can turn a directory into a stack, so it causes all stacks to be
//! discovered again.

use gantrycd_inputs::project::discover::Discovery;
use gantrycd_inputs::project::{
    ModuleTree, PendingChanges, StackDefinition, StackId, StackTrees, Workspace, discover,
};
use rayon::prelude::*;
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use super::AnalysisCache;
use super::inputs::InputChanges;
use super::modules::ModuleChanges;

/// The stacks whose inputs may have changed.
pub(super) struct StackUpdates<T> {
    pub(super) stacks: Vec<T>,
    /// Whether `stacks` is the complete, ordered list. If not, the previous snapshot's other stacks
    /// are kept.
    pub(super) are_all: bool,
}

/// A stack's definition and module tree, before its variables and backend have been resolved.
pub(super) type DiscoveredStack = (Arc<StackDefinition>, Option<Arc<ModuleTree>>);

impl<T: Send> StackUpdates<T> {
    pub(super) fn some(stacks: impl IntoIterator<Item = T>) -> Self {
        Self {
            stacks: stacks.into_iter().collect(),
            are_all: false,
        }
    }

    /// Maps the stacks in parallel. Rayon handles a single stack on the calling thread.
    pub(super) fn map<U: Send>(self, update: impl Fn(T) -> U + Send + Sync) -> StackUpdates<U> {
        StackUpdates {
            stacks: self.stacks.into_par_iter().map(update).collect(),
            are_all: self.are_all,
        }
    }
}

impl AnalysisCache {
    /// Lists the stacks that may need to be planned again, rerunning discovery if the set of stacks
    /// may have changed.
    pub(super) fn discover_stacks(
        &mut self,
        workspace: &Workspace,
        changes: &PendingChanges,
        module_changes: &ModuleChanges,
        inputs: &InputChanges,
    ) -> StackUpdates<DiscoveredStack> {
        if module_changes.affects_discovery
            || changes.states_or_listing
            || changes.manifests
            || changes.layout
        {
            self.update_terragrunt_modules(workspace);
            return self.rediscover_stacks(workspace, changes, module_changes);
        }
        self.update_unused_directories(&module_changes.directories);
        self.find_changed_stacks(workspace, changes, &module_changes.directories, inputs)
    }

    /// Refreshes the edited modules in the list of directories that no stack uses. Entries are only
    /// added or removed when stacks are rediscovered.
    fn update_unused_directories(&mut self, changed: &BTreeSet<Arc<Path>>) {
        let unused = &mut self.snapshot.unused_directories;
        for directory in changed {
            if let Ok(position) = unused.binary_search_by_key(&directory, |it| &it.module.directory)
                && let Some(module) = self.modules.get(directory)
            {
                Arc::make_mut(unused)[position].module = module.clone();
            }
        }
    }

    /// Selects the stacks in the previous snapshot whose modules, inputs or Terragrunt unit may
    /// have changed. `changed_modules` contains module directories.
    fn find_changed_stacks(
        &self,
        workspace: &Workspace,
        changes: &PendingChanges,
        changed_modules: &BTreeSet<Arc<Path>>,
        inputs: &InputChanges,
    ) -> StackUpdates<DiscoveredStack> {
        let nodes = changed_modules
            .iter()
            .flat_map(|it| self.snapshot.nodes_of_directory(it));
        let with_changed_module: FxHashSet<StackId> = nodes.map(|it| it.stack).collect();
        let mut with_other_inputs = inputs.find_stacks(&self.snapshot);
        with_other_inputs.extend(&changes.stacks);
        if changes.file_dependencies {
            with_other_inputs.extend(self.find_changed_file_dependencies());
        }
        let mut trees = StackTrees::new(workspace, &self.modules);
        let stacks = &self.snapshot.stacks;
        let mut candidates: BTreeSet<_> = (&with_changed_module | &with_other_inputs)
            .into_iter()
            .collect();
        candidates.extend(stacks.ids().take_while(|_| changes.units));
        for directory in &changes.edited_units {
            let own = stacks
                .iter_lazy()
                .filter(|it| it.directory.as_os_str() == directory.as_os_str());
            candidates.extend(own.map(|stack| stack.id));
        }
        let has_new_units = changes.units || !changes.edited_units.is_empty();
        StackUpdates::some(candidates.into_iter().filter_map(|id| {
            let stack = stacks.get_lazy(id)?;
            if let Some(old) = stack.unit.as_ref()
                && has_new_units
                && let Some(unit) = workspace
                    .unit(&stack.directory)
                    .map(|it| stack.unit_marked_if_outdated(it))
                && unit != old
            {
                let definition = Arc::new(stack.with_unit(unit));
                let tree = trees.get(&definition);
                return Some((definition, tree));
            }
            if !with_changed_module.contains(&stack.id) {
                if !with_other_inputs.contains(&stack.id) {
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

    fn rediscover_stacks(
        &mut self,
        workspace: &Workspace,
        changes: &PendingChanges,
        module_changes: &ModuleChanges,
    ) -> StackUpdates<DiscoveredStack> {
        let mut trees = StackTrees::new(workspace, &self.modules);
        if !changes.manifests {
            for stack in self.snapshot.stacks.iter_lazy() {
                if !module_changes.is_set_changed || !trees.may_gain_module(stack) {
                    trees.reuse_if_current(stack);
                }
            }
        }
        let Discovery {
            stacks,
            unused_directories,
            mut skipped_directories,
        } = discover::discover(workspace, &self.modules);
        self.snapshot.unused_directories = unused_directories.into();
        let checkouts = workspace.repositories().copies.iter();
        skipped_directories.extend(checkouts.map(|it| Arc::from(&**it)));
        self.snapshot.skipped_copies = skipped_directories.into();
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
}
