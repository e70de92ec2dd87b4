//! The conventions by which arguments name an object, in all supported providers.

use sha2::{Digest, Sha256};

use super::StateRow;

/// Arguments that name the object of their own block.
const NAME_ARGUMENTS: [&str; 5] = ["name", "identifier", "id", "arn", "self_link"];

/// The name of a Kubernetes object.
pub const NAME_IN_METADATA: &str = "metadata.name";

/// Endings that make the last words of a type the name of its object, as in `function_name`.
const NAME_SUFFIXES: [&str; 5] = ["_name", "_identifier", "_id", "_arn", ""];

/// Arguments and blocks with which a data source searches among several objects.
pub const SEARCH_ARGUMENTS: [&str; 6] = [
    "filter",
    "tags",
    "labels",
    "most_recent",
    "name_prefix",
    "name_regex",
];

/// Arguments whose value is a part of the object's id, unless the object is global.
pub const SCOPE_ARGUMENTS: [&str; 5] = [
    "region",
    "zone",
    "project",
    "resource_group_name",
    "virtual_network_name",
];

/// Arguments with which a data source asks in another account than that of its provider.
pub const OWNER_ARGUMENTS: [&str; 2] = ["registry_id", "domain_owner"];

/// The number of objects that an argument names.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NamedObjects {
    /// Its value is a text.
    One,
    /// Its value is a list or a set.
    Several,
}

/// The only arguments in the schemas of the clouds whose type does not follow from their name.
const IRREGULAR_ARGUMENTS: [&str; 4] = [
    "allow_all_bundle_ids",
    "effects_profile_id",
    "linked_database_id",
    "reserved_ip_range_id",
];

impl NamedObjects {
    /// Finds whether an argument of a type, also in a nested block, names one object or several.
    /// Returns `None` if the name of the argument does not show that.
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

/// The start of a full id in each provider.
pub fn id_prefixes() -> impl Iterator<Item = &'static str> {
    super::CLOUDS
        .iter()
        .filter_map(|provider| provider.id_prefix)
}

/// Whether an argument names the object of a block of this type, and not another object.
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

/// Whether an argument takes the whole id of an existing object.
pub fn is_id_argument(argument: &str) -> bool {
    matches!(argument, "id" | "arn" | "self_link")
}

/// Whether an id is this name, or ends with it after a separator. Case and the last dot of a domain
/// do not count.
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

/// Stands for a name in the organization index. Names that [`id_has_name`] takes as equal have one hash.
pub fn hash_name(name: &str) -> String {
    let name = name.trim_end_matches('.').trim_start_matches('/');
    let hash = Sha256::digest(name.to_ascii_lowercase());
    hash[..16]
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

/// The parts of an id between its separators.
pub fn id_segments(id: &str) -> impl DoubleEndedIterator<Item = &str> {
    id.split([':', '/'])
}

/// An id that the cloud generates ends with at least this many hexadecimal digits.
pub const GENERATED_DIGITS: usize = 8;

/// The texts that can only mean the object of a row: its ARN, and an id that the cloud generated.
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
