//! Decides which Terraform workspaces of a stack are fetched, and how the tool selects them.
//!
//! `state pull` creates a workspace that does not exist. Most backends never create `default`, but
//! some do. HCP Terraform has no `default` workspace.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use futures::{StreamExt as _, stream};
use serde_json::Value as Json;
use tokio::time::Instant;

use crate::plan::Stack;
use crate::project::DEFAULT_WORKSPACE;
use crate::state::StateFormat;

use super::command::ToolCommand;
use super::init::{initialise, recorded_backend};
use super::pull::{
    FailureKind, FetchContext, FetchFailure, FetchOutcome, StackResult, describe_workspaces,
    discard_cached_state, list_workspaces,
};
use super::targets::FetchTarget;

/// Backends with [`WorkspaceScheme::CreatesDefault`].
const CREATING_BACKENDS: &[&str] = &["azurerm", "gcs", "kubernetes"];

/// The way in which a backend names its Terraform workspaces.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum WorkspaceScheme {
    /// The backend has `default`, and reading it never writes.
    Plain,
    /// The backend always lists `default`, and creates its state when the tool reads it.
    CreatesDefault,
    /// The stack has one workspace in a service such as HCP Terraform. With the name, the tool
    /// refuses a missing workspace. Without it, the tool uses the selection of the directory.
    Single(Option<Box<str>>),
    /// `tags` or `prefix` match workspaces in such a service.
    Matched,
    /// A `cloud` block leaves the name to `TF_WORKSPACE`.
    FromVariable,
}

impl WorkspaceScheme {
    pub(super) fn new(stack: &Stack) -> Self {
        let backend = match stack.backend.as_deref() {
            Some(backend) if backend.is_cloud() => backend,
            Some(backend) if CREATING_BACKENDS.contains(&&*backend.kind) => {
                return Self::CreatesDefault;
            }
            _ => return Self::Plain,
        };
        let is_cloud_block = *backend.kind == *"cloud";
        let workspaces = match backend.arguments.get("workspaces") {
            Some(Some(written)) => Some(written.clone()),
            None if is_cloud_block && backend.is_complete => Some(Json::Null),
            // The block is computed, or the user passed it to `init`.
            _ => recorded_backend(&stack.directory).map(|it| it["config"]["workspaces"].clone()),
        };
        let Some(workspaces) = workspaces.filter(|_| !stack.origin.is_backend_file()) else {
            return Self::Single(None);
        };
        let is_matched = ["tags", "prefix"]
            .iter()
            .any(|it| !workspaces[it].is_null());
        match workspaces["name"].as_str().filter(|name| !name.is_empty()) {
            // The `remote` backend calls its only workspace `default`.
            Some(name) => Self::Single(is_cloud_block.then(|| name.into())),
            None if is_matched => Self::Matched,
            None if is_cloud_block => Self::FromVariable,
            None => Self::Single(None),
        }
    }
}

/// Whether a stack stands for `default` in a service without that workspace. Such a stack never
/// gets a state.
pub(crate) fn is_missing_default(stack: &Stack) -> bool {
    use WorkspaceScheme::{FromVariable, Matched};
    *stack.workspace == *DEFAULT_WORKSPACE
        && matches!(WorkspaceScheme::new(stack), Matched | FromVariable)
}

/// The value of `TF_WORKSPACE` for a command. `None` leaves the selection to the directory.
pub(super) fn workspace_variable<'a>(
    target: &'a FetchTarget,
    command: &ToolCommand,
) -> Option<&'a str> {
    use {ToolCommand::*, WorkspaceScheme::*};
    // `init` and `workspace list` must not select a workspace that may be missing.
    match (&target.scheme, command) {
        (Plain, Init(_) | Workspaces) | (CreatesDefault, Workspaces) => Some(DEFAULT_WORKSPACE),
        (_, Init(_)) | (Single(_) | Matched, Workspaces) => None,
        (Single(name), _) if target.is_default_workspace() => name.as_deref(),
        _ => Some(&target.workspace),
    }
}

/// The states to fetch, and the stacks that are already done.
#[derive(Default)]
pub(super) struct ResolvedTargets {
    pub(super) targets: Vec<FetchTarget>,
    pub(super) results: Vec<StackResult>,
}

