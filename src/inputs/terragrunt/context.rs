//! Provides file access for evaluating a Terragrunt unit, and records what the evaluation reads so
//! that we know which edits invalidate the unit.
//!
//! [`SharedContext`] caches work that units have in common during one update, such as parsing an
//! included `root.hcl`. [`UnitContext`] belongs to a single unit. It keeps reads inside the
//! repository, resolves paths as if `terragrunt stack generate` had run, and tracks the unit's gap:
//! the reason, if any, why its root module isn't fully known.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::hash::Hash;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_base::files::{FileBoundary, ReadFiles, file_name, is_encrypted, path_text, relative};
use gantrycd_base::limits::Limit;
use gantrycd_base::text::Source;
use gantrycd_language::eval::{Budget, Location, Value};
use rustc_hash::FxBuildHasher;

use crate::config::{ConfigFile, Module};
use crate::github::paths::find_repository_root;
use crate::packages::PackageStore;
use crate::settings::{Settings, WorkspaceFile};

use super::features::FeatureDefaults;
use super::file::TerragruntFile;
use super::file_cache::{FileCache, PathEntry, PathKind, TrackedFile};
use super::gap::UnitGap;
use super::generated::GeneratedFile;
use super::inspection::UnitInspection;
use super::output_references::ReadConfig;
use super::root_module::ModuleKey;

/// A memoization table that is shared between threads.
pub(super) struct SharedResults<Key, Result>(DashMap<Key, Result, FxBuildHasher>);

impl<Key: Hash + Eq, Result> Default for SharedResults<Key, Result> {
    fn default() -> Self {
        Self(DashMap::default())
    }
}

impl<Key: Hash + Eq, Result: Clone> SharedResults<Key, Result> {
    /// Returns the cached result for `key`, computing it if necessary. No lock is held while
    /// `compute` runs, because it may request other results.
    pub(super) fn get_or_compute(&self, key: Key, compute: impl FnOnce() -> Result) -> Result {
        if let Some(known) = self.0.get(&key) {
            return known.clone();
        }
        let result = compute();
        self.0.entry(key).or_insert(result).clone()
    }
}

/// Identifies a [`PathEntry`] by its memory address, which is stable because the file cache keeps
/// the entry alive throughout an update.
type EntryId = usize;

fn entry_id(entry: &Arc<PathEntry>) -> EntryId {
    Arc::as_ptr(entry).addr()
}

/// The inputs and cached results that all units share during one update.
pub struct SharedContext<'a> {
    /// The workspace root.
    pub(super) root: &'a Path,
    /// Units can't read files outside this directory.
    pub(super) boundary: &'a Path,
    /// The boundary for functions that read files, which also stops them from following a symlink
    /// out of the repository.
    file_boundary: FileBoundary,
    pub(super) settings: &'a WorkspaceFile,
    files: &'a FileCache,
    parsed: SharedResults<EntryId, Option<Arc<TerragruntFile>>>,
    contents: SharedResults<EntryId, Option<Arc<ConfigFile>>>,
    data: SharedResults<EntryId, Source>,
    configs: DashMap<EntryId, Arc<(Value, Reads)>, FxBuildHasher>,
    pub(super) generated: SharedResults<u64, Arc<GeneratedFile>>,
    pub(super) modules: SharedResults<ModuleKey, Arc<Module>>,
    pub(super) inspection: Option<&'a UnitInspection<'a>>,
}

impl<'a> SharedContext<'a> {
    /// Creates a context for the units under `top`. They may read files above that directory, but
    /// not outside its repository.
    pub fn new(
        root: &'a Path,
        top: &'a Path,
        settings: &'a WorkspaceFile,
        files: &'a FileCache,
    ) -> Self {
        let boundary = find_repository_root(top).unwrap_or(top);
        Self {
            root,
            boundary,
            file_boundary: FileBoundary::new(top, Some(boundary)),
            settings,
            files,
            parsed: SharedResults::default(),
            contents: SharedResults::default(),
            data: SharedResults::default(),
            configs: DashMap::default(),
            generated: SharedResults::default(),
            modules: SharedResults::default(),
            inspection: None,
        }
    }

