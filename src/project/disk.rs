//! Lists the files of a workspace that are worth reading.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};

use ignore::{DirEntry, WalkBuilder};

use crate::config::is_configuration;

use super::layout::{PassedFiles, WorkspaceLayout};

/// Directories without the user's own files.
const SKIPPED_DIRECTORIES: &[&str] = &[
    ".git",
    "node_modules",
    ".terraform",
    ".terragrunt-cache",
    ".gantrycd",
];

/// The files of a workspace, by kind.
#[derive(Default, Debug)]
pub(crate) struct Listing {
    /// Also those of installed modules under `.terraform`.
    pub(crate) config_files: BTreeSet<PathBuf>,
    /// Backend files and `var_files`. They are in `config_files` too.
    pub(crate) passed_files: PassedFiles,
    /// Targets of the configuration files that are symbolic links.
    pub(crate) symlinks: BTreeMap<PathBuf, PathBuf>,
    /// `*.tfstate`, and the output of `terraform show -json` beside configuration.
    pub(super) states: BTreeSet<PathBuf>,
    /// Inventories in `.gantrycd/state`.
    pub(super) inventories: BTreeSet<PathBuf>,
    /// Provider schemas in `.gantrycd/schemas`.
    pub(crate) schemas: BTreeSet<PathBuf>,
    /// `.terraform/modules/modules.json`.
    pub(crate) manifests: BTreeSet<PathBuf>,
    /// The Terraform workspace in `.terraform/environment`, by directory.
    pub(super) selected_workspaces: BTreeMap<PathBuf, Box<str>>,
    /// Directories with a dependency lock file.
    pub(crate) locked_directories: BTreeSet<PathBuf>,
    /// Directories with a Terragrunt configuration.
    pub(super) terragrunt_directories: BTreeSet<PathBuf>,
    pub(super) directories: BTreeSet<PathBuf>,
    /// Directories that could not be listed, and why.
    pub(super) unreadable_directories: BTreeMap<PathBuf, String>,
}

impl Listing {
    /// Lists the files below `root`. Does not follow links to directories: their content is listed
    /// at its real path.
    pub(super) fn walk(root: &Path, layout: &WorkspaceLayout) -> Self {
        let mut listing = Self::default();
        let (mut config_files, mut json) = (Vec::new(), Vec::new());
        let mut with_backend_files = BTreeSet::new();
        let (walk_root, walk_layout) = (root.to_path_buf(), layout.clone());
        let walk = WalkBuilder::new(root)
            .standard_filters(false)
            .follow_links(false)
            // A set is built much faster from sorted paths.
            .sort_by_file_path(|a, b| a.as_os_str().cmp(b.as_os_str()))
            .filter_entry(move |entry| {
                let is_excluded = entry.file_type().is_some_and(|it| it.is_dir())
                    && walk_layout.is_excluded(&walk_root, entry.path());
                let name = entry.file_name().to_string_lossy();
                entry.depth() == 0 || !is_excluded && !SKIPPED_DIRECTORIES.contains(&&*name)
            })
            .build();
        for entry in walk {
            let Some(entry) = listing.check_entry(entry) else {
                continue;
            };
            let kind = entry.file_type();
            if kind.is_some_and(|it| it.is_dir()) {
                listing.directories.insert(entry.into_path());
                continue;
            }
            let is_link = kind.is_some_and(|it| it.is_symlink());
            let is_file = if is_link {
                // A broken link is a file that cannot be read, so its module is incomplete.
                fs::metadata(entry.path()).map_or(true, |it| it.is_file())
            } else {
                kind.is_some_and(|it| it.is_file())
            };
            // Reading a pipe would block.
            if !is_file {
                continue;
            }
            let Some(name) = entry.file_name().to_str() else {
                continue;
            };
            if super::is_config_path(root, entry.path()) {
                if is_link && let Some(real) = real_path(root, entry.path()) {
                    listing.symlinks.insert(entry.path().to_path_buf(), real);
                }
                config_files.push(entry.into_path());
            } else if name == ".terraform.lock.hcl" {
                listing
                    .locked_directories
                    .extend(entry.path().parent().map(Into::into));
            } else if name == "terragrunt.hcl" {
                listing
                    .terragrunt_directories
                    .extend(entry.path().parent().map(Into::into));
            } else if name.ends_with(".tfbackend") {
                with_backend_files.extend(entry.path().parent().map(Path::to_path_buf));
            } else if is_link {
                // A linked state is listed under its real path, so that it counts once.
            } else if name.ends_with(".tfstate") {
                listing.states.insert(entry.into_path());
            } else if name.ends_with(".json") {
                json.push(entry.into_path());
            }
        }
        listing.config_files = config_files.into_iter().collect();
        let configured = listing.config_directories();
        listing.states.extend(json.into_iter().filter(|path| {
            path.parent().is_some_and(|it| configured.contains(it)) && is_show_json(path)
        }));
        for directory in &configured {
            listing.add_data_directory(directory);
        }
        listing
            .directories
            .extend(Some(root.join(".gantrycd")).filter(|it| it.is_dir()));
        listing.passed_files = PassedFiles::find(root, layout, &configured, &with_backend_files);
        listing
            .config_files
            .extend(listing.passed_files.paths.iter().cloned());
        listing.inventories = listing.list_cache(&root.join(".gantrycd/state"));
        listing.schemas = listing.list_cache(&root.join(".gantrycd/schemas"));
        listing
    }

