//! Collects files that change on disk.
//!
//! Most clients watch their folders and report changes. Directories outside of these folders, and
//! those of other clients, are watched here. Changes are collected until no more arrive for a
//! moment, so that a branch switch is read once.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use gantrycd_base::files::canonical_path;
use gantrycd_base::pool::require_threads;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::project::normalize;
use notify::{EventKind, RecommendedWatcher, RecursiveMode, Watcher as _};
use parking_lot::Mutex;
use rustc_hash::FxHashSet;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};
use tower_lsp::ls_types::{self as lsp, MessageType};

use crate::analysis::view::AnalysisView;
use crate::session::Session;
use crate::session::notice::show_notice;

/// How long no change must arrive before the collected changes are delivered.
const QUIET_PERIOD: Duration = Duration::from_millis(60);

/// The longest delay of a change if more changes arrive all the time.
const MAX_DELAY: Duration = Duration::from_millis(500);

/// If more paths than this change, it is faster to check all files.
const MAX_PATHS: usize = 1_000;

#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) enum FileChanges {
    #[default]
    None,
    /// Files and directories that were created, written, renamed or removed.
    Paths(BTreeSet<PathBuf>),
    /// Any file can have changed.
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

    /// Reads the files again. Returns whether the watched directories may have changed.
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

/// Changes on disk that the session does not have yet.
#[derive(Default)]
pub(crate) struct FileEventDebouncer {
    pending: Mutex<PendingFileEvents>,
    wake: Notify,
    /// How many events of the client the session has.
    delivered_count: watch::Sender<u64>,
    /// Whether the system has refused to watch a directory.
    misses_events: AtomicBool,
}

#[derive(Default)]
struct PendingFileEvents {
    changes: FileChanges,
    /// How many events the client sent.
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

    /// Compares all files with the disk, if some directories have no watcher.
    pub(crate) fn catch_up(&self) {
        if self.misses_events.load(Ordering::SeqCst) {
            self.add_client_event(FileChanges::All);
        }
    }

    fn add_watcher_event(&self, changes: FileChanges) {
        self.pending.lock().changes.merge(changes);
        self.wake.notify_one();
    }

    /// Waits until the session has all changes that the client has reported.
    pub(crate) async fn wait_until_delivered(&self) {
        let count = self.pending.lock().client_event_count;
        let mut delivered_count = self.delivered_count.subscribe();
        _ = delivered_count
            .wait_for(|delivered| *delivered >= count)
            .await;
    }

    /// Waits for the next changes. Also returns how many events of the client they include.
    async fn next_batch(&self) -> (FileChanges, u64) {
        self.wake.notified().await;
        let latest = Instant::now() + MAX_DELAY;
        loop {
            let left = latest.saturating_duration_since(Instant::now());
            let next_event = timeout(QUIET_PERIOD.min(left), self.wake.notified()).await;
            if next_event.is_err() || left.is_zero() {
                let mut pending = self.pending.lock();
                let changes = std::mem::take(&mut pending.changes);
                return (changes, pending.client_event_count);
            }
        }
    }
}

/// Passes changes on disk to the session until the process ends.
pub(crate) async fn deliver_file_events(session: Arc<Session>) {
    loop {
        let (changes, count) = session.file_events.next_batch().await;
        if changes != FileChanges::None {
            session.add_file_changes(changes);
        }
        session.file_events.delivered_count.send_replace(count);
    }
}

/// Asks the client to watch its folders.
pub(crate) fn register(session: &Session) {
    if !session.capabilities().watches_files {
        return;
    }
    // Templates and variable files can have any name.
    let watchers = vec![lsp::FileSystemWatcher {
        glob_pattern: lsp::GlobPattern::String("**/*".into()),
        kind: None,
    }];
    let options = lsp::DidChangeWatchedFilesRegistrationOptions { watchers };
    let options = serde_json::to_value(options).ok();
    session.register("gantrycd-files", "workspace/didChangeWatchedFiles", options);
}

/// Watches the directories that the client does not watch.
pub(crate) struct DirectoryWatcher {
    session: Arc<Session>,
    /// `None` until there is a directory to watch, or if the system does not support it.
    watcher: Option<RecommendedWatcher>,
    /// The folders of the client.
    folders: BTreeSet<PathBuf>,
    /// The directories of the workspaces.
    listed: FxHashSet<PathBuf>,
    /// The further directories in which expressions have read files.
    read: BTreeSet<PathBuf>,
    watched: BTreeSet<PathBuf>,
    /// Watched directories that were moved or removed. The system stops watching them, even if
    /// another directory gets the same name.
    removed: Arc<Mutex<BTreeSet<PathBuf>>>,
}

impl DirectoryWatcher {
    pub(crate) fn new(session: &Arc<Session>) -> Self {
        Self {
            session: session.clone(),
            watcher: None,
            folders: BTreeSet::new(),
            listed: FxHashSet::default(),
            read: BTreeSet::new(),
            watched: BTreeSet::new(),
            removed: Arc::default(),
        }
    }

    pub(crate) fn watch_workspaces(
        &mut self,
        directories: BTreeSet<PathBuf>,
        folders: BTreeSet<PathBuf>,
    ) {
        (self.listed, self.folders) = (FxHashSet::from_iter(directories), folders);
        self.update();
    }

