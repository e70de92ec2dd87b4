//! Switches a workspace to different versions of some files and back, without rereading the others.
//!
//! To find out what a change does, we also analyze the base revision by shadowing the changed files
//! with an *overlay* of their older versions. A branch that is behind its base uses the same
//! mechanism: the *merged files* show what the checkout would contain after a merge, and the
//! overlay goes on top of them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{FileVersion, Overlay, file_name};
use rayon::prelude::*;

use crate::config::ConfigFile;
use crate::project::{TrackedConfigFile, WORKSPACE_FILE, Workspace};
use crate::terragrunt::is_entry_file;

use super::disk::is_skipped;
use super::layout::PassedFiles;
use super::load::parse_config_file;
use super::paths::{is_editable, is_module_file};

/// Alternative versions of files, keyed by absolute path.
pub type FileVersions = BTreeMap<PathBuf, FileVersion>;

impl Workspace {
    /// Builds an overlay from older file versions, dropping those that shouldn't replace the
    /// current files.
    pub fn build_overlay(&self, files: FileVersions) -> Overlay {
        let mut files = self.select_versions(files);
        // Prefer the current settings for both revisions, because new settings only reveal more
        // about each. The exception is when a directory was moved or deleted, since the current
        // settings may no longer mention it.
        for top in self.top_directories() {
            let settings = top.join(WORKSPACE_FILE);
            let is_gone = |path: &PathBuf| {
                path.starts_with(top) && path.parent().is_some_and(|it| !it.exists())
            };
            if files.get(&settings) == Some(&FileVersion::Missing) || !files.keys().any(is_gone) {
                files.remove(&settings);
            }
        }
        Overlay::new(files)
    }

    /// Keeps only the versions that may replace workspace files. State, installed modules,
    /// `.gantrycd` and nested `gantrycd.hcl` files are left as they are. Symlinks to a replaced
    /// file are added, so that they follow their target.
    pub fn select_versions(&self, mut files: FileVersions) -> FileVersions {
        files.retain(|path, _| {
            let below = path.trim_prefix(self.top_directory_of(path));
            let is_nested_settings =
                path.ends_with(WORKSPACE_FILE) && below != Path::new(WORKSPACE_FILE);
            is_editable(path) && !is_skipped(below) && !is_nested_settings
        });
        let merged_links = self
            .merged_files
            .iter()
            .filter_map(|(path, version)| match version {
                FileVersion::Link(target) => Some((path, target)),
                _ => None,
            });
        let links = self
            .listing
            .symlinks
            .iter()
            .filter(|(link, _)| !self.merged_files.contains_key(*link));
        for (link, target) in links.chain(merged_links) {
            if files.contains_key(target) && !files.contains_key(link) {
                files.insert(link.clone(), FileVersion::Link(target.clone()));
            }
        }
        files
    }

    /// Sets the merged files, which take precedence over both the disk and open documents. Any
    /// overlay of older files is removed.
    pub fn use_merged_files(&mut self, files: FileVersions) {
        self.merged_files = files.into();
        self.use_overlay(&Overlay::default());
    }

    /// Brings this copy's open documents in line with those of `original`. Stops and returns
    /// `false` if a `gantrycd.hcl` differs, because new settings can trigger a reload from disk.
    pub fn sync_documents_from(&mut self, original: &Self) -> bool {
        let paths = self.documents.keys().chain(original.documents.keys());
        for path in paths.cloned().collect::<BTreeSet<_>>() {
            match (self.documents.get(&path), original.documents.get(&path)) {
                (Some(old), Some(new)) if old.is_same(new) => {}
                _ if path.ends_with(WORKSPACE_FILE) => return false,
                (_, Some(new)) => _ = self.open_document(&path, new.clone()),
                (_, None) => self.close_document(&path),
            }
        }
        true
    }

