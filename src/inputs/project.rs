//! Reads the files of a workspace and discovers its stacks, along with their module trees, state
//! and variables. Here, *workspace* means the directory tree being analyzed, not a Terraform
//! workspace.
//!
//! A [`Workspace`] holds everything that has been read. It lets unsaved editor text take precedence
//! over the files on disk, and reloads files as they change, recording the changes so that the
//! analysis can update incrementally.

pub(crate) mod discovery;
pub(crate) mod loading;
pub(crate) mod states;
mod variables;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Included, Unbounded};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::cache::Cache;
use gantrycd_base::files::{Overlay, file_name};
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
pub use discovery::lone_module::lone_module_input;
pub use discovery::module_sources::{
    SourcePattern, is_local, is_path, local_directories, source_directory, source_patterns,
};
pub use discovery::provider_version::{find_provider_version, may_use_provider_version};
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
pub use states::plan_fit::SavedPlanMismatch;
pub use states::published_states::PublishedRows;
pub use states::readable_states::{ReadableOutputs, ReadableState, ReadableStates};
pub use states::same_state::{
    OtherClaim, SameState, SameStateReason, StateIdentity, are_checkouts_of_same_repository,
};
pub use states::state_address::{AddressGap, StateAddress};
pub use states::state_files::{local_state_path, workspace_dir};
pub use states::state_selection::{WrittenStates, locating_arguments};
pub use states::workspace_scheme::{BACKEND_RECORD, WorkspaceScheme, recorded_backend};
pub use variables::candidate_files::{CandidateFile, CandidateFiles};
pub use variables::environment_files::{EnvironmentFiles, FileEnvironment};
pub use variables::file_names;
pub use variables::input_sources::InputSources;
pub use variables::layers::InputVariables;
pub use variables::variable_files::{
    is_loaded_automatically, is_variables_file, may_set_variables,
};

use loading::disk::Listing;
use loading::layout::WorkspaceLayout;
use loading::manifest::Manifest;
use loading::missing_content::Encryption;
use loading::schemas::SchemaCache;
use states::external::ExternalFiles;
use states::published_states::PublishedState;

/// The name of the settings file. The directory containing it is the workspace root.
pub const WORKSPACE_FILE: &str = "gantrycd.hcl";

/// The directory of inventories (cached state), relative to the workspace root.
pub const INVENTORY_DIRECTORY: &str = ".gantrycd/state";

/// All files that have been read for one workspace. The text of open documents takes precedence
/// over the text on disk. Clones share the parsed files and state.
#[derive(Clone)]
pub struct Workspace {
    pub root: Arc<Path>,
    pub registry: Arc<IdentityRegistry>,
    pub workspace_file: WorkspaceFile,
    layout: WorkspaceLayout,
    pub listing: Listing,
    /// The text of every open document, including those that the layout excludes.
    documents: BTreeMap<Arc<Path>, Source>,
    pub config_files: BTreeMap<Arc<Path>, TrackedConfigFile>,
    states: BTreeMap<Arc<Path>, StateFile>,
    /// The state files still to be loaded, each with its previously loaded version.
    unread_states: Vec<(Arc<Path>, Option<StateFile>)>,
    /// The state files that `local` backends point to.
    local_backend_files: BTreeSet<PathBuf>,
    pub(crate) manifests: BTreeMap<PathBuf, (Option<FileStamp>, Arc<Manifest>)>,
    pub packages: Arc<PackageStore>,
    pub(crate) schemas: SchemaCache,
    /// The cached GitHub settings for each directory in [`Self::top_directories`].
    pub github_caches: BTreeMap<PathBuf, Arc<GithubCache>>,
    /// The Terragrunt units, or `None` until the workspace contains a Terragrunt file.
    pub units: Option<Units>,
    external_files: ExternalFiles,
    plans: Vec<Arc<GivenPlan>>,
    published_states: BTreeMap<Box<str>, Arc<PublishedState>>,
    /// File versions that shadow those on disk: `merged_files`, plus the files of an older revision
    /// while that revision is being analyzed.
    pub overlay: Overlay,
    /// The files that would change if the base branch were merged in.
    merged_files: Arc<FileVersions>,
    /// Whether `overlay` contains files from an older revision, in addition to the merged files.
    shows_older_files: bool,
    assumptions: BTreeMap<StackId, Assumptions>,
    assumed_scopes: AssumedScopes,
    /// The root variable values from the editor's settings.
    pub(crate) editor_variables: Arc<[ValueEntry]>,
    progress: Arc<Progress>,
    /// Results cached by earlier runs. They are only used for the first analysis.
    pub cache: Option<Arc<Cache>>,
    pub pending_changes: PendingChanges,
}

/// A configuration file that exists on disk, in an editor, or both.
#[derive(Clone, Default)]
pub struct TrackedConfigFile {
    /// The file's metadata on disk, or `None` if it only exists in an editor.
    stamp: Option<FileStamp>,
    pub on_disk: Option<Arc<ConfigFile>>,
    in_editor: Option<Arc<ConfigFile>>,
    problem: Option<String>,
    /// How the file on disk is encrypted, if it is.
    encryption: Option<Encryption>,
}

#[derive(Clone)]
pub struct StateFile {
    pub stamp: Option<FileStamp>,
    pub loaded: LoadedState,
}

/// The result of reading a state file.
#[derive(Clone, Debug, Default)]
pub struct LoadedState {
    /// The most recent version of the state that was read successfully.
    pub state: Option<Arc<State>>,
    /// Why the current version of the file can't be read.
    problem: Option<FileFault>,
}

impl TrackedConfigFile {
    /// Returns the already parsed version of the file whose text is `source`, if there is one.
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

