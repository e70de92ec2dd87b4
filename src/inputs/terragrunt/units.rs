//! All units of a workspace, and their update after an edit.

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
use super::unit::{Unit, UnitCode, UnitPlacement};

/// A file that Terragrunt must parse, and that is unreadable or has a syntax error.
#[derive(Clone)]
pub struct BrokenFile {
    /// `None` if it is unreadable.
    pub content: Option<Arc<ConfigFile>>,
    /// The files of the units, and the stack files, that need it.
    pub entry_files: BTreeSet<Arc<Path>>,
}

/// The units that one `terragrunt.hcl` or stack file stands for.
#[derive(Clone, Default)]
struct EntryFile {
    is_stack_file: bool,
    units: Vec<Arc<Unit>>,
    copied_directories: Vec<Arc<Path>>,
    unread: Vec<Location>,
    /// The broken files that stack files need. Each unit has its own list.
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

    /// The only unit of the file, if it can replace the unit of `old` without a new index.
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
    /// Whether its source may be any module of the workspace.
    pub(crate) fn may_use_any_module(&self) -> bool {
        self.has_unknown_source
            || self.gap == Some(UnitGap::UnreadableFile) && self.source.is_none()
    }

    /// Stands for everything in it that the discovery of stacks reads.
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

/// The result of an update of the units.
pub(crate) enum UnitChanges {
    None,
    /// Only the unit in this directory has a new version.
    One(Arc<Path>),
    /// Any unit may have a new version.
    Any,
    /// Stacks may also be added or removed, or have other states.
    Layout,
}

/// The units of a workspace. Empty if it does not use Terragrunt.
#[derive(Clone, Default)]
pub struct Units {
    files: FileCache,
    /// `None` until a new file is evaluated.
    entry_files: FxHashMap<Arc<Path>, Option<EntryFile>>,
    /// The settings with which the units were evaluated.
    settings: WorkspaceFile,
    extent: WorkspaceExtent,
    by_directory: FxHashMap<Arc<OsStr>, Arc<Unit>>,
    /// The directories that units or stack files copy, and those that stack files generate.
    copied_directories: HashSet<Arc<Path>>,
    unread_stacks: Vec<Location>,
    broken_files: BTreeMap<Arc<Path>, BrokenFile>,
    is_index_outdated: bool,
    /// The sum of the layout hashes of the units, and of the hashes of the copied directories.
    layout_hash: Option<u64>,
}

impl Units {
    /// Records the new version of a file of the workspace. `None` removes it.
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
            // No dependency has looked for a stack file so far.
            self.entry_files.values_mut().for_each(|file| *file = None);
        }
    }

    /// Sets the stored packages. If they are new, the next update evaluates all units.
    pub(crate) fn use_packages(&mut self, packages: &Arc<PackageStore>) {
        if !Arc::ptr_eq(&self.files.packages, packages) {
            self.files.packages = packages.clone();
            self.entry_files.values_mut().for_each(|file| *file = None);
        }
    }

    /// Looks for changes in the files that the workspace does not track.
    pub(crate) fn reload(&mut self) {
        self.files.reload();
    }

    /// Reads the files that the workspace does not track through an overlay.
    pub(crate) fn use_overlay(&mut self, overlay: &Overlay) {
        self.files.use_overlay(overlay);
    }

    /// Evaluates the units whose files or environment changed.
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
        // Neighbours read the same files.
        outdated.sort_unstable_by_key(|(path, _)| path.as_os_str());
        let shared: BTreeMap<_, _> = extent
            .tops(root)
            .into_iter()
            .map(|top| (top, SharedContext::new(root, top, settings, &self.files)))
            .collect();
        let evaluate = |(path, file): (&Arc<Path>, &mut Option<EntryFile>)| {
            let old = file.replace(EntryFile::read(
                shared.get(extent.top_of(root, path))?,
                path,
            ));
            file.as_ref()?.replacement_for(&old?).cloned()
        };
        let replacements: Vec<_> = outdated.into_par_iter().map(evaluate).collect();
        drop(shared);
        // A key press in the file of a unit needs no new index.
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

    /// Decides which directories are units.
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
                UnitCode::Missing => false,
                UnitCode::Inheritable => file.is_stack_file || !included.contains(path.as_os_str()),
                UnitCode::Own => true,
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

    /// All units, in no fixed order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Arc<Unit>> {
        self.by_directory.values()
    }

    pub(crate) fn get(&self, directory: &Path) -> Option<&Arc<Unit>> {
        self.by_directory.get(directory.as_os_str())
    }

    /// The directories that Terragrunt copies before it runs Terraform, and the copies that stack
    /// files make.
    pub(crate) fn copied_directories(&self) -> &HashSet<Arc<Path>> {
        &self.copied_directories
    }

    /// The stack files, and the blocks in them, whose units are not known. Sorted.
    pub fn unread_stacks(&self) -> &[Location] {
        &self.unread_stacks
    }

    /// A cheap copy of the files, from which units can be evaluated again.
    pub fn to_editable_copy(&self) -> UnitFiles {
        UnitFiles {
            files: self.files.fork(),
            settings: self.settings.clone(),
            extent: self.extent.clone(),
        }
    }
}

/// The files of a workspace at one moment.
#[derive(Default)]
pub struct UnitFiles {
    files: FileCache,
    settings: WorkspaceFile,
    extent: WorkspaceExtent,
}

impl UnitFiles {
    /// Whether Terragrunt finds a configuration at a path: a file, or a directory with the file of a
    /// unit or a stack. This includes files that the workspace excludes.
    pub fn has_configuration(&self, path: &Path) -> bool {
        let names = UNIT_FILES.into_iter().chain([STACK_FILE]);
        let mut paths = names.map(|name| path.join(name)).chain([path.to_owned()]);
        paths.any(|path| self.files.entry(&path).is_file())
    }

    /// The answer in each unit. `None` if the unit does not evaluate the file of the expression.
    pub fn inspect(
        &self,
        root: &Path,
        units: &[&Unit],
        question: UnitQuestion,
    ) -> Vec<Option<UnitAnswer>> {
        let inspection = UnitInspection::new(question, units);
        let top = units
            .first()
            .map_or(root, |it| self.extent.top_of(root, &it.directory));
        let mut shared = SharedContext::new(root, top, &self.settings, &self.files);
        shared.inspection = Some(&inspection);
        let paths = units.iter().flat_map(|unit| unit.read_files());
        let entries: BTreeSet<_> = paths.filter(|it| is_entry_file(file_name(it))).collect();
        entries
            .into_par_iter()
            .flat_map_iter(|path| EntryFile::read(&shared, path).units)
            .for_each(|unit| inspection.record_inputs(&unit));
        let levels = match question {
            // A stack file has one value for all units below it.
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

    /// Returns a copy with other versions of some files.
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

    /// Evaluates a unit again, with these files.
    pub fn evaluate(&self, root: &Path, unit: &Unit) -> Option<Arc<Unit>> {
        let top = self.extent.top_of(root, &unit.directory);
        let shared = SharedContext::new(root, top, &self.settings, &self.files);
        let paths = unit.read_paths().filter(|it| is_entry_file(file_name(it)));
        let mut candidates = paths.flat_map(|path| EntryFile::read(&shared, path).units);
        candidates.find(|it| it.directory == unit.directory)
    }
}

/// Whether `terragrunt scaffold` renders a file before Terragrunt parses it.
fn is_scaffold_template(path: &Path) -> bool {
    let mut directories = path.ancestors().skip(1);
    directories.any(|it| it.ends_with(".boilerplate"))
        || path.with_file_name("boilerplate.yml").exists()
}
