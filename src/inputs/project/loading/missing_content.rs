//! The content of a repository that its checkout lacks or hides. It reads the files of git, and
//! starts no program.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{GitDirectory, list_submodules, read_text};
use ignore::gitignore::GitignoreBuilder;

use crate::github::paths::find_repository_root;
use crate::project::Workspace;

/// Files of other tools that define stacks, or dependencies between them.
struct UnreadFormat {
    name: &'static str,
    endings: &'static [&'static str],
    /// If it is set, a file counts only if one of its lines starts like this.
    line_start: Option<&'static str>,
}

const UNREAD_FORMATS: &[UnreadFormat] = &[
    UnreadFormat {
        name: "Terraform Stacks",
        endings: &[".tfcomponent.hcl", ".tfdeploy.hcl", ".tfstack.hcl"],
        line_start: None,
    },
    UnreadFormat {
        name: "`input` blocks of Terramate",
        endings: &[".tm.hcl", ".tm"],
        line_start: Some("input \""),
    },
];

fn find_format_by_name(name: &str) -> Option<&'static UnreadFormat> {
    UNREAD_FORMATS
        .iter()
        .find(|format| format.endings.iter().any(|end| name.ends_with(end)))
}

pub(super) fn may_have_unread_format(name: &str) -> bool {
    find_format_by_name(name).is_some()
}

/// The name of the format of a file, if the analysis misses something because it does not read it.
pub(super) fn find_unread_format(name: &str, path: &Path) -> Option<&'static str> {
    let format = find_format_by_name(name)?;
    let Some(start) = format.line_start else {
        return Some(format.name);
    };
    let text = read_text(path).ok()?;
    let has_line = text.lines().any(|it| it.trim_start().starts_with(start));
    has_line.then_some(format.name)
}

/// The content that a checkout lacks or hides. Each kind can hide whole stacks.
#[derive(Default, Debug)]
pub struct MissingContent {
    /// The configuration files that git-crypt has locked.
    pub encrypted_files: Vec<Arc<Path>>,
    pub empty_submodules: Vec<PathBuf>,
    /// Whether a sparse checkout leaves out directories of the workspace.
    pub is_sparse: bool,
    /// The names of the formats of other tools that the workspace uses.
    pub unread_formats: BTreeSet<&'static str>,
}

impl Workspace {
    pub fn missing_content(&self) -> MissingContent {
        let encrypted = self.config_files.iter().filter(|(_, it)| it.is_encrypted);
        let mut missing = MissingContent {
            encrypted_files: encrypted.map(|(path, _)| path.clone()).collect(),
            unread_formats: self.listing.unread_formats.clone(),
            ..MissingContent::default()
        };
        for top in self.tops() {
            if let Some(repository) = find_repository_root(top) {
                missing
                    .empty_submodules
                    .extend(find_empty_submodules(repository, top));
                missing.is_sparse |= is_sparse(repository, top) == Some(true);
            }
        }
        missing
    }

    pub fn is_encrypted_file(&self, path: &Path) -> bool {
        let tracked = self.config_files.get(path);
        tracked.is_some_and(|it| it.is_encrypted)
    }
}

fn find_empty_submodules(repository: &Path, root: &Path) -> Vec<PathBuf> {
    let is_empty = |path: &PathBuf| path.read_dir().is_ok_and(|mut it| it.next().is_none());
    list_submodules(repository)
        .into_iter()
        .filter(|path| path.starts_with(root) && is_empty(path))
        .collect()
}

/// Whether the patterns of a sparse checkout would leave out a new stack below `root`.
fn is_sparse(repository: &Path, root: &Path) -> Option<bool> {
    let patterns = GitDirectory::find(repository).sparse_patterns()?;
    let mut included = GitignoreBuilder::new(repository);
    for pattern in patterns.lines() {
        included.add_line(None, pattern).ok()?;
    }
    let included = included.build().ok()?;
    let new_file = root.join("new stack/main.tf");
    Some(!(included.matched_path_or_any_parents(new_file, false)).is_ignore())
}
