//! Defines which directories under the workspace root belong to the workspace.
//!
//! Normally that is the whole tree. The language server narrows it for a lone file outside any
//! repository, and for an editor window with several repositories, where the root is merely their
//! common ancestor and may contain unrelated directories.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

/// The subdirectories that [`WorkspaceExtent::Directory`] includes. No others are searched.
const OWN_SUBDIRECTORIES: [&str; 4] = ["modules", "terraform.tfstate.d", ".terraform", ".gantrycd"];

/// The part of the directory tree under its root that a workspace covers.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub enum WorkspaceExtent {
    #[default]
    Tree,
    /// Just the root directory and its [`OWN_SUBDIRECTORIES`]. Used for a file outside any
    /// repository.
    Directory,
    /// Just the given directory and its ancestors up to the root.
    Branch(Arc<Path>),
    /// Just the listed directories, which are open in the same editor window. The root is their
    /// common ancestor.
    Window(BTreeSet<Arc<Path>>),
}

impl WorkspaceExtent {
    pub fn contains(&self, root: &Path, directory: &Path) -> bool {
        match self {
            Self::Tree => true,
            Self::Directory => {
                directory == root
                    || OWN_SUBDIRECTORIES
                        .iter()
                        .any(|it| directory.starts_with(root.join(it)))
            }
            Self::Branch(tip) => tip.starts_with(directory),
            Self::Window(members) => members.iter().any(|it| directory.starts_with(it)),
        }
    }

    /// Returns the directories where the search for files starts: the root, or each member of a
    /// window.
    pub fn top_directories<'a>(&'a self, root: &'a Path) -> Vec<&'a Path> {
        match self {
            Self::Tree | Self::Directory | Self::Branch(_) => vec![root],
            Self::Window(members) => members.iter().map(Arc::as_ref).collect(),
        }
    }

    /// Returns the [top-level directory](Self::top_directories) that contains `path`, falling back
    /// to `root`. Stacks under one of these directories may not read files under another.
    pub fn top_directory_of<'a>(&'a self, root: &'a Path, path: &Path) -> &'a Path {
        self.top_directories(root)
            .into_iter()
            .find(|top| path.starts_with(top))
            .unwrap_or(root)
    }

    pub fn is_window(&self) -> bool {
        matches!(self, Self::Window(_))
    }
}
