//! Reads the files of a workspace and finds its stacks: their module trees, states and variables.
//!
//! A [`Workspace`] holds everything that was read, and reads changed files again.

pub(crate) mod discovery;
pub(crate) mod loading;
pub(crate) mod states;
mod variables;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Included, Unbounded};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::cache::Cache;
use gantrycd_base::files::{Overlay, file_name, is_encrypted};
use gantrycd_base::text::Source;
use gantrycd_identity::IdentityRegistry;
use gantrycd_language::eval::ValueEntry;

use crate::config::ConfigFile;
use crate::github::cache::GithubCache;
use crate::github::paths::is_workflow;
use crate::packages::PackageStore;
use crate::settings::{WorkspaceExtent, WorkspaceFile};
use crate::state::{FileFault, State};
use crate::terragrunt::{Units, may_be_terragrunt_file};

pub(crate) use discovery::completeness::Completeness;
pub use discovery::discover;
pub use discovery::module_sources::{
    SourcePattern, is_local, is_path, local_directories, source_directory, source_patterns,
};
pub use discovery::provider_version::find_provider_version;
pub use discovery::refusals::Refusal;
pub use discovery::root_modules::RootEvidence;
pub(crate) use discovery::stack_definition::UnreadableState;
pub use discovery::stack_definition::{StackDefinition, StackState};
pub use discovery::stack_id::StackId;
pub use discovery::stack_input::{RowId, StackInput};
pub use discovery::stack_origin::{DEFAULT_WORKSPACE, StackOrigin};
pub use discovery::stack_trees::StackTrees;
pub use discovery::tool::{StackTool, Toolchain, lock_file_tool, version_file_tool};
pub use discovery::tree::{ModuleNode, ModuleTree, NodeId, ProviderLookup, ResourceId};
pub use discovery::unused_directories::{LikelyRole, UnusedDirectory};
pub(crate) use gantrycd_base::files::FileStamp;
pub use gantrycd_base::files::{normalize, relative};
pub use loading::disk::real_path;
pub use loading::file_patterns::PatternMatcher;
pub use loading::missing_content::MissingContent;
pub use loading::overlay::FileVersions;
pub use loading::paths::{is_editable, is_module_file};
pub use loading::pending_changes::PendingChanges;
pub use loading::progress::{Phase, Progress};
pub use loading::repositories::{Repositories, find_root};
pub use loading::schemas::{
    LockedProvider, ProviderSchema, ResourceTypeSchema, SCHEMA_VERSION, TagSupport,
    TagSupportEntry, locked_providers,
};
pub use loading::unread::{UnreadContent, UnreadPath};
pub use states::address_outputs::AddressOutputs;
pub use states::assumptions::{
    AppliedConfiguration, AssumedRead, AssumedScopes, AssumedState, Assumptions,
};
pub use states::given_plans::GivenPlan;
pub use states::plan_fit::PlanMisfit;
pub use states::published_states::PublishedRows;
pub use states::readable_states::{ReadableOutputs, ReadableState, ReadableStates};
pub use states::same_state::{
    OtherClaim, SameState, SameStateReason, StateIdentity, are_checkouts_of_one,
};
pub use states::state_address::{AddressGap, StateAddress};
pub use states::state_files::{local_state_path, workspace_dir};
pub use states::state_selection::{WrittenStates, locating_arguments};
pub use states::workspace_scheme::{BACKEND_RECORD, WorkspaceScheme, recorded_backend};
pub use variables::input_sources::InputSources;
pub use variables::layers::InputVariables;
pub use variables::variable_files::{
    is_loaded_automatically, is_variables_file, may_set_variables,
};

use loading::disk::Listing;
use loading::layout::WorkspaceLayout;
use loading::manifest::Manifest;
use loading::schemas::SchemaCache;
use states::external::ExternalFiles;
use states::published_states::PublishedState;

/// The settings file. Its directory is the root of the workspace.
pub const WORKSPACE_FILE: &str = "gantrycd.hcl";

/// The directory with the inventories, relative to the root of the workspace.
pub const INVENTORY_DIRECTORY: &str = ".gantrycd/state";

