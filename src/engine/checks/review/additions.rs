//! Turns a review into the findings that an editor adds to those of `check`.

use std::cell::LazyCell;
use std::collections::HashSet;

use gantrycd_analysis::{Snapshot, UNFINISHED_MOVE};
use gantrycd_claims::{Grade, Uncertainty, Victim};

use super::{AssumedFindings, ComparisonGap, Reviewer, Subject, is_old, list_findings};
use crate::outdated_copies::awaits_fetch;
use crate::{Finding, Findings, FindingsByFile, Severity};

pub struct Additions {
    /// The workspace with its assumptions.
    pub snapshot: Snapshot,
    /// The new findings that only the revision shows.
    pub findings: FindingsByFile,
    /// For a merge: its findings that need no assumption, with their snapshot. They take the place of the
    /// checkout's findings between stacks.
    pub merged: Option<(Snapshot, FindingsByFile)>,
    /// The losses that the revision has too.
    pub old_losses: HashSet<Subject>,
    pub gaps: Vec<ComparisonGap>,
}

impl Reviewer<'_> {
    /// `all` are the findings of the workspace.
    pub fn find_additions(mut self, all: &Findings) -> Additions {
        let AssumedFindings {
            older,
            snapshot,
            findings,
            is_proven,
        } = self.assume_applied(all);
        // Most key presses add nothing, and need no findings of the older revision.
        let known = LazyCell::new(|| self.find_older_findings(all, &older));
        let is_known = LazyCell::new(|| known.find_known(&snapshot, &findings));
        let mut added = Vec::new();
        for (position, finding) in findings.iter().enumerate() {
            if (!is_proven[position] || finding.has_edited_use())
                && !is_old(&older, &snapshot, finding, is_known[position])
            {
                added.push(finding.clone());
            }
        }

        let proven = list_findings(all);
        let is_known = LazyCell::new(|| known.find_known(all.snapshot(), &proven));
        let is_old_at = |at: usize| is_old(&older, all.snapshot(), &proven[at], is_known[at]);
        let losses = (0..proven.len()).filter(|at| proven[*at].may_undo_apply() && is_old_at(*at));
        let old_losses = losses.map(|at| proven[at].subject()).collect();

        let mut merged = None;
        if snapshot.merge.is_some() {
            let kept = self.select_merged(&snapshot, &proven, is_old_at);
            let findings = all
                .by_file()
                .filtered(|it| kept.contains(&it.subject()) && needs_place(it, &proven, &snapshot));
            merged = Some((all.snapshot().clone(), findings.with_own_paths(&snapshot)));
            added = Vec::from_iter(
                added
                    .iter()
                    .filter(|it| needs_place(it, &added, &snapshot))
                    .cloned(),
            );
            added.extend(self.advise_merge(&snapshot, all, &kept));
        }
        for finding in &mut added {
            finding.fit_to_editor(&snapshot);
        }
        Additions {
            findings: FindingsByFile::new(&snapshot, added).with_own_paths(&snapshot),
            gaps: ComparisonGap::list(&older, &snapshot, self.filtered),
            merged,
            old_losses,
            snapshot: snapshot.clone(),
        }
    }

    /// Of the findings of a merge, the user needs the new ones, and those that the checkout has too.
    fn select_merged(
        &self,
        snapshot: &Snapshot,
        findings: &[Finding],
        is_old_at: impl Fn(usize) -> bool,
    ) -> HashSet<Subject> {
        let own = HashSet::<_>::from_iter(self.checkout.all().map(Finding::subject));
        let selected = findings.iter().enumerate().filter(|(position, finding)| {
            if own.contains(&finding.subject()) && !finding.rests_on_partial_merge(snapshot) {
                // The checkout shows the others itself.
                return finding.is_cross_stack();
            }
            !is_old_at(*position)
        });
        selected.map(|(_, finding)| finding.subject()).collect()
    }
}

/// A finding at text that only the tip has is left out, if the user sees another side of its conflict.
fn needs_place(finding: &Finding, all: &[Finding], snapshot: &Snapshot) -> bool {
    let is_other_side = |other: &&Finding| {
        finding.object().is_some() && other.object() == finding.object()
            || finding.conflict.is_some()
                && other.conflict == finding.conflict
                && !finding.is_cause()
    };
    finding.is_in_checkout(snapshot)
        || !all
            .iter()
            .filter(is_other_side)
            .any(|it| it.is_in_checkout(snapshot))
}

impl Finding {
    /// Whether a state that is ahead of the code can cause it.
    pub fn may_undo_apply(&self) -> bool {
        self.is_cause() || self.is_data_loss() || self.code == UNFINISHED_MOVE
    }

    fn fit_to_editor(&mut self, snapshot: &Snapshot) {
        if self.is_merge_advice()
            && !self.has_custom_severity
            && let Some((stack, revision)) = self.stack().zip(snapshot.revision.as_ref())
            && revision.edits(stack)
        {
            // The user is about to apply this stack.
            self.severity = Severity::Warning;
        }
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