/// Replaces each target in the default workspace by the workspaces that it stands for.
pub(super) async fn resolve_workspaces(
    context: &FetchContext,
    targets: Vec<FetchTarget>,
    parallelism: usize,
) -> ResolvedTargets {
    let (defaults, named): (Vec<_>, Vec<_>) = targets
        .into_iter()
        .partition(FetchTarget::is_default_workspace);
    let resolver = &WorkspaceResolver {
        context,
        with_named_workspace: named.iter().map(|it| it.directory.clone()).collect(),
        variable: read_variable(defaults.iter().chain(&named)),
    };
    let mut all = ResolvedTargets {
        targets: named,
        results: Vec::new(),
    };
    let resolutions: Vec<_> = defaults.iter().map(|it| resolver.resolve(it)).collect();
    let mut resolutions = stream::iter(resolutions).buffer_unordered(parallelism);
    while let Some(resolved) = resolutions.next().await {
        all.targets.extend(resolved.targets);
        all.results.extend(resolved.results);
    }
    all.targets.sort_by(|a, b| a.name.cmp(&b.name));
    all.targets.dedup_by(|a, b| a.name == b.name);
    all
}

/// Handles the cached state of a default workspace that does not exist. No run updates that state.
/// Deletes it if it is a copy of a state that was just fetched, because their resources would count
/// as duplicates.
pub(super) fn discard_missing_default(
    context: &FetchContext,
    default: &FetchTarget,
    results: &mut [StackResult],
) {
    let cached = default.stack.state.as_ref();
    let cached = cached.and_then(|state| state.file.lineage.as_deref());
    let prefix = format!("{}@", default.name);
    let mut own = results.iter_mut().filter(|it| it.name.starts_with(&prefix));
    let Some(first) = own.next() else {
        return;
    };
    let is_same_state = |result: &StackResult| match &result.outcome {
        FetchOutcome::Fetched { lineage, .. } => cached.is_some() && lineage.as_deref() == cached,
        _ => false,
    };
    let is_copy = is_same_state(first) || own.any(|result| is_same_state(result));
    if let Err(note) = discard_cached_state(context, default, is_copy || context.force) {
        first.note = Some(note);
    }
}

/// The user's `TF_WORKSPACE`, unless several directories would get the same state from it.
fn read_variable<'a>(targets: impl Iterator<Item = &'a FetchTarget>) -> Option<String> {
    let users = targets.filter(|target| target.scheme == WorkspaceScheme::FromVariable);
    let directories: BTreeSet<_> = users.map(|target| &target.directory).collect();
    let name = std::env::var("TF_WORKSPACE").ok()?;
    (directories.len() == 1 && !matches!(&*name, "" | DEFAULT_WORKSPACE)).then_some(name)
}

struct WorkspaceResolver<'a> {
    context: &'a FetchContext,
    /// The directories for which this run also fetches a workspace other than `default`.
    with_named_workspace: BTreeSet<Arc<Path>>,
    /// The name for [`WorkspaceScheme::FromVariable`].
    variable: Option<String>,
}

