//! Loads the files listed in the `provider_files` setting, which are JSON rules for providers that
//! aren't built in.
//!
//! Unsaved edits to these files are ignored, because every change to the rules forces all state
//! files to be read again.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_identity::UserFile;

use crate::config::ConfigFile;
use crate::project::{Overlay, TrackedConfigFile, WORKSPACE_FILE, Workspace};
use crate::settings::Settings;

use super::layout::{PassedFiles, WorkspaceLayout};
use super::load::load_config_file;

impl Workspace {
    /// Loads the provider files before a `Workspace` has been created, because their rules are
    /// needed to read saved plans.
    pub fn preload_provider_files(root: &Path) {
        if let Some(file) = read(&root.join(WORKSPACE_FILE)) {
            let layout = WorkspaceLayout::new(&Settings::read_file(&file));
            let no_stacks = BTreeSet::new();
            let files =
                PassedFiles::find((root, &Overlay::default()), &layout, &no_stacks, &no_stacks);
            add_files(&files.provider_files);
        }
    }

    pub(super) fn reload_provider_files(&mut self) {
        let files = add_files(&self.listing.passed_files.provider_files);
        let registry = self.registry.with_user_files(files);
        if registry != *self.registry {
            self.registry = Arc::new(registry);
            self.pending_changes.layout = true;
            self.states
                .values_mut()
                .for_each(|state| state.stamp = None);
        }
    }
}

/// Registers the provider files at `paths` and returns their digests. Unreadable or invalid files
/// are reported by the checks, not here.
fn add_files(paths: &BTreeSet<PathBuf>) -> Vec<u64> {
    let files: Vec<_> = paths.iter().filter_map(|path| read(path)).collect();
    UserFile::add_all(files.iter().map(|file| file.source().text()))
}

fn read(path: &Path) -> Option<Arc<ConfigFile>> {
    load_config_file(&path.into(), None, &TrackedConfigFile::default()).on_disk
}
