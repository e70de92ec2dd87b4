//! Fetches states and modules for the editor: by command, after a save, regularly, or to keep them
//! current.
//!
//! Only one fetch runs at a time. If the editor does not trust the workspace, no program runs in
//! it. All programs end with the server.

mod consent;
mod failures;
mod keep_current;
mod request;
mod settings;
mod summary;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};
use std::time::{Duration, SystemTime};

use gantrycd_inputs::project::StackId;
use gantrycd_network::fetch::{
    CancelToken, FetchOutcome, FetchProgress, FetchRun, FetchSummary, PackageRun, PackageSummary,
    stack_states_json,
};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tower_lsp::ls_types::{Command, MessageType, ProgressToken, ShowDocumentParams};

use super::command_error::CommandError;
use super::file_watcher::FileChanges;
use super::help_pages::{cache_directory, write_file};
use super::notice::{ask, show_notice};
use super::session::Session;
use super::uri::uri_of;
use consent::{Answer, Consent};
use failures::Failures;
pub(super) use keep_current::keep_current;
use request::{FetchRequest, WorkspaceTargets};
pub(super) use settings::run_periodic_fetch;
use summary::RefreshSummary;

/// Fetches states and modules. Its argument is `{ "stacks": [NAME…] | "all" | "changed", "workspaces": [NAME…]
/// | "all", "force": true, "answer": "keep" | "once" | "never" }`. All members are optional.
pub(super) const REFRESH_COMMAND: &str = "gantrycd.refresh";

/// Returns the state file of each stack, and its age.
pub(super) const STATUS_COMMAND: &str = "gantrycd.status";

const REPORT_INTERVAL: Duration = Duration::from_millis(100);

const RETRY: &str = "Retry";
const SHOW_LOG: &str = "Show Log";

#[derive(Clone, Copy, PartialEq, Eq)]
enum FetchMode {
    Usual,
    /// It may replace a stored state that is newer, or has another lineage.
    Forced,
    /// It starts no tool, and shows no progress.
    Unattended,
}

type RunningFetches = Vec<(ProgressToken, CancelToken)>;

#[derive(Default)]
pub(super) struct StateFetcher {
    /// Locked during a fetch.
    fetch_lock: tokio::sync::Mutex<()>,
    running_fetches: watch::Sender<RunningFetches>,
    /// Files that were saved since the last fetch.
    saved_files: Mutex<BTreeSet<Arc<Path>>>,
    /// False at first: most editors do not distinguish trusted workspaces.
    is_untrusted: AtomicBool,
    /// Cancels all fetches when the server ends.
    shutdown: CancelToken,
    pub(super) failures: Failures,
    /// The time of the last edit or request, or else of the first question for it.
    last_activity: Mutex<Option<Instant>>,
}

impl StateFetcher {
    /// Removes `trusted` from the editor's settings: editors send it there, but it is no setting.
    pub(super) fn take_trust(&self, settings: &mut Value) {
        let trusted = settings
            .as_object_mut()
            .and_then(|members| members.remove("trusted"));
        if let Some(Value::Bool(trusted)) = trusted {
            self.is_untrusted.store(!trusted, Ordering::SeqCst);
        }
    }

    pub(super) fn note_activity(&self) {
        *self.last_activity.lock() = Some(Instant::now());
    }

    fn idle_time(&self) -> Duration {
        self.last_activity
            .lock()
            .get_or_insert_with(Instant::now)
            .elapsed()
    }

    pub(super) fn is_trusted(&self) -> bool {
        !self.is_untrusted.load(Ordering::SeqCst)
    }

    /// Cancels the fetch whose progress the client shows under this token.
    pub(super) fn cancel(&self, token: &ProgressToken) {
        for (running, cancel) in &*self.running_fetches.borrow() {
            if running == token {
                cancel.cancel();
            }
        }
    }

    /// Cancels everything, and waits until all programs have ended.
    pub(super) async fn shut_down(&self, max_wait: Duration) {
        self.shutdown.cancel();
        let mut running = self.running_fetches.subscribe();
        _ = timeout(max_wait, running.wait_for(Vec::is_empty)).await;
    }
}

/// Registers a fetch while it runs.
struct RunningFetch<'a> {
    fetcher: &'a StateFetcher,
    token: ProgressToken,
}

