//! Sorts the files found in a workspace into the kinds we need to read: configuration, state, lock
//! files, and the data in `.terraform` and `.gantrycd`.
//!
//! The resulting [`Listing`] mostly holds paths, and the files are parsed later. Directories that
//! can't be listed are recorded too, so that we can tell the user what wasn't checked.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{self, Overlay, canonical_path, normalize};
use ignore::{DirEntry, WalkBuilder};

use crate::config::is_configuration;
use crate::packages::PACKAGE_DIRECTORY;
use crate::project::INVENTORY_DIRECTORY;
use crate::state::may_be_state;
use crate::terragrunt::{
    CACHE_DIRECTORY, STACK_DIRECTORY, is_entry_file, is_in_download, may_be_terragrunt_file,
};

use super::layout::{PassedFiles, WorkspaceLayout};
use super::missing_content::find_unread_format;
use super::state_links::{StateLinks, is_workspace_directory};
use super::walk::Walk;

/// Directories that are skipped during the walk, because they're managed by tools rather than by
/// the user.
pub(super) const SKIPPED_DIRECTORIES: &[&str] = &[
    ".git",
    "node_modules",
    ".terraform",
    CACHE_DIRECTORY,
    STACK_DIRECTORY,
    ".gantrycd",
];

/// The paths of a workspace's files, grouped by kind.
#[derive(Clone, Default, Debug)]
pub struct Listing {
    /// The configuration files, including those of modules installed under `.terraform`.
    pub config_files: BTreeSet<PathBuf>,
    /// The backend files and `var_files`, which are also included in `config_files`.
    pub passed_files: PassedFiles,
    /// The configuration files in Git-ignored directories.
    pub ignored_files: Arc<[Arc<Path>]>,
    /// Maps each symlinked configuration file to its target.
    pub symlinks: BTreeMap<PathBuf, PathBuf>,
    /// The `*.tfstate` files, and any `terraform show -json` output in a directory with
    /// configuration.
    pub states: BTreeSet<PathBuf>,
    /// The state files that are reached through symlinks. They aren't included in `states`.
    pub(crate) state_links: StateLinks,
    /// The `.terraform` and `.terraform/modules` directories.
    pub(crate) data_directories: BTreeSet<PathBuf>,
    /// The inventories (cached state) in `.gantrycd/state`.
    pub(crate) inventories: BTreeSet<PathBuf>,
    /// The provider schemas in `.gantrycd/schemas`.
    pub(crate) schemas: BTreeSet<PathBuf>,
    /// The `.terraform/modules/modules.json` files.
    pub(crate) manifests: BTreeSet<PathBuf>,
    /// The Terraform workspace selected in each directory, according to `.terraform/environment`.
    pub(crate) selected_workspaces: BTreeMap<PathBuf, Box<str>>,
    /// The directories that contain a `.terraform.lock.hcl`.
    pub(crate) locked_directories: BTreeSet<PathBuf>,
    /// Whether the workspace contains a Terragrunt unit or stack file. If so, `config_files` also
    /// includes every file that may be Terragrunt configuration.
    pub(crate) uses_terragrunt: bool,
    /// The files in another tool's format that we can't read, each with the format's name.
    pub(crate) unread_formats: BTreeMap<PathBuf, &'static str>,
    pub(crate) directories: BTreeSet<PathBuf>,
    /// The subset of `directories` that Git ignores.
    pub(crate) ignored_directories: BTreeSet<PathBuf>,
    /// The directories that couldn't be listed, each with the reason.
    pub(crate) unreadable_directories: BTreeMap<PathBuf, String>,
}

