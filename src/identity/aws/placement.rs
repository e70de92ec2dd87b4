//! Determines an AWS *placement*: the partition, region and account that a provider deploys to.
//!
//! These are needed to predict a new resource's ARN, and to notice when an existing resource no
//! longer matches its provider. They are read from the `provider` block, or inferred from a
//! [row](crate::StateRow) through its ARN or Terraform identity.

use std::sync::Arc;

use crate::{ArgumentLookup, Mode, Placement, PlacementPart, ResourceType, StateRow};

use super::arn::{Arn, is_account, partition_of_region};
use super::terraform_identity::{ACCOUNT, REGION};

/// Services whose ARNs contain the provider's region. So do ARNs built from a resource's name, but
/// some other services use a fixed region.
const REGIONAL_SERVICES: [&str; 7] = [
    "acm",
    "apigateway",
    "cognito-idp",
    "ec2",
    "elasticfilesystem",
    "elasticloadbalancing",
    "kms",
];

/// Reads the parts of the placement that a `provider` block specifies.
pub(super) fn read_block(block: ArgumentLookup) -> Placement {
    let region = block(REGION).to_visible_text();
    let partition = region.as_deref().and_then(partition_of_region);
    Placement::from_iter([
        (PlacementPart::Partition, partition.map(Into::into)),
        (PlacementPart::Region, partition.and(region)),
        (
            PlacementPart::Account,
            named_account(block).filter(|it| is_account(it)),
        ),
    ])
}

fn named_account(block: ArgumentLookup) -> Option<Arc<str>> {
    let allowed = block("allowed_account_ids");
    let account = match allowed.elements() {
        [account] if !allowed.is_sensitive() => account.to_visible_text(),
        _ => None,
    };
    account.or_else(|| {
        let role = block("assume_role.role_arn").to_visible_text()?;
        // The role's name may be unknown, so the ARN needn't be valid as a whole.
        Some(Arn::split(&role)?.account.into())
    })
}

/// Returns one part of the placement that a resource instance was applied with, if its state
/// reliably shows that.
pub(super) fn read_row(row: &StateRow, part: PlacementPart) -> Option<&str> {
    find_part(row, part).filter(|text| match part {
        PlacementPart::Partition => text.starts_with("aws"),
        PlacementPart::Region => partition_of_region(text).is_some(),
        PlacementPart::Account => is_account(text),
        _ => false,
    })
}

fn find_part(row: &StateRow, part: PlacementPart) -> Option<&str> {
    let resource_type = &*row.address.resource_type;
    let attributes = &row.attributes;
    if let Some(identity) = &attributes.terraform_identity {
        return match part {
            PlacementPart::Partition => partition_of_region(identity.get(REGION)?),
            PlacementPart::Region => Some(identity.get(REGION)?),
            PlacementPart::Account => Some(identity.get(ACCOUNT)?),
            _ => None,
        };
    }
    let known = ResourceType::find(resource_type);
    match (
        row.address.mode,
        known.placement.as_ref().map(|source| source.part),
    ) {
        // The `id` of a data source such as `aws_region` is the provider's region, even if that
        // came from the environment.
        (Mode::Data, Some(PlacementPart::Region)) if part == PlacementPart::Region => {
            return Some(attributes.text("id")?);
        }
        (Mode::Data, Some(PlacementPart::Account)) => {}
        (Mode::Managed, _) if known.foreign_id.is_none() && !known.has_foreign_account => {}
        _ => return None,
    }
    let arn = Arn::split(attributes.arn.as_ref()?)?;
    let is_reliable = part != PlacementPart::Region
        || known.has_names_in_id()
        || REGIONAL_SERVICES.contains(&arn.service);
    is_reliable.then(|| arn_field(&arn, part))
}

fn arn_field<'a>(arn: &Arn<'a>, part: PlacementPart) -> &'a str {
    match part {
        PlacementPart::Partition => arn.partition,
        PlacementPart::Region => arn.region,
        PlacementPart::Account => arn.account,
        _ => "",
    }
}

/// Returns the first part of `placement` that contradicts a resource instance's state.
pub(super) fn find_mismatched_placement(
    row: &StateRow,
    placement: &Placement,
) -> Option<PlacementPart> {
    let arn = row.attributes.arn.as_deref().and_then(Arn::split);
    PlacementPart::ALL.into_iter().find(|part| {
        placement.get(*part).is_some_and(|value| {
            // Compare with the ARN first, which is cheap and rules out nearly all resources.
            arn.is_none_or(|arn| !["", value].contains(&arn_field(&arn, *part)))
                && read_row(row, *part).is_some_and(|recorded| *recorded != **value)
        })
    })
}
