//! Maintains all Terragrunt units in a workspace, and updates them incrementally after an edit.
//!
//! Evaluation starts from *entry files*: a `terragrunt.hcl` yields one unit, and a stack file
//! (`terragrunt.stack.hcl`) may yield many. An update re-evaluates the entry files that read a
//! changed path, and then decides which results are real units, as opposed to templates or shared
//! includes. [`UnitFiles`] is a detached copy of the files, for inspecting values or trying out
//! edits.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ffi::OsStr;
use std::hash::BuildHasher;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{Overlay, file_name};
use gantrycd_language::eval::Location;
use rayon::prelude::*;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use crate::config::ConfigFile;
use crate::packages::PackageStore;
use crate::settings::{Settings, WorkspaceExtent, WorkspaceFile};

use super::context::SharedContext;
use super::file::{STACK_FILE, UNIT_FILES, is_entry_file};
use super::file_cache::{FileCache, OutdatedEntries, PathEntry, TrackedFile};
use super::gap::UnitGap;
use super::inspection::{UnitAnswer, UnitInspection, UnitQuestion};
use super::stack_file::StackContents;
use super::unit::{Unit, UnitConfigKind, UnitPlacement};

/// A file that Terragrunt needs to parse but that is unreadable or contains a syntax error.
#[derive(Clone)]
pub struct BrokenFile {
    /// The parsed contents, or `None` if the file is unreadable.
    pub content: Option<Arc<ConfigFile>>,
    /// The `terragrunt.hcl` files and stack files that need this file.
    pub entry_files: BTreeSet<Arc<Path>>,
}

/// The result of evaluating one `terragrunt.hcl` or stack file.
#[derive(Clone, Default)]
struct EntryFile {
    is_stack_file: bool,
    units: Vec<Arc<Unit>>,
    copied_directories: Vec<Arc<Path>>,
    unread: Vec<Location>,
    /// The broken files that were found while evaluating stack files. Each unit keeps its own list.
    broken_files: Vec<TrackedFile>,
    reads: Vec<Arc<PathEntry>>,
}

impl EntryFile {
    fn read(shared: &SharedContext, path: &Arc<Path>) -> Self {
        if file_name(path) != STACK_FILE {
            let placement = UnitPlacement {
                directory: path.parent().unwrap_or(path).to_owned(),
                ..UnitPlacement::default()
            };
            return Self {
                units: vec![Arc::new(Unit::read(shared, placement))],
                ..Self::default()
            };
        }
        let contents = StackContents::read(shared, path);
        let units = contents.units.into_par_iter();
        Self {
            is_stack_file: true,
            units: units.map(|it| Arc::new(Unit::read(shared, it))).collect(),
            copied_directories: contents.copied_directories,
            unread: contents.unread,
            broken_files: contents.reads.broken_files,
            reads: contents.reads.entries,
        }
    }

    /// Returns the file's only unit if it can simply replace the one in `old`, without running
    /// [`Units::index`] again.
    fn replacement_for(&self, old: &Self) -> Option<&Arc<Unit>> {
        let ([new], [old]) = (&self.units[..], &old.units[..]) else {
            return None;
        };
        let has_same_role = !self.is_stack_file
            && new.code == old.code
            && new.includes == old.includes
            && new.local_source == old.local_source
            && new.layout_hash() == old.layout_hash();
        has_same_role.then_some(new)
    }

    fn is_outdated(&self, entries: &OutdatedEntries) -> bool {
        entries.has_any(&self.reads) || self.units.iter().any(|unit| unit.is_outdated(entries))
    }
}

impl Unit {
    /// Whether the unit's `source` is unknown, so that it could point to any module in the
    /// workspace.
    pub(crate) fn may_use_any_module(&self) -> bool {
        self.has_unknown_source
            || self.gap == Some(UnitGap::UnreadableFile) && self.source.is_none()
    }

    /// Hashes the properties of the unit that stack discovery depends on.
    fn layout_hash(&self) -> u64 {
        let local = self.backend.as_ref().filter(|backend| backend.is_local());
        let is_remote = self.backend.is_some() && local.is_none();
        FxBuildHasher.hash_one((
            self.directory.as_os_str(),
            local,
            is_remote,
            self.may_use_any_module(),
        ))
    }
}

