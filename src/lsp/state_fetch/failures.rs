//! Remembers the stacks whose last fetch has failed, and tells the user what to do.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::end_sentence;
use gantrycd_inputs::project::StackId;
use gantrycd_network::fetch::{FailureKind, FetchFailure, FetchOutcome, FetchSummary};
use parking_lot::Mutex;
use tokio::time::Instant;

/// The pause before a further try in the background doubles at most this often.
const MAX_DOUBLINGS: u32 = 6;

/// The name of the login, by the type of the backend.
const LOGINS: [(&str, &str); 5] = [
    ("s3", "AWS"),
    ("gcs", "Google Cloud"),
    ("azurerm", "Azure"),
    ("cloud", "HCP Terraform"),
    ("remote", "HCP Terraform"),
];

/// By the root of the workspace.
#[derive(Default)]
pub(crate) struct Failures(Mutex<HashMap<Arc<Path>, BTreeMap<StackId, FailedFetch>>>);

struct FailedFetch {
    failure: FetchFailure,
    time: Instant,
    /// How many fetches have failed before this one, without a success in between.
    repeats: u32,
}

impl Failures {
    pub(super) fn record(&self, root: &Arc<Path>, summary: &FetchSummary) {
        let mut all = self.0.lock();
        let failed = all.entry(root.clone()).or_default();
        for result in &summary.results {
            let stack = StackId::new(&result.name);
            match &result.outcome {
                FetchOutcome::Failed(failure) => {
                    let fetch = FailedFetch {
                        failure: failure.clone(),
                        time: Instant::now(),
                        repeats: failed.get(&stack).map_or(0, |it| it.repeats + 1),
                    };
                    failed.insert(stack, fetch);
                }
                FetchOutcome::Fetched { .. } | FetchOutcome::NoState => _ = failed.remove(&stack),
                FetchOutcome::Skipped | FetchOutcome::Cancelled => {}
            }
        }
    }

    /// Each failed stack, and whether its next try is due. A cloud logs each refusal, so the tries get rare.
    pub(super) fn list(&self, root: &Path, pause: Duration) -> BTreeMap<StackId, bool> {
        let all = self.0.lock();
        let failed = all.get(root).into_iter().flatten().map(|(stack, fetch)| {
            let wait = pause * (1 << fetch.repeats.min(MAX_DOUBLINGS));
            (*stack, fetch.time.elapsed() >= wait)
        });
        failed.collect()
    }

    /// The advice for the first failure among some stacks. A failed login comes before all others.
    pub(crate) fn describe(
        &self,
        snapshot: &Snapshot,
        is_wanted: impl Fn(StackId) -> bool,
    ) -> Option<String> {
        let all = self.0.lock();
        // The user may have switched to a branch without the stack.
        let failed = (all.get(&snapshot.root)?.iter())
            .filter(|(id, _)| is_wanted(**id) && snapshot.stacks.get_lazy(**id).is_some());
        let (id, fetch) =
            failed.min_by_key(|(_, it)| it.failure.kind != FailureKind::NoCredentials)?;
        let (failure, backend) = (&fetch.failure, &snapshot.stacks.lazy(*id).backend);
        let kind = backend.as_ref().map_or("", |backend| &backend.kind);
        let details = format!("{id}: {failure}");
        Some(match LOGINS.iter().find(|(known, _)| *known == kind) {
            Some((_, login)) if failure.kind == FailureKind::NoCredentials => {
                if details.to_lowercase().contains("expired") {
                    format!("Your {login} login has expired. Log in, then try again.")
                } else {
                    format!(
                        "Your {login} login has failed. Log in or choose a profile, then try again \
                         ({details})."
                    )
                }
            }
            _ => end_sentence(format!("A state was not fetched. {details}")),
        })
    }
}
