//! Remembers the servers of `s3` that answer neither `refresh` nor the tool. Otherwise each of their
//! stacks would wait for the time limit twice.

use std::collections::HashSet;

use gantrycd_base::cache::Digest;
use parking_lot::Mutex;

use super::direct::DirectError;
use super::pull::{FailureKind, FetchFailure, FetchOutcome};
use super::targets::FetchTarget;

/// These arguments of `s3` choose a state. The others choose the server and the login.
const STATE_ARGUMENTS: [&str; 3] = ["bucket", "key", "workspace_key_prefix"];

#[derive(Default)]
pub(super) struct UnresponsiveServers(Mutex<HashSet<Digest>>);

impl UnresponsiveServers {
    /// Records the target's server as silent if both the direct read and the tool timed out.
    /// `outcome` is that of the tool, which ran because of `obstacle`.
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

    /// The failure for a stack whose server is silent.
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
    // If `init` got the bucket, it may have got a server too.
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
