//! Remembers the latest attempt to fetch each stack's state in one repository. This is used to back
//! off from failing backends, and to explain problems such as expired credentials in the status bar
//! and hovers.
//!
//! An attempt can end in a *failure*, or run into an *obstacle*: a reason why the state can't be
//! polled in the background and has to be fetched explicitly, such as state encryption.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::end_sentence;
use gantrycd_fetch::{FailureKind, FetchFailure, FetchOutcome, FetchSummary, Obstacle};
use gantrycd_inputs::project::StackId;
use tokio::time::Instant;

use super::wording::describe_outdated;
use crate::runtime::clock;

/// The maximum number of times that the delay between background retries doubles.
const MAX_DOUBLINGS: u32 = 6;

/// Maps each backend type to the name used for its credentials in messages.
const LOGINS: [(&str, &str); 5] = [
    ("s3", "AWS"),
    ("gcs", "Google Cloud"),
    ("azurerm", "Azure"),
    ("cloud", "HCP Terraform"),
    ("remote", "HCP Terraform"),
];

#[derive(Default)]
pub(crate) struct FetchHistory {
    /// The latest attempt for each state, keyed by stack name. A key may not be a known stack yet,
    /// because a Terraform workspace only becomes one once its state is cached.
    pub(super) attempts: BTreeMap<StackId, Attempt>,
    /// For each module that failed in the last download, one stack that calls it.
    pub(super) failed_modules: Vec<String>,
    /// Whether the user chose to keep the cached state current. Obstacles are only reported if so.
    pub(super) is_kept_current: bool,
    /// Whether a notification has already told the user about the obstacles.
    pub(super) has_reported_obstacles: bool,
}

pub(super) struct Attempt {
    /// The stack that the state belongs to, or another stack with the same backend.
    stack: StackId,
    pub(super) time: Instant,
    failure: Option<FetchFailure>,
    obstacle: Option<Obstacle>,
    /// How many consecutive attempts before this one sent a request to the backend in vain.
    repeats: u32,
}

impl Attempt {
    pub(super) fn has_problem(&self) -> bool {
        self.failure.is_some() || self.obstacle.is_some()
    }

    fn has_wasted_request(&self) -> bool {
        match &self.obstacle {
            Some(obstacle) => obstacle.costs_request,
            None => self.failure.is_some(),
        }
    }

    /// Whether a background poll may try this state again. After an unsuccessful request, the delay
    /// starts at `pause` and grows exponentially, because cloud providers log every denied request.
    pub(super) fn is_repeatable(&self, pause: Duration) -> bool {
        !self.has_wasted_request()
            || clock::time_since(self.time) >= pause * (1 << self.repeats.min(MAX_DOUBLINGS))
    }
}

impl FetchHistory {
    pub(super) fn record(&mut self, summary: &FetchSummary) {
        for result in &summary.results {
            let name = StackId::new(&result.name);
            let last = self.attempts.get(&name);
            let failure = match &result.outcome {
                FetchOutcome::Cancelled => continue,
                FetchOutcome::Failed(failure) => Some(failure.clone()),
                // Keep the previous failure, because a background poll can't tell whether Terraform
                // or OpenTofu would still fail.
                FetchOutcome::Skipped => last.and_then(|last| last.failure.clone()),
                FetchOutcome::Fetched { .. } | FetchOutcome::NoState | FetchOutcome::Deleted => {
                    None
                }
            };
            let wasted = last.filter(|last| last.has_wasted_request());
            let attempt = Attempt {
                stack: result.stack,
                time: clock::now(),
                failure,
                obstacle: result.obstacle.clone(),
                repeats: wasted.map_or(0, |last| last.repeats + 1),
            };
            self.attempts.insert(name, attempt);
        }
    }

    /// Iterates over the attempts that still matter, skipping stacks that no longer exist (after a
    /// branch switch, for example) or whose state is now local.
    fn current_attempts(&self, snapshot: &Snapshot) -> impl Iterator<Item = (StackId, &Attempt)> {
        let attempts = self.attempts.iter().map(|(name, attempt)| (*name, attempt));
        attempts.filter(|(_, attempt)| {
            snapshot
                .stacks
                .get_lazy(attempt.stack)
                .is_some_and(|stack| stack.has_remote_state())
        })
    }

