//! Limits the findings that rest on the assumption that an older revision was applied.

use std::collections::BTreeMap;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::fetch_call;
use gantrycd_base::text::join_briefly;
use gantrycd_claims::{Conflict, Harm, RowOrStack};
use gantrycd_inputs::project::{AssumedRead, FoundObjects};

use crate::finding::FindingNote;
use crate::rules::inputs::analysis_limit;
use crate::rules::stacks::missing_stack;
use crate::{Finding, Severity};

pub(crate) fn describe_assumed_apply(revision: &str) -> FindingNote {
    format!("this assumes that {revision} is deployed").into()
}

pub(crate) fn describe_assumed_scope() -> FindingNote {
    FindingNote::for_unknown_scope(
        "no other stack has an object with this name, but a scope is unknown",
    )
}

impl Finding {
    /// Prepares a finding that only the comparison with a revision gives. Returns whether it is worth
    /// a report: assumed rows show harm between stacks, but nothing about tags.
    pub(super) fn limit_to_revision(&mut self, snapshot: &Snapshot) -> bool {
        let parties = self.conflict.iter().flat_map(|conflict| conflict.parties());
        let stacks = parties.chain(self.parties.iter().copied());
        let stacks = stacks.filter_map(|party| snapshot.stacks.get_lazy(party.stack));
        let assumed = stacks.filter_map(|stack| Some((stack.id, stack.assumed.as_ref()?)));
        let assumed = BTreeMap::from_iter(assumed);
        let revision = snapshot.revision.as_ref();
        let Some(revision) = revision.filter(|_| !assumed.is_empty()) else {
            return true;
        };
        if self.conflict.is_none() && !self.is_data_loss() {
            return [missing_stack::CHECK.code, analysis_limit::CHECK.code].contains(&self.code)
                || self.cycle.is_some();
        }
        if let Some(conflict) = &self.conflict
            && needs_second_creation(snapshot, conflict)
        {
            if conflict.is_mutual() {
                // Only the assumption gives both states this object.
                return false;
            }
            self.severity = self.severity.min(Severity::Information);
            self.title = format!(
                "Several stacks create one object at {}, but only the first apply can succeed",
                revision.name
            );
            (self.label, self.notes) = (None, Vec::new());
            // No story may state the destruction as a fact.
            (self.impact, self.cause_sites) = (None, Vec::new());
            self.add_note(
                "this change destroys the object only if the stack that drops it has created it"
                    .to_owned(),
            );
            self.help = Some(format!(
                "run {} to see which state has it",
                fetch_call("refresh")
            ));
            return true;
        }
        if !self.has_custom_severity {
            let limit = if self.rests_on_unscoped_search(snapshot) {
                Severity::Information
            } else {
                Severity::Warning
            };
            self.severity = self.severity.min(limit);
        }
        let stacks = join_briefly(assumed.len(), assumed.keys());
        let reason = if assumed.values().any(|state| state.copy.is_some()) {
            format!("the stored state of {stacks} is older")
        } else {
            format!("no state of {stacks} is known")
        };
        self.add_note(describe_assumed_apply(&revision.name).because(reason));
        if self
            .list_assumed_reads(snapshot)
            .iter()
            .flatten()
            .any(|it| it.is_scope_assumed)
        {
            self.add_note(describe_assumed_scope());
        }
        true
    }

    /// Whether each victim is a search that may ask in another scope. Tags say less than a name.
    pub(super) fn rests_on_unscoped_search(&self, snapshot: &Snapshot) -> bool {
        let reads = self.list_assumed_reads(snapshot);
        let is_guess = |read: &AssumedRead| {
            read.is_scope_assumed && matches!(read.found, FoundObjects::BySearch(_))
        };
        !reads.is_empty() && reads.into_iter().all(|read| read.is_some_and(is_guess))
    }

    /// One element for each harmed victim.
    fn list_assumed_reads<'a>(&self, snapshot: &'a Snapshot) -> Vec<Option<&'a AssumedRead>> {
        let victims = self.conflict.iter().flat_map(|it| it.victims.iter());
        let reads = victims.filter(|it| it.is_harmed()).map(|victim| {
            let state = snapshot
                .stacks
                .get_lazy(victim.party.stack)?
                .assumed
                .as_ref()?;
            state.reads.get(snapshot.address(victim.party.row()?))
        });
        reads.collect()
    }
}

/// Whether a conflict is about an existing object that one of its sides may never have got.
fn needs_second_creation(snapshot: &Snapshot, conflict: &Conflict) -> bool {
    let has_collided = |party: RowOrStack| {
        let assumed = snapshot
            .stacks
            .get_lazy(party.stack)
            .and_then(|stack| stack.assumed.as_ref());
        assumed
            .zip(party.row())
            .is_some_and(|(state, row)| state.collided.contains(snapshot.address(row)))
    };
    let is_removal = conflict.harm >= Some(Harm::Breaks)
        || conflict.overlap_use().is_some_and(|used| used.is_removal());
    (is_removal || conflict.harm == Some(Harm::Overwrites))
        && (conflict.causes.iter().copied().all(has_collided)
            || conflict
                .victims
                .iter()
                .all(|victim| has_collided(victim.party)))
}
