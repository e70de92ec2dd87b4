//! Builds keys from the attributes of a resource.
//!
//! A table writes a part of a key as `TERM, TERM + TERM`. The first alternative with a value
//! counts, and `+` joins the values of several terms. A term is an [input](KeyInput), followed by
//! [normal forms](NormalForm): `name|dns`.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::hash::Hasher as _;

use serde::de::IntoDeserializer;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use siphasher::sip::SipHasher13;
use smallvec::{SmallVec, smallvec};

use crate::identity::{PlacementPart, Realm};

use super::{OverlapRelation, OverlapRule};

/// Starts a value that is stored as a hash.
const HASH_PREFIX: &str = "sha256:";

/// A resource with more combinations of values has no key or entry.
const MAX_COMBINATIONS: usize = 4096;

/// The most parts that an entry of a list can have.
pub(super) const MAX_ENTRY_PARTS: usize = 4;

/// The values of an input. It is empty if the input is not set. `None` is an unknown value.
pub(crate) type KeyValues<'a> = SmallVec<[Option<Cow<'a, str>>; 1]>;

/// Finds the values of an input for one resource.
pub(crate) type KeySource<'s, 'a> = &'s dyn Fn(KeyInput) -> KeyValues<'a>;

/// Identifies a slot, a list or a parent. It is a hash, so it is small and shows no names.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub struct OverlapKey(u64);

/// The hashes of the parts of an entry. 0 stands for an unknown part.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct ListEntry([u32; MAX_ENTRY_PARTS]);

