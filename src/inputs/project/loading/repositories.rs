//! The repositories of a workspace. Each keeps its own settings and stored states, and a second
//! checkout of one is skipped.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{Checkout, GitDirectory};

use crate::github::paths::find_repository_root;
use crate::project::{WORKSPACE_FILE, Workspace};
use crate::settings::WorkspaceExtent;

#[derive(Clone, PartialEq, Default, Debug)]
pub struct Repositories {
    pub extent: WorkspaceExtent,
    /// The directories below the root that are the root for a command that runs there.
    pub(crate) nested_roots: BTreeSet<Arc<Path>>,
    /// The second checkouts.
    pub copies: BTreeSet<PathBuf>,
}

impl Repositories {
    /// Finds the nested repositories and the second checkouts below `root`. `markers` are the
    /// sorted paths of each `.git` and each `gantrycd.hcl`.
    pub(super) fn find(root: &Path, extent: WorkspaceExtent, markers: &[&Path]) -> Self {
        let tops = extent.tops(root);
        let with_marker = |name| {
            let paths = markers.iter().filter(move |path| path.ends_with(name));
            paths
                .filter_map(|path| path.parent())
                .collect::<BTreeSet<_>>()
        };
        let mut repositories = with_marker(".git");
        let with_settings = with_marker(WORKSPACE_FILE);
        repositories.retain(|it| !tops.contains(it));
        let copies = find_copies(root, &extent, &repositories);
        // As in the repository itself, only its outermost settings count.
        let settings = with_settings.iter().filter(|directory| {
            let above = directory.ancestors().skip(1);
            above
                .take_while(|it| !with_settings.contains(it))
                .any(|it| repositories.contains(it))
        });
        let roots = tops.iter().chain(&repositories).chain(settings);
        let roots =
            roots.filter(|it| **it != root && !copies.iter().any(|copy| it.starts_with(copy)));
        Self {
            nested_roots: roots.map(|it| Arc::from(*it)).collect(),
            extent,
            copies,
        }
    }

    /// Whether a directory is a part of the workspace, even if `exclude` matches it.
    pub fn covers(&self, root: &Path, directory: &Path) -> bool {
        directory.starts_with(root) && !self.leaves_out(root, directory)
    }

    pub(super) fn leaves_out(&self, root: &Path, directory: &Path) -> bool {
        !self.extent.contains(root, directory)
            || self.copies.iter().any(|it| directory.starts_with(it))
    }

    /// The directories whose `.gantrycd` counts.
    pub(crate) fn store_roots<'a>(&'a self, root: &'a Path) -> impl Iterator<Item = &'a Path> {
        let own = (!self.extent.is_window()).then_some(root);
        own.into_iter()
            .chain(self.nested_roots.iter().map(Arc::as_ref))
    }

    /// The innermost of these that has a path.
    pub(crate) fn store_root_of<'a>(&'a self, root: &'a Path, path: &Path) -> &'a Path {
        let nested = self.nested_roots.iter().rfind(|it| path.starts_with(it));
        nested.map_or(root, Arc::as_ref)
    }
}

fn find_copies(
    root: &Path,
    extent: &WorkspaceExtent,
    nested: &BTreeSet<&Path>,
) -> BTreeSet<PathBuf> {
    let mut checkouts: Vec<_> = nested.iter().filter_map(|it| Checkout::find(it)).collect();
    checkouts.sort_by_key(Checkout::is_linked_worktree);
    let tops = extent.tops(root).into_iter().filter(|_| !nested.is_empty());
    let mut originals: Vec<_> = tops.filter_map(Checkout::find).collect();
    let mut copies = BTreeSet::new();
    for checkout in checkouts {
        let top = extent.top_of(root, &checkout.root);
        // A project can have two clones on purpose, such as two versions of its modules.
        let is_in_project = top.join(WORKSPACE_FILE).is_file() || Checkout::find(top).is_some();
        if is_copy_in(top, &checkout)
            || !is_in_project && originals.iter().any(|it| checkout.is_copy_of(it))
        {
            copies.insert(checkout.root);
        } else {
            originals.push(checkout);
        }
    }
    copies
}

/// Whether a checkout below a root repeats the root's own repository, or is a worktree of one there.
fn is_copy_in(root: &Path, checkout: &Checkout) -> bool {
    checkout.is_worktree_from(root)
        || Checkout::find(root).is_some_and(|own| checkout.is_copy_of(&own))
}

/// Finds the workspace root at or above a directory: the nearest directory with a `gantrycd.hcl`,
/// else the nearest with a `.git`, else the directory itself.
pub fn find_root(directory: &Path) -> PathBuf {
    let repository = find_repository_root(directory);
    let skips_repository = |root: &&Path| {
        let nested = repository.filter(|it| !root.starts_with(it));
        nested
            .and_then(Checkout::find)
            .is_some_and(|it| is_copy_in(root, &it))
    };
    let marked = directory
        .ancestors()
        .find(|directory| directory.join(WORKSPACE_FILE).is_file());
    let root = marked.filter(|it| !skips_repository(it)).or(repository);
    root.unwrap_or(directory).to_path_buf()
}

impl Workspace {
    pub fn repositories(&self) -> &Repositories {
        &self.layout.repositories
    }

    /// The root, or in a window the root of each repository.
    pub fn tops(&self) -> Vec<&Path> {
        self.repositories().extent.tops(&self.root)
    }

    /// The one of these that has a path.
    pub fn top_of(&self, path: &Path) -> &Path {
        self.repositories().extent.top_of(&self.root, path)
    }

    /// A directory of each repository with configuration, the outer ones first. A submodule has its
    /// versions from the repository around it.
    pub fn versioned_roots(&self) -> Vec<PathBuf> {
        let mut roots = Vec::new();
        let mut repositories = Vec::new();
        for root in self.repositories().store_roots(&self.root) {
            let has_files = self
                .config_files
                .range(Arc::from(root)..)
                .next()
                .is_some_and(|(it, _)| it.starts_with(root));
            if !has_files && root != &*self.root {
                continue;
            }
            let Some(own) = find_repository_root(root) else {
                continue;
            };
            let is_part_of = |outer: &&Path| {
                *outer == own || own.starts_with(outer) && GitDirectory::find(own).is_submodule()
            };
            if !repositories.iter().any(is_part_of) {
                repositories.push(own);
                roots.push(root.to_owned());
            }
        }
        roots
    }
}
