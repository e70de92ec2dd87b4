//! Downloads the remote modules of stacks and units, and the modules that those call.
//!
//! The user's tool downloads each package, because it knows all logins and kinds of sources. We
//! follow the calls, because the tool would download a nested module once for each caller.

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

/// The parameters of one run.
pub struct PackageRun {
    /// The workspace that gets the packages.
    pub snapshot: Snapshot,
    pub requests: Vec<PackageRequest>,
    /// The time limit for one package, and how many are downloaded at the same time.
    pub settings: StateSettings,
    /// Whether pinned packages are downloaded again.
    pub force: bool,
    pub cancel: CancelToken,
}

/// Shared by all downloads of one run.
struct DownloadContext {
    root: Arc<Path>,
    tools: InstalledTools,
    timeout: Duration,
    force: bool,
    cancel: CancelToken,
    /// Values that are masked in the tool's messages.
    secrets: Vec<String>,
}

impl PackageRun {
    /// Downloads the requested packages, and the packages that these call. It must be called within
    /// tokio. `on_result` gets each result and the number of packages that are known so far.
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
        // Each round reveals the sources of the next one.
        while !requests.is_empty() {
            let packages = group_new_packages(&requests, &mut seen);
            let total = results.len() + packages.len();
            // Two packages can share their files, so no download starts before this is done.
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

/// The packages that no earlier round had, each with the requests for its distinct spellings.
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

/// Whether a package needs no download. Deletes its files if they are damaged.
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

/// Tries each spelling of a package, because the user may have a login for only one of them.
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
