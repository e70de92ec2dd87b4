//! Finds the partition, the region and the account in a provider block and in recorded rows.

use std::sync::Arc;

use crate::identity::behavior::PlacementSource;
use crate::identity::{ArgumentLookup, Mode, Placement, PlacementPart, StateRow};

use super::arn::{Arn, is_account, partition_of_region};
use super::has_foreign_arn;
use super::names::TypeNames;
use super::terraform_identity::{ACCOUNT, REGION};

pub(super) const REGION_SOURCE: &str = "aws_region";
const ACCOUNT_SOURCE: &str = "aws_caller_identity";

/// The ARNs of these services have the region of the provider, like those in the table of names.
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

pub(super) fn find_source(data_type: &str) -> Option<&'static PlacementSource> {
    Some(match data_type {
        ACCOUNT_SOURCE => &PlacementSource {
            part: PlacementPart::Account,
            attributes: &["account_id", "id"],
            selectors: &[],
        },
        "aws_partition" => &PlacementSource {
            part: PlacementPart::Partition,
            attributes: &["partition", "id"],
            selectors: &[],
        },
        REGION_SOURCE => &PlacementSource {
            part: PlacementPart::Region,
            attributes: &["region", "name", "id"],
            selectors: &["region", "name", "endpoint"],
        },
        _ => return None,
    })
}

pub(super) fn read_block(block: ArgumentLookup) -> Placement {
    let region = block(REGION).to_visible_text();
    let partition = region.as_deref().and_then(partition_of_region);
    Placement {
        partition: partition.map(Into::into),
        region: partition.and(region),
        account: named_account(block).filter(|it| is_account(it)),
        zone: None,
    }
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
        PlacementPart::Zone => false,
    })
}

fn find_part(row: &StateRow, part: PlacementPart) -> Option<&str> {
    let (resource_type, attributes) = (&*row.address.resource_type, &row.attributes);
    if let Some(identity) = &attributes.terraform_identity {
        return match part {
            PlacementPart::Partition => partition_of_region(identity.get(REGION)?),
            PlacementPart::Region => Some(identity.get(REGION)?),
            PlacementPart::Account => Some(identity.get(ACCOUNT)?),
            PlacementPart::Zone => None,
        };
    }
    match (row.address.mode, resource_type) {
        (Mode::Data, REGION_SOURCE) if part == PlacementPart::Region => {
            return Some(attributes.text("id")?);
        }
        (Mode::Data, ACCOUNT_SOURCE) => {}
        // The ARN of a subscription has the account of its topic.
        (Mode::Data, _) | (Mode::Managed, "aws_sns_topic_subscription") => return None,
        (Mode::Managed, _) if has_foreign_arn(resource_type) => return None,
        (Mode::Managed, _) => {}
    }
    let arn = Arn::split(attributes.arn.as_ref()?)?;
    let is_reliable = part != PlacementPart::Region
        || TypeNames::find(resource_type).is_some()
        || REGIONAL_SERVICES.contains(&arn.service);
    is_reliable.then(|| arn_field(&arn, part))
}

fn arn_field<'a>(arn: &Arn<'a>, part: PlacementPart) -> &'a str {
    match part {
        PlacementPart::Partition => arn.partition,
        PlacementPart::Region => arn.region,
        PlacementPart::Account => arn.account,
        PlacementPart::Zone => "",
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
