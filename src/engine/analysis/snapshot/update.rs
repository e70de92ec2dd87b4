//! Incrementally updates the snapshot (the immutable analysis of all stacks) after a change, so
//! that an editor can reanalyze on every keystroke.
//!
//! An edit invalidates its file, that file's module, the stacks that use the module, and those
//! stacks' claims on cloud objects. A new state also invalidates the stacks that read its outputs.
//! Everything else is reused. Stack discovery only runs again if the edit could add or remove a
//! stack, or if the workspace's file listing or states changed.
//!
//! An affected stack is planned again as a whole, meaning that we predict its next apply from
//! scratch, because reusing the results of its unchanged modules costs as much time as it saves.
//! Invalidation is written by hand, since a framework such as salsa would replace little code and
//! add bookkeeping to every value. In return, tests have to compare each updated snapshot with a
//! fresh one.

mod discovery;
mod draft;
mod edited_copy;
mod inputs;
mod modules;
mod planning;
mod reviewed_plans;

use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_base::versions::Versions;
use gantrycd_claims::{ClaimIndex, OtherStacks, SharedKey};
use gantrycd_inputs::config::{ConfigFile, Module};
use gantrycd_inputs::github::paths::owning_directory;
use gantrycd_inputs::project::{PendingChanges, StackId, Workspace, is_module_file};
use gantrycd_inputs::settings::LabelIds;
use gantrycd_plan::{DataFiles, LazyStack, Stack, Stacks};
use rustc_hash::FxHashMap;

use super::diff::SnapshotDiff;
use super::skipped_files::find_skipped_files;
use super::units::UnitIndex;
use crate::snapshot::Snapshot;
use crate::snapshot::interrupt::Interrupt;
use crate::snapshot::merge::Merge;
use discovery::{DiscoveredStack, StackUpdates};
use inputs::InputChanges;
use reviewed_plans::ReviewedPlans;

pub use draft::Draft;
pub use edited_copy::EditedFiles;

/// An update that touches more stacks than this is treated as a branch switch instead of an edit.
/// To save memory, the stacks' resource instances are then packed into a compact encoding and their
/// parsed block bodies are dropped.
pub const MAX_ACTIVE_STACKS: usize = 64;

/// Analyzes a workspace once, without keeping anything for later updates.
pub fn analyze(workspace: &mut Workspace) -> Snapshot {
    Analyzer::default().update(workspace).0
}

/// Reanalyzes a workspace after each change, reusing the results that are still valid.
#[derive(Clone, Default)]
pub struct Analyzer {
    cache: Option<AnalysisCache>,
    other_stacks: Arc<OtherStacks>,
}

impl Analyzer {
    /// Sets the stacks from other repositories that the next update will use.
    pub fn set_other_stacks(&mut self, workspace: &mut Workspace, new: &Arc<OtherStacks>) {
        workspace.pending_changes.other_stacks |= !Arc::ptr_eq(&self.other_stacks, new);
        self.other_stacks = new.clone();
    }

    /// Sets the base revision's contents of the files that have changed since then, for use in an
    /// editor. Does nothing before the first update.
    pub fn set_base(&mut self, workspace: &mut Workspace, base: Option<&Overlay>) {
        if let Some(cache) = &mut self.cache {
            cache.snapshot.set_base(workspace, base);
        }
    }

    /// Returns a copy for use on another thread. The copy forgets which stacks are being edited, so
    /// that it doesn't drop the shared parsed bodies that the next keystroke needs.
    pub fn fork(&self) -> Self {
        let mut copy = self.clone();
        if let Some(cache) = &mut copy.cache {
            cache.active_stacks.clear();
        }
        copy
    }

    /// Starts a review, which is a comparison with the base revision. Subsequent updates keep their
    /// plans for the next review. They also leave the IDs behind scope labels unchanged, so that an
    /// object has the same ID in every revision.
    pub(crate) fn start_review(&mut self) {
        if let Some(cache) = &mut self.cache {
            cache.purpose = Purpose::Review;
        }
    }

    /// Stores a plan that was computed elsewhere, so that a later update in the review doesn't have
    /// to repeat it.
    pub(crate) fn keep_reviewed_plan(&self, plan: Stack) {
        if let Some(cache) = &self.cache {
            cache.keep_reviewed_plan(plan);
        }
    }

