//! Chooses the workspaces.
//!
//! Each folder of the client brings a repository, and so does each open file outside of them. One
//! workspace has all of these, as `check` has in their parent directory.
//!
//! So all answers agree. A fetch and a base are still for one repository. Opening a further one
//! analyses all again, because the names of the stacks change.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{file_name, resolve_links};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::github::paths::owning_directory;
use gantrycd_inputs::project::{
    WORKSPACE_FILE, Workspace, are_checkouts_of_one, find_root, is_module_file, is_variables_file,
};
use gantrycd_inputs::settings::WorkspaceExtent;

use super::Analysis;
use super::open_workspace::OpenWorkspace;
use super::view::AnalysisView;

#[derive(Clone, Copy, PartialEq)]
enum RootKind {
    Repository,
    /// A repository without configuration. In a window, it would only lengthen the names of stacks.
    Empty,
    /// The directory of a file that belongs to no repository.
    Directory,
}

#[derive(Default)]
pub(super) struct Roots(BTreeMap<Arc<Path>, RootKind>);

impl Roots {
    /// Returns whether it has opened or closed a workspace.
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
                .tops(&root)
                .into_iter()
                .filter_map(|it| waiting.take(it))
                .collect();
            open.push(workspace);
        }
        true
    }

    /// The workspace of the first waiting root. A second checkout stays waiting, and later gets its own.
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
    /// The new roots, whose files are not read yet.
    listed: Vec<Workspace>,
    chosen: BTreeMap<Arc<Path>, RootKind>,
}

impl RootChoice<'_> {
    fn add<'p>(&mut self, directories: impl Iterator<Item = &'p Path>, are_folders: bool) {
        let uncovered = directories.filter(|it| !self.covers(it));
        // The outer root comes first, because a workspace includes those in its subdirectories.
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

    /// A workspace that has listed the files below a root.
    fn find_tree(&self, root: &Path) -> Option<&Workspace> {
        let mut all = self.open.iter().map(|it| &it.workspace).chain(&self.listed);
        all.find(|it| {
            it.repositories().extent != WorkspaceExtent::Directory && it.tops().contains(&root)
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

    /// Whether the directory tree at `root` may be searched for stacks. The tree must contain
    /// neither the home directory nor a chosen root, whose files would get each finding twice.
    fn may_search(&self, root: &Path) -> bool {
        let has_home = std::env::home_dir()
            .is_some_and(|it| resolve_links(&it).starts_with(resolve_links(root)));
        (!has_home || root.join(WORKSPACE_FILE).is_file())
            && !self
                .chosen
                .keys()
                .any(|it| it.starts_with(root) && !are_checkouts_of_one([root, it]))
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

/// Whether two roots can be compared: they are separate repositories below a common directory. Two
/// drives of Windows have no common directory.
fn are_comparable(a: &Path, b: &Path) -> bool {
    a.components().next() == b.components().next()
        && !a.starts_with(b)
        && !b.starts_with(a)
        && !are_checkouts_of_one([a, b])
}

/// Whether a file is configuration, a variable file, other HCL, or a file of `.github` that we
/// read. Editors also send other files of the types JSON and YAML.
fn is_infrastructure(path: &Path) -> bool {
    let name = file_name(path);
    is_module_file(path)
        || is_variables_file(name)
        || name.ends_with(".hcl")
        || owning_directory(path).is_some()
}