impl WorkspaceResolver<'_> {
    async fn resolve(&self, target: &FetchTarget) -> ResolvedTargets {
        let resolved = match target.scheme {
            WorkspaceScheme::Plain if target.has_all_workspaces => self.resolve_plain(target).await,
            WorkspaceScheme::CreatesDefault if needs_list(target) => {
                self.resolve_creating(target).await
            }
            WorkspaceScheme::Matched => self.resolve_matched(target).await,
            WorkspaceScheme::FromVariable => self.resolve_variable(target),
            _ => Ok(vec![target.clone()].into()),
        };
        resolved.unwrap_or_else(|outcome| ResolvedTargets {
            targets: Vec::new(),
            results: vec![StackResult::new(target, outcome)],
        })
    }

    /// The initialised target, and the names of its workspaces.
    async fn list(&self, target: &FetchTarget) -> Result<(FetchTarget, Vec<String>), FetchOutcome> {
        let deadline = Instant::now() + self.context.timeout;
        let ready = initialise(self.context, target, deadline).await?;
        let names = match list_workspaces(self.context, &ready, deadline).await {
            // some backends only have the default workspace
            Err(FetchOutcome::Failed(failure))
                if failure.tool_message.contains("workspaces not supported") =>
            {
                vec![DEFAULT_WORKSPACE.to_owned()]
            }
            listed => listed?,
        };
        if names.is_empty() {
            return Err(no_workspace("its backend lists no workspace"));
        }
        Ok((ready, names))
    }

    async fn resolve_plain(&self, target: &FetchTarget) -> Result<ResolvedTargets, FetchOutcome> {
        let (ready, names) = self.list(target).await?;
        Ok(listed_targets(&ready, &names).into())
    }

    /// If the backend has no other workspace, the user's `init` has created `default`. Otherwise
    /// `default` may be missing.
    async fn resolve_creating(
        &self,
        target: &FetchTarget,
    ) -> Result<ResolvedTargets, FetchOutcome> {
        let (mut ready, mut others) = self.list(target).await?;
        others.retain(|name| name != DEFAULT_WORKSPACE);
        let mut resolved = ResolvedTargets::default();
        if target.has_all_workspaces {
            resolved.targets = listed_targets(&ready, &others);
        }
        let misses_others = !others.is_empty()
            && !target.has_all_workspaces
            && !self.with_named_workspace.contains(&target.directory);
        let hint = format!(
            "{}: fetch them with `--workspace NAME` or `--all-workspaces`",
            describe_workspaces(&others)
        );
        // `--init` has just created it
        if others.is_empty() || may_read_default(target) || ready.temporary.is_some() {
            ready.note = misses_others.then(|| format!("besides the workspace `default`, {hint}"));
            resolved.targets.push(ready);
            return Ok(resolved);
        }
        let reason = "the workspace `default` was not read, because that creates its state if it \
                      has none. If it has one, use `--workspace default`";
        if misses_others {
            return Err(no_workspace(format!("{reason}. Besides default, {hint}")));
        }
        resolved.results.push(StackResult {
            note: Some(reason.to_owned()),
            ..StackResult::new(target, FetchOutcome::Skipped)
        });
        Ok(resolved)
    }

    async fn resolve_matched(&self, target: &FetchTarget) -> Result<ResolvedTargets, FetchOutcome> {
        let (ready, names) = self.list(target).await?;
        Ok(listed_targets(&ready, &names).into())
    }

    fn resolve_variable(&self, target: &FetchTarget) -> Result<ResolvedTargets, FetchOutcome> {
        let named = self.variable.iter().map(|name| target.with_workspace(name));
        let named: Vec<_> = named.collect();
        if named.is_empty() && !self.with_named_workspace.contains(&target.directory) {
            return Err(no_workspace(format!(
                "its `cloud` block names no workspace: run `gantrycd-ls refresh {}@NAME`",
                target.name
            )));
        }
        Ok(named.into())
    }
}

impl From<Vec<FetchTarget>> for ResolvedTargets {
    fn from(targets: Vec<FetchTarget>) -> Self {
        let results = Vec::new();
        Self { targets, results }
    }
}

/// Whether the workspaces of [`WorkspaceScheme::CreatesDefault`] must be listed first. An empty state
/// in `default` can hide that the resources are in other workspaces.
fn needs_list(target: &FetchTarget) -> bool {
    let is_empty = target.stack.records().len() == 0;
    target.has_all_workspaces || !target.is_requested && (is_empty || !may_read_default(target))
}

/// Whether the user asked for the default workspace, or a cached state shows that it exists. The
/// output of `show -json` has no lineage, and can come from any workspace.
fn may_read_default(target: &FetchTarget) -> bool {
    let state = target.stack.state.as_ref().map(|state| &state.file);
    let is_cached =
        state.is_some_and(|it| it.format == StateFormat::Inventory && it.lineage.is_some());
    target.is_requested || is_cached && *target.stack.workspace == *DEFAULT_WORKSPACE
}

fn listed_targets(target: &FetchTarget, names: &[String]) -> Vec<FetchTarget> {
    let targets = names.iter().map(|name| FetchTarget {
        workspace_exists: true,
        ..target.with_workspace(name)
    });
    targets.collect()
}

fn no_workspace(message: impl Into<String>) -> FetchOutcome {
    FetchFailure::new(FailureKind::NoWorkspace, message).into()
}
