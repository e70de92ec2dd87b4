//! Keeps the states of each repository current, if the user has chosen that.
//!
//! It decides when a [`Round`] runs, and for which states. A round opens no message: the status and the
//! hover show its problems.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_analysis::Snapshot;
use gantrycd_base::durations::adjustable;
use gantrycd_inputs::project::StackId;
use gantrycd_network::fetch::{Round, find_target, is_remote};
use tokio::time::{Instant, sleep};

use super::consent::Answer;
use super::history::FetchHistory;
use super::messages::ask_at_start;
use super::{RunningFetch, next_token};
use crate::analysis::view::AnalysisView;
use crate::analysis::workspace_view::list_state_sources;
use crate::requests::state_hints::lacks_remote_state;
use crate::session::Session;
use crate::sources::file_watcher::FileChanges;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The time between two rounds in one workspace.
const ROUND_PAUSE: Duration = Duration::from_secs(30);

/// The least time between two questions about a state that no open file needs.
const UNWATCHED_PAUSE: Duration = Duration::from_secs(5 * 60);

/// The shorter time after the base has moved.
const PAUSE_AFTER_MOVE: Duration = Duration::from_secs(5);

/// After this long without an edit or a request, the user counts as away.
const AWAY_AFTER: Duration = Duration::from_secs(10 * 60);

/// A shared module can have hundreds of stacks, and so can the rest of a workspace. They take turns.
const MAX_TURNS: usize = 32;

struct LastRound {
    time: Instant,
    /// The commit of the base.
    base: Option<String>,
}

/// Runs until the process ends.
pub(crate) async fn keep_current(session: Arc<Session>) {
    let mut last_rounds: HashMap<Arc<Path>, LastRound> = HashMap::new();
    let fetcher = &session.state_fetcher;
    loop {
        sleep(POLL_INTERVAL).await;
        let view = session.view.borrow().clone();
        let is_away = fetcher.idle_time() > adjustable("AWAY", AWAY_AFTER);
        if view.is_partial || is_away || !fetcher.is_trusted() {
            continue;
        }
        for workspace in view.workspaces.iter().filter(|it| it.is_compared) {
            let root = &workspace.snapshot.root;
            let base = workspace.base.as_ref().map(|base| base.change.tip.clone());
            let is_for_all = match last_rounds.get(root) {
                None => {
                    ask_at_start(&session, &view, &workspace.snapshot);
                    true
                }
                Some(last) if last.time.elapsed() >= round_pause() => last.base != base,
                Some(last) if last.time.elapsed() >= PAUSE_AFTER_MOVE && last.base != base => true,
                Some(_) => continue,
            };
            if fetcher.follow_answer(root) {
                run_round(&session, root, is_for_all).await;
            }
            let time = Instant::now();
            last_rounds.insert(root.clone(), LastRound { time, base });
        }
    }
}

fn round_pause() -> Duration {
    adjustable("ROUND", ROUND_PAUSE)
}

async fn run_round(session: &Session, root: &Arc<Path>, is_for_all: bool) {
    let fetcher = &session.state_fetcher;
    // During this wait, the user can fetch, close the workspace, or give another answer.
    let _lock = fetcher.fetch_lock.lock().await;
    let view = session.complete_view().await;
    let Some(snapshot) = view.snapshots().find(|snapshot| snapshot.root == *root) else {
        return;
    };
    let consent = fetcher.consents.read(root);
    if consent.answer != Some(Answer::Keep) {
        return;
    }
    let failed = fetcher.history(root).list_failed(snapshot);
    let remote = snapshot.stacks.iter_lazy().filter(|stack| is_remote(stack));
    let mut names: BTreeSet<_> = remote.map(|stack| stack.id).chain(failed.clone()).collect();
    if !is_for_all {
        let watched = list_watched_directories(session, &view);
        names = choose_due(names, snapshot, &fetcher.history(root), &watched);
    }
    let mut targets = Vec::from_iter(
        names
            .iter()
            .filter_map(|id| find_target(snapshot, id.name()).ok()),
    );
    targets.retain(|target| {
        fetcher
            .consents
            .find_refusal(root, &target.directory)
            .is_none()
    });
    if targets.is_empty() {
        return;
    }
    let round = Round {
        snapshot: snapshot.clone(),
        targets,
        backends: consent.backends,
        failed,
        settings: snapshot.merged_settings(&view.editor_settings).states,
        logins: fetcher.logins.clone(),
        cancel: fetcher.shutdown.child_token(),
    };
    let _running = RunningFetch::new(fetcher, next_token(), &round.cancel);
    let summary = round.run().await;
    fetcher.history(root).record(&summary);
    // This also sends the status.
    session.add_file_changes(FileChanges::from_paths(summary.changed_files()));
}

/// All missing and new states, and those of the watched and the other ones that have waited longest.
fn choose_due(
    names: BTreeSet<StackId>,
    snapshot: &Snapshot,
    history: &FetchHistory,
    watched_directories: &BTreeSet<&Path>,
) -> BTreeSet<StackId> {
    let unwatched_pause = adjustable("UNWATCHED", UNWATCHED_PAUSE);
    let mut due = BTreeSet::new();
    let mut watched = Vec::new();
    let mut others = Vec::new();
    for name in names {
        let stack = snapshot.stacks.get_lazy(name);
        let is_missing = stack.is_some_and(|stack| lacks_remote_state(stack));
        let is_watched = stack.is_some_and(|stack| watched_directories.contains(&*stack.directory));
        match history.attempts.get(&name) {
            None => _ = due.insert(name),
            Some(last) if !last.is_repeatable(round_pause()) => {}
            Some(last) if is_missing && !last.has_problem() => _ = due.insert(name),
            Some(last) if is_watched => watched.push((last.time, name)),
            Some(last) if last.has_problem() || last.time.elapsed() >= unwatched_pause => {
                others.push((last.time, name))
            }
            Some(_) => {}
        }
    }
    for mut queue in [watched, others] {
        queue.sort();
        due.extend(queue.iter().take(MAX_TURNS).map(|(_, name)| name));
    }
    due
}

/// The directories of the stacks that use an open file or decide one of its findings, in any repository.
fn list_watched_directories<'a>(session: &Session, view: &'a AnalysisView) -> BTreeSet<&'a Path> {
    let mut directories = BTreeSet::new();
    for path in session.open_paths() {
        for (snapshot, findings) in view.workspaces.iter().flat_map(|it| it.finding_sets()) {
            let users = snapshot
                .file(&path)
                .into_iter()
                .flat_map(|file| snapshot.stacks_of(file));
            let sources = findings.with_relocated(&path).flat_map(list_state_sources);
            let ids = users.chain(snapshot.stacks_passed(&path)).chain(sources);
            let stacks = ids.filter_map(|id| snapshot.stacks.get_lazy(id));
            directories.extend(stacks.map(|stack| &*stack.directory));
        }
    }
    directories
}
