//! Reads the settings of each `gantrycd.hcl`, once for each text of the file.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::relative;

use crate::settings::{Settings, WorkspaceFile};

use super::load::load_config_file;
use crate::project::{TrackedConfigFile, WORKSPACE_FILE, Workspace};

impl WorkspaceFile {
    /// The next version, without nested files. It shares the settings if the text is the same.
    fn updated(&self, root: &Path, path: Arc<Path>, tracked: &TrackedConfigFile) -> Self {
        let settings = match (&self.file, tracked.file()) {
            (Some(old), Some(new))
                if old.path == new.path && old.source().is_same(new.source()) =>
            {
                self.settings.clone()
            }
            (_, Some(new)) => Arc::new(match path.parent().filter(|it| *it != root) {
                Some(nested) => Settings::read_file(new).nested_at(relative(root, nested)),
                None => Settings::read_file(new),
            }),
            (_, None) => Arc::default(),
        };
        let has_problem = tracked.file().is_none() && !tracked.is_encrypted;
        Self {
            file: tracked.file().cloned(),
            settings,
            problem: has_problem.then(|| (path, tracked.problem.clone().unwrap_or_default())),
            is_encrypted: tracked.is_encrypted,
            nested: BTreeMap::new(),
        }
    }
}

impl Workspace {
    pub fn settings(&self) -> &Settings {
        &self.workspace_file.settings
    }

    /// Reads the settings before all other files, because they decide which files are read.
    pub(super) fn preload_settings(&mut self) {
        self.workspace_file = self.read_settings(|path| {
            let open = self
                .config_files
                .get(path)
                .filter(|it| it.in_editor.is_some());
            let read = || load_config_file(path, None, &TrackedConfigFile::default());
            open.cloned().or_else(|| path.is_file().then(read))
        });
        self.update_layout();
    }

    pub(super) fn update_layout(&mut self) {
        let layout = self.layout.with_settings(&self.workspace_file);
        self.pending_changes.layout |= layout != self.layout;
        self.layout = layout;
    }

    /// Takes the settings from the loaded texts.
    pub(super) fn update_settings(&mut self) {
        self.workspace_file = self.read_settings(|path| self.config_files.get(path).cloned());
    }

    fn read_settings(
        &self,
        read: impl Fn(&Arc<Path>) -> Option<TrackedConfigFile>,
    ) -> WorkspaceFile {
        let roots = self.repositories().store_roots(&self.root);
        let mut files = BTreeMap::from_iter(roots.filter_map(|root| {
            let path = root.join(WORKSPACE_FILE).into();
            let (old, tracked) = (self.workspace_file.at(root), read(&path)?);
            Some((Arc::from(root), old.updated(&self.root, path, &tracked)))
        }));
        let own = files.remove(&self.root).unwrap_or_default();
        WorkspaceFile {
            nested: files,
            ..own
        }
    }

    /// Updates the settings after a file got a new text. Walks the workspace again if they select
    /// other files, and returns whether it did.
    pub(crate) fn reload_if_layout_changed(&mut self) -> bool {
        let previous = self.workspace_file.clone();
        self.update_settings();
        let is_changed = !previous.agrees_with(&self.workspace_file, |a, b| std::ptr::eq(a, b))
            && self.layout.with_settings(&self.workspace_file) != self.layout;
        if is_changed {
            self.reload();
        }
        is_changed
    }
}
