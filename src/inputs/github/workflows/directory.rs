//! The directories in which a command of a workflow may run.

use std::path::{Component, Path, PathBuf};

use super::shell::UNKNOWN;

/// A directory, relative to the root of the repository.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) struct CommandDirectory {
    pub(crate) path: PathBuf,
    /// Whether `path` is only the known start of the directory.
    pub(crate) may_be_below: bool,
}

/// A directory into which a step checks out a repository.
pub(super) struct StepCheckout {
    pub(super) path: PathBuf,
    /// Whether it certainly has the files of this repository.
    pub(super) is_own: bool,
}

impl CommandDirectory {
    pub(super) fn anywhere() -> Self {
        Self {
            path: PathBuf::new(),
            may_be_below: true,
        }
    }

    /// Appends a path that can contain [`UNKNOWN`]. `None` if the result is outside of the repository.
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

    /// The possible directories after `cd` to these targets. A `cd` in a subshell or in a branch may
    /// have no effect.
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

    /// The same directory, relative to the innermost checkout around it. `None` if that has other
    /// files than this repository.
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

/// Joins two directories of the repository. `None` if the result is not known, or outside of it.
pub(super) fn join(directory: &Path, path: &str) -> Option<PathBuf> {
    if path.contains(UNKNOWN) {
        return None;
    }
    let mut joined = directory.to_path_buf();
    for component in Path::new(path).components() {
        match component {
            Component::CurDir => {}
            Component::Normal(name) => joined.push(name),
            Component::ParentDir => joined.pop().then_some(())?,
            Component::RootDir | Component::Prefix(_) => return None,
        }
    }
    Some(joined)
}
