//! Relates the findings of a checkout that is behind to those of its merge.

use std::collections::{BTreeSet, HashSet};

use gantrycd_analysis::{Analyzer, Branch, Snapshot};
use gantrycd_base::text::{join_briefly, with_unix_line_ends};
use gantrycd_inputs::project::{StackId, Workspace};
use gantrycd_inputs::settings::Settings;
use gantrycd_language::eval::Location;

use crate::finding::FindingNote;
use crate::rules::stacks::branch_behind::advise_merge;
use crate::{Check, Finding, Findings, Fix};

use super::Reviewer;

/// Recognises a problem in another version of the files, also if it has other victims there.
#[derive(PartialEq, Eq, Hash)]
pub struct Subject {
    code: &'static str,
    stack: Option<StackId>,
    address: Option<String>,
}

impl Findings {
    /// See [`Analyzer::analyse_merge`]. The findings belong to the analyzer, and follow it.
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
    /// The findings that replace those of the checkout which are not `kept`. `all` has the settings.
    pub(super) fn advise_merge(
        &self,
        snapshot: &Snapshot,
        all: &Findings,
        kept: &HashSet<Subject>,
    ) -> Vec<Finding> {
        let Some(merge) = &snapshot.merge else {
            return Vec::new();
        };
        let replaced = self
            .checkout
            .all()
            .filter(|it| it.is_cross_stack() && !kept.contains(&it.subject()));
        let mut advice = all.apply_settings(snapshot, advise_merge(snapshot, merge, replaced));
        advice.retain(|it| !it.is_allowed(snapshot));
        advice
    }
}

impl Finding {
    pub fn subject(&self) -> Subject {
        let original = self.original();
        Subject {
            code: original.code,
            stack: original.stack(),
            address: original.address.clone(),
        }
    }

    /// Whether its check compares stacks or states, so that a colleague's work can cause it.
    pub fn is_cross_stack(&self) -> bool {
        Check::by_code(self.code).is_some_and(Check::is_cross_stack)
    }

    /// Whether it may come from edits of the tip that the merge leaves out.
    pub(super) fn rests_on_partial_merge(&self, snapshot: &Snapshot) -> bool {
        let merge = snapshot.merge.as_ref();
        self.is_cross_stack() && merge.is_some_and(|it| it.is_partial_for(self.involved_stacks()))
    }

    /// Whether the user has the text at which it stands.
    pub(super) fn is_in_checkout(&self, snapshot: &Snapshot) -> bool {
        is_in_checkout(snapshot, &self.location)
    }

    /// The note for a finding that leads to text which only the tip has.
    pub fn describe_newer_text(&self, snapshot: &Snapshot) -> Option<FindingNote> {
        let merge = snapshot.merge.as_ref()?;
        let locations = self
            .related
            .iter()
            .map(|it| &it.location)
            .chain([&self.location]);
        let newer = locations.filter(|it| !is_in_checkout(snapshot, it));
        let paths = BTreeSet::from_iter(newer.map(|it| snapshot.relative(&it.path)));
        if paths.is_empty() || self.is_merge_advice() {
            return None;
        }
        let names = join_briefly(paths.len(), &paths);
        let doubt = format!("only {} has this code in {names}", merge.revision);
        Some(FindingNote::from(doubt).because("merge it first"))
    }
}

fn is_in_checkout(snapshot: &Snapshot, location: &Location) -> bool {
    // An empty span stands for a block that the user has deleted.
    if location.span.is_empty() {
        return snapshot.nearest_span_in_checkout(location).is_some();
    }
    snapshot.span_in_checkout(location).is_some()
}

impl Fix {
    /// The same fix for the text that the user has. `None` if it edits text of the tip.
    pub fn to_checkout(&self, snapshot: &Snapshot) -> Option<Self> {
        let mut fix = self.clone();
        for edit in fix
            .edits
            .iter_mut()
            .filter(|it| snapshot.is_merged(&it.location.path))
        {
            edit.location.span = snapshot.span_in_checkout(&edit.location)?;
            let line_end = snapshot
                .checkout()
                .source(&edit.location.path)?
                .line_ending();
            edit.new_text = with_unix_line_ends(&edit.new_text).replace('\n', line_end);
        }
        Some(fix)
    }
}
