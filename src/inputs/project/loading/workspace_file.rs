//! Loads the `gantrycd.hcl` settings of a workspace and of its nested repositories, whose settings
//! are layered over the enclosing ones.
//!
//! The parsed settings are reused until the file's text changes. Because settings such as `exclude`
//! decide which files are read, editing them can trigger a reload of the whole workspace.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::relative;

use crate::settings::{Settings, WorkspaceFile};

use super::load::load_config_file;
use crate::project::{TrackedConfigFile, WORKSPACE_FILE, Workspace};

impl WorkspaceFile {
    /// Returns a nested repository's settings as they would be if it were opened on its own,
    /// without the enclosing workspace's.
    pub fn unnested(&self) -> Self {
        let own = self.file.as_deref().map(Settings::read_file);
        Self {
            settings: Arc::new(own.unwrap_or_default()),
            ..self.clone()
        }
    }

    /// Builds the next version from `tracked`, leaving `nested` empty. The parsed settings are
    /// reused if neither the text nor the `outer` settings have changed.
    fn updated(
        &self,
        root: &Path,
        path: Arc<Path>,
        tracked: &TrackedConfigFile,
        outer: Option<&Arc<Settings>>,
    ) -> Self {
        let has_same_outer =
            self.settings.outer.as_ref().map(Arc::as_ptr) == outer.map(Arc::as_ptr);
        let settings = match (&self.file, tracked.file()) {
            (Some(old), Some(new))
                if has_same_outer && old.path == new.path && old.source().is_same(new.source()) =>
            {
                self.settings.clone()
            }
            (_, new) => {
                let own = new.map_or_default(|file| Settings::read_file(file));
                Arc::new(match path.parent().filter(|it| *it != root) {
                    Some(nested) => own.nested_at(relative(root, nested), outer),
                    None => own,
                })
            }
        };
        let has_problem = tracked.file().is_none() && tracked.encryption.is_none();
        Self {
            file: tracked.file().cloned(),
            settings,
            problem: has_problem.then(|| (path, tracked.problem.clone().unwrap_or_default())),
            is_encrypted: tracked.encryption.is_some(),
            nested: BTreeMap::new(),
        }
    }
}

impl Workspace {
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

    /// Updates the settings from the `gantrycd.hcl` files that are already loaded, without reading
    /// the disk.
    pub(super) fn update_settings(&mut self) {
        self.workspace_file = self.read_settings(|path| self.config_files.get(path).cloned());
    }

    fn read_settings(
        &self,
        read: impl Fn(&Arc<Path>) -> Option<TrackedConfigFile>,
    ) -> WorkspaceFile {
        let mut files = BTreeMap::<Arc<Path>, WorkspaceFile>::new();
        for root in self.repositories().store_roots(&self.root) {
            let path = root.join(WORKSPACE_FILE).into();
            if let Some(tracked) = read(&path) {
                let outer = root
                    .ancestors()
                    .find_map(|above| Some(&files.get(above)?.settings));
                let old = self.workspace_file.at(root);
                files.insert(root.into(), old.updated(&self.root, path, &tracked, outer));
            }
        }
        let own = files.remove(&self.root).unwrap_or_default();
        WorkspaceFile {
            nested: files,
            ..own
        }
    }

    /// Updates the settings after a file's text has changed. If they affect which files are read,
    /// reloads the whole workspace and returns `true`.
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
