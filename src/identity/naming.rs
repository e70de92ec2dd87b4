//! Naming conventions that the supported providers share for arguments and IDs.
//!
//! We can't have a rule for every argument of every resource type, but names reveal a lot. In
//! `aws_lambda_function`, for example, `function_name` names the function itself, while
//! `subnet_ids` refers to several other objects. This module also has helpers for comparing a name
//! with the end of an ID.

use sha2::{Digest, Sha256};

use super::StateRow;

/// Arguments that name their own block's object in any resource type.
const NAME_ARGUMENTS: [&str; 5] = ["name", "identifier", "id", "arn", "self_link"];

/// The path of a Kubernetes object's name.
pub const NAME_IN_METADATA: &str = "metadata.name";

/// Suffixes that follow the last words of a type to form its name argument, as in `function_name`.
const NAME_SUFFIXES: [&str; 5] = ["_name", "_identifier", "_id", "_arn", ""];

/// Arguments and nested blocks that make a data source search among several objects.
pub const SEARCH_ARGUMENTS: [&str; 6] = [
    "filter",
    "tags",
    "labels",
    "most_recent",
    "name_prefix",
    "name_regex",
];

/// Arguments whose value is part of the object's ID, unless the object is global.
pub const SCOPE_ARGUMENTS: [&str; 5] = [
    "region",
    "zone",
    "project",
    "resource_group_name",
    "virtual_network_name",
];

/// Arguments that make a data source look in a different account from its provider's.
pub const OWNER_ARGUMENTS: [&str; 2] = ["registry_id", "domain_owner"];

/// Whether an argument refers to one object or several.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NamedObjects {
    /// The argument takes a string.
    One,
    /// The argument takes a list or a set.
    Several,
}

/// The only arguments in the cloud providers' schemas whose type doesn't match what their name
/// suggests.
const IRREGULAR_ARGUMENTS: [&str; 4] = [
    "allow_all_bundle_ids",
    "effects_profile_id",
    "linked_database_id",
    "reserved_ip_range_id",
];

impl NamedObjects {
    /// Infers from its name whether a top-level or nested argument refers to one object or several.
    /// Returns `None` if the name doesn't tell, or the type doesn't belong to a supported cloud.
    pub fn find(resource_type: &str, argument: &str) -> Option<Self> {
        let (provider, _) = resource_type.split_once('_')?;
        let is_cloud = super::CLOUDS.iter().any(|cloud| cloud.name == provider);
        match (argument, argument.rsplit_once('_')) {
            _ if !is_cloud || IRREGULAR_ARGUMENTS.contains(&argument) => None,
            (_, Some((_, "id" | "arn"))) => Some(Self::One),
            ("subnets" | "security_groups", _) | (_, Some((_, "ids" | "arns"))) => {
                Some(Self::Several)
            }
            _ => None,
        }
    }
}

/// Returns the prefix of a full ID for each cloud provider that has one.
pub fn id_prefixes() -> impl Iterator<Item = &'static str> {
    super::CLOUDS
        .iter()
        .filter_map(|provider| provider.id_prefix)
}

/// Whether an argument names the block's own object rather than another one.
pub fn is_name_argument(resource_type: &str, argument: &str) -> bool {
    let mut nouns = NAME_SUFFIXES
        .iter()
        .filter_map(|suffix| argument.strip_suffix(suffix));
    NAME_ARGUMENTS.contains(&argument)
        || nouns.any(|noun| {
            resource_type
                .strip_suffix(noun)
                .is_some_and(|rest| rest.ends_with('_'))
        })
}

/// Whether an argument takes the full ID of an existing object.
pub fn is_id_argument(argument: &str) -> bool {
    matches!(argument, "id" | "arn" | "self_link")
}

/// Whether an ID equals `name`, or ends with it after a separator. Ignores case and a domain's
/// trailing dot.
pub fn id_has_name(id: &str, name: &str) -> bool {
    let id = id.trim_end_matches('.');
    let name = name.trim_end_matches('.').trim_start_matches('/');
    let parts = id
        .len()
        .checked_sub(name.len())
        .and_then(|start| id.split_at_checked(start));
    parts.is_some_and(|(before, end)| {
        !name.is_empty()
            && end.eq_ignore_ascii_case(name)
            && (before.is_empty() || before.ends_with([':', '/']))
    })
}

/// Hashes a name for the organization index. Names that [`id_has_name`] considers equal have the
/// same hash.
pub fn hash_name(name: &str) -> String {
    let name = name.trim_end_matches('.').trim_start_matches('/');
    let hash = Sha256::digest(name.to_ascii_lowercase());
    hash[..16]
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

/// Splits an ID at each `:` and `/`.
pub fn id_segments(id: &str) -> impl DoubleEndedIterator<Item = &str> {
    id.split([':', '/'])
}

/// The minimum number of hexadecimal digits at the end of a cloud-generated ID.
pub const GENERATED_DIGITS: usize = 8;

/// Returns the strings that can only refer to this resource's object: its ARN and any
/// cloud-generated ID.
pub fn unique_ids(row: &StateRow) -> impl Iterator<Item = &str> {
    let text = |name| row.attributes.text(name).map(|text| text.as_str());
    let arn = text("arn").filter(|arn| arn.contains(':'));
    let short = arn.and_then(|arn| id_segments(arn).next_back());
    let is_generated = |id: &&str| {
        let digits = id.bytes().rev().take_while(u8::is_ascii_hexdigit);
        id.contains('-') && digits.count() >= GENERATED_DIGITS
    };
    let generated = short.into_iter().chain(text("id")).filter(is_generated);
    arn.into_iter().chain(generated)
}
