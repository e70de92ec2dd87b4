//! Fetches states and modules for the editor: by command, after a save, regularly, or to keep them
//! current.
//!
//! Only one fetch runs at a time. If the editor does not trust the workspace, no program runs in
//! it. All programs end with the server.

mod consent;
mod history;
mod keep_current;
mod messages;
mod request;
mod settings;
mod summary;
pub(crate) mod wording;

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::{Duration, SystemTime};

use gantrycd_base::files::file_name;
use gantrycd_network::fetch::{
    CancelToken, FailureKind, FetchOutcome, FetchProgress, FetchRun, FetchSummary, FetchTarget,
    Logins, PackageRun, stack_states_json,
};
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};
use serde_json::{Value, json};
use tokio::sync::watch;
use tower_lsp::ls_types::{MessageType, ProgressToken};

use crate::analysis::Analysis;
use crate::protocol::command_error::CommandError;
use crate::runtime::{clock, tasks};
use crate::session::Session;
use crate::session::file_events::FileChanges;
use crate::session::notice::show_notice;
use consent::{Answer, Consents};
use history::FetchHistory;
pub(crate) use keep_current::keep_current;
use request::{FetchRequest, WorkspaceTargets};
pub(crate) use settings::run_periodic_fetch;
use summary::RefreshSummary;

/// Fetches states and modules. [`FetchRequest`] is its argument.
pub(crate) const REFRESH_COMMAND: &str = "gantrycd.refresh";

/// Returns the state file of each stack, and its age.
pub(crate) const STATUS_COMMAND: &str = "gantrycd.status";

const REPORT_INTERVAL: Duration = Duration::from_millis(100);

type RunningFetches = Vec<FetchHandle>;

struct FetchHandle {
    token: ProgressToken,
    cancel: CancelToken,
    /// The workspaces that it fetches.
    roots: Vec<Arc<Path>>,
    is_round: bool,
}

pub(crate) struct StateFetcher {
    session: Arc<Session>,
    pub(crate) analysis: Arc<Analysis>,
    /// Locked during a fetch.
    fetch_lock: tokio::sync::Mutex<()>,
    running_fetches: watch::Sender<RunningFetches>,
    /// Files that were saved since the last fetch.
    saved_files: Mutex<BTreeSet<Arc<Path>>>,
    /// Cancels all fetches when the server ends.
    shutdown: CancelToken,
    consents: Consents,
    logins: Logins,
    /// By the root of the workspace.
    histories: Mutex<HashMap<Arc<Path>, FetchHistory>>,
}

impl StateFetcher {
    pub(crate) fn new(analysis: &Arc<Analysis>) -> Self {
        Self {
            session: analysis.session.clone(),
            analysis: analysis.clone(),
            fetch_lock: Default::default(),
            running_fetches: Default::default(),
            saved_files: Default::default(),
            shutdown: CancelToken::new(),
            consents: Consents::default(),
            logins: Logins::default(),
            histories: Default::default(),
        }
    }

    pub(crate) fn may_suggest_fetch(&self, root: &Path) -> bool {
        self.session.is_trusted() && !self.consents.is_refused(root)
    }

    fn active_path(&self) -> Option<PathBuf> {
        self.session.activity.lock().1.clone()
    }

    pub(crate) fn history(&self, root: &Arc<Path>) -> MappedMutexGuard<'_, FetchHistory> {
        MutexGuard::map(self.histories.lock(), |all| {
            all.entry(root.clone()).or_default()
        })
    }

    /// Reads the stored answer for a workspace. Returns whether its states are to stay current.
    fn follow_answer(&self, root: &Arc<Path>) -> bool {
        let is_kept_current = self.consents.read(root).answer == Some(Answer::Keep);
        self.history(root).is_kept_current = is_kept_current;
        is_kept_current
    }

    /// Cancels the fetch whose progress the client shows under this token.
    pub(crate) fn cancel(&self, token: &ProgressToken) {
        self.cancel_if(|fetch| fetch.token == *token);
    }

    fn cancel_if(&self, is_unwanted: impl Fn(&FetchHandle) -> bool) {
        for fetch in &*self.running_fetches.borrow() {
            if is_unwanted(fetch) {
                fetch.cancel.cancel();
            }
        }
    }

    /// Cancels everything, and waits until all programs have ended.
    pub(crate) async fn shut_down(&self) {
        self.shutdown.cancel();
        let mut running = self.running_fetches.subscribe();
        _ = running.wait_for(Vec::is_empty).await;
    }
}

/// Registers a fetch while it runs.
struct RunningFetch<'a> {
    fetcher: &'a StateFetcher,
    token: ProgressToken,
}

impl<'a> RunningFetch<'a> {
    fn new(fetcher: &'a StateFetcher, handle: FetchHandle) -> Self {
        let token = handle.token.clone();
        fetcher
            .running_fetches
            .send_modify(|running| running.push(handle));
        Self { fetcher, token }
    }
}

