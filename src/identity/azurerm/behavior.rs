//! The behavior of hashicorp/azurerm in an apply.

use crate::behavior::PlacementLookup;
use crate::placeholder::is_placeholder;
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

    /// Reads the provider's subscription from the id of a row. A resource cannot choose its
    /// subscription, unless it names the id of a parent.
    fn recorded_placement<'a>(&self, row: &'a StateRow, part: PlacementPart) -> Option<&'a str> {
        let read = || ResourceType::find(&row.address.resource_type).placement_in_id(row, part);
        let subscription = (part == PlacementPart::Account).then(read)?;
        subscription.filter(|it| !is_placeholder(it))
    }
}
