//! The words after `|` in a template.

use std::borrow::Cow;

use ipnet::Ipv4Net;
use serde::Deserialize;
use serde::de::IntoDeserializer;
use serde::de::value::Error as FormError;
use smallvec::smallvec;

use crate::{Arn, ResourceType};

use super::{KeyValues, unknown};

/// Makes all spellings of a value equal.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NormalForm {
    Lower,
    /// A name in an id that the cloud may record in another case.
    AnyCase,
    /// A domain name in lower case, without escapes and without the last dot.
    Dns,
    /// A member of a Google grant. Only the case of a URL matters.
    Member,
    /// The last segment of a path.
    Last,
    /// `after:projects` is the segment after `projects`. It is not set if the path has none.
    #[serde(skip)]
    After(&'static str),
    /// `starts:sg-` makes all values without this start unknown.
    #[serde(skip)]
    Starts(&'static str),
    /// `only:https` is not set for a value without this start, so the next alternative counts.
    #[serde(skip)]
    Only(&'static str),
    /// `not:AWS` is not set for a value with this start.
    #[serde(skip)]
    Not(&'static str),
    /// `before:;` is the text before the first `;`, or all of it.
    #[serde(skip)]
    Before(&'static str),
    /// `behind:;` is the text after the first `;`, or all of it.
    #[serde(skip)]
    Behind(&'static str),
    /// `with:user:` puts `user:` before the text.
    #[serde(skip)]
    With(&'static str),
    /// `suffix:.com` puts `.com` after the text.
    #[serde(skip)]
    Suffix(&'static str),
    /// `then:self` is the text `self` for a flag that is true. It is not set for a false one.
    #[serde(skip)]
    Then(&'static str),
    /// The text before `/` in an `apiVersion`. Empty for the core group.
    ApiGroup,
    /// Without `/` at its start and its end.
    Path,
    /// The paths above a path: `a` and `a/b` for `a/b/c`.
    Prefixes,
    /// The IPv4 ranges that contain a range, up to a /8.
    Supernets,
    /// A name in place of a number is unknown.
    Number,
    /// A number in place of a name is unknown.
    NoNumber,
    /// An ARN in place of a name is unknown.
    NoArn,
    /// `id:TYPE` is the id of an object of that type, and `id:*` any id. Other values are not set:
    /// providers accept more spellings of an id, but rewrite them.
    #[serde(skip)]
    Id(&'static str),
    /// A name, or the name at the end of an ARN.
    FromArn,
    /// An event bus, followed by `/`. Empty for the default bus.
    Bus,
    /// Lower case, with one `-` for all characters between words. Unknown beyond ASCII.
    Slug,
    /// Without a final dot.
    NoDot,
    /// Without `https://`.
    NoScheme,
    /// Starts with `/`, which is added if it is missing.
    LeadingSlash,
    /// The key of an S3 object. The provider rewrites it unless it is a clean path.
    CleanPath,
    /// The number of an IP protocol.
    Protocol,
    /// The numbers that stand for all ports are unknown.
    Port,
    /// A flag that adds an unknown value if it is true.
    Flag,
    /// An Azure id without its last type and name.
    Parent,
    /// An Azure id, and all ids above it.
    Ancestors,
    /// The objects above a path of Google Cloud, without its project and its location.
    Containers,
    /// The resource group that lists the Azure resource with this id.
    ResourceGroup,
    /// The value can name a person, so only its hash is stored. This must be the last form.
    Hash,
}

/// Applies several forms in order.
pub(crate) fn normalize<'a>(text: Cow<'a, str>, forms: &[NormalForm]) -> KeyValues<'a> {
    let mut values: KeyValues = smallvec![Some(text)];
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
        // An association joins the ids of two objects. The first one has it.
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
                // The shortest is `/subscriptions/S/resourcegroups/G`.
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
        smallvec![value]
    }
}

/// Lists the paths of the objects that contain the object at `path`. After the scope, each object
/// adds two segments: `projects/P/locations/L/clusters/C/nodePools/N`.
fn list_containers(path: &str) -> impl Iterator<Item = &str> {
    let scope_length = match path.split('/').nth(2) {
        Some("locations" | "regions" | "zones") => 4,
        Some("global") => 3,
        _ => 2,
    };
    let ends = path.match_indices('/').skip(scope_length + 1).step_by(2);
    ends.map(|(end, _)| &path[..end])
}

/// Lists the IPv4 ranges that contain a range, up to `/8`. An IPv6 subnet nearly always has one
/// size, so equal ranges are enough for it.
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

/// The group in `GROUP/providers/NAMESPACE/TYPE/NAME`. A group does not list grants and locks.
fn listing_group(id: &str) -> Option<&str> {
    let (group, resource) = id.split_once("/providers/")?;
    let is_listed =
        resource.split('/').count() == 3 && !resource.starts_with("microsoft.authorization/");
    is_listed.then_some(group)
}
