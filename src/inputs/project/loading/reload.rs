//! Loads a workspace's configuration and state files, and keeps them in sync with the disk.
//!
//! A file is only read again if its *stamp* (metadata such as size and modification time) has
//! changed. Each change is recorded in `pending_changes` for the analysis to pick up. State files
//! are listed first and loaded in a separate step, so that callers can defer the expensive part.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use gantrycd_base::cache::Cache;
use gantrycd_base::files::{self, FileStamp, normalize};
use gantrycd_base::work::Work;
use rayon::prelude::*;

use crate::config::{Backend, BlockRef, ConfigFile, Module};
use crate::github::cache::GithubCache;
use crate::terragrunt::is_entry_file;

use super::disk;
use super::disk::Listing;
use super::load::{load_config_file, load_state};
use super::manifest::Manifest;
use super::missing_content::may_have_unread_format;
use super::paths::is_module_file;
use super::pending_changes::PendingChanges;
use super::progress::Phase;
use super::schemas::reload_changed;
use super::state_cache::read_packed_state;
use super::state_links::is_workspace_directory;
use super::walk::Walk;
use crate::project::{
    LoadedState, StateFile, TrackedConfigFile, WORKSPACE_FILE, Workspace, is_same_arc,
    local_state_path,
};

impl Workspace {
    /// Reads the configuration, evaluates Terragrunt units, and lists the state files without
    /// loading them.
    pub fn read_configuration(&mut self) {
        self.reload_config_files();
        self.evaluate_units();
        self.list_states();
    }

    /// Lists the workspace again and rereads every file whose stamp has changed. If a state file
    /// has become unreadable, its last readable contents are kept.
    pub fn reload(&mut self) {
        self.pending_changes.file_dependencies = true;
        self.reload_listing();
        self.reload_config_files();
        self.list_states();
        self.load_all();
    }

    /// Rereads the given paths. Falls back to a full reload if, for example, a relevant file was
    /// created or deleted, and returns whether it did so.
    pub fn reload_paths(&mut self, paths: &BTreeSet<PathBuf>) -> bool {
        self.pending_changes.file_dependencies |= !paths.is_empty();
        let paths = paths
            .iter()
            .flat_map(|path| self.listing.with_links(&normalize(path)));
        let paths: Vec<PathBuf> = paths.filter(|it| self.is_relevant(it)).collect();
        let is_known = |path: &PathBuf| {
            let known_files = self
                .config_files
                .get(&**path)
                .is_some_and(|it| it.on_disk.is_some());
            (known_files || self.states.contains_key(&**path)) && path.is_file()
        };
        let needs_walk = |path: &PathBuf| {
            !is_known(path)
                || self.listing.passed_files.provider_files.contains(path)
                || self.listing.has_new_target(&self.root, path)
                || self.states.contains_key(&**path) && path.is_symlink()
        };
        if paths.iter().any(needs_walk) {
            self.reload();
            return true;
        }
        let mut names_states = false;
        for path in paths {
            let path: Arc<Path> = path.into();
            if let Some(old) = self.config_files.remove(&path) {
                let previous = old.file().cloned();
                let reloaded = reload_config_file(&path, Some(old), &mut self.pending_changes);
                names_states |= previous.iter().chain(reloaded.file()).any(may_name_state);
                self.config_files.insert(path.clone(), reloaded);
            }
            if let Some(old) = self.states.remove(&path) {
                let (file, change) = reload_state(&path, Some(old), None);
                self.insert_state(path, file, change);
            }
        }
        if self.reload_if_layout_changed() {
            return true;
        }
        if names_states
            && (self.local_backend_paths() != self.local_backend_files
                || self.find_external_files() != self.external_files)
        {
            self.list_states();
            self.load_all();
        }
        false
    }

