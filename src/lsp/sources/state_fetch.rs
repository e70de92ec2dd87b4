//! Fetches remote Terraform state and downloads remote modules for the editor, since the analysis
//! itself only reads local files.
//!
//! A fetch is started by the `gantrycd.refresh` command or a prompt, or by the settings that fetch
//! on save or at an interval. If the user agrees, background polls called *rounds* also keep the
//! cached state current.
//!
//! Only one fetch runs at a time. No programs are run in a workspace that the editor doesn't trust,
//! and any that are still running are stopped when the server exits.

mod consent;
mod history;
mod keep_current;
mod messages;
mod request;
mod settings;
mod summary;
pub(crate) mod wording;

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::{Duration, SystemTime};

use gantrycd_base::files::file_name;
use gantrycd_fetch::{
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

/// The command that fetches state and modules. Its argument is parsed into a [`FetchRequest`].
pub(crate) const REFRESH_COMMAND: &str = "gantrycd.refresh";

/// The command that returns each stack's state file and its age.
pub(crate) const STATUS_COMMAND: &str = "gantrycd.status";

const REPORT_INTERVAL: Duration = Duration::from_millis(100);

type RunningFetches = Vec<FetchHandle>;

struct FetchHandle {
    token: ProgressToken,
    cancel: CancelToken,
    /// The roots of the repositories being fetched.
    roots: Vec<Arc<Path>>,
    /// Whether this is a background poll, which is canceled when the user starts a fetch.
    is_round: bool,
}

pub(crate) struct StateFetcher {
    session: Arc<Session>,
    pub(crate) analysis: Arc<Analysis>,
    /// Held during a fetch, so that only one runs at a time.
    fetch_lock: tokio::sync::Mutex<()>,
    running_fetches: watch::Sender<RunningFetches>,
    /// The saved files that are waiting for a fetch on save.
    saved_files: Mutex<BTreeSet<Arc<Path>>>,
    /// Cancels all fetches when the server exits.
    shutdown: CancelToken,
    consents: Consents,
    logins: Logins,
    /// The fetch history of each repository, keyed by its root.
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

    pub(crate) fn history(&self, root: &Arc<Path>) -> MappedMutexGuard<'_, FetchHistory> {
        MutexGuard::map(self.histories.lock(), |all| {
            all.entry(root.clone()).or_default()
        })
    }

    /// Rereads the user's saved answer for a repository and updates its history to match. Returns
    /// whether they chose to keep its state current.
    fn sync_consent(&self, root: &Arc<Path>) -> bool {
        let is_kept_current = self.consents.read(root).answer == Some(Answer::Keep);
        self.history(root).is_kept_current = is_kept_current;
        is_kept_current
    }

    /// Cancels the fetch whose progress is reported under `token`.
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

    /// Cancels all fetches, and waits until they and their programs have stopped.
    pub(crate) async fn shut_down(&self) {
        self.shutdown.cancel();
        let mut running = self.running_fetches.subscribe();
        _ = running.wait_for(Vec::is_empty).await;
    }
}

/// A guard that keeps a fetch listed in `running_fetches` until it is dropped.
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
    // Store the answer first, so that a refusal doesn't have to wait for a running fetch.
    if let Some(answer) = request.answer {
        store_answer(&fetcher, &mut request, answer).await?;
        if answer == Answer::Never {
            return Ok(Value::Null);
        }
    }
    let cancel = fetcher.shutdown.child_token();
    // Cancel the fetch if the client cancels the command.
    let _guard = cancel.clone().drop_guard();
    tasks::spawn_with_result(fetch_and_report(fetcher, request, cancel, token)).await?
}

/// Saves the user's answer to the fetch prompt, and limits `request` to the repository that the
/// answer applies to. A refusal also cancels any running fetch of that workspace.
async fn store_answer(
    fetcher: &StateFetcher,
    request: &mut FetchRequest,
    answer: Answer,
) -> Result<(), CommandError> {
    let view = fetcher.analysis.view().await;
    let snapshots = request.select_workspaces(&view)?;
    let root = &snapshots.first().ok_or(CommandError::NoWorkspace)?.root;
    let repository = request.limit_to_answered(fetcher, root);
    let stored = fetcher
        .consents
        .update(&repository, |consent| consent.answer = Some(answer));
    if answer == Answer::Never {
        fetcher.cancel_if(|fetch| fetch.roots.contains(root));
    }
    // Problems recorded under the previous answer no longer apply, so clear them from the status
    // too.
    *fetcher.history(root) = FetchHistory::default();
    fetcher.sync_consent(root);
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
    // A background poll may be stuck on a lost connection, so cancel it instead of waiting.
    fetcher.cancel_if(|fetch| fetch.is_round);
    let _lock = fetcher.fetch_lock.lock().await;
    let view = fetcher.analysis.view().await;
    let mut targets = request.targets(&fetcher, &view)?;
    // With only one repository open, an explicit command clearly refers to it and overrides a
    // refusal. A request with an answer doesn't, because that answer already replaced any older
    // refusal, so one that exists now takes precedence.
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
        // Allow background polls to contact these backends. If this can't be saved, the next
        // session's status just reports them as new.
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

/// Fetches state and then modules while showing progress, and has the session reload the files that
/// were written. With `force`, cached state is overwritten even if the backend contradicts it.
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

/// Changes the outcome from a failure to "no state" wherever `force` deleted the cached state of a
/// Terraform workspace that no longer exists. The user asked for that, so it isn't an error.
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

/// Reports how many stacks have been fetched, until the sender of `counts` is dropped.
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
