//! Decides which of a directory's Terraform workspaces to fetch, and how to select each one when
//! running Terraform or OpenTofu.
//!
//! This takes care, because `state pull` creates a workspace that doesn't exist. Some backends even
//! create state for `default`, so we list their workspaces directly where possible, and HCP
//! Terraform has no `default` at all. An empty `default` also doesn't mean that a stack is
//! undeployed, since its resources may be in other workspaces.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, stream};
use gantrycd_base::text::shell_word;
use gantrycd_inputs::project::{DEFAULT_WORKSPACE, WorkspaceScheme};
use gantrycd_inputs::state::StateFormat;
use tokio::time::Instant;

use super::command::ToolCommand;
use super::deleted_workspaces::retire_if_deleted;
use super::direct::{self, DirectError};
use super::init::{initialize, initialize_unit_copy};
use super::inventories::{discard_inventory, mark_outdated, record_absent_state};
use super::pull::{
    FailureKind, FetchContext, FetchFailure, FetchOutcome, StackResult, describe_workspaces,
    list_workspaces, with_renewed_token,
};
use super::targets::FetchTarget;

const NONE_LISTED: &str = "its backend lists no workspaces";

/// Returns the value of `TF_WORKSPACE` for a command, or `None` to use the directory's selected
/// workspace.
pub(super) fn workspace_variable<'a>(
    target: &'a FetchTarget,
    command: &ToolCommand,
) -> Option<&'a str> {
    use {ToolCommand::*, WorkspaceScheme::*};
    // `init` and `workspace list` must not select a workspace that might not exist.
    match (&target.scheme, command) {
        (_, Terragrunt { .. }) => None,
        (Plain, Init(_) | Workspaces) | (CreatesDefault, Workspaces) => Some(DEFAULT_WORKSPACE),
        (_, Init(_)) | (Single(_) | Matched, Workspaces) => None,
        (Single(name), _) if target.is_default_workspace() => name.as_deref(),
        _ => Some(&target.workspace),
    }
}

/// The targets left to fetch after resolving workspaces, and the results of those that failed or
/// were skipped along the way.
#[derive(Default)]
pub(super) struct ResolvedTargets {
    pub(super) targets: Vec<FetchTarget>,
    pub(super) results: Vec<StackResult>,
}

/// Expands each target in the `default` workspace into the workspaces that should actually be
/// fetched. `on_listed` receives the number of directories listed so far and the total that need
/// listing.
pub(super) async fn resolve_workspaces(
    context: &FetchContext,
    targets: Vec<FetchTarget>,
    on_listed: impl Fn(usize, usize),
) -> ResolvedTargets {
    let (mut defaults, named): (Vec<_>, Vec<_>) = targets
        .into_iter()
        .partition(FetchTarget::is_default_workspace);
    let mut named_workspaces: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for target in &named {
        let names = named_workspaces.entry(target.directory.clone());
        names.or_default().push(target.workspace.to_string());
    }
    for target in &mut defaults {
        let names = named_workspaces.get(&target.directory);
        target.fetched_workspaces = names.cloned().unwrap_or_default();
    }
    let resolver = &WorkspaceResolver {
        context,
        variable: read_variable(defaults.iter().chain(&named)),
    };
    let mut all = ResolvedTargets {
        targets: named,
        results: Vec::new(),
    };
    let is_listed =
        |target: &FetchTarget| target.has_all_workspaces || target.scheme != WorkspaceScheme::Plain;
    let mut done = 0;
    let total = defaults.iter().filter(|target| is_listed(target)).count();
    let resolutions: Vec<_> = defaults
        .iter()
        .map(|target| async move { (target, resolver.resolve(target).await) })
        .collect();
    let mut resolutions = stream::iter(resolutions).buffer_unordered(context.parallelism);
    while let Some((target, resolved)) = resolutions.next().await {
        if is_listed(target) {
            done += 1;
            on_listed(done, total);
        }
        all.targets.extend(resolved.targets);
        all.results.extend(resolved.results);
    }
    all.targets.sort_by(|a, b| a.name.cmp(&b.name));
    all.targets.dedup_by(|a, b| a.name == b.name);
    all
}