    /// Expressions also read files in hidden directories, and outside of the workspace.
    pub(crate) fn watch_read_paths(&mut self, view: &AnalysisView) {
        let stacks = view.snapshots().flat_map(|it| it.stacks.iter_lazy());
        let paths = FxHashSet::from_iter(stacks.flat_map(|stack| stack.read_paths()));
        let is_listed = |path: &Path| path.ancestors().take(2).any(|it| self.listed.contains(it));
        let unlisted = paths
            .into_iter()
            .map(|path| normalize(&path))
            .filter(|path| !is_listed(path));
        // The system has only one watch for all names of a directory.
        let directories = unlisted.filter_map(|path| {
            let directory = path.ancestors().take(2).find(|it| it.is_dir())?;
            canonical_path(directory).ok()
        });
        let read = BTreeSet::from_iter(directories);
        if read != self.read {
            self.read = read;
            self.update();
        }
    }

    /// Watches each directory without its subdirectories, unless the client watches it.
    fn update(&mut self) {
        let mut directories = BTreeSet::from_iter(self.listed.iter().chain(&self.read).cloned());
        if self.session.capabilities().watches_files {
            directories.retain(|path| !path.ancestors().any(|above| self.folders.contains(above)));
        }
        if self.watcher.is_none() && !directories.is_empty() {
            match self.create_watcher() {
                Ok(watcher) => self.watcher = Some(watcher),
                Err(error) => self.report_failure(&error),
            }
        }
        let Some(watcher) = &mut self.watcher else {
            return;
        };
        let removed = std::mem::take(&mut *self.removed.lock());
        for old in &self.watched {
            if !directories.contains(old) || removed.contains(old) {
                // fails if the directory was removed
                _ = watcher.unwatch(old);
            }
        }
        let (mut unread, mut failure) = (BTreeSet::new(), None);
        for new in &directories {
            if self.watched.contains(new) && !removed.contains(new) {
                continue;
            }
            match watcher.watch(new, RecursiveMode::NonRecursive) {
                // its files may have changed since they were read
                Ok(()) => _ = unread.insert(new.clone()),
                // it was removed; the watcher of its parent reports that
                Err(_) if !new.is_dir() => {}
                Err(error) => failure = Some(error),
            }
        }
        self.watched = directories;
        if !unread.is_empty() {
            self.session
                .add_file_changes(FileChanges::from_paths(unread));
        }
        if let Some(error) = failure {
            self.report_failure(&error);
        }
    }

    /// Shows only the first failure, because a limit of the system refuses each further directory too.
    fn report_failure(&self, error: &notify::Error) {
        let events = &self.session.file_events;
        if events.misses_events.swap(true, Ordering::SeqCst) {
            return;
        }
        let (client, message) = (self.session.client.clone(), describe_failure(error));
        tokio::spawn(async move { show_notice(&client, MessageType::WARNING, &message).await });
    }

    fn create_watcher(&self) -> notify::Result<RecommendedWatcher> {
        let (session, removed) = (self.session.clone(), self.removed.clone());
        let on_event = move |event: notify::Result<notify::Event>| {
            let changes = changes_from_event(event);
            if let FileChanges::Paths(paths) = &changes {
                let mut removed = removed.lock();
                removed.extend(paths.iter().filter(|path| !path.is_file()).cloned());
            }
            if changes != FileChanges::None {
                session.file_events.add_watcher_event(changes);
            }
        };
        // The library ignores a refused thread, and panics at the first watch.
        require_threads(1).map_err(|refused| notify::Error::generic(&refused.to_string()))?;
        notify::recommended_watcher(on_event)
    }
}

fn describe_failure(error: &notify::Error) -> String {
    /// "Too many open files", which Linux also answers if the user has too many watchers.
    const EMFILE: i32 = 24;
    let problem = "gantrycd-ls cannot watch all files, so it sees a new state or branch only when \
                   you save a file";
    let limit = match &error.kind {
        notify::ErrorKind::MaxFilesWatch => Some("max_user_watches"),
        notify::ErrorKind::Io(cause) if cause.raw_os_error() == Some(EMFILE) => {
            Some("max_user_instances")
        }
        _ => None,
    };
    match limit.filter(|_| cfg!(target_os = "linux")) {
        Some(limit) => {
            format!("{problem}. Raise `fs.inotify.{limit}` with sysctl, and restart the server.")
        }
        None => format!("{problem}: {error}"),
    }
}

fn changes_from_event(event: notify::Result<notify::Event>) -> FileChanges {
    match event {
        // errors do not always have a path
        Err(_) => FileChanges::All,
        Ok(event) if event.need_rescan() => FileChanges::All,
        Ok(event) => match event.kind {
            EventKind::Access(_) => FileChanges::None,
            _ => FileChanges::from_paths(event.paths),
        },
    }
}

#[cfg(test)]
mod tests {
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

    /// The batches that are delivered for regular changes, and their times.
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

    #[test]
    fn converts_watcher_events() {
        use notify::event::{AccessKind, Flag, RemoveKind};
        let event = |kind| notify::Event::new(kind).add_path("/a".into());
        let removed = event(EventKind::Remove(RemoveKind::Any));
        assert_eq!(
            changes_from_event(Ok(removed.clone())),
            FileChanges::from_paths(["/a".into()])
        );
        let read = event(EventKind::Access(AccessKind::Any));
        assert_eq!(changes_from_event(Ok(read)), FileChanges::None);
        let overflow = removed.set_flag(Flag::Rescan);
        assert_eq!(changes_from_event(Ok(overflow)), FileChanges::All);
        let failed = notify::Error::generic("no more watches");
        assert_eq!(changes_from_event(Err(failed)), FileChanges::All);
    }
}