impl Listing {
    pub fn new(root: &Path, layout: &WorkspaceLayout, walk: Walk) -> Self {
        let mut listing = Self {
            ignored_directories: walk.find_ignored(root, layout),
            ..Self::default()
        };
        let mut config_files = Vec::new();
        let mut json = Vec::new();
        let mut hcl = Vec::new();
        let mut with_backend_files = BTreeSet::new();
        for entry in walk.into_entries(root, layout) {
            let Some(entry) = check_entry(entry, &mut listing.unreadable_directories) else {
                continue;
            };
            let kind = entry.file_type();
            if kind.is_some_and(|it| it.is_dir()) {
                listing.directories.insert(entry.into_path());
                continue;
            }
            let is_link = entry.path_is_symlink();
            if is_link && is_workspace_directory(entry.path()) && !entry.path().is_file() {
                if let Err(error) = listing.state_links.add_directory(root, entry.path()) {
                    let unreadable = &mut listing.unreadable_directories;
                    unreadable.insert(entry.into_path(), error.kind().to_string());
                }
                continue;
            }
            if !may_be_file(&entry) {
                continue;
            }
            let Some(name) = entry.file_name().to_str() else {
                continue;
            };
            let format = find_unread_format(name, entry.path());
            (listing.unread_formats).extend(format.map(|it| (entry.path().into(), it)));
            if layout.is_config_path(root, entry.path()) {
                config_files.push(listing.add_config_file(root, entry));
            } else if name == ".terraform.lock.hcl" {
                listing
                    .locked_directories
                    .extend(entry.path().parent().map(Into::into));
            } else if may_be_terragrunt_file(name) {
                listing.uses_terragrunt |= is_entry_file(name);
                hcl.push(entry);
            } else if name.ends_with(".tfbackend") {
                with_backend_files.extend(entry.path().parent().map(Path::to_path_buf));
            } else if name.ends_with(".tfstate") {
                listing.add_state(root, entry);
            } else if name.ends_with(".json") {
                json.push(entry);
            }
        }
        if listing.uses_terragrunt {
            config_files.extend(hcl.into_iter().map(|it| listing.add_config_file(root, it)));
        }
        let ignored = &listing.ignored_directories;
        let ignored = config_files
            .iter()
            .filter(|it| it.parent().is_some_and(|it| ignored.contains(it)));
        listing.ignored_files = ignored.map(|it| it.as_path().into()).collect();
        listing.config_files = config_files.into_iter().collect();
        let configured = listing.config_directories();
        for entry in json {
            if entry
                .path()
                .parent()
                .is_some_and(|it| configured.contains(it))
            {
                listing.add_json_state(root, entry);
            }
        }
        for directory in &configured {
            listing.add_data_directory(directory);
        }
        listing.passed_files = PassedFiles::find(
            (root, &Overlay::default()),
            layout,
            &configured,
            &with_backend_files,
        );
        listing
            .config_files
            .extend(listing.passed_files.paths.iter().cloned());
        for root in layout.repositories.store_roots(root) {
            listing.add_stored_files(root);
        }
        listing
    }

    fn add_stored_files(&mut self, root: &Path) {
        let caches = [".gantrycd", PACKAGE_DIRECTORY].map(|it| root.join(it));
        (self.directories).extend(caches.into_iter().filter(|it| it.is_dir()));
        let mut inventories = self.list_cache(&normalize(&root.join(INVENTORY_DIRECTORY)));
        let mut schemas = self.list_cache(&normalize(&root.join(".gantrycd/schemas")));
        self.inventories.append(&mut inventories);
        self.schemas.append(&mut schemas);
    }

    /// Returns all directories, except Git-ignored ones with no configuration or state anywhere
    /// below them.
    pub(crate) fn relevant_directories(&self) -> impl Iterator<Item = &Path> {
        let has_files = |directory: &PathBuf| {
            [&self.config_files, &self.states].iter().any(|files| {
                let next = files.range::<PathBuf, _>(directory..).next();
                next.is_some_and(|it| it.starts_with(directory))
            })
        };
        self.directories
            .iter()
            .filter(move |it| !self.ignored_directories.contains(*it) || has_files(it))
            .map(PathBuf::as_path)
    }

