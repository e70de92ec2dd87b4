//! Gives the evaluation of one unit its files, and records which of them it reads.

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

/// Results by key, shared between threads.
pub(super) struct SharedResults<Key, Result>(DashMap<Key, Result, FxBuildHasher>);

impl<Key: Hash + Eq, Result> Default for SharedResults<Key, Result> {
    fn default() -> Self {
        Self(DashMap::default())
    }
}

impl<Key: Hash + Eq, Result: Clone> SharedResults<Key, Result> {
    /// Holds no lock while `compute` runs, because it may ask for other results.
    pub(super) fn get_or_compute(&self, key: Key, compute: impl FnOnce() -> Result) -> Result {
        if let Some(known) = self.0.get(&key) {
            return known.clone();
        }
        let result = compute();
        self.0.entry(key).or_insert(result).clone()
    }
}

/// Identifies a [`PathEntry`] by its address. The file cache keeps it alive during an update.
type EntryId = usize;

fn entry_id(entry: &Arc<PathEntry>) -> EntryId {
    Arc::as_ptr(entry).addr()
}

/// The inputs of one update, and the results that its units share.
pub struct SharedContext<'a> {
    /// The root of the workspace.
    pub(super) root: &'a Path,
    /// Units read no file outside of this directory.
    pub(super) boundary: &'a Path,
    /// The same for functions, which must not follow a link out of it either.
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
    /// Creates the context that the evaluations of units share. Units may read files above the
    /// directory `top`, but not outside of its repository.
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

    /// Whether the workspace has a stack file. If not, no dependency needs to look for one.
    pub(super) fn has_stack_files(&self) -> bool {
        self.files.has_stack_files()
    }
}

/// A directory that a stack file copies to another path.
#[derive(Clone)]
pub struct Mount {
    pub(super) target: PathBuf,
    pub(super) source: Arc<Path>,
}

/// Everything that an evaluation has read.
#[derive(Clone, Default, Debug)]
pub(super) struct Reads {
    pub(super) entries: Vec<Arc<PathEntry>>,
    /// The arguments of `mark_glob_as_read`.
    pub(super) globs: BTreeSet<ReadFiles>,
    /// The files in which values have their location, unless the workspace tracks them.
    pub(super) data_files: BTreeMap<Arc<Path>, Source>,
    /// The files that Terragrunt must parse, and that are unreadable or have a syntax error.
    pub(super) broken_files: Vec<TrackedFile>,
    /// The names for which `get_env` had no value.
    pub(super) unknown_variables: BTreeSet<Box<str>>,
    /// The files in which a function asks for a path outside of the repository.
    pub(super) outside_readers: BTreeSet<Arc<Path>>,
    /// The files with dependencies that `read_terragrunt_config` has evaluated, each once.
    configs: Vec<Arc<ReadConfig>>,
    /// Whether a result depends on the unit that asks for it.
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

/// The evaluation of one unit or stack file.
pub struct UnitContext<'a> {
    pub(super) shared: &'a SharedContext<'a>,
    /// The directory in which Terragrunt runs.
    pub(super) directory: &'a Path,
    /// The innermost is last.
    mounts: &'a [Mount],
    pub(super) budget: Budget,
    reads: RefCell<Reads>,
    /// The files whose `read_terragrunt_config` has not returned yet.
    open_files: RefCell<Vec<EntryId>>,
    gap: Cell<Option<UnitGap>>,
    /// Whether any of the gaps may hide an output.
    hides_outputs: Cell<bool>,
    pub(super) feature_defaults: Cell<FeatureDefaults>,
    /// Whether `terragrunt.autoinclude.hcl` is being evaluated. The files that it reads get none.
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

    /// Notes that the root module may have more than was found. The first reason counts.
    pub(super) fn add_gap(&self, gap: UnitGap) {
        self.add_resource_gap(gap);
        self.hides_outputs.set(true);
    }

    /// Notes that the root module may have more than was found, in a part whose outputs the caller
    /// accounts for.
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

    /// Takes over the files that another evaluation has looked at.
    pub(super) fn add_entries(&self, reads: Reads) {
        self.reads.borrow_mut().entries.extend(reads.entries);
    }

    /// The text at a location, on one line.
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

    /// The environment variables that the settings give to the unit.
    pub(super) fn environment(&self) -> BTreeMap<&'a str, &'a str> {
        let stack = relative(self.shared.root, self.directory);
        self.settings().environment(&stack)
    }

