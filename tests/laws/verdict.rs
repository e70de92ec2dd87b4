//! Reduces the analysis of a workspace to its *verdict*, which the tests in this folder compare
//! before and after changing a workspace. A verdict consists of the findings, the pairs of stacks
//! that conflict, and the coverage gaps (things that couldn't be checked). Source locations are
//! left out, because most of those changes shift them.

use std::collections::BTreeSet;
use std::time::SystemTime;

use gantrycd_analysis::{Coverage, Snapshot, count_reviewed_coverage};
use gantrycd_checks::{self as checks, Finding, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_views::report::GapRow;

pub struct Verdict {
    /// Each finding, as `SEVERITY CODE STACK: TITLE`.
    pub findings: BTreeSet<String>,
    /// Each pair of stacks with an error or warning between them, as `conflict between A and B`.
    pub conflicting_pairs: BTreeSet<String>,
    /// Each gap, as `REASON STACK` (such as `no-state live/web`), or just `REASON` if it concerns
    /// the whole workspace.
    pub gaps: BTreeSet<String>,
}

impl Verdict {
    pub fn new(snapshot: &Snapshot) -> Self {
        let findings = checks::run(snapshot, &Settings::default());
        let describe = |finding: &Finding| {
            let severity = finding.severity.as_str();
            let stack = finding.stack_name().unwrap_or_default();
            format!(
                "{severity} {} {stack}: {}",
                finding.code, finding.text.title
            )
        };
        Self {
            findings: findings.iter().map(describe).collect(),
            conflicting_pairs: list_conflicting_pairs(&findings),
            gaps: list_gaps(snapshot)
                .into_iter()
                .map(|(gap, _)| gap)
                .collect(),
        }
    }

    /// Describes the findings and gaps that `other` loses or gains.
    pub fn compare(&self, other: &Self) -> Vec<String> {
        [
            compare(&self.findings, &other.findings),
            compare(&self.gaps, &other.gaps),
        ]
        .concat()
    }
}

/// Lists each pair of stacks whose conflict is reported as an error or warning. The finding's code
/// is left out, because better evidence may legitimately change it.
pub fn list_conflicting_pairs(findings: &[Finding]) -> BTreeSet<String> {
    let failing = findings
        .iter()
        .filter(|it| it.severity >= Severity::Warning);
    let conflicts = failing.filter_map(|finding| finding.conflict.as_deref());
    let pairs = conflicts
        .flat_map(|conflict| conflict.stack_pairs())
        .filter(|(a, b)| a != b);
    pairs
        .map(|(a, b)| format!("conflict between {} and {}", a.min(b), a.max(b)))
        .collect()
}

/// Describes the differences between two sets, as `loses LINE` and `gains LINE`.
pub fn compare(old: &BTreeSet<String>, new: &BTreeSet<String>) -> Vec<String> {
    [
        list_missing("loses", old, new),
        list_missing("gains", new, old),
    ]
    .concat()
}

/// Returns each line of `wanted` that `found` lacks, prefixed with `label`.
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

/// Determines what was and wasn't checked in a workspace, without a base revision.
pub fn count_coverage(snapshot: &Snapshot) -> Coverage {
    count_reviewed_coverage(
        snapshot,
        // These two arguments are the analysis after comparing with a base revision, and the change
        // since that revision. Without one, they are the same snapshot and `None`.
        snapshot,
        None,
        &Default::default(),
        SystemTime::now(),
    )
}

/// Lists each gap as `(gap, causes)`, such as `("no-state live/web", …)`. A workspace-wide gap has
/// no stack name. `causes` is a comma-separated list, which covers all gaps with the same reason.
pub fn list_gaps(snapshot: &Snapshot) -> Vec<(String, String)> {
    let coverage = count_coverage(snapshot);
    let mut gaps = Vec::new();
    for gap in &coverage.gaps {
        let reason = GapRow::of(gap.reason).code;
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
