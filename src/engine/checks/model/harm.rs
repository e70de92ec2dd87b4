//! Methods that classify a finding: how damaging it is, which stacks are involved, and which of
//! them is responsible.
//!
//! Most of them look at the finding's conflict. If stack `network` destroys a VPC that stack `app`
//! reads, the conflict has two *parties*: `network` is the cause and `app` is the affected
//! consumer. The conflict's `Harm` says what happens to the consumer.

use gantrycd_analysis::{NamedLoss, Snapshot, UNFINISHED_MOVE};
use gantrycd_claims::{
    AffectedConsumers, ClaimIndex, Conflict, ConflictSubject, Duplicate, Harm, ObjectKey,
    RowOrStack, WaitReason,
};
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_identity::{Address, ResourceType};
use gantrycd_inputs::project::StackId;

use super::steps::{Investigate, Step};
use super::{Finding, Severity, codes};

/// Identifies a finding across versions of the files, even if the affected consumers differ.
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

    /// Whether [`Self::stack`] causes the conflict, as opposed to being affected by it.
    pub fn is_cause(&self) -> bool {
        self.parties
            .first()
            .is_some_and(|party| self.blames(*party))
    }

    pub(crate) fn blames(&self, party: RowOrStack) -> bool {
        let conflict = self.conflict.as_ref();
        conflict.is_some_and(|it| !it.is_mutual() && it.causes.contains(&party))
    }

    /// Whether the finding is about objects that move between stacks.
    pub(crate) fn is_move(&self) -> bool {
        let subject = self.conflict.as_ref().map(|it| &it.subject);
        matches!(subject, Some(ConflictSubject::Move { .. }))
    }

    /// Whether the finding is about a single object moving between stacks. When several objects
    /// move, each needs its own comment in the new stack.
    pub(crate) fn is_single_move(&self) -> bool {
        self.is_move() && self.conflict.iter().any(|it| it.parties().count() == 2)
    }

    /// Whether the finding is more serious than a plain duplicate, where stacks just overwrite each
    /// other's settings.
    pub fn is_harmful(&self) -> bool {
        self.is_cause() || self.harm() > Some(Harm::Overwrites) || self.is_data_loss()
    }

    /// Whether the next apply loses data or state, or takes something away from another stack.
    pub fn is_destructive(&self) -> bool {
        let losses = [
            codes::DATA_LOSS,
            codes::DESTROYS_PARENT,
            codes::ABANDONED_STATE,
        ];
        self.harm() >= Some(Harm::Breaks) || losses.contains(&self.code)
    }

    pub(crate) fn is_requested(&self) -> bool {
        self.losses.iter().any(NamedLoss::is_requested)
    }

    /// Returns the effect that the next apply has on another stack. For a missing output, this is
    /// only set on the owner's finding, since the consumer's finding is just a warning.
    pub fn harm(&self) -> Option<Harm> {
        let conflict = self.conflict.as_ref()?;
        let is_warning = conflict.missing_output().is_some() && !self.is_cause();
        if is_warning { None } else { conflict.harm }
    }

    /// Like [`Self::harm`], but returns `None` unless [`Self::stack`] is the cause.
    pub fn caused_harm(&self) -> Option<Harm> {
        if self.is_cause() { self.harm() } else { None }
    }

    /// Lists the stacks in this workspace that are responsible for the finding. This includes a
    /// stack that adds an entry to a list managed by another stack, because it has no finding of
    /// its own.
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

    /// Lists the stacks in this workspace whose state is evidence for the finding. May contain
    /// duplicates.
    pub fn source_stacks(&self) -> impl Iterator<Item = StackId> {
        let parties = self.conflict.iter().flat_map(|conflict| {
            // For a missing output, at most the owner's state matters. That a consumer needs the
            // output follows from its configuration.
            let count = conflict
                .missing_output()
                .map(|it| usize::from(it.is_recorded));
            conflict.parties().take(count.unwrap_or(usize::MAX))
        });
        let stacks = parties.map(|party| party.stack);
        let stacks = stacks.chain(self.other_evidence_stacks.iter().copied());
        stacks.filter(|stack| !stack.is_elsewhere())
    }

    /// Lists every stack involved in the finding. May contain duplicates.
    pub fn involved_stacks(&self) -> impl Iterator<Item = StackId> {
        let parties = self.conflict.iter().flat_map(|it| it.parties());
        let cycle = self.cycle.iter().flat_map(|it| &**it);
        let further = cycle.chain(&self.other_evidence_stacks).copied();
        parties
            .map(|party| party.stack)
            .chain(self.responsible_stacks())
            .chain(further)
    }

    /// Returns the affected consumers, if the finding lists them as its related locations.
    pub fn listed_consumers(&self) -> Option<&AffectedConsumers> {
        let conflict = self.conflict.as_ref()?;
        let is_listing = conflict.relation().is_some() || conflict.harm == Some(Harm::Breaks);
        (is_listing && conflict.causes.contains(&self.parties[0])).then_some(&conflict.consumers)
    }

    /// Returns the object that a duplicate is about. All findings for the same object form one
    /// problem.
    pub fn object(&self) -> Option<&ObjectKey> {
        self.conflict.as_ref()?.duplicate_key()
    }

    /// Returns the finding's conflict if it says that every stack gives an object up.
    pub fn lack_of_owner(&self) -> Option<&Conflict> {
        (self.conflict.as_deref()).filter(|it| it.subject == ConflictSubject::NoOwner)
    }

    /// Returns the first available URL of an involved resource in another repository.
    pub fn link_elsewhere(&self) -> Option<String> {
        self.elsewhere.iter().find_map(|row| row.url())
    }

    /// Returns the claim index that the finding was derived from.
    pub(crate) fn claim_index<'a>(&self, snapshot: &'a Snapshot) -> &'a ClaimIndex {
        let conflict = self.conflict.as_ref();
        conflict.map_or(&snapshot.claims, |it| snapshot.claims_of(it))
    }

    pub(crate) fn duplicate<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a Duplicate> {
        let duplicates = &self.claim_index(snapshot).duplicates;
        duplicates.get(self.object()?).map(|duplicate| &**duplicate)
    }

    /// Returns the key that groups a duplicate's findings: the object, and whether the finding is
    /// confined to this workspace. A duplicate involving another repository is a separate problem.
    pub fn object_key(&self) -> Option<(&ObjectKey, bool)> {
        Some((self.object()?, self.elsewhere.is_empty()))
    }

    pub(crate) fn is_loss_of_shared_object(&self) -> bool {
        let conflict = self.conflict.as_ref();
        conflict
            .is_some_and(|it| it.is_about_managed_object() && it.harm.is_some_and(Harm::is_loss))
    }

    /// Whether the finding's location is just a fallback for a deleted block: an empty span, or the
    /// stack's backend.
    pub fn lacks_block(&self, snapshot: &Snapshot) -> bool {
        let stack = self
            .stack()
            .and_then(|stack| snapshot.stacks.get_lazy(stack));
        self.location.span.range().is_empty()
            || stack.and_then(|stack| stack.backend_location()).as_ref() == Some(&self.location)
    }

    /// Whether the finding could result from the state being ahead of the code, for example because
    /// a colleague applied another branch.
    pub fn may_undo_apply(&self) -> bool {
        self.is_cause() || self.is_data_loss() || self.code == UNFINISHED_MOVE
    }

    /// Whether the advice depends on whose edit caused the finding, which takes a comparison with
    /// the base revision to determine.
    pub fn needs_review(&self) -> bool {
        self.may_undo_apply() || matches!(self.text.step(), Some(Step::Revise(_)))
    }

    pub(crate) fn advises_apply(&self) -> bool {
        matches!(self.text.step(), Some(Step::Apply(_)))
    }

    /// Whether the finding's stack has to wait for another one that isn't ready to be applied.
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

    /// Whether the finding can make `check` fail. `branch-behind` can't unless its severity is
    /// configured, because being behind is normal and a colleague's merge shouldn't fail your
    /// pipeline.
    pub fn may_fail_check(&self) -> bool {
        !self.is_merge_advice() || self.has_custom_severity
    }

    /// Whether the finding is about equal names in a scope that may be unknown.
    pub fn asks_for_scope(&self) -> bool {
        self.code == codes::UNKNOWN_SCOPE
    }

    /// Like [`Self::asks_for_scope`], but excludes a globally unique name, which conflicts in any scope.
    pub fn depends_on_scope(&self) -> bool {
        let address = self.address.as_deref().and_then(Address::parse);
        self.asks_for_scope()
            && !address
                .is_some_and(|it| ResourceType::find(&it.resource_type).has_globally_unique_name())
    }

    /// Whether the finding says that its stacks must wait until another stack has been applied.
    pub fn is_about_order(&self) -> bool {
        match self.conflict.as_ref().map(|conflict| &conflict.subject) {
            Some(ConflictSubject::Move { waiting, .. }) => *waiting == self.stack(),
            Some(ConflictSubject::Order(WaitReason::Import { is_pending, .. })) => *is_pending,
            _ => self.code == codes::APPLY_ORDER,
        }
    }

    /// Whether the finding is an error that prevents applying in the wrong order. Neither a
    /// baseline nor the base revision can excuse such a finding.
    pub fn stops_apply(&self) -> bool {
        self.is_about_order() && self.severity == Severity::Error
    }

    /// Upgrades an apply order finding to an error if `is_applied` says that one of its stacks is
    /// about to be applied.
    pub fn require_order(&mut self, is_applied: impl Fn(StackId) -> bool) {
        if self.is_about_order() && self.parties.iter().any(|party| is_applied(party.stack)) {
            self.severity = Severity::Error;
        }
    }
}