    /// Whether a change at `path` could affect the workspace, because the path is or was a
    /// directory, or names a file that we might read.
    fn is_relevant(&self, path: &Path) -> bool {
        if self.states.contains_key(path)
            || self.is_external_file(path)
            || self.named_files().any(|file| file.starts_with(path))
        {
            return true;
        }
        let Ok(below) = path.strip_prefix(self.top_directory_of(path)) else {
            return false;
        };
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_read = self.layout.is_config_path(&self.root, path)
            || name == WORKSPACE_FILE
            || name == ".gitignore"
            || self.layout.may_be_passed(&name)
            || name.ends_with(".tfstate")
            || name.ends_with(".json")
            || is_workspace_directory(path)
            || path.ends_with(".terraform/environment")
            || name == ".terraform.lock.hcl"
            || is_entry_file(&name)
            || may_have_unread_format(&name)
            || self.may_be_terragrunt_file(path);
        let is_excluded = !self.repositories().nested_roots.contains(path)
            && path != &*self.root
            && path
                .parent()
                .is_some_and(|it| self.layout.is_excluded(&self.root, it));
        disk::is_walked(below)
            && (!is_excluded || self.layout.may_be_passed(&name))
            && (is_read
                || self.listing.directories.contains(path)
                || self.listing.data_directories.contains(path)
                || self.repositories().copies.contains(path)
                || path.is_dir())
    }

    pub(crate) fn reload_listing(&mut self) {
        let start = Instant::now();
        self.preload_settings();
        let walk = Walk::new(&self.root, &self.layout);
        let repositories = walk.find_repositories(&self.root, &self.layout);
        if repositories != self.layout.repositories {
            self.layout.repositories = repositories;
            self.pending_changes.layout = true;
            self.preload_settings();
        }
        let mut listing = Listing::new(&self.root, &self.layout, walk);
        self.pending_changes.layout |= listing.passed_files != self.listing.passed_files;
        std::mem::swap(&mut self.listing, &mut listing);
        self.pending_changes.states_or_listing |= self.listing.other_files_differ(&listing);
        self.reload_provider_files();
        self.reload_manifests();
        let packages = self
            .packages
            .reload_with_nested(&self.root, &self.repositories().nested_roots);
        self.pending_changes.manifests |= !Arc::ptr_eq(&packages, &self.packages);
        self.packages = packages;
        let mut github_caches = BTreeMap::new();
        for root in self.top_directories() {
            if let Some(cache) = GithubCache::read(&GithubCache::path(root)) {
                github_caches.insert(root.to_owned(), Arc::new(cache));
            }
        }
        self.pending_changes.github |= github_caches != self.github_caches;
        self.github_caches = github_caches;
        self.pending_changes.states_or_listing |= self.schemas.reload(&self.listing);
        self.progress.add_time(Phase::Listing, start);
    }

    fn reload_manifests(&mut self) {
        self.pending_changes.manifests |=
            reload_changed(&mut self.manifests, &self.listing.manifests, |path| {
                Arc::new(Manifest::read(path))
            });
        let installed: BTreeSet<_> = self
            .manifests
            .values()
            .flat_map(|(_, manifest)| manifest.directories())
            .filter(|directory| {
                directory
                    .components()
                    .any(|part| part.as_os_str() == ".terraform")
            })
            .collect();
        for directory in installed {
            let files = disk::config_files_in(directory);
            self.listing.config_files.extend(files);
        }
    }

    pub(super) fn reload_config_files(&mut self) {
        let start = Instant::now();
        let mut old_entries = std::mem::take(&mut self.config_files);
        let wanted: Vec<_> = self
            .listing
            .config_files
            .iter()
            .map(|path| {
                let old = old_entries.remove(&**path);
                (Arc::<Path>::from(&**path), old)
            })
            .collect();
        self.progress.add_found(wanted.len());
        let (read, changed): (Vec<_>, Vec<_>) = wanted
            .into_par_iter()
            .inspect(|_| self.progress.add_read())
            .map(|(path, old)| {
                let mut touched = PendingChanges::default();
                let file = reload_config_file(&path, old, &mut touched);
                ((path, file), touched.files)
            })
            .unzip();
        // Comparing paths is slow, and collecting already sorted entries takes far fewer
        // comparisons than inserting them one by one.
        self.config_files = read.into_iter().collect();
        self.pending_changes
            .files
            .append(&mut changed.into_iter().flatten().collect());
        for (path, old) in old_entries {
            match old.in_editor {
                // The file is no longer listed, but it is still open in the editor.
                Some(open) => {
                    let only_open = TrackedConfigFile {
                        in_editor: Some(open),
                        ..TrackedConfigFile::default()
                    };
                    self.config_files.insert(path, only_open);
                }
                None => _ = self.pending_changes.files.insert(path),
            }
        }
        // The layout or symlinks may have changed, so decide again which files take their text from
        // an open document.
        let open = self
            .documents
            .keys()
            .flat_map(|it| self.listing.with_links(it));
        let edited = self
            .config_files
            .iter()
            .filter(|(_, file)| file.in_editor.is_some());
        for path in open
            .chain(edited.map(|(path, _)| path.to_path_buf()))
            .collect::<BTreeSet<_>>()
        {
            self.choose_text(path.into());
        }
        self.progress.add_time(Phase::Configuration, start);
        self.update_settings();
    }

