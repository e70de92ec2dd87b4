//! Defines [`Snapshot`], the immutable result of analyzing the workspace once. It holds the stacks,
//! their parsed files and the indexes that relate stacks to each other.
//!
//! Checks and views query it to learn, for example, which stacks use `modules/db/main.tf` or which
//! block declares `aws_s3_bucket.logs`. Many queries take a [row](gantrycd_identity::StateRow). A
//! row *claims* the cloud object that it manages, both as *recorded* in the state and as *planned*
//! after the next apply.

pub(crate) mod acceptances;
pub(crate) mod added_comments;
pub(crate) mod bases;
mod cached_queries;
pub(crate) mod diff;
pub(crate) mod edited_texts;
pub(crate) mod edits;
pub(crate) mod elsewhere;
mod file_entries;
mod indexes;
pub(crate) mod interrupt;
pub(crate) mod labels;
pub(crate) mod line_diff;
pub(crate) mod lone_module;
pub(crate) mod merge;
pub(crate) mod merged_locations;
pub(crate) mod missing_modules;
mod module_nodes;
mod pinned_files;
mod repositories;
pub(crate) mod revision;
pub(crate) mod shared_outputs;
pub(crate) mod skipped_files;
mod stack_cache;
pub(crate) mod tag_destination;
mod units;
mod unplanned;
mod unread_paths;
pub(crate) mod update;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::cache::Cache;
use gantrycd_base::text::{Source, Span};
use gantrycd_claims::{
    ClaimIndex, Duplicate, IdentityMatches, ObjectKey, RowOrStack, RowRef, StackDependency,
};
use gantrycd_identity::{Address, Identity, IdentityRegistry, Realm, Trace};
use gantrycd_inputs::config::{BlockHeader, BlockRef, ConfigFile, Generator};
use gantrycd_inputs::github::repository::GithubRepositories;
use gantrycd_inputs::packages::PackageStore;
use gantrycd_inputs::project::{
    InputSources, MissingContent, ModuleNode, NodeId, ResourceId, StackId, StackInput,
    StateAddress, UnreadPath, UnusedDirectory, is_editable, relative,
};
use gantrycd_inputs::settings::{Settings, WorkspaceFile};
use gantrycd_inputs::terragrunt::DeclaredDependency;
use gantrycd_language::eval::{Location, Value};
use gantrycd_language::syntax::BlockId;
use gantrycd_plan::predict::{declared_config, planned_outcome};
use gantrycd_plan::{
    DataFiles, NewRead, PlannedOutcome, QueryCache, ResolvedRow, ResourceConfig, Stack, Stacks,
    argument_values, instance_count, rule_input,
};
use imbl::shared_ptr::DefaultSharedPtr;
use rustc_hash::FxBuildHasher;
use smallvec::SmallVec;

use crate::snapshot::edits::Edits;
use crate::snapshot::elsewhere::Elsewhere;
use crate::snapshot::merge::Merge;
use crate::snapshot::revision::Revision;
use crate::snapshot::shared_outputs::SharedOutputs;
use crate::snapshot::skipped_files::is_skipped;
use crate::snapshot::units::UnitIndex;
use crate::snapshot::unplanned::{unplanned_address, unplanned_location};

/// A map keyed by path that is cheap to clone. It is unordered, because comparing paths is slow.
pub(super) type PathMap<T> = imbl::GenericHashMap<Arc<Path>, T, FxBuildHasher, DefaultSharedPtr>;

/// Identifies a node in a stack's module tree, which is either the root module or a module call.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ModuleNodeRef {
    pub stack: StackId,
    /// The node's index in the stack's module tree.
    pub node: NodeId,
}

