//! Updates a snapshot after a change.
//!
//! An edit invalidates its file, the module of that file, the stacks that use the module, and the
//! claims of these stacks. A new state also invalidates the stacks that read its outputs.
//! Everything else is reused. Stacks are discovered again only if the edit could add or remove one,
//! or if the files in the workspace changed.
//!
//! An edit plans its whole stack again: reusing the results of its unchanged modules costs as much
//! time as it saves. A framework such as salsa would replace little code here, and attach
//! bookkeeping to every value. The price is that tests compare each updated snapshot with a fresh
//! one.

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

/// If an update touches more stacks than this, it is a branch switch, not an edit: their rows are
/// packed, and the parsed bodies of their blocks are dropped.
pub const MAX_ACTIVE_STACKS: usize = 64;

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
    pub fn set_other_stacks(&mut self, workspace: &mut Workspace, new: &Arc<OtherStacks>) {
        workspace.pending_changes.other_stacks |= !Arc::ptr_eq(&self.other_stacks, new);
        self.other_stacks = new.clone();
    }

    /// Sets the texts that changed files have in the base of an editor. It needs a first update.
    pub fn set_base(&mut self, workspace: &mut Workspace, base: Option<&Overlay>) {
        if let Some(cache) = &mut self.cache {
            cache.snapshot.set_base(workspace, base);
        }
    }

    /// A copy for another thread. It never drops the parsed bodies that the next key press needs.
    pub fn fork(&self) -> Self {
        let mut copy = self.clone();
        if let Some(cache) = &mut copy.cache {
            cache.active_stacks.clear();
        }
        copy
    }

    /// Makes the following updates keep their plans for the next review, the comparison with an
    /// older revision. The ids of labels stay as they are, so that an object has one id in all
    /// revisions.
    pub(crate) fn start_review(&mut self) {
        if let Some(cache) = &mut self.cache {
            cache.purpose = Purpose::Review;
        }
    }

    /// Hands over a plan that a later update of the review would otherwise make again.
    pub(crate) fn keep_reviewed_plan(&self, plan: Stack) {
        if let Some(cache) = &self.cache {
            cache.keep_reviewed_plan(plan);
        }
    }

    /// Drops the kept plans that a review has not needed. A stopped review must not call it.
    pub fn end_review(&self) {
        if let Some(cache) = &self.cache {
            cache.reviewed_plans.drop_unused();
        }
    }

    pub(crate) fn last_snapshot(&self) -> Option<&Snapshot> {
        Some(&self.cache.as_ref()?.snapshot)
    }

    /// Analyses the merged files of a branch that is behind.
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

    /// Analyses what changed since the last call. Returns the new snapshot, and how it differs from
    /// the last one.
    pub fn update(&mut self, workspace: &mut Workspace) -> (Snapshot, SnapshotDiff) {
        if let Some(cache) = &mut self.cache {
            cache.snapshot.edits.drop_saved_files(workspace);
        }
        if let Some(cache) = &self.cache
            && workspace.pending_changes.is_empty()
        {
            return (cache.snapshot.clone(), SnapshotDiff::default());
        }
        // If this update panics, the next one starts without a cache.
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
            // The comparison of two writers reads data files that their plans may not need.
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

    /// Lets an interrupt stop the following updates. The analyzer is then useless.
    pub fn set_interrupt(&mut self, interrupt: &Interrupt) {
        if let Some(cache) = &mut self.cache {
            cache.interrupt = interrupt.clone();
        }
    }

    /// Runs an [`Self::update`] that an interrupt can stop, unless it is the first one. If it is
    /// stopped, its changes stay pending.
    pub fn try_update(
        &mut self,
        workspace: &mut Workspace,
        interrupt: &Interrupt,
    ) -> Option<(Snapshot, SnapshotDiff)> {
        // The units report each of their changes only once.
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

/// Why stacks are planned. The plans of an edit are not needed again.
#[derive(Clone, Copy, PartialEq)]
enum Purpose {
    Edit,
    Merge,
    Review,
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
    interrupt: Interrupt,
    /// The stacks of the last edit. Their parsed bodies are kept.
    active_stacks: Vec<Arc<LazyStack>>,
    label_ids: LabelIds,
    purpose: Purpose,
    merged_plans: ReviewedPlans,
    reviewed_plans: ReviewedPlans,
    /// See `labels::has_imported_labels`.
    has_imported_labels: bool,
    /// Whether a stack has had `.tofu` files. Only these make a tool skip files.
    has_tofu_files: bool,
}

/// The files of one module, by path. `None` for an unreadable one.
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

    /// Takes the changes of the workspace, and updates the files and the modules. Also returns the
    /// stacks that may need a new plan.
    fn read_changes(
        &mut self,
        workspace: &mut Workspace,
    ) -> (PendingChanges, InputChanges, StackUpdates<DiscoveredStack>) {
        workspace.update_units();
        let mut changes = std::mem::take(&mut workspace.pending_changes);
        // At the first start, the changes have all files already.
        if self.is_new && !changes.files.iter().eq(workspace.config_files.keys()) {
            changes.files = workspace.config_files.keys().cloned().collect();
        }
        // A change in one settings file or workflow can change the findings in all of them.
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

    /// Turns providers on or off. After such a change, no stack can be reused.
    fn update_registry(&mut self, workspace: &Workspace) {
        // One repository must not hide the findings of another.
        let tops = workspace.tops();
        let files = tops.iter().map(|top| workspace.workspace_file.at(top));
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

    /// Updates the index of the Terragrunt units. Adds the broken files of Terragrunt whose
    /// findings may differ to the changes.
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

    /// Collects the data files of all stacks, and adds those with a new text to the diff.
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

    /// Finds the files that no stack reads. Adds those that join or leave this set to the diff.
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

    /// Drops the parsed bodies and the unpacked rows of stacks that the user no longer edits.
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
        // The stacks of this update are packed already.
        let earlier = inactive.iter().filter(|it| !diff.stacks.contains(&it.id));
        let packed = earlier
            .filter_map(|it| stacks.get_lazy(it.id))
            .map(|stack| Arc::new(LazyStack::clone(stack).into_packed(&self.snapshot.registry)));
        self.snapshot.stacks = stacks.with_versions(packed);
    }
}
