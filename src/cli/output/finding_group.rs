//! Joins the findings about one object, so that the output reports and counts the object once.

use std::collections::HashMap;
use std::hash::Hash;

use crate::engine::checks::{Finding, Severity};
use crate::engine::claims::ObjectKey;

/// One problem: all findings about one duplicate object or one cycle, or any other finding alone.
pub(super) struct FindingGroup<'a> {
    /// The first of its most severe findings. One in the stack that does the harm is preferred.
    pub(super) main: &'a Finding,
    /// Its findings at other blocks.
    pub(super) others: Vec<&'a Finding>,
}

fn rank(finding: &Finding) -> impl Ord {
    (finding.severity, finding.harm, finding.is_cause)
}

/// The duplicate of an object in another repository is a problem of its own.
fn object_key(finding: &Finding) -> Option<(&ObjectKey, bool)> {
    Some((finding.object.as_ref()?, finding.elsewhere.is_empty()))
}

/// Groups findings by object.
pub(super) fn group_findings(findings: &[Finding]) -> Vec<FindingGroup<'_>> {
    group_by(findings, object_key)
}

/// Groups findings by object and by cycle. A cycle that the next apply resolves stays apart.
pub(super) fn group_findings_and_cycles(findings: &[Finding]) -> Vec<FindingGroup<'_>> {
    group_by(findings, |finding| {
        let cycle = finding
            .cycle
            .as_ref()
            .map(|it| (it[0], finding.severity.as_str()));
        Some((object_key(finding), cycle)).filter(|key| *key != (None, None))
    })
}

/// The problems have the order of their first findings.
fn group_by<'a, Key: Eq + Hash>(
    findings: &'a [Finding],
    key: impl Fn(&'a Finding) -> Option<Key>,
) -> Vec<FindingGroup<'a>> {
    let mut problems: Vec<FindingGroup> = Vec::new();
    let mut positions = HashMap::new();
    for mut finding in findings {
        let position = match key(finding) {
            Some(key) => *positions.entry(key).or_insert(problems.len()),
            None => problems.len(),
        };
        let Some(problem) = problems.get_mut(position) else {
            problems.push(FindingGroup {
                main: finding,
                others: Vec::new(),
            });
            continue;
        };
        if rank(finding) > rank(problem.main) {
            std::mem::swap(&mut problem.main, &mut finding);
        }
        problem.others.push(finding);
    }
    problems
}

pub(super) fn count_problems(problems: &[FindingGroup], severity: Severity) -> usize {
    problems
        .iter()
        .filter(|it| it.main.severity == severity)
        .count()
}