    /// Lists the state files, and queues the new or changed ones in `unread_states` to be loaded
    /// later.
    pub(super) fn list_states(&mut self) {
        let start = Instant::now();
        let mut old_entries = std::mem::take(&mut self.states);
        for (path, old) in std::mem::take(&mut self.unread_states) {
            old_entries.extend(old.map(|file| (path, file)));
        }
        self.local_backend_files = self.local_backend_paths();
        let externals = self.find_external_files();
        self.pending_changes.states_or_listing |= externals.files != self.external_files.files
            || externals.unreadable_directories != self.external_files.unreadable_directories;
        self.external_files = externals;
        let mut wanted: BTreeSet<PathBuf> = self.listing.states.clone();
        wanted.extend(self.listing.inventories.iter().cloned());
        let links = &self.listing.state_links;
        wanted.extend(links.iter().map(|(_, target)| target.to_owned()));
        // A `local` backend's `path` can point at any file.
        let named = self.local_backend_files.iter();
        wanted.extend(named.map(|path| links.resolve(path).to_owned()));
        wanted.extend(self.external_files.files.keys().cloned());
        for path in wanted {
            let stamp = FileStamp::from_path(&path);
            if stamp.is_none() && !files::is_unreachable(&path) {
                continue;
            }
            let old = old_entries.remove(&*path);
            let path: Arc<Path> = path.into();
            match old {
                Some(old) if old.stamp == stamp && stamp.is_some() => {
                    _ = self.states.insert(path, old)
                }
                old => self.unread_states.push((path, old)),
            }
        }
        self.pending_changes.states_or_listing |= !old_entries.is_empty();
        self.progress.add_found(self.unread_states.len());
        self.progress.add_time(Phase::Listing, start);
    }

    /// Whether every listed state file has been loaded.
    pub fn is_loaded(&self) -> bool {
        self.unread_states.is_empty()
    }

    /// Loads the state files that have been listed but not yet read.
    pub fn load_all(&mut self) {
        let states = std::mem::take(&mut self.unread_states);
        self.load_states(states);
    }

    pub(super) fn load_states(&mut self, states: Vec<(Arc<Path>, Option<StateFile>)>) {
        let start = Instant::now();
        let loaded: Vec<_> = states
            .into_par_iter()
            .inspect(|_| self.progress.add_read())
            .map(|(path, old)| {
                let (file, change) = reload_state(&path, old, self.cache.as_deref());
                (path, file, change)
            })
            .collect();
        for (path, file, change) in loaded {
            self.insert_state(path, file, change);
        }
        self.progress.add_time(Phase::States, start);
    }

    fn insert_state(&mut self, path: Arc<Path>, file: StateFile, change: StateChange) {
        self.pending_changes.states_or_listing |= change != StateChange::None;
        self.pending_changes.stored_states |= change == StateChange::NewDigest;
        self.states.insert(path, file);
    }

