//! Remembers unreachable S3 endpoints during a fetch, so that the remaining stacks that use them
//! fail immediately.
//!
//! When a direct read from S3 times out, we try again with Terraform or OpenTofu. Without this
//! list, every stack on a dead endpoint would wait for both timeouts.

use std::collections::HashSet;

use gantrycd_base::cache::Digest;
use parking_lot::Mutex;

use super::direct::DirectError;
use super::pull::{FailureKind, FetchFailure, FetchOutcome};
use super::targets::FetchTarget;

/// The `s3` arguments that select a state file. All others are assumed to select the server and
/// credentials.
const STATE_ARGUMENTS: [&str; 3] = ["bucket", "key", "workspace_key_prefix"];

#[derive(Default)]
pub(super) struct UnresponsiveServers(Mutex<HashSet<Digest>>);

impl UnresponsiveServers {
    /// Marks the target's server as unresponsive if both attempts timed out. `obstacle` is the
    /// direct read's error, and `outcome` is the result of falling back to Terraform or OpenTofu.
    pub(super) fn record(
        &self,
        target: &FetchTarget,
        obstacle: &DirectError,
        outcome: &FetchOutcome,
    ) {
        if let (DirectError::Refused(direct), FetchOutcome::Failed(tool)) = (obstacle, outcome)
            && direct.kind == FailureKind::TimedOut
            && tool.kind == FailureKind::TimedOut
        {
            self.0.lock().extend(identify_server(target));
        }
    }

    /// Returns a failure if the target's server is already known to be unresponsive.
    pub(super) fn find_failure(&self, target: &FetchTarget) -> Option<FetchFailure> {
        let server = identify_server(target)?;
        let message = "its server already timed out for another stack with the same credentials: \
            check your network, or raise `states.timeout_seconds`";
        let is_silent = self.0.lock().contains(&server);
        is_silent.then(|| FetchFailure::new(FailureKind::TimedOut, message))
    }
}

fn identify_server(target: &FetchTarget) -> Option<Digest> {
    let backend = target.stack.backend.as_deref()?;
    // If the bucket was passed to `init`, the endpoint may have been too, so we can't identify the
    // server.
    backend.text("bucket")?;
    let shared = backend
        .arguments
        .iter()
        .filter(|(name, _)| !STATE_ARGUMENTS.contains(&&***name));
    Some(Digest::new((
        &backend.kind,
        shared.into_iter().collect::<Vec<_>>(),
    )))
}
