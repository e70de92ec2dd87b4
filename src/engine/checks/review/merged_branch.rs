//! Relates the findings of a checkout that is behind to those of its merge with the tip, the newest
//! commit of the base's branch.
//!
//! ```hcl
//! # events: the user's branch renames the queue "jobs".
//! resource "aws_sqs_queue" "jobs" { name = "tasks" }
//!
//! # app: only origin/main has this block.
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The user cannot see the reader, so a note says that only the tip has it. A finding that the
//! merge ends gives the advice to merge.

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
    /// Updates the findings for the merge of the checkout with the tip. See
    /// [`Analyzer::analyse_merge`]. The findings belong to the analyzer, and follow it.
    pub fn update_for_merge(
        &mut self,
        (workspace, analyzer): (&mut Workspace, &mut Analyzer),
        branch: Branch,
        editor: &Settings,
    ) {
        analyzer.analyse_merge(workspace, branch, |snapshot, diff| {
            self.update_single_stack(snapshot, diff, editor);
        });
        self.update_cross_stack(&self.snapshot().clone());
    }
}

impl Reviewer<'_> {
    /// Says where the findings of a merge need the tip, and advises the merge for each stack whose
    /// findings it ends. `merged` are the findings of the merge without a base.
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

/// Whether a finding may come from edits of the tip that the merge leaves out.
fn rests_on_partial_merge(snapshot: &Snapshot, finding: &Finding) -> bool {
    let merge = snapshot.merge.as_ref();
    is_cross_stack(finding) && merge.is_some_and(|it| it.is_partial_for(finding.involved_stacks()))
}

/// The note for a finding that leads to text which only the tip has.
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

/// Whether the user has the text at a location of the merge.
pub(crate) fn is_in_checkout(snapshot: &Snapshot, location: &Location) -> bool {
    // An empty span stands for a block that the user has deleted.
    if location.span.is_empty() {
        return snapshot.nearest_span_in_checkout(location).is_some();
    }
    snapshot.span_in_checkout(location).is_some()
}
