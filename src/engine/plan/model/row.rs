//! Defines [`ResolvedRow`], which pairs a resource instance with its identity, both in the state
//! (*recorded*) and after the next apply (*planned*). Stacks are compared through these identities.
//!
//! A managed resource *claims* the identity of its object, such as a bucket's ARN, whereas a data
//! source just *looks up* an identity.

use gantrycd_identity::{
    Address, Identity, IdentityRegistry, IdentityResult, Mode, NoIdentity, RuleInput,
};
use gantrycd_inputs::project::ResourceId;
use gantrycd_inputs::state::RecordedRow;

use super::change::{Action, Change, IdentityAfter};
use super::gap::GapReason;
use super::reason::PlanReason;
use super::row_extras::SparseExtras;
use super::uncertainty::Uncertainty;

/// A resource instance that is in the state or that the next apply adds to it.
#[derive(Clone, Debug)]
pub struct ResolvedRow {
    /// The address in the state, or the configured address of a new resource.
    pub address: Address,
    /// The identity in the state, or the reason there is none. `None` if the resource doesn't exist
    /// yet.
    pub claim: Option<Result<Identity, NoIdentity>>,
    pub change: Change,
    /// For a data source, the identity of the object that it read.
    pub lookup: Option<Box<Identity>>,
    /// The block that declares this instance, if one was found.
    pub resource_id: Option<ResourceId>,
    /// The index of this instance's evaluated tags in
    /// [`Stack::resource_configs`](super::Stack::resource_configs).
    pub config_index: Option<u32>,
    pub extras: SparseExtras,
}

impl ResolvedRow {
    /// Whether the resource's block is gone, but we can't tell if the apply destroys the object.
    /// For example, a `removed` block that omits `destroy` destroys it in Terraform but not in
    /// OpenTofu.
    pub fn has_uncertain_removal(&self) -> bool {
        self.change.action == Action::Unknown
            && self.resource_id.is_none()
            && self.extras.uncertainty == Some(Uncertainty::UnknownRemoval)
    }

    /// Builds a row by applying the identity rules to a resource instance in the state. Its change
    /// starts out as unknown, as if the stack had no configuration.
    pub(crate) fn recorded(
        registry: &IdentityRegistry,
        record: &RecordedRow,
        resource_id: Option<ResourceId>,
        ignored: bool,
    ) -> Self {
        let address = record.row.address.clone();
        let (claim, lookup) = match (
            address.mode,
            rule_input(registry, record, ignored).identity(),
        ) {
            (Mode::Data, Ok(identity)) => (Err(NoIdentity::DataSource), Some(Box::new(identity))),
            (_, claim) => (claim, None),
        };
        let change = Change::predicted(
            Action::Unknown,
            IdentityAfter::Unchanged,
            PlanReason::NoConfiguration,
        );
        let mut row = Self {
            claim: Some(claim),
            lookup,
            ..Self::planned(address, change, resource_id)
        };
        if ignored && row.address.mode == Mode::Managed {
            let hidden = rule_input(registry, record, false).identity().ok();
            row.extras
                .update(|it| it.ignored_claim = hidden.map(Box::new));
        }
        row
    }

    /// Builds a row for a resource that isn't in the state yet.
    pub(crate) fn planned(
        address: Address,
        change: Change,
        resource_id: Option<ResourceId>,
    ) -> Self {
        Self {
            address,
            claim: None,
            change,
            lookup: None,
            resource_id,
            config_index: None,
            extras: SparseExtras::default(),
        }
    }

    /// The address after applying `moved` blocks.
    pub fn planned_address(&self) -> &Address {
        self.extras.moved_to.as_deref().unwrap_or(&self.address)
    }

    /// Compares `planned` with the identity in the state, and reports it as changed if they differ.
    pub(crate) fn change_to(&self, planned: IdentityResult) -> IdentityAfter {
        let is_same = match (&planned, &self.claim) {
            (Ok(after), Some(Ok(recorded))) => {
                (&after.id, &after.realm) == (&recorded.id, &recorded.realm)
            }
            (Err(after), Some(Err(recorded))) => after == recorded,
            _ => false,
        };
        if is_same {
            IdentityAfter::Unchanged
        } else {
            IdentityAfter::Changed(planned)
        }
    }

    /// Like `change_to`, but for an object that is getting a new ID. Unless tags are the cause, a
    /// missing identity just means that the new ID is unknown.
    pub(crate) fn change_to_new_id(&self, planned: IdentityResult) -> IdentityAfter {
        match planned {
            Err(reason) if !reason.is_caused_by_tags() => IdentityAfter::UnknownId,
            _ => self.change_to(planned),
        }
    }

