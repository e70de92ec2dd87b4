//! Implements `ProviderBehavior` for hashicorp/azurerm, so that the cloud-independent planner can
//! predict the ID of a new Azure resource and tell which subscription a provider configuration
//! uses.
//!
//! The *placement* is where a provider configuration puts its objects. For Azure, that is the
//! subscription (`subscription_id`) and the cloud (`environment`).

use gantrycd_language::eval::is_hole;

use crate::behavior::PlacementLookup;
use crate::{
    ArgumentLookup, PlacementPart, ProviderBehavior, ResourceType, RowAttributes, StateRow,
};

use super::{check_subscription, normalize_azure_id};

pub(super) struct AzureBehavior;

impl ProviderBehavior for AzureBehavior {
    fn predict_id(
        &self,
        resource_type: &str,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        let known = ResourceType::find(resource_type);
        let id = known.fill_id(arguments, placement)?;
        normalize_azure_id(&id).ok()?;
        Some(known.attributes_with_id(&id))
    }

    fn placement_settings(&self) -> &'static [(PlacementPart, &'static str)] {
        &[
            (PlacementPart::Account, "subscription_id"),
            (PlacementPart::Partition, "environment"),
        ]
    }

    fn scope_noun(&self) -> &'static str {
        "subscription"
    }

    fn is_scope_id(&self, value: &str) -> bool {
        check_subscription(value).is_ok()
    }

    fn login_arguments(&self) -> &'static [&'static str] {
        &["client_id", "tenant_id"]
    }

    /// Reads the provider's subscription from a resource instance's ID. This works because a
    /// resource can't choose its own subscription, except by naming a parent's ID.
    fn recorded_placement<'a>(&self, row: &'a StateRow, part: PlacementPart) -> Option<&'a str> {
        let read = || ResourceType::find(&row.address.resource_type).placement_in_id(row, part);
        let subscription = (part == PlacementPart::Account).then(read)?;
        subscription.filter(|it| !is_hole(it))
    }
}
