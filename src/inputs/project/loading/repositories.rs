//! Finds the root of a workspace and the Git repositories inside it.
//!
//! A workspace can span several repositories, each with its own `gantrycd.hcl` and its own cached
//! state in `.gantrycd`. A second checkout of the same repository, such as a linked worktree, is
//! skipped, because it would repeat every stack.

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
    /// The directories below the workspace root that would be the root themselves if a command were
    /// run there.
    pub(crate) nested_roots: BTreeSet<Arc<Path>>,
    /// The roots of second checkouts, which are skipped.
    pub copies: BTreeSet<PathBuf>,
}

impl Repositories {
    /// Finds the nested repositories and second checkouts below `root`. `markers` holds the sorted
    /// paths of every `.git` and `gantrycd.hcl`.
    pub(super) fn find(root: &Path, extent: WorkspaceExtent, markers: &[&Path]) -> Self {
        let top_directories = extent.top_directories(root);
        let with_marker = |name| {
            let paths = markers.iter().filter(move |path| path.ends_with(name));
            paths
                .filter_map(|path| path.parent())
                .collect::<BTreeSet<_>>()
        };
        let mut repositories = with_marker(".git");
        let with_settings = with_marker(WORKSPACE_FILE);
        repositories.retain(|it| !top_directories.contains(it));
        let copies = find_copies(root, &extent, &repositories);
        // Within a nested repository, only the outermost `gantrycd.hcl` applies, just as it would
        // if that repository were opened on its own.
        let settings = with_settings.iter().filter(|directory| {
            let above = directory.ancestors().skip(1);
            above
                .take_while(|it| !with_settings.contains(it))
                .any(|it| repositories.contains(it))
        });
        let roots = top_directories.iter().chain(&repositories).chain(settings);
        let roots =
            roots.filter(|it| **it != root && !copies.iter().any(|copy| it.starts_with(copy)));
        Self {
            nested_roots: roots.map(|it| Arc::from(*it)).collect(),
            extent,
            copies,
        }
    }

    /// Whether `directory` is part of the workspace, regardless of `exclude`.
    pub fn covers(&self, root: &Path, directory: &Path) -> bool {
        directory.starts_with(root) && !self.leaves_out(root, directory)
    }

    pub(super) fn leaves_out(&self, root: &Path, directory: &Path) -> bool {
        !self.extent.contains(root, directory)
            || self.copies.iter().any(|it| directory.starts_with(it))
    }

    /// Lists the directories whose `.gantrycd` folder is read: the nested roots, plus `root` unless
    /// it is merely the common ancestor of an editor window's folders.
    pub(crate) fn store_roots<'a>(&'a self, root: &'a Path) -> impl Iterator<Item = &'a Path> {
        let own = (!self.extent.is_window()).then_some(root);
        own.into_iter()
            .chain(self.nested_roots.iter().map(Arc::as_ref))
    }

    /// Returns the innermost nested root that contains `path`, or else `root`.
    pub(crate) fn store_root_of<'a>(&'a self, root: &'a Path, path: &Path) -> &'a Path {
        let nested = self.nested_roots.iter().rfind(|it| path.starts_with(it));
        nested.map_or(root, Arc::as_ref)
    }
}

/// Finds the `nested` repositories that are second checkouts. Main checkouts are visited before
/// linked worktrees, so that they are the ones kept.
fn find_copies(
    root: &Path,
    extent: &WorkspaceExtent,
    nested: &BTreeSet<&Path>,
) -> BTreeSet<PathBuf> {
    let mut checkouts: Vec<_> = nested.iter().filter_map(|it| Checkout::find(it)).collect();
    checkouts.sort_by_key(Checkout::is_linked_worktree);
    let top_directories = extent
        .top_directories(root)
        .into_iter()
        .filter(|_| !nested.is_empty());
    let mut originals: Vec<_> = top_directories.filter_map(Checkout::find).collect();
    let mut copies = BTreeSet::new();
    for checkout in checkouts {
        let top = extent.top_directory_of(root, &checkout.root);
        // A project may deliberately contain two clones, for example to use two versions of its
        // modules.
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

/// Whether a checkout below `root` is a copy of the root's own repository, or a linked worktree of
/// a repository under `root`.
fn is_copy_in(root: &Path, checkout: &Checkout) -> bool {
    checkout.is_worktree_from(root)
        || Checkout::find(root).is_some_and(|own| checkout.is_copy_of(&own))
}

/// Finds the workspace root for `directory`: the nearest ancestor with a `gantrycd.hcl`, otherwise
/// the nearest with a `.git`, otherwise the directory itself. A `gantrycd.hcl` is passed over if
/// its workspace would skip `directory` as a second checkout.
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

    /// Returns the workspace root, or each repository's root if an editor window contains several.
    pub fn top_directories(&self) -> Vec<&Path> {
        self.repositories().extent.top_directories(&self.root)
    }

    /// Returns the directory from [`Self::top_directories`] that contains `path`, or else the
    /// workspace root.
    pub fn top_directory_of(&self, path: &Path) -> &Path {
        self.repositories()
            .extent
            .top_directory_of(&self.root, path)
    }

    /// Returns one directory for each Git repository that contains configuration, outermost first.
    /// Submodules are left out, because their file versions come from the enclosing repository.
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
