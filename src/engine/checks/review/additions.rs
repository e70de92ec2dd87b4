//! Turns a review into the findings that an editor adds to those of `check`.

use std::cell::LazyCell;
use std::collections::HashSet;

use gantrycd_analysis::{Snapshot, UNFINISHED_MOVE};
use gantrycd_claims::{Grade, Uncertainty, Victim};

use super::{AssumedFindings, ComparisonGap, Reviewer, Subject, is_old, list_findings};
use crate::causes::{locate_line, place_at_edits};
use crate::outdated_copies::awaits_fetch;
use crate::{Finding, Findings, FindingsByFile, Severity};

/// Findings with the snapshot to which they refer.
#[derive(Clone)]
pub struct FindingLayer {
    pub snapshot: Snapshot,
    pub findings: FindingsByFile,
}

#[derive(Default)]
pub struct Additions {
    /// The findings of the merge with the tip, and then those that need the base. None is empty.
    pub layers: Vec<FindingLayer>,
    /// The findings about which the base knows more.
    replaced: HashSet<Subject>,
    pub is_of_merge: bool,
    /// The losses that the revision has too.
    pub old_losses: HashSet<Subject>,
    pub gaps: Vec<ComparisonGap>,
}

impl Additions {
    /// Whether a later layer takes the place of a finding. `snapshot` is the one with that finding.
    pub fn replaces(&self, snapshot: &Snapshot, finding: &Finding) -> bool {
        if snapshot.revision.is_some() {
            return false;
        }
        self.is_of_merge && snapshot.merge.is_none() && finding.is_cross_stack()
            || !self.replaced.is_empty() && self.replaced.contains(&finding.subject())
    }
}

impl Reviewer<'_> {
    /// `all` are the findings of the workspace.
    pub fn find_additions(mut self, all: &Findings) -> Additions {
        let AssumedFindings {
            older,
            snapshot,
            mut findings,
            is_proven,
        } = self.assume_applied(all);
        // Most key presses add nothing, and need no findings of the older revision.
        let known = LazyCell::new(|| self.find_older_findings(all, &older));
        let unplaced = findings.clone();
        let is_known = LazyCell::new(|| known.find_known(&snapshot, &unplaced));
        let is_new = |at: usize| !is_old(&older, &snapshot, &unplaced[at], is_known[at]);
        place_at_edits(&snapshot, &mut findings, is_new);
        let (mut added, mut others) = (Vec::new(), Vec::new());
        for (at, finding) in findings.into_iter().enumerate() {
            if (!is_proven[at] || finding.has_edited_use() || finding.edit != unplaced[at].edit)
                && is_new(at)
            {
                added.push(finding);
            } else if is_proven[at] {
                others.push(finding);
            }
        }
        complete_lines(&snapshot, &mut added, others);

        let proven = list_findings(all);
        let is_known = LazyCell::new(|| known.find_known(all.snapshot(), &proven));
        let is_old_at = |at: usize| is_old(&older, all.snapshot(), &proven[at], is_known[at]);
        let losses = (0..proven.len()).filter(|at| proven[*at].may_undo_apply() && is_old_at(*at));
        let old_losses = losses.map(|at| proven[at].subject()).collect();

        let mut layers = Vec::new();
        if snapshot.merge.is_some() {
            let kept = self.select_merged(&snapshot, &proven, is_old_at);
            let findings = all
                .by_file()
                .filtered(|it| kept.contains(&it.subject()) && needs_place(it, &proven, &snapshot));
            layers.push(FindingLayer {
                snapshot: all.snapshot().clone(),
                findings: findings.with_own_paths(&snapshot),
            });
            added = Vec::from_iter(
                added
                    .iter()
                    .filter(|it| needs_place(it, &added, &snapshot))
                    .cloned(),
            );
            added.extend(self.advise_merge(&snapshot, all, &kept));
        }
        let mut replaced = HashSet::new();
        for finding in &mut added {
            finding.fit_to_editor(&snapshot);
            for proof in &proven {
                if finding.ends_uses_of(proof) {
                    replaced.insert(proof.subject());
                } else if finding.extends(&snapshot, proof) {
                    // An assumption never weakens a proof.
                    finding.severity = finding.severity.max(proof.severity);
                    replaced.insert(proof.subject());
                }
            }
        }
        layers.push(FindingLayer {
            findings: FindingsByFile::new(&snapshot, added).with_own_paths(&snapshot),
            snapshot: snapshot.clone(),
        });
        layers.retain(|layer| layer.findings.files().next().is_some());
        self.analyzer.end_review();
        Additions {
            layers,
            replaced,
            is_of_merge: snapshot.merge.is_some(),
            old_losses,
            gaps: ComparisonGap::list(&older, &snapshot, self.filtered),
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

/// Also adds the `others` that share a line or a subject with an added finding, because one problem must
/// name all victims of an edit.
fn complete_lines(snapshot: &Snapshot, added: &mut Vec<Finding>, mut others: Vec<Finding>) {
    let list_lines = |finding: &Finding| {
        Vec::from_iter(finding.locate_causes().map(|it| locate_line(snapshot, it)))
    };
    let lines = HashSet::<_>::from_iter(added.iter().flat_map(list_lines));
    added.extend(others.extract_if(.., |it| {
        list_lines(it).iter().any(|line| lines.contains(line))
    }));
    let subjects = HashSet::<_>::from_iter(added.iter().map(Finding::subject));
    added.extend(
        others
            .into_iter()
            .filter(|it| subjects.contains(&it.subject())),
    );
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

    /// Whether it is the same finding with what the base adds. An output that no state has is a
    /// `missing-output`, but with an assumed state a `breaks-reader`.
    fn extends(&self, snapshot: &Snapshot, proof: &Self) -> bool {
        if self.location != proof.location {
            return false;
        }
        let output = self.output_block(snapshot);
        self.subject() == proof.subject()
            || self.object().is_some() && self.object() == proof.object()
            || output.is_some() && output == proof.output_block(snapshot)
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
            for note in self.notes.iter_mut().filter(|it| it.advises_scopes) {
                note.text = note.short().to_owned();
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