/// The files of one workspace. The text of open documents replaces the text on disk. A clone
/// shares the parsed files and the states.
#[derive(Clone)]
pub struct Workspace {
    pub root: Arc<Path>,
    pub registry: Arc<IdentityRegistry>,
    pub workspace_file: WorkspaceFile,
    layout: WorkspaceLayout,
    pub listing: Listing,
    /// The text of all open documents, also of those that the layout leaves out.
    documents: BTreeMap<Arc<Path>, Source>,
    pub config_files: BTreeMap<Arc<Path>, TrackedConfigFile>,
    states: BTreeMap<Arc<Path>, StateFile>,
    /// States that are not loaded yet, with their previous version.
    unread_states: Vec<(Arc<Path>, Option<StateFile>)>,
    /// State files that `local` backends name.
    local_backend_files: BTreeSet<PathBuf>,
    pub(crate) manifests: BTreeMap<PathBuf, (Option<FileStamp>, Arc<Manifest>)>,
    pub packages: Arc<PackageStore>,
    pub(crate) schemas: SchemaCache,
    /// By each of [`Self::tops`].
    pub github_caches: BTreeMap<PathBuf, Arc<GithubCache>>,
    /// `None` until the workspace has a file of Terragrunt.
    pub units: Option<Units>,
    external_files: ExternalFiles,
    plans: Vec<Arc<GivenPlan>>,
    published_states: BTreeMap<Box<str>, Arc<PublishedState>>,
    /// The files of an older revision while that is analysed, on top of `merged_files`.
    pub overlay: Overlay,
    /// The files that a merge of the base's branch would change.
    merged_files: Arc<FileVersions>,
    /// Whether `overlay` has more than the merged files.
    shows_older_files: bool,
    assumptions: BTreeMap<StackId, Assumptions>,
    assumed_scopes: AssumedScopes,
    /// Values of root variables from the editor's settings.
    pub(crate) editor_variables: Arc<[ValueEntry]>,
    progress: Arc<Progress>,
    /// The results of earlier runs. Only the first analysis uses them.
    pub cache: Option<Arc<Cache>>,
    pub pending_changes: PendingChanges,
}

/// A configuration file, on disk, in an editor, or both.
#[derive(Clone, Default)]
pub struct TrackedConfigFile {
    /// `None` if the file is only in an editor.
    stamp: Option<FileStamp>,
    pub on_disk: Option<Arc<ConfigFile>>,
    in_editor: Option<Arc<ConfigFile>>,
    problem: Option<String>,
    /// Whether git-crypt has locked the file on disk.
    is_encrypted: bool,
}

#[derive(Clone)]
pub struct StateFile {
    pub stamp: Option<FileStamp>,
    pub loaded: LoadedState,
}

/// The result of reading a state file.
#[derive(Clone, Debug, Default)]
pub struct LoadedState {
    /// The last state that could be read.
    pub state: Option<Arc<State>>,
    /// Why the current file cannot be read.
    problem: Option<FileFault>,
}

impl TrackedConfigFile {
    /// The version of the file that has this text.
    fn with_text(&self, source: &Source) -> Option<Arc<ConfigFile>> {
        self.in_editor
            .iter()
            .chain(&self.on_disk)
            .find(|file| file.source().is_same(source))
            .cloned()
    }

    pub fn file(&self) -> Option<&Arc<ConfigFile>> {
        self.in_editor.as_ref().or(self.on_disk.as_ref())
    }

    /// The version in the editor, if it differs from the disk.
    pub fn unsaved(&self) -> Option<&Arc<ConfigFile>> {
        let edited = self.in_editor.as_ref()?;
        let is_saved = self
            .on_disk
            .iter()
            .any(|file| edited.source().is_saved_as(file.source().text()));
        (!is_saved).then_some(edited)
    }
}

impl Workspace {
    /// Reads the workspace at `root`, an absolute path.
    pub fn open(root: &Path, registry: Arc<IdentityRegistry>) -> Self {
        let mut workspace = Self::open_without_states(root, registry, Arc::default());
        workspace.load_all();
        workspace
    }

    /// Reads the configuration but no states. `progress` counts what was read.
    pub fn open_without_states(
        root: &Path,
        registry: Arc<IdentityRegistry>,
        progress: Arc<Progress>,
    ) -> Self {
        let mut workspace = Self::list(root, WorkspaceExtent::Tree, registry, progress);
        workspace.read_configuration();
        workspace
    }

