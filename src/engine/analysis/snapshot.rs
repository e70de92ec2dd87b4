//! What does the workspace contain right now? A snapshot is the immutable result of one analysis.
//!
//! Checks and views ask it which stacks use `modules/db/main.tf`, or which block declares
//! `aws_s3_bucket.logs`. A row is one resource instance of a stack.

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
    dependencies_on,
};
use gantrycd_identity::{Address, Identity, IdentityRegistry, Realm, Trace};
use gantrycd_inputs::config::{BlockHeader, BlockRef, ConfigFile, Generator};
use gantrycd_inputs::github::repository::GithubRepositories;
use gantrycd_inputs::packages::PackageStore;
use gantrycd_inputs::project::{
    InputSources, MissingContent, ModuleNode, NodeId, ResourceId, StackId, StateAddress,
    UnreadPath, UnusedDirectory, is_editable, relative,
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

/// A map by path that is cheap to clone. Paths are slow to compare, so it has no order.
pub(super) type PathMap<T> = imbl::GenericHashMap<Arc<Path>, T, FxBuildHasher, DefaultSharedPtr>;

/// A module node of a stack.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ModuleNodeRef {
    pub stack: StackId,
    /// Position in the stack's module tree.
    pub node: NodeId,
}

/// The immutable result of one analysis. Cloning is cheap, because snapshots share everything that
/// did not change between them.
#[derive(Clone)]
pub struct Snapshot {
    /// The root of the workspace. Stack names are relative to it.
    pub root: Arc<Path>,
    pub registry: Arc<IdentityRegistry>,
    /// All stacks, sorted by name.
    pub stacks: Stacks,
    pub claims: ClaimIndex,
    pub(super) elsewhere: Option<Arc<Elsewhere>>,
    /// The older revision that counts as applied.
    pub revision: Option<Arc<Revision>>,
    /// Set if its files are those of a merge, which the user has not made yet.
    pub merge: Option<Arc<Merge>>,
    pub(super) files: PathMap<Arc<ConfigFile>>,
    pub(super) edits: Edits,
    /// The data files of all stacks.
    pub(super) data_files: Arc<DataFiles>,
    /// The targets of files that are symbolic links.
    pub symlinks: Arc<HashMap<Arc<Path>, Arc<Path>>>,
    /// The nodes of each module, by directory, sorted by stack.
    pub(super) module_nodes: PathMap<Arc<[ModuleNodeRef]>>,
    pub(super) sources: Arc<InputSources>,
    pub(super) outputs: SharedOutputs,
    /// All later snapshots can read it, also after it was saved.
    pub cache: Option<Arc<Cache>>,
    /// The cached results of queries about all stacks. Each update starts without any.
    pub(super) query_cache: Arc<QueryCache>,
    /// The files and directories that could not be read.
    pub unread_paths: Arc<BTreeMap<Arc<Path>, UnreadPath>>,
    pub missing_content: Arc<MissingContent>,
    /// Sorted by path.
    pub unused_directories: Arc<[UnusedDirectory]>,
    /// Second checkouts of a repository, and copies of stacks that git ignores.
    pub skipped_copies: Arc<BTreeSet<Arc<Path>>>,
    pub(super) units: Arc<UnitIndex>,
    pub packages: Arc<PackageStore>,
    /// See [`is_skipped`].
    pub(super) skipped_files: Arc<BTreeSet<Arc<Path>>>,
}

impl Snapshot {
    /// The files of the setting `provider_files` that could be read.
    pub fn provider_files(&self) -> impl Iterator<Item = &Arc<ConfigFile>> {
        self.sources
            .provider_files
            .iter()
            .filter_map(|it| self.file(it))
    }

    /// The files of the setting `provider_files` that could not be read.
    pub fn unreadable_provider_files(&self) -> impl Iterator<Item = &Path> {
        let paths = self.sources.provider_files.iter().map(|it| &**it);
        paths.filter(|path| self.file(path).is_none() && !is_skipped(self, path))
    }

    /// The patterns of `provider_files` that match no file.
    pub fn missing_provider_files(&self) -> &[String] {
        &self.sources.missing_provider_files
    }

    /// Whether a provider with this source has identity rules.
    pub fn supports(&self, source: Option<&str>) -> bool {
        source.is_some_and(|it| self.registry.supports(it))
    }

    /// Objects that are claimed at more than one address, sorted by id.
    pub fn duplicates(&self) -> impl Iterator<Item = &Duplicate> {
        self.claims.duplicates.values().map(|it| &**it)
    }

    pub fn duplicate_count(&self) -> usize {
        self.claims.duplicates.len()
    }

    pub fn duplicate(&self, key: &ObjectKey) -> Option<&Duplicate> {
        self.claims.duplicates.get(key).map(|it| &**it)
    }