/// The immutable result of one analysis. Cloning is cheap, because snapshots share everything that
/// didn't change between them.
#[derive(Clone)]
pub struct Snapshot {
    /// The root of the workspace. Stack names are relative to it.
    pub root: Arc<Path>,
    pub registry: Arc<IdentityRegistry>,
    /// All stacks, sorted by name.
    pub stacks: Stacks,
    pub claims: ClaimIndex,
    pub(super) elsewhere: Option<Arc<Elsewhere>>,
    /// The differences from the base revision, if that revision is assumed to have been applied.
    pub revision: Option<Arc<Revision>>,
    /// Set if the snapshot's files come from an in-memory merge with the base branch, which the
    /// user hasn't merged yet.
    pub merge: Option<Arc<Merge>>,
    pub(super) files: PathMap<Arc<ConfigFile>>,
    pub(super) edits: Edits,
    /// The data files, such as YAML files, that any stack decodes.
    pub(super) data_files: Arc<DataFiles>,
    /// Maps each file that is a symbolic link to its target.
    pub symlinks: Arc<HashMap<Arc<Path>, Arc<Path>>>,
    /// For each module directory, the module tree nodes that use it, sorted by stack.
    pub(super) module_nodes: PathMap<Arc<[ModuleNodeRef]>>,
    pub(super) sources: Arc<InputSources>,
    pub(super) outputs: SharedOutputs,
    /// The on-disk cache. Later snapshots can still read it after it has been saved.
    pub cache: Option<Arc<Cache>>,
    /// Memoized results of queries that span all stacks. It is emptied on each update.
    pub(super) query_cache: Arc<QueryCache>,
    /// The files and directories that couldn't be read.
    pub unread_paths: Arc<BTreeMap<Arc<Path>, UnreadPath>>,
    pub missing_content: Arc<MissingContent>,
    /// The module directories that no stack uses, sorted by path.
    pub unused_directories: Arc<[UnusedDirectory]>,
    /// Directories that were skipped as copies: additional checkouts of a repository, and copies of
    /// stacks that Git ignores.
    pub skipped_copies: Arc<BTreeSet<Arc<Path>>>,
    pub(super) units: Arc<UnitIndex>,
    pub packages: Arc<PackageStore>,
    /// See [`is_skipped`].
    pub(super) skipped_files: Arc<BTreeSet<Arc<Path>>>,
}

impl Snapshot {
    /// Returns the files listed in the `provider_files` setting that could be read.
    pub fn provider_files(&self) -> impl Iterator<Item = &Arc<ConfigFile>> {
        self.sources
            .provider_files
            .iter()
            .filter_map(|it| self.file(it))
    }

    /// Returns the files listed in the `provider_files` setting that couldn't be read.
    pub fn unreadable_provider_files(&self) -> impl Iterator<Item = &Path> {
        let paths = self.sources.provider_files.iter().map(|it| &**it);
        paths.filter(|path| self.file(path).is_none() && !is_skipped(self, path))
    }

    /// Returns the patterns in the `provider_files` setting that match no file.
    pub fn missing_provider_files(&self) -> &[String] {
        &self.sources.missing_provider_files
    }

    /// Whether there are identity rules for the provider with this source address.
    pub fn supports(&self, source: Option<&str>) -> bool {
        source.is_some_and(|it| self.registry.supports(it))
    }

    /// Returns the objects that are managed at more than one address, sorted by ID.
    pub fn duplicates(&self) -> impl Iterator<Item = &Duplicate> {
        self.claims.duplicates.values().map(|it| &**it)
    }

    pub fn duplicate_count(&self) -> usize {
        self.claims.duplicates.len()
    }

    pub fn duplicate(&self, key: &ObjectKey) -> Option<&Duplicate> {
        self.claims.duplicates.get(key).map(|it| &**it)
    }

    /// Returns all dependencies between stacks, sorted by consumer.
    pub fn dependencies(&self) -> impl Iterator<Item = &StackDependency> {
        self.claims.dependencies()
    }

    /// Returns the dependencies that `stack` has on other stacks.
    pub fn dependencies_of(&self, stack: StackId) -> &[StackDependency] {
        self.claims.dependencies_of(stack)
    }

    /// Returns the dependencies of the given data source instances.
    pub fn dependencies_of_rows(
        &self,
        readers: &[RowRef],
    ) -> impl Iterator<Item = &StackDependency> {
        readers.iter().flat_map(|reader| {
            self.dependencies_of(reader.stack)
                .iter()
                .filter(move |dependency| dependency.reader.row() == Some(*reader))
        })
    }

    /// Returns the dependencies on a stack's objects and state, sorted by consumer.
    pub fn dependencies_on_stack(&self, stack: StackId) -> impl Iterator<Item = &StackDependency> {
        self.dependencies()
            .filter(move |dependency| dependency.owner.stack == stack)
    }