/// What changed in a call to [`Units::update`].
pub(crate) enum UnitChanges {
    None,
    /// Only the unit in this directory was re-evaluated.
    One(Arc<Path>),
    /// Any unit may have changed, but not in a way that affects stack discovery.
    Any,
    /// Stacks may also have been added or removed, or may use different state.
    Layout,
}

/// All Terragrunt units in a workspace. This is empty if the workspace doesn't use Terragrunt.
#[derive(Clone, Default)]
pub struct Units {
    files: FileCache,
    /// The result for each `terragrunt.hcl` and stack file, or `None` while it is awaiting
    /// evaluation.
    entry_files: FxHashMap<Arc<Path>, Option<EntryFile>>,
    /// The settings that the units were evaluated with.
    settings: WorkspaceFile,
    extent: WorkspaceExtent,
    by_directory: FxHashMap<Arc<OsStr>, Arc<Unit>>,
    /// The directories that units or stack files copy from, and those that stack files generate.
    copied_directories: HashSet<Arc<Path>>,
    unread_stacks: Vec<Location>,
    broken_files: BTreeMap<Arc<Path>, BrokenFile>,
    is_index_outdated: bool,
    /// The sum of the units' layout hashes and the copied directories' hashes. If it changes, stack
    /// discovery is affected.
    layout_hash: Option<u64>,
}

impl Units {
    /// Records a new version of a workspace file, or its removal if `file` is `None`.
    pub(crate) fn track(&mut self, path: &Arc<Path>, file: Option<TrackedFile>) {
        if is_entry_file(file_name(path)) {
            match file {
                Some(_) => _ = self.entry_files.entry(path.clone()).or_default(),
                None => self.is_index_outdated |= self.entry_files.remove(path).is_some(),
            }
        }
        let had_stack_files = self.files.has_stack_files();
        self.files.track(path, file);
        if !had_stack_files && self.files.has_stack_files() {
            // Dependencies were resolved without looking for stack files, so re-evaluate
            // everything.
            self.entry_files.values_mut().for_each(|file| *file = None);
        }
    }

    /// Sets the store of downloaded modules. If it has changed, the next update re-evaluates every
    /// unit.
    pub(crate) fn use_packages(&mut self, packages: &Arc<PackageStore>) {
        if !Arc::ptr_eq(&self.files.packages, packages) {
            self.files.packages = packages.clone();
            self.entry_files.values_mut().for_each(|file| *file = None);
        }
    }

    /// Checks the disk for changes to files that the workspace doesn't track.
    pub(crate) fn reload(&mut self) {
        self.files.reload();
    }

    /// Sets the overlay (older versions of files) through which untracked files are read.
    pub(crate) fn use_overlay(&mut self, overlay: &Overlay) {
        self.files.use_overlay(overlay);
    }