    /// Creates a workspace that has only listed its files. [`Self::read_configuration`] must
    /// follow.
    pub fn list(
        root: &Path,
        extent: WorkspaceExtent,
        registry: Arc<IdentityRegistry>,
        progress: Arc<Progress>,
    ) -> Self {
        let mut workspace = Self {
            root: normalize(root).into(),
            registry,
            workspace_file: WorkspaceFile::default(),
            layout: WorkspaceLayout::default(),
            listing: Listing::default(),
            documents: BTreeMap::new(),
            config_files: BTreeMap::new(),
            states: BTreeMap::new(),
            unread_states: Vec::new(),
            local_backend_files: BTreeSet::new(),
            manifests: BTreeMap::new(),
            packages: Arc::default(),
            schemas: SchemaCache::default(),
            github_caches: BTreeMap::new(),
            units: None,
            external_files: ExternalFiles::default(),
            plans: Vec::new(),
            published_states: BTreeMap::new(),
            overlay: Overlay::default(),
            merged_files: Arc::default(),
            shows_older_files: false,
            assumptions: BTreeMap::new(),
            assumed_scopes: AssumedScopes::new(),
            editor_variables: Arc::default(),
            progress,
            cache: None,
            pending_changes: PendingChanges::default(),
        };
        workspace.layout.repositories.extent = extent;
        workspace.reload_listing();
        workspace
    }

    /// Takes unchanged states and stacks from the user's cache. The caller saves the cache after the
    /// first analysis.
    pub fn use_cache(&mut self) {
        self.cache = Cache::open_default(&self.root).map(Arc::new);
    }

    /// The directory to which the names of stacks are relative.
    pub fn root(&self) -> &Arc<Path> {
        &self.root
    }

