//! Runs a user-requested fetch, such as `gantrycd-ls refresh`, for many stacks concurrently.
//!
//! A run first works out which Terraform workspaces to read, then fetches and caches each one's
//! state, and finally deals with cached state for workspaces that no longer exist. The results are
//! collected in a [`FetchSummary`].

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use futures::{StreamExt as _, stream};
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::count_noun;
use gantrycd_inputs::settings::StateSettings;
use tokio::sync::{OnceCell, Semaphore};

use super::direct::{BodyBuffers, Logins, MAX_DOWNLOADS, ServiceClient, SharedBuckets};
use super::inventories::mark_if_contradicted;
use super::overridden_address::refuse_overridden_address;
use super::pull::{
    FailureKind, FetchContext, FetchFailure, FetchOutcome, StackResult, fetch_stack,
};
use super::schemas::RequestedSchemas;
use super::shared_address::refuse_shared_address;
use super::targets::FetchTarget;
use super::terragrunt::UnitRunLock;
use super::tool::InstalledTools;
use super::unresponsive_servers::UnresponsiveServers;
use super::workspaces::{
    ResolvedTargets, discard_missing_default, discard_unlisted_workspaces, resolve_workspaces,
};
use super::{CancelToken, tool_errors};

/// How many direct downloads may run per unit of the `parallelism` setting. A download needs far
/// less memory than a Terraform or OpenTofu process.
const DOWNLOADS_PER_TOOL: usize = 4;

/// A request to fetch the state of a set of stacks.
pub struct FetchRun {
    /// The workspace that contains the stacks.
    pub snapshot: Snapshot,
    /// The stacks to fetch.
    pub targets: Vec<FetchTarget>,
    /// Provides the timeout and the number of stacks to fetch concurrently.
    pub settings: StateSettings,
    /// Whether to overwrite cached state that is newer or has a different lineage, and delete
    /// cached state that the backend no longer has.
    pub force: bool,
    /// Whether to run `init` even for backends where it would create missing state. This only
    /// matters for stacks that can't be read directly.
    pub always_init: bool,
    /// Collects the credentials obtained during the run, for reuse by background polls.
    pub logins: Logins,
    /// Cancels the run.
    pub cancel: CancelToken,
}

/// A progress report from a running fetch.
pub struct FetchProgress<'a> {
    /// The number of stacks finished so far.
    pub done: usize,
    /// The total number of stacks.
    pub total: usize,
    /// The stack that has just finished, if any.
    pub last: Option<&'a StackResult>,
    /// Whether the run is still listing Terraform workspaces, which happens before any state is
    /// fetched. If so, `done` and `total` count listings instead of stacks.
    pub is_listing: bool,
}

/// The results of a fetch or background poll.
#[derive(Default, Debug)]
pub struct FetchSummary {
    /// One result per stack, sorted by name.
    pub results: Vec<StackResult>,
}

impl FetchContext {
    pub(super) fn new(
        snapshot: Snapshot,
        targets: &[FetchTarget],
        settings: &StateSettings,
        logins: Logins,
        cancel: CancelToken,
    ) -> Self {
        let tools = settings.parallelism.min(Semaphore::MAX_PERMITS);
        Self {
            buffers: BodyBuffers::default(),
            snapshot,
            tools: InstalledTools::from_environment(),
            client: ServiceClient::new(settings.timeout(), logins),
            shared_buckets: SharedBuckets::new(targets),
            unresponsive_servers: UnresponsiveServers::default(),
            tool_turns: Semaphore::new(tools),
            parallelism: (tools * DOWNLOADS_PER_TOOL).min(MAX_DOWNLOADS).max(tools),
            schemas: RequestedSchemas::default(),
            unit_turns: UnitRunLock::default(),
            timeout: settings.timeout(),
            force: false,
            always_init: false,
            token_renewal: OnceCell::new(),
            cancel,
            secrets: tool_errors::environment_secrets(),
        }
    }
}