    /// Locates the data source behind a dependency, or its declaration in a Terragrunt unit.
    pub fn reader_location(&self, dependency: &StackDependency) -> Option<Location> {
        match self.find_declaration(dependency) {
            Some(declaration) => Some(declaration.location.clone()),
            None => self.target_location(dependency.reader),
        }
    }

    /// Returns the address of the data source behind a dependency, or the name of the Terragrunt
    /// block that declares it.
    pub fn reader_name(&self, dependency: &StackDependency) -> String {
        let label = self
            .find_declaration(dependency)
            .and_then(|it| it.name.as_ref());
        match (dependency.reader.row(), label) {
            (Some(row), _) => self.address(row).to_string(),
            (None, Some(label)) => format!("dependency.{label}"),
            (None, None) => "dependencies".to_owned(),
        }
    }

    fn find_declaration(&self, dependency: &StackDependency) -> Option<&DeclaredDependency> {
        if !dependency.is_declared() {
            return None;
        }
        let unit = self.stacks.lazy(dependency.reader.stack).unit.as_ref()?;
        let owner = &self.stacks.lazy(dependency.owner.stack).directory;
        unit.dependencies.iter().find(|it| it.directory == *owner)
    }

    /// Returns the stacks that store their state at `address`.
    pub fn state_owners(&self, address: &StateAddress) -> &[StackId] {
        self.claims.states.owners(address)
    }

    /// Returns the identity of the object that a dependency refers to. It is taken from the state,
    /// or from the plan if the dependency hasn't been applied yet. Returns `None` for a dependency
    /// on a whole state.
    pub fn object_of(&self, dependency: &StackDependency) -> Option<&Identity> {
        let owner = dependency.owner.row()?;
        let is_recorded = dependency.timing.is_recorded();
        match (owner.stack.is_elsewhere(), is_recorded) {
            (false, true) => self.row(owner).recorded_claim(),
            (false, false) => self.row(owner).planned_claim(),
            (true, true) => self.row(dependency.reader.row()?).lookup.as_deref(),
            (true, false) => self.row(dependency.reader.row()?).planned_lookup(),
        }
    }

    /// Formats a path relative to the workspace root, with `/` as the separator.
    pub fn relative(&self, path: &Path) -> Box<str> {
        relative(&self.root, path)
    }

    /// Formats a location as `live/web/main.tf:12`. A location in generated code is first mapped to
    /// the text that the user wrote.
    pub fn describe_line(&self, location: &Location) -> String {
        let Location { path, span } = self.written_location(location.clone());
        let position = self
            .source(&path)
            .map(|it| it.position(span.start, Default::default()));
        format!(
            "{}:{}",
            self.relative(&path),
            position.map_or(1, |it| it.line + 1)
        )
    }

    /// Returns the parsed configuration file at an absolute path.
    pub fn file(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let file = self.files.get(path);
        file.or_else(|| self.units.file(path))
            .or_else(|| self.packages.file(path))
    }

    /// If `gantrycd.hcl` couldn't be read, returns its path and the reason.
    pub fn unread_workspace_file(&self) -> Option<&(Arc<Path>, String)> {
        self.sources.workspace_file.problem.as_ref()
    }

    /// Returns each repository's GitHub settings file and workflows.
    pub fn github(&self) -> &GithubRepositories {
        &self.sources.github
    }

    pub fn workspace_file(&self) -> Option<&Arc<ConfigFile>> {
        self.sources.workspace_file.file.as_ref()
    }

    /// Returns the settings from the workspace's `gantrycd.hcl`.
    pub fn settings(&self) -> &Settings {
        &self.sources.workspace_file.settings
    }

    /// Returns the workspace's `gantrycd.hcl`, along with those of nested repositories.
    pub fn settings_files(&self) -> &WorkspaceFile {
        &self.sources.workspace_file
    }

    /// Returns the settings of the repository that contains `path`.
    pub fn settings_at(&self, path: &Path) -> &Settings {
        &self.settings_files().at(path).settings
    }

    /// Returns the file at `path` if it is the `gantrycd.hcl` in effect for the workspace or a
    /// nested repository.
    pub fn settings_file(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let file = self.settings_files().at(path).file.as_ref();
        file.filter(|file| *file.path == *path)
    }

