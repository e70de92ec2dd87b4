//! Reduces an analysis to the findings, breaking changes and coverage gaps that the invariants
//! compare. Source locations are left out, because most invariants edit the files.

use std::collections::BTreeSet;
use std::time::SystemTime;

use gantrycd_analysis::{Coverage, Snapshot, count_reviewed_coverage};
use gantrycd_checks::{self as checks, Finding, Severity};
use gantrycd_inputs::settings::Settings;

pub struct Verdict {
    /// The severity, the code, the stack and the title of each finding.
    pub findings: BTreeSet<String>,
    /// See [`list_harms`].
    pub harms: BTreeSet<String>,
    pub gaps: BTreeSet<String>,
}

impl Verdict {
    pub fn new(snapshot: &Snapshot) -> Self {
        let findings = checks::run(snapshot, &Settings::default());
        let describe = |finding: &Finding| {
            let (severity, stack) = (
                finding.severity.as_str(),
                finding.stack_name().unwrap_or_default(),
            );
            format!(
                "{severity} {} {stack}: {}",
                finding.code, finding.text.title
            )
        };
        Self {
            findings: findings.iter().map(describe).collect(),
            harms: list_harms(&findings),
            gaps: list_gaps(snapshot)
                .into_iter()
                .map(|(gap, _)| gap)
                .collect(),
        }
    }

    pub fn compare(&self, other: &Self) -> Vec<String> {
        [
            compare(&self.findings, &other.findings),
            compare(&self.gaps, &other.gaps),
        ]
        .concat()
    }
}

/// The two stacks of each error or warning about a conflict. Better evidence may change its code.
pub fn list_harms(findings: &[Finding]) -> BTreeSet<String> {
    let failing = findings
        .iter()
        .filter(|it| it.severity >= Severity::Warning);
    let conflicts = failing.filter_map(|finding| finding.conflict.as_deref());
    let pairs = conflicts
        .flat_map(|conflict| conflict.stack_pairs())
        .filter(|(a, b)| a != b);
    pairs
        .map(|(a, b)| format!("harm between {} and {}", a.min(b), a.max(b)))
        .collect()
}

pub fn compare(old: &BTreeSet<String>, new: &BTreeSet<String>) -> Vec<String> {
    [
        list_missing("loses", old, new),
        list_missing("gains", new, old),
    ]
    .concat()
}

/// Each line that `found` lacks, after a label.
pub fn list_missing(
    label: &str,
    wanted: &BTreeSet<String>,
    found: &BTreeSet<String>,
) -> Vec<String> {
    wanted
        .difference(found)
        .map(|line| format!("{label} {line}"))
        .collect()
}

pub fn count_coverage(snapshot: &Snapshot) -> Coverage {
    count_reviewed_coverage(
        snapshot,
        snapshot,
        None,
        &Default::default(),
        SystemTime::now(),
    )
}

/// Each gap as `REASON STACK` or `REASON`, with the causes of all gaps for that reason.
pub fn list_gaps(snapshot: &Snapshot) -> Vec<(String, String)> {
    let coverage = count_coverage(snapshot);
    let mut gaps = Vec::new();
    for gap in &coverage.gaps {
        let reason = gap.reason.name();
        let causes = Vec::from_iter(gap.extent.causes.iter().map(|cause| &**cause)).join(", ");
        for stack in &gap.stacks {
            gaps.push((format!("{reason} {}", stack.label()), causes.clone()));
        }
        if gap.stacks.is_empty() {
            gaps.push((reason.to_owned(), causes));
        }
    }
    gaps.sort();
    gaps
}