impl Drop for RunningFetch<'_> {
    fn drop(&mut self) {
        let remove =
            |running: &mut RunningFetches| running.retain(|running| running.token != self.token);
        self.fetcher.running_fetches.send_modify(remove);
    }
}

/// Executes `gantrycd.refresh`.
pub(crate) async fn execute_refresh(
    fetcher: Arc<StateFetcher>,
    argument: Value,
    token: Option<ProgressToken>,
) -> Result<Value, CommandError> {
    let request = FetchRequest::from_argument(&argument, |uri| fetcher.session.path_of(uri))?;
    fetch_for_user(fetcher, request, token).await
}

async fn fetch_for_user(
    fetcher: Arc<StateFetcher>,
    mut request: FetchRequest,
    token: Option<ProgressToken>,
) -> Result<Value, CommandError> {
    if !fetcher.session.is_trusted() {
        return Err(CommandError::NotTrusted);
    }
    // A refusal must not wait for a running fetch.
    if let Some(answer) = request.answer {
        store_answer(&fetcher, &mut request, answer).await?;
        if answer == Answer::Never {
            return Ok(Value::Null);
        }
    }
    let cancel = fetcher.shutdown.child_token();
    // ends the fetch if the client cancels the command
    let _guard = cancel.clone().drop_guard();
    tasks::spawn_with_result(fetch_and_report(fetcher, request, cancel, token)).await?
}

/// Stores whether the user allows fetches, and limits the request to the repository that the answer
/// is for.
async fn store_answer(
    fetcher: &StateFetcher,
    request: &mut FetchRequest,
    answer: Answer,
) -> Result<(), CommandError> {
    let view = fetcher.analysis.view().await;
    let snapshots = request.select_workspaces(fetcher, &view)?;
    let root = &snapshots.first().ok_or(CommandError::NoWorkspace)?.root;
    let repository = request.limit_to_answered(fetcher, root);
    let stored = fetcher
        .consents
        .update(&repository, |consent| consent.answer = Some(answer));
    if answer == Answer::Never {
        fetcher.cancel_if(|fetch| fetch.roots.contains(root));
    }
    // The problems of an earlier answer end with it, also in the status.
    *fetcher.history(root) = FetchHistory::default();
    fetcher.follow_answer(root);
    fetcher.session.wake_analysis();
    if let Err(error) = stored {
        let message = format!(
            "gantrycd couldn't save your choice, so it only applies until the server stops: \
             {error}"
        );
        show_notice(&fetcher.session.client, MessageType::WARNING, &message).await;
    } else if answer == Answer::Never && (view.repositories().count() > 1 || repository != **root) {
        let message = format!(
            "gantrycd: fetching is turned off for {}",
            file_name(&repository)
        );
        show_notice(&fetcher.session.client, MessageType::INFO, &message).await;
    }
    Ok(())
}

async fn fetch_and_report(
    fetcher: Arc<StateFetcher>,
    request: FetchRequest,
    cancel: CancelToken,
    token: Option<ProgressToken>,
) -> Result<Value, CommandError> {
    // A round may be waiting for a connection that is lost.
    fetcher.cancel_if(|fetch| fetch.is_round);
    let _lock = fetcher.fetch_lock.lock().await;
    let view = fetcher.analysis.view().await;
    let mut targets = request.targets(&fetcher, &view)?;
    // With one open workspace, a command of the user can only mean that one. But an answer has replaced
    // each older refusal, so it must yield to the one that is there now.
    let is_overruled = view.repositories().count() == 1 && request.answer.is_none();
    let mut refused = BTreeSet::new();
    for workspace in &mut targets {
        refused.append(&mut workspace.remove_refused(&fetcher, is_overruled));
    }
    if let [only] = &targets[..]
        && only.is_empty()
        && refused
            .iter()
            .any(|repository| only.snapshot.root.starts_with(repository))
    {
        messages::ask_again(&fetcher, &only.snapshot.root);
        return Ok(RefreshSummary {
            refused,
            ..RefreshSummary::default()
        }
        .to_json());
    }
    targets.retain(|workspace| !workspace.is_empty());
    for workspace in &targets {
        let backends = workspace
            .states
            .iter()
            .filter_map(FetchTarget::digest_backend);
        // If they cannot be stored, the status of the next server names these backends as new.
        _ = fetcher
            .consents
            .update(&workspace.snapshot.root, |consent| {
                consent.backends.extend(backends)
            });
    }
    let summary = RefreshSummary {
        refused,
        ..fetch(&fetcher, targets, request.force, &cancel, token).await
    };
    messages::report(&fetcher, &request, &summary).await;
    Ok(summary.to_json())
}