/// Handles state cached for `default` in a service that has no such workspace, which no fetch would
/// ever update.
///
/// It is deleted if the fetch is forced, or if it has the same lineage as a workspace that was just
/// fetched, since their resources would be reported as duplicates. Otherwise it is kept, with a
/// note.
pub(super) fn discard_missing_default(
    context: &FetchContext,
    default: &FetchTarget,
    results: &mut [StackResult],
) {
    let cached = default.stack.local_state();
    let cached = cached.and_then(|state| state.file.lineage.as_deref());
    let prefix = format!("{}@", default.name);
    let mut own = results
        .iter_mut()
        .filter(|it| it.name.starts_with(&prefix) && it.outcome.is_answer());
    let Some(first) = own.next() else {
        return;
    };
    let is_same_state = |result: &StackResult| match &result.outcome {
        FetchOutcome::Fetched { lineage, .. } => cached.is_some() && lineage.as_deref() == cached,
        _ => false,
    };
    let is_copy = is_same_state(first) || own.any(|result| is_same_state(result));
    discard_inventory(context, &default.name, is_copy || context.force, first);
}

/// After all of a directory's workspaces were fetched, handles the known ones that the backend
/// didn't list. Each is recorded as not created yet, treated as deleted, or marked as outdated. A
/// forced fetch deletes its cached state instead of keeping it.
pub(super) async fn discard_unlisted_workspaces(
    context: &FetchContext,
    default: &FetchTarget,
    results: &mut [StackResult],
) {
    let prefix = format!("{}@", default.name);
    let is_own = |name: &str| *name == *default.name || name.starts_with(&prefix);
    let own: Vec<_> = results.iter_mut().filter(|it| is_own(&it.name)).collect();
    let is_done = |outcome: &FetchOutcome| {
        !matches!(outcome, FetchOutcome::Failed(_) | FetchOutcome::Cancelled)
    };
    // The results only reflect the backend's list if we got one, which isn't the case for a skipped
    // directory.
    let has_list = own.iter().any(|result| result.outcome.is_answer());
    if !has_list || !own.iter().all(|result| is_done(&result.outcome)) {
        return;
    }
    let listed: BTreeSet<_> = own.iter().map(|result| result.name.clone()).collect();
    let Some(first) = own.into_iter().next() else {
        return;
    };
    let stacks: Vec<_> = context.snapshot.stacks.iter_lazy().collect();
    for stack in stacks {
        let is_named = *stack.workspace != *DEFAULT_WORKSPACE;
        if !is_named || stack.directory != default.directory || listed.contains(&stack.name) {
            continue;
        }
        let target = default.with_workspace(&stack.workspace);
        if stack.is_declared && stack.local_state().is_none() {
            record_absent_state(context, &target, first);
            let note = format!(
                "the declared workspace `{}` doesn't exist yet",
                stack.workspace
            );
            first.add_note(Some(note));
        } else if retire_if_deleted(context, &target, first).await {
            let note = format!(
                "workspace `{}` was deleted, so it is no longer checked",
                stack.workspace
            );
            first.add_note(Some(note));
        } else {
            discard_inventory(context, &stack.name, context.force, first);
            mark_outdated(context, &stack.name, first);
        }
    }
}

/// Builds the result for a target read with Terraform or OpenTofu. If `default` has missing or
/// empty state, first checks whether the resources could be in other workspaces.
pub(super) async fn search_other_workspaces(
    context: &FetchContext,
    target: &FetchTarget,
    outcome: FetchOutcome,
    deadline: Instant,
) -> StackResult {
    if !may_hide_workspaces(target, &outcome) {
        return StackResult::new(target, outcome);
    }
    let listed = list_if_supported(context, target, deadline).await;
    describe_empty_default(target, outcome, listed)
}

/// Like [`search_other_workspaces`], but for a backend that was read directly.
pub(super) async fn search_other_workspaces_directly(
    context: &FetchContext,
    target: &FetchTarget,
    outcome: FetchOutcome,
) -> Result<StackResult, DirectError> {
    if !may_hide_workspaces(target, &outcome) {
        return Ok(StackResult::new(target, outcome));
    }
    let listed = match direct::list_workspaces(context, target).await {
        Err(DirectError::Refused(failure)) if is_list_failure_tolerable(&failure, &outcome) => {
            Err(failure.into())
        }
        listed => Ok(listed?),
    };
    Ok(describe_empty_default(target, outcome, listed))
}

fn may_hide_workspaces(target: &FetchTarget, outcome: &FetchOutcome) -> bool {
    let is_empty = matches!(
        outcome,
        FetchOutcome::NoState | FetchOutcome::Fetched { rows: 0, .. }
    );
    let is_listed = target.workspace_exists || target.scheme != WorkspaceScheme::Plain;
    is_empty && target.is_default_workspace() && !is_listed && !target.has_backend("http")
}

/// Whether a failure to list workspaces should just be noted instead of failing the stack.
/// Credentials may have permission to read state but not to list it.
fn is_list_failure_tolerable(failure: &FetchFailure, outcome: &FetchOutcome) -> bool {
    failure.kind == FailureKind::NoCredentials || matches!(outcome, FetchOutcome::Fetched { .. })
}