/// The origin of a value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum KeyInput {
    /// `name` or `block.name`. In an entry, `.` is the element of the list itself.
    Attribute(&'static str),
    /// `provider.name`: an argument of the provider block.
    Provider(&'static str),
    /// `@partition`, `@account` or `@region`. It is not set if it is unknown.
    Placement(PlacementPart),
    /// `@id`: the id of the identity.
    Id,
}

/// One part of a key or of an entry: its alternatives, each with its terms.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "&'static str", bound(deserialize = "'de: 'static"))]
pub(crate) struct KeyPart(Vec<Vec<KeyTerm>>);

#[derive(Clone, Debug)]
pub(super) enum KeyTerm {
    /// `=text`
    Constant(&'static str),
    Input(KeyInput, Vec<NormalForm>),
}

/// Makes all spellings of a value equal.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum NormalForm {
    Lower,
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
    /// An ARN in place of a name is unknown.
    NoArn,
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
    /// The resource group that lists the Azure resource with this id.
    ResourceGroup,
    /// The value can name a person, so only its hash is stored. This must be the last form.
    Hash,
}

impl OverlapKey {
    /// The start of all keys of a group.
    pub(super) fn for_group(relation: OverlapRelation, group: &str) -> Self {
        let number = match relation {
            OverlapRelation::Slot => 0,
            OverlapRelation::List => 1,
            OverlapRelation::Parent => 2,
        };
        Self(number).with_part(group)
    }

    pub(crate) fn in_realm(self, realm: &Realm) -> Self {
        self.with_part(realm.as_str())
    }

    fn with_part(self, value: &str) -> Self {
        Self(stable_hash(Some(self.0), &[value]))
    }
}

impl ListEntry {
    fn new(parts: &[Option<&str>]) -> Self {
        let mut hashes = [u32::MAX; MAX_ENTRY_PARTS];
        for (hash, part) in hashes.iter_mut().zip(parts) {
            *hash = part.map_or(0, |text| stable_hash(None, &[text]) as u32);
        }
        Self(hashes)
    }

    pub(crate) fn may_equal(&self, other: &Self) -> bool {
        let mut parts = self.0.iter().zip(&other.0);
        parts.all(|(own, other)| own == other || *own == 0 || *other == 0)
    }

    pub(crate) fn unknown_parts(&self) -> usize {
        self.0.iter().filter(|hash| **hash == 0).count()
    }
}

impl From<u64> for OverlapKey {
    fn from(bits: u64) -> Self {
        Self(bits)
    }
}

impl From<OverlapKey> for u64 {
    fn from(key: OverlapKey) -> Self {
        key.0
    }
}

/// SipHash-1-3 with a zero key, over the eight little-endian bytes of `start` and then each text,
/// followed by the byte 0xff.
///
/// The organization index stores the results, so they must be equal in all releases and on all
/// machines. `std::hash::Hash` promises neither.
pub(super) fn stable_hash(start: Option<u64>, texts: &[&str]) -> u64 {
    let mut hasher = SipHasher13::new();
    if let Some(start) = start {
        hasher.write(&start.to_le_bytes());
    }
    for text in texts {
        hasher.write(text.as_bytes());
        hasher.write(&[0xff]);
    }
    hasher.finish()
}

impl OverlapRule {
    /// The keys of a resource. It has several if an attribute is a list, and none if a part is
    /// missing or unknown.
    pub(crate) fn keys(&self, source: KeySource) -> SmallVec<[OverlapKey; 1]> {
        let mut conditions = self.when.iter();
        if !conditions.all(|(name, wanted)| {
            matches!(&source(KeyInput::Attribute(name))[..], [Some(value)] if wanted.split('|').any(|it| it == value))
        }) {
            return SmallVec::new();
        }
        let mut keys: SmallVec<[_; 1]> = smallvec![self.group_key];
        // The scope is last, because a placement can be slow to find.
        for part in self.key.iter().chain(&self.scope_parts) {
            let values = part.values(source);
            if let ([key], [Some(value)]) = (&mut keys[..], &values[..]) {
                *key = key.with_part(value);
                continue;
            }
            if values.is_empty() || keys.len() * values.len() > MAX_COMBINATIONS {
                return SmallVec::new();
            }
            let extend = |key: OverlapKey| {
                let known = values.iter().flatten();
                known.map(move |value| key.with_part(value))
            };
            keys = keys.into_iter().flat_map(extend).collect();
            if keys.is_empty() {
                break;
            }
        }
        keys.sort_unstable();
        keys.dedup();
        keys
    }

    /// The entries that a child, or one element of a list, stands for.
    pub(crate) fn entries(&self, source: KeySource) -> Vec<ListEntry> {
        let parts: Vec<_> = self.entry.iter().map(|part| part.values(source)).collect();
        let mut entries: Vec<Vec<Option<&str>>> = vec![Vec::new()];
        for values in &parts {
            let mut values: Vec<_> = values.iter().map(Option::as_deref).collect();
            if values.is_empty() || entries.len() * values.len() > MAX_COMBINATIONS {
                values = vec![None];
            }
            let extend = |entry: Vec<_>| values.iter().map(move |it| [&entry[..], &[*it]].concat());
            entries = entries.into_iter().flat_map(extend).collect();
        }
        entries.iter().map(|parts| ListEntry::new(parts)).collect()
    }

    /// The attributes of the key and of a child with their values, such as `role "ci", name "logs"`.
    /// Hashed values are left out.
    pub(crate) fn describe(&self, source: KeySource) -> String {
        let mut texts: Vec<String> = Vec::new();
        let own_entry = self.entry.iter().filter(|_| self.list.is_none());
        for part in self.key.iter().chain(own_entry) {
            texts.extend(part.terms().find_map(|term| term.describe(source)));
        }
        texts.dedup();
        texts.join(", ")
    }

    /// The attributes that the rule reads of the resource itself, each with its normal forms.
    pub(super) fn own_attributes(&self) -> impl Iterator<Item = (&'static str, &[NormalForm])> {
        let own_entry = self.entry.iter().filter(|_| self.list.is_none());
        let parts = self.key.iter().chain(own_entry).chain(&self.scope_parts);
        let plain = self.when.keys().copied().chain(self.destroys_with);
        parts
            .flat_map(KeyPart::attributes)
            .chain(plain.map(|name| (name, &[][..])))
    }

    /// The attributes whose new value gives the resource another key or entry.
    pub(crate) fn naming_attributes(&self) -> impl Iterator<Item = &'static str> {
        let own_entry = self.entry.iter().filter(|_| self.list.is_none());
        let parts = self.key.iter().chain(own_entry);
        let names = parts.flat_map(KeyPart::attributes).map(|(name, _)| name);
        names.chain(self.when.keys().copied())
    }

    /// The same without the ARN, which the provider computes.
    pub(crate) fn naming_arguments(&self) -> impl Iterator<Item = &'static str> {
        self.naming_attributes().filter(|name| *name != "arn")
    }
}

impl KeyPart {
    fn terms(&self) -> impl Iterator<Item = &KeyTerm> {
        self.0.iter().flatten()
    }

    pub(super) fn attributes(&self) -> impl Iterator<Item = (&'static str, &[NormalForm])> {
        self.terms().filter_map(|term| match term {
            KeyTerm::Input(KeyInput::Attribute(name), forms) => Some((*name, &forms[..])),
            KeyTerm::Input(..) | KeyTerm::Constant(_) => None,
        })
    }

