//! Watches the file system, so that findings are updated when configuration or state changes
//! outside the editor, for example after an apply or a branch switch.
//!
//! [`DirectoryWatcher`] covers every directory that the analysis reads. A client is asked to watch
//! its folders too, in case ours fails, but can't replace it: Helix only reports the files that it
//! writes, and Emacs skips directories that Git ignores, such as the one with cached state.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use gantrycd_base::files::canonical_path;
use gantrycd_inputs::project::normalize;
use notify::{EventKind, RecommendedWatcher, RecursiveMode, Watcher as _};
use parking_lot::Mutex;
use rustc_hash::FxHashSet;
use tower_lsp::ls_types::{self as lsp, MessageType};

use crate::analysis::view::AnalysisView;
use crate::protocol::NO_WATCHER_VARIABLE;
use crate::session::Session;
use crate::session::file_events::FileChanges;

/// Whether watches are recursive. Linux needs a separate watch for each directory. On macOS, each
/// additional watch restarts the event stream, and hundreds of them cause the system to close our
/// input, so other platforms watch whole trees.
const MODE: RecursiveMode = if cfg!(target_os = "linux") {
    RecursiveMode::NonRecursive
} else {
    RecursiveMode::Recursive
};

/// Asks the client to watch all files in its folders, if it supports that.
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

/// Watches the directories that the analysis reads.
pub(crate) struct DirectoryWatcher {
    session: Arc<Session>,
    /// The underlying watcher. `None` until there is a directory to watch, or if it couldn't be
    /// created.
    watcher: Option<RecommendedWatcher>,
    /// The directories that belong to the open workspaces.
    listed: FxHashSet<PathBuf>,
    /// Additional directories from which expressions such as `file()` have read files.
    read: BTreeSet<PathBuf>,
    watched: BTreeSet<PathBuf>,
    /// Paths that may be watched directories that were moved or removed. The operating system stops
    /// watching those even if a new directory takes the same name, so their watches must be
    /// recreated.
    removed: Arc<Mutex<BTreeSet<PathBuf>>>,
}

impl DirectoryWatcher {
    pub(crate) fn new(session: &Arc<Session>) -> Self {
        Self {
            session: session.clone(),
            watcher: None,
            listed: FxHashSet::default(),
            read: BTreeSet::new(),
            watched: BTreeSet::new(),
            removed: Arc::default(),
        }
    }

    pub(crate) fn watch_workspaces(&mut self, directories: BTreeSet<PathBuf>) {
        self.listed = directories.into_iter().collect();
        self.update();
    }

    /// Watches the directories of files read by expressions such as `file()`. These files may be in
    /// hidden directories or outside the workspace.
    pub(crate) fn watch_read_paths(&mut self, view: &AnalysisView) {
        let stacks = view.snapshots().flat_map(|it| it.stacks.iter_lazy());
        let paths: FxHashSet<_> = stacks.flat_map(|stack| stack.read_paths()).collect();
        let is_listed = |path: &Path| path.ancestors().take(2).any(|it| self.listed.contains(it));
        let unlisted = paths
            .into_iter()
            .map(|path| normalize(&path))
            .filter(|path| !is_listed(path));
        // Canonicalize the paths, because the operating system has only one watch per directory,
        // however many paths lead to it.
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

    /// Adds and removes watches so that they cover every needed directory.
    fn update(&mut self) {
        if std::env::var_os(NO_WATCHER_VARIABLE).is_some() {
            return;
        }
        let mut directories: BTreeSet<_> = self.listed.iter().chain(&self.read).cloned().collect();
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
                // This fails if the directory was removed.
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
                // The directory's files may have changed between being read and the start of the
                // watch.
                Ok(()) => _ = unread.insert(new.clone()),
                // The directory was removed, which the watch on its parent will report.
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

    /// Records that events may be missed, and warns the user. Only the first failure is shown,
    /// because once a system limit is reached, every further directory fails too.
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
                // macOS reports resolved paths even if the workspace root is a symbolic link, so
                // add the client's spelling.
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
        notify::recommended_watcher(on_event)
    }
}

fn list_outermost(directories: BTreeSet<PathBuf>) -> BTreeSet<PathBuf> {
    let mut sorted: Vec<_> = directories.into_iter().collect();
    sorted.dedup_by(|inner, outer| inner.starts_with(outer));
    sorted.into_iter().collect()
}

fn describe_failure(error: &notify::Error) -> String {
    /// "Too many open files", which Linux also returns when the user has too many inotify
    /// instances.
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
        // An error doesn't always include a path, so assume that anything may have changed.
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
