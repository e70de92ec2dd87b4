//! The behavior of hashicorp/azurerm in an apply. `names.json` follows the source of the provider.

use std::sync::LazyLock;

use crate::identity::behavior::PlacementLookup;
use crate::identity::id_forms::{IdForms, parse_table};
use crate::identity::{
    ArgumentLookup, Mode, OnConflict, Placement, PlacementPart, ProviderBehavior, RowAttributes,
    StateRow,
};

use super::{PROVIDER, normalize_azure_id};

static FORMS: IdForms = IdForms {
    types: LazyLock::new(|| parse_table(include_str!("names.json"))),
    placement: &[("subscription_id", PlacementPart::Account)],
};

pub(super) struct AzureBehavior;

impl ProviderBehavior for AzureBehavior {
    fn predicts_id(&self, resource_type: &str) -> bool {
        FORMS.contains(resource_type)
    }

    fn predict_id(
        &self,
        resource_type: &str,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        let id = FORMS.predict(resource_type, arguments, placement)?;
        normalize_azure_id(&id).ok()?;
        let source = (PROVIDER.id_source)(resource_type, Mode::Managed);
        Some(RowAttributes::with_id(source, |_| Some((&id).into()), None))
    }

    fn contradicts_id(
        &self,
        row: &StateRow,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> bool {
        FORMS.contradicts(row, arguments, placement)
    }

    fn on_conflict(&self, resource_type: &str, arguments: ArgumentLookup) -> Option<OnConflict> {
        FORMS.on_conflict(resource_type, arguments)
    }

    fn used_arguments(&self, resource_type: &str) -> Vec<&'static str> {
        FORMS.used_arguments(resource_type)
    }

    fn noun(&self, resource_type: &str) -> Option<&'static str> {
        FORMS.noun(resource_type)
    }

    fn configured_placement(&self, block: ArgumentLookup) -> Placement {
        FORMS.configured_placement(block)
    }

    /// A resource cannot choose its subscription, unless it names the id of a parent.
    fn recorded_placement<'a>(&self, row: &'a StateRow, part: PlacementPart) -> Option<&'a str> {
        FORMS.recorded_part(row, part)
    }
}
