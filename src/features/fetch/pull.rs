//! Fetches one stack's state and caches it as an *inventory*, the subset of the state that the
//! analysis needs.
//!
//! [`fetch_stack`] first tries to read the backend directly over HTTP. If that isn't possible, it
//! falls back to running `state pull` with Terraform, OpenTofu or Terragrunt. When a fetch fails,
//! the previously cached state is kept. This module also defines the result and failure types for
//! fetches.

use std::io::{self, BufRead as _, BufReader, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{MAX_NAMES, join_first, quote};
use gantrycd_inputs::project::{DEFAULT_WORKSPACE, StackId, WorkspaceScheme};
use gantrycd_inputs::settings::Tool;
use gantrycd_inputs::state::{self, ReadError, SourceVersion, State};
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::Instant;

use super::command::{StdoutReader, ToolCall, ToolCommand, ToolExit, run_tool};
use super::deleted_workspaces::accept_deletion;
use super::direct::{
    self, DirectError, DirectRead, DirectResult, Obstacle, ServiceClient, SharedBuckets,
};
use super::init::{
    SET_VARIABLES, initialize, initialize_unit_copy, may_run_in_directory, not_initialized_message,
};
use super::inventories::{discard_inventory, mark_outdated, record_absent_state, write_inventory};
use super::schemas::RequestedSchemas;
use super::targets::{FetchTarget, relative_directory};
use super::terragrunt::{self, UnitRunLock};
use super::tool::InstalledTools;
use super::unresponsive_servers::UnresponsiveServers;
use super::workspaces::{
    initialize_and_list, search_other_workspaces, search_other_workspaces_directly,
    workspace_variable,
};
use super::{CancelToken, tool_errors};

/// OpenTofu's errors if a variable in a `backend` or `encryption` block has no value.
const NO_VALUE: [&str; 2] = ["Unable to compute static value", "Failed to request input"];

/// The maximum size of the output of `workspace list`.
const MAX_LIST_BYTES: u64 = 4 * 1024 * 1024;

/// The context shared by all stacks in a run.
pub(super) struct FetchContext {
    pub(super) snapshot: Snapshot,
    pub(super) tools: InstalledTools,
    pub(super) client: ServiceClient,
    pub(super) buffers: direct::BodyBuffers,
    pub(super) schemas: RequestedSchemas,
    pub(super) unit_turns: UnitRunLock,
    pub(super) shared_buckets: SharedBuckets,
    pub(super) unresponsive_servers: UnresponsiveServers,
    /// Limits how many stacks run an external program at once.
    pub(super) tool_turns: Semaphore,
    /// How many stacks are fetched concurrently.
    pub(super) parallelism: usize,
    /// The timeout for each stack.
    pub(super) timeout: Duration,
    pub(super) force: bool,
    pub(super) always_init: bool,
    /// Set once Terraform or OpenTofu has been run to renew an expired AWS SSO token.
    pub(super) token_renewal: OnceCell<()>,
    pub(super) cancel: CancelToken,
    /// Values to mask in error messages from external programs.
    pub(super) secrets: Vec<String>,
}

/// The result of fetching one stack.
#[derive(Debug)]
pub struct StackResult {
    /// The stack's name.
    pub name: Box<str>,
    /// The stack's ID. For a Terraform workspace that isn't a known stack yet, this is another
    /// stack with the same backend.
    pub stack: StackId,
    pub outcome: FetchOutcome,
    /// Why the state can't be read directly, which prevents background polling.
    pub obstacle: Option<Obstacle>,
    /// The absolute paths of any other files that were written or deleted, such as provider
    /// schemas.
    pub changed_files: Vec<PathBuf>,
    /// Extra information for the user, such as a problem with provider schemas, old cached state or
    /// Terraform workspaces.
    pub note: Option<String>,
    /// Whether listing the workspaces failed, so the state may be in one that we don't know about.
    pub(super) is_unlisted: bool,
}

/// The outcome of fetching a stack's state.
#[derive(Debug)]
pub enum FetchOutcome {
    /// The state was cached, or the existing cache was confirmed to be current.
    Fetched {
        /// The absolute path of the inventory.
        path: PathBuf,
        serial: Option<u64>,
        lineage: Option<String>,
        /// The number of resource instances in the state.
        rows: usize,
        /// Whether the cached state was still current, so only its timestamp was updated.
        is_unchanged: bool,
    },
    /// The stack has no state yet.
    NoState,
    /// The backend no longer lists this workspace and `gantrycd.hcl` doesn't declare it, so its
    /// cached state is no longer used.
    Deleted,
    /// The state wasn't read, because reading it might have created it or because Terragrunt
    /// excludes the unit. The result's note says what to do. Background polls also skip any state
    /// that they can't read directly.
    Skipped,
    /// The user canceled the run.
    Cancelled,
    /// The fetch failed. Any previously cached state is kept.
    Failed(FetchFailure),
}

/// Why fetching state or downloading a module failed.
#[derive(Clone, Debug)]
pub struct FetchFailure {
    pub kind: FailureKind,
    /// What went wrong and how to fix it, without a trailing period.
    pub(crate) message: String,
    /// The external program's own error message with secrets masked, or an empty string.
    pub(crate) tool_message: String,
    /// Whether the failure shows that the backend's state is gone or differs from the cached state.
    pub(super) invalidates_cached_state: bool,
}

impl std::fmt::Display for FetchFailure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)?;
        if !self.tool_message.is_empty() {
            write!(f, ": {}", self.tool_message)?;
        }
        Ok(())
    }
}

