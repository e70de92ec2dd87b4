//! Limits the findings that rest on the assumption that an older revision was applied.

use std::collections::BTreeSet;

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;

use super::rules::stacks::missing_stack;
use super::{Finding, Severity};

impl Finding {
    /// Prepares a finding that only the comparison with a revision gives. Returns whether it is worth
    /// a report: assumed rows show harm between stacks, but nothing about tags.
    pub(crate) fn limit_to_revision(&mut self, snapshot: &Snapshot) -> bool {
        let parties = self.conflict.iter().flat_map(|conflict| conflict.parties());
        let stacks = parties.chain(self.parties.iter().copied());
        let stacks = stacks.filter_map(|party| snapshot.stacks.get_lazy(party.stack));
        let assumed = stacks.filter(|stack| stack.assumed.is_some());
        let assumed = BTreeSet::from_iter(assumed.map(|stack| stack.id));
        let revision = snapshot.revision.as_ref();
        let Some(revision) = revision.filter(|_| !assumed.is_empty()) else {
            return true;
        };
        if self.conflict.is_none() {
            return self.code == missing_stack::CHECK.code || self.cycle.is_some();
        }
        if !self.has_custom_severity {
            self.severity = self.severity.min(Severity::Warning);
        }
        self.notes.push(format!(
            "this holds if {} was applied: no state of {} is known",
            revision.name,
            join_briefly(assumed.len(), &assumed)
        ));
        true
    }
}
