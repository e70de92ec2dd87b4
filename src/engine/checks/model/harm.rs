//! The questions that a finding answers about its harm and its stacks.
//!
//! If `network` destroys a VPC that `app` reads, the finding has a conflict with two parties:
//! `network` is the cause, and `app` is the victim.

use gantrycd_analysis::{Snapshot, UNFINISHED_MOVE};
use gantrycd_claims::{
    AffectedConsumers, ClaimIndex, ConflictSubject, Duplicate, Harm, ObjectKey, RowOrStack,
    WaitReason,
};
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_inputs::project::StackId;

use super::steps::{Investigate, Step};
use super::{Finding, Severity, codes};

/// Recognises a finding in another version of the files, also if it has other victims there.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Subject<'a> {
    code: &'static str,
    stack: Option<StackId>,
    address: Option<&'a str>,
}

impl Finding {
    pub(crate) fn subject(&self) -> Subject<'_> {
        Subject {
            code: self.code,
            stack: self.stack(),
            address: self.address.as_deref(),
        }
    }

    /// Whether [`Self::stack`] is to blame for the conflict.
    pub fn is_cause(&self) -> bool {
        self.parties
            .first()
            .is_some_and(|party| self.blames(*party))
    }

    pub(crate) fn blames(&self, party: RowOrStack) -> bool {
        let conflict = self.conflict.as_ref();
        conflict.is_some_and(|it| !it.is_mutual() && it.causes.contains(&party))
    }

    /// Whether the finding is about the move of one object. If several objects move, each needs its
    /// own comment in the new stack.
    pub(crate) fn is_single_move(&self) -> bool {
        self.conflict.as_ref().is_some_and(|it| {
            matches!(it.subject, ConflictSubject::Move { .. }) && it.parties().count() == 2
        })
    }

    /// Whether an apply does more harm than a plain duplicate.
    pub fn is_harmful(&self) -> bool {
        self.is_cause() || self.harm() > Some(Harm::Overwrites) || self.is_data_loss()
    }

    /// The result of the next apply for another stack. The reader of an output only gets a warning,
    /// and the finding of the owner has the harm.
    pub fn harm(&self) -> Option<Harm> {
        let conflict = self.conflict.as_ref()?;
        let is_warning = conflict.missing_output().is_some() && !self.is_cause();
        if is_warning { None } else { conflict.harm }
    }

    /// The harm that [`Self::stack`] is to blame for.
    pub fn caused_harm(&self) -> Option<Harm> {
        if self.is_cause() { self.harm() } else { None }
    }

    /// The stacks that bring the problem about. A stack that adds an entry to another stack's list
    /// is among them, because it has no finding of its own.
    pub fn responsible_stacks(&self) -> impl Iterator<Item = StackId> {
        let list = self
            .conflict
            .iter()
            .filter(|conflict| conflict.relation() == Some(OverlapRelation::List));
        let entries = list.flat_map(|conflict| conflict.consumers.iter());
        let new = entries
            .filter(|consumer| consumer.is_new)
            .map(|it| &it.party);
        let stacks = self.parties.iter().chain(new).map(|party| party.stack);
        let stacks = stacks.chain(self.moved_stacks.iter().copied());
        stacks.filter(|stack| !stack.is_elsewhere())
    }

    /// The stacks of the workspace whose states prove the problem. A stack can occur twice.
    pub fn source_stacks(&self) -> impl Iterator<Item = StackId> {
        let parties = self.conflict.iter().flat_map(|conflict| {
            // The configuration of a reader proves that it needs an output.
            let count = conflict
                .missing_output()
                .map(|it| usize::from(it.is_recorded));
            conflict.parties().take(count.unwrap_or(usize::MAX))
        });
        let stacks = parties.map(|party| party.stack);
        let stacks = stacks.chain(self.further_sources.iter().copied());
        stacks.filter(|stack| !stack.is_elsewhere())
    }

    /// All stacks that have a part in the problem. A stack can occur twice.
    pub fn involved_stacks(&self) -> impl Iterator<Item = StackId> {
        let parties = self.conflict.iter().flat_map(|it| it.parties());
        let cycle = self.cycle.iter().flat_map(|it| &**it);
        let further = cycle.chain(&self.further_sources).copied();
        parties
            .map(|party| party.stack)
            .chain(self.responsible_stacks())
            .chain(further)
    }

    /// The victims, if they are the related locations.
    pub fn listed_consumers(&self) -> Option<&AffectedConsumers> {
        let conflict = self.conflict.as_ref()?;
        let is_listing = conflict.relation().is_some() || conflict.harm == Some(Harm::Breaks);
        (is_listing && conflict.causes.contains(&self.parties[0])).then_some(&conflict.consumers)
    }

    /// The object of a duplicate. All findings with the same object are one problem.
    pub fn object(&self) -> Option<&ObjectKey> {
        self.conflict.as_ref()?.duplicate_key()
    }

    /// The link to the first resource of another repository that has one.
    pub fn link_elsewhere(&self) -> Option<String> {
        self.elsewhere.iter().find_map(|row| row.url())
    }

    /// The index that the finding comes from.
    pub(crate) fn claim_index<'a>(&self, snapshot: &'a Snapshot) -> &'a ClaimIndex {
        let conflict = self.conflict.as_ref();
        conflict.map_or(&snapshot.claims, |it| snapshot.claims_of(it))
    }

    pub(crate) fn duplicate<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a Duplicate> {
        let duplicates = &self.claim_index(snapshot).duplicates;
        duplicates.get(self.object()?).map(|duplicate| &**duplicate)
    }

    /// The key that groups the findings of one duplicate: the object, and whether the finding stays
    /// within the workspace. A duplicate with another repository is a problem of its own.
    pub fn object_key(&self) -> Option<(&ObjectKey, bool)> {
        Some((self.object()?, self.elsewhere.is_empty()))
    }

    pub(crate) fn is_loss_of_shared_object(&self) -> bool {
        let conflict = self.conflict.as_ref();
        conflict
            .is_some_and(|it| it.is_about_managed_object() && it.harm.is_some_and(Harm::is_loss))
    }

    /// Whether the location is only a substitute for a block that was deleted.
    pub fn lacks_block(&self, snapshot: &Snapshot) -> bool {
        let stack = self
            .stack()
            .and_then(|stack| snapshot.stacks.get_lazy(stack));
        self.location.span.range().is_empty()
            || stack.and_then(|stack| stack.backend_location()).as_ref() == Some(&self.location)
    }

    /// Whether a state that is ahead of the code can cause the finding.
    pub fn may_undo_apply(&self) -> bool {
        self.is_cause() || self.is_data_loss() || self.code == UNFINISHED_MOVE
    }

    /// Whether its advice depends on whose edit causes it, which only a review can tell.
    pub fn needs_review(&self) -> bool {
        self.may_undo_apply() || matches!(self.text.step(), Some(Step::Revise(_)))
    }

    pub(crate) fn advises_apply(&self) -> bool {
        matches!(self.text.step(), Some(Step::Apply(_)))
    }

    /// Whether it waits for a stack that isn't ready to be applied.
    pub fn is_held_back(&self) -> bool {
        matches!(
            self.text.step(),
            Some(Step::Investigate(Investigate::NotReady { .. }))
        )
    }

    pub fn is_data_loss(&self) -> bool {
        self.code == codes::DATA_LOSS
    }

    pub(crate) fn is_merge_advice(&self) -> bool {
        self.code == codes::BRANCH_BEHIND
    }

    /// Whether the finding may make `check` fail. By default `branch-behind` may not, because being
    /// behind is normal, and a colleague's merge must not fail a pipeline.
    pub fn may_fail_check(&self) -> bool {
        !self.is_merge_advice() || self.has_custom_severity
    }

    /// Whether the setting `scopes` for its stack would decide the finding.
    pub fn asks_for_scope(&self) -> bool {
        self.code == codes::UNKNOWN_SCOPE
    }

    /// Whether its stacks must wait for the apply of another stack.
    pub fn is_about_order(&self) -> bool {
        match self.conflict.as_ref().map(|conflict| &conflict.subject) {
            Some(ConflictSubject::Move { waiting, .. }) => *waiting == self.stack(),
            Some(ConflictSubject::Order(WaitReason::Import { is_pending, .. })) => *is_pending,
            _ => self.code == codes::APPLY_ORDER,
        }
    }

    /// Whether it keeps an apply from running in the wrong order. Such a finding is never accepted.
    pub fn stops_apply(&self) -> bool {
        self.is_about_order() && self.severity == Severity::Error
    }

    /// Makes a finding about the order an error if one of its stacks is about to be applied.
    pub fn require_order(&mut self, is_applied: impl Fn(StackId) -> bool) {
        if self.is_about_order() && self.parties.iter().any(|party| is_applied(party.stack)) {
            self.severity = Severity::Error;
        }
    }
}
