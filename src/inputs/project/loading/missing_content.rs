//! Detects parts of a repository that the analysis can't see: encrypted files, submodules
//! that aren't checked out, directories omitted by a sparse checkout, and formats that we don't
//! support.
//!
//! Any of these can hide whole stacks, so the user needs to know that they weren't checked. Git's
//! metadata is read directly, without running `git`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{GitDirectory, is_encrypted, list_submodules, read_text};
use ignore::gitignore::GitignoreBuilder;
use serde::Deserialize;

use crate::github::paths::find_repository_root;
use crate::project::Workspace;

/// Another tool's file format that defines stacks or dependencies between them, and that we don't
/// parse.
struct UnreadFormat {
    name: &'static str,
    endings: &'static [&'static str],
    /// If set, a file only matches when one of its lines starts with this prefix, ignoring
    /// indentation.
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

/// Returns the name of the file's format if it is one of the `UNREAD_FORMATS`, meaning that the
/// analysis is missing something.
pub(super) fn find_unread_format(name: &str, path: &Path) -> Option<&'static str> {
    let format = find_format_by_name(name)?;
    let Some(start) = format.line_start else {
        return Some(format.name);
    };
    let text = read_text(path).ok()?;
    let has_line = text.lines().any(|it| it.trim_start().starts_with(start));
    has_line.then_some(format.name)
}

/// The tool that has encrypted a configuration file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Encryption {
    GitCrypt,
    /// SOPS turns a variable file into JSON, and adds its own metadata under the key `sops`.
    Sops,
}

impl Encryption {
    pub(crate) fn detect(bytes: &[u8]) -> Option<Self> {
        #[derive(Deserialize)]
        struct SopsFile {
            sops: SopsMetadata,
        }
        #[derive(Deserialize)]
        struct SopsMetadata {
            mac: String,
        }
        if is_encrypted(bytes) {
            return Some(Self::GitCrypt);
        }
        let file: SopsFile = serde_json::from_slice(bytes).ok()?;
        file.sops.mac.starts_with("ENC[").then_some(Self::Sops)
    }
}

/// The content that is absent from a checkout or can't be read. Each kind can hide whole stacks.
#[derive(Default, Debug)]
pub struct MissingContent {
    /// The configuration files that are encrypted by git-crypt or SOPS.
    pub encrypted_files: Vec<Arc<Path>>,
    /// Whether git-crypt has yet to unlock any of those files.
    pub is_locked: bool,
    pub empty_submodules: Vec<PathBuf>,
    /// Whether a sparse checkout may omit directories of the workspace.
    pub is_sparse: bool,
    /// The files in an unsupported format, each with the format's name, such as Terraform Stacks.
    pub unread_formats: BTreeMap<PathBuf, &'static str>,
}

impl Workspace {
    pub fn missing_content(&self) -> MissingContent {
        let encrypted = self
            .config_files
            .iter()
            .filter(|(_, it)| it.encryption.is_some());
        let mut missing = MissingContent {
            is_locked: (encrypted.clone())
                .any(|(_, it)| it.encryption == Some(Encryption::GitCrypt)),
            encrypted_files: encrypted.map(|(path, _)| path.clone()).collect(),
            unread_formats: self.listing.unread_formats.clone(),
            ..MissingContent::default()
        };
        for top in self.top_directories() {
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
        tracked.is_some_and(|it| it.encryption.is_some())
    }
}

fn find_empty_submodules(repository: &Path, root: &Path) -> Vec<PathBuf> {
    let is_empty = |path: &PathBuf| path.read_dir().is_ok_and(|mut it| it.next().is_none());
    list_submodules(repository)
        .into_iter()
        .filter(|path| path.starts_with(root) && is_empty(path))
        .collect()
}

/// Whether the sparse checkout patterns would omit a hypothetical new stack under `root`. Returns
/// `None` if there are no patterns or they can't be parsed.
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