fn describe_empty_default(
    target: &FetchTarget,
    outcome: FetchOutcome,
    listed: Result<Vec<String>, FetchOutcome>,
) -> StackResult {
    let has_state = matches!(outcome, FetchOutcome::Fetched { .. });
    let mut result = StackResult::new(target, outcome);
    match listed {
        // The user asked for all workspaces, and the target already has a note that listing was
        // denied.
        _ if target.is_list_denied && has_state => {}
        _ if target.is_list_denied => {
            let message = "the `default` workspace has no state, and your credentials don't have \
                permission to list the others: grant that permission, or name them with \
                `--workspace NAME`";
            result.outcome = FetchFailure::new(FailureKind::NoCredentials, message).into();
        }
        Ok(names) => match describe_others(target, names, target.is_requested || has_state) {
            Ok(note) => result.add_note(note),
            Err(outcome) => result.outcome = outcome,
        },
        Err(FetchOutcome::Failed(failure))
            if is_list_failure_tolerable(&failure, &result.outcome) =>
        {
            result.add_note(Some(describe_unlisted(&failure)));
            result.is_unlisted = !target.is_requested;
        }
        Err(outcome) => result.outcome = outcome,
    }
    result
}

pub(super) async fn list_if_supported(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Result<Vec<String>, FetchOutcome> {
    match list_workspaces(context, target, deadline).await {
        // Some backends only support the default workspace.
        Err(FetchOutcome::Failed(failure))
            if failure.tool_message.contains("workspaces not supported") =>
        {
            Ok(vec![DEFAULT_WORKSPACE.to_owned()])
        }
        listed => listed,
    }
}

/// Chooses the targets from `names`, the workspaces that have state. Any that won't be fetched are
/// mentioned in a note or failure.
fn resolve_listed(target: &FetchTarget, mut names: Vec<String>) -> ResolvedTargets {
    let mut default = target.clone();
    if target.has_all_workspaces {
        names.retain(|name| name != DEFAULT_WORKSPACE);
        return [vec![default], listed_targets(target, &names)]
            .concat()
            .into();
    }
    let has_default = names.iter().any(|name| name == DEFAULT_WORKSPACE);
    match describe_others(target, names, has_default) {
        Ok(note) => default.note = note,
        Err(outcome) => return StackResult::new(target, outcome).into(),
    }
    vec![default].into()
}

/// Returns a note naming the listed workspaces that this run doesn't fetch, if there are any.
///
/// # Errors
/// Fails if the run would fetch no state for the directory even though other workspaces have some.
fn describe_others(
    target: &FetchTarget,
    mut names: Vec<String>,
    is_default_enough: bool,
) -> Result<Option<String>, FetchOutcome> {
    names.retain(|name| name != DEFAULT_WORKSPACE && !target.fetched_workspaces.contains(name));
    if names.is_empty() {
        return Ok(None);
    }
    let hint = describe_unfetched(target, &names);
    if is_default_enough || !target.fetched_workspaces.is_empty() {
        return Ok(Some(format!("besides the fetched workspaces, {hint}")));
    }
    let message = format!("the `default` workspace has no state, but {hint}");
    let failure = FetchFailure::new(FailureKind::NoWorkspace, message);
    Err(failure.invalidating_cached_state().into())
}

fn describe_unlisted(failure: &FetchFailure) -> String {
    format!("its workspaces could not be listed: {failure}")
}

/// Returns the user's `TF_WORKSPACE`, provided that exactly one directory relies on it. Several
/// directories would otherwise all receive the same state.
fn read_variable<'a>(targets: impl Iterator<Item = &'a FetchTarget>) -> Option<String> {
    let users = targets.filter(|target| target.scheme == WorkspaceScheme::FromVariable);
    let directories: BTreeSet<_> = users.map(|target| &target.directory).collect();
    let name = std::env::var("TF_WORKSPACE").ok()?;
    (directories.len() == 1 && !matches!(&*name, "" | DEFAULT_WORKSPACE)).then_some(name)
}

struct WorkspaceResolver<'a> {
    context: &'a FetchContext,
    /// The workspace name to use for [`WorkspaceScheme::FromVariable`].
    variable: Option<String>,
}