    /// Whether a `gantrycd.hcl` in directory `top` would apply to all stacks below it, because no
    /// repository is nested there.
    pub fn has_common_settings(&self, top: &Path) -> bool {
        self.settings_files()
            .nested
            .keys()
            .all(|root| **root == *top || !root.starts_with(top))
    }

    /// Lists all files in the directories that the analysis reads, sorted by path.
    pub fn list_all_files(&self) -> Vec<PathBuf> {
        self.sources.layout.list_all_files(&self.root)
    }

    /// Returns the text of the configuration or data file at an absolute path.
    pub fn source(&self, path: &Path) -> Option<&Source> {
        let configuration = self.file(path).map(|it| it.source());
        configuration.or_else(|| self.data_files.get(path))
    }

    /// Returns the tool that generated a file, or `None` if the file isn't generated.
    pub fn generator(&self, path: &Path) -> Option<Generator> {
        Generator::detect(self.source(path)?.text())
    }

    /// Returns the block at the start of `location`, even if another block with the same name
    /// overrides it.
    pub fn block_at(&self, location: &Location) -> Option<BlockRef> {
        let file = self.file(&location.path)?;
        let id = file.block_at(location.span.start)?.id;
        Some(BlockRef::new(file, id))
    }

    /// Returns the files that the user can edit, in no particular order. See [`is_editable`].
    pub fn editable_files(&self) -> impl Iterator<Item = &Arc<ConfigFile>> {
        self.files.values().filter(|it| is_editable(&it.path))
    }

    /// Returns the module tree nodes, across all stacks, that use the module containing `file`.
    pub fn nodes_of_file(&self, file: &ConfigFile) -> &[ModuleNodeRef] {
        let directory = file.path.parent();
        directory.map_or(&[], |it| self.nodes_of_directory(it))
    }

    pub fn nodes_of_directory(&self, directory: &Path) -> &[ModuleNodeRef] {
        self.module_nodes.get(directory).map_or(&[], |it| it)
    }

    /// Returns the target of a symbolic link, or `path` itself if it isn't one.
    pub fn resolve_symlink<'a>(&'a self, path: &'a Path) -> &'a Path {
        self.symlinks.get(path).map_or(path, |it| it)
    }

    /// Returns the symbolic links that point to `target`.
    pub fn links_to(&self, target: &Path) -> impl Iterator<Item = &Arc<Path>> {
        let links = self.symlinks.iter().filter(move |(_, it)| ***it == *target);
        links.map(|(link, _)| link)
    }

    /// Lists the symbolic links through which stacks use a shared file, sorted by path. The list is
    /// empty if a stack uses the file directly. Links that are open in an editor with different
    /// contents are left out.
    pub fn links_to_shared_file(&self, path: &Path) -> Vec<&Arc<Path>> {
        let Some(file) = self
            .file(path)
            .filter(|file| self.nodes_of_file(file).is_empty())
        else {
            return Vec::new();
        };
        let is_used = |link: &Arc<ConfigFile>| {
            !self.nodes_of_file(link).is_empty() && link.source().is_same(file.source())
        };
        let mut links: Vec<_> = self.links_to(path).collect();
        links.retain(|link| self.file(link).is_some_and(is_used));
        links.sort();
        links
    }

    /// Returns the path through which stacks use a file: the first symbolic link if it is only used
    /// through links, and otherwise its own path.
    pub fn used_path<'a>(&'a self, path: &'a Path) -> &'a Path {
        self.links_to_shared_file(path)
            .first()
            .map_or(path, |link| link)
    }