impl<'a> RunningFetch<'a> {
    fn new(fetcher: &'a StateFetcher, token: ProgressToken, cancel: &CancelToken) -> Self {
        let entry = (token.clone(), cancel.clone());
        fetcher
            .running_fetches
            .send_modify(|running| running.push(entry));
        Self { fetcher, token }
    }
}

impl Drop for RunningFetch<'_> {
    fn drop(&mut self) {
        let remove =
            |running: &mut RunningFetches| running.retain(|running| running.0 != self.token);
        self.fetcher.running_fetches.send_modify(remove);
    }
}

/// Executes `gantrycd.refresh`.
pub(super) async fn execute_refresh(
    session: Arc<Session>,
    argument: Value,
    token: Option<ProgressToken>,
) -> Result<Value, CommandError> {
    fetch_for_user(session, FetchRequest::from_argument(&argument)?, token).await
}

/// The command that fetches everything.
pub(super) fn fetch_command(title: &str) -> Command {
    let arguments = vec![json!({ "workspaces": "all" })];
    Command::new(
        title.to_owned(),
        REFRESH_COMMAND.to_owned(),
        Some(arguments),
    )
}

/// A button has no caller that could show an error.
async fn fetch_for_button(session: Arc<Session>, request: FetchRequest) {
    if let Err(error) = fetch_for_user(session.clone(), request, None).await {
        show_notice(
            &session.client,
            MessageType::WARNING,
            &format!("gantrycd: {error}"),
        )
        .await;
    }
}

async fn fetch_for_user(
    session: Arc<Session>,
    request: FetchRequest,
    token: Option<ProgressToken>,
) -> Result<Value, CommandError> {
    if !session.state_fetcher.is_trusted() {
        return Err(CommandError::NotTrusted);
    }
    let cancel = session.state_fetcher.shutdown.child_token();
    // ends the fetch if the client cancels the command
    let _guard = cancel.clone().drop_guard();
    let task = tokio::spawn(async move {
        let _lock = session.state_fetcher.fetch_lock.lock().await;
        let targets = request.targets(&*session.complete_view().await)?;
        let is_refused = request.answer == Some(Answer::Never);
        for workspace in &targets {
            let accepted = if is_refused {
                &[]
            } else {
                &workspace.states[..]
            };
            // Without an answer, the record only spares the user a later offer.
            if let Err(error) = Consent::record(&workspace.snapshot.root, request.answer, accepted)
                && request.answer.is_some()
            {
                let message =
                    format!("gantrycd cannot store your answer, so it will ask again: {error}");
                show_notice(&session.client, MessageType::WARNING, &message).await;
            }
        }
        if is_refused {
            return Ok(Value::Null);
        }
        let mode = if request.force {
            FetchMode::Forced
        } else {
            FetchMode::Usual
        };
        let summary = fetch(&session, targets, mode, &cancel, token).await;
        session.log_failures(&summary);
        if summary.failures().next().is_some() {
            report_failure(&session, request, &summary);
        } else {
            show_notice(
                &session.client,
                MessageType::INFO,
                &format!("gantrycd: {summary}"),
            )
            .await;
        }
        Ok(summary.to_json())
    });
    task.await?
}

/// Says what to do about the failures of a fetch, without waiting for the user.
fn report_failure(session: &Arc<Session>, request: FetchRequest, summary: &RefreshSummary) {
    let (message, log) = (summary.describe_failure(), summary.log());
    let session = session.clone();
    tokio::spawn(async move {
        let count = 1 + usize::from(session.capabilities().shows_documents);
        match ask(
            &session,
            MessageType::WARNING,
            &message,
            &[RETRY, SHOW_LOG][..count],
        )
        .await
        {
            Some(RETRY) => fetch_for_button(session, request).await,
            Some(_) => show_log(&session, &log.unwrap_or_default()).await,
            None => {}
        }
    });
}

/// The protocol cannot open the client's own log.
async fn show_log(session: &Session, text: &str) {
    let path = cache_directory().and_then(|it| write_file(&it, "fetch.log", text).ok());
    let Some(uri) = path.as_deref().and_then(uri_of) else {
        return show_notice(&session.client, MessageType::WARNING, text).await;
    };
    let params = ShowDocumentParams {
        uri,
        external: Some(false),
        take_focus: Some(true),
        selection: None,
    };
    _ = session.client.show_document(params).await;
}