    /// Drops the stored plans that the finished review didn't use. Must not be called after an
    /// interrupted review.
    pub fn end_review(&self) {
        if let Some(cache) = &self.cache {
            cache.reviewed_plans.drop_unused();
        }
    }

    pub(crate) fn last_snapshot(&self) -> Option<&Snapshot> {
        Some(&self.cache.as_ref()?.snapshot)
    }

    /// Analyzes a branch that is behind its base, using the files that merging the two would
    /// produce.
    pub(crate) fn update_merge(
        &mut self,
        workspace: &mut Workspace,
        merge: &Arc<Merge>,
    ) -> (Snapshot, SnapshotDiff) {
        let cache = self
            .cache
            .get_or_insert_with(|| AnalysisCache::new(workspace));
        if cache.snapshot.merge.replace(merge.clone()).is_none() {
            cache.merged_plans.drop_unused();
        }
        cache.purpose = Purpose::Merge;
        self.update(workspace)
    }

    /// Analyzes whatever changed since the last call. Returns the new snapshot and how it differs
    /// from the previous one.
    pub fn update(&mut self, workspace: &mut Workspace) -> (Snapshot, SnapshotDiff) {
        if let Some(cache) = &mut self.cache {
            cache.snapshot.edits.drop_saved_files(workspace);
        }
        if let Some(cache) = &self.cache
            && workspace.pending_changes.is_empty()
        {
            return (cache.snapshot.clone(), SnapshotDiff::default());
        }
        // Take the cache out, so that if this update panics, the next one starts from scratch.
        let mut cache = self
            .cache
            .take()
            .unwrap_or_else(|| AnalysisCache::new(workspace));
        let previous = cache.snapshot.stacks.clone();
        let (mut changes, inputs, stacks) = cache.read_changes(workspace);
        let facts = cache.plan_stacks(workspace, &changes, &inputs, stacks);
        cache.update_unit_index(
            workspace,
            &mut changes,
            &previous,
            facts.iter().map(|it| it.id),
        );
        let has_new_listing = cache.is_new || changes.states_or_listing || changes.layout;
        cache.is_new = false;
        let mut diff = cache.snapshot.update_indexes(&previous, facts);
        cache
            .snapshot
            .update_elsewhere(&self.other_stacks, &mut diff);
        if changes.file_dependencies {
            // Comparing two stacks that write to the same state reads data files that their plans
            // may not depend on, so recheck every shared state.
            let states = cache.snapshot.claims.states.shared_addresses();
            diff.shared.extend(states.cloned().map(SharedKey::State));
        }
        if changes.states_or_listing {
            diff.add_renewed(&previous, &cache.snapshot.stacks);
        }
        diff.files = changes.files;
        cache.update_data_files(&previous, &mut diff);
        cache.update_skipped_files(workspace, &mut diff);
        cache
            .snapshot
            .update_unread_paths(workspace, has_new_listing, &mut diff);
        cache.pack_inactive_stacks(&diff);

        let snapshot = cache.snapshot.clone();
        self.cache = Some(cache);
        (snapshot, diff)
    }

    /// Allows `interrupt` to abort subsequent updates. An aborted update discards the analyzer's
    /// cached results.
    pub fn set_interrupt(&mut self, interrupt: &Interrupt) {
        if let Some(cache) = &mut self.cache {
            cache.interrupt = interrupt.clone();
        }
    }

    /// Runs an [`Self::update`] that `interrupt` can abort, unless it is the first update. If
    /// aborted, restores the analyzer, leaves the changes pending and returns `None`.
    pub fn try_update(
        &mut self,
        workspace: &mut Workspace,
        interrupt: &Interrupt,
    ) -> Option<(Snapshot, SnapshotDiff)> {
        // Terragrunt units report each change only once, so collect their changes before taking the
        // backup.
        workspace.update_units();
        let before = (self.clone(), workspace.pending_changes.clone());
        self.set_interrupt(interrupt);
        let result = Interrupt::catch(|| self.update(workspace));
        match result {
            Some(_) => self.set_interrupt(&Interrupt::default()),
            None => (*self, workspace.pending_changes) = before,
        }
        result
    }
}