    /// Returns the editor's version of the file if it has unsaved changes.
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
    /// Reads the configuration and state of the workspace at `root`, which must be an absolute
    /// path.
    pub fn open(root: &Path, registry: Arc<IdentityRegistry>) -> Self {
        let mut workspace = Self::open_without_states(root, registry, Arc::default());
        workspace.load_all();
        workspace
    }

    /// Reads the workspace's configuration, but not its state files. `progress` is updated as files
    /// are read.
    pub fn open_without_states(
        root: &Path,
        registry: Arc<IdentityRegistry>,
        progress: Arc<Progress>,
    ) -> Self {
        let mut workspace = Self::list(root, WorkspaceExtent::Tree, registry, progress);
        workspace.read_configuration();
        workspace
    }

    /// Creates a workspace and lists its files without reading them. Call
    /// [`Self::read_configuration`] next.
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

    /// Enables the user's cache, so that unchanged state files and stacks needn't be processed
    /// again. The caller is responsible for saving the cache after the first analysis.
    pub fn use_cache(&mut self) {
        self.cache = Cache::open_default(&self.root).map(Arc::new);
    }

    /// Returns the workspace root, which stack names are relative to.
    pub fn root(&self) -> &Arc<Path> {
        &self.root
    }

    /// Looks up the file at each of the sorted `paths`. Files that are adjacent in the map are
    /// found without a new search, which avoids path comparisons.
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

    /// Whether a directory directly contains a Terraform configuration file.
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

    /// Returns the manifest of the modules that `init` installed in a stack's directory.
    fn manifest(&self, directory: &Path) -> Option<&Manifest> {
        let path = directory.join(".terraform/modules/modules.json");
        self.manifests.get(&path).map(|(_, manifest)| &**manifest)
    }

    /// Returns the directories to watch for changes: the workspace's own, and those containing
    /// files that it reads from elsewhere.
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

    /// Returns the files referenced by a symlink, a `local` backend or `gantrycd.hcl`. They can
    /// have any name and location.
    fn named_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.listing
            .symlinks
            .values()
            .chain(&self.local_backend_files)
            .chain(&self.listing.passed_files.paths)
    }

    /// Overrides a file's content with the text of an open document. Returns whether the file is
    /// part of this workspace's configuration.
    pub fn open_document(&mut self, path: &Path, source: Source) -> bool {
        let path: Arc<Path> = normalize(path).into();
        self.documents.insert(path.clone(), source);
        self.update_document(&path);
        self.is_config_file(&path)
    }

    /// Updates the text of a file, and of every symlink to it, after its document changes.
    fn update_document(&mut self, path: &Path) {
        for name in self.listing.with_links(path) {
            self.choose_text(name.into());
        }
        self.reload_if_layout_changed();
    }

    /// Whether the file at `path` is read as part of the workspace's configuration.
    fn is_config_file(&self, path: &Path) -> bool {
        let is_included = |directory: &Path| {
            directory.starts_with(&self.root) && !self.layout.is_excluded(&self.root, directory)
        };
        self.listing.passed_files.paths.contains(path)
            || (self.layout.is_config_path(&self.root, path) || self.may_be_terragrunt_file(path))
                && path.parent().is_some_and(is_included)
    }

    /// Whether a Terragrunt unit may include or read a file, judging by its path.
    fn may_be_terragrunt_file(&self, path: &Path) -> bool {
        self.listing.uses_terragrunt
            && may_be_terragrunt_file(file_name(path))
            && path
                .strip_prefix(self.top_directory_of(path))
                .is_ok_and(loading::disk::is_walked)
    }

    /// Selects which version of a file to use. In order of precedence, the candidates are the
    /// overlay, the file's open document, the open document of its symlink target, and the file on
    /// disk.
    fn choose_text(&mut self, path: Arc<Path>) {
        if self.overlay.has_version(&path) {
            return;
        }
        let target_text = || self.documents.get(&**self.listing.symlinks.get(&*path)?);
        let source = self.documents.get(&path).or_else(target_text).cloned();
        let is_read = |source: &Source| {
            self.is_config_file(&path) && Encryption::detect(source.text().as_bytes()).is_none()
        };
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

    /// Forgets an open document, so that the text on disk is used again.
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
            if entry.on_disk.is_none() && entry.problem.is_none() && entry.encryption.is_none() {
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

    /// Returns the number of files read and the time spent in each phase.
    pub fn progress(&self) -> &Progress {
        &self.progress
    }

    /// Returns the total on-disk size of the configuration files and of the state files, in that
    /// order.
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

    /// Whether the workspace contains neither configuration nor state, ignoring workflows. This
    /// works before the files are loaded.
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

    /// Returns the number of configuration files, excluding test files that are only read for
    /// renaming. Workflows are excluded too, since repositories without Terraform also have them.
    pub fn file_count(&self) -> usize {
        self.config_files
            .keys()
            .filter(|it| !is_workflow(it) && !self.is_only_for_rename(it))
            .count()
    }

    /// Whether a file is a Terraform test file that no Terragrunt unit could read. Such files are
    /// only needed for renaming, so commands neither count nor report them.
    fn is_only_for_rename(&self, path: &Path) -> bool {
        crate::config::is_test_file(file_name(path)) && !self.may_be_terragrunt_file(path)
    }
}

/// Whether `a` and `b` point to the same allocation or are both `None`.
pub fn is_same_arc<T: ?Sized>(a: Option<&Arc<T>>, b: Option<&Arc<T>>) -> bool {
    match (a, b) {
        (Some(a), Some(b)) => Arc::ptr_eq(a, b),
        (None, None) => true,
        _ => false,
    }
}
