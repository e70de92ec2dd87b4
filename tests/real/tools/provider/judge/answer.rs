//! Compares what gantrycd-ls reports for a generated case with what broke in the recorded run.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde_json::Value as Json;

use super::recording::{Harms, Recording};
use crate::tools::provider::text;

/// The stack that has the object or the output.
const OWNER: &str = "a";

/// The gaps of a harmed stack that are about its use of the owner.
const USE_GAPS: [&str; 2] = ["unknown-read", "unknown-id"];

/// The gaps of the owner that are about the name or the other arguments of the shared object.
const OBJECT_GAPS: [&str; 2] = ["unknown-value", "may-replace"];

/// The words with which a warning names its doubt.
const DOUBTS: [&str; 7] = [
    " is unknown",
    " are unknown",
    "an unknown ",
    "from unknown values",
    "not fully known",
    " still needs it",
    " still refers to it",
];

/// The answer of `affected --order`.
#[derive(Clone, Default)]
pub struct Order {
    /// The number of the wave in which each stack is applied.
    pub waves: BTreeMap<String, u64>,
}

#[derive(Clone, Default)]
pub struct Answer {
    /// The errors and warnings.
    findings: Vec<Json>,
    /// The stack and the reason of each gap.
    pub gaps: BTreeSet<(String, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Verdict {
    /// Each harmed stack is named in an error or a warning.
    Found,
    /// A harm has only a gap.
    Gap,
    Missed,
    /// A harmless change passes.
    Quiet,
    /// A harmless change gets only warnings that name their doubt.
    Doubted,
    FalseAlarm,
}

/// The harms of all orders that the waves allow.
pub fn find_harms(recording: &Recording, order: &Order) -> Harms {
    let outcomes = recording.outcomes.iter();
    outcomes
        .filter(|outcome| outcome.order.is_sorted_by_key(|stack| order.waves[stack]))
        .flat_map(|outcome| outcome.harms.clone())
        .collect()
}

impl Answer {
    /// Takes a finding of `check`, or a diagnostic of the protocol.
    pub fn add_finding(&mut self, finding: &Json) {
        let severity = &finding["severity"];
        if severity == "error" || severity == "warning" || severity == 1 || severity == 2 {
            self.findings.push(finding.clone());
        }
    }

    pub fn fails(&self) -> bool {
        !self.findings.is_empty()
    }

    /// `directory` is that of the case.
    pub fn judge(&self, harms: &Harms, directory: &str) -> Verdict {
        let verdicts = (harms.keys()).map(|victim| self.judge_harm(victim, directory));
        match verdicts.max() {
            Some(worst) => worst,
            None if !self.fails() => Verdict::Quiet,
            None if self.findings.iter().all(names_doubt) => Verdict::Doubted,
            None => Verdict::FalseAlarm,
        }
    }

    fn judge_harm(&self, victim: &str, directory: &str) -> Verdict {
        let name = format!("{directory}/{victim}");
        if (self.findings.iter()).any(|finding| finding.to_string().contains(&name)) {
            return Verdict::Found;
        }
        // These stacks have only one object or read that can be unknown, so the gap is about it.
        let is_related = |(stack, reason): &(String, String)| {
            stack == victim && USE_GAPS.contains(&reason.as_str())
                || stack == OWNER && OBJECT_GAPS.contains(&reason.as_str())
        };
        if self.gaps.iter().any(is_related) {
            return Verdict::Gap;
        }
        Verdict::Missed
    }
}

fn names_doubt(finding: &Json) -> bool {
    let message = text(&finding["message"]);
    finding["severity"] == "warning" && DOUBTS.iter().any(|words| message.contains(words))
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for finding in &self.findings {
            write!(f, "{} {}; ", finding["severity"], finding["message"])?;
        }
        write!(f, "{} findings, gaps {:?}", self.findings.len(), self.gaps)
    }
}
