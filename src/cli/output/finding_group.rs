//! Joins the findings about one object, so that the output reports and counts the object once.

use std::collections::HashMap;

use crate::checks::Finding;

/// One problem: all findings about one duplicate object, or any other finding alone.
pub(super) struct FindingGroup<'a> {
    /// The first of its most severe findings. One in the stack that does the harm is preferred.
    pub(super) main: &'a Finding,
    /// Its findings at other blocks.
    pub(super) others: Vec<&'a Finding>,
}

fn rank(finding: &Finding) -> impl Ord {
    (finding.severity, finding.harm, finding.is_cause)
}

/// Groups findings. The problems have the order of their first findings.
pub(super) fn group_findings(findings: &[Finding]) -> Vec<FindingGroup<'_>> {
    let mut problems: Vec<FindingGroup> = Vec::new();
    let mut positions = HashMap::new();
    for mut finding in findings {
        let position = match &finding.object {
            Some(object) => *positions.entry(object).or_insert(problems.len()),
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