    /// Returns a configuration file's path, first recording its target if it's a symlink.
    fn add_config_file(&mut self, root: &Path, entry: DirEntry) -> PathBuf {
        if entry.path_is_symlink()
            && let Some(real) = real_path(root, entry.path())
        {
            self.symlinks.insert(entry.path().to_path_buf(), real);
        }
        entry.into_path()
    }

    fn add_state(&mut self, root: &Path, entry: DirEntry) {
        if entry.path_is_symlink() {
            self.state_links.add(root, entry.into_path());
        } else {
            self.states.insert(entry.into_path());
        }
    }

    /// Adds a JSON file to the state files if it looks like state or a plan.
    fn add_json_state(&mut self, root: &Path, entry: DirEntry) {
        let is_candidate = match files::open(entry.path()) {
            Ok(file) => may_be_state(file),
            // The file can't be opened, so its name is all we have to go on.
            Err(_) => entry.file_name().to_string_lossy().contains("state"),
        };
        if is_candidate {
            self.add_state(root, entry);
        }
    }

    /// Records the module manifest and the selected Terraform workspace from a directory's
    /// `.terraform` folder.
    fn add_data_directory(&mut self, directory: &Path) {
        let data = directory.join(".terraform");
        if !data.is_dir() {
            return;
        }
        let watched = [data.clone(), data.join("modules")];
        self.data_directories
            .extend(watched.into_iter().filter(|it| it.is_dir()));
        self.manifests
            .extend(Some(data.join("modules/modules.json")).filter(|it| it.is_file()));
        if let Ok(name) = files::read_text(&data.join("environment"))
            && !name.trim().is_empty()
        {
            self.selected_workspaces
                .insert(directory.to_owned(), name.trim().into());
        }
    }

    /// Lists the JSON files below a cache directory. Files that are still being written are
    /// skipped, since they don't have a `.json` extension yet.
    fn list_cache(&mut self, directory: &Path) -> BTreeSet<PathBuf> {
        let mut found = BTreeSet::new();
        // There's no need to check the directory first, because the walk yields an error if it's
        // missing or unreadable.
        let walk = WalkBuilder::new(directory)
            .standard_filters(false)
            .follow_links(true)
            .filter_entry(|entry| !files::is_apple_double_file(entry.path()))
            .build();
        for entry in walk {
            let Some(entry) = check_entry(entry, &mut self.unreadable_directories) else {
                continue;
            };
            if entry.file_type().is_some_and(|it| it.is_dir()) {
                self.directories.insert(entry.into_path());
            } else if entry
                .path()
                .extension()
                .is_some_and(|extension| extension == "json")
                && may_be_file(&entry)
            {
                found.insert(entry.into_path());
            }
        }
        found
    }

    /// Whether a known symlink's target has changed, or the path is no longer a symlink.
    pub(super) fn has_new_target(&self, root: &Path, link: &Path) -> bool {
        let known = self.symlinks.get(link);
        known.is_some() && known != real_path(root, link).as_ref()
    }

    /// Returns the configuration files that are symlinks to `path`, followed by `path` itself.
    pub(crate) fn with_links(&self, path: &Path) -> Vec<PathBuf> {
        let links = self.symlinks.iter().filter(|(_, target)| *target == path);
        links
            .map(|(link, _)| link.clone())
            .chain([path.to_path_buf()])
            .collect()
    }

    /// Whether two listings differ in their auxiliary entries, such as symlinks, inventories, lock
    /// files or selected workspaces. `config_files` and `states` aren't compared.
    pub(super) fn other_files_differ(&self, other: &Self) -> bool {
        self.symlinks != other.symlinks
            || self.ignored_files != other.ignored_files
            || self.state_links != other.state_links
            || self.unreadable_directories != other.unreadable_directories
            || self.selected_workspaces != other.selected_workspaces
            || self.inventories != other.inventories
            || self.locked_directories != other.locked_directories
            || self.unread_formats != other.unread_formats
    }