    /// All dependencies between stacks, sorted by reader.
    pub fn dependencies(&self) -> impl Iterator<Item = &StackDependency> {
        self.claims.dependencies()
    }

    /// The dependencies of the data sources of one stack.
    pub fn dependencies_of(&self, stack: StackId) -> &[StackDependency] {
        self.claims.dependencies_of(stack)
    }

    /// The dependencies on the object that a row claims, sorted by reader.
    pub fn dependencies_on(&self, owner: RowRef) -> Vec<StackDependency> {
        dependencies_on(&self.claims, owner)
    }

    /// The dependencies of some data sources.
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

    /// The dependencies on the objects and on the state of a stack, sorted by reader.
    pub fn dependencies_on_stack(&self, stack: StackId) -> impl Iterator<Item = &StackDependency> {
        self.dependencies()
            .filter(move |dependency| dependency.owner.stack == stack)
    }

    /// The data source of a dependency, or the text in a unit that declares it.
    pub fn reader_location(&self, dependency: &StackDependency) -> Option<Location> {
        match self.find_declaration(dependency) {
            Some(declaration) => Some(declaration.location.clone()),
            None => self.target_location(dependency.reader),
        }
    }

    /// The address of the data source of a dependency, or the name of its Terragrunt block.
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

    /// The stacks that store their state at this address.
    pub fn state_owners(&self, address: &StateAddress) -> &[StackId] {
        self.claims.states.owners(address)
    }

    /// The identity that a dependency is about: the recorded one, or the planned one if the
    /// dependency does not exist yet. `None` if a whole state is read.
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

    /// A path relative to the workspace root, with `/`.
    pub fn relative(&self, path: &Path) -> Box<str> {
        relative(&self.root, path)
    }

    /// Formats a location as `live/web/main.tf:12`, for the text that the user wrote.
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

    /// The configuration file with an absolute path.
    pub fn file(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let file = self.files.get(path);
        file.or_else(|| self.units.file(path))
            .or_else(|| self.packages.file(path))
    }

    /// The path of an unreadable workspace file, and the reason.
    pub fn unread_workspace_file(&self) -> Option<&(Arc<Path>, String)> {
        self.sources.workspace_file.problem.as_ref()
    }

    /// The settings files for GitHub, and the workflows.
    pub fn github(&self) -> &GithubRepositories {
        &self.sources.github
    }

    pub fn workspace_file(&self) -> Option<&Arc<ConfigFile>> {
        self.sources.workspace_file.file.as_ref()
    }

    /// The settings of `gantrycd.hcl`.
    pub fn settings(&self) -> &Settings {
        &self.sources.workspace_file.settings
    }

    /// `gantrycd.hcl`, with those of nested repositories.
    pub fn settings_files(&self) -> &WorkspaceFile {
        &self.sources.workspace_file
    }

    /// The settings of the repository with a path.
    pub fn settings_at(&self, path: &Path) -> &Settings {
        &self.settings_files().at(path).settings
    }

    /// The `gantrycd.hcl` at a path, if it counts for the workspace or for a nested repository.
    pub fn settings_file(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let file = self.settings_files().at(path).file.as_ref();
        file.filter(|file| *file.path == *path)
    }

    /// Whether a `gantrycd.hcl` in a directory counts for all stacks below it.
    pub fn has_common_settings(&self, top: &Path) -> bool {
        self.settings_files()
            .nested
            .keys()
            .all(|root| **root == *top || !root.starts_with(top))
    }

    /// The files in the directories that the analysis reads, sorted.
    pub fn list_all_files(&self) -> Vec<PathBuf> {
        self.sources.layout.list_all_files(&self.root)
    }

    /// The text of the configuration or data file with an absolute path.
    pub fn source(&self, path: &Path) -> Option<&Source> {
        let configuration = self.file(path).map(|it| it.source());
        configuration.or_else(|| self.data_files.get(path))
    }

    /// The tool that generated a file. `None` if the file is not generated.
    pub fn generator(&self, path: &Path) -> Option<Generator> {
        Generator::detect(self.source(path)?.text())
    }

    /// The block at the start of a location, even if another block with its name overrides it.
    pub fn block_at(&self, location: &Location) -> Option<BlockRef> {
        let file = self.file(&location.path)?;
        let id = file.block_at(location.span.start)?.id;
        Some(BlockRef::new(file, id))
    }

    /// The files that the user may edit, in any order. See [`is_editable`].
    pub fn editable_files(&self) -> impl Iterator<Item = &Arc<ConfigFile>> {
        self.files.values().filter(|it| is_editable(&it.path))
    }

    /// The nodes of the module that a file belongs to.
    pub fn nodes_of_file(&self, file: &ConfigFile) -> &[ModuleNodeRef] {
        let directory = file.path.parent();
        directory.map_or(&[], |it| self.nodes_of_directory(it))
    }

