//! Tracks data sources that look up an object by a short ID, so that they are recognized as
//! depending on the stack that manages it.
//!
//! ```hcl
//! data "aws_vpc" "main" { id = "vpc-0a1b2c3d4e5f60718" }
//! ```
//!
//! Unlike an ARN, this ID includes no account or region, so we can't derive an identity from it.
//! Its hash is still enough to find the stack that manages the VPC.

use gantrycd_identity::{Address, IdHash, Mode, ResourceType};
use gantrycd_inputs::project::ResourceId;

use crate::evaluation::{BlockInstance, Evaluation};
use crate::model::{Action, Change, IdentityAfter, PlanReason, ResolvedRow};

use super::Planner;
use super::lookup_names::{is_instantiated, searches};
use super::object_names::name_argument;

impl Planner<'_> {
    /// Builds the row for a new data source that looks up a short ID.
    pub(super) fn plan_short_id_reader(
        &self,
        id: ResourceId,
        address: Address,
    ) -> Option<ResolvedRow> {
        let short_id = self.evaluations.prove(Option::is_some, |evaluation| {
            wanted_short_id(evaluation, &evaluation.resource_at(&address)?)
        })?;
        let change = Change::predicted(
            Action::Keep,
            IdentityAfter::Reads(None),
            PlanReason::IdArgument,
        );
        let mut row = ResolvedRow::planned(address, change, Some(id));
        row.extras.update(|it| it.short_id = Some(short_id));
        Some(row)
    }

    /// Returns the hash of the short ID that an existing data source looks up, unless the lookup
    /// may still refer to the object in its state.
    pub(super) fn find_unrecorded_short_id(&self, row: &ResolvedRow) -> Option<IdHash> {
        let address = row.planned_address();
        if address.mode == Mode::Managed
            || row.extras.lookup_name.is_some()
            || row.change.identity_after == IdentityAfter::Gone
            || !ResourceType::find(&address.resource_type).has_short_id()
            || self.stack.is_ignored(row.resource_id)
            || self.evaluations.find_unread_block(row).is_some()
        {
            return None;
        }
        let instance = self
            .evaluations
            .instance_without_defaults(address, row.resource_id?)?;
        wanted_short_id(self.without_defaults, &instance)
    }
}

fn wanted_short_id(evaluation: &Evaluation, instance: &BlockInstance) -> Option<IdHash> {
    let (_, data_type, _) = instance.block.base().resource()?;
    let (_, id) = name_argument(evaluation, instance)?;
    let id = ResourceType::find(data_type).hash_short_id(id.as_text()?)?;
    (!searches(evaluation, instance) && is_instantiated(evaluation, instance)).then_some(id)
}