/// The category of a [`FetchFailure`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[allow(missing_docs)] // The names are self-explanatory.
pub enum FailureKind {
    NotInitialized,
    NoCredentials,
    TimedOut,
    ToolMissing,
    NoWorkspace,
    Unreadable,
    OlderState,
    OtherLineage,
    NotWritten,
    Failed,
}

impl FailureKind {
    /// Whether the state was received but will only be cached with `--force`.
    pub fn needs_force(self) -> bool {
        matches!(self, Self::OlderState | Self::OtherLineage)
    }

    /// Returns the phrase that follows a count in a summary, as in `2 not initialized`.
    pub(super) fn describe(self) -> &'static str {
        match self {
            FailureKind::NotInitialized => "not initialized",
            FailureKind::NoCredentials => "without credentials",
            FailureKind::TimedOut => "timed out",
            FailureKind::ToolMissing => "missing a required program",
            FailureKind::NoWorkspace => "with no such workspace",
            FailureKind::OlderState => "older than the cached state",
            FailureKind::OtherLineage => "with a different lineage",
            FailureKind::NotWritten => "not saved",
            FailureKind::Unreadable | FailureKind::Failed => self.as_str(),
        }
    }

    /// Returns the `kind` value in the language server's JSON. Clients may match on these strings,
    /// so they must not change.
    pub fn as_str(self) -> &'static str {
        match self {
            FailureKind::NotInitialized => "not initialised",
            FailureKind::NoCredentials => "no credentials",
            FailureKind::TimedOut => "timeout",
            FailureKind::ToolMissing => "tool missing",
            FailureKind::NoWorkspace => "no such workspace",
            FailureKind::Unreadable => "unreadable",
            FailureKind::OlderState => "older than the stored state",
            FailureKind::OtherLineage => "of another lineage",
            FailureKind::NotWritten => "not written",
            FailureKind::Failed => "other",
        }
    }
}

impl StackResult {
    pub(super) fn new(target: &FetchTarget, outcome: FetchOutcome) -> Self {
        Self {
            name: target.name.clone(),
            stack: target.stack.id,
            outcome,
            obstacle: None,
            changed_files: Vec::new(),
            note: target.note.clone(),
            is_unlisted: false,
        }
    }

    pub(super) fn add_note(&mut self, note: Option<String>) {
        self.note = match (self.note.take(), note) {
            (Some(first), Some(second)) => Some(format!("{first}; {second}")),
            (first, second) => first.or(second),
        };
    }