    /// Re-evaluates the units whose files or environment have changed.
    pub(crate) fn update(
        &mut self,
        root: &Path,
        settings: &WorkspaceFile,
        extent: &WorkspaceExtent,
    ) -> UnitChanges {
        let is_all_outdated = !self
            .settings
            .agrees_with(settings, Settings::has_same_environment);
        self.extent.clone_from(extent);
        self.settings = settings.clone();
        let entries = self.files.take_outdated();
        let outdated = self.entry_files.iter_mut().filter(|(_, file)| {
            is_all_outdated || file.as_ref().is_none_or(|it| it.is_outdated(&entries))
        });
        let mut outdated: Vec<_> = outdated.collect();
        let is_index_outdated = std::mem::take(&mut self.is_index_outdated);
        if outdated.is_empty() && !is_index_outdated {
            return UnitChanges::None;
        }
        // Keep neighboring units together, since they tend to read the same files.
        outdated.sort_unstable_by_key(|(path, _)| path.as_os_str());
        let shared: BTreeMap<_, _> = extent
            .top_directories(root)
            .into_iter()
            .map(|top| (top, SharedContext::new(root, top, settings, &self.files)))
            .collect();
        let evaluate = |(path, file): (&Arc<Path>, &mut Option<EntryFile>)| {
            let old = file.replace(EntryFile::read(
                shared.get(extent.top_directory_of(root, path))?,
                path,
            ));
            file.as_ref()?.replacement_for(&old?).cloned()
        };
        let replacements: Vec<_> = outdated.into_par_iter().map(evaluate).collect();
        drop(shared);
        // Fast path: a keystroke in a unit's own file usually doesn't require reindexing.
        if let ([Some(unit)], false) = (&replacements[..], is_index_outdated)
            && let Some(known) = self.by_directory.get_mut(unit.directory.as_os_str())
            && known.location.path == unit.location.path
        {
            let old = std::mem::replace(known, unit.clone());
            if !old.broken_files.is_empty() || !unit.broken_files.is_empty() {
                self.index_broken_files();
            }
            return UnitChanges::One(unit.directory.clone());
        }
        self.index();
        let copied = self
            .copied_directories
            .iter()
            .map(|directory| FxBuildHasher.hash_one(directory));
        let hash = self
            .iter()
            .map(|unit| unit.layout_hash())
            .chain(copied)
            .fold(0, u64::wrapping_add);
        if self.layout_hash.replace(hash) == Some(hash) {
            UnitChanges::Any
        } else {
            UnitChanges::Layout
        }
    }

    /// Determines which directories are real units, leaving out templates, generated copies and
    /// files that are only meant to be included.
    fn index(&mut self) {
        let files = || {
            self.entry_files
                .iter()
                .filter_map(|(path, file)| Some((path, file.as_ref()?)))
        };
        let copied = files().flat_map(|(_, file)| &file.copied_directories);
        let mut copied: HashSet<Arc<Path>> = copied.cloned().collect();
        let units = files().flat_map(|(_, file)| &file.units);
        let included = units.flat_map(|unit| &unit.includes);
        let included: FxHashSet<&OsStr> = included.map(|path| path.as_os_str()).collect();
        self.by_directory.clear();
        self.unread_stacks.clear();
        for (path, file) in files() {
            if !copied.is_empty() && path.parent().is_some_and(|it| copied.contains(it)) {
                continue;
            }
            self.unread_stacks.extend_from_slice(&file.unread);
            let units = file.units.iter().filter(|unit| match unit.code {
                UnitConfigKind::Missing => false,
                UnitConfigKind::Inheritable => {
                    file.is_stack_file || !included.contains(path.as_os_str())
                }
                UnitConfigKind::Own => true,
            });
            let units = units.map(|unit| (unit.directory.as_os_str().into(), unit.clone()));
            self.by_directory.extend(units);
        }
        self.unread_stacks.sort();
        copied.extend(self.iter().filter_map(|unit| unit.local_source.clone()));
        self.copied_directories = copied;
        self.index_broken_files();
    }

    fn index_broken_files(&mut self) {
        self.broken_files.clear();
        let files = self.entry_files.iter();
        for (path, file) in files.filter_map(|(path, file)| Some((path, file.as_ref()?))) {
            let of_units = file.units.iter().flat_map(|unit| &unit.broken_files);
            let all = file.broken_files.iter().chain(of_units);
            if !is_scaffold_template(path) {
                for broken in all {
                    let known = self.broken_files.entry(broken.path.clone());
                    let known = known.or_insert_with(|| BrokenFile {
                        content: broken.content.clone(),
                        entry_files: BTreeSet::new(),
                    });
                    known.entry_files.insert(path.clone());
                }
            }
        }
    }

    pub fn broken_files(&self) -> &BTreeMap<Arc<Path>, BrokenFile> {
        &self.broken_files
    }

