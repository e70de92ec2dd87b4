//! Describes how the `hashicorp/aws` provider behaves during an apply.
//!
//! The planner contains no cloud-specific code, so it asks this implementation of
//! `ProviderBehavior` instead: which ARN a new resource will receive, which account and region a
//! provider block targets (its *placement*), and whether a custom endpoint is really AWS.

use crate::behavior::PlacementLookup;
use crate::endpoint::is_in_domain;
use crate::{
    ArgumentLookup, EndpointRules, Mode, Placement, PlacementPart, ProviderBehavior, ResourceType,
    RowAttributes, StateRow,
};

use super::arn::{Arn, is_account};
use super::terraform_identity::{ACCOUNT, REGION};
use super::{CATALOG, EMULATOR_ACCOUNT, placement};

/// Arguments that can place an object in a different account than its provider's.
const ACCOUNT_ARGUMENTS: [&str; 3] = ["account_id", CATALOG, "domain_owner"];

/// The domains of AWS's own endpoints, across all partitions.
const DOMAINS: [&str; 9] = [
    "amazonaws.com",
    "amazonaws.com.cn",
    "amazonaws.eu",
    "amazonwebservices.com.cn",
    "api.aws",
    "c2s.ic.gov",
    "cloud.adc-e.uk",
    "csp.hci.ic.gov",
    "sc2s.sgov.gov",
];

/// DNS labels of AWS hosts that run customer workloads. These hosts could be running an emulator,
/// so they aren't treated as AWS endpoints.
const CUSTOMER_LABELS: [&str; 4] = ["compute", "compute-1", "elb", "execute-api"];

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
        // The check above ensures that the Glue catalog, if any, belongs to the ARN's own account.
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

    fn endpoints(&self) -> Option<&'static EndpointRules> {
        Some(&EndpointRules {
            block: Some("endpoints"),
            is_endpoint_argument: |_| false,
            is_own_host: |host| {
                DOMAINS.iter().any(|domain| is_in_domain(host, domain))
                    && !host
                        .split('.')
                        .any(|label| CUSTOMER_LABELS.contains(&label))
            },
            service: |resource_type, id| match id.and_then(Arn::split) {
                Some(arn) => Some(arn.service),
                None => resource_type.split('_').nth(1),
            },
            refuses_other_ids: false,
        })
    }

    fn is_in_emulator(&self, row: &StateRow) -> bool {
        let attributes = &row.attributes;
        let account = match &attributes.terraform_identity {
            Some(identity) => identity.get(ACCOUNT).map(|account| &**account),
            None => attributes
                .arn
                .as_deref()
                .and_then(Arn::split)
                .map(|arn| arn.account),
        };
        account == Some(EMULATOR_ACCOUNT)
    }

    fn find_other_placement(&self, row: &StateRow, placement: &Placement) -> Option<PlacementPart> {
        placement::find_mismatched_placement(row, placement)
    }

    fn recorded_placement<'a>(&self, row: &'a StateRow, part: PlacementPart) -> Option<&'a str> {
        placement::read_row(row, part)
    }

    fn placement_argument(&self, part: PlacementPart) -> Option<&'static str> {
        (part == PlacementPart::Region).then_some(REGION)
    }

    fn has_regional_names(&self) -> bool {
        true
    }

    fn imports_with_region(&self) -> bool {
        true
    }

    fn scope_noun(&self) -> &'static str {
        "account"
    }

    fn is_scope_id(&self, value: &str) -> bool {
        is_account(value)
    }

    fn login_arguments(&self) -> &'static [&'static str] {
        &[
            "profile",
            "access_key",
            "assume_role.role_arn",
            "assume_role_with_web_identity.role_arn",
        ]
    }

    fn lookup_argument(&self) -> Option<&'static str> {
        Some("arn")
    }

    /// Whether `argument` is a valid ARN that is neither `recorded` nor an abbreviation of it. Some
    /// data sources accept a short form and record the full ARN, such as a secret without its
    /// suffix, or an image with `x.x.x` for the latest version.
    fn names_other_object(&self, argument: &str, recorded: &str) -> bool {
        let is_abbreviated = recorded.starts_with(argument) || argument.contains("x.x");
        !is_abbreviated && Arn::parse(argument).is_ok()
    }
}