    /// Whether the workspace contains any `terragrunt.stack.hcl`. If not, dependencies can be
    /// resolved without looking for one.
    pub(super) fn has_stack_files(&self) -> bool {
        self.files.has_stack_files()
    }
}

/// A directory that `terragrunt stack generate` would copy from `source` to `target`. Instead of
/// copying it, we redirect reads to `source`.
#[derive(Clone)]
pub struct Mount {
    pub(super) target: PathBuf,
    pub(super) source: Arc<Path>,
}

/// Everything that an evaluation has read or tried to read.
#[derive(Clone, Default, Debug)]
pub(super) struct Reads {
    pub(super) entries: Vec<Arc<PathEntry>>,
    /// The globs passed to `mark_glob_as_read`.
    pub(super) globs: BTreeSet<ReadFiles>,
    /// The text of files that value locations point into, except for files that the workspace
    /// already tracks.
    pub(super) data_files: BTreeMap<Arc<Path>, Source>,
    /// Files that Terragrunt needs to parse but that are unreadable or contain a syntax error.
    pub(super) broken_files: Vec<TrackedFile>,
    /// The environment variables that were requested but aren't defined in our settings.
    pub(super) unknown_variables: BTreeSet<Box<str>>,
    /// The files containing a function call that tried to access a path outside the repository.
    pub(super) outside_readers: BTreeSet<Arc<Path>>,
    /// The files evaluated by `read_terragrunt_config` that declare or refer to dependencies,
    /// without duplicates.
    configs: Vec<Arc<ReadConfig>>,
    /// Whether the result depends on which unit is being evaluated, so that it can't be shared.
    pub(super) is_unit_specific: bool,
}

impl Reads {
    pub(super) fn extend(&mut self, other: &Self) {
        self.entries.extend_from_slice(&other.entries);
        self.globs.extend(other.globs.iter().cloned());
        self.broken_files.extend_from_slice(&other.broken_files);
        let data_files = other.data_files.iter();
        self.data_files
            .extend(data_files.map(|(path, source)| (path.clone(), source.clone())));
        self.unknown_variables
            .extend(other.unknown_variables.iter().cloned());
        self.outside_readers
            .extend(other.outside_readers.iter().cloned());
        other.configs.iter().for_each(|it| self.add_config(it));
        self.is_unit_specific |= other.is_unit_specific;
    }

    fn add_config(&mut self, config: &Arc<ReadConfig>) {
        if self.configs.iter().all(|it| it.path != config.path) {
            self.configs.push(config.clone());
        }
    }
}

/// The state of evaluating one Terragrunt unit or `terragrunt.stack.hcl` file.
pub struct UnitContext<'a> {
    pub(super) shared: &'a SharedContext<'a>,
    /// The directory in which Terragrunt runs.
    pub(super) directory: &'a Path,
    /// The directories that enclosing stack files copy, with the innermost last.
    mounts: &'a [Mount],
    pub(super) budget: Budget,
    reads: RefCell<Reads>,
    /// The files that `read_terragrunt_config` is currently evaluating, for detecting cycles.
    open_files: RefCell<Vec<EntryId>>,
    gap: Cell<Option<UnitGap>>,
    /// Whether a gap was recorded that may hide an output.
    hides_outputs: Cell<bool>,
    pub(super) feature_defaults: Cell<FeatureDefaults>,
    /// Whether `terragrunt.autoinclude.hcl` is being evaluated. Files read from there don't get an
    /// autoinclude of their own.
    pub(super) is_in_autoinclude: Cell<bool>,
}

impl<'a> UnitContext<'a> {
    pub fn new(shared: &'a SharedContext<'a>, directory: &'a Path, mounts: &'a [Mount]) -> Self {
        Self {
            shared,
            directory,
            mounts,
            budget: Budget::default(),
            reads: RefCell::default(),
            open_files: RefCell::default(),
            gap: Cell::default(),
            hides_outputs: Cell::default(),
            feature_defaults: Cell::default(),
            is_in_autoinclude: Cell::default(),
        }
    }

