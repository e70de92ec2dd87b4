//! Debounces file system events, from both the client and our own watcher.
//!
//! A branch switch can rewrite many `.tf` files in quick succession. Changes are collected until
//! the disk has been quiet for a moment, and then passed to the session as one batch so that the
//! stacks are only reloaded once.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use gantrycd_inputs::project::Workspace;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use super::Session;
use crate::runtime::clock;

/// How long to wait after the latest event before delivering a batch.
const QUIET_PERIOD: Duration = Duration::from_millis(60);

/// The longest that a batch is delayed when events keep arriving.
const MAX_DELAY: Duration = Duration::from_millis(500);

/// The number of changed paths above which it is faster to check all files.
const MAX_PATHS: usize = 1_000;

#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) enum FileChanges {
    #[default]
    None,
    /// Files and directories that were created, written, renamed or removed.
    Paths(BTreeSet<PathBuf>),
    /// Any file may have changed.
    All,
}

impl FileChanges {
    pub(crate) fn from_paths(paths: impl IntoIterator<Item = PathBuf>) -> Self {
        let paths: BTreeSet<_> = paths.into_iter().collect();
        match paths.len() {
            0 => Self::None,
            1..=MAX_PATHS => Self::Paths(paths),
            _ => Self::All,
        }
    }

    /// Rereads the changed files. Returns whether the whole workspace was reloaded, in which case
    /// the directories to watch may have changed.
    pub(crate) fn reload(&self, workspace: &mut Workspace) -> bool {
        match self {
            Self::None => false,
            Self::Paths(paths) => workspace.reload_paths(paths),
            Self::All => {
                workspace.reload();
                true
            }
        }
    }

    pub(crate) fn merge(&mut self, later: Self) {
        *self = match (std::mem::take(self), later) {
            (changes, Self::None) | (Self::None, changes) => changes,
            (Self::Paths(paths), Self::Paths(later)) => {
                Self::from_paths(paths.into_iter().chain(later))
            }
            (Self::All, _) | (_, Self::All) => Self::All,
        };
    }
}

/// Collects changes on disk that haven't been delivered to the session yet.
#[derive(Default)]
pub(crate) struct FileEventDebouncer {
    pending: Mutex<PendingFileEvents>,
    wake: Notify,
    /// How many of the client's events have been delivered to the session.
    delivered_count: watch::Sender<u64>,
    /// Whether the operating system refused to watch a directory, so that some changes go
    /// unnoticed.
    pub(crate) misses_events: AtomicBool,
}

#[derive(Default)]
struct PendingFileEvents {
    changes: FileChanges,
    /// The total number of events received from the client.
    client_event_count: u64,
}

impl FileEventDebouncer {
    pub(crate) fn add_client_event(&self, changes: FileChanges) {
        let mut pending = self.pending.lock();
        pending.client_event_count += 1;
        pending.changes.merge(changes);
        drop(pending);
        self.wake.notify_one();
    }

    /// Schedules a check of all files if some directories couldn't be watched.
    pub(crate) fn catch_up(&self) {
        if self.misses_events.load(Ordering::SeqCst) {
            self.add_client_event(FileChanges::All);
        }
    }

    pub(crate) fn add_watcher_event(&self, changes: FileChanges) {
        self.pending.lock().changes.merge(changes);
        self.wake.notify_one();
    }

    /// Waits until every change that the client has reported so far has been delivered to the
    /// session.
    pub(crate) async fn wait_until_delivered(&self) {
        let count = self.pending.lock().client_event_count;
        let mut delivered_count = self.delivered_count.subscribe();
        _ = delivered_count
            .wait_for(|delivered| *delivered >= count)
            .await;
    }

    /// Waits for the next batch of changes. Also returns the total number of client events received
    /// up to that point.
    async fn next_batch(&self) -> (FileChanges, u64) {
        self.wake.notified().await;
        let latest = clock::now() + MAX_DELAY;
        loop {
            let left = latest.saturating_duration_since(clock::now());
            let pause = clock::pause(QUIET_PERIOD.min(left));
            let next_event = clock::before(pause, self.wake.notified()).await;
            if next_event.is_none() || left.is_zero() {
                let mut pending = self.pending.lock();
                let changes = std::mem::take(&mut pending.changes);
                return (changes, pending.client_event_count);
            }
        }
    }
}

