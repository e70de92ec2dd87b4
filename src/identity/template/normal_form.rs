//! The filters that can follow `|` in an ID or key template, as in `name|dns`.
//!
//! Providers accept several spellings of one value, such as `Example.com.` and `example.com`, so
//! values have to be normalized before resources can be compared. A filter, or *normal form*, can
//! also yield several values, mark a value as *unknown* (we can't tell what it refers to), or leave
//! it *unset* so that the template's next alternative is tried.

use std::borrow::Cow;

use ipnet::Ipv4Net;
use serde::Deserialize;
use serde::de::IntoDeserializer;
use serde::de::value::Error as FormError;
use smallvec::SmallVec;

use crate::{Arn, ResourceType};

use super::{KeyValues, unknown};

/// A filter that normalizes or transforms a template value, so that equivalent spellings compare
/// equal.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NormalForm {
    Lower,
    /// Leaves the value unchanged, but marks a name in an ID that the cloud may record in a
    /// different case.
    AnyCase,
    /// Lowercases a domain name, decodes the `\052` escape for `*`, and removes the trailing dot.
    Dns,
    /// Lowercases a Google Cloud IAM member, unless it is a URL.
    Member,
    /// Selects the last segment of a path.
    Last,
    /// `after:projects` selects the path segment after `projects`. Unset if there is none.
    #[serde(skip)]
    After(&'static str),
    /// `starts:sg-` makes values without this prefix unknown.
    #[serde(skip)]
    Starts(&'static str),
    /// `only:https` leaves values without this prefix unset, so that the next alternative is used.
    #[serde(skip)]
    Only(&'static str),
    /// `not:AWS` leaves values with this prefix unset.
    #[serde(skip)]
    Not(&'static str),
    /// `before:;` selects the part before the first `;`, or the whole value if there is none.
    #[serde(skip)]
    Before(&'static str),
    /// `behind:;` selects the part after the first `;`, or the whole value if there is none.
    #[serde(skip)]
    Behind(&'static str),
    /// `with:user:` prepends `user:`.
    #[serde(skip)]
    With(&'static str),
    /// `suffix:.com` appends `.com`.
    #[serde(skip)]
    Suffix(&'static str),
    /// `then:self` turns a true flag into the string `self`, and leaves a false one unset.
    #[serde(skip)]
    Then(&'static str),
    /// Selects the part of a Kubernetes `apiVersion` before `/`, which is empty for the core group.
    ApiGroup,
    /// Removes leading and trailing slashes.
    Path,
    /// Yields a path's ancestors: `a` and `a/b` for `a/b/c`.
    Prefixes,
    /// Yields the larger IPv4 ranges that contain a range, up to a /8.
    Supernets,
    /// Makes a value unknown unless it is a number.
    Number,
    /// Makes a value unknown if it is a number rather than a name.
    NoNumber,
    /// Makes a value unknown if it is an ARN rather than a name.
    NoArn,
    /// `id:TYPE` accepts an ID of that resource type, and `id:*` accepts any value. Other values
    /// are left unset, because providers accept other spellings of an ID but rewrite them.
    #[serde(skip)]
    Id(&'static str),
    /// Extracts the name from an ARN, and leaves a plain name unchanged.
    FromArn,
    /// Appends `/` to the name of an event bus, or yields an empty string for the default bus.
    Bus,
    /// Lowercases the value and joins its words with single hyphens. Non-ASCII values become
    /// unknown.
    Slug,
    /// Removes a trailing dot.
    NoDot,
    /// Removes a leading `https://`.
    NoScheme,
    /// Adds a leading `/` if it is missing.
    LeadingSlash,
    /// Makes an S3 object key unknown unless it is a clean path, because the provider rewrites
    /// other keys.
    CleanPath,
    /// Converts the name of an IP protocol to its number.
    Protocol,
    /// Makes `0` and `-1` unknown, because they mean all ports.
    Port,
    /// Turns a true flag into an unknown value, and leaves a false one unset.
    Flag,
    /// Removes the last type and name from an Azure ID, and lowercases the rest.
    Parent,
    /// Yields a lowercased Azure ID and its ancestors, up to the resource group.
    Ancestors,
    /// Yields the objects that contain a Google Cloud path, other than its project and location.
    Containers,
    /// Yields the resource group that lists the Azure resource with this ID. Unknown if the group
    /// doesn't list it.
    ResourceGroup,
    /// Marks a value that may identify a person, so that only its hash is stored. This must be the
    /// last form.
    Hash,
}

/// Applies `forms` to a value in order.
pub(crate) fn normalize<'a>(text: Cow<'a, str>, forms: &[NormalForm]) -> KeyValues<'a> {
    let mut values: KeyValues = SmallVec::from([Some(text)]);
    for form in forms {
        values = match &values[..] {
            [Some(text)] if *form == NormalForm::Lower && is_lower_ascii(text) => continue,
            [Some(text)] => form.apply(text),
            several => {
                let apply = |value: &Option<Cow<str>>| {
                    value.as_ref().map_or_else(unknown, |text| form.apply(text))
                };
                several.iter().flat_map(apply).collect()
            }
        };
    }
    values
}

fn to_slug(text: &str) -> String {
    let words = text.split(|it: char| !it.is_ascii_alphanumeric() && it != '_');
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    words.join("-").to_ascii_lowercase()
}

fn is_lower_ascii(text: &str) -> bool {
    text.is_ascii() && !text.bytes().any(|byte| byte.is_ascii_uppercase())
}

impl NormalForm {
    pub(super) fn parse(word: &'static str) -> Result<Self, FormError> {
        match word.split_once(':') {
            Some(("after", keyword)) => Ok(Self::After(keyword)),
            Some(("starts", start)) => Ok(Self::Starts(start)),
            Some(("before", mark)) => Ok(Self::Before(mark)),
            Some(("behind", mark)) => Ok(Self::Behind(mark)),
            Some(("with", start)) => Ok(Self::With(start)),
            Some(("only", start)) => Ok(Self::Only(start)),
            Some(("not", start)) => Ok(Self::Not(start)),
            Some(("suffix", end)) => Ok(Self::Suffix(end)),
            Some(("then", text)) => Ok(Self::Then(text)),
            Some(("id", resource_type)) => Ok(Self::Id(resource_type)),
            _ => Self::deserialize(word.into_deserializer()),
        }
    }

    fn apply<'a>(self, text: &str) -> KeyValues<'a> {
        let known = |text: &str| Some(Cow::Owned(text.to_owned()));
        let known_if = |is_accepted: bool| if is_accepted { known(text) } else { None };
        // An association's ID joins the IDs of two objects with `|`. The association belongs to the
        // first.
        let azure_id = || text.split('|').next().unwrap_or_default().to_lowercase();
        let value = match self {
            Self::Hash | Self::AnyCase | Self::Id("*") => known(text),
            Self::Member if text.contains("://") => known(text),
            Self::Lower | Self::Member => known(&text.to_lowercase()),
            Self::Dns => known(
                &text
                    .trim_end_matches('.')
                    .replace("\\052", "*")
                    .to_lowercase(),
            ),
            Self::Last => text.rsplit('/').next().and_then(known),
            Self::After(keyword) => {
                let mut rest = text.split('/').skip_while(|segment| *segment != keyword);
                return rest.nth(1).map(known).into_iter().collect();
            }
            Self::Starts(start) => known_if(text.starts_with(start)),
            Self::Before(mark) => known(text.split_once(mark).map_or(text, |(start, _)| start)),
            Self::Behind(mark) => known(text.split_once(mark).map_or(text, |(_, end)| end)),
            Self::With(start) => known(&format!("{start}{text}")),
            Self::Suffix(end) => known(&format!("{text}{end}")),
            Self::Only(start) if text.starts_with(start) => known(text),
            Self::Only(_) => return KeyValues::new(),
            Self::Not(start) if text.starts_with(start) => return KeyValues::new(),
            Self::Not(_) => known(text),
            Self::Slug => text.is_ascii().then(|| to_slug(text).into()),
            Self::ApiGroup => known(text.split_once('/').map_or("", |(group, _)| group)),
            Self::Path => known(text.trim_matches('/')),
            Self::Prefixes => {
                return text
                    .match_indices('/')
                    .map(|(end, _)| known(&text[..end]))
                    .collect();
            }
            Self::Supernets => {
                return list_supernets(text)
                    .map(|it| known(&it.to_string()))
                    .collect();
            }
            Self::Number => known_if(text.parse::<u64>().is_ok()),
            Self::NoNumber => known_if(text.parse::<u64>().is_err()),
            Self::NoArn => known_if(!text.starts_with("arn:")),
            Self::Id(parent) if ResourceType::find(parent).has_form_of(text) => known(text),
            Self::Id(_) => return KeyValues::new(),
            Self::FromArn if text.starts_with("arn:") => name_in_arn(text).and_then(known),
            Self::Bus if text == "default" => known(""),
            Self::Bus => known(&format!("{text}/")),
            Self::NoDot => known(text.trim_end_matches('.')),
            Self::NoScheme => known(text.trim_start_matches("https://")),
            Self::LeadingSlash if !text.starts_with('/') => known(&format!("/{text}")),
            Self::FromArn | Self::LeadingSlash => known(text),
            Self::CleanPath => known_if(is_clean_path(text)),
            Self::Protocol => known(protocol_number(&text.to_lowercase())),
            Self::Port => known_if(!matches!(text, "0" | "-1")),
            Self::Flag | Self::Then(_) if text == "false" => return KeyValues::new(),
            Self::Flag => None,
            Self::Then(constant) => known(constant),
            Self::Parent => azure_id().rsplitn(3, '/').nth(2).and_then(known),
            Self::Ancestors => {
                let id = azure_id();
                // The shortest ancestor is `/subscriptions/S/resourcegroups/G`.
                let ends = id.match_indices('/').map(|(end, _)| end).chain([id.len()]);
                return ends
                    .skip(4)
                    .step_by(2)
                    .map(|end| known(&id[..end]))
                    .collect();
            }
            Self::Containers => return list_containers(text).map(known).collect(),
            Self::ResourceGroup => listing_group(&azure_id()).and_then(known),
        };
        SmallVec::from([value])
    }
}

/// Lists the paths of the objects that contain the object at `path`. After the project and
/// location, each object adds two segments: `projects/P/locations/L/clusters/C/nodePools/N`.
fn list_containers(path: &str) -> impl Iterator<Item = &str> {
    let scope_length = match path.split('/').nth(2) {
        Some("locations" | "regions" | "zones") => 4,
        Some("global") => 3,
        _ => 2,
    };
    let ends = path.match_indices('/').skip(scope_length + 1).step_by(2);
    ends.map(|(end, _)| &path[..end])
}

/// Lists the larger IPv4 ranges that contain `range`, up to a /8. IPv6 subnets nearly always have
/// the same size, so comparing them for equality is enough.
fn list_supernets(range: &str) -> impl Iterator<Item = Ipv4Net> {
    let first = range.parse::<Ipv4Net>().ok().and_then(|it| it.supernet());
    std::iter::successors(first, Ipv4Net::supernet).take_while(|it| it.prefix_len() >= 8)
}

fn name_in_arn(arn: &str) -> Option<&str> {
    let (_, name) = Arn::parse(arn).ok()?.resource.split_once([':', '/'])?;
    Some(name)
}

pub(crate) fn is_clean_path(key: &str) -> bool {
    // Only the last segment may be empty.
    !key.rsplit('/').skip(1).any(|it| matches!(it, "" | "."))
}

fn protocol_number(name: &str) -> &str {
    match name {
        "all" => "-1",
        "icmp" => "1",
        "tcp" => "6",
        "udp" => "17",
        "icmpv6" => "58",
        number => number,
    }
}

/// Returns the resource group from an ID of the form `GROUP/providers/NAMESPACE/TYPE/NAME`. Returns
/// `None` for nested resources, role assignments and locks, which a group doesn't list.
fn listing_group(id: &str) -> Option<&str> {
    let (group, resource) = id.split_once("/providers/")?;
    let is_listed =
        resource.split('/').count() == 3 && !resource.starts_with("microsoft.authorization/");
    is_listed.then_some(group)
}
