//! Fetches states and modules for the editor: by command, after a save, or regularly.
//!
//! Only one fetch runs at a time. If the editor does not trust the workspace, no program runs in
//! it. All programs end with the server.

mod request;
mod summary;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};
use std::time::{Duration, SystemTime};

use gantrycd_network::fetch::{
    CancelToken, FetchOutcome, FetchProgress, FetchRun, FetchSummary, PackageRun, PackageSummary,
    StackFilter, find_package_requests, stack_states_json,
};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tower_lsp::ls_types::{MessageType, ProgressToken};

use super::command_error::CommandError;
use super::file_watcher::FileChanges;
use super::notice::show_notice;
use super::session::Session;
use request::{FetchRequest, WorkspaceTargets};
use summary::RefreshSummary;

/// Fetches states and modules. Its argument is `{ "stacks": [NAME…] | "all" | "changed", "workspaces": [NAME…]
/// | "all", "force": true }`. All members are optional.
pub(super) const REFRESH_COMMAND: &str = "gantrycd.refresh";

/// Returns the state file of each stack, and its age.
pub(super) const STATUS_COMMAND: &str = "gantrycd.status";

const REPORT_INTERVAL: Duration = Duration::from_millis(100);

/// How often the server checks whether a regular fetch is due.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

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

    fn is_trusted(&self) -> bool {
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
    let request = FetchRequest::from_argument(&argument)?;
    if !session.state_fetcher.is_trusted() {
        return Err(CommandError::NotTrusted);
    }
    let cancel = session.state_fetcher.shutdown.child_token();
    // ends the fetch if the client cancels the command
    let _guard = cancel.clone().drop_guard();
    let task = tokio::spawn(async move {
        let _lock = session.state_fetcher.fetch_lock.lock().await;
        let targets = request.targets(&*session.view().await)?;
        let summary = fetch(&session, targets, request.force, &cancel, token).await;
        session.show_summary(&summary).await;
        Ok(summary.to_json())
    });
    task.await?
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
    force: bool,
    cancel: &CancelToken,
    client_token: Option<ProgressToken>,
) -> RefreshSummary {
    let is_own_token = client_token.is_none();
    let token = client_token.unwrap_or_else(next_token);
    let _running = RunningFetch::new(&session.state_fetcher, token.clone(), cancel);
    let counts = watch::Sender::new((0, 0));
    let progress = show_progress(session.clone(), token, is_own_token, counts.subscribe());
    let progress_task = tokio::spawn(progress);
    let (mut results, mut modules) = (Vec::new(), PackageSummary::default());
    for workspace in workspace_targets {
        let (done, total) = *counts.borrow();
        let run = FetchRun {
            snapshot: workspace.snapshot.clone(),
            targets: workspace.states,
            settings: workspace.settings.clone(),
            force,
            always_init: false,
            cancel: cancel.clone(),
        };
        let report = |progress: FetchProgress| {
            if !progress.is_listing {
                counts.send_replace((done + progress.done, total + progress.total));
            }
        };
        results.extend(run.run(report).await.results);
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
    _ = progress_task.await;
    RefreshSummary {
        states: FetchSummary { results },
        modules,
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
    /// Shows the summary and the first failure of a fetch, and logs all failures.
    async fn show_summary(&self, summary: &RefreshSummary) {
        self.log_failures(summary);
        let mut failures = summary.failures();
        let (kind, first) = match failures.next() {
            Some((stack, failure)) => (MessageType::WARNING, format!(": {stack}: {failure}")),
            None => (MessageType::INFO, String::new()),
        };
        let more = failures
            .next()
            .map_or("", |_| " (the others are in the log)");
        let message = format!("gantrycd: {summary}{first}{more}");
        show_notice(&self.client, kind, &message).await;
    }

    fn log_failures(&self, summary: &RefreshSummary) {
        let failures = summary
            .failures()
            .map(|(stack, failure)| format!("\n{stack}: {failure}"));
        let notes = summary.states.results.iter().filter_map(|result| {
            let note = result.note.as_ref()?;
            Some(format!("\n{}: {note}", result.name))
        });
        let lines: String = failures.chain(notes).collect();
        if !lines.is_empty() {
            self.log_to_client(MessageType::WARNING, format!("refresh: {summary}{lines}"));
        }
    }

    /// Fetches the states and modules of the stacks that use a saved file, if the user has enabled that.
    pub(super) fn fetch_after_save(self: &Arc<Self>, path: &Path) {
        let is_enabled = self.view.borrow().editor_settings.states.refresh_on_save;
        if !is_enabled || !self.state_fetcher.is_trusted() {
            return;
        }
        self.state_fetcher.saved_files.lock().insert(path.into());
        tokio::spawn(self.clone().fetch_saved());
    }

    async fn fetch_saved(self: Arc<Self>) {
        let _lock = self.state_fetcher.fetch_lock.lock().await;
        let saved_files = std::mem::take(&mut *self.state_fetcher.saved_files.lock());
        if saved_files.is_empty() {
            return;
        }
        let view = self.view().await;
        let Ok(mut workspace_targets) = FetchRequest::all().targets(&view) else {
            return;
        };
        for workspace in &mut workspace_targets {
            let snapshot = &workspace.snapshot;
            let files = saved_files.iter().filter_map(|path| snapshot.file(path));
            let stacks = files.flat_map(|file| snapshot.stacks_of(file));
            let directories: BTreeSet<_> = stacks
                .map(|index| snapshot.stacks.lazy(index).directory.clone())
                .collect();
            (workspace.states).retain(|target| directories.contains(&target.directory));
            let names = directories.iter().map(|it| it.to_string_lossy().into());
            let stacks = StackFilter::Named(names.collect());
            workspace.modules = find_package_requests(snapshot, &workspace.settings, &stacks);
        }
        self.fetch_in_background(workspace_targets).await;
    }

    /// Fetches states without a message for the user. Failures are only logged.
    async fn fetch_in_background(self: &Arc<Self>, workspace_targets: Vec<WorkspaceTargets>) {
        let has_work = |it: &WorkspaceTargets| !it.states.is_empty() || !it.modules.is_empty();
        if workspace_targets.iter().any(has_work) {
            let cancel = self.state_fetcher.shutdown.child_token();
            let summary = fetch(self, workspace_targets, false, &cancel, None).await;
            self.log_failures(&summary);
        }
    }
}

/// Fetches all states at the interval that the user has set, until the process ends.
pub(super) async fn run_periodic_fetch(session: Arc<Session>) {
    let mut timer = FetchTimer(Instant::now());
    loop {
        sleep(POLL_INTERVAL).await;
        let interval = session
            .view
            .borrow()
            .editor_settings
            .states
            .refresh_interval();
        if !timer.is_due(interval, Instant::now()) || !session.state_fetcher.is_trusted() {
            continue;
        }
        let _lock = session.state_fetcher.fetch_lock.lock().await;
        let view = session.view().await;
        if let Ok(workspace_targets) = FetchRequest::all().targets(&view) {
            session.fetch_in_background(workspace_targets).await;
        }
    }
}

/// When the last regular fetch started, or when the user enabled regular fetches.
struct FetchTimer(Instant);

impl FetchTimer {
    /// Returns whether a fetch is due, and starts the next interval then.
    fn is_due(&mut self, interval: Option<Duration>, now: Instant) -> bool {
        let is_due = interval.is_some_and(|interval| now.duration_since(self.0) >= interval);
        if is_due || interval.is_none() {
            self.0 = now;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fetches_at_the_set_interval() {
        let start = Instant::now();
        let mut timer = FetchTimer(start);
        let mut fetch_count = |from: u64, to: u64, minutes: Option<u64>| {
            let interval = minutes.map(|it| Duration::from_secs(60 * it));
            let polls = (from..to).map(|minute| start + Duration::from_secs(60 * minute));
            polls.filter(|it| timer.is_due(interval, *it)).count()
        };
        assert_eq!(fetch_count(0, 60, None), 0);
        assert_eq!(
            fetch_count(60, 69, Some(10)),
            0,
            "the interval starts when the user enables it"
        );
        assert_eq!(fetch_count(69, 120, Some(10)), 6);
        assert_eq!(fetch_count(120, 180, None), 0);
    }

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
