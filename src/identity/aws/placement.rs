//! Finds the partition, the region and the account in a provider block and in recorded rows.

use std::sync::Arc;

use crate::{ArgumentLookup, Mode, Placement, PlacementPart, ResourceType, StateRow};

use super::arn::{Arn, is_account, partition_of_region};
use super::terraform_identity::{ACCOUNT, REGION};

/// The ARNs of these services have the region of the provider, like all that contain a name.
/// Some others have a fixed region.
const REGIONAL_SERVICES: [&str; 7] = [
    "acm",
    "apigateway",
    "cognito-idp",
    "ec2",
    "elasticfilesystem",
    "elasticloadbalancing",
    "kms",
];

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
        Some(Arn::parse(&role).ok()?.account.into())
    })
}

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
        // Its `id` is the region that the provider took from the environment.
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

pub(super) fn find_other_part(row: &StateRow, placement: &Placement) -> Option<PlacementPart> {
    let arn = row.attributes.arn.as_deref().and_then(Arn::split);
    PlacementPart::ALL.into_iter().find(|part| {
        placement.get(*part).is_some_and(|value| {
            // The first test is fast, and decides for nearly all rows.
            arn.is_none_or(|arn| !["", value].contains(&arn_field(&arn, *part)))
                && read_row(row, *part).is_some_and(|recorded| *recorded != **value)
        })
    })
}