    fn values<'a>(&self, source: KeySource<'_, 'a>) -> KeyValues<'a> {
        let mut values = KeyValues::new();
        for terms in &self.0 {
            for term in terms {
                term.add_values(source, &mut values);
            }
            if !values.is_empty() {
                break;
            }
        }
        values
    }
}

impl KeyTerm {
    fn add_values<'a>(&self, source: KeySource<'_, 'a>, values: &mut KeyValues<'a>) {
        match self {
            Self::Constant(text) => values.push(Some(Cow::Borrowed(text))),
            Self::Input(input, forms) => {
                for value in source(*input) {
                    match value {
                        Some(text) if forms.is_empty() && !is_personal(&text, forms) => {
                            values.push(Some(text))
                        }
                        Some(text) => values.extend(normalize(text, forms)),
                        None => values.push(None),
                    }
                }
            }
        }
    }

    fn describe(&self, source: KeySource) -> Option<String> {
        let Self::Input(input, forms) = self else {
            return None;
        };
        let name = match input {
            KeyInput::Attribute(name) | KeyInput::Provider(name) => name,
            KeyInput::Id => "id",
            KeyInput::Placement(_) => return None,
        };
        let value = source(*input).into_iter().next()??;
        let is_shown = !value.starts_with(HASH_PREFIX)
            && !is_personal(&value, forms)
            && !normalize(value.clone(), forms).is_empty();
        is_shown.then(|| format!("{name} {value:?}"))
    }
}

/// Whether a value may name a person.
fn is_personal(text: &str, forms: &[NormalForm]) -> bool {
    forms.contains(&NormalForm::Hash)
        || text.contains('@') && !text.ends_with(".gserviceaccount.com")
}

/// The text that stands for a recorded value in memory and in inventories.
pub(super) fn stored_value<'a>(text: &'a str, forms: &[NormalForm]) -> Option<Cow<'a, str>> {
    if is_personal(text, forms) {
        normalize(text.into(), forms).into_iter().next()?
    } else {
        Some(text.into())
    }
}

/// Whether a recorded value is only the hash of the real one.
pub(super) fn is_hashed(text: &str) -> bool {
    text.starts_with(HASH_PREFIX)
}

fn normalize<'a>(text: Cow<'a, str>, forms: &[NormalForm]) -> KeyValues<'a> {
    if is_hashed(&text) {
        return smallvec![Some(text)];
    }
    let needs_hash = is_personal(&text, forms);
    let mut values: KeyValues = smallvec![Some(text)];
    for form in forms {
        if let [Some(text)] = &values[..] {
            values = form.apply(text);
            continue;
        }
        let apply =
            |value: Option<Cow<'a, str>>| value.map_or(smallvec![None], |it| form.apply(&it));
        values = values.into_iter().flat_map(apply).collect();
    }
    for text in values.iter_mut().flatten().filter(|_| needs_hash) {
        let mut hashed = HASH_PREFIX.to_owned();
        for byte in &Sha256::digest(text.as_bytes())[..16] {
            _ = write!(hashed, "{byte:02x}");
        }
        *text = hashed.into();
    }
    values
}

impl NormalForm {
    fn apply<'a>(self, text: &str) -> KeyValues<'a> {
        let known = |text: &str| Some(Cow::Owned(text.to_owned()));
        // An association joins the ids of two objects. The first one has it.
        let azure_id = || text.split('|').next().unwrap_or_default().to_lowercase();
        let value = match self {
            Self::Hash => known(text),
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
            Self::Starts(start) => known(text).filter(|_| text.starts_with(start)),
            Self::NoArn => known(text).filter(|_| !text.starts_with("arn:")),
            Self::Protocol => known(protocol_number(&text.to_lowercase())),
            Self::Port => known(text).filter(|_| !matches!(text, "0" | "-1")),
            Self::Flag if text == "false" => return KeyValues::new(),
            Self::Flag => None,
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
            Self::ResourceGroup => listing_group(&azure_id()).and_then(known),
        };
        smallvec![value]
    }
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

impl TryFrom<&'static str> for KeyPart {
    type Error = String;

    fn try_from(text: &'static str) -> Result<Self, String> {
        let alternatives = text.split(", ");
        let terms = alternatives.map(|terms| terms.split(" + ").map(parse_term).collect());
        terms.collect::<Result<_, _>>().map(Self)
    }
}

