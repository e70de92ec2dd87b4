//! Keeps cached Terraform state current by polling the backends, in repositories where the user has
//! opted in. This way, a colleague's apply shows up in the editor without a manual fetch.
//!
//! This module decides when each poll (a [`PollRound`]) runs and which states it covers. States
//! that an open file depends on are *watched* and polled most often, and polling stops while the
//! user is away. A round doesn't show notifications; its problems appear in the status bar and in
//! hovers.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::list_state_sources;
use gantrycd_fetch::{PollRound, find_target};
use gantrycd_inputs::project::StackId;
use tokio::time::Instant;

use super::consent::Answer;
use super::history::FetchHistory;
use super::messages::ask_at_start;
use super::{FetchHandle, RunningFetch, StateFetcher, next_token};
use crate::analysis::coverage::lacks_remote_state;
use crate::analysis::view::AnalysisView;
use crate::runtime::{clock, tasks};
use crate::session::file_events::FileChanges;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The normal delay between two rounds in the same repository.
const ROUND_PAUSE: Duration = Duration::from_secs(30);

/// The minimum delay between routine polls of a state that no open file depends on.
const UNWATCHED_PAUSE: Duration = Duration::from_mins(5);

/// The shorter delay between rounds that applies once the base branch has moved.
const PAUSE_AFTER_MOVE: Duration = Duration::from_secs(5);

/// How long without an edit or a request before the user is considered away.
const AWAY_AFTER: Duration = Duration::from_mins(10);

/// The maximum number of watched states, and separately of other states, to poll again in a routine
/// round. Either group can contain hundreds of stacks, for example when a shared module is open, so
/// they take turns.
const MAX_STATES_PER_QUEUE: usize = 32;

struct LastRound {
    time: Instant,
    /// The concatenated tip commits of the base branches, used to detect that one has moved.
    base: String,
}

/// Runs a round for each repository whenever one is due, and prompts for consent when a repository
/// is first seen. The first round covers all remote states, as does one after the base branch has
/// moved. Never returns.
pub(crate) async fn keep_current(fetcher: Arc<StateFetcher>) {
    let mut last_rounds: HashMap<Arc<Path>, LastRound> = HashMap::new();
    loop {
        clock::sleep(POLL_INTERVAL).await;
        let view = fetcher.analysis.view.borrow().clone();
        let is_away = clock::time_since(*fetcher.session.activity.lock()) > AWAY_AFTER;
        if is_away || !fetcher.session.is_trusted() {
            continue;
        }
        let compared = view.workspaces.iter().filter(|it| it.is_compared);
        for repository in compared.flat_map(|it| it.repositories()) {
            let root = &repository.root;
            let below = view.bases.iter().filter(|(it, _)| it.starts_with(root));
            let base: String = below.map(|(_, base)| &*base.change.tip).collect();
            let is_for_all = match last_rounds.get(root) {
                None => {
                    ask_at_start(&fetcher, &view, repository);
                    true
                }
                Some(last) if clock::time_since(last.time) >= ROUND_PAUSE => last.base != base,
                Some(last)
                    if clock::time_since(last.time) >= PAUSE_AFTER_MOVE && last.base != base =>
                {
                    true
                }
                Some(_) => continue,
            };
            if fetcher.sync_consent(root) {
                run_round(&fetcher, root, is_for_all).await;
            }
            let time = clock::now();
            last_rounds.insert(root.clone(), LastRound { time, base });
        }
    }
}