/// Why stacks are being planned, which determines whether the plans are stored for reuse. Plans for
/// an ordinary edit aren't.
#[derive(Clone, Copy, PartialEq)]
enum Purpose {
    Edit,
    Merge,
    Review,
}

/// The latest snapshot, plus the intermediate results needed to update it incrementally.
#[derive(Clone)]
struct AnalysisCache {
    snapshot: Snapshot,
    modules: HashMap<Arc<Path>, Arc<Module>>,
    /// Each module's configuration files, keyed by directory.
    files_by_module: FxHashMap<Arc<Path>, ModuleFiles>,
    /// The directories of the modules that Terragrunt may add files to.
    terragrunt_modules: HashSet<Arc<Path>>,
    /// Whether everything must be built from scratch, because no update has finished yet or the set
    /// of enabled providers changed.
    is_new: bool,
    interrupt: Interrupt,
    /// The stacks affected by the last edit, whose parsed bodies are kept in memory.
    active_stacks: Vec<Arc<LazyStack>>,
    label_ids: LabelIds,
    purpose: Purpose,
    merged_plans: ReviewedPlans,
    reviewed_plans: ReviewedPlans,
    /// Whether the ID behind some scope label is only known from `import` blocks, in which case
    /// editing any stack may change it.
    has_imported_labels: bool,
    /// Whether any stack has contained `.tofu` files so far. Without them, Terraform and OpenTofu
    /// read the same files.
    has_tofu_files: bool,
}

