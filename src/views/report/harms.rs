//! Summarizes harms for the editor's status bar, the tree view and the graph.
//!
//! A harm is the damage that one stack's next apply does to another, such as deleting a bucket that
//! both manage or breaking a data source lookup.

use std::collections::BTreeMap;

use gantrycd_base::text::count_noun;
use gantrycd_checks::Finding;
use gantrycd_claims::Harm;

/// Counts harms by kind, worst first, as in `2 deletions, 1 failure`. Returns `None` if there are
/// none.
pub fn summarize_harms(harms: impl IntoIterator<Item = Harm>) -> Option<String> {
    let mut counts: BTreeMap<Harm, usize> = BTreeMap::new();
    for harm in harms {
        *counts.entry(harm).or_default() += 1;
    }
    let parts = counts.iter().rev();
    let parts = parts.map(|(harm, count)| count_noun(*count, harm_noun(*harm)));
    (!counts.is_empty()).then(|| parts.into_iter().collect::<Vec<_>>().join(", "))
}

/// Selects the findings that are reported in the stack causing a harm, worst first.
pub fn harmful_findings<'a>(all: impl Iterator<Item = &'a Finding>) -> Vec<&'a Finding> {
    let mut findings: Vec<_> = all.filter(|it| it.caused_harm().is_some()).collect();
    findings.sort_by_key(|finding| std::cmp::Reverse(finding.harm()));
    findings
}

fn harm_noun(harm: Harm) -> &'static str {
    match harm {
        Harm::Destroys => "deletion",
        Harm::Renames => "rename",
        Harm::Breaks => "broken dependency",
        Harm::TakesOver => "takeover",
        Harm::Fails => "failure",
        Harm::Overwrites => "overwrite",
    }
}