    /// Returns the directories that contain Terraform configuration files.
    fn config_directories(&self) -> BTreeSet<PathBuf> {
        let modules = self
            .config_files
            .iter()
            .filter(|it| super::paths::is_module_file(it));
        let mut parents: Vec<_> = modules.filter_map(|it| it.parent()).collect();
        parents.dedup_by_key(|it| it.as_os_str());
        parents.into_iter().map(Into::into).collect()
    }
}

/// Whether a path, given relative to the workspace root, is in a location that the listing covers.
pub(crate) fn is_walked(below: &Path) -> bool {
    let mut names = below.components().map(|it| it.as_os_str());
    match names.find(|part| SKIPPED_DIRECTORIES.iter().any(|name| *part == *name)) {
        None => !is_in_download(below),
        Some(name) if name == ".gantrycd" => match names.next() {
            // A downloaded package's files never change, so only the records and the package
            // directories themselves matter.
            Some(part) if part == "modules" => {
                let is_record = below.extension().is_some_and(|it| it == "json");
                names.count() <= usize::from(is_record)
            }
            part => part.is_none_or(|it| it == "state" || it == "schemas" || it == "github.json"),
        },
        Some(name) if name == ".terraform" => names
            .next()
            .is_none_or(|part| part == "modules" || part == "environment"),
        Some(_) => false,
    }
}

/// Whether any component of a path is one of the [`SKIPPED_DIRECTORIES`].
pub(super) fn is_skipped(path: &Path) -> bool {
    SKIPPED_DIRECTORIES
        .iter()
        .any(|skipped| path.iter().any(|name| name == *skipped))
}

/// Whether an entry is a regular file or a symlink to one, as opposed to a directory, pipe, socket
/// or device. A broken symlink is treated as an unreadable file.
pub(crate) fn may_be_file(entry: &DirEntry) -> bool {
    if entry.path_is_symlink() {
        fs::metadata(entry.path()).map_or(true, |it| it.is_file())
    } else {
        entry.file_type().is_some_and(|it| it.is_file())
    }
}

/// Unwraps an entry from a directory walk. Entries deleted during the walk are silently skipped,
/// while other I/O errors are recorded in `unreadable` so that the user learns what wasn't read.
pub fn check_entry(
    entry: Result<DirEntry, ignore::Error>,
    unreadable: &mut BTreeMap<PathBuf, String>,
) -> Option<DirEntry> {
    let error = match entry {
        Ok(entry) => return Some(entry),
        Err(error) => error,
    };
    let kind = error.io_error()?.kind();
    let path = error_path(&error)?;
    let is_absent = matches!(kind, ErrorKind::NotFound | ErrorKind::NotADirectory);
    if !is_absent || path.is_symlink() {
        // Use the error's kind, because its full message repeats the path.
        unreadable.insert(path.to_path_buf(), kind.to_string());
    }
    None
}

/// Returns the path that a walk error refers to.
fn error_path(error: &ignore::Error) -> Option<&Path> {
    match error {
        ignore::Error::WithPath { path, .. } => Some(path),
        ignore::Error::WithDepth { err, .. } => error_path(err),
        _ => None,
    }
}

/// Resolves a symlink to its target. A target inside `root` is returned with `root` as its prefix,
/// even if `root` itself isn't canonical.
pub fn real_path(root: &Path, link: &Path) -> Option<PathBuf> {
    let real = canonical_path(link).ok()?;
    let below = real.strip_prefix(canonical_path(root).ok()?);
    Some(below.map_or(real.clone(), |it| root.join(it)))
}

/// Lists the configuration files directly in a directory, sorted by path.
pub(super) fn config_files_in(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let files = entries.filter(|entry| entry.file_name().to_str().is_some_and(is_configuration));
    let mut files: Vec<_> = files
        .map(|it| it.path())
        .filter(|it| it.is_file())
        .collect();
    files.sort();
    files
}