fn parse_term(text: &'static str) -> Result<KeyTerm, String> {
    if let Some(constant) = text.strip_prefix('=') {
        return Ok(KeyTerm::Constant(constant));
    }
    let mut words = text.split('|');
    let input = match words.next().unwrap_or_default() {
        "@partition" => KeyInput::Placement(PlacementPart::Partition),
        "@account" => KeyInput::Placement(PlacementPart::Account),
        "@region" => KeyInput::Placement(PlacementPart::Region),
        "@id" => KeyInput::Id,
        name => name
            .strip_prefix("provider.")
            .map_or(KeyInput::Attribute(name), KeyInput::Provider),
    };
    let forms = words.map(|word| match word.split_once(':') {
        Some(("after", keyword)) => Ok(NormalForm::After(keyword)),
        Some(("starts", start)) => Ok(NormalForm::Starts(start)),
        _ => NormalForm::deserialize(word.into_deserializer())
            .map_err(|error: serde::de::value::Error| error.to_string()),
    });
    Ok(KeyTerm::Input(input, forms.collect::<Result<_, _>>()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identity::overlap::{OverlapRole, OverlapType, RuleId};

    fn first_rule(resource_type: &str, role: OverlapRole) -> RuleId {
        let mut rules = OverlapType::find(resource_type).unwrap().rules.iter();
        *rules.find(|id| id.rule().role == role).unwrap()
    }

    /// Repositories that publish with different releases must still meet.
    #[test]
    fn the_published_hashes_never_change() {
        let source = |input| match input {
            KeyInput::Attribute("bucket") => smallvec![Some("logs".into())],
            KeyInput::Attribute("route_table_id") => smallvec![Some("rtb-1".into())],
            KeyInput::Attribute("destination_cidr_block") => smallvec![Some("10.0.0.0/8".into())],
            _ => SmallVec::new(),
        };
        let key = |id: RuleId| id.rule().keys(&source)[0];
        let slot = key(first_rule("aws_s3_bucket_notification", OverlapRole::Slot));
        let realm = Realm::parse("dev").unwrap();
        let child = first_rule("aws_route", OverlapRole::Child);
        let content = first_rule("aws_route", OverlapRole::Content);
        let list = first_rule("aws_route_table", OverlapRole::List);

        assert_eq!(slot, OverlapKey(0x299061c06859193c));
        assert_eq!(slot.in_realm(&realm), OverlapKey(0xd6ef67627918da5d));
        assert_eq!(key(child), OverlapKey(0x8a95503eb0be8986));
        assert_eq!(key(content), OverlapKey(0x19c656f63dfa2507));
        assert_eq!(
            child.rule().entries(&source),
            [ListEntry([0x9d6b5d61, u32::MAX, u32::MAX, u32::MAX])]
        );
        assert_eq!(child.stable_id(), 0x7b690b8b);
        assert_eq!(list.stable_id(), 0x6b94a8a2);
    }

    #[test]
    fn a_part_has_the_normal_values_of_its_first_alternative() {
        let group = "/subscriptions/s/resourcegroups/g";
        let network = "/subscriptions/s/resourcegroups/g/providers/n/networks/v";
        let subnet = "/subscriptions/S/resourceGroups/G/providers/N/networks/V/subnets/a|/other";
        for (part, value, expected) in [
            ("a|dns", "\\052.Shop.Test.", "*.shop.test"),
            ("a|after:projects, =none", "projects/p/topics/t", "p"),
            ("a|after:projects, =none", "t", "none"),
            ("b, a|last + =too", "b/name", "name too"),
            ("a|no-arn, =default", "arn:aws:events", "?"),
            ("a|protocol + a|port", "-1", "-1 ?"),
            ("a|flag + =x", "false", "x"),
            ("a|parent", subnet, network),
            ("a|resource-group", network, group),
            ("a|resource-group", subnet, "?"),
            (
                "a|ancestors",
                network,
                &format!("{group} {group}/providers/n {network}"),
            ),
            (
                "a|lower",
                "Al@shop.test",
                &stored_value("al@shop.test", &[]).unwrap(),
            ),
        ] {
            let values = KeyPart::try_from(part)
                .unwrap()
                .values(&|input| match input {
                    KeyInput::Attribute("a") => smallvec![Some(value.into())],
                    _ => KeyValues::new(),
                });
            let texts = Vec::from_iter(values.iter().map(|it| it.as_deref().unwrap_or("?")));
            assert_eq!(texts.join(" "), expected, "{part}");
        }
        assert!(KeyPart::try_from("a|upper").is_err());
    }
}