    /// Records why the state couldn't be read directly.
    pub(super) fn explain(&mut self, error: &DirectError) {
        self.obstacle = error.to_obstacle();
        let note = error.explain(&mut self.outcome);
        self.add_note(note);
    }
}

impl FetchFailure {
    pub(super) fn new(kind: FailureKind, message: impl Into<String>) -> Self {
        Self {
            kind,
            message: message.into(),
            tool_message: String::new(),
            invalidates_cached_state: false,
        }
    }

    pub(super) fn invalidating_cached_state(self) -> Self {
        Self {
            invalidates_cached_state: true,
            ..self
        }
    }
}

impl FetchOutcome {
    /// Whether the backend gave a definite answer: it sent the state, confirmed the cached state,
    /// or reported that there is none.
    pub fn is_answer(&self) -> bool {
        matches!(self, Self::Fetched { .. } | Self::NoState)
    }

    pub(super) fn invalidates_cached_state(&self) -> bool {
        matches!(self, Self::Failed(failure) if failure.invalidates_cached_state)
    }
}

impl From<FetchFailure> for FetchOutcome {
    fn from(failure: FetchFailure) -> Self {
        FetchOutcome::Failed(failure)
    }
}

/// Fetches and caches a stack's state and, where possible, its provider schemas.
pub(super) async fn fetch_stack(context: Arc<FetchContext>, target: FetchTarget) -> StackResult {
    let mut result = fetch_state(&context, &target).await;
    accept_deletion(&context, &target, &mut result).await;
    match result.outcome {
        FetchOutcome::NoState if result.is_unlisted => {
            mark_outdated(&context, &target.name, &mut result);
            let note = "its state may be in another workspace, so it isn't assumed to be \
                undeployed: grant permission to list workspaces, or name its workspace with \
                `--workspace NAME` (which can be `default`)";
            result.add_note(Some(note.to_owned()));
        }
        FetchOutcome::NoState => record_absent_state(&context, &target, &mut result),
        FetchOutcome::Failed(ref failure)
            if failure.kind == FailureKind::NoWorkspace && !target.is_default_workspace() =>
        {
            discard_inventory(&context, &target.name, context.force, &mut result);
        }
        FetchOutcome::Fetched { .. } if may_read_schemas(&target) => {
            // The providers are installed in the stack's own directory, not the temporary one.
            let target = FetchTarget {
                temporary: None,
                ..target
            };
            match context.schemas.cache_schemas(&context, &target).await {
                Ok(paths) => result.changed_files = paths,
                Err(error) => result.add_note(Some(format!(
                    "its provider schemas couldn't be read: {error}"
                ))),
            }
        }
        _ => {}
    }
    result
}

/// Whether it is safe to run `providers schema` for a target. That command reads the state that the
/// directory was initialized for. If that belongs to another stack, it may not exist, and some
/// backends would then create it.
fn may_read_schemas(target: &FetchTarget) -> bool {
    let is_own = target.scheme == WorkspaceScheme::Plain || may_run_in_directory(&target.stack);
    // A Terragrunt unit's providers are in Terragrunt's cache, not in its directory.
    is_own && target.stack.unit.is_none()
}

/// Reads the state directly if possible, and otherwise falls back to Terraform or OpenTofu.
async fn fetch_state(context: &Arc<FetchContext>, target: &FetchTarget) -> StackResult {
    let obstacle =
        match with_renewed_token(context, target, || fetch_directly(context, target)).await {
            Ok(result) => return result,
            Err(obstacle) => obstacle,
        };
    if let Some(outcome) = obstacle.final_outcome() {
        // Drop any note about the stack's workspaces, which would just repeat the failure.
        let note = None;
        return StackResult {
            note,
            ..StackResult::new(target, outcome)
        };
    }
    let target = &FetchTarget {
        has_state: matches!(obstacle, DirectError::Encrypted),
        // A named workspace is looked up in the workspace list first, so a denial may have come
        // from listing.
        is_list_denied: target.is_list_denied
            || !target.is_default_workspace() && obstacle.denial().is_some(),
        ..target.clone()
    };
    let mut result = initialize_and_fetch(context, target).await;
    (context.unresponsive_servers).record(target, &obstacle, &result.outcome);
    result.explain(&obstacle);
    result
}

