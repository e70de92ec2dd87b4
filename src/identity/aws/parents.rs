//! Finds the object that a setting belongs to, such as the bucket of a bucket policy.
//!
//! This only groups findings. It never takes part in an identity.

use std::borrow::Cow;

use percent_encoding::percent_decode_str;

use crate::overlap::OverlapRole;
use crate::tables::TableSummary;
use crate::{Arn, IdSource, Mode, PlacementPart, ResourceType};

use super::parse_queue_url;

/// The type of a parent, and the key by which the id of a setting names it.
type ParentReference = (&'static str, &'static str);

/// The parent of a setting. Each parent refers to itself, without a key.
pub fn find_reference(resource_type: &str) -> Option<ParentReference> {
    let parents = &TableSummary::built_in().parent_types;
    match parents.binary_search(&resource_type) {
        Ok(position) => Some((parents[position], "")),
        Err(_) => find_parent(ResourceType::find(resource_type)),
    }
}

/// Finds the parent type of a setting, and the argument that names the parent. A setting is a
/// content whose id names its parent.
pub fn find_parent(row: &'static ResourceType) -> Option<ParentReference> {
    let rules = row.keys.rules.iter().map(|id| id.rule());
    let mut references = rules
        .filter(|rule| rule.role == OverlapRole::Content)
        .filter_map(|rule| Some((&*rule.group, rule.naming_arguments().next()?)));
    row.setting_of
        .or_else(|| references.find(|(_, key)| has_key(row, key)))
}

pub fn has_key(row: &'static ResourceType, key: &str) -> bool {
    match row.id_source(Mode::Managed) {
        IdSource::TerraformIdentity(keys) => keys.contains(key),
        source => source.name() == key,
    }
}

/// An object that can have settings. It has the name by which its settings refer to it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ParentObject {
    /// The type of the object itself.
    pub resource_type: &'static str,
    /// Empty if the name is unique without it, like `region`.
    account: String,
    region: String,
    name: String,
}

impl ParentObject {
    /// The parent of a claimed setting, or the claimed object itself if it is a parent.
    pub fn for_claim(resource_type: &str, id: &str) -> Option<Self> {
        let (parent, key) = find_reference(resource_type)?;
        let from_arn = |arn: Arn| Self::new(parent, arn.account, arn.region, object_name(&arn));
        let Some((account, region, name)) = find_key(id, key) else {
            return Arn::parse(id)
                .ok()
                .or_else(|| parse_queue_url(id))
                .map(from_arn);
        };
        let lacks = |part| ResourceType::find(parent).id_lacks.contains(&part);
        let account = if lacks(PlacementPart::Account) {
            ""
        } else {
            account
        };
        let region = if lacks(PlacementPart::Region) {
            ""
        } else {
            region
        };
        Some(Arn::parse(&name).map_or_else(|_| Self::new(parent, account, region, &name), from_arn))
    }

    fn new(resource_type: &'static str, account: &str, region: &str, name: &str) -> Self {
        let [account, region, name] = [account, region, name].map(str::to_owned);
        Self {
            resource_type,
            account,
            region,
            name,
        }
    }
}

/// The account, the region and the value of one key in `aws:ACCOUNT:REGION:KEY=VALUE&KEY=VALUE`.
fn find_key<'a>(id: &'a str, key: &str) -> Option<(&'a str, &'a str, Cow<'a, str>)> {
    let (account, rest) = id.strip_prefix("aws:")?.split_once(':')?;
    let (region, pairs) = rest.split_once(':')?;
    let value = pairs
        .split('&')
        .find_map(|pair| pair.strip_prefix(key)?.strip_prefix('='))?;
    Some((
        account,
        region,
        percent_decode_str(value).decode_utf8_lossy(),
    ))
}

/// The name in an ARN, without the kind of object before it.
fn object_name<'a>(arn: &Arn<'a>) -> &'a str {
    let parts = match arn.service {
        // These have a path before the name.
        "apigateway" | "autoscaling" | "events" | "iam" | "organizations" => {
            arn.resource.rsplit_once('/')
        }
        _ => arn.resource.split_once(['/', ':']),
    };
    parts.map_or(arn.resource, |(_, name)| name)
}
