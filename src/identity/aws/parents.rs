//! Finds the parent object of a *setting*, which is a resource that configures part of another
//! object. For example, the parent of an `aws_s3_bucket_policy` is its bucket.
//!
//! A duplicated bucket and its duplicated policy are thus reported together, and given up together.
//! None of this affects an identity.

use std::borrow::Cow;

use percent_encoding::percent_decode_str;

use crate::overlap::OverlapRole;
use crate::tables::TableSummary;
use crate::{Arn, IdSource, Mode, PlacementPart, ResourceType};

use super::parse_queue_url;

/// A parent's resource type, and the key in a setting's ID that names the parent.
type ParentReference = (&'static str, &'static str);

/// Returns the parent reference for a setting type. A type that is itself a parent refers to
/// itself, with an empty key.
pub fn find_reference(resource_type: &str) -> Option<ParentReference> {
    let parents = &TableSummary::built_in().parent_types;
    match parents.binary_search(&resource_type) {
        Ok(position) => Some((parents[position], "")),
        Err(_) => find_parent(ResourceType::find(resource_type)),
    }
}

/// Finds a setting type's parent type and the key that names the parent. A type is a setting if its
/// table entry says so explicitly, or if it is contained in a parent whose name is part of its ID.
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

/// Whether a resource of type `own` configures the object of type `parent` that it refers to, as
/// opposed to just using it.
///
/// Not every setting has an entry in our tables, so this also follows the provider's convention of
/// naming a setting after its parent. The result may therefore only be used to withhold a fix.
pub fn is_setting_of(own: &str, parent: &str) -> bool {
    let row = ResourceType::find(own);
    let rules = || row.keys.rules.iter().map(|id| id.rule());
    let is_list_entry = rules().any(|rule| rule.role == OverlapRole::Child)
        && (rules().find(|rule| rule.role == OverlapRole::Content))
            .is_some_and(|rule| *rule.group == *parent);
    // An object that may be in another account, like a subscription, belongs to the consumer.
    let is_named_after = !row.has_foreign_account
        && (own.strip_prefix(parent)).is_some_and(|rest| rest.starts_with('_'));
    is_list_entry || is_named_after || find_parent(row).is_some_and(|(it, _)| it == parent)
}

/// An object that can have settings, identified by the name that its settings use to refer to it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ParentObject {
    /// The parent's own resource type.
    pub resource_type: &'static str,
    /// The account, or empty if the name is unique without one. The same goes for `region`.
    account: String,
    region: String,
    name: String,
}

impl ParentObject {
    /// Returns the parent of the setting with this type and ID, or the object itself if its type is
    /// a parent.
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

/// Extracts the account, the region and the decoded value of `key` from an ID of the form
/// `aws:ACCOUNT:REGION:KEY=VALUE&KEY=VALUE`.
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

/// Extracts an object's name from its ARN, dropping a prefix such as `role/` or `function:`.
fn object_name<'a>(arn: &Arn<'a>) -> &'a str {
    let parts = match arn.service {
        // In these services, a path can precede the name.
        "apigateway" | "autoscaling" | "events" | "iam" | "organizations" => {
            arn.resource.rsplit_once('/')
        }
        _ => arn.resource.split_once(['/', ':']),
    };
    parts.map_or(arn.resource, |(_, name)| name)
}