    /// Adds the files that Terraform has written into `.terraform`.
    fn add_data_directory(&mut self, directory: &Path) {
        let data = directory.join(".terraform");
        if !data.is_dir() {
            return;
        }
        self.manifests
            .extend(Some(data.join("modules/modules.json")).filter(|it| it.is_file()));
        let selection = data.join("environment");
        if selection.is_file()
            && let Ok(name) = fs::read_to_string(selection)
            && !name.trim().is_empty()
        {
            self.selected_workspaces
                .insert(directory.to_owned(), name.trim().into());
        }
    }

    /// Skips entries that were removed during the walk, and records directories that cannot be
    /// listed, so that the user learns which files were not read.
    fn check_entry(&mut self, entry: Result<DirEntry, ignore::Error>) -> Option<DirEntry> {
        let reason = match entry {
            Ok(entry) => return Some(entry),
            Err(reason) => reason,
        };
        if let Some(io) = reason.io_error()
            && io.kind() == ErrorKind::PermissionDenied
            && let Some(path) = error_path(&reason)
        {
            // The error's own text repeats the path.
            let reason = format!("{}: nothing in it was read", io.kind());
            self.unreadable_directories
                .insert(path.to_path_buf(), reason);
        }
        None
    }

    /// Lists the JSON files below a cache directory. Unfinished files have no `.json` name yet.
    fn list_cache(&mut self, directory: &Path) -> BTreeSet<PathBuf> {
        let mut found = BTreeSet::new();
        // The walk itself reports a missing or unreadable directory.
        let files = WalkBuilder::new(directory).standard_filters(false).build();
        for entry in files {
            let Some(entry) = self.check_entry(entry) else {
                continue;
            };
            if entry.file_type().is_some_and(|it| it.is_dir()) {
                self.directories.insert(entry.into_path());
            } else if entry
                .path()
                .extension()
                .is_some_and(|extension| extension == "json")
            {
                found.insert(entry.into_path());
            }
        }
        found
    }

    /// Whether a known link now has another target, or is no link anymore.
    pub(super) fn has_new_target(&self, root: &Path, link: &Path) -> bool {
        let known = self.symlinks.get(link);
        known.is_some() && known != real_path(root, link).as_ref()
    }

    /// A path, and the configuration files that are symbolic links to it.
    pub(super) fn with_links(&self, path: &Path) -> Vec<PathBuf> {
        let links = self.symlinks.iter().filter(|(_, target)| *target == path);
        links
            .map(|(link, _)| link.clone())
            .chain([path.to_path_buf()])
            .collect()
    }