    pub(super) fn settings(&self) -> &'a Settings {
        &self.shared.settings.at(self.directory).settings
    }

    /// The value of one such environment variable, for use in an expression.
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

    /// The evaluation of another directory, which sees the same copies.
    pub(super) fn with_directory<'b>(&'b self, directory: &'b Path) -> UnitContext<'b> {
        UnitContext::new(self.shared, directory, self.mounts)
    }

    /// The entry at a normalized path, as if all stack files were generated. `None` outside of the
    /// boundary.
    pub(super) fn entry(&self, path: &Path) -> Option<Arc<PathEntry>> {
        self.real_entry(self.find_original(path).as_deref().unwrap_or(path))
    }

    /// Records that the unit depends on the files that a normalized glob matches.
    pub(super) fn add_glob(&self, glob: PathBuf) {
        let glob = self.find_original(&glob).unwrap_or(glob);
        let files = ReadFiles::new(self.directory, &path_text(&glob));
        self.reads.borrow_mut().globs.insert(files);
    }

    /// The path that a stack file copies to this one.
    fn find_original(&self, path: &Path) -> Option<PathBuf> {
        self.mounts.iter().rev().find_map(|mount| {
            let below = path.strip_prefix(&mount.target).ok()?;
            Some(mount.source.iter().chain(below).collect())
        })
    }

    /// Like [`Self::entry`], for a function in the file `reader`. Also `None` if a link leads out of
    /// the repository.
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

    /// The file with a name in a directory, if it exists.
    pub(super) fn find_file(&self, directory: &Path, name: &str) -> Option<Arc<PathEntry>> {
        // The workspace has listed the unit's directory, which saves a system call for each unit.
        if directory.as_os_str() == self.directory.as_os_str()
            && let PathKind::TrackedDirectory(files) = &self.entry(directory)?.kind
            && files.iter().all(|file| file_name(&file.path) != name)
        {
            return None;
        }
        self.entry(&directory.join(name)).filter(|it| it.is_file())
    }

    /// The entry at a normalized path on disk.
    pub(super) fn real_entry(&self, path: &Path) -> Option<Arc<PathEntry>> {
        is_within(path, self.shared.boundary).then(|| {
            let entry = self.shared.files.entry(path);
            self.reads.borrow_mut().entries.push(entry.clone());
            entry
        })
    }

    /// The bytes of a file. `None` if it is missing, encrypted or too large.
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

    /// A file, split into its blocks and arguments.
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

    /// A file that other units may include or read too.
    pub fn shared_file(&self, entry: &Arc<PathEntry>) -> Option<Arc<TerragruntFile>> {
        let file = self.config_file(entry);
        let parse = || Some(Arc::new(TerragruntFile::parse(&file?)));
        let parsed = self.shared.parsed.get_or_compute(entry_id(entry), parse);
        if parsed.as_ref().is_none_or(|it| it.has_errors) {
            self.add_broken_file(entry);
        }
        parsed
    }

    /// Notes that Terragrunt cannot parse a file, if it exists.
    pub(super) fn add_broken_file(&self, entry: &Arc<PathEntry>) {
        if entry.is_file() {
            let path = entry.path.clone();
            let content = self.config_file(entry);
            let broken_files = &mut self.reads.borrow_mut().broken_files;
            broken_files.push(TrackedFile { path, content });
        }
    }

    /// Keeps the text of a file in which values will have locations.
    pub(super) fn add_data_file(&self, entry: &Arc<PathEntry>, source: &Source) {
        if let PathKind::File(_) = entry.kind {
            let shared = &self.shared.data;
            let source = shared.get_or_compute(entry_id(entry), || source.clone());
            let data_files = &mut self.reads.borrow_mut().data_files;
            data_files.insert(entry.path.clone(), source);
        }
    }

    /// The files of a directory for whose names `is_wanted` is true, sorted.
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

    /// The value of a file for `read_terragrunt_config`. All units share it if none of them
    /// influences it.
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
        // A file that is only read adds nothing to the root module.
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

/// The paths in a directory, sorted. Empty if it cannot be read.
pub(super) fn list_on_disk(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut paths: Vec<_> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

/// Like [`Path::starts_with`] for normalized paths, which is much slower.
fn is_within(path: &Path, directory: &Path) -> bool {
    let path = path.as_os_str().as_encoded_bytes();
    let directory = directory.as_os_str().as_encoded_bytes();
    let is_separator = |byte: &u8| std::path::is_separator(char::from(*byte));
    path.strip_prefix(directory).is_some_and(|rest| {
        rest.first().is_none_or(is_separator) || directory.last().is_some_and(is_separator)
    })
}
