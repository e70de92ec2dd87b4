//! Decides which directories the language server analyzes, and groups them into workspaces: sets of
//! Terraform stacks that are compared with each other.
//!
//! Each folder in the editor contributes a *root*, usually its repository, and so does each open
//! file outside those folders. The repositories are combined into one workspace, as if `check` had
//! been run in their common parent directory, so that all results agree. A second checkout of the
//! same repository is analyzed in a separate workspace.
//!
//! Fetching state and choosing a base revision still happen per repository. Opening another
//! repository reanalyzes everything, because the stack names change.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{file_name, resolve_links};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::github::paths::owning_directory;
use gantrycd_inputs::project::{
    WORKSPACE_FILE, Workspace, are_checkouts_of_same_repository, find_root, is_module_file,
    is_variables_file,
};
use gantrycd_inputs::settings::WorkspaceExtent;

use super::Analysis;
use super::open_workspace::OpenWorkspace;
use super::view::AnalysisView;

#[derive(Clone, Copy, PartialEq)]
enum RootKind {
    Repository,
    /// A repository without any configuration. It isn't combined with others, since that would only
    /// make the stack names longer.
    Empty,
    /// A single directory that isn't searched recursively, such as that of an open file outside any
    /// repository.
    Directory,
}

#[derive(Default)]
pub(super) struct Roots(BTreeMap<Arc<Path>, RootKind>);

impl Roots {
    /// Opens and closes workspaces to match the editor's folders and open documents. Returns
    /// whether the set of roots has changed.
    pub(super) fn update(
        &mut self,
        analysis: &Analysis,
        folders: &BTreeSet<PathBuf>,
        open: &mut Vec<OpenWorkspace>,
        view: &mut AnalysisView,
    ) -> bool {
        let mut choice = RootChoice {
            analysis,
            open,
            listed: Vec::new(),
            chosen: BTreeMap::new(),
        };
        choice.add(folders.iter().map(PathBuf::as_path), true);
        let documents = analysis.session.open_paths();
        let documents = documents
            .iter()
            .filter(|it| folders.is_empty() || is_infrastructure(it) && it.is_file());
        choice.add(documents.filter_map(|path| path.parent()), false);
        let RootChoice {
            mut listed, chosen, ..
        } = choice;
        if chosen == self.0 {
            return false;
        }
        self.0 = chosen;
        let mut unused = std::mem::take(open);
        let mut waiting: BTreeSet<_> = self.0.keys().cloned().collect();
        while !waiting.is_empty() {
            let (root, extent) = self.group(&waiting);
            let is_same = |it: &Workspace| it.root == root && it.repositories().extent == extent;
            let known = unused.extract_if(.., |it| is_same(&it.workspace)).next();
            let mut workspace = known.unwrap_or_else(|| {
                let known = listed.extract_if(.., |it| is_same(it)).next();
                OpenWorkspace::open(
                    analysis,
                    known.unwrap_or_else(|| list(analysis, &root, extent.clone())),
                    view,
                )
            });
            workspace.view.shown_roots = extent
                .top_directories(&root)
                .into_iter()
                .filter_map(|it| waiting.take(it))
                .collect();
            open.push(workspace);
        }
        true
    }

    /// Returns the root directory and extent of the workspace for the first `waiting` root, which
    /// includes the repositories it can be compared with. A second checkout of a repository is left
    /// out, so it stays waiting for a workspace of its own.
    fn group(&self, waiting: &BTreeSet<Arc<Path>>) -> (Arc<Path>, WorkspaceExtent) {
        let first = waiting.first().expect("a root is waiting");
        let mut members = BTreeSet::from([first.clone()]);
        for root in waiting.iter().chain(self.0.keys()) {
            if [self.0[first], self.0[root]] == [RootKind::Repository; 2]
                && members.iter().all(|it| are_comparable(it, root))
            {
                members.insert(root.clone());
            }
        }
        let common = first
            .ancestors()
            .find(|root| members.iter().all(|it| it.starts_with(root)));
        match (common, self.0[first]) {
            (Some(common), _) if members.len() > 1 => {
                (common.into(), WorkspaceExtent::Window(members))
            }
            (_, RootKind::Directory) => (first.clone(), WorkspaceExtent::Directory),
            _ => (first.clone(), WorkspaceExtent::Tree),
        }
    }
}