    /// Whether the links, inventories, lock files or Terragrunt directories differ.
    pub(super) fn other_files_differ(&self, other: &Self) -> bool {
        self.symlinks != other.symlinks
            || self.selected_workspaces != other.selected_workspaces
            || self.inventories != other.inventories
            || self.locked_directories != other.locked_directories
            || self.terragrunt_directories != other.terragrunt_directories
    }

    /// Directories with configuration.
    fn config_directories(&self) -> BTreeSet<PathBuf> {
        let modules = self
            .config_files
            .iter()
            .filter(|it| super::paths::is_module_file(it));
        let parents = modules.filter_map(|it| it.parent());
        parents.map(Into::into).collect()
    }
}

/// Whether a path, relative to the root, is in a directory that the listing covers.
pub(super) fn is_walked(below: &Path) -> bool {
    let mut names = below.components().map(|it| it.as_os_str());
    match names.find(|part| SKIPPED_DIRECTORIES.iter().any(|name| *part == *name)) {
        None => true,
        Some(name) if name == ".gantrycd" => names
            .next()
            .is_none_or(|part| part == "state" || part == "schemas" || part == "github.json"),
        Some(name) if name == ".terraform" => names
            .next()
            .is_none_or(|part| part == "modules" || part == "environment"),
        Some(_) => false,
    }
}

/// The path at which a walk failed.
fn error_path(error: &ignore::Error) -> Option<&Path> {
    match error {
        ignore::Error::WithPath { path, .. } => Some(path),
        ignore::Error::WithDepth { err, .. } => error_path(err),
        _ => None,
    }
}

/// The target of a symbolic link. If it is below `root`, its path starts with `root`.
fn real_path(root: &Path, link: &Path) -> Option<PathBuf> {
    let real = fs::canonicalize(link).ok()?;
    let below = real.strip_prefix(fs::canonicalize(root).ok()?);
    Some(below.map_or(real.clone(), |it| root.join(it)))
}

/// The configuration files directly in a directory.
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

/// Whether a JSON file begins like the output of `terraform show -json`.
fn is_show_json(path: &Path) -> bool {
    let mut head = [0; 64];
    let read = fs::File::open(path).and_then(|mut file| file.read(&mut head));
    let head = String::from_utf8_lossy(&head[..read.unwrap_or(0)]);
    let head = head.trim_start_matches('\u{feff}').trim_start();
    head.strip_prefix('{')
        .is_some_and(|rest| rest.trim_start().starts_with("\"format_version\""))
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn unreadable_directories_are_recorded_and_removed_ones_are_not() {
        let refused = |kind: ErrorKind, path: &str| ignore::Error::WithDepth {
            depth: 1,
            err: Box::new(ignore::Error::WithPath {
                path: path.into(),
                err: Box::new(ignore::Error::Io(kind.into())),
            }),
        };
        let mut listing = Listing::default();
        for (kind, path) in [
            (ErrorKind::PermissionDenied, "/shop/.gantrycd/state"),
            (ErrorKind::NotFound, "/shop/removed"),
        ] {
            assert!(listing.check_entry(Err(refused(kind, path))).is_none());
        }
        let reason = "permission denied: nothing in it was read".to_owned();
        let closed = BTreeMap::from([(PathBuf::from("/shop/.gantrycd/state"), reason)]);
        assert_eq!(listing.unreadable_directories, closed);
    }

    #[test]
    fn pipes_and_sockets_are_skipped() {
        let root = tempfile::tempdir().unwrap();
        let names = ["x.tf", "x.tfstate", "x.json"];
        let sockets: Vec<_> = names
            .iter()
            .map(|name| std::os::unix::net::UnixListener::bind(root.path().join(name)))
            .collect();
        assert!(sockets.iter().all(Result::is_ok));
        fs::write(root.path().join("main.tf"), "").unwrap();
        let listing = Listing::walk(root.path(), &WorkspaceLayout::default());
        assert_eq!(
            listing.config_files,
            BTreeSet::from([root.path().join("main.tf")])
        );
        assert!(listing.states.is_empty());
    }
}
