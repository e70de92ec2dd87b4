//! Counts the files read and times each phase of loading a workspace, for progress reporting and
//! statistics. The counters are atomic because files are read in parallel.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};

/// Progress counters for loading a workspace. The total grows along the way, because the number of
/// state files isn't known until the configuration has been read.
#[derive(Default, Debug)]
pub struct Progress {
    files_found: AtomicUsize,
    files_read: AtomicUsize,
    /// The time spent in each phase, indexed by [`Phase`].
    nanoseconds: [AtomicU64; 3],
}

/// A phase of reading a workspace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Phase {
    /// Finding the files.
    Listing,
    /// Reading configuration files.
    Configuration,
    /// Reading state files.
    States,
}

impl Progress {
    /// Returns the number of files read and the number found so far, in that order.
    pub fn counts(&self) -> (usize, usize) {
        (
            self.files_read.load(Relaxed),
            self.files_found.load(Relaxed),
        )
    }

    pub fn duration(&self, phase: Phase) -> Duration {
        Duration::from_nanos(self.nanoseconds[phase as usize].load(Relaxed))
    }

    pub(super) fn add_found(&self, files: usize) {
        self.files_found.fetch_add(files, Relaxed);
    }

    pub(super) fn add_read(&self) {
        self.files_read.fetch_add(1, Relaxed);
    }

    /// Adds the time elapsed since `since` to the total for `phase`.
    pub(super) fn add_time(&self, phase: Phase, since: Instant) {
        let nanos = u64::try_from(since.elapsed().as_nanos()).unwrap_or(u64::MAX);
        self.nanoseconds[phase as usize].fetch_add(nanos, Relaxed);
    }
}