    pub fn nodes_of_directory(&self, directory: &Path) -> &[ModuleNodeRef] {
        self.module_nodes.get(directory).map_or(&[], |it| it)
    }

    /// The target of a symbolic link, or the path itself.
    pub fn resolve_symlink<'a>(&'a self, path: &'a Path) -> &'a Path {
        self.symlinks.get(path).map_or(path, |it| it)
    }

    /// The symbolic links to a file.
    pub fn links_to(&self, target: &Path) -> impl Iterator<Item = &Arc<Path>> {
        let links = self.symlinks.iter().filter(move |(_, it)| ***it == *target);
        links.map(|(link, _)| link)
    }

    /// The links through which stacks use a shared file, sorted. Empty if a stack uses the file
    /// itself. Leaves out links that are open with another text.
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

    /// The path through which stacks use a file: its first link, or else its own path.
    pub fn used_path<'a>(&'a self, path: &'a Path) -> &'a Path {
        self.links_to_shared_file(path)
            .first()
            .map_or(path, |link| link)
    }

    /// The nodes of all modules that have a file or a symbolic link to it. A node can occur twice.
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

    /// The stacks that use the text of a file, also through symbolic links.
    pub fn stacks_of(&self, file: &ConfigFile) -> BTreeSet<StackId> {
        let nodes = self.nodes_of_linked_file(file);
        let units = self.units_reading(&file.path).map(|(stack, _)| stack);
        nodes.map(|it| it.stack).chain(units).collect()
    }

    /// The stacks that a change of a file may affect: those that contain it or take values of
    /// variables from it.
    pub fn stacks_affected_by(&self, path: &Path) -> BTreeSet<StackId> {
        let is_for_all = self.settings_file(path).is_some();
        match self.file(path) {
            Some(file) if !is_for_all && self.github().of_file(path).is_none() => {
                let mut stacks = self.stacks_of(file);
                stacks.extend(self.stacks_passed(path));
                stacks
            }
            _ => self.stacks.ids().collect(),
        }
    }

    /// The stacks that have a file among their `var_files` or backend files.
    pub fn stacks_passed(&self, path: &Path) -> impl Iterator<Item = StackId> {
        let is_passed = self.sources.is_passed(path) || self.file(path).is_none();
        let stacks = self.stacks.iter_lazy().take_while(move |_| is_passed);
        stacks.filter(|stack| stack.is_passed(path)).map(|it| it.id)
    }

    pub fn module_node(&self, at: ModuleNodeRef) -> &ModuleNode {
        let tree = self.stacks.lazy(at.stack).tree.as_ref();
        &tree.expect("a module that is used is in a tree").nodes()[at.node]
    }

    /// The resource that a block declares in a module node.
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

    /// The rows of a resource block, sorted by stack.
    pub fn rows_of(&self, file: &ConfigFile, block: BlockId) -> Vec<RowRef> {
        self.rows_in_stacks(file, block, |_| true).collect()
    }

