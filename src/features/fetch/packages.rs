//! Downloads the remote modules used by stacks and Terragrunt units, including the modules they
//! call, so that their resources can be analyzed.
//!
//! The unit of download is a *package*, such as a Git repository or registry module, which may
//! contain several modules. Terraform or OpenTofu performs each download, since it supports every
//! source type and knows the user's credentials. We follow nested calls ourselves, because it would
//! download a nested module once per caller.

mod content_hash;
mod download;
mod requests;
mod save;
mod summary;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt as _, stream};
use gantrycd_analysis::Snapshot;
use gantrycd_inputs::packages::{Package, PackageKey, PackageStore};
use gantrycd_inputs::settings::StateSettings;

use super::CancelToken;
use super::tool::InstalledTools;
use super::tool_errors::environment_secrets;
use download::download;
use requests::NestedSources;

pub use requests::{PackageRequest, find_package_requests, find_stacks, list_package_requests};
pub use summary::{PackageOutcome, PackageResult, PackageSummary};

/// A batch of module downloads to run.
pub struct PackageRun {
    /// The workspace to download the packages into.
    pub snapshot: Snapshot,
    pub requests: Vec<PackageRequest>,
    /// Provides the timeout per package and the number of parallel downloads.
    pub settings: StateSettings,
    /// Whether to download pinned packages again, even if they are already stored.
    pub force: bool,
    pub cancel: CancelToken,
}

/// The context shared by all downloads in a run.
struct DownloadContext {
    root: Arc<Path>,
    tools: InstalledTools,
    timeout: Duration,
    force: bool,
    cancel: CancelToken,
    /// Values to mask in error messages from Terraform or OpenTofu.
    secrets: Vec<String>,
}

impl PackageRun {
    /// Downloads the requested packages and, transitively, those they call. `on_result` receives
    /// each result and the number of packages discovered so far. Must be called within a tokio
    /// runtime.
    pub async fn run(self, on_result: impl Fn(&PackageResult, usize)) -> PackageSummary {
        let context = DownloadContext {
            root: self.snapshot.root.clone(),
            tools: InstalledTools::from_environment(),
            timeout: self.settings.timeout(),
            force: self.force,
            cancel: self.cancel,
            secrets: environment_secrets(),
        };
        let first_store = self.snapshot.packages.reload(&context.root);
        let mut store = first_store.clone();
        let mut requests = self.requests;
        let mut seen = BTreeSet::new();
        let mut nested = NestedSources::default();
        let mut results = Vec::new();
        // Each pass reveals the nested module sources to download in the next.
        while !requests.is_empty() {
            let packages = group_new_packages(&requests, &mut seen);
            let total = results.len() + packages.len();
            // Verify all stored packages before starting any download, because two packages may
            // share a directory.
            let mut pinned = BTreeSet::new();
            for spellings in &packages {
                let package = &spellings[0].source.package;
                if has_pinned_copy(&context, &store, package).await {
                    pinned.insert(package.key());
                }
            }
            let fetches: Vec<_> = packages
                .into_iter()
                .map(|it| fetch(&context, &pinned, it))
                .collect();
            let mut fetches = stream::iter(fetches).buffer_unordered(self.settings.parallelism);
            while let Some(result) = fetches.next().await {
                on_result(&result, total);
                results.push(result);
            }
            drop(fetches);
            store = store.reload(&context.root);
            for request in std::mem::take(&mut requests) {
                match nested.find(&store, &request) {
                    Ok(found) => requests.extend(found),
                    Err(failure) => {
                        let result = PackageResult::new(&request, PackageOutcome::Failed(failure));
                        on_result(&result, results.len() + 1);
                        results.push(result);
                    }
                }
            }
        }
        save::remove_replaced(&context.root, &first_store, &store, &seen);
        PackageSummary { results }
    }
}

/// Groups requests by package, skipping packages in `seen` and adding the rest to it. Each group
/// has one request per distinct spelling of the address, such as HTTPS and SSH.
fn group_new_packages(
    requests: &[PackageRequest],
    seen: &mut BTreeSet<PackageKey>,
) -> Vec<Vec<PackageRequest>> {
    let mut by_key: BTreeMap<PackageKey, Vec<PackageRequest>> = BTreeMap::new();
    for request in requests {
        let package = &request.source.package;
        let spellings = by_key.entry(package.key()).or_default();
        if spellings.iter().all(|it| it.source.package != *package) {
            spellings.push(request.clone());
        }
    }
    by_key.retain(|key, _| seen.insert(key.clone()));
    by_key.into_values().collect()
}

/// Whether a package is stored intact and pinned (its address always resolves to the same files),
/// so it needs no download. Deletes the stored files if they are damaged.
async fn has_pinned_copy(
    context: &DownloadContext,
    store: &PackageStore,
    package: &Package,
) -> bool {
    let Some(record) = store.record(&package.key()).cloned() else {
        return false;
    };
    let root = context.root.clone();
    let package = package.clone();
    let verify = move || save::discard_if_damaged(&root, &package, &record) && record.is_pinned;
    tokio::task::spawn_blocking(verify).await.unwrap_or(false)
}

/// Downloads a package unless it can be reused. Tries each spelling of its address in turn, because
/// the user may only have credentials for one of them.
async fn fetch(
    context: &DownloadContext,
    pinned: &BTreeSet<PackageKey>,
    spellings: Vec<PackageRequest>,
) -> PackageResult {
    let first = &spellings[0];
    if pinned.contains(&first.source.package.key()) && !context.force {
        return PackageResult::new(first, PackageOutcome::AlreadyStored);
    }
    let mut result = PackageResult::new(first, download(context, first).await);
    for request in &spellings[1..] {
        if result.failure().is_some() {
            result = PackageResult::new(request, download(context, request).await);
        }
    }
    result
}