    /// Records that the root module may contain more than we found, including outputs. Only the
    /// first reason is kept.
    pub(super) fn add_gap(&self, gap: UnitGap) {
        self.add_resource_gap(gap);
        self.hides_outputs.set(true);
    }

    /// Like [`Self::add_gap`], but doesn't mark the outputs as unknown. The caller has to account
    /// for any outputs in the missing part.
    pub(super) fn add_resource_gap(&self, gap: UnitGap) {
        self.gap.set(self.gap.get().or(Some(gap)));
    }

    pub(super) fn gap(&self) -> Option<UnitGap> {
        self.gap.get()
    }

    pub(super) fn packages(&self) -> &PackageStore {
        &self.shared.files.packages
    }

    pub(super) fn hides_outputs(&self) -> bool {
        self.hides_outputs.get()
    }

    pub(super) fn is_in_read_file(&self) -> bool {
        !self.open_files.borrow().is_empty()
    }

    pub(super) fn read_configs(&self) -> Vec<Arc<ReadConfig>> {
        self.reads.borrow().configs.clone()
    }

    pub(super) fn add_read_config(&self, config: ReadConfig) {
        self.reads.borrow_mut().add_config(&Arc::new(config));
    }

    /// Records the paths that another evaluation accessed as if this one had accessed them too.
    pub(super) fn add_entries(&self, reads: Reads) {
        self.reads.borrow_mut().entries.extend(reads.entries);
    }

    /// Returns the source text at `location`, with whitespace collapsed to fit on one line.
    pub(super) fn text_at(&self, location: &Location) -> Option<String> {
        let file = self.config_file(&self.real_entry(&location.path)?)?;
        let text = file.source().text().get(location.span.range())?;
        Some(text.split_whitespace().collect::<Vec<_>>().join(" "))
    }

    pub(super) fn take_reads(&self) -> Reads {
        self.reads.take()
    }

    pub(super) fn mark_unit_specific(&self) {
        self.reads.borrow_mut().is_unit_specific = true;
    }

    /// Returns the environment variables that our settings define for the unit.
    pub(super) fn environment(&self) -> BTreeMap<&'a str, &'a str> {
        let stack = relative(self.shared.root, self.directory);
        self.settings().environment(&stack)
    }

