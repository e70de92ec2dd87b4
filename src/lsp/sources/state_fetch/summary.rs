//! Summarizes a refresh started from the editor, which downloads remote state and modules for one
//! or more workspace folders.
//!
//! `RefreshSummary` collects the results and renders them in three forms: a one-line message for
//! the user, a log entry that lists each failure, and the JSON result of the `gantrycd.refresh`
//! command.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::file_name;
use gantrycd_base::text::{end_sentence, join_briefly};
use gantrycd_fetch::{FetchFailure, FetchSummary, PackageSummary};
use serde_json::{Value, json};

use super::history::FetchHistory;
use super::wording::describe_obstacles;
use crate::protocol::uri::uri_of;

#[derive(Default)]
pub(super) struct RefreshSummary {
    /// The root directories of the workspaces that were refreshed.
    pub(super) roots: Vec<Arc<Path>>,
    /// The repositories that were skipped because the user turned off fetching for them.
    pub(super) refused: BTreeSet<PathBuf>,
    pub(super) states: FetchSummary,
    pub(super) modules: PackageSummary,
    /// Advice on how to resolve the failed state downloads.
    pub(super) advice: Option<String>,
    /// A notice that some stacks' state can't be polled in the background. `None` if there are no
    /// such stacks or the user has already been told.
    pub(super) new_obstacles: Option<String>,
}

impl RefreshSummary {
    /// Adds one workspace's results to the summary and records them in that workspace's `history`.
    pub(super) fn add(
        &mut self,
        snapshot: &Snapshot,
        history: &mut FetchHistory,
        states: FetchSummary,
        modules: PackageSummary,
    ) {
        history.record(&states);
        history.failed_modules = modules
            .failures()
            .map(|(result, _)| result.stack.to_string())
            .collect();
        let failed = states
            .results
            .iter()
            .filter(|result| !result.outcome.is_answer());
        let failed: BTreeSet<_> = failed.map(|result| result.stack).collect();
        if self.advice.is_none() {
            self.advice = history.describe_failure(snapshot, |id| failed.contains(&id));
        }
        let has_obstacle = states
            .results
            .iter()
            .any(|result| result.obstacle.is_some());
        if has_obstacle && !history.has_reported_obstacles && self.new_obstacles.is_none() {
            self.new_obstacles = describe_obstacles(&history.obstacles(snapshot));
            history.has_reported_obstacles = self.new_obstacles.is_some();
        }
        self.roots.push(snapshot.root.clone());
        self.states.results.extend(states.results);
        self.modules.results.extend(modules.results);
    }

    /// Returns the name and failure of each download that failed: stacks first, then module
    /// packages.
    fn failures(&self) -> impl Iterator<Item = (&str, &FetchFailure)> {
        let packages = self
            .modules
            .failures()
            .map(|(it, failure)| (&*it.package, failure));
        self.states.failures().chain(packages)
    }

    /// Describes a failure that a retry might resolve. Returns `None` if nothing failed, or if
    /// every failure is a state that would only be cached with `--force`.
    pub(super) fn describe_failure(&self) -> Option<String> {
        let (name, failure) = self
            .failures()
            .find(|(_, failure)| !failure.kind.needs_force())?;
        let fallback = || end_sentence(format!("A download failed. {name}: {failure}"));
        Some(self.advice.clone().unwrap_or_else(fallback))
    }

    /// Builds a log entry with the summary followed by every failure and note. Returns `None` if
    /// there are no failures or notes.
    pub(super) fn log(&self) -> Option<String> {
        let failures = self
            .failures()
            .map(|(stack, failure)| format!("\n{stack}: {failure}"));
        let notes = self.states.results.iter().filter_map(|result| {
            let note = result.note.as_ref()?;
            Some(format!("\n{}: {note}", result.name))
        });
        let lines: String = failures.chain(notes).collect();
        (!lines.is_empty()).then(|| format!("refresh: {self}{lines}"))
    }

    pub(super) fn to_json(&self) -> Value {
        let failed = self.states.failures().map(|(stack, failure)| {
            json!({ "stack": stack, "kind": failure.kind.as_str(), "message": failure.to_string() })
        });
        let mut json = json!({
            "summary": self.to_string(),
            "refreshed": self.states.fetched_count(),
            "failed": Vec::from_iter(failed),
            "cancelled": self.states.is_cancelled() || self.modules.is_cancelled(),
        });
        if !self.modules.results.is_empty() {
            let failed = self.modules.failures().map(|(it, failure)| {
                json!({ "package": it.package, "stack": it.stack, "message": failure.to_string() })
            });
            let downloaded = self.modules.written_files().count();
            json["modules"] = json!({ "downloaded": downloaded, "failed": Vec::from_iter(failed) });
        }
        if !self.refused.is_empty() {
            json["refused"] = json!(Vec::from_iter(
                self.refused.iter().filter_map(|root| uri_of(root))
            ));
        }
        json
    }
}

impl fmt::Display for RefreshSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.modules.results.is_empty() {
            self.states.fmt(f)?;
        } else if self.states.results.is_empty() {
            self.modules.fmt(f)?;
        } else {
            write!(f, "{}; {}", self.states, self.modules)?;
        }
        if !self.refused.is_empty() {
            let names = join_briefly(
                self.refused.len(),
                self.refused.iter().map(|root| file_name(root)),
            );
            write!(f, "; skipped {names}, where you turned off fetching")?;
        }
        Ok(())
    }
}