/// Runs a direct read. If the AWS SSO token has expired, runs Terraform or OpenTofu to renew it and
/// then retries. The new token is saved to disk, so one renewal covers all stacks.
pub(super) async fn with_renewed_token<T, F: Future<Output = DirectResult<T>>>(
    context: &FetchContext,
    target: &FetchTarget,
    read: impl Fn() -> F,
) -> DirectResult<T> {
    match read().await {
        Err(DirectError::ExpiredToken(_)) => {}
        result => return result,
    }
    // If renewal fails, each stack falls back to Terraform or OpenTofu and reports its own error.
    let renew = || async { _ = Box::pin(initialize_and_list(context, target)).await };
    context.token_renewal.get_or_init(renew).await;
    read().await
}

async fn fetch_directly(
    context: &Arc<FetchContext>,
    target: &FetchTarget,
) -> DirectResult<StackResult> {
    let outcome = store_if_changed(context, target).await?;
    search_other_workspaces_directly(context, target, outcome).await
}

/// Reads the backend directly and updates the cache, downloading the state only if it has changed.
/// If the backend has no state, the cache is left untouched.
pub(super) async fn store_if_changed(
    context: &Arc<FetchContext>,
    target: &FetchTarget,
) -> DirectResult<FetchOutcome> {
    Ok(match direct::read_state(context, target).await? {
        DirectRead::Missing => FetchOutcome::NoState,
        DirectRead::Unchanged(copy) => copy.renew(&context.snapshot, target),
        DirectRead::New(state, version) => cache_state(context, target, *state, version).await,
    })
}

/// Fetches a target's state with Terraform or OpenTofu, initializing it first if needed. For a
/// Terragrunt unit, tries a copy of its backend before resorting to Terragrunt itself.
async fn initialize_and_fetch(context: &Arc<FetchContext>, target: &FetchTarget) -> StackResult {
    let _turn = context.tool_turns.acquire().await;
    if context.cancel.is_cancelled() {
        return StackResult::new(target, FetchOutcome::Cancelled);
    }
    let deadline = Instant::now() + context.timeout;
    if let Some(copy) = initialize_unit_copy(context, target, deadline).await {
        let result = fetch_with_tool(context, &copy, deadline).await;
        if !matches!(result.outcome, FetchOutcome::Failed(_))
            || result.outcome.invalidates_cached_state()
        {
            return result;
        }
    }
    let deadline = Instant::now() + context.timeout;
    match initialize(context, target, deadline).await {
        Ok(ready) => fetch_with_tool(context, &ready, deadline).await,
        Err(outcome) => StackResult::new(target, outcome),
    }
}

/// Runs `state pull` and caches the result. `target` must already be initialized.
async fn fetch_with_tool(
    context: &Arc<FetchContext>,
    target: &FetchTarget,
    deadline: Instant,
) -> StackResult {
    let outcome = match pull_state(context, target, deadline).await {
        Ok(Some(state)) => cache_state(context, target, state, None).await,
        Ok(None) => FetchOutcome::NoState,
        Err(outcome) => outcome,
    };
    match outcome {
        FetchOutcome::Skipped => StackResult {
            note: Some(terragrunt::SKIPPED_NOTE.to_owned()),
            ..StackResult::new(target, outcome)
        },
        outcome => search_other_workspaces(context, target, outcome, deadline).await,
    }
}

