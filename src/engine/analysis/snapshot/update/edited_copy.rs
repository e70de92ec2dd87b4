//! Builds a copy of a snapshot in which some files have different contents.
//!
//! This is how a fix, such as a new `moved` block, is tried out before it is offered. Unlike a
//! normal update, it works without a workspace, so it can't discover new stacks or load additional
//! modules. The original snapshot's caches are left untouched.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{FileVersion, Overlay};
use gantrycd_inputs::config::{ConfigFile, Module};
use gantrycd_inputs::project::{StackDefinition, StackId, StackInput, is_module_file};
use gantrycd_inputs::settings::Settings;
use gantrycd_plan::{LazyStack, StackOutline, plan_stack, with_address_outputs};
use rustc_hash::FxHashMap;

use super::MAX_ACTIVE_STACKS;
use super::discovery::StackUpdates;
use super::inputs::InputChanges;
use crate::snapshot::Snapshot;
use crate::snapshot::diff::SnapshotDiff;
use crate::snapshot::stack_cache::AnalyzedStack;

/// New versions of files, by path.
pub type EditedFiles = BTreeMap<Arc<Path>, Arc<ConfigFile>>;

/// The edited version of each module, keyed by a pointer to the original.
type EditedModules = FxHashMap<*const Module, Arc<Module>>;

impl Snapshot {
    /// Returns a copy of the snapshot with `files` replaced, and how it differs from the original.
    /// Stacks that use one of the files are predicted from their configuration, because any saved
    /// plan they have would be outdated.
    ///
    /// # Errors
    ///
    /// Returns the ID of a stack that can't be updated this way, for example because the edit
    /// changes its state address or makes it call an additional module.
    pub fn with_files(&self, files: &EditedFiles) -> Result<(Self, SnapshotDiff), StackId> {
        let mut copy = self.clone();

        copy.units = Arc::new(self.units.with_files(files.values()));
        let stacks: BTreeSet<_> = files
            .values()
            .flat_map(|it| copy.replace_file(it))
            .collect();
        let mut modules = EditedModules::default();
        let mut updates = StackUpdates::some([]);
        for id in stacks {
            let input = copy
                .edit_input(self.stacks.lazy(id), files, &mut modules)
                .ok_or(id)?;
            updates.stacks.push(with_address_outputs(input));
        }
        copy.update_readable_states(&mut updates);

        let overlay = build_overlay(files).with_versions(self.merged_files());
        let is_bulk_change = updates.stacks.len() > MAX_ACTIVE_STACKS;
        let planned = updates.map(|mut input| {
            input.readable_states = copy.outputs.states.clone();
            input.overlay = overlay.clone();
            let before = self.stacks.lazy(input.id).if_planned();
            let stack = plan_stack(input, &self.registry, before.map(|it| &**it));
            let AnalyzedStack { mut stack, facts } =
                AnalyzedStack::new(stack, &self.registry, None);
            if is_bulk_change {
                stack.drop_root_bodies();
                stack = stack.into_packed(&self.registry);
            }
            (Arc::new(stack), Arc::new(facts))
        });
        let (stacks, facts): (Vec<_>, Vec<_>) = planned.stacks.into_iter().unzip();
        Arc::make_mut(&mut copy.units).add_generated_files(&stacks);
        copy.stacks = self.stacks.with_versions(stacks);
        let mut diff = copy.update_indexes(&self.stacks, facts);
        if let Some(elsewhere) = &self.elsewhere {
            copy.update_elsewhere(&elsewhere.others, &mut diff);
        }
        Ok((copy, diff))
    }

    /// Plans one stack using the `scopes` from different settings, and returns the resulting
    /// outline.
    pub fn plan_with_scopes(&self, stack: &LazyStack, settings: &Settings) -> StackOutline {
        let input = stack.pinned_input().with_scopes_of(settings);
        self.query(("scopes", input.scopes.clone()), stack, || {
            let planned = plan_stack(input, &self.registry, None);
            LazyStack::planned(planned, &self.registry, None).outline
        })
    }

    /// Replaces a file in the snapshot with a new version, and returns the stacks that may read it.
    fn replace_file(&mut self, file: &Arc<ConfigFile>) -> BTreeSet<StackId> {
        let path = &file.path;
        self.files.insert(path.clone(), file.clone());
        self.edits.follow_file(file);
        let mut stacks = self.stacks_of(file);
        if is_module_file(path) {
            return stacks;
        }
        let readers = self
            .stacks
            .iter_lazy()
            .filter(|stack| stack.read_paths().any(|read| read == *path));
        stacks.extend(readers.map(|stack| stack.id));
        if self.sources.has_file(path) {
            let names = Arc::make_mut(&mut self.sources).replace_file(file);
            let path = path.clone();
            stacks.extend(InputChanges::File { path, names }.find_stacks(self));
        } else if let Some(repository) = self.github().of_file(path) {
            let applied = self
                .stacks
                .iter_lazy()
                .filter(|it| repository.applies.contains_key(&*it.directory));
            stacks.extend(applied.map(|stack| stack.id));
            let files = self.github().paths().iter().filter_map(|it| self.file(it));
            let caches = self
                .github()
                .iter()
                .filter_map(|it| Some((it.root.clone(), it.cache.clone()?)));
            let github = self.github().updated(files, &caches.collect());
            Arc::make_mut(&mut self.sources).github = Arc::new(github);
        }
        stacks
    }

    /// Rebuilds a stack's input from the edited files, which must already be in the snapshot.
    /// Returns `None` if the stack's state address changes, it calls an additional module, or its
    /// Terragrunt unit can't be evaluated.
    fn edit_input(
        &self,
        old: &StackInput,
        files: &EditedFiles,
        modules: &mut EditedModules,
    ) -> Option<StackInput> {
        let Some(tree) = &old.tree else {
            return Some(old.clone());
        };
        let mut definition = StackDefinition::clone(old);
        if let Some(unit) = &old.unit {
            definition = old.with_unit(old.unit_marked_if_outdated(&self.evaluate_unit(unit)?));
        }
        definition.plan = None;
        let root = definition.unit.as_ref().map(|unit| &unit.module);
        let tree = tree.with_edited_modules(root, |module| {
            let known = modules.entry(Arc::as_ptr(module));
            known.or_insert_with(|| edit_module(module, files)).clone()
        })?;
        let new = self.sources.resolve_again(old, definition, tree);
        (new.find_state_address() == old.find_state_address()).then_some(new)
    }
}

fn edit_module(module: &Arc<Module>, files: &EditedFiles) -> Arc<Module> {
    if !module.files.iter().any(|it| files.contains_key(&it.path)) {
        return module.clone();
    }
    let versions = module
        .files
        .iter()
        .map(|old| files.get(&old.path).unwrap_or(old));
    Arc::new(Module::new(
        module.directory.clone(),
        versions.cloned().collect(),
        module.missing_files,
    ))
}

/// Builds an overlay so that functions such as `file` see the edited contents.
fn build_overlay(files: &EditedFiles) -> Overlay {
    let data_files = files.values().filter(|file| !is_module_file(&file.path));
    let versions = data_files.map(|file| {
        let bytes = file.source().text().as_bytes();
        (file.path.to_path_buf(), FileVersion::Content(bytes.into()))
    });
    Overlay::new(versions.collect())
}