    /// The file at each path. Consecutive files need no new lookup, which saves path comparisons.
    pub fn find_config_files<'a>(
        &'a self,
        paths: &'a BTreeSet<Arc<Path>>,
    ) -> impl Iterator<Item = (&'a Arc<Path>, Option<&'a TrackedConfigFile>)> {
        let mut following = self.config_files.range::<Path, _>(..).peekable();
        paths.iter().map(move |path| {
            if following.peek().is_none_or(|(next, _)| *next != path) {
                following = self.config_files.range(path.clone()..).peekable();
            }
            let found = following.next_if(|(next, _)| *next == path);
            (path, found.map(|(_, file)| file))
        })
    }

    /// Whether a directory has a file of a module.
    pub(crate) fn has_module_in(&self, directory: &Path) -> bool {
        let following = self
            .config_files
            .range::<Path, _>((Included(directory), Unbounded));
        let mut below = following.take_while(|(path, _)| path.starts_with(directory));
        below.any(|(path, _)| path.parent() == Some(directory) && is_module_file(path))
    }

    pub fn has_unsaved_edit(&self, path: &Path) -> bool {
        let file = self.config_files.get(path);
        file.is_some_and(|file| file.unsaved().is_some())
    }

    /// The modules that `init` installed for the stack in a directory.
    fn manifest(&self, directory: &Path) -> Option<&Manifest> {
        let path = directory.join(".terraform/modules/modules.json");
        self.manifests.get(&path).map(|(_, manifest)| &**manifest)
    }

    /// The directories to watch: those of the workspace, and those of files that it reads elsewhere.
    pub fn watched_directories(&self) -> impl Iterator<Item = &Path> {
        let data = self.listing.data_directories.iter().map(PathBuf::as_path);
        let walked = self.listing.relevant_directories().chain(data);
        let state_directories = self.states.keys().filter_map(|it| it.parent());
        let elsewhere = self.external_files.directories.iter().map(|it| &**it);
        let named = self.named_files().filter_map(|it| it.parent());
        walked
            .chain(state_directories)
            .chain(elsewhere)
            .chain(named)
    }

    /// The files that a link, a backend or `gantrycd.hcl` names. They can have any name and location.
    fn named_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.listing
            .symlinks
            .values()
            .chain(&self.local_backend_files)
            .chain(&self.listing.passed_files.paths)
    }

    /// Replaces the text of a file by that of an open document. Returns whether the file is part of
    /// this workspace.
    pub fn open_document(&mut self, path: &Path, source: Source) -> bool {
        let path: Arc<Path> = normalize(path).into();
        self.documents.insert(path.clone(), source);
        self.update_document(&path);
        self.is_config_file(&path)
    }

    /// Gives a file and the links to it their current text.
    fn update_document(&mut self, path: &Path) {
        for name in self.listing.with_links(path) {
            self.choose_text(name.into());
        }
        self.reload_if_layout_changed();
    }

    /// Whether a file is read as configuration.
    fn is_config_file(&self, path: &Path) -> bool {
        let is_included = |directory: &Path| {
            directory.starts_with(&self.root) && !self.layout.is_excluded(&self.root, directory)
        };
        self.listing.passed_files.paths.contains(path)
            || (self.layout.is_config_path(&self.root, path) || self.may_be_terragrunt_file(path))
                && path.parent().is_some_and(is_included)
    }

    /// Whether a unit may include or read a file, by its path.
    fn may_be_terragrunt_file(&self, path: &Path) -> bool {
        self.listing.uses_terragrunt
            && may_be_terragrunt_file(file_name(path))
            && path
                .strip_prefix(self.top_of(path))
                .is_ok_and(loading::disk::is_walked)
    }

    /// Chooses the text of a file, in this order: the overlay, its open document, the open document of
    /// its link target, the file on disk.
    fn choose_text(&mut self, path: Arc<Path>) {
        if self.overlay.has_version(&path) {
            return;
        }
        let target_text = || self.documents.get(&**self.listing.symlinks.get(&*path)?);
        let source = self.documents.get(&path).or_else(target_text).cloned();
        let is_read =
            |source: &Source| self.is_config_file(&path) && !is_encrypted(source.text().as_bytes());
        let Some(source) = source.filter(is_read) else {
            return self.use_disk_text(path);
        };
        let entry = self.config_files.entry(path.clone()).or_default();
        let file = entry
            .with_text(&source)
            .unwrap_or_else(|| ConfigFile::parse(path.clone(), source).into());
        let previous = entry.file().cloned();
        entry.in_editor = Some(file);
        self.pending_changes
            .add_if_changed(&path, previous.as_ref(), entry.file());
    }

    /// Returns to the text on disk.
    pub fn close_document(&mut self, path: &Path) {
        let path: Arc<Path> = normalize(path).into();
        self.documents.remove(&path);
        self.update_document(&path);
    }

    fn use_disk_text(&mut self, path: Arc<Path>) {
        if let Some(entry) = self.config_files.get_mut(&path) {
            let previous = entry.file().cloned();
            entry.in_editor = None;
            self.pending_changes
                .add_if_changed(&path, previous.as_ref(), entry.file());
            if entry.on_disk.is_none() && entry.problem.is_none() && !entry.is_encrypted {
                self.config_files.remove(&path);
            }
        }
    }

    /// Sets root variables from the editor's settings. They override the values that `gantrycd.hcl`
    /// sets for all stacks.
    pub fn set_variables(&mut self, variables: &Arc<[ValueEntry]>) {
        self.pending_changes.editor_variables |= *self.editor_variables != **variables;
        self.editor_variables = variables.clone();
    }

    /// Counts of read files, and the time that each phase took.
    pub fn progress(&self) -> &Progress {
        &self.progress
    }

    /// The size of the configuration and of the states on disk.
    pub fn bytes(&self) -> [u64; 2] {
        let configuration = self.config_files.values().filter_map(|it| it.stamp);
        let states = self.states.values().filter_map(|it| it.stamp);
        [
            configuration.map(|it| it.length).sum(),
            states.map(|it| it.length).sum(),
        ]
    }

    pub fn block_count(&self) -> usize {
        let files = self.config_files.values().filter_map(|it| it.file());
        files.map(|file| file.block_ids().count()).sum()
    }

    /// Whether it has neither configuration nor states. It need not be loaded.
    pub fn is_empty(&self) -> bool {
        self.is_empty_below(&self.root)
    }

    pub fn is_empty_below(&self, directory: &Path) -> bool {
        let listing = &self.listing;
        [&listing.config_files, &listing.states, &listing.inventories]
            .iter()
            .all(|files| {
                let following = files.range::<Path, _>((Included(directory), Unbounded));
                following
                    .take_while(|it| it.starts_with(directory))
                    .all(|it| is_workflow(it))
            })
    }

    pub fn state_count(&self) -> usize {
        self.states.len()
    }

    /// The number of configuration files. Workflows do not count: any repository can have them.
    pub fn file_count(&self) -> usize {
        self.config_files
            .keys()
            .filter(|it| !is_workflow(it) && !self.is_only_for_rename(it))
            .count()
    }

    /// Whether a file is a test that no unit can read. Commands neither count nor report it.
    fn is_only_for_rename(&self, path: &Path) -> bool {
        crate::config::is_test_file(file_name(path)) && !self.may_be_terragrunt_file(path)
    }
}

/// Whether both are the same allocation, or both are `None`.
pub fn is_same_arc<T: ?Sized>(a: Option<&Arc<T>>, b: Option<&Arc<T>>) -> bool {
    match (a, b) {
        (Some(a), Some(b)) => Arc::ptr_eq(a, b),
        (None, None) => true,
        _ => false,
    }
}
