//! Polls backends for newer state in the background, so that the editor's cached state stays
//! current. One such poll is called a *round*.
//!
//! The checked-out branch may be untrusted, so a round never runs Terraform, OpenTofu or
//! Terragrunt, and only contacts backends that the user has already fetched from. It doesn't delete
//! anything, and cached state only changes in response to an answer from the backend.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::{StreamExt as _, stream};
use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::{DEFAULT_WORKSPACE, StackId};
use gantrycd_inputs::settings::StateSettings;

use super::deleted_workspaces::accept_deletion;
use super::direct::{self, DirectError, DirectResult, Logins, digest_direct_backend};
use super::inventories::{mark_if_contradicted, record_absent_state};
use super::overridden_address::refuse_overridden_address;
use super::pull::{
    FailureKind, FetchContext, FetchFailure, FetchOutcome, StackResult, store_if_changed,
};
use super::targets::FetchTarget;
use super::workspaces::listed_targets;
use super::{CancelToken, FetchSummary, store};

/// A single background poll of the targets' backends.
pub struct PollRound {
    pub snapshot: Snapshot,
    pub targets: Vec<FetchTarget>,
    /// The backends that may be contacted: the [`FetchTarget::digest_backend`] of each target that
    /// the user has fetched.
    pub backends: BTreeSet<String>,
    /// The Terraform workspaces whose last fetch failed. Appearing in a backend's workspace list
    /// isn't enough to get them retried.
    pub failed: BTreeSet<StackId>,
    pub settings: StateSettings,
    pub logins: Logins,
    pub cancel: CancelToken,
}

impl PollRound {
    /// Updates the targets' cached state using only direct reads, without prompting the user. Must
    /// be called within a tokio runtime.
    pub async fn run(self) -> FetchSummary {
        let mut context = FetchContext::new(
            self.snapshot,
            &self.targets,
            &self.settings,
            self.logins,
            self.cancel,
        );
        context.client.set_unattended();
        let context = Arc::new(context);
        let mut results = Vec::new();
        let mut known = Vec::new();
        for target in self.targets {
            match check_backend(&context, &target, &self.backends) {
                Ok(()) => known.push(target),
                Err(error) => results.push(describe_error(&target, error)),
            }
        }
        let mut new = find_new_workspaces(&context, &known).await;
        new.retain(|target| !self.failed.contains(&StackId::new(&target.name)));
        // Fetch named workspaces first, because missing state in `default` is only accepted once
        // the others are cached.
        let (defaults, named) = known
            .into_iter()
            .chain(new)
            .partition::<Vec<_>, _>(FetchTarget::is_default_workspace);
        for targets in [named, defaults] {
            let updates = targets
                .into_iter()
                .map(|target| update(context.clone(), target));
            results.extend(run_all(&context, updates.collect()).await);
        }
        results.sort_by(|a, b| a.name.cmp(&b.name));
        FetchSummary { results }
    }
}

async fn run_all<F: Future>(context: &FetchContext, jobs: Vec<F>) -> Vec<F::Output> {
    stream::iter(jobs)
        .buffer_unordered(context.parallelism)
        .collect()
        .await
}

fn check_backend(
    context: &FetchContext,
    target: &FetchTarget,
    backends: &BTreeSet<String>,
) -> DirectResult<()> {
    if !backends.contains(&digest_direct_backend(&target.stack)?) {
        return Err(DirectError::unsupported(
            "its backend is new or has changed since your last fetch",
        ));
    }
    match refuse_overridden_address(&context.snapshot, &target.stack) {
        Some(failure) => Err(DirectError::Failed(failure)),
        None => Ok(()),
    }
}

/// Returns targets for the workspaces that the backends list but that aren't known stacks yet.
async fn find_new_workspaces(context: &FetchContext, known: &[FetchTarget]) -> Vec<FetchTarget> {
    let mut directories = BTreeSet::new();
    let mut lists = Vec::new();
    for target in known {
        // A stack defined by a backend file only has the default workspace.
        let has_list = target.scheme.has_list() && !target.stack.origin.is_backend_file();
        if has_list && directories.insert(&target.directory) {
            lists.push(async move {
                // Ignore errors here. They are reported when the state itself is read.
                let names = direct::list_unless_denied(context, target).await;
                listed_targets(target, &names.unwrap_or_default())
            });
        }
    }
    let mut listed = run_all(context, lists).await.concat();
    listed.retain(|target| context.snapshot.stack_id(&target.name).is_none());
    listed
}

async fn update(context: Arc<FetchContext>, target: FetchTarget) -> StackResult {
    let mut result = match ask_backend(&context, &target).await {
        Ok(result) => result,
        Err(error) => describe_error(&target, error),
    };
    accept_deletion(&context, &target, &mut result).await;
    mark_if_contradicted(&context, &mut result);
    result
}

async fn ask_backend(
    context: &Arc<FetchContext>,
    target: &FetchTarget,
) -> DirectResult<StackResult> {
    // HCP Terraform has no `default` workspace, so this stack is just a placeholder for the listed
    // ones.
    if target.is_default_workspace() && target.stack.is_missing_default() {
        direct::list_workspaces(context, target).await?;
        return Ok(StackResult::new(target, FetchOutcome::NoState));
    }
    let mut result = StackResult::new(target, store_if_changed(context, target).await?);
    if matches!(result.outcome, FetchOutcome::NoState) {
        // Report this as a failure, because the cached state is kept even though the backend's is
        // gone.
        if store::may_have_state(&context.snapshot.root, &target.name) {
            let failure =
                FetchFailure::new(FailureKind::Failed, "its backend no longer has the state");
            return Err(DirectError::Failed(failure.invalidating_cached_state()));
        }
        check_other_workspaces(context, target).await?;
        record_absent_state(context, target, &mut result);
    }
    Ok(result)
}

/// Fails if the target is the `default` workspace and its backend has another workspace that hasn't
/// been fetched. We can't treat a stack as never applied while its resources may be in an unknown
/// workspace.
async fn check_other_workspaces(context: &FetchContext, target: &FetchTarget) -> DirectResult<()> {
    if !target.is_default_workspace() || !target.scheme.has_list() {
        return Ok(());
    }
    let snapshot = &context.snapshot;
    for workspace in direct::list_workspaces(context, target).await? {
        let name = target.with_workspace(&workspace).name;
        let is_known = snapshot.stack_id(&name).is_some()
            || store::inventory_path(&snapshot.root, &name).exists();
        if workspace != DEFAULT_WORKSPACE && (!is_known || target.stack.origin.is_backend_file()) {
            let message = format!(
                "the `default` workspace has no state, and workspace `{workspace}` hasn't been \
                 fetched"
            );
            let failure = FetchFailure::new(FailureKind::NoWorkspace, message);
            return Err(DirectError::Failed(failure));
        }
    }
    Ok(())
}

fn describe_error(target: &FetchTarget, error: DirectError) -> StackResult {
    match error {
        DirectError::Failed(failure) | DirectError::Refused(failure) => {
            StackResult::new(target, failure.into())
        }
        DirectError::Cancelled => StackResult::new(target, FetchOutcome::Cancelled),
        _ => StackResult {
            obstacle: error.to_obstacle(),
            ..StackResult::new(target, FetchOutcome::Skipped)
        },
    }
}
