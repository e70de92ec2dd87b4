//! Explains findings to a user whose branch is behind. Such a branch is analyzed as if it had been
//! merged with the *tip* (the latest commit on the base branch), so findings can involve code that
//! isn't in the user's checkout.
//!
//! ```hcl
//! # events: the user's branch renames the queue "jobs".
//! resource "aws_sqs_queue" "jobs" { name = "tasks" }
//!
//! # app: this block only exists on `origin/main`.
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The user can't see this data source, so the finding gets a note that it only exists on
//! `origin/main`. Conversely, if merging would resolve a cross-stack finding in the checkout, the
//! user is advised to merge.

use std::collections::{BTreeSet, HashSet};

use gantrycd_analysis::{Analyzer, Branch, Snapshot};
use gantrycd_base::text::quote_briefly;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_language::eval::Location;

use super::{ReviewedFinding, Reviewer};
use crate::model::{Finding, FindingNote};
use crate::rules::is_cross_stack;
use crate::rules::stacks::branch_behind::advise_merge;
use crate::run::CheckRunner;
use crate::run::allow::is_accepted;

impl CheckRunner {
    /// Updates the findings for an in-memory merge of the checkout with the base branch's tip. See
    /// [`Analyzer::analyze_merge`]. The findings are updated with each intermediate snapshot, so
    /// that they stay in sync with `analyzer`.
    pub fn update_for_merge(
        &mut self,
        (workspace, analyzer): (&mut Workspace, &mut Analyzer),
        branch: Branch,
        editor: &Settings,
    ) {
        analyzer.analyze_merge(workspace, branch, |snapshot, diff| {
            self.update_single_stack(snapshot, diff, editor);
        });
        self.update_cross_stack(&self.snapshot().clone());
    }
}

impl Reviewer<'_> {
    /// Adjusts the findings of a merge for the user's checkout. Adds a note to those that involve
    /// code from the tip, and a `branch-behind` finding for stacks whose findings the merge
    /// resolves.
    ///
    /// `merged` holds the findings for the merged files, computed without a base revision.
    pub(super) fn relate_to_checkout(
        &self,
        snapshot: &Snapshot,
        merged: &CheckRunner,
        findings: &mut Vec<ReviewedFinding>,
    ) {
        let Some(merge) = &snapshot.merge else {
            return;
        };
        findings.retain(|it| it.is_new || !rests_on_partial_merge(snapshot, &it.finding));
        for ReviewedFinding { finding, .. } in findings.iter_mut() {
            if let Some(note) = describe_newer_text(snapshot, finding) {
                finding.text.add_caveat(note);
            }
        }
        let proven = merged
            .by_file()
            .all()
            .filter(|finding| !rests_on_partial_merge(snapshot, finding));
        let new = findings.iter().filter(|it| it.is_new).map(|it| &it.finding);
        let kept: HashSet<_> = proven.chain(new).map(Finding::subject).collect();
        let ended = self
            .checkout
            .all()
            .filter(|finding| is_cross_stack(finding) && !kept.contains(&finding.subject()));
        for finding in merged.apply_settings(snapshot, advise_merge(snapshot, merge, ended)) {
            if !is_accepted(snapshot, &finding) {
                findings.push(ReviewedFinding {
                    finding,
                    is_new: true,
                    is_proven: false,
                });
            }
        }
    }
}

/// Whether a cross-stack finding may only exist because some of the tip's edits had to be left out
/// of the merge.
fn rests_on_partial_merge(snapshot: &Snapshot, finding: &Finding) -> bool {
    let merge = snapshot.merge.as_ref();
    is_cross_stack(finding) && merge.is_some_and(|it| it.is_partial_for(finding.involved_stacks()))
}

/// Returns a note if the finding or one of its related locations points to code that only exists in
/// the tip.
fn describe_newer_text(snapshot: &Snapshot, finding: &Finding) -> Option<FindingNote> {
    let locations = finding
        .text
        .related
        .iter()
        .map(|it| &it.location)
        .chain([&finding.location]);
    let newer = locations.filter(|it| !is_in_checkout(snapshot, it));
    let tip = snapshot.base_at(&newer.clone().next()?.path)?;
    let paths: BTreeSet<_> = newer.map(|it| snapshot.relative(&it.path)).collect();
    let names = quote_briefly(paths.len(), &paths);
    let uncertainty = format!("this involves code in {names} that only exists in {tip}");
    Some(FindingNote::from(uncertainty).because(format!("merge {tip} first")))
}

/// Whether the code at a location in the merged files also exists in the user's checkout.
pub(crate) fn is_in_checkout(snapshot: &Snapshot, location: &Location) -> bool {
    // An empty span marks where the user deleted a block, so there is no text to match exactly.
    if location.span.is_empty() {
        return snapshot.nearest_span_in_checkout(location).is_some();
    }
    snapshot.span_in_checkout(location).is_some()
}
