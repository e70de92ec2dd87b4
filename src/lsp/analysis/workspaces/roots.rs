//! Chooses the workspaces: one for each folder of the client, and one for each open file outside of them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use gantrycd_base::files::{file_name, resolve_links};
use gantrycd_inputs::github::paths::owning_directory;
use gantrycd_inputs::project::{
    WORKSPACE_FILE, are_checkouts_of_one, find_root, is_module_file, is_variables_file,
};
use gantrycd_inputs::settings::WorkspaceExtent;

use super::open_workspace::OpenWorkspace;
use crate::session::Session;

/// Returns whether it has opened or closed a workspace.
pub(super) fn update(
    session: &Session,
    folders: &BTreeSet<PathBuf>,
    open: &mut Vec<OpenWorkspace>,
) -> bool {
    let mut choice = RootChoice {
        session,
        unused: std::mem::take(open),
        chosen: open,
        has_new: false,
    };
    choice.add(folders.iter().map(PathBuf::as_path), true);
    let documents = session.open_paths();
    let documents = documents
        .iter()
        .filter(|it| folders.is_empty() || is_infrastructure(it) && it.is_file());
    choice.add(documents.filter_map(|path| path.parent()), false);
    choice.has_new || !choice.unused.is_empty()
}

struct RootChoice<'a> {
    session: &'a Session,
    /// The workspaces of the last choice that no directory has needed yet.
    unused: Vec<OpenWorkspace>,
    chosen: &'a mut Vec<OpenWorkspace>,
    has_new: bool,
}

impl RootChoice<'_> {
    fn add<'p>(&mut self, directories: impl Iterator<Item = &'p Path>, are_folders: bool) {
        let uncovered = directories.filter(|it| !self.covers(it));
        // The outer root comes first, because a workspace includes those in its subdirectories.
        for (root, directory) in BTreeSet::from_iter(uncovered.map(|it| (find_root(it), it))) {
            if self.covers(directory) {
                continue;
            }
            let is_marked = [WORKSPACE_FILE, ".git"]
                .iter()
                .any(|it| root.join(it).exists());
            if is_marked && self.may_search(&root) {
                self.open(&root, WorkspaceExtent::Tree);
            } else if are_folders && self.may_search(directory) {
                self.open(directory, WorkspaceExtent::Tree);
            } else {
                self.open(directory, WorkspaceExtent::Directory);
            }
        }
    }

    fn covers(&self, directory: &Path) -> bool {
        self.chosen.iter().any(|it| {
            it.workspace
                .repositories()
                .covers(&it.workspace.root, directory)
        })
    }

    /// The tree must contain neither the home directory nor a chosen workspace, whose files would get
    /// each finding twice.
    fn may_search(&self, root: &Path) -> bool {
        let has_home = std::env::home_dir()
            .is_some_and(|it| resolve_links(&it).starts_with(resolve_links(root)));
        (!has_home || root.join(WORKSPACE_FILE).is_file())
            && !self.chosen.iter().any(|it| {
                it.workspace.root.starts_with(root)
                    && !are_checkouts_of_one([root, &it.workspace.root])
            })
    }

    fn open(&mut self, root: &Path, extent: WorkspaceExtent) {
        let is_same = |it: &OpenWorkspace| {
            *it.workspace.root == *root && it.workspace.repositories().extent == extent
        };
        if let Some(position) = self.unused.iter().position(is_same) {
            return self.chosen.push(self.unused.remove(position));
        }
        self.has_new = true;
        self.session.loading.set_active(true);
        self.chosen
            .push(OpenWorkspace::open(self.session, root, extent));
    }
}

/// Editors also send other files of the types JSON and YAML.
fn is_infrastructure(path: &Path) -> bool {
    let name = file_name(path);
    is_module_file(path)
        || is_variables_file(name)
        || name.ends_with(".hcl")
        || owning_directory(path).is_some()
}
