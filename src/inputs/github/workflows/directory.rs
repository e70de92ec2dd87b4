//! Tracks the directory that a workflow command runs in, which tells us which stack a
//! `terraform apply` targets.
//!
//! The directory depends on `working-directory`, `cd`, `-chdir` and where the repository was
//! checked out. It may be only partly known: for `live/${{ inputs.stack }}`, we just know that it's
//! below `live`.

use std::path::{Component, Path, PathBuf};

use gantrycd_base::files::normalize;

use super::shell::UNKNOWN;

/// The directory that a command runs in, relative to the repository root.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) struct CommandDirectory {
    pub(crate) path: PathBuf,
    /// Whether `path` is only the known prefix of the actual directory.
    pub(crate) may_be_below: bool,
}

/// A directory into which a step checks out a repository with `actions/checkout`.
pub(super) struct StepCheckout {
    pub(super) path: PathBuf,
    /// Whether the checkout certainly contains this repository's files, as opposed to another
    /// repository or ref.
    pub(super) is_own: bool,
}

impl CommandDirectory {
    pub(super) fn anywhere() -> Self {
        Self {
            path: PathBuf::new(),
            may_be_below: true,
        }
    }

    /// Appends a path that may contain [`UNKNOWN`]. Returns `None` if the result is outside the
    /// repository.
    pub(super) fn enter(&self, path: &str) -> Option<Self> {
        let may_be_below = self.may_be_below || path.contains(UNKNOWN);
        if path.starts_with(UNKNOWN) || may_be_below && path.contains("..") {
            return Some(Self::anywhere());
        }
        let known = match path.split_once(UNKNOWN) {
            _ if self.may_be_below => "",
            Some((start, _)) => start.trim_end_matches(|letter| letter != '/'),
            None => path,
        };
        Some(Self {
            path: join(&self.path, known)?,
            may_be_below,
        })
    }

    /// Returns the directories a script may be in after running `cd` with each of `targets`. A `cd`
    /// in a subshell or a conditional branch may have no effect, so one target yields two
    /// candidates. After several, the script may be anywhere.
    pub(super) fn after_changes(&self, targets: &[String]) -> Vec<Self> {
        match targets {
            [] => vec![self.clone()],
            [target] => [self.clone()]
                .into_iter()
                .chain(self.enter(target))
                .collect(),
            _ => vec![Self::anywhere()],
        }
    }

    /// Makes the path relative to the innermost checkout that contains it, if there is one. Returns
    /// `None` if that checkout may hold something other than this repository's files.
    pub(super) fn in_repository(self, checkouts: &[StepCheckout]) -> Option<Self> {
        let around = checkouts
            .iter()
            .filter(|it| self.path.starts_with(&it.path));
        let Some(checkout) = around.max_by_key(|it| &it.path) else {
            return Some(self);
        };
        let path = self.path.strip_prefix(&checkout.path).ok()?.to_owned();
        checkout.is_own.then_some(Self { path, ..self })
    }

    pub(super) fn may_equal(&self, other: &Self) -> bool {
        self.path == other.path
            || self.may_be_below && other.path.starts_with(&self.path)
            || other.may_be_below && self.path.starts_with(&other.path)
    }
}

/// Appends a relative path to a directory in the repository, resolving `.` and `..`. Returns `None`
/// if the result is unknown or outside the repository.
pub(super) fn join(directory: &Path, path: &str) -> Option<PathBuf> {
    let joined = normalize(&directory.join(path));
    let is_inside = (joined.components()).all(|it| matches!(it, Component::Normal(_)));
    (is_inside && !path.contains(UNKNOWN)).then_some(joined)
}
