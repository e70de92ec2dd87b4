//! The result of a refresh in an editor.

use std::fmt;

use gantrycd_base::text::end_sentence;
use gantrycd_network::fetch::{FetchFailure, FetchSummary, PackageSummary};
use serde_json::{Value, json};

pub(super) struct RefreshSummary {
    pub(super) states: FetchSummary,
    pub(super) modules: PackageSummary,
    /// What to do about the failed states.
    pub(super) advice: Option<String>,
}

impl RefreshSummary {
    /// The stacks and then the packages that failed, and why.
    pub(super) fn failures(&self) -> impl Iterator<Item = (&str, &FetchFailure)> {
        let packages = self
            .modules
            .failures()
            .map(|(it, failure)| (&*it.package, failure));
        self.states.failures().chain(packages)
    }

    /// Starts with the advice, because an editor shows only the start of a long message.
    pub(super) fn describe_failure(&self) -> String {
        let first = || {
            let (name, failure) = self.failures().next()?;
            Some(end_sentence(format!(
                "A download has failed. {name}: {failure}"
            )))
        };
        let advice = self.advice.clone().or_else(first).unwrap_or_default();
        format!("gantrycd: {advice} {self}.")
    }

    /// Each failure and each note. `None` if there is none.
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
        json
    }
}

impl fmt::Display for RefreshSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.modules.results.is_empty() {
            self.states.fmt(f)
        } else if self.states.results.is_empty() {
            self.modules.fmt(f)
        } else {
            write!(f, "{}; {}", self.states, self.modules)
        }
    }
}
