//! Lists the files and directories that couldn't be read, and works out what each one might hide.
//!
//! An unreadable `.tf` file can hide resources, and an unreadable directory can hide whole stacks.
//! Reporting them keeps an incomplete check from looking like a clean result.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::relative;

use crate::github::cache::GithubCache;

use super::paths::{is_editable, is_module_file};
use crate::project::{WORKSPACE_FILE, Workspace, is_loaded_automatically};

/// An unreadable file or directory that a stack may need.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnreadPath {
    pub reason: String,
    pub content: UnreadContent,
}

/// What an unreadable path may be hiding.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UnreadContent {
    /// The path is a directory, which could contain whole stacks.
    Stacks,
    Resources,
    /// The path is a variable file or a backend file.
    Values,
}

impl Workspace {
    /// Lists the configuration files that couldn't be read or contain invalid UTF-8, each with the
    /// reason.
    pub fn problems(&self) -> impl Iterator<Item = (&Path, &str)> {
        self.config_files
            .iter()
            .filter_map(|(path, file)| Some((&**path, file.problem.as_deref()?)))
            .filter(|(path, _)| !self.is_only_for_rename(path))
    }

    /// Lists the directories whose contents couldn't be read, each with the reason.
    pub(crate) fn unreadable_directories(&self) -> impl Iterator<Item = (&Path, &str)> {
        let external = &self.external_files.unreadable_directories;
        let directories = self.listing.unreadable_directories.iter().chain(external);
        directories.map(|(path, reason)| (&**path, &**reason))
    }

    /// Collects the unreadable directories, and the user's files that a stack needs but that
    /// couldn't be read at all.
    pub fn unread_paths(&self) -> BTreeMap<Arc<Path>, UnreadPath> {
        let files = self
            .problems()
            .filter_map(|file| Some((file, self.find_unread_content(file.0)?)));
        let directories = self
            .unreadable_directories()
            .map(|it| (it, UnreadContent::Stacks));
        let paths = files.chain(directories).map(|((path, reason), content)| {
            let reason = reason.to_owned();
            (path.into(), UnreadPath { reason, content })
        });
        paths.collect()
    }

    /// Determines whether an unreadable file hides resources or values. Returns `None` if the file
    /// was read, or if no stack is known to need it.
    pub fn find_unread_content(&self, path: &Path) -> Option<UnreadContent> {
        let tracked = self.config_files.get(path)?;
        let is_unread = tracked.file().is_none() && tracked.problem.is_some();
        if !is_unread || !is_editable(path) || !still_exists(path) {
            return None;
        }
        let mut units = self.units.iter();
        if is_module_file(path) || units.any(|it| it.broken_files().contains_key(path)) {
            return Some(UnreadContent::Resources);
        }
        let passed = &self.listing.passed_files;
        // Unreadable provider files are reported by a separate finding.
        let is_passed = passed.paths.contains(path) && !passed.provider_files.contains(path);
        (is_passed || is_loaded_automatically(path)).then_some(UnreadContent::Values)
    }

    /// Returns a one-line warning for everything that couldn't be read, except state files. Also
    /// warns about patterns in the settings that match nothing, and about nested settings that
    /// don't apply to the whole workspace.
    pub fn warnings(&self) -> Vec<String> {
        let line = |path: &Path, reason: &str| format!("{}: {reason}", relative(&self.root, path));
        let files = self.problems().filter(|(path, _)| still_exists(path));
        let mut warnings: Vec<_> = files.map(|(path, reason)| line(path, reason)).collect();
        for (path, reason) in self.unreadable_directories() {
            warnings.push(line(
                path,
                &format!("{reason}, so this directory was skipped"),
            ));
        }
        let without_cache = self
            .top_directories()
            .into_iter()
            .filter(|it| !self.github_caches.contains_key(*it));
        let damaged: Vec<_> = without_cache
            .map(GithubCache::path)
            .filter(|it| it.exists())
            .collect();
        let github_cache = damaged.iter().map(|it| &**it);
        let records = self.packages.unreadable_records();
        for path in self.schemas.unreadable().chain(github_cache).chain(records) {
            let reason = "ignored, because it is corrupt or was written by a newer gantrycd-ls";
            warnings.push(line(path, reason));
        }
        for (root, file) in &self.workspace_file.nested {
            if file.settings.identity.has_any_off() && self.top_directory_of(root) != &**root {
                warnings.push(line(
                    &root.join(WORKSPACE_FILE),
                    "`identity` only takes effect at the workspace root",
                ));
            }
            if file.settings.has_scope_labels() {
                let reason = "a label in `scopes` only applies within its own repository. To \
                    compare new resources across repositories, use the real ID";
                warnings.push(line(&root.join(WORKSPACE_FILE), reason));
            }
        }
        for problem in &self.external_files.problems {
            warnings.push(format!("{WORKSPACE_FILE}: {problem}"));
        }
        let passed = &self.listing.passed_files;
        for pattern in &passed.missing_provider_files {
            warnings.push(format!(
                "{WORKSPACE_FILE}: no provider file matches \"{pattern}\""
            ));
        }
        for pattern in passed.unmatched_patterns() {
            warnings.push(format!(
                "{WORKSPACE_FILE}: no stack has a file that matches \"{pattern}\""
            ));
        }
        warnings
    }
}

/// Whether `path` may still exist. A file that was deleted while we were reading it isn't worth
/// reporting.
fn still_exists(path: &Path) -> bool {
    let metadata = path.symlink_metadata();
    !metadata.is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound)
}
