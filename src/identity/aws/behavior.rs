//! The behavior of hashicorp/aws in an apply.

use crate::identity::behavior::PlacementLookup;
use crate::identity::{
    ArgumentLookup, Mode, Placement, PlacementPart, ProviderBehavior, ResourceType, RowAttributes,
    StateRow,
};

use super::arn::Arn;
use super::terraform_identity::REGION;
use super::{CATALOG, placement};

/// Arguments that can put an object into another account than that of its provider.
const ACCOUNT_ARGUMENTS: [&str; 3] = ["account_id", CATALOG, "domain_owner"];

pub(super) struct AwsBehavior;

impl ProviderBehavior for AwsBehavior {
    fn predict_id(
        &self,
        resource_type: &str,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        let known = ResourceType::find(resource_type);
        let id = known.fill_id(arguments, placement)?;
        let account = Arn::split(&id)?.account;
        let mut named = ACCOUNT_ARGUMENTS.into_iter().map(arguments);
        if named
            .any(|named| !named.is_null() && named.to_visible_text().as_deref() != Some(account))
        {
            return None;
        }
        // An ARN is predicted only for the catalog of its own account.
        let attribute = |name: &str| Some(if name == CATALOG { account } else { &id }.into());
        Some(RowAttributes::with_id(
            known.id_source(Mode::Managed),
            attribute,
            None,
        ))
    }

    fn used_arguments(&self, resource_type: &str) -> Vec<&'static str> {
        let known = ResourceType::find(resource_type);
        let general = ACCOUNT_ARGUMENTS.into_iter().chain([REGION]);
        let general = general.filter(|_| known.has_names_in_id());
        known.used_arguments().chain(general).collect()
    }

    fn configured_placement(&self, block: ArgumentLookup) -> Placement {
        placement::read_block(block)
    }

    fn find_other_placement(&self, row: &StateRow, placement: &Placement) -> Option<PlacementPart> {
        placement::find_other_part(row, placement)
    }

    fn recorded_placement<'a>(&self, row: &'a StateRow, part: PlacementPart) -> Option<&'a str> {
        placement::read_row(row, part)
    }

    fn placement_argument(&self, part: PlacementPart) -> Option<&'static str> {
        (part == PlacementPart::Region).then_some(REGION)
    }

    fn lookup_argument(&self) -> Option<&'static str> {
        Some("arn")
    }

    /// Some data sources accept a short form and record the whole ARN: a secret without its suffix,
    /// or an image with `x.x.x` for the latest version.
    fn names_other_object(&self, argument: &str, recorded: &str) -> bool {
        let is_abbreviated = recorded.starts_with(argument) || argument.contains("x.x");
        !is_abbreviated && Arn::parse(argument).is_ok()
    }
}