/// Runs `state pull`. Returns `None` if the stack has no state yet.
async fn pull_state(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Result<Option<State>, FetchOutcome> {
    // Check that the workspace exists, because `state pull` would otherwise create it.
    if !target.is_default_workspace() && !target.workspace_exists {
        let names = list_workspaces(context, target, deadline).await?;
        if names == [DEFAULT_WORKSPACE] && (target.is_list_denied || target.has_state) {
            let message = "your credentials don't have permission to list workspaces, and \
                Terraform or OpenTofu can only read a listed workspace: grant that permission";
            return Err(FetchFailure::new(FailureKind::NoCredentials, message).into());
        }
        if is_new_workspace(context, target, &names) {
            return Ok(None);
        }
        if let Some(failure) = missing_workspace(context, target, &names) {
            return Err(failure.into());
        }
    }
    if target.runs_terragrunt() {
        return terragrunt::pull_state(context, target, deadline).await;
    }
    let read = |stdout: &mut StdoutReader| state::read_stream(skip_warnings(stdout)?);
    let (tool, read) = run_stack_tool(context, target, ToolCommand::State, deadline, read).await?;
    match read {
        Ok(state) => Ok(Some(state)),
        Err(ReadError::Empty) => Ok(None),
        Err(ReadError::FileFault(problem)) => {
            let message = format!(
                "`{} state pull` didn't print valid state: {problem}",
                tool.as_str()
            );
            Err(FetchFailure::new(FailureKind::Unreadable, message).into())
        }
    }
}

/// Whether a workspace declared in `gantrycd.hcl` simply hasn't been created yet, given the `names`
/// that the backend lists. If one of those isn't a known stack, the declared name may be a typo for
/// it, so this returns `false`.
pub(super) fn is_new_workspace(
    context: &FetchContext,
    target: &FetchTarget,
    names: &[String],
) -> bool {
    let snapshot = &context.snapshot;
    let is_other_stack = |name: &String| {
        **name != *target.workspace
            && snapshot
                .stack_id(&target.with_workspace(name).name)
                .is_some()
    };
    let stack = snapshot
        .stack_id(&target.name)
        .map(|id| snapshot.stacks.lazy(id));
    stack.is_some_and(|it| it.is_declared && it.local_state().is_none())
        && names
            .iter()
            .all(|name| name == DEFAULT_WORKSPACE || is_other_stack(name))
}

/// Returns a failure if the target's workspace isn't among the `names` that the backend lists.
pub(super) fn missing_workspace(
    context: &FetchContext,
    target: &FetchTarget,
    names: &[String],
) -> Option<FetchFailure> {
    if names.iter().any(|name| **name == *target.workspace) {
        return None;
    }
    let message = format!(
        "there is no workspace `{}` in {}: {}",
        target.workspace,
        relative_directory(&context.snapshot, target),
        describe_workspaces(names)
    );
    Some(FetchFailure::new(FailureKind::NoWorkspace, message).invalidating_cached_state())
}

async fn cache_state(
    context: &Arc<FetchContext>,
    target: &FetchTarget,
    state: State,
    version: Option<SourceVersion>,
) -> FetchOutcome {
    if is_empty_state(&state) {
        return FetchOutcome::NoState;
    }
    let context = context.clone();
    let target = target.clone();
    let write = move || write_inventory(&context.snapshot, &target, state, version, context.force);
    match tokio::task::spawn_blocking(write).await {
        Ok(written) => written.unwrap_or_else(FetchOutcome::Failed),
        Err(error) => FetchFailure::new(FailureKind::NotWritten, error.to_string()).into(),
    }
}

/// Whether this is the blank state that some backends return for a stack that has none.
fn is_empty_state(state: &State) -> bool {
    state.lineage.as_deref().unwrap_or_default().is_empty() && state.rows.is_empty()
}

/// Lists the Terraform workspaces of a stack's directory by running `workspace list`.
pub(super) async fn list_workspaces(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Result<Vec<String>, FetchOutcome> {
    if target.runs_terragrunt() {
        return terragrunt::list_workspaces(context, target, deadline).await;
    }
    let command = ToolCommand::Workspaces;
    let (tool, list) = run_stack_tool(context, target, command, deadline, read_list).await?;
    let list = list.map_err(|problem| {
        let message = format!(
            "the output of `{} workspace list` couldn't be read: {problem}",
            tool.as_str()
        );
        FetchFailure::new(FailureKind::Unreadable, message)
    })?;
    Ok(parse_workspaces(&list))
}

/// Skips the CLI configuration warnings that OpenTofu may print before the state or workspace list.
fn skip_warnings(stdout: impl Read) -> io::Result<impl Read> {
    const WARNING: &[u8] = b"\nWarning: ";
    let mut rest = BufReader::new(stdout);
    let mut head = Vec::new();
    rest.by_ref()
        .take(WARNING.len() as u64)
        .read_to_end(&mut head)?;
    if head == WARNING {
        head.clear();
        while !matches!(rest.fill_buf()?, [] | [b'{' | b'*' | b' ', ..]) {
            rest.skip_until(b'\n')?;
        }
    }
    Ok(io::Cursor::new(head).chain(rest))
}

fn read_list(stdout: &mut impl Read) -> Result<String, &'static str> {
    let mut list = Vec::new();
    match skip_warnings(stdout)
        .and_then(|rest| rest.take(MAX_LIST_BYTES + 1).read_to_end(&mut list))
    {
        Ok(length) if length as u64 > MAX_LIST_BYTES => Err("it is too long"),
        _ => String::from_utf8(list).map_err(|_| "it is not UTF-8"),
    }
}

pub(super) fn describe_workspaces(names: &[String]) -> String {
    if names.is_empty() {
        return "the backend lists no workspaces".to_owned();
    }
    let names = join_first(MAX_NAMES, names.len(), names.iter().map(quote));
    format!("the backend has {names}")
}

/// Parses the names from the output of `workspace list`, ignoring any messages that follow a blank
/// line.
fn parse_workspaces(list: &str) -> Vec<String> {
    list.lines()
        .map(str::trim)
        .skip_while(|line| line.is_empty())
        .take_while(|line| !line.is_empty())
        .map(|line| line.trim_start_matches('*').trim())
        .filter(|name| is_workspace_name(name))
        .map(str::to_owned)
        .collect()
}

/// Whether a string is a valid workspace name in Terraform and OpenTofu. Anything else could be a
/// secret, so it must not appear in messages.
pub(super) fn is_workspace_name(text: &str) -> bool {
    let is_allowed = |c: char| c.is_alphanumeric() || "-_.~$&+=:@".contains(c);
    !text.is_empty() && text.chars().all(is_allowed)
}

/// Chooses Terraform or OpenTofu for a stack, and returns the path of the executable too.
pub(super) fn select_tool<'a>(
    context: &'a FetchContext,
    target: &FetchTarget,
) -> Result<(Tool, &'a Path), FetchFailure> {
    let selected = context
        .tools
        .select(&context.snapshot.root, &target.directory, target.tool);
    selected.map_err(|missing| FetchFailure::new(FailureKind::ToolMissing, missing.to_string()))
}