impl WorkspaceResolver<'_> {
    async fn resolve(&self, target: &FetchTarget) -> ResolvedTargets {
        let obstacle = match with_renewed_token(self.context, target, || {
            self.resolve_directly(target)
        })
        .await
        {
            Ok(resolved) => return resolved,
            Err(obstacle) => obstacle,
        };
        if let Some(outcome) = obstacle.final_outcome() {
            return StackResult::new(target, outcome).into();
        }
        let mut resolved = self.resolve_with_tool(target).await;
        for result in &mut resolved.results {
            (self.context.unresponsive_servers).record(target, &obstacle, &result.outcome);
            result.explain(&obstacle);
        }
        match obstacle.denial() {
            Some(denial) if resolved.may_be_denied() => self.resolve_unlisted(target, denial),
            _ => resolved,
        }
    }

    /// Chooses the targets for a directory whose backend denies listing workspaces. Without a list,
    /// we can only try `default` and the workspaces that are already known stacks.
    fn resolve_unlisted(&self, target: &FetchTarget, denial: &FetchFailure) -> ResolvedTargets {
        let mut default = FetchTarget {
            is_list_denied: true,
            ..target.clone()
        };
        let named =
            self.context.snapshot.stacks.iter_lazy().filter(|it| {
                it.directory == target.directory && *it.workspace != *DEFAULT_WORKSPACE
            });
        let mut targets: Vec<_> = named
            .map(|it| default.with_workspace(&it.workspace))
            .collect();
        default.note = Some(describe_unlisted(denial));
        targets.push(default);
        targets.into()
    }

    async fn resolve_directly(&self, target: &FetchTarget) -> Result<ResolvedTargets, DirectError> {
        let list = direct::list_workspaces(self.context, target);
        match target.scheme {
            WorkspaceScheme::Plain if target.has_all_workspaces => {
                Ok(listed_targets(target, &list.await?).into())
            }
            WorkspaceScheme::Matched => Ok(match &*list.await? {
                [] => StackResult::new(target, no_workspace(NONE_LISTED)).into(),
                names => listed_targets(target, names).into(),
            }),
            WorkspaceScheme::CreatesDefault if !target.is_requested => match list.await {
                Ok(names) => Ok(resolve_listed(target, names)),
                // Credentials may have permission to read state but not to list it.
                Err(DirectError::Failed(failure))
                    if failure.kind == FailureKind::NoCredentials && !target.has_all_workspaces =>
                {
                    let mut target = target.clone();
                    target.note = Some(describe_unlisted(&failure));
                    Ok(vec![target].into())
                }
                Err(error) => Err(error),
            },
            WorkspaceScheme::FromVariable => Ok(self
                .resolve_variable(target)
                .unwrap_or_else(|outcome| StackResult::new(target, outcome).into())),
            WorkspaceScheme::CreatesDefault if needs_list(target) => Err(DirectError::OtherBackend),
            _ => Ok(vec![target.clone()].into()),
        }
    }

    async fn resolve_with_tool(&self, target: &FetchTarget) -> ResolvedTargets {
        let resolved = match target.scheme {
            WorkspaceScheme::Plain if target.has_all_workspaces => self.resolve_all(target).await,
            WorkspaceScheme::CreatesDefault if needs_list(target) => {
                self.resolve_auto_created_default(target).await
            }
            WorkspaceScheme::Matched => self.resolve_all(target).await,
            _ => Ok(vec![target.clone()].into()),
        };
        resolved.unwrap_or_else(|outcome| StackResult::new(target, outcome).into())
    }

    async fn resolve_all(&self, target: &FetchTarget) -> Result<ResolvedTargets, FetchOutcome> {
        let (ready, names) = initialize_and_list(self.context, target).await?;
        Ok(listed_targets(&ready, &names).into())
    }

    /// Chooses the targets for a backend where reading creates missing state. If there are no other
    /// workspaces, the user's `init` must have created `default`. Otherwise `default` may not
    /// exist, so it is skipped unless we know that reading it is safe.
    async fn resolve_auto_created_default(
        &self,
        target: &FetchTarget,
    ) -> Result<ResolvedTargets, FetchOutcome> {
        let (mut ready, mut others) = initialize_and_list(self.context, target).await?;
        others.retain(|name| name != DEFAULT_WORKSPACE);
        let mut resolved = ResolvedTargets::default();
        if target.has_all_workspaces {
            resolved.targets = listed_targets(&ready, &others);
        }
        let misses_others = !others.is_empty()
            && !target.has_all_workspaces
            && target.fetched_workspaces.is_empty();
        let hint = describe_unfetched(target, &others);
        // With a temporary directory, `--init` has just created `default`.
        if others.is_empty() || may_read_default(target) || ready.temporary.is_some() {
            ready.note = misses_others.then(|| format!("besides the `default` workspace, {hint}"));
            resolved.targets.push(ready);
            return Ok(resolved);
        }
        let reason = "the `default` workspace wasn't read, because reading it creates its state if \
            there is none. If it already has state, use `--workspace default`";
        if misses_others {
            return Err(no_workspace(format!("{reason}. Besides `default`, {hint}")));
        }
        resolved.results.push(StackResult {
            note: Some(reason.to_owned()),
            ..StackResult::new(target, FetchOutcome::Skipped)
        });
        Ok(resolved)
    }

    fn resolve_variable(&self, target: &FetchTarget) -> Result<ResolvedTargets, FetchOutcome> {
        let named = self.variable.iter().map(|name| target.with_workspace(name));
        let named: Vec<_> = named.collect();
        if named.is_empty() && target.fetched_workspaces.is_empty() {
            return Err(no_workspace(format!(
                "its `cloud` block doesn't specify a workspace: run `gantrycd-ls refresh {}@NAME`",
                shell_word(&target.name)
            )));
        }
        Ok(named.into())
    }
}