    /// Iterates over all units in an unspecified order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Arc<Unit>> {
        self.by_directory.values()
    }

    pub(crate) fn get(&self, directory: &Path) -> Option<&Arc<Unit>> {
        self.by_directory.get(directory.as_os_str())
    }

    /// Returns the directories that Terragrunt copies before running Terraform, and the copies that
    /// stack files generate.
    pub(crate) fn copied_directories(&self) -> &HashSet<Arc<Path>> {
        &self.copied_directories
    }

    /// Returns the sorted locations of stack files, and blocks within them, whose units couldn't be
    /// determined.
    pub fn unread_stacks(&self) -> &[Location] {
        &self.unread_stacks
    }

    /// Returns a cheap copy of the files, from which units can be re-evaluated.
    pub fn to_editable_copy(&self) -> UnitFiles {
        UnitFiles {
            files: self.files.fork(),
            settings: self.settings.clone(),
            extent: self.extent.clone(),
        }
    }
}

/// A snapshot of a workspace's files and settings, for evaluating units without affecting
/// [`Units`].
#[derive(Default)]
pub struct UnitFiles {
    files: FileCache,
    settings: WorkspaceFile,
    extent: WorkspaceExtent,
}

impl UnitFiles {
    /// Whether Terragrunt would find a configuration at `path`: either a file, or a directory
    /// containing a unit's file or a stack file. This includes files that are excluded from the
    /// workspace.
    pub fn has_configuration(&self, path: &Path) -> bool {
        let names = UNIT_FILES.into_iter().chain([STACK_FILE]);
        let mut paths = names.map(|name| path.join(name)).chain([path.to_owned()]);
        paths.any(|path| self.files.entry(&path).is_file())
    }

    /// Re-evaluates `units` to answer `question` for each of them. An answer is `None` if the unit
    /// doesn't evaluate the file that contains the expression.
    pub fn inspect(
        &self,
        root: &Path,
        units: &[&Unit],
        question: UnitQuestion,
    ) -> Vec<Option<UnitAnswer>> {
        let inspection = UnitInspection::new(question, units);
        let top = units
            .first()
            .map_or(root, |it| self.extent.top_directory_of(root, &it.directory));
        let mut shared = SharedContext::new(root, top, &self.settings, &self.files);
        shared.inspection = Some(&inspection);
        let paths = units.iter().flat_map(|unit| unit.read_files());
        let entries: BTreeSet<_> = paths.filter(|it| is_entry_file(file_name(it))).collect();
        entries
            .into_par_iter()
            .flat_map_iter(|path| EntryFile::read(&shared, path).units)
            .for_each(|unit| inspection.record_inputs(&unit));
        let levels = match question {
            // An expression in a stack file has the same value for all units below it, so search
            // the parent directories too.
            UnitQuestion::Expression(file, _) if file_name(file) == STACK_FILE => usize::MAX,
            _ => 1,
        };
        units
            .iter()
            .map(|unit| {
                unit.directory
                    .ancestors()
                    .take(levels)
                    .find_map(|it| inspection.find_answer(it))
            })
            .collect()
    }

    /// Returns a copy in which the `edited` files replace their current versions.
    pub fn with_files<'a>(&self, edited: impl IntoIterator<Item = &'a Arc<ConfigFile>>) -> Self {
        let mut files = self.files.fork();
        for file in edited {
            let tracked = TrackedFile {
                path: file.path.clone(),
                content: Some(file.clone()),
            };
            files.track(&file.path, Some(tracked));
        }
        Self {
            files,
            settings: self.settings.clone(),
            extent: self.extent.clone(),
        }
    }

    /// Re-evaluates a unit against these files. Returns `None` if they no longer produce it.
    pub fn evaluate(&self, root: &Path, unit: &Unit) -> Option<Arc<Unit>> {
        let top = self.extent.top_directory_of(root, &unit.directory);
        let shared = SharedContext::new(root, top, &self.settings, &self.files);
        let paths = unit.read_paths().filter(|it| is_entry_file(file_name(it)));
        let mut candidates = paths.flat_map(|path| EntryFile::read(&shared, path).units);
        candidates.find(|it| it.directory == unit.directory)
    }
}

/// Whether a file is a template that `terragrunt scaffold` renders first, so that it needn't be
/// valid HCL.
fn is_scaffold_template(path: &Path) -> bool {
    let mut directories = path.ancestors().skip(1);
    directories.any(|it| it.ends_with(".boilerplate"))
        || path.with_file_name("boilerplate.yml").exists()
}
