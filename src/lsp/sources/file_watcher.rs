//! Watches the directories outside of the client's folders, and all those of a client that watches none.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use gantrycd_base::files::canonical_path;
use gantrycd_base::pool::require_threads;
use gantrycd_inputs::project::normalize;
use notify::{EventKind, RecommendedWatcher, RecursiveMode, Watcher as _};
use parking_lot::Mutex;
use rustc_hash::FxHashSet;
use tower_lsp::ls_types::{self as lsp, MessageType};

use crate::analysis::view::AnalysisView;
use crate::session::Session;
use crate::session::file_events::FileChanges;

/// Linux needs a watch for each directory. On macOS, each further one restarts the stream of events, and
/// hundreds make the system close our input.
const MODE: RecursiveMode = if cfg!(target_os = "linux") {
    RecursiveMode::NonRecursive
} else {
    RecursiveMode::Recursive
};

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
        self.listed = directories.into_iter().collect();
        self.folders = folders;
        self.update();
    }

    /// Watches the directories of the files that expressions read. Expressions also read files in
    /// hidden directories, and outside of the workspace.
    pub(crate) fn watch_read_paths(&mut self, view: &AnalysisView) {
        let stacks = view.snapshots().flat_map(|it| it.stacks.iter_lazy());
        let paths: FxHashSet<_> = stacks.flat_map(|stack| stack.read_paths()).collect();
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
        let read: BTreeSet<_> = directories.into_iter().collect();
        if read != self.read {
            self.read = read;
            self.update();
        }
    }

    /// Watches each directory, unless the client watches it.
    fn update(&mut self) {
        let mut directories: BTreeSet<_> = self.listed.iter().chain(&self.read).cloned().collect();
        if self.session.capabilities().watches_files {
            directories.retain(|path| !path.ancestors().any(|above| self.folders.contains(above)));
        }
        if MODE == RecursiveMode::Recursive {
            directories = list_outermost(directories);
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
        let mut unread = BTreeSet::new();
        let mut failure = None;
        for new in &directories {
            if self.watched.contains(new) && !removed.contains(new) {
                continue;
            }
            match watcher.watch(new, MODE) {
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
        self.session
            .notify(MessageType::WARNING, describe_failure(error));
    }

    fn create_watcher(&self) -> notify::Result<RecommendedWatcher> {
        let session = self.session.clone();
        let removed = self.removed.clone();
        let on_event = move |mut event: notify::Result<notify::Event>| {
            if let Ok(event) = &mut event {
                // macOS reports real paths, also below a root that is a link.
                let respelled: Vec<_> = event.paths.iter().map(|it| session.respell(it)).collect();
                event.paths.extend(respelled);
            }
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

fn list_outermost(directories: BTreeSet<PathBuf>) -> BTreeSet<PathBuf> {
    let mut sorted: Vec<_> = directories.into_iter().collect();
    sorted.dedup_by(|inner, outer| inner.starts_with(outer));
    sorted.into_iter().collect()
}

fn describe_failure(error: &notify::Error) -> String {
    /// "Too many open files", which Linux also answers if the user has too many watchers.
    const EMFILE: i32 = 24;
    let problem = "gantrycd-ls cannot watch all files, so it only notices new state or a branch \
                   switch when you save a file";
    let limit = match &error.kind {
        notify::ErrorKind::MaxFilesWatch => Some("max_user_watches"),
        notify::ErrorKind::Io(cause) if cause.raw_os_error() == Some(EMFILE) => {
            Some("max_user_instances")
        }
        _ => None,
    };
    match limit {
        Some(limit) if cfg!(target_os = "linux") => {
            format!("{problem}. Raise `fs.inotify.{limit}` with sysctl, and restart the server.")
        }
        _ => format!("{problem}: {error}"),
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

    #[test]
    fn one_recursive_watch_covers_a_tree() {
        let all = ["/a", "/a/b", "/a/b/c", "/a-b", "/a/d", "/e/f"].map(PathBuf::from);
        assert_eq!(
            list_outermost(all.into()),
            ["/a", "/a-b", "/e/f"].map(PathBuf::from).into()
        );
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