/// Executes `gantrycd.status`.
pub(crate) async fn execute_status(fetcher: Arc<StateFetcher>) -> Value {
    let view = fetcher.analysis.view().await;
    let now = SystemTime::now();
    let stacks = view.repositories().flat_map(|snapshot| {
        let settings = snapshot.merged_settings(&view.editor_settings);
        stack_states_json(snapshot, &settings.states, now)
    });
    json!({ "version": 1, "stacks": stacks.collect::<Vec<_>>() })
}

/// Fetches states and then modules, shows the progress, and reloads the files that were written. With
/// `force`, it may replace a stored state that its backend contradicts.
async fn fetch(
    fetcher: &Arc<StateFetcher>,
    workspace_targets: Vec<WorkspaceTargets>,
    force: bool,
    cancel: &CancelToken,
    client_token: Option<ProgressToken>,
) -> RefreshSummary {
    let is_own_token = client_token.is_none();
    let token = client_token.unwrap_or_else(next_token);
    let handle = FetchHandle {
        token: token.clone(),
        cancel: cancel.clone(),
        roots: workspace_targets
            .iter()
            .map(|workspace| workspace.snapshot.root.clone())
            .collect(),
        is_round: false,
    };
    let _running = RunningFetch::new(fetcher, handle);
    let has_states = workspace_targets
        .iter()
        .any(|workspace| !workspace.states.is_empty());
    let title = if has_states {
        "gantrycd: fetching state"
    } else {
        "gantrycd: downloading modules"
    };
    let counts = watch::Sender::new((0, 0));
    let progress = show_progress(
        fetcher.clone(),
        title,
        token,
        is_own_token,
        counts.subscribe(),
    );
    let progress_task = tasks::spawn_with_result(progress);
    let mut summary = RefreshSummary::default();
    for workspace in workspace_targets {
        let (done, total) = *counts.borrow();
        let run = FetchRun {
            snapshot: workspace.snapshot.clone(),
            targets: workspace.states,
            settings: workspace.settings.clone(),
            force,
            always_init: false,
            logins: fetcher.logins.clone(),
            cancel: cancel.clone(),
        };
        let report = |progress: FetchProgress| {
            if has_states && !progress.is_listing {
                counts.send_replace((done + progress.done, total + progress.total));
            }
        };
        let mut states = tasks::on_network(run.run(report)).await;
        if force {
            accept_deletions(&mut states);
        }
        let run = PackageRun {
            snapshot: workspace.snapshot.clone(),
            requests: workspace.modules,
            settings: workspace.settings,
            force,
            cancel: cancel.clone(),
        };
        let modules = tasks::on_network(run.run(|_, _| {})).await;
        let mut history = fetcher.history(&workspace.snapshot.root);
        summary.add(&workspace.snapshot, &mut history, states, modules);
    }
    drop(counts);
    let written = summary
        .modules
        .written_files()
        .cloned()
        .chain(summary.states.changed_files());
    fetcher
        .session
        .add_file_changes(FileChanges::from_paths(written));
    _ = progress_task.await;
    if let Some(log) = summary.log() {
        fetcher.session.log_to_client(MessageType::WARNING, log);
    }
    summary
}

/// Turns the failure for a deleted state into the outcome "no state". `force` deletes the stored
/// state of a Terraform workspace that is gone. The user has asked for that, so it is no failure.
fn accept_deletions(states: &mut FetchSummary) {
    for result in &mut states.results {
        if let FetchOutcome::Failed(failure) = &result.outcome
            && failure.kind == FailureKind::NoWorkspace
            && result.changed_files.iter().any(|path| !path.exists())
        {
            result.outcome = FetchOutcome::NoState;
        }
    }
}

fn next_token() -> ProgressToken {
    static TOKENS: AtomicI32 = AtomicI32::new(0);
    let token = TOKENS.fetch_add(1, Ordering::Relaxed);
    ProgressToken::String(format!("gantrycd-refreshing-{token}"))
}

/// Shows how many stacks are done until the sender of `counts` is dropped.
async fn show_progress(
    fetcher: Arc<StateFetcher>,
    title: &'static str,
    token: ProgressToken,
    is_own_token: bool,
    mut counts: watch::Receiver<(usize, usize)>,
) {
    let client = &fetcher.session.client;
    if is_own_token
        && (!fetcher.session.capabilities().shows_progress
            || client
                .create_work_done_progress(token.clone())
                .await
                .is_err())
    {
        return;
    }
    let progress = client.progress(token, title);
    let progress = progress
        .with_percentage(0)
        .with_cancel_button()
        .begin()
        .await;
    while counts.changed().await.is_ok() {
        let (done, total) = *counts.borrow_and_update();
        let percent = (done * 100).checked_div(total).unwrap_or(0).min(100);
        let message = format!("{done} of {total} stacks");
        progress
            .report_with_message(message, percent as u32, Some(true))
            .await;
        clock::pause(REPORT_INTERVAL).await;
    }
    progress.finish().await;
}