/// Executes `gantrycd.status`.
pub(super) async fn execute_status(session: Arc<Session>) -> Value {
    let view = session.view().await;
    let now = SystemTime::now();
    let stacks = view.snapshots().flat_map(|snapshot| {
        let settings = snapshot.merged_settings(&view.editor_settings);
        stack_states_json(snapshot, &settings.states, now)
    });
    json!({ "version": 1, "stacks": stacks.collect::<Vec<_>>() })
}

/// Fetches states and then modules, shows the progress, and reloads the files that were written.
async fn fetch(
    session: &Arc<Session>,
    workspace_targets: Vec<WorkspaceTargets>,
    mode: FetchMode,
    cancel: &CancelToken,
    client_token: Option<ProgressToken>,
) -> RefreshSummary {
    let is_own_token = client_token.is_none();
    let token = client_token.unwrap_or_else(next_token);
    let _running = RunningFetch::new(&session.state_fetcher, token.clone(), cancel);
    let counts = watch::Sender::new((0, 0));
    let (force, is_unattended) = (mode == FetchMode::Forced, mode == FetchMode::Unattended);
    let progress = show_progress(session.clone(), token, is_own_token, counts.subscribe());
    let progress_task = (!is_unattended).then(|| tokio::spawn(progress));
    let (mut results, mut modules, mut advice) = (Vec::new(), PackageSummary::default(), None);
    for workspace in workspace_targets {
        let (done, total) = *counts.borrow();
        let run = FetchRun {
            snapshot: workspace.snapshot.clone(),
            targets: workspace.states,
            settings: workspace.settings.clone(),
            force,
            always_init: false,
            is_unattended,
            cancel: cancel.clone(),
        };
        let report = |progress: FetchProgress| {
            if !progress.is_listing {
                counts.send_replace((done + progress.done, total + progress.total));
            }
        };
        let (fetched, failures) = (run.run(report).await, &session.state_fetcher.failures);
        failures.record(&workspace.snapshot.root, &fetched);
        let has_failed = |id: StackId| fetched.failures().any(|(name, _)| name == id.name());
        advice = advice.or_else(|| failures.describe(&workspace.snapshot, has_failed));
        results.extend(fetched.results);
        let run = PackageRun {
            snapshot: workspace.snapshot,
            requests: workspace.modules,
            settings: workspace.settings,
            force,
            cancel: cancel.clone(),
        };
        modules.results.extend(run.run(|_, _| {}).await.results);
    }
    drop(counts);
    let mut written = Vec::from_iter(modules.written_files().cloned());
    for result in &results {
        if let FetchOutcome::Fetched { path, .. } = &result.outcome {
            written.push(path.clone());
        }
        written.extend_from_slice(&result.changed_files);
    }
    session.add_file_changes(FileChanges::from_paths(written));
    if let Some(task) = progress_task {
        _ = task.await;
    }
    RefreshSummary {
        states: FetchSummary { results },
        modules,
        advice,
    }
}

fn next_token() -> ProgressToken {
    static TOKENS: AtomicI32 = AtomicI32::new(0);
    let token = TOKENS.fetch_add(1, Ordering::Relaxed);
    ProgressToken::String(format!("gantrycd-refreshing-{token}"))
}

/// Shows how many stacks are done until the sender of `counts` is dropped.
async fn show_progress(
    session: Arc<Session>,
    token: ProgressToken,
    is_own_token: bool,
    mut counts: watch::Receiver<(usize, usize)>,
) {
    let client = &session.client;
    if is_own_token
        && (!session.capabilities().shows_progress
            || client
                .create_work_done_progress(token.clone())
                .await
                .is_err())
    {
        return;
    }
    let progress = client.progress(token, "gantrycd: refreshing states");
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
        sleep(REPORT_INTERVAL).await;
    }
    progress.finish().await;
}

impl Session {
    fn log_failures(&self, summary: &RefreshSummary) {
        if let Some(log) = summary.log() {
            self.log_to_client(MessageType::WARNING, log);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trust_is_not_a_setting() {
        let fetcher = StateFetcher::default();
        let mut settings = json!({ "checks": {}, "trusted": false });
        fetcher.take_trust(&mut settings);
        assert_eq!(settings, json!({ "checks": {} }));
        assert!(!fetcher.is_trusted());
        fetcher.take_trust(&mut json!({ "checks": {} }));
        assert!(!fetcher.is_trusted(), "without `trusted`, nothing changes");
        fetcher.take_trust(&mut json!({ "trusted": true }));
        assert!(fetcher.is_trusted());
        fetcher.take_trust(&mut json!(null));
    }
}
