//! Compares what gantrycd-ls reports for a generated test case (its [`Answer`]) with what broke
//! when the real tools applied that case. In each case, stack `a` owns an object or output, and a
//! change may break the other stacks that use it.
//!
//! [`Harms`] lists the stacks that really broke. A *gap* is something that the report says it
//! couldn't check, with a reason code such as `unknown-read`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde_json::Value as Json;

use super::recording::{Harms, Recording};
use crate::tools::provider::text;

/// The stack that owns the shared object or output in every generated case.
const OWNER: &str = "a";

/// The gap reasons that mean a broken stack's dependency on the owner wasn't checked.
const DEPENDENCY_GAPS: [&str; 2] = ["unknown-read", "unknown-id"];

/// The gap reasons that mean the owner's change to the shared object's name or other arguments
/// wasn't checked.
const OBJECT_GAPS: [&str; 2] = ["unknown-value", "may-replace"];

/// The phrases with which a warning admits that it is uncertain.
const UNCERTAINTY_PHRASES: [&str; 7] = [
    " is unknown",
    " are unknown",
    "an unknown ",
    "from unknown values",
    "not fully known",
    " still needs it",
    " still refers to it",
];

/// The apply order printed by `affected --order`.
#[derive(Clone, Default)]
pub struct Order {
    /// The number of the wave in which each stack is applied. Stacks in the same wave may be
    /// applied in any order.
    pub waves: BTreeMap<String, u64>,
}

/// What gantrycd-ls reported for one case.
#[derive(Clone, Default)]
pub struct Answer {
    /// The errors and warnings.
    findings: Vec<Json>,
    /// The `(stack, reason)` of each gap.
    pub gaps: BTreeSet<(String, String)>,
}

/// How an [`Answer`] compares with what really broke. The first three variants are for breaking
/// changes, from best to worst, and the last three are for harmless ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Verdict {
    /// Every broken stack is named in an error or a warning.
    Found,
    /// A broken stack isn't named, but the report admits that it couldn't check the dependency.
    Gap,
    /// A broken stack isn't covered by a finding or a gap.
    Missed,
    /// A harmless change passes.
    Quiet,
    /// A harmless change only produces warnings that state their uncertainty.
    Doubted,
    /// A harmless change produces an error, or a warning that doesn't state any uncertainty.
    FalseAlarm,
}

/// Returns the stacks that broke in any recorded apply order that `order` allows.
pub fn find_harms(recording: &Recording, order: &Order) -> Harms {
    let outcomes = recording.outcomes.iter();
    outcomes
        // An order is allowed if no stack comes before a stack from an earlier wave.
        .filter(|outcome| outcome.order.is_sorted_by_key(|stack| order.waves[stack]))
        .flat_map(|outcome| outcome.harms.clone())
        .collect()
}

impl Answer {
    /// Adds a finding from `check` or an LSP diagnostic, if it is an error or a warning. LSP
    /// numbers those severities 1 and 2.
    pub fn add_finding(&mut self, finding: &Json) {
        let severity = &finding["severity"];
        if severity == "error" || severity == "warning" || severity == 1 || severity == 2 {
            self.findings.push(finding.clone());
        }
    }

    /// Whether the answer contains an error or a warning.
    pub fn fails(&self) -> bool {
        !self.findings.is_empty()
    }

    /// Compares this answer with the stacks that really broke. `directory` is the case's directory
    /// in the workspace, which findings put before each stack name, as in `q0007/b`.
    pub fn judge(&self, harms: &Harms, directory: &str) -> Verdict {
        let verdicts = (harms.keys()).map(|broken_stack| self.judge_harm(broken_stack, directory));
        // Only harm to other stacks is recorded, so a warning about a stack's own data isn't judged.
        let mut findings = self.findings.iter().filter(|it| it["code"] != "data-loss");
        // The worst verdict for a broken stack wins. If there is none, the change is harmless.
        match verdicts.max() {
            Some(worst) => worst,
            None if findings.clone().next().is_none() => Verdict::Quiet,
            None if findings.all(states_uncertainty) => Verdict::Doubted,
            None => Verdict::FalseAlarm,
        }
    }

    /// Returns the verdict for one broken stack.
    fn judge_harm(&self, broken_stack: &str, directory: &str) -> Verdict {
        let name = format!("{directory}/{broken_stack}");
        if (self.findings.iter()).any(|finding| finding.to_string().contains(&name)) {
            return Verdict::Found;
        }
        // A generated stack has only one object or reference that can be unknown, so any such gap
        // must be about this dependency.
        let is_related = |(stack, reason): &(String, String)| {
            stack == broken_stack && DEPENDENCY_GAPS.contains(&reason.as_str())
                || stack == OWNER && OBJECT_GAPS.contains(&reason.as_str())
        };
        if self.gaps.iter().any(is_related) {
            return Verdict::Gap;
        }
        Verdict::Missed
    }
}

/// Whether a finding is a warning that admits it may be wrong.
fn states_uncertainty(finding: &Json) -> bool {
    let message = text(&finding["message"]);
    finding["severity"] == "warning"
        && UNCERTAINTY_PHRASES
            .iter()
            .any(|words| message.contains(words))
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for finding in &self.findings {
            write!(f, "{} {}; ", finding["severity"], finding["message"])?;
        }
        write!(f, "{} findings, gaps {:?}", self.findings.len(), self.gaps)
    }
}