    /// Returns the nodes of all modules that contain `file` or a symbolic link to it. A node may be
    /// returned more than once.
    pub fn nodes_of_linked_file<'a>(
        &'a self,
        file: &'a ConfigFile,
    ) -> impl Iterator<Item = &'a ModuleNodeRef> {
        let real = self.resolve_symlink(&file.path);
        let links = self.links_to(real).map(|it| &**it);
        let names = links.chain([real, &*file.path]);
        let directories = names.filter_map(Path::parent);
        directories.flat_map(|it| self.nodes_of_directory(it))
    }

    /// Returns the stacks whose modules or Terragrunt configuration include `file`, directly or
    /// through a symbolic link.
    pub fn stacks_of(&self, file: &ConfigFile) -> BTreeSet<StackId> {
        let nodes = self.nodes_of_linked_file(file);
        let units = self.units_reading(&file.path).map(|(stack, _)| stack);
        nodes.map(|it| it.stack).chain(units).collect()
    }

    /// Returns the stacks that changing a file may affect: those that include it or take values
    /// from it. For a settings file, a GitHub file or a file that isn't loaded, that is every
    /// stack.
    pub fn stacks_affected_by(&self, path: &Path) -> BTreeSet<StackId> {
        let is_for_all = self.settings_file(path).is_some();
        match self.file(path) {
            Some(file) if !is_for_all && self.github().of_file(path).is_none() => {
                let mut stacks = self.stacks_of(file);
                stacks.extend(self.stacks_given_file(path));
                stacks
            }
            _ => self.stacks.ids().collect(),
        }
    }

    /// Returns the stacks that are passed `path` as one of their `var_files` or backend files.
    pub fn stacks_given_file(&self, path: &Path) -> impl Iterator<Item = StackId> {
        let is_passed = self.sources.is_passed(path) || self.file(path).is_none();
        let stacks = self.stacks.iter_lazy().take_while(move |_| is_passed);
        stacks.filter(|stack| stack.is_passed(path)).map(|it| it.id)
    }

    pub fn module_node(&self, at: ModuleNodeRef) -> &ModuleNode {
        let tree = self.stacks.lazy(at.stack).tree.as_ref();
        &tree.expect("a module that is used is in a tree").nodes()[at.node]
    }

    /// Returns the ID of the resource that `block` declares in the module node `at`.
    pub fn resource_id(
        &self,
        at: ModuleNodeRef,
        file: &ConfigFile,
        block: &BlockHeader,
    ) -> Option<ResourceId> {
        let module = &self.module_node(at).module;
        Some(ResourceId::new(
            at.node,
            module.declared_resource_index(file, block)?,
        ))
    }

    /// Lists a resource block's instances in all stacks, sorted by stack.
    pub fn rows_of(&self, file: &ConfigFile, block: BlockId) -> Vec<RowRef> {
        self.rows_in_stacks(file, block, |_| true).collect()
    }

    /// Lists a resource block's instances in the stacks that satisfy `is_wanted`. Only those stacks
    /// are planned, one at a time as the iterator advances.
    pub fn rows_in_stacks(
        &self,
        file: &ConfigFile,
        block: BlockId,
        is_wanted: impl Fn(StackId) -> bool,
    ) -> impl Iterator<Item = RowRef> {
        let block = file.find_block(block);
        let by_stack = self.nodes_of_file(file).chunk_by(|a, b| a.stack == b.stack);
        by_stack
            .filter(move |nodes| is_wanted(nodes[0].stack))
            .flat_map(move |nodes| {
                let stack = nodes[0].stack;
                let resources = nodes
                    .iter()
                    .filter_map(|at| self.resource_id(*at, file, block.as_ref()?));
                let rows = resources.flat_map(|id| self.stacks.plan(stack).rows_of_resource(id));
                let mut rows: SmallVec<_, 4> = rows.map(|row| RowRef { stack, row }).collect();
                rows.sort_unstable();
                rows
            })
    }

    /// Returns the total number of instances that a resource block declares across all stacks, or
    /// `None` if it is unknown.
    pub fn instance_count(&self, block: &BlockRef) -> Option<usize> {
        let count = |at: &ModuleNodeRef| {
            let resource_id = self.resource_id(*at, &block.file, &block.block())?;
            instance_count(self.stacks.plan(at.stack), resource_id)
        };
        self.nodes_of_file(&block.file).iter().map(count).sum()
    }

    /// Whether a file is a symbolic link or the target of one.
    pub fn is_symlink_or_target(&self, path: &Path) -> bool {
        self.symlinks.contains_key(path) || self.links_to(path).next().is_some()
    }

    /// Returns a resource instance's address after `moved` blocks have been applied.
    pub fn planned_address(&self, row: RowRef) -> &Address {
        self.row(row)
            .extras
            .moved_to
            .as_deref()
            .unwrap_or(self.address(row))
    }

    /// Returns the ID of the first stack with this name.
    pub fn stack_id(&self, name: &str) -> Option<StackId> {
        let stacks = self.stacks.iter_lazy().as_slice();
        stacks
            .get(stacks.partition_point(|stack| stack.id.name() < name))
            .map(|stack| stack.id)
            .filter(|id| id.name() == name)
    }

    /// Returns a copy of the snapshot for visiting all resource instances in one stack. The
    /// instances that get unpacked are freed with the copy instead of staying in memory.
    pub fn with_temporary(&self, stack: StackId) -> Self {
        Self {
            stacks: self.stacks.with_temporary(stack),
            ..self.clone()
        }
    }

    pub fn stack(&self, row: RowRef) -> &Stack {
        self.stacks.plan(row.stack)
    }

    pub fn row(&self, row: RowRef) -> &ResolvedRow {
        &self.stack(row).rows[row.row]
    }

    pub fn address(&self, row: RowRef) -> &Address {
        let unplanned = unplanned_address(self, row);
        unplanned.unwrap_or_else(|| self.stack(row).address(row.row))
    }

    /// Returns the configured value of a resource's argument, or `None` if the resource doesn't set
    /// it.
    pub fn argument_value(&self, stack: StackId, address: &Address, name: &str) -> Option<Value> {
        let stack = self.stacks.plan(stack);
        argument_values(stack, [address], name).next()?
    }

    /// Explains which identity rules were applied to a resource instance in the state. Returns
    /// `None` if the instance hasn't been created yet.
    pub fn trace(&self, at: RowRef) -> Option<Trace> {
        let stack = self.stack(at);
        let resource_id = self.row(at).resource_id;
        let record = stack.record(at.row)?;
        let ignored = match &stack.tree {
            Some(_) => resource_id.is_some_and(|id| stack.resource(id).base().is_opted_out()),
            None => record.is_ignored_by_comment(),
        };
        Some(rule_input(&self.registry, record, ignored).trace())
    }

    /// Returns a resource instance's identity after the next apply, with the reason for it and the
    /// configuration it is based on.
    pub fn planned_outcome(&self, at: RowRef) -> PlannedOutcome {
        let stack = self.stack(at);
        planned_outcome(stack, &self.registry, at.row)
    }

    /// Returns the configuration of a resource instance that has no row, or `None` if no block
    /// declares it.
    pub fn declared_config(&self, stack: StackId, address: &Address) -> Option<ResourceConfig> {
        let stack = self.stacks.plan(stack);
        declared_config(stack, &self.registry, address)
    }

    /// Whether the stack's state is fully known, so that a resource that is missing from it
    /// certainly hasn't been created yet.
    pub fn knows_all_rows(&self, stack: StackId) -> bool {
        self.stacks.lazy(stack).knows_all_rows()
    }

    /// Whether two stacks use the same state.
    pub fn is_same_state(&self, a: StackId, b: StackId) -> bool {
        self.claims
            .facts(a)
            .state
            .is_same(&self.claims.facts(b).state)
    }

    /// Finds all resource instances that manage or read an ID, regardless of realm and type.
    pub fn identity_matches(&self, id: &str) -> IdentityMatches {
        self.claims.identity_matches(id)
    }

    /// Whether two resource instances have the same address in the same state.
    pub fn is_same_address(&self, a: RowRef, b: RowRef) -> bool {
        self.is_same_state(a.stack, b.stack) && self.address(a) == self.address(b)
    }

    /// Returns the duplicate that a resource instance is part of. If both its current and its
    /// planned object are duplicated, returns the one with the greater key.
    pub fn duplicate_of(&self, row: RowRef) -> Option<&Duplicate> {
        let groups = self.claims.duplicates_of_row(row).map(|(group, _)| group);
        let with_row =
            groups.filter(|it| it.recorded.rows.contains(&row) || it.planned.rows.contains(&row));
        with_row.max_by_key(|group| &group.key)
    }

    /// Returns the location to show for a resource instance, which is normally its block's header.
    /// In an installed module, which the user can't edit, it is the nearest editable `module` call.
    ///
    /// If the instance has no `resource` block, falls back on its `removed` or `import` block, on
    /// its module call if there is a saved plan, or on the `source` of a Terragrunt unit whose
    /// blocks are unknown.
    pub fn location(&self, row: RowRef) -> Option<Location> {
        if let Some(location) = unplanned_location(self, row) {
            return Some(location);
        }
        let stack = self.stack(row);
        let address = self.address(row);
        let row = self.row(row);
        match (row.resource_id, &row.extras.refactoring_block) {
            (Some(resource_id), _) => self.resource_location(stack, resource_id),
            (None, Some(block)) if stack.unit.is_some() => {
                self.shown_location(stack, NodeId::ROOT, block.header_location())
            }
            (None, Some(block)) => Some(block.header_location()),
            (None, None) => {
                let call = stack.plan.as_ref().and(stack.module_call_location(address));
                let unit = stack.unit.as_ref().filter(|unit| unit.gap.is_some());
                call.map(|it| self.written_location(it))
                    .or(unit.map(|it| it.location.clone()))
            }
        }
    }

    /// Returns the location to show for a resource block. See [`Self::location`].
    pub fn resource_location(&self, stack: &Stack, resource_id: ResourceId) -> Option<Location> {
        let location = stack.resource(resource_id).base().header_location();
        self.shown_location(stack, resource_id.module_node, location)
    }

    /// Locates the argument that forces replacement of a resource instance, according to its
    /// provider's table.
    pub fn replacing_argument_location(&self, at: RowRef) -> Option<Location> {
        // Check the outline first, so that most findings don't cause their stack to be planned.
        let stack = self.stacks.get_lazy(at.stack);
        let stack = stack.filter(|it| it.outline.has_replacements)?.force();
        let row = &stack.rows[at.row];
        let resource_id = row.resource_id?;
        let argument = row.change.replacement()?.argument;
        let location = stack.resource(resource_id).locate_argument(argument)?;
        self.shown_location(stack, resource_id.module_node, location)
    }

    /// Returns the location to show for a block that reads an object but isn't in the state yet.
    pub fn read_location(&self, stack: StackId, read: &NewRead) -> Option<Location> {
        let stack = self.stacks.plan(stack);
        self.shown_location(
            stack,
            read.block.node(),
            read.block.find(stack).base().header_location(),
        )
    }

    /// Maps a location in the module of `node` to the nearest text that the user can edit.
    pub fn shown_location(
        &self,
        stack: &StackInput,
        node: NodeId,
        location: Location,
    ) -> Option<Location> {
        match stack.tree.as_ref()?.editable_location(node, location) {
            Some(location) => Some(self.written_location(location)),
            None => Some(stack.unit.as_ref()?.location.clone()),
        }
    }

    /// Returns the location to navigate to for a resource instance or a stack. An instance without
    /// a block falls back on its state file. Returns `None` for a target in another repository.
    pub fn target_location(&self, target: impl Into<RowOrStack>) -> Option<Location> {
        let target = target.into();
        match target.row() {
            _ if target.stack.is_elsewhere() => None,
            Some(row) => self.location(row).or_else(|| self.state_location(row)),
            None => self.stacks.lazy(target.stack).location(),
        }
    }

    /// Returns the start of the state file that contains a resource instance. Published and assumed
    /// state have no file, so the stack's backend is returned instead.
    pub fn state_location(&self, row: RowRef) -> Option<Location> {
        let stack = self.stack(row);
        if stack.published.is_some() && stack.plan.is_none() || stack.assumed.is_some() {
            return stack.backend_location();
        }
        Some(Location::new(
            &stack.state.as_ref()?.path,
            Span::empty_at(0),
        ))
    }

    /// Returns the settings from `gantrycd.hcl` with the editor's settings layered on top.
    pub fn merged_settings(&self, editor: &Settings) -> Settings {
        self.merged_settings_at(&self.root, editor)
    }

    /// Returns the settings of the repository that contains `path`, with the editor's settings
    /// layered on top.
    pub fn merged_settings_at(&self, path: &Path, editor: &Settings) -> Settings {
        let own = self.settings_files().at(self.top_directory_of(path));
        match own.file {
            Some(_) => Settings::clone(&own.settings).with_editor(editor),
            None => editor.clone(),
        }
    }

    /// Counts the stacks that will use each realm after the next apply.
    pub fn realms(&self) -> &BTreeMap<Realm, usize> {
        self.query_cache.get_or_init(|| {
            let mut counts = BTreeMap::new();
            for realm in self.stacks.iter_lazy().flat_map(|it| &it.outline.realms) {
                *counts.entry(realm.clone()).or_default() += 1;
            }
            counts
        })
    }
}