    /// Whether the resource's block may exist in code that we couldn't read.
    pub fn has_unread_block(&self) -> bool {
        let uncertainty = self.extras.uncertainty.as_ref();
        uncertainty.is_some_and(|uncertainty| uncertainty.gap() != GapReason::UnknownValue)
    }

    /// Whether this is a new resource whose row exists just to check for overlaps with other
    /// resources, or to hold the identity that its ignore comment hides.
    pub fn has_only_keys(&self) -> bool {
        self.change.reason() == Some(PlanReason::OnlyKeys)
    }

    /// The identity that the resource claims in the state.
    pub fn recorded_claim(&self) -> Option<&Identity> {
        let claim = self.claim.as_ref()?.as_ref().ok();
        let ignored = self.extras.ignored_claim.as_deref();
        if self.extras.is_ignored_removal {
            claim.or(ignored)
        } else {
            claim
        }
    }

    /// The identity hidden by an ignore comment, provided that the stack keeps that object under
    /// the same name after the next apply.
    pub fn kept_ignored_claim(&self) -> Option<&Identity> {
        let ignored = self.extras.ignored_claim.as_deref();
        if !self.keeps_object() || self.change.action.removes_object() {
            return None;
        }
        ignored
    }

    /// The identity that the resource claims after the next apply, unless the prediction is
    /// tentative.
    pub fn planned_claim(&self) -> Option<&Identity> {
        self.predicted_claim().filter(|_| !self.extras.is_tentative)
    }

    /// The identity predicted for a resource in a stack that may never be deployed.
    ///
    /// This is kept apart from [`Self::planned_claim`] so that it can neither cause nor clear a
    /// warning, for example by passing as the successor of an object that another stack destroys.
    pub fn tentative_claim(&self) -> Option<&Identity> {
        self.predicted_claim().filter(|_| self.extras.is_tentative)
    }

    /// The identity that the resource probably has after the next apply, which is only enough for a
    /// note. Either it is tentative, or the resource's tags are unknown.
    pub fn possible_claim(&self) -> Option<&Identity> {
        (self.tentative_claim()).or(self.extras.untagged_claim.as_deref())
    }

    /// The planned or tentative identity, for display. Checks should pick one of the two.
    pub fn predicted_claim(&self) -> Option<&Identity> {
        match &self.change.identity_after {
            IdentityAfter::Unchanged => self.claim.as_ref()?.as_ref().ok(),
            IdentityAfter::Changed(claim) => claim.as_ref().ok(),
            IdentityAfter::UnknownId | IdentityAfter::Reads(_) | IdentityAfter::Gone => None,
        }
    }

    /// Whether the stack still manages the object after the next apply, as far as we know.
    pub fn keeps_object(&self) -> bool {
        match self.change.action {
            Action::Keep | Action::Update | Action::Rename | Action::Create | Action::Import => {
                true
            }
            Action::Unknown => self.change.identity_after != IdentityAfter::Gone,
            Action::Destroy | Action::Replace | Action::Forget => false,
        }
    }

    /// For a data source, the identity of the object that it will read in the next apply.
    pub fn planned_lookup(&self) -> Option<&Identity> {
        match &self.change.identity_after {
            IdentityAfter::Unchanged => self.lookup.as_deref(),
            IdentityAfter::Reads(identity) => identity.as_ref(),
            IdentityAfter::Changed(_) | IdentityAfter::UnknownId | IdentityAfter::Gone => None,
        }
    }

    /// Whether this is a data source that is certain to look up its object by name or ID.
    pub(crate) fn has_certain_lookup(&self) -> bool {
        let name = self.extras.lookup_name.as_ref();
        name.is_some_and(|name| name.uncertainty.is_none())
    }

    /// The identities that the resource claims or looks up, both before and after the next apply.
    pub fn objects(&self) -> [Option<&Identity>; 4] {
        [
            self.recorded_claim(),
            self.planned_claim(),
            self.lookup.as_deref(),
            self.planned_lookup(),
        ]
    }
}

/// Prepares the input to the identity rules for a resource instance in the state. If the cached
/// state already contains the resulting identity, that is used, unless the provider is turned off.
pub fn rule_input<'a>(
    registry: &IdentityRegistry,
    record: &'a RecordedRow,
    ignored: bool,
) -> RuleInput<'a> {
    let is_off = || {
        matches!(
            registry.provider(&record.row.provider),
            Err(NoIdentity::ProviderOff(_))
        )
    };
    let verdict = match record.inventory_verdict() {
        Some(verdict) if !is_off() => verdict,
        _ => return registry.rule_input(&record.row, ignored),
    };
    let result = verdict.looks_up.as_ref().map(Ok);
    let stated = result.unwrap_or(verdict.identity.as_ref());
    RuleInput::from_inventory(&record.row, ignored, stated)
}