/// Runs a Terraform or OpenTofu command for a stack, parsing its standard output with `read`.
pub(super) async fn run_stack_tool<T: Send + 'static>(
    context: &FetchContext,
    target: &FetchTarget,
    command: ToolCommand,
    deadline: Instant,
    read: impl FnOnce(&mut StdoutReader) -> T + Send + 'static,
) -> Result<(Tool, T), FetchOutcome> {
    let (tool, program) = select_tool(context, target)?;
    let program = (tool.as_str(), program);
    match run_program(context, target, program, command, deadline, read).await {
        Ok(parsed) => Ok((tool, parsed)),
        Err(FetchOutcome::Failed(mut failure)) if failure.kind == FailureKind::NotInitialized => {
            failure.message = not_initialized_message(context, target, tool);
            Err(failure.into())
        }
        Err(outcome) => Err(outcome),
    }
}

/// Runs `program` for a stack and parses its standard output with `read`. Failures are classified
/// and have their secrets masked. `name` is how messages refer to the program.
pub(super) async fn run_program<T: Send + 'static>(
    context: &FetchContext,
    target: &FetchTarget,
    (name, program): (&str, &Path),
    command: ToolCommand,
    deadline: Instant,
    read: impl FnOnce(&mut StdoutReader) -> T + Send + 'static,
) -> Result<T, FetchOutcome> {
    if let Some(failure) = context.unresponsive_servers.find_failure(target) {
        return Err(failure.into());
    }
    let has_run_init = target.temporary.is_some() || target.stack.unit.is_some();
    let call = ToolCall {
        program,
        directory: &target.directory,
        temporary: target.temporary.as_ref().map(|it| it.path()),
        workspace: workspace_variable(target, &command),
        deadline,
        cancel: &context.cancel,
    };
    let output = run_tool(command, call, read).await;
    let (kind, message) = match (output.exit, output.parsed) {
        (ToolExit::Exited(status), Some(parsed)) if status.success() => return Ok(parsed),
        (ToolExit::Cancelled, _) => return Err(FetchOutcome::Cancelled),
        (ToolExit::Exited(status), _) => {
            let kind = match tool_errors::failure_kind(&output.stderr) {
                // `init` has already been run, and many of its own errors mention `init`.
                FailureKind::NotInitialized if has_run_init => FailureKind::Failed,
                kind => kind,
            };
            let message = match kind {
                FailureKind::NoCredentials => "no credentials".to_owned(),
                _ if NO_VALUE.iter().any(|it| output.stderr.contains(it)) => {
                    format!("a value is missing, so {SET_VARIABLES}")
                }
                _ => format!("`{name}` failed ({status})"),
            };
            (kind, message)
        }
        (exit, _) => exit.describe_failure(name, context.timeout),
    };
    let secrets = [&*context.secrets, &*target.secrets].concat();
    Err(FetchOutcome::Failed(FetchFailure {
        tool_message: tool_errors::summarize(&output.stderr, &secrets),
        ..FetchFailure::new(kind, message)
    }))
}