/// Initializes a target and lists its workspaces. Returns the target to use for further commands,
/// along with the names.
pub(super) async fn initialize_and_list(
    context: &FetchContext,
    target: &FetchTarget,
) -> Result<(FetchTarget, Vec<String>), FetchOutcome> {
    let _turn = context.tool_turns.acquire().await;
    let deadline = Instant::now() + context.timeout;
    if let Some(copy) = initialize_unit_copy(context, target, deadline).await
        && let Ok(names) = list_workspaces(context, &copy, deadline).await
    {
        // Return the original target, because pulling the state may still need Terragrunt.
        return Ok((target.clone(), names));
    }
    let deadline = Instant::now() + context.timeout;
    let ready = initialize(context, target, deadline).await?;
    let names = list_if_supported(context, &ready, deadline).await?;
    if names.is_empty() {
        return Err(no_workspace(NONE_LISTED));
    }
    Ok((ready, names))
}

impl ResolvedTargets {
    /// Whether Terraform or OpenTofu may also have been denied permission to list workspaces. For
    /// `s3`, it then prints just `default` instead of failing.
    fn may_be_denied(&self) -> bool {
        let is_denied = |result: &StackResult| match &result.outcome {
            FetchOutcome::Failed(failure) => failure.kind == FailureKind::NoCredentials,
            _ => false,
        };
        self.targets.iter().all(FetchTarget::is_default_workspace)
            && self.results.iter().all(is_denied)
    }
}

impl From<Vec<FetchTarget>> for ResolvedTargets {
    fn from(targets: Vec<FetchTarget>) -> Self {
        let results = Vec::new();
        Self { targets, results }
    }
}

impl From<StackResult> for ResolvedTargets {
    fn from(result: StackResult) -> Self {
        let targets = Vec::new();
        let results = vec![result];
        Self { targets, results }
    }
}

/// Lists the workspaces that a run doesn't fetch, and explains how to get them.
fn describe_unfetched(target: &FetchTarget, names: &[String]) -> String {
    // A stack defined by a backend file only has the default workspace.
    let advice = if target.stack.origin.is_backend_file() {
        "import them with `gantrycd-ls import-state`"
    } else {
        "fetch them with `--workspace NAME` or `--all-workspaces`"
    };
    format!("{}: {advice}", describe_workspaces(names))
}

/// Whether a [`WorkspaceScheme::CreatesDefault`] target needs its workspaces listed before it is
/// read. Reading `default` could create it, and empty state there could hide resources in other
/// workspaces.
fn needs_list(target: &FetchTarget) -> bool {
    let is_empty = target.stack.record_count() == 0;
    target.has_all_workspaces || !target.is_requested && (is_empty || !may_read_default(target))
}

/// Whether it is safe to read the `default` workspace, because the user asked for it or cached
/// state shows that it exists. State imported from `show -json` doesn't qualify, since it has no
/// lineage and could be from any workspace.
pub(super) fn may_read_default(target: &FetchTarget) -> bool {
    let state = target.stack.local_state().map(|state| &state.file);
    let is_cached =
        state.is_some_and(|it| it.format == StateFormat::Inventory && it.lineage.is_some());
    target.is_requested || is_cached && *target.stack.workspace == *DEFAULT_WORKSPACE
}

pub(super) fn listed_targets(target: &FetchTarget, names: &[String]) -> Vec<FetchTarget> {
    let targets = names.iter().map(|name| FetchTarget {
        workspace_exists: true,
        ..target.with_workspace(name)
    });
    targets.collect()
}

fn no_workspace(message: impl Into<String>) -> FetchOutcome {
    FetchFailure::new(FailureKind::NoWorkspace, message).into()
}