    /// Collects the state files that `local` backends name with `path`, in both modules and
    /// Terragrunt units.
    pub(super) fn local_backend_paths(&self) -> BTreeSet<PathBuf> {
        let files = self.config_files.values().filter_map(|it| it.file());
        let files = files.filter(|file| file.may_have_backend());
        let settings = files
            .into_iter()
            .collect::<Vec<_>>()
            .into_par_iter()
            .flat_map_iter(|file| {
                let settings = file.blocks().filter(|block| block.keyword == "terraform");
                settings
                    .map(|it| BlockRef::new(file, it.id))
                    .collect::<Vec<_>>()
            });
        let of_modules = settings.filter_map(|block| {
            let directory = block.file.path.parent()?;
            let backend = Backend::from_settings(&block).filter(|it| it.config.has_local_path())?;
            // The path may refer to a local value from another file, so fall back to reading the
            // whole module.
            local_state_path(directory, &backend.config).or_else(|| {
                local_state_path(directory, &self.read_module(directory).backend()?.config)
            })
        });
        let units = self.all_units();
        let of_units = units.filter_map(|it| local_state_path(&it.directory, it.backend.as_ref()?));
        let mut paths: BTreeSet<_> = of_modules.collect();
        paths.extend(of_units);
        paths
    }

    pub(super) fn read_module(&self, directory: &Path) -> Module {
        let below = self.config_files.range(Arc::<Path>::from(directory)..);
        let files = below
            .take_while(|(path, _)| path.starts_with(directory))
            .filter(|(path, _)| path.parent() == Some(directory) && is_module_file(path))
            .filter_map(|(_, tracked)| tracked.file().cloned());
        Module::new(directory.into(), files.collect(), None)
    }
}

/// Whether a file could affect where state is found: through a backend, the local values that a
/// backend uses, or the `states` block in `gantrycd.hcl`.
fn may_name_state(file: &Arc<ConfigFile>) -> bool {
    file.blocks()
        .any(|block| matches!(block.keyword, "terraform" | "locals" | "states"))
}

/// Rereads a configuration file if its stamp has changed, and records any change in `touched`.
fn reload_config_file(
    path: &Arc<Path>,
    old: Option<TrackedConfigFile>,
    touched: &mut PendingChanges,
) -> TrackedConfigFile {
    let stamp = FileStamp::from_path(path);
    let mut old = match old {
        Some(old) if old.stamp == stamp && stamp.is_some() => return old,
        old => old.unwrap_or_default(),
    };
    let mut reloaded = load_config_file(path, stamp, &old);
    let previous = old.file().cloned();
    reloaded.in_editor = old.in_editor.take();
    if previous.is_none() {
        touched.files.insert(path.clone());
    }
    touched.add_if_changed(path, previous.as_ref(), reloaded.file());
    reloaded
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum StateChange {
    None,
    /// The state has new contents and a digest, so results derived from it can be cached.
    NewDigest,
    /// Something else has changed, such as the fetch time or the read error, or the state has no
    /// digest to compare.
    Other,
}

/// Rereads a state file if its stamp has changed.
pub fn reload_state(
    path: &Path,
    old: Option<StateFile>,
    cache: Option<&Cache>,
) -> (StateFile, StateChange) {
    reload_state_with(path, old, |stamp, previous| {
        let read = read_packed_state(path, stamp, previous.state.as_deref(), cache);
        load_state(read, previous.clone())
    })
}

pub fn reload_state_with(
    path: &Path,
    old: Option<StateFile>,
    load: impl FnOnce(Option<FileStamp>, &LoadedState) -> LoadedState,
) -> (StateFile, StateChange) {
    // Take the stamp first, so that a file replaced during the read is picked up by the next
    // reload.
    let stamp = FileStamp::from_path(path);
    let is_first = old.is_none();
    let previous = match old {
        Some(old) if old.stamp == stamp && stamp.is_some() => return (old, StateChange::None),
        old => old.map_or_default(|it| it.loaded),
    };
    Work::LoadedStates.add(1);
    let loaded = load(stamp, &previous);
    let is_same = is_same_arc(previous.state.as_ref(), loaded.state.as_ref());
    let [old, new] = [&previous, &loaded].map(|it| it.state.as_ref()?.digest);
    let change = if new.is_some() && new != old {
        StateChange::NewDigest
    } else if is_first || !is_same || previous.problem != loaded.problem {
        StateChange::Other
    } else {
        StateChange::None
    };
    (StateFile { stamp, loaded }, change)
}

impl StateFile {
    pub(crate) fn modified(&self) -> Option<SystemTime> {
        self.stamp.as_ref()?.modified
    }
}