impl FetchRun {
    /// Fetches the state of every target. Must be called within a tokio runtime. Dropping the
    /// future kills any programs it started.
    pub async fn run(self, on_progress: impl Fn(FetchProgress)) -> FetchSummary {
        let context = Arc::new(FetchContext {
            force: self.force,
            always_init: self.always_init,
            ..FetchContext::new(
                self.snapshot,
                &self.targets,
                &self.settings,
                self.logins,
                self.cancel,
            )
        });
        let mut missing_defaults = self.targets.clone();
        missing_defaults.retain(|it| it.is_default_workspace() && it.stack.is_missing_default());
        let mut with_all_workspaces = self.targets.clone();
        with_all_workspaces.retain(|it| it.has_all_workspaces && it.scheme.has_list());
        let on_listed = |done, total| {
            on_progress(FetchProgress {
                done,
                total,
                last: None,
                is_listing: true,
            })
        };
        let mut accepted = Vec::new();
        let mut refused = Vec::new();
        for target in &self.targets {
            let refusal = refuse_overridden_address(&context.snapshot, &target.stack)
                .or_else(|| refuse_shared_address(&context.snapshot, target, &self.targets));
            match refusal {
                Some(failure) => refused.push(StackResult::new(target, failure.into())),
                None => accepted.push(target.clone()),
            }
        }
        let ResolvedTargets {
            targets,
            mut results,
        } = resolve_workspaces(&context, accepted, on_listed).await;
        results.append(&mut refused);
        for result in &mut results {
            mark_if_contradicted(&context, result);
        }
        let total = targets.len() + results.len();
        let report = |done: usize, last: Option<&StackResult>| {
            on_progress(FetchProgress {
                done,
                total,
                last,
                is_listing: false,
            })
        };
        for (at, result) in results.iter().enumerate() {
            report(at + 1, Some(result));
        }
        report(results.len(), None);
        let fetches = targets
            .into_iter()
            .map(|target| fetch_stack(context.clone(), target));
        let mut fetches = stream::iter(fetches).buffer_unordered(context.parallelism);
        while let Some(mut result) = fetches.next().await {
            mark_if_contradicted(&context, &mut result);
            report(results.len() + 1, Some(&result));
            results.push(result);
        }
        results.sort_by(|a, b| a.name.cmp(&b.name));
        for default in &missing_defaults {
            discard_missing_default(&context, default, &mut results);
        }
        for default in &with_all_workspaces {
            discard_unlisted_workspaces(&context, default, &mut results).await;
        }
        FetchSummary { results }
    }
}

impl FetchSummary {
    fn count(&self, is_counted: fn(&FetchOutcome) -> bool) -> usize {
        self.results
            .iter()
            .filter(|result| is_counted(&result.outcome))
            .count()
    }

    /// Returns the number of stacks whose state was fetched or confirmed unchanged.
    pub fn fetched_count(&self) -> usize {
        self.count(|outcome| matches!(outcome, FetchOutcome::Fetched { .. }))
    }

    /// Returns the name and failure of each stack that failed.
    pub fn failures(&self) -> impl Iterator<Item = (&str, &FetchFailure)> {
        self.results
            .iter()
            .filter_map(|result| match &result.outcome {
                FetchOutcome::Failed(failure) => Some((&*result.name, failure)),
                _ => None,
            })
    }

    /// Returns the absolute paths of all files that were written or deleted.
    pub fn changed_files(&self) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        for result in &self.results {
            if let FetchOutcome::Fetched { path, .. } = &result.outcome {
                paths.push(path.clone());
            }
            paths.extend_from_slice(&result.changed_files);
        }
        paths
    }

    fn cancelled_count(&self) -> usize {
        self.count(|outcome| matches!(outcome, FetchOutcome::Cancelled))
    }

    /// Whether the run was canceled before all stacks had finished.
    pub fn is_cancelled(&self) -> bool {
        self.cancelled_count() > 0
    }
}

impl std::fmt::Display for FetchSummary {
    /// Summarizes how many stacks were refreshed and what happened to the rest, without a trailing
    /// period.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let total = self.results.len();
        if total == 0 {
            return f.write_str("no stacks to refresh");
        }
        let stacks = count_noun(total, "stack");
        write!(f, "{} of {stacks} refreshed", self.fetched_count())?;
        let unchanged = self.count(|outcome| {
            matches!(
                outcome,
                FetchOutcome::Fetched {
                    is_unchanged: true,
                    ..
                }
            )
        });
        if unchanged > 0 {
            write!(f, " ({unchanged} unchanged)")?;
        }
        let stateless = self.count(|outcome| matches!(outcome, FetchOutcome::NoState));
        if stateless > 0 {
            write!(f, ", {stateless} without state yet")?;
        }
        let deleted = self.count(|outcome| matches!(outcome, FetchOutcome::Deleted));
        if deleted > 0 {
            write!(f, ", {deleted} no longer in the backend")?;
        }
        let skipped = self.count(|outcome| matches!(outcome, FetchOutcome::Skipped));
        if skipped > 0 {
            write!(f, ", {skipped} skipped")?;
        }
        if self.is_cancelled() {
            write!(f, ", {} canceled", self.cancelled_count())?;
        }
        let mut kinds: BTreeMap<FailureKind, usize> = BTreeMap::new();
        for (_, failure) in self.failures() {
            *kinds.entry(failure.kind).or_default() += 1;
        }
        if !kinds.is_empty() {
            let failed: usize = kinds.values().sum();
            let kinds = kinds
                .iter()
                .map(|(kind, count)| format!("{count} {}", kind.describe()));
            write!(
                f,
                ", {failed} failed ({})",
                kinds.collect::<Vec<_>>().join(", ")
            )?;
        }
        Ok(())
    }
}