struct RootChoice<'a> {
    analysis: &'a Analysis,
    open: &'a [OpenWorkspace],
    /// Workspaces for the new roots, whose files have been listed but not read yet.
    listed: Vec<Workspace>,
    chosen: BTreeMap<Arc<Path>, RootKind>,
}

impl RootChoice<'_> {
    fn add<'p>(&mut self, directories: impl Iterator<Item = &'p Path>, are_folders: bool) {
        let uncovered = directories.filter(|it| !self.covers(it));
        // Sort so that outer roots come first, because a workspace includes the roots in its
        // subdirectories.
        for (root, directory) in uncovered
            .map(|it| (find_root(it), it))
            .collect::<BTreeSet<_>>()
        {
            if self.covers(directory) {
                continue;
            }
            let is_marked = [WORKSPACE_FILE, ".git"]
                .iter()
                .any(|it| root.join(it).exists());
            if is_marked && self.may_search(&root) {
                self.add_tree(&root);
            } else if are_folders && self.may_search(directory) {
                self.add_tree(directory);
            } else {
                self.chosen.insert(directory.into(), RootKind::Directory);
            }
        }
    }

    fn add_tree(&mut self, root: &Path) {
        if self.find_tree(root).is_none() {
            self.listed
                .push(list(self.analysis, root, WorkspaceExtent::Tree));
        }
        let kind = match self.find_tree(root) {
            Some(tree) if !tree.is_empty_below(root) => RootKind::Repository,
            _ => RootKind::Empty,
        };
        self.chosen.insert(root.into(), kind);
    }

    /// Finds a workspace that has already listed the files under `root`.
    fn find_tree(&self, root: &Path) -> Option<&Workspace> {
        let mut all = self.open.iter().map(|it| &it.workspace).chain(&self.listed);
        all.find(|it| {
            it.repositories().extent != WorkspaceExtent::Directory
                && it.top_directories().contains(&root)
        })
    }

    fn covers(&self, directory: &Path) -> bool {
        let mut around = self
            .chosen
            .iter()
            .filter(|(root, _)| directory.starts_with(root));
        around.any(|(root, kind)| match self.find_tree(root) {
            Some(tree) if *kind != RootKind::Directory => {
                tree.repositories().covers(&tree.root, directory)
            }
            _ => WorkspaceExtent::Directory.contains(root, directory),
        })
    }

    /// Whether the tree at `root` may be searched for stacks.
    ///
    /// It must not contain the home directory, unless `root` has a `gantrycd.hcl`. Nor may it
    /// contain an already chosen root, whose findings would be reported twice, unless that is
    /// another checkout of the same repository.
    fn may_search(&self, root: &Path) -> bool {
        let has_home = std::env::home_dir()
            .is_some_and(|it| resolve_links(&it).starts_with(resolve_links(root)));
        (!has_home || root.join(WORKSPACE_FILE).is_file())
            && !self
                .chosen
                .keys()
                .any(|it| it.starts_with(root) && !are_checkouts_of_same_repository([root, it]))
    }
}

fn list(analysis: &Analysis, root: &Path, extent: WorkspaceExtent) -> Workspace {
    Workspace::list(
        root,
        extent,
        Arc::new(IdentityRegistry::built_in()),
        analysis.progress.clone(),
    )
}

/// Whether two roots can share a workspace. They must have a common ancestor, which different
/// Windows drives don't, and be neither nested nor checkouts of the same repository.
fn are_comparable(a: &Path, b: &Path) -> bool {
    a.components().next() == b.components().next()
        && !a.starts_with(b)
        && !b.starts_with(a)
        && !are_checkouts_of_same_repository([a, b])
}

/// Whether `path` is Terraform configuration, a variable file, other HCL, or one of the files in
/// `.github` that we read. Editors also send us unrelated JSON and YAML files.
fn is_infrastructure(path: &Path) -> bool {
    let name = file_name(path);
    is_module_file(path)
        || is_variables_file(name)
        || name.ends_with(".hcl")
        || owning_directory(path).is_some()
}
