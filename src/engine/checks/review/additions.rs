//! Turns a review into the findings that an editor adds to those of `check`.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Grade, Uncertainty, Victim};

use super::{AssumedFindings, Reviewer, is_old};
use crate::outdated_copies::awaits_fetch;
use crate::{Finding, Findings, FindingsByFile, Severity};

impl Reviewer<'_> {
    /// The new findings that only the revision shows, with their snapshot. An editor has `all` already.
    pub fn find_additions(mut self, all: Findings) -> (Snapshot, FindingsByFile) {
        let AssumedFindings {
            older,
            snapshot,
            mut findings,
            is_proven,
        } = self.assume_applied(&all);
        let mut is_added = Vec::from_iter(
            findings
                .iter()
                .zip(is_proven)
                .map(|(it, is_proven)| !is_proven || it.has_edited_use()),
        );
        // Most key presses add nothing, and need no findings of the older revision.
        if is_added.contains(&true) {
            let is_known = self
                .find_older_findings(&all, &older)
                .find_known(&snapshot, &findings);
            for (position, finding) in findings.iter().enumerate() {
                is_added[position] &= !is_old(&older, &snapshot, finding, is_known[position]);
            }
        }
        let mut is_added = is_added.into_iter();
        findings.retain(|_| is_added.next() == Some(true));
        for finding in &mut findings {
            finding.fit_to_editor(&snapshot);
        }
        let findings = FindingsByFile::new(&snapshot, findings);
        (snapshot, findings)
    }
}

impl Finding {
    fn fit_to_editor(&mut self, snapshot: &Snapshot) {
        let Some(conflict) = self.conflict.clone() else {
            return;
        };
        // A pipeline must not fail on a guess. But a warning in an editor stops nothing, and a fetch
        // decides it.
        if !self.has_custom_severity
            && self.is_cause()
            && (conflict.victims.iter().any(is_likely_reader)
                || self.rests_on_unscoped_search(snapshot))
        {
            self.severity = self.severity.max(Severity::Warning);
        }
        let mut stacks = conflict
            .parties()
            .filter_map(|it| snapshot.stacks.get_lazy(it.stack));
        if stacks.any(|stack| awaits_fetch(stack)) {
            for note in &mut self.notes {
                if let Some(doubt) = note.without_scope_advice.take() {
                    note.text = doubt.into();
                }
            }
        }
    }
}

/// Whether a data source asks for the type and the name of the object, and only states could prove it.
fn is_likely_reader(victim: &Victim) -> bool {
    use Uncertainty::{OtherParent, UnknownScope, UnknownValues};
    (victim.is_read || victim.is_from_read)
        && matches!(
            victim.grade,
            Grade::Possible(UnknownScope | OtherParent | UnknownValues)
        )
}
