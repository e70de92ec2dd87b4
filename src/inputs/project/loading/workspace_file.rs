//! `gantrycd.hcl` and its settings. They are read once for each text of the file.

use std::path::Path;
use std::sync::Arc;

use crate::config::ConfigFile;
use crate::settings::Settings;

use super::layout::WorkspaceLayout;
use super::load::load_config_file;
use crate::project::{TrackedConfigFile, WORKSPACE_FILE, Workspace};

/// One version of `gantrycd.hcl`. The default stands for a workspace without this file.
#[derive(Clone, Default)]
pub struct WorkspaceFile {
    pub file: Option<Arc<ConfigFile>>,
    pub settings: Arc<Settings>,
    /// The path of an unreadable file, and the reason.
    pub problem: Option<(Arc<Path>, String)>,
    /// Whether git-crypt has locked the file.
    is_encrypted: bool,
}

impl WorkspaceFile {
    /// Whether the file exists, but its settings are unknown.
    pub fn is_unread(&self) -> bool {
        self.problem.is_some() || self.is_encrypted
    }

    /// The next version. It shares the settings if the text is the same.
    fn updated(&self, path: Arc<Path>, tracked: Option<&TrackedConfigFile>) -> Self {
        let Some(tracked) = tracked else {
            return Self::default();
        };
        let settings = match (&self.file, tracked.file()) {
            (Some(old), Some(new)) if old.source().is_same(new.source()) => self.settings.clone(),
            (_, Some(new)) => Arc::new(Settings::read_file(new)),
            (_, None) => Arc::default(),
        };
        let has_problem = tracked.file().is_none() && !tracked.is_encrypted;
        Self {
            file: tracked.file().cloned(),
            settings,
            problem: has_problem.then(|| (path, tracked.problem.clone().unwrap_or_default())),
            is_encrypted: tracked.is_encrypted,
        }
    }
}

impl Workspace {
    pub fn settings(&self) -> &Settings {
        &self.workspace_file.settings
    }

    /// Reads the settings before all other files, because they decide which files are read.
    pub(super) fn preload_settings(&mut self) {
        let path: Arc<Path> = self.root.join(WORKSPACE_FILE).into();
        let tracked = self.config_files.get(&path);
        if tracked.is_some_and(|it| it.in_editor.is_some()) {
            return;
        }
        let on_disk = path
            .is_file()
            .then(|| load_config_file(&path, None, &TrackedConfigFile::default()));
        self.workspace_file = self.workspace_file.updated(path, on_disk.as_ref());
    }

    /// Takes the settings from the loaded text of the workspace file.
    pub(super) fn update_settings(&mut self) {
        let path: Arc<Path> = self.root.join(WORKSPACE_FILE).into();
        let tracked = self.config_files.get(&path);
        self.workspace_file = self.workspace_file.updated(path, tracked);
    }

    /// Updates the settings after a file got a new text. Walks the workspace again if they select
    /// other files, and returns whether it did.
    pub(crate) fn reload_if_layout_changed(&mut self) -> bool {
        let previous = self.workspace_file.settings.clone();
        self.update_settings();
        let is_changed = !Arc::ptr_eq(&previous, &self.workspace_file.settings)
            && WorkspaceLayout::new(self.settings()) != self.layout;
        if is_changed {
            self.reload();
        }
        is_changed
    }
}