/// One module's files by path, with `None` for an unreadable file.
type ModuleFiles = FxHashMap<Arc<Path>, Option<Arc<ConfigFile>>>;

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
                merge: None,
                files: Default::default(),
                edits: Default::default(),
                data_files: Arc::default(),
                symlinks: Arc::default(),
                module_nodes: Default::default(),
                sources: Arc::default(),
                outputs: Default::default(),
                cache: None,
                query_cache: Arc::default(),
                unread_paths: Arc::default(),
                missing_content: Arc::default(),
                unused_directories: Arc::default(),
                skipped_files: Arc::default(),
                skipped_copies: Arc::default(),
                units: Arc::default(),
                packages: Arc::default(),
            },
            modules: HashMap::new(),
            files_by_module: FxHashMap::default(),
            terragrunt_modules: HashSet::new(),
            is_new: true,
            interrupt: Interrupt::default(),
            active_stacks: Vec::new(),
            label_ids: LabelIds::new(),
            purpose: Purpose::Edit,
            merged_plans: ReviewedPlans::default(),
            reviewed_plans: ReviewedPlans::default(),
            has_imported_labels: false,
            has_tofu_files: false,
        }
    }

    /// Takes the workspace's pending changes and updates the files, input sources and modules.
    /// Returns the changes along with the stacks that may need to be planned again.
    fn read_changes(
        &mut self,
        workspace: &mut Workspace,
    ) -> (PendingChanges, InputChanges, StackUpdates<DiscoveredStack>) {
        workspace.update_units();
        let mut changes = std::mem::take(&mut workspace.pending_changes);
        // A fresh cache needs every file. On startup, the changes already list them all.
        if self.is_new && !changes.files.iter().eq(workspace.config_files.keys()) {
            changes.files = workspace.config_files.keys().cloned().collect();
        }
        // Changing one GitHub settings file or workflow can affect the findings in all of them.
        changes.github |= changes
            .files
            .iter()
            .any(|path| owning_directory(path).is_some());
        changes.github |= changes.file_dependencies && self.snapshot.github().has_changed_scripts();
        if changes.github {
            changes.files.extend(self.snapshot.github().paths().clone());
        }

        self.snapshot.packages = workspace.packages.clone();
        self.load_changed_files(workspace, &changes);
        let inputs = self.update_input_sources(workspace, &changes);
        self.update_registry(workspace);
        let module_changes = self.update_modules(&changes);
        let stacks = self.discover_stacks(workspace, &changes, &module_changes, &inputs);
        (changes, inputs, stacks)
    }

    /// Copies changed files into the snapshot.
    fn load_changed_files(&mut self, workspace: &Workspace, changes: &PendingChanges) {
        for (path, entry) in workspace.find_config_files(&changes.files) {
            self.snapshot.track_edit(path, entry);
            match entry.and_then(|it| it.file()) {
                Some(file) => _ = self.snapshot.files.insert(path.clone(), file.clone()),
                None => _ = self.snapshot.files.remove(path),
            }
            if !is_module_file(path) {
                continue;
            }
            let Some(directory) = path.parent() else {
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
        if self.is_new || changes.states_or_listing {
            let links = workspace.listing.symlinks.iter();
            let links =
                links.map(|(path, target)| (path.as_path().into(), target.as_path().into()));
            self.snapshot.symlinks = Arc::new(links.collect());
        }
    }

    /// Enables or disables providers according to the settings. If that changes the registry, no
    /// stack can be reused.
    fn update_registry(&mut self, workspace: &Workspace) {
        // Disable a provider only if every repository does, so that one repository can't hide
        // another's findings.
        let top_directories = workspace.top_directories();
        let files = top_directories
            .iter()
            .map(|top| workspace.workspace_file.at(top));
        let registry = workspace.registry.without(|provider| {
            files
                .clone()
                .all(|it| it.settings.identity.is_off(provider))
        });
        if registry != *self.snapshot.registry {
            self.snapshot.registry = Arc::new(registry);
            self.snapshot.stacks = Stacks::default();
            (self.merged_plans, self.reviewed_plans) = Default::default();
            self.is_new = true;
        }
    }

    /// Updates the index of Terragrunt units, and marks broken Terragrunt files as changed if their
    /// findings may differ.
    fn update_unit_index(
        &mut self,
        workspace: &Workspace,
        changes: &mut PendingChanges,
        previous: &Stacks,
        changed: impl Iterator<Item = StackId>,
    ) {
        let old = &self.snapshot.units;
        let stacks = &self.snapshot.stacks;
        let updated = if changes.units || !previous.has_same_ids(stacks) || self.is_new {
            None
        } else if changes.edited_units.is_empty() {
            return;
        } else {
            old.updated(
                workspace,
                Versions {
                    old: previous,
                    new: stacks,
                },
                changed,
            )
        };
        let units = updated.unwrap_or_else(|| UnitIndex::new(workspace, stacks));
        changes.files.extend(units.changed_broken_files(old));
        self.snapshot.units = Arc::new(units);
    }

    /// Collects the data files of all stacks, and adds those with new contents to `diff`.
    fn update_data_files(&mut self, previous: &Stacks, diff: &mut SnapshotDiff) {
        let stacks = &self.snapshot.stacks;
        let has_same_files = |id: &StackId| {
            let old = previous.lazy(*id).data_files().into_iter().flatten();
            let new = stacks.lazy(*id).data_files().into_iter().flatten();
            let [old, new] =
                [old, new].map(|files| files.map(|(path, source)| (path, source.text())));
            old.eq(new)
        };
        if !diff.stack_list_changed && diff.stacks.iter().all(has_same_files) {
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

    /// Recomputes the set of files that no stack reads, and adds files that entered or left the set
    /// to `diff`.
    fn update_skipped_files(&mut self, workspace: &Workspace, diff: &mut SnapshotDiff) {
        let stacks = diff
            .stacks
            .iter()
            .filter_map(|id| self.snapshot.stacks.get_lazy(*id));
        let mut trees = stacks.flat_map(|stack| &stack.tree);
        self.has_tofu_files = self.has_tofu_files || trees.any(|tree| tree.has_tofu_files);
        let modules = self.modules.values().take_while(|_| self.has_tofu_files);
        let skipped = find_skipped_files(&self.snapshot, modules, &workspace.listing.ignored_files);
        diff.files.extend(
            skipped
                .symmetric_difference(&self.snapshot.skipped_files)
                .cloned(),
        );
        self.snapshot.skipped_files = Arc::new(skipped);
    }

    /// Frees memory for stacks that are no longer being edited, by dropping their parsed bodies and
    /// packing their resource instances.
    fn pack_inactive_stacks(&mut self, diff: &SnapshotDiff) {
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
        // After a bulk update, the stacks it planned are already packed.
        let earlier = inactive.iter().filter(|it| !diff.stacks.contains(&it.id));
        let packed = earlier
            .filter_map(|it| stacks.get_lazy(it.id))
            .map(|stack| Arc::new(LazyStack::clone(stack).into_packed(&self.snapshot.registry)));
        self.snapshot.stacks = stacks.with_versions(packed);
    }
}