    pub(super) fn settings(&self) -> &'a Settings {
        &self.shared.settings.at(self.directory).settings
    }

    /// Looks up an environment variable in our settings on behalf of an expression. Records the
    /// name if the variable isn't defined.
    pub(super) fn environment_variable(&self, name: &str) -> Option<&str> {
        self.mark_unit_specific();
        let value = self.environment().get(name).copied();
        if value.is_none() {
            self.reads
                .borrow_mut()
                .unknown_variables
                .insert(name.into());
        }
        value
    }

    /// Creates a fresh context for another directory, with the same [`Mount`]s.
    pub(super) fn with_directory<'b>(&'b self, directory: &'b Path) -> UnitContext<'b> {
        UnitContext::new(self.shared, directory, self.mounts)
    }

    /// Looks up a normalized path as if `terragrunt stack generate` had run, and records the
    /// access. Returns `None` for a path outside the repository.
    pub(super) fn entry(&self, path: &Path) -> Option<Arc<PathEntry>> {
        self.real_entry(self.find_original(path).as_deref().unwrap_or(path))
    }

    /// Records that the unit depends on the files matching a normalized glob.
    pub(super) fn add_glob(&self, glob: PathBuf) {
        let glob = self.find_original(&glob).unwrap_or(glob);
        let files = ReadFiles::new(self.directory, &path_text(&glob));
        self.reads.borrow_mut().globs.insert(files);
    }

    /// If `path` is inside a copy made by a stack file, returns the path that it would be copied
    /// from.
    fn find_original(&self, path: &Path) -> Option<PathBuf> {
        self.mounts.iter().rev().find_map(|mount| {
            let below = path.strip_prefix(&mount.target).ok()?;
            Some(mount.source.iter().chain(below).collect())
        })
    }

    /// Like [`Self::entry`], but for a function call in the file `reader`. Also returns `None` if a
    /// symlink leads out of the repository.
    pub(super) fn function_entry(&self, path: &Path, reader: &Arc<Path>) -> Option<Arc<PathEntry>> {
        let boundary = &self.shared.file_boundary;
        let overlay = &self.shared.files.overlay;
        let entry = self.entry(path);
        let entry = entry.filter(|it| it.is_inside(boundary, overlay));
        if entry.is_none() {
            let readers = &mut self.reads.borrow_mut().outside_readers;
            readers.insert(reader.clone());
        }
        entry
    }

    /// Returns the file called `name` in `directory`, if it exists.
    pub(super) fn find_file(&self, directory: &Path, name: &str) -> Option<Arc<PathEntry>> {
        // The workspace has already listed the unit's directory, so we can save one system call per
        // unit.
        if directory.as_os_str() == self.directory.as_os_str()
            && let PathKind::TrackedDirectory(files) = &self.entry(directory)?.kind
            && files.iter().all(|file| file_name(&file.path) != name)
        {
            return None;
        }
        self.entry(&directory.join(name)).filter(|it| it.is_file())
    }

    /// Like [`Self::entry`], but doesn't redirect paths inside a stack file's copies.
    pub(super) fn real_entry(&self, path: &Path) -> Option<Arc<PathEntry>> {
        is_within(path, self.shared.boundary).then(|| {
            let entry = self.shared.files.entry(path);
            self.reads.borrow_mut().entries.push(entry.clone());
            entry
        })
    }

    /// Reads a file's contents. Returns `None` if it is missing, unreadable, encrypted or too
    /// large.
    pub(super) fn bytes(&self, entry: &PathEntry) -> Option<Arc<[u8]>> {
        match &entry.kind {
            PathKind::TrackedFile(file) => Some(file.as_ref()?.source().text().as_bytes().into()),
            PathKind::File(stamp) => {
                let length = usize::try_from(stamp.length).unwrap_or(usize::MAX);
                let is_allowed = self.budget.check(Limit::FileSize, length);
                let bytes =
                    is_allowed.then(|| self.shared.files.overlay.read(&entry.path).ok())??;
                (!is_encrypted(&bytes)).then(|| bytes.into())
            }
            _ => None,
        }
    }

    /// Parses a file into its top-level blocks and arguments.
    pub(super) fn config_file(&self, entry: &Arc<PathEntry>) -> Option<Arc<ConfigFile>> {
        if let PathKind::TrackedFile(file) = &entry.kind {
            return file.clone();
        }
        let file = self.shared.contents.get_or_compute(entry_id(entry), || {
            let source = Source::from_bytes(&self.bytes(entry)?).ok()?;
            Some(Arc::new(ConfigFile::parse(entry.path.clone(), source)))
        })?;
        self.add_data_file(entry, file.source());
        Some(file)
    }

    /// Parses a Terragrunt file that other units may also include or read, and caches the result
    /// for them. The file is recorded as broken if it is unreadable or has a syntax error.
    pub fn shared_file(&self, entry: &Arc<PathEntry>) -> Option<Arc<TerragruntFile>> {
        let file = self.config_file(entry);
        let parse = || Some(Arc::new(TerragruntFile::parse(&file?)));
        let parsed = self.shared.parsed.get_or_compute(entry_id(entry), parse);
        if parsed.as_ref().is_none_or(|it| it.has_errors) {
            self.add_broken_file(entry);
        }
        parsed
    }

    /// Records a file as one that Terragrunt can't parse. Does nothing if the file doesn't exist.
    pub(super) fn add_broken_file(&self, entry: &Arc<PathEntry>) {
        if entry.is_file() {
            let path = entry.path.clone();
            let content = self.config_file(entry);
            let broken_files = &mut self.reads.borrow_mut().broken_files;
            broken_files.push(TrackedFile { path, content });
        }
    }

    /// Keeps the text of a file that the workspace doesn't track, so that locations in it can be
    /// displayed later.
    pub(super) fn add_data_file(&self, entry: &Arc<PathEntry>, source: &Source) {
        if let PathKind::File(_) = entry.kind {
            let shared = &self.shared.data;
            let source = shared.get_or_compute(entry_id(entry), || source.clone());
            let data_files = &mut self.reads.borrow_mut().data_files;
            data_files.insert(entry.path.clone(), source);
        }
    }

    /// Lists the files in `directory` whose names satisfy `is_wanted`, sorted by path.
    pub(super) fn list(
        &self,
        directory: &PathEntry,
        is_wanted: fn(&str) -> bool,
    ) -> Vec<TrackedFile> {
        if let PathKind::TrackedDirectory(files) = &directory.kind {
            let wanted = files.iter().filter(|it| is_wanted(file_name(&it.path)));
            return wanted.cloned().collect();
        }
        let wanted = list_on_disk(&directory.path)
            .into_iter()
            .filter(|path| is_wanted(file_name(path)));
        let entries = wanted.filter_map(|path| self.real_entry(&path));
        let files = entries.filter(|it| it.is_file()).map(|entry| TrackedFile {
            path: entry.path.clone(),
            content: self.config_file(&entry),
        });
        files.collect()
    }

    /// Returns a file's value for `read_terragrunt_config`, calling `evaluate` unless it is cached.
    /// The value is shared with other units if it doesn't depend on the current one. A file that
    /// reads itself, directly or indirectly, gets an unknown value for that call.
    pub(super) fn read_config(
        &self,
        entry: &Arc<PathEntry>,
        evaluate: impl FnOnce() -> Value,
    ) -> Value {
        let id = entry_id(entry);
        let is_shared = self.mounts.is_empty() && !self.is_in_autoinclude.get();
        let configs = is_shared.then_some(&self.shared.configs);
        if let Some(known) = configs.and_then(|it| Some(it.get(&id)?.clone())) {
            self.reads.borrow_mut().extend(&known.1);
            return known.0.clone();
        }
        if self.open_files.borrow().contains(&id) {
            self.mark_unit_specific();
            return Value::unknown();
        }
        self.open_files.borrow_mut().push(id);
        let outer_reads = self.reads.take();
        let outer_gap = self.gap.take();
        let hid_outputs = self.hides_outputs.get();
        let value = evaluate();
        self.hides_outputs.set(hid_outputs);
        let mut reads = self.reads.replace(outer_reads);
        // A file that is merely read doesn't contribute to the root module, so discard its gap
        // unless it exceeded a limit.
        if let Some(gap @ UnitGap::Limit(_)) = self.gap.replace(outer_gap) {
            self.add_gap(gap);
            reads.is_unit_specific = true;
        }
        self.open_files.borrow_mut().pop();
        self.reads.borrow_mut().extend(&reads);
        if let Some(configs) = configs
            && !reads.is_unit_specific
        {
            configs.insert(id, Arc::new((value.clone(), reads)));
        }
        value
    }
}

/// Lists the paths in a directory, sorted. The list is empty if the directory can't be read.
pub(super) fn list_on_disk(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut paths: Vec<_> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

/// A much faster version of [`Path::starts_with`] that requires normalized paths.
fn is_within(path: &Path, directory: &Path) -> bool {
    let path = path.as_os_str().as_encoded_bytes();
    let directory = directory.as_os_str().as_encoded_bytes();
    let is_separator = |byte: &u8| std::path::is_separator(char::from(*byte));
    path.strip_prefix(directory).is_some_and(|rest| {
        rest.first().is_none_or(is_separator) || directory.last().is_some_and(is_separator)
    })
}