#[cfg(test)]
mod tests {
    use super::{MAX_LIST_BYTES, describe_workspaces, parse_workspaces, read_list};

    #[test]
    fn only_a_warning_is_skipped() {
        let warning =
            "\nWarning: Unable to open CLI configuration file\n\nThe file does not exist.\n";
        let read = |text: &str| read_list(&mut text.as_bytes()).unwrap();
        for output in ["{}\n", "  a\n* default\n", ""] {
            assert_eq!(read(&format!("{warning}{output}")), output);
        }
        assert_eq!(read("another text\n{}"), "another text\n{}");
    }

    #[test]
    fn long_lists_are_refused_or_shortened() {
        let endless = read_list(&mut std::io::repeat(b'x'));
        assert_eq!(endless, Err("it is too long"));
        let longest = "x".repeat(MAX_LIST_BYTES as usize);
        assert_eq!(read_list(&mut longest.as_bytes()), Ok(longest.clone()));
        assert_eq!(read_list(&mut &b"\xff\n"[..]), Err("it is not UTF-8"));
        let many: Vec<_> = (0..12).map(|it| it.to_string()).collect();
        assert_eq!(
            describe_workspaces(&many),
            "the backend has `0`, `1`, `2`, `3`, `4`, `5`, `6`, `7`, `8`, `9` and 2 more"
        );
        assert_eq!(
            describe_workspaces(&many[..2]),
            "the backend has `0` and `1`"
        );
        assert_eq!(describe_workspaces(&[]), "the backend lists no workspaces");
    }

    #[test]
    fn workspace_names_are_parsed() {
        assert_eq!(parse_workspaces("  default\n* dev\n\n"), ["default", "dev"]);
        let overridden = "\n* default\n  dev\n\n\n\nThe active workspace is being overridden using \
                          the TF_WORKSPACE environment\nvariable.\n\n";
        assert_eq!(parse_workspaces(overridden), ["default", "dev"]);
        assert_eq!(parse_workspaces(""), [""; 0]);
        assert_eq!(parse_workspaces("* é-1_x.y~z\n"), ["é-1_x.y~z"]);
        // The output of a different command must not be mistaken for names.
        let state =
            "{\"version\":4,\"password\":\"not-for-you\"}\n  \"token\": \"x\",\n  }\n  a/b\n";
        assert_eq!(parse_workspaces(state), [""; 0]);
    }
}
