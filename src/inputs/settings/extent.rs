//! The part of its tree that an editor chooses for a workspace.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

/// These belong to a directory, although its other subdirectories are not searched.
const OWN_SUBDIRECTORIES: [&str; 4] = ["modules", "terraform.tfstate.d", ".terraform", ".gantrycd"];

/// The directories below its root that a workspace has.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub enum WorkspaceExtent {
    #[default]
    Tree,
    /// Only the root, for a file that belongs to no repository.
    Directory,
    /// Only these workspaces, which one window of an editor has open. The root is above all of them.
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
            Self::Window(members) => members.iter().any(|it| directory.starts_with(it)),
        }
    }

    /// The directories at which the search for files starts.
    pub fn tops<'a>(&'a self, root: &'a Path) -> Vec<&'a Path> {
        match self {
            Self::Tree | Self::Directory => vec![root],
            Self::Window(members) => members.iter().map(Arc::as_ref).collect(),
        }
    }

    /// The one of these that has a path. Its stacks may read no file of another one.
    pub fn top_of<'a>(&'a self, root: &'a Path, path: &Path) -> &'a Path {
        self.tops(root)
            .into_iter()
            .find(|top| path.starts_with(top))
            .unwrap_or(root)
    }

    pub fn is_window(&self) -> bool {
        matches!(self, Self::Window(_))
    }
}
