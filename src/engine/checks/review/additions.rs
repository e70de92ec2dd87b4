//! Turns a review into the findings that an editor adds to those of `check`.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Grade, Uncertainty, Victim};

use super::Review;
use crate::outdated_copies::awaits_fetch;
use crate::{Finding, FindingsByFile, Severity};

impl Review {
    /// The new findings that only the revision shows. An editor has the others already.
    pub fn into_additions(mut self) -> (Snapshot, FindingsByFile) {
        let mut is_proven = self
            .proven
            .find_known(&self.snapshot, &self.new)
            .into_iter();
        self.new.retain(|_| is_proven.next() == Some(false));
        for finding in &mut self.new {
            finding.fit_to_editor(&self.snapshot);
        }
        let findings = FindingsByFile::new(&self.snapshot, self.new);
        (self.snapshot, findings)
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
            && conflict.victims.iter().any(is_likely_reader)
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
    victim.is_read
        && matches!(
            victim.grade,
            Grade::Possible(UnknownScope | OtherParent | UnknownValues)
        )
}