    /// Lists the rows of a resource block in the wanted stacks. It plans only these, one after the
    /// other.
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
                let mut rows: SmallVec<[_; 4]> = rows.map(|row| RowRef { stack, row }).collect();
                rows.sort_unstable();
                rows
            })
    }

    /// The number of instances that a resource block declares in all stacks. `None` if it is
    /// unknown.
    pub fn instance_count(&self, block: &BlockRef) -> Option<usize> {
        let count = |at: &ModuleNodeRef| {
            let resource_id = self.resource_id(*at, &block.file, &block.block())?;
            instance_count(self.stacks.plan(at.stack), resource_id)
        };
        self.nodes_of_file(&block.file).iter().map(count).sum()
    }

    /// Whether a file is a symbolic link or the target of one.
    pub fn has_other_names(&self, path: &Path) -> bool {
        self.symlinks.contains_key(path) || self.links_to(path).next().is_some()
    }

    /// The address of a row after `moved` blocks.
    pub fn planned_address(&self, row: RowRef) -> &Address {
        self.row(row)
            .extras
            .moved_to
            .as_deref()
            .unwrap_or(self.address(row))
    }

    /// The first stack with this name.
    pub fn stack_id(&self, name: &str) -> Option<StackId> {
        let stacks = self.stacks.iter_lazy().as_slice();
        stacks
            .get(stacks.partition_point(|stack| stack.id.name() < name))
            .map(|stack| stack.id)
            .filter(|id| id.name() == name)
    }

    /// A copy for work on all rows of one stack. It frees the rows that it unpacks there.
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

    /// The configured value of an argument of a resource. `None` if the resource does not have it.
    pub fn argument_value(&self, stack: StackId, address: &Address, name: &str) -> Option<Value> {
        let stack = self.stacks.plan(stack);
        argument_values(stack, [address], name).next()?
    }

    /// The identity rules that were applied to a recorded row. `None` for a row that does not exist
    /// yet.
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

    /// The identity of a row after the next apply, the reason, and the configuration behind it.
    pub fn planned_outcome(&self, at: RowRef) -> PlannedOutcome {
        let stack = self.stack(at);
        planned_outcome(stack, &self.registry, at.row)
    }

    /// The configuration of a resource instance without a row. `None` if no block declares it.
    pub fn declared_config(&self, stack: StackId, address: &Address) -> Option<ResourceConfig> {
        let stack = self.stacks.plan(stack);
        declared_config(stack, &self.registry, address)
    }

    /// Whether a resource without a row certainly is not applied yet.
    pub fn knows_all_rows(&self, stack: StackId) -> bool {
        self.stacks.lazy(stack).knows_all_rows()
    }

    /// Whether two stacks have the same state.
    pub fn is_same_state(&self, a: StackId, b: StackId) -> bool {
        self.claims
            .facts(a)
            .state
            .is_same(&self.claims.facts(b).state)
    }

    /// All rows that claim or read an id, in any realm and of any type.
    pub fn identity_matches(&self, id: &str) -> IdentityMatches {
        self.claims.identity_matches(id)
    }

    /// Whether two rows have the same address in the same state.
    pub fn is_same_address(&self, a: RowRef, b: RowRef) -> bool {
        self.is_same_state(a.stack, b.stack) && self.address(a) == self.address(b)
    }

    /// The duplicate that a row belongs to. If its recorded and its planned object both are
    /// duplicates, returns the one with the greater key.
    pub fn duplicate_of(&self, row: RowRef) -> Option<&Duplicate> {
        let groups = self.claims.duplicates_of_row(row).map(|(group, _)| group);
        let with_row =
            groups.filter(|it| it.recorded.rows.contains(&row) || it.planned.rows.contains(&row));
        with_row.max_by_key(|group| &group.key)
    }

    /// The location to show for a row: the header of its block. For an installed module, which the
    /// user cannot edit, it is the nearest editable `module` call. Without a block, it is the
    /// `removed` or `import` block of the row, or the source of a unit whose blocks are unknown.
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

    /// The location to show for a resource block. See [`Self::location`].
    pub fn resource_location(&self, stack: &Stack, resource_id: ResourceId) -> Option<Location> {
        let location = stack.resource(resource_id).base().header_location();
        self.shown_location(stack, resource_id.module_node, location)
    }

    /// The argument that replaces the object of a row, according to the table of its provider.
    pub fn replacing_argument_location(&self, at: RowRef) -> Option<Location> {
        // Most findings must not plan their stack.
        let stack = self.stacks.get_lazy(at.stack);
        let stack = stack.filter(|it| it.outline.has_replacements)?.force();
        let row = &stack.rows[at.row];
        let resource_id = row.resource_id?;
        let argument = row.change.replacement()?.argument;
        let location = stack.resource(resource_id).locate_argument(argument)?;
        self.shown_location(stack, resource_id.module_node, location)
    }

    /// The location to show for a block that reads an object, and that no state has yet.
    pub fn read_location(&self, stack: StackId, read: &NewRead) -> Option<Location> {
        let stack = self.stacks.plan(stack);
        self.shown_location(
            stack,
            read.block.node(),
            read.block.find(stack).base().header_location(),
        )
    }

    /// The nearest text that the user can edit, for a location in the module of `node`.
    fn shown_location(&self, stack: &Stack, node: NodeId, location: Location) -> Option<Location> {
        match stack.tree.as_ref()?.editable_location(node, location) {
            Some(location) => Some(self.written_location(location)),
            None => Some(stack.unit.as_ref()?.location.clone()),
        }
    }

    /// The location to open for a row or a stack: its block, or else its state file.
    pub fn target_location(&self, target: impl Into<RowOrStack>) -> Option<Location> {
        let target = target.into();
        match target.row() {
            _ if target.stack.is_elsewhere() => None,
            Some(row) => self.location(row).or_else(|| self.state_location(row)),
            None => self.stacks.lazy(target.stack).location(),
        }
    }

    /// The start of the state file that contains a row. A published or assumed state has no file.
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

    /// The settings of `gantrycd.hcl`, with those of an editor on top.
    pub fn merged_settings(&self, editor: &Settings) -> Settings {
        self.merged_settings_at(&self.root, editor)
    }

    /// The settings of the repository that has a path, with those of an editor on top.
    pub fn merged_settings_at(&self, path: &Path, editor: &Settings) -> Settings {
        let own = self.settings_files().at(self.top_of(path));
        match own.file {
            Some(_) => Settings::clone(&own.settings).with_editor(editor),
            None => editor.clone(),
        }
    }

    /// The number of stacks for each realm that is used after the next apply.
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
