//! The outcome of downloading each remote module package, and the one-line summary shown to the
//! user, such as `3 module packages downloaded, 1 failed`.

use std::fmt;
use std::path::PathBuf;

use gantrycd_base::text::count_noun;

use crate::pull::FetchFailure;

use super::PackageRequest;

#[derive(Debug)]
pub enum PackageOutcome {
    /// The package was downloaded. Contains the absolute path of its record in the store.
    Downloaded(PathBuf),
    /// The package was stored by an earlier run, and is pinned to a version that can't have
    /// changed.
    AlreadyStored,
    Cancelled,
    /// The download failed. Any previously stored copy is kept.
    Failed(FetchFailure),
}

#[derive(Debug)]
pub struct PackageResult {
    /// The package's address and version, with credentials removed.
    pub package: String,
    /// One of the stacks that need the package.
    pub stack: Box<str>,
    pub outcome: PackageOutcome,
}

#[derive(Default, Debug)]
pub struct PackageSummary {
    pub results: Vec<PackageResult>,
}

impl PackageResult {
    pub(super) fn new(request: &PackageRequest, outcome: PackageOutcome) -> Self {
        Self {
            package: request.source.package.to_string(),
            stack: request.stack.clone(),
            outcome,
        }
    }

    pub(crate) fn failure(&self) -> Option<&FetchFailure> {
        match &self.outcome {
            PackageOutcome::Failed(failure) => Some(failure),
            _ => None,
        }
    }
}

impl PackageSummary {
    fn count(&self, is_counted: fn(&PackageOutcome) -> bool) -> usize {
        let outcomes = self.results.iter().map(|result| &result.outcome);
        outcomes.filter(|outcome| is_counted(outcome)).count()
    }

    /// Returns the paths of the package records that the run wrote.
    pub fn written_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.results.iter().filter_map(|it| match &it.outcome {
            PackageOutcome::Downloaded(path) => Some(path),
            _ => None,
        })
    }

    pub fn failures(&self) -> impl Iterator<Item = (&PackageResult, &FetchFailure)> {
        self.results
            .iter()
            .filter_map(|result| Some((result, result.failure()?)))
    }

    pub fn is_cancelled(&self) -> bool {
        self.count(|it| matches!(it, PackageOutcome::Cancelled)) > 0
    }
}

impl fmt::Display for PackageSummary {
    /// Summarizes how many packages were downloaded and what happened to the rest, without a
    /// trailing period.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.results.is_empty() {
            return f.write_str("no modules to download: no stack uses a known remote source");
        }
        let downloaded = count_noun(self.written_files().count(), "module package");
        write!(f, "{downloaded} downloaded")?;
        let others = [
            (
                self.count(|it| matches!(it, PackageOutcome::AlreadyStored)),
                "already cached",
            ),
            (
                self.count(|it| matches!(it, PackageOutcome::Cancelled)),
                "canceled",
            ),
            (self.failures().count(), "failed"),
        ];
        let mut others = others.into_iter().filter(|(count, _)| *count > 0);
        others.try_for_each(|(count, state)| write!(f, ", {count} {state}"))
    }
}