async fn run_round(fetcher: &StateFetcher, root: &Arc<Path>, is_for_all: bool) {
    let cancel = fetcher.shutdown.child_token();
    let handle = FetchHandle {
        token: next_token(),
        cancel: cancel.clone(),
        roots: vec![root.clone()],
        is_round: true,
    };
    let _running = RunningFetch::new(fetcher, handle);
    // While we wait for the lock, the user may start a fetch, close the workspace or change their
    // answer, so check the repository and the consent again afterward.
    let turn = async {
        (
            fetcher.fetch_lock.lock().await,
            fetcher.analysis.view().await,
        )
    };
    let Some((_lock, view)) = cancel.run_until_cancelled(turn).await else {
        return;
    };
    let Some(snapshot) = view.repositories().find(|snapshot| snapshot.root == *root) else {
        return;
    };
    let consent = fetcher.consents.read(root);
    if consent.answer != Some(Answer::Keep) {
        return;
    }
    let failed = fetcher.history(root).list_failed(snapshot);
    let remote = snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| stack.has_remote_state());
    let mut names: BTreeSet<_> = remote.map(|stack| stack.id).chain(failed.clone()).collect();
    if !is_for_all {
        let watched = list_watched_directories(fetcher, &view);
        names = choose_due(names, snapshot, &fetcher.history(root), &watched);
    }
    let mut targets: Vec<_> = names
        .iter()
        .filter_map(|id| find_target(snapshot, id.name()).ok())
        .collect();
    targets.retain(|target| {
        fetcher
            .consents
            .find_refusal(root, &target.directory)
            .is_none()
    });
    if targets.is_empty() {
        return;
    }
    let round = PollRound {
        snapshot: snapshot.clone(),
        targets,
        backends: consent.backends,
        failed,
        settings: snapshot.merged_settings(&view.editor_settings).states,
        logins: fetcher.logins.clone(),
        cancel,
    };
    let summary = tasks::on_network(round.run()).await;
    fetcher.history(root).record(&summary);
    // This also triggers a status update, even if no files changed.
    fetcher
        .session
        .add_file_changes(FileChanges::from_paths(summary.changed_files()));
}

/// Selects the states to poll in a routine round, skipping those that are backing off.
///
/// The result includes every state that hasn't been tried yet, or that is still missing without a
/// known problem. It also includes up to [`MAX_STATES_PER_QUEUE`] watched states and as many
/// others, preferring those that have waited longest.
fn choose_due(
    names: BTreeSet<StackId>,
    snapshot: &Snapshot,
    history: &FetchHistory,
    watched_directories: &BTreeSet<&Path>,
) -> BTreeSet<StackId> {
    let mut due = BTreeSet::new();
    let mut watched = Vec::new();
    let mut others = Vec::new();
    for name in names {
        let stack = snapshot.stacks.get_lazy(name);
        let is_missing = stack.is_some_and(|stack| lacks_remote_state(stack));
        let is_watched = stack.is_some_and(|stack| watched_directories.contains(&*stack.directory));
        match history.attempts.get(&name) {
            None => _ = due.insert(name),
            Some(last) if !last.is_repeatable(ROUND_PAUSE) => {}
            Some(last) if is_missing && !last.has_problem() => _ = due.insert(name),
            Some(last) if is_watched => watched.push((last.time, name)),
            Some(last) if last.has_problem() || clock::time_since(last.time) >= UNWATCHED_PAUSE => {
                others.push((last.time, name))
            }
            Some(_) => {}
        }
    }
    for mut queue in [watched, others] {
        queue.sort();
        due.extend(
            queue
                .iter()
                .take(MAX_STATES_PER_QUEUE)
                .map(|(_, name)| name),
        );
    }
    due
}

/// Lists the directories of the stacks, in any repository, that use an open file or whose state one
/// of its findings relies on.
fn list_watched_directories<'a>(
    fetcher: &StateFetcher,
    view: &'a AnalysisView,
) -> BTreeSet<&'a Path> {
    let mut directories = BTreeSet::new();
    for path in fetcher.session.open_paths() {
        for problems in view
            .workspaces
            .iter()
            .flat_map(|it| it.problems.in_file(&path))
        {
            let snapshot = problems.snapshot;
            let users = snapshot
                .file(&path)
                .into_iter()
                .flat_map(|file| snapshot.stacks_of(file));
            let sources = problems
                .anchors
                .iter()
                .flat_map(|anchor| list_state_sources(anchor.finding));
            let ids = users
                .chain(snapshot.stacks_given_file(&path))
                .chain(sources);
            let stacks = ids.filter_map(|id| snapshot.stacks.get_lazy(id));
            directories.extend(stacks.map(|stack| &*stack.directory));
        }
    }
    directories
}