/// Delivers batches of changes to the session for as long as the server runs.
pub(crate) async fn deliver_file_events(session: Arc<Session>) {
    loop {
        let (changes, count) = session.file_events.next_batch().await;
        if changes != FileChanges::None {
            session.add_file_changes(changes);
        }
        session.file_events.delivered_count.send_replace(count);
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{Instant, timeout};

    use super::*;

    fn numbered_paths(from: usize, to: usize) -> FileChanges {
        FileChanges::from_paths((from..to).map(|number| format!("/{number}").into()))
    }

    #[test]
    fn merges_changes() {
        let joined = |mut first: FileChanges, later| {
            first.merge(later);
            first
        };
        assert_eq!(numbered_paths(0, 0), FileChanges::None);
        assert_eq!(
            joined(FileChanges::None, FileChanges::None),
            FileChanges::None
        );
        assert_eq!(
            joined(FileChanges::None, numbered_paths(0, 2)),
            numbered_paths(0, 2)
        );
        assert_eq!(
            joined(numbered_paths(0, 2), FileChanges::None),
            numbered_paths(0, 2)
        );
        assert_eq!(
            joined(numbered_paths(0, 2), numbered_paths(1, 3)),
            numbered_paths(0, 3)
        );
        assert_eq!(
            joined(numbered_paths(0, 2), FileChanges::All),
            FileChanges::All
        );
        assert_eq!(
            joined(FileChanges::All, numbered_paths(0, 2)),
            FileChanges::All
        );
    }

    #[test]
    fn too_many_paths_become_all() {
        let mut changes = numbered_paths(0, MAX_PATHS);
        assert_ne!(changes, FileChanges::All);
        changes.merge(numbered_paths(0, MAX_PATHS));
        assert_ne!(changes, FileChanges::All, "the paths are the same");
        changes.merge(numbered_paths(MAX_PATHS, MAX_PATHS + 1));
        assert_eq!(changes, FileChanges::All);
    }

    /// Reports `changes` events at a regular interval, and returns the resulting batches with their
    /// delivery times.
    async fn delivered_batches(every: Duration, changes: usize) -> Vec<(Duration, FileChanges)> {
        let debouncer = FileEventDebouncer::default();
        let start = Instant::now();
        let change = async {
            for number in 0..changes {
                debouncer.add_client_event(numbered_paths(number, number + 1));
                tokio::time::sleep(every).await;
            }
        };
        let mut batches = Vec::new();
        let collect = async {
            loop {
                let (changes, _) = debouncer.next_batch().await;
                batches.push((start.elapsed(), changes));
            }
        };
        _ = timeout(every * changes as u32 + QUIET_PERIOD * 2, async {
            tokio::join!(change, collect)
        })
        .await;
        batches
    }

    #[tokio::test(start_paused = true)]
    async fn delivers_batches_after_a_pause() {
        let batch_at = |at: u64, changes| (Duration::from_millis(at), changes);
        let batch = delivered_batches(Duration::from_millis(10), 5).await;
        assert_eq!(batch, [batch_at(100, numbered_paths(0, 5))]);
        let apart = delivered_batches(Duration::from_millis(100), 2).await;
        assert_eq!(
            apart,
            [
                batch_at(60, numbered_paths(0, 1)),
                batch_at(160, numbered_paths(1, 2))
            ]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn delivers_during_endless_changes() {
        let batches = delivered_batches(Duration::from_millis(10), 1_000).await;
        assert!(batches.len() > 15, "{}", batches.len());
        let mut at = Duration::ZERO;
        for (next, changes) in batches {
            assert!(next - at < MAX_DELAY + QUIET_PERIOD, "{next:?}");
            assert_ne!(changes, FileChanges::None);
            at = next;
        }
    }
}
