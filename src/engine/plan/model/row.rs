//! A resource with its recorded and its planned identity.
//!
//! A row is one instance, such as `aws_s3_bucket.logs["eu"]`. A `resource` claims the identity of
//! its object, here the ARN of the bucket. A data source only looks one up.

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

/// A resource in the state, or one that the next apply adds to it.
#[derive(Clone, Debug)]
pub struct ResolvedRow {
    /// The address in the state, or that of a new resource.
    pub address: Address,
    /// The recorded identity, or why there is none. `None` for a resource that does not exist yet.
    pub claim: Option<Result<Identity, NoIdentity>>,
    pub change: Change,
    /// For a data source: the identity of the object that it reads.
    pub lookup: Option<Box<Identity>>,
    /// The block that declares it.
    pub resource_id: Option<ResourceId>,
    /// The position of its configuration in
    /// [`Stack::resource_configs`](super::Stack::resource_configs).
    pub config_index: Option<u32>,
    pub extras: SparseExtras,
}

impl ResolvedRow {
    /// Whether its block is gone, and it is unknown whether the apply destroys the object. With a
    /// `removed` block without `destroy`, Terraform does and OpenTofu does not.
    pub fn has_open_removal(&self) -> bool {
        self.change.action == Action::Unknown
            && self.resource_id.is_none()
            && self.extras.uncertainty == Some(Uncertainty::UnknownRemoval)
    }

    /// Applies the identity rules to a recorded row. Its change is that of a stack without
    /// configuration.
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

    /// A row that is in no state yet.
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

    /// The address after `moved` blocks.
    pub fn planned_address(&self) -> &Address {
        self.extras.moved_to.as_deref().unwrap_or(&self.address)
    }

    /// Compares a planned identity with the recorded one.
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

    /// Compares the planned identity of an object that gets a new id with the recorded one. Most
    /// reasons for no identity only show that this id is unknown.
    pub(crate) fn change_to_new_id(&self, planned: IdentityResult) -> IdentityAfter {
        match planned {
            Err(reason) if !reason.is_caused_by_tags() => IdentityAfter::UnknownId,
            _ => self.change_to(planned),
        }
    }

    /// Whether its block may exist, but was not read.
    pub fn has_unread_block(&self) -> bool {
        let uncertainty = self.extras.uncertainty.as_ref();
        uncertainty.is_some_and(|uncertainty| uncertainty.gap() != GapReason::UnknownValue)
    }

    /// Whether the row exists only for the slots, lists or parents of a new resource, or for
    /// the identity that its ignore comment hides.
    pub fn has_only_keys(&self) -> bool {
        self.change.reason() == Some(PlanReason::OnlyKeys)
    }

    /// The identity that it claims in the state.
    pub fn recorded_claim(&self) -> Option<&Identity> {
        let claim = self.claim.as_ref()?.as_ref().ok();
        let ignored = self.extras.ignored_claim.as_deref();
        if self.extras.is_ignored_removal {
            claim.or(ignored)
        } else {
            claim
        }
    }

    /// The identity that an ignore comment hides, if the stack needs its object after the next
    /// apply.
    pub fn kept_ignored_claim(&self) -> Option<&Identity> {
        let ignored = self.extras.ignored_claim.as_deref();
        if !self.keeps_object() || self.change.action.removes_object() {
            return None;
        }
        ignored
    }

    /// The identity that the resource claims after the next apply, unless that is only tentative.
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

    /// The planned or tentative identity, for display. Checks should pick one of the two.
    pub fn predicted_claim(&self) -> Option<&Identity> {
        match &self.change.identity_after {
            IdentityAfter::Unchanged => self.claim.as_ref()?.as_ref().ok(),
            IdentityAfter::Changed(claim) => claim.as_ref().ok(),
            IdentityAfter::UnknownId | IdentityAfter::Reads(_) | IdentityAfter::Gone => None,
        }
    }

    /// Whether its stack still manages the recorded object after the next apply, as far as is
    /// known.
    pub fn keeps_object(&self) -> bool {
        match self.change.action {
            Action::Keep | Action::Update | Action::Rename | Action::Create | Action::Import => {
                true
            }
            Action::Unknown => self.change.identity_after != IdentityAfter::Gone,
            Action::Destroy | Action::Replace | Action::Forget => false,
        }
    }

    /// For a data source: the identity that it reads after the next apply.
    pub fn planned_lookup(&self) -> Option<&Identity> {
        match &self.change.identity_after {
            IdentityAfter::Unchanged => self.lookup.as_deref(),
            IdentityAfter::Reads(identity) => identity.as_ref(),
            IdentityAfter::Changed(_) | IdentityAfter::UnknownId | IdentityAfter::Gone => None,
        }
    }

    /// For a data source: whether it certainly asks for its object by name or id.
    pub(crate) fn has_certain_lookup(&self) -> bool {
        let name = self.extras.lookup_name.as_ref();
        name.is_some_and(|name| name.uncertainty.is_none())
    }

    /// All objects that it claims or reads, recorded and planned.
    pub fn objects(&self) -> [Option<&Identity>; 4] {
        [
            self.recorded_claim(),
            self.planned_claim(),
            self.lookup.as_deref(),
            self.planned_lookup(),
        ]
    }
}

/// The input of the identity rules for a recorded row.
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