    /// Shadows the current files with those in `overlay`. Pass an empty overlay to switch back.
    pub fn use_overlay(&mut self, overlay: &Overlay) {
        self.shows_older_files = !overlay.is_empty();
        let overlay = overlay.with_versions(FileVersions::clone(&self.merged_files));
        let previous = std::mem::replace(&mut self.overlay, overlay);
        let paths = previous.paths().chain(self.overlay.paths());
        let mut paths: BTreeSet<_> = paths.map(Path::to_path_buf).collect();
        paths.retain(|path| match self.merged_files.get(path) {
            Some(FileVersion::Link(target)) if !previous.agrees_with(&self.overlay, target) => true,
            _ => !previous.agrees_with(&self.overlay, path),
        });
        // A saved plan doesn't describe older files, so it has to be detached or reattached.
        self.pending_changes.states_or_listing |= !self.plans.is_empty();
        self.listing.uses_terragrunt |= paths.iter().any(|it| is_entry_file(file_name(it)));
        let settings: BTreeSet<_> = self
            .top_directories()
            .into_iter()
            .filter_map(|top| paths.take(&top.join(WORKSPACE_FILE)))
            .collect();
        if !settings.is_empty() {
            self.load_from_overlay(&settings);
            self.update_settings();
            self.update_layout();
        }
        let may_change_passed_files = paths.iter().any(|path| {
            previous.is_file(path) != self.overlay.is_file(path)
                && (is_module_file(path) || self.layout.may_be_passed(file_name(path)))
        });
        self.load_from_overlay(&paths);
        if may_change_passed_files || self.pending_changes.layout {
            self.update_passed_files(&paths);
        }
        if self.listing.uses_terragrunt {
            self.use_overlay_in_units();
        }
    }

    /// Adds the on-disk version of each document with unsaved edits, unless `files` already
    /// contains a version of it.
    pub fn add_saved_versions(&self, files: &mut FileVersions) {
        for path in self.documents.keys().filter(|it| self.has_unsaved_edit(it)) {
            let saved = match &self.config_files[path].on_disk {
                Some(file) => FileVersion::Content(file.source().text().as_bytes().into()),
                None => FileVersion::Missing,
            };
            files.entry(path.to_path_buf()).or_insert(saved);
        }
    }

    /// Parses the configuration files in an overlay. A file that the overlay removes, or that can't
    /// be read, is paired with `None`.
    pub fn parse_versions(&self, overlay: &Overlay) -> Vec<(Arc<Path>, Option<Arc<ConfigFile>>)> {
        let paths = overlay.paths().filter(|path| self.is_config_file(path));
        let versions = paths.map(Arc::from).map(|path| {
            let file = self.read_through(overlay, &path).and_then(|it| it.on_disk);
            (path, file)
        });
        versions.collect()
    }

    fn read_through(&self, overlay: &Overlay, path: &Arc<Path>) -> Option<TrackedConfigFile> {
        if !self.is_config_file(path) {
            return None;
        }
        let stamp = overlay.stamp(path)?;
        let unread = TrackedConfigFile::default();
        Some(parse_config_file(
            path,
            overlay.read(path),
            Some(stamp),
            &unread,
        ))
    }

    fn load_from_overlay(&mut self, paths: &BTreeSet<PathBuf>) {
        let load = |path: &PathBuf| {
            let path: Arc<Path> = path.as_path().into();
            let file = self.read_through(&self.overlay, &path);
            (path, file)
        };
        let files: Vec<_> = paths.par_iter().map(load).collect();
        for (path, file) in files {
            let is_changed = match file {
                Some(file) => {
                    self.config_files.insert(path.clone(), file);
                    true
                }
                None => self.config_files.remove(&path).is_some(),
            };
            // If the overlay no longer shadows this file, its open document takes effect again.
            self.choose_text(path.clone());
            if is_changed {
                self.pending_changes.files.insert(path);
            }
        }
    }

    /// Searches for backend files and `var_files` again after the overlay has changed. `changed`
    /// holds the paths whose version was switched.
    fn update_passed_files(&mut self, changed: &BTreeSet<PathBuf>) {
        let modules = self.config_files.keys().filter(|it| is_module_file(it));
        let mut directories: Vec<_> = modules.filter_map(|it| it.parent()).collect();
        directories.dedup_by_key(|it| it.as_os_str());
        directories.retain(|it| is_editable(it));
        let known = self.listing.passed_files.paths.iter().chain(changed);
        let with_backend_files = known.filter_map(|it| it.parent());
        let passed = PassedFiles::find(
            (&self.root, &self.overlay),
            &self.layout,
            &directories.into_iter().map(Into::into).collect(),
            &with_backend_files.map(Into::into).collect(),
        );
        if passed != self.listing.passed_files {
            let previous = std::mem::replace(&mut self.listing.passed_files, passed);
            let current = &self.listing.passed_files.paths;
            self.load_from_overlay(&(&previous.paths ^ current));
            self.pending_changes.layout = true;
        }
    }

    fn use_overlay_in_units(&mut self) {
        if self.units.is_none() {
            self.evaluate_units();
        }
        if let Some(units) = &mut self.units {
            units.use_overlay(&self.overlay);
        }
        // We won't know whether a unit read one of these files until the units are updated.
        self.pending_changes.overlay = true;
    }
}