    /// Iterates over the failed attempts, yielding each state's name, the stack whose backend was
    /// used, and the failure.
    fn failures(
        &self,
        snapshot: &Snapshot,
    ) -> impl Iterator<Item = (StackId, StackId, &FetchFailure)> {
        self.current_attempts(snapshot)
            .filter_map(|(name, attempt)| {
                let failure = attempt.failure.as_ref()?;
                // Neither the backend nor the repository knows this Terraform workspace, so nothing
                // is missing.
                if failure.kind == FailureKind::NoWorkspace
                    && snapshot.stacks.get_lazy(name).is_none()
                {
                    return None;
                }
                Some((name, attempt.stack, failure))
            })
    }

    pub(super) fn list_failed(&self, snapshot: &Snapshot) -> BTreeSet<StackId> {
        self.failures(snapshot).map(|(name, ..)| name).collect()
    }

    /// Lists the states that background polls can't read, if the user chose to keep them current.
    /// States that also have a failure are left out, because the failure is more informative.
    pub(crate) fn obstacles(&self, snapshot: &Snapshot) -> Vec<(StackId, &Obstacle)> {
        if !self.is_kept_current {
            return Vec::new();
        }
        let attempts = self
            .current_attempts(snapshot)
            .filter(|(_, attempt)| attempt.failure.is_none());
        attempts
            .filter_map(|(name, attempt)| Some((name, attempt.obstacle.as_ref()?)))
            .collect()
    }

    /// Describes the most urgent failure among the stacks that match `is_wanted`, with advice on
    /// resolving it. Credential problems come first, and failures that need `force` last.
    pub(crate) fn describe_failure(
        &self,
        snapshot: &Snapshot,
        is_wanted: impl Fn(StackId) -> bool,
    ) -> Option<String> {
        let wanted = self
            .failures(snapshot)
            .filter(|(_, stack, _)| is_wanted(*stack));
        let (name, stack, failure) = wanted.min_by_key(|(.., failure)| {
            (
                failure.kind != FailureKind::NoCredentials,
                failure.kind.needs_force(),
            )
        })?;
        if failure.kind.needs_force() {
            return Some(describe_outdated(&[name]));
        }
        let backend = &snapshot.stacks.lazy(stack).backend;
        let kind = backend.as_ref().map_or("", |backend| &backend.kind);
        let advice = match LOGINS.iter().find(|(known, _)| *known == kind) {
            Some((_, login)) if failure.kind == FailureKind::NoCredentials => {
                describe_login_failure(login, name, &failure.to_string())
            }
            _ => format!("Couldn't fetch state for {name}. Reason: {failure}"),
        };
        Some(end_sentence(advice))
    }
}

fn describe_login_failure(login: &str, name: StackId, failure: &str) -> String {
    /// Lowercase fragments of the errors that Terraform's backends report when they find no
    /// credentials at all.
    const NO_LOGIN: [&str; 4] = [
        "no valid credential",
        "nocredentialproviders",
        "could not find default credentials",
        "required token could not be found",
    ];
    let text = failure.to_lowercase();
    if text.contains("expired") {
        format!("Your {login} credentials have expired. Log in, then try again")
    } else if NO_LOGIN.iter().any(|words| text.contains(words)) {
        format!("No {login} credentials found for {name}. Log in, then try again")
    } else {
        // The credentials may work for other states, so show the backend's error instead of telling
        // the user to log in.
        format!("Your {login} credentials can't read the state of {name}. Reason: {failure}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_login_hides_the_error_of_the_backend() {
        let describe = |failure| describe_login_failure("AWS", StackId::new("a"), failure);
        assert_eq!(
            describe("Error: No valid credential sources found"),
            "No AWS credentials found for stack `a`. Log in, then try again"
        );
        assert!(describe("AccessDenied").ends_with("stack `a`. Reason: AccessDenied"));
    }
}
