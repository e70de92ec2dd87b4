//! Computes the keys that match up overlapping resources in different stacks.
//!
//! Resources overlap when they compete for a *slot* (a bucket's only policy), when one manages a
//! *list* that another adds an entry to, or when one is the *parent* that contains the other. Each
//! part of a rule's key is a [`ValueTemplate`] that is evaluated against the resource's attributes,
//! and the results are hashed into an [`OverlapKey`]. Values that may identify a person are hashed
//! before they are stored.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::hash::Hasher as _;

use gantrycd_language::eval::{HoleKind, has_hole_of};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use siphasher::sip::SipHasher13;
use smallvec::SmallVec;

use crate::google::ids::find_id_in_link;
use crate::partial_id::readable_id;
use crate::template::{NormalForm, ValueTemplate, normalize};
use crate::{IdHash, PlacementPart, Realm, RowAttributes, SENSITIVE};

use super::{KeyInput, KeySource, KeyValues, OverlapRelation, OverlapRule};

/// The prefix of a value that is stored as a hash.
const HASH_PREFIX: &str = "sha256:";

const HASH_BYTES: usize = 16;

/// The limit on combinations of values when attributes are lists. Beyond it, a resource gets no
/// keys, or the offending part of its entries becomes unknown.
const MAX_COMBINATIONS: usize = 4096;

/// The maximum number of parts in a list entry.
pub(crate) const MAX_ENTRY_PARTS: usize = 4;

/// Identifies a slot, list or parent. As a hash, it is compact and doesn't expose any names.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub struct OverlapKey(u64);

/// Identifies a list entry by the hashes of its parts, with 0 for an unknown part.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ListEntry([u32; MAX_ENTRY_PARTS]);

/// Why a rule that applies to a resource couldn't produce all of its keys.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MissingPart {
    Value,
    Scope,
}

impl OverlapKey {
    /// Returns the initial hash that all keys in a group are built from.
    pub(super) fn for_group(relation: OverlapRelation, group: &str) -> Self {
        let number = match relation {
            OverlapRelation::Slot | OverlapRelation::Read => 0,
            OverlapRelation::List => 1,
            OverlapRelation::Parent => 2,
        };
        Self(number).with_part(group)
    }

    pub fn in_realm(self, realm: &Realm) -> Self {
        self.with_part(realm.as_str())
    }

    pub(super) fn with_part(self, value: &str) -> Self {
        Self(stable_hash(Some(self.0), &[value]))
    }
}

impl ListEntry {
    const WITHOUT_PARTS: Self = Self([u32::MAX; MAX_ENTRY_PARTS]);

    fn with_part(mut self, position: usize, part: Option<&str>) -> Self {
        self.0[position] = part.map_or(0, |text| stable_hash(None, &[text]) as u32);
        self
    }

    pub fn may_equal(&self, other: &Self) -> bool {
        self.0
            .iter()
            .zip(&other.0)
            .all(|(own, other)| own == other || *own == 0 || *other == 0)
    }

    pub fn unknown_parts(&self) -> usize {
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

/// Computes SipHash-1-3 with a zero key over the eight little-endian bytes of `start`, if given,
/// and then over each string followed by the byte 0xff.
///
/// The results are stored in the organization index, so they must be identical across releases and
/// machines. `std::hash::Hash` guarantees neither.
pub(crate) fn stable_hash(start: Option<u64>, texts: &[&str]) -> u64 {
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
    /// Computes a resource's keys. List-valued attributes produce one key per combination of
    /// values. The result is empty if the rule doesn't apply, or if a part has no known value.
    pub fn keys(&self, source: KeySource) -> SmallVec<OverlapKey, 1> {
        if !self.applies(source) {
            return SmallVec::new();
        }
        let mut keys = SmallVec::from([self.group_key]);
        // The scope comes last, because determining the account and region can be slow.
        for part in self.key.iter().chain(&self.scope_parts) {
            let values = part.evaluate(source, key_value);
            if let ([key], [Some(value)]) = (&mut keys[..], &values[..]) {
                *key = self.extend_key(*key, value);
                continue;
            }
            if values.is_empty() || keys.len() * values.len() > MAX_COMBINATIONS {
                return SmallVec::new();
            }
            let extend = |key: OverlapKey| {
                let known = values.iter().flatten();
                known.map(move |value| self.extend_key(key, value))
            };
            keys = keys.into_iter().flat_map(extend).collect();
            if keys.is_empty() {
                break;
            }
        }
        if keys.len() > 1 {
            keys.sort_unstable();
            keys.dedup();
        }
        keys
    }

    fn extend_key(&self, key: OverlapKey, part: &str) -> OverlapKey {
        if self.joins_paths {
            part.split_terminator('/').fold(key, OverlapKey::with_part)
        } else {
            key.with_part(part)
        }
    }

    fn applies(&self, source: KeySource) -> bool {
        let has_value =
            |(name, wanted): (&&'static str, &&str)| match &source(KeyInput::Attribute(name))[..] {
                [] => Some(false),
                [Some(value)] => Some(wanted.split('|').any(|it| is_value(value, it))),
                _ => None,
            };
        self.when.iter().all(|it| has_value(it) == Some(true))
            && self.unless.iter().all(|it| has_value(it) == Some(false))
    }

    pub fn find_missing_part(&self, source: KeySource) -> Option<MissingPart> {
        let [key, scope] = [&self.key, &self.scope_parts].map(|parts| {
            parts
                .iter()
                .map(|it| it.evaluate(source, key_value))
                .collect::<Vec<_>>()
        });
        if !self.applies(source) || key.iter().any(SmallVec::is_empty) {
            None
        } else if scope.iter().any(SmallVec::is_empty) {
            Some(MissingPart::Scope)
        } else {
            key.iter()
                .chain(&scope)
                .flatten()
                .any(Option::is_none)
                .then_some(MissingPart::Value)
        }
    }

    /// Whether the key may depend on the provider configuration, through its account or one of its
    /// arguments.
    pub fn has_scope(&self) -> bool {
        let parts = self.key.iter().chain(&self.scope_parts);
        parts.flat_map(ValueTemplate::inputs).any(|(input, _)| {
            matches!(
                input,
                KeyInput::Placement(PlacementPart::Account) | KeyInput::Provider(_)
            )
        })
    }

    /// Whether the key contains the resource's own ID, as the key of its inline list does.
    pub fn has_own_id(&self) -> bool {
        let mut inputs = self.key.iter().flat_map(ValueTemplate::inputs);
        inputs.any(|(input, _)| matches!(input, KeyInput::Id | KeyInput::Attribute("id" | "arn")))
    }

    /// Whether the rule has no `when` or `unless` conditions.
    pub fn is_unconditional(&self) -> bool {
        self.when.is_empty() && self.unless.is_empty()
    }

    /// Whether the key uses an attribute that was redacted because the state marks it as sensitive.
    pub fn has_hidden_name(&self, attributes: &RowAttributes) -> bool {
        self.key
            .iter()
            .flat_map(ValueTemplate::attributes)
            .any(|(name, _)| attributes.text(name).is_some_and(|it| it == SENSITIVE))
    }

    /// Returns a parent key built from the hash of the parent's ID, for content whose state marks
    /// that ID as sensitive.
    pub fn key_of_hidden_id(&self, id: IdHash) -> OverlapKey {
        self.group_key.with_part(&id.to_string())
    }

    /// Computes the list entries that a child resource, or one element of a list, represents.
    pub fn entries(&self, source: KeySource) -> SmallVec<ListEntry, 1> {
        let mut entries = SmallVec::from([ListEntry::WITHOUT_PARTS]);
        for (position, part) in self.entry.iter().enumerate() {
            let mut values = part.evaluate(source, entry_value);
            if values.is_empty() || entries.len() * values.len() > MAX_COMBINATIONS {
                values = SmallVec::from([None]);
            }
            if let ([entry], [value]) = (&mut entries[..], &values[..]) {
                *entry = entry.with_part(position, value.as_deref());
                continue;
            }
            let extend = |entry: ListEntry| {
                values
                    .iter()
                    .map(move |value| entry.with_part(position, value.as_deref()))
            };
            entries = entries.into_iter().flat_map(extend).collect();
        }
        entries
    }

    /// Describes the attributes in the key and in a child's entry for use in messages, as in
    /// `role "ci", name "logs"`. Hashed and personal values are omitted.
    pub fn describe(&self, source: KeySource) -> String {
        let mut texts: Vec<String> = Vec::new();
        let own_entry = self.entry.iter().filter(|_| self.list.is_none());
        for part in self.key.iter().chain(own_entry) {
            let mut inputs = part.inputs();
            texts.extend(inputs.find_map(|(input, forms)| describe_input(input, forms, source)));
        }
        texts.dedup();
        texts.join(", ")
    }

    /// Returns the attributes that the rule reads from the resource itself rather than from its
    /// list elements, each with its normal forms.
    pub(crate) fn own_attributes(&self) -> impl Iterator<Item = (&'static str, &[NormalForm])> {
        let own_entry = self.entry.iter().filter(|_| self.list.is_none());
        let parts = self.key.iter().chain(own_entry).chain(&self.scope_parts);
        let conditions = self.when.keys().chain(self.unless.keys()).copied();
        let plain = conditions
            .chain(self.destroys_with)
            .chain(self.survives_with)
            .chain(self.replacing_attributes_beside_key());
        let forms: &[_] = if self.user_file.is_some() {
            &[NormalForm::Hash]
        } else {
            &[]
        };
        parts
            .flat_map(ValueTemplate::attributes)
            .chain(plain.map(move |name| (name, forms)))
    }

    /// Returns the attributes that can change the resource's key or entry.
    pub fn naming_attributes(&self) -> impl Iterator<Item = &'static str> {
        let own_entry = self.entry.iter().filter(|_| self.list.is_none());
        // A cloud resource's region is compared separately when predicting its plan.
        let scope = self.scope_parts.iter().filter(|_| self.replaces.is_some());
        let parts = self.key.iter().chain(own_entry).chain(scope);
        let names = parts
            .flat_map(ValueTemplate::attributes)
            .map(|(name, _)| name);
        names.chain(self.when.keys().copied())
    }

    pub fn replacing_attributes_beside_key(&self) -> impl Iterator<Item = &'static str> {
        let replacing = self.replaced_by.iter().copied();
        replacing.filter(|name| self.naming_attributes().all(|it| it != *name))
    }

    /// Returns [`Self::naming_attributes`] without `arn`, which is computed by the provider.
    pub fn naming_arguments(&self) -> impl Iterator<Item = &'static str> {
        self.naming_attributes().filter(|name| *name != "arn")
    }
}

fn describe_input(input: KeyInput, forms: &[NormalForm], source: KeySource) -> Option<String> {
    let name = match input {
        KeyInput::Attribute(name) | KeyInput::Provider(name) => name,
        KeyInput::Id => "id",
        KeyInput::Placement(_) | KeyInput::Written(_) | KeyInput::Host | KeyInput::Service => {
            return None;
        }
    };
    let value = source(input).into_iter().next()??;
    let is_shown = !is_hashed(&value)
        && !has_hole_of(HoleKind::Lookup, &value)
        && !is_personal(&value, forms)
        && !normalize(value.clone(), forms).is_empty();
    is_shown.then(|| format!("{name} {:?}", readable_id(&value)))
}

/// Whether a value may identify a person, in which case it must be hashed.
fn is_personal(text: &str, forms: &[NormalForm]) -> bool {
    forms.contains(&NormalForm::Hash)
        || text.contains('@') && !text.ends_with(".gserviceaccount.com")
}

/// Returns the form in which a state value is kept in memory and in cached state: hashed if it may
/// identify a person, and otherwise unchanged.
pub fn stored_value<'a>(text: &'a str, forms: &[NormalForm]) -> Option<Cow<'a, str>> {
    if is_personal(text, forms) {
        key_value(text.into(), forms).into_iter().next()?
    } else {
        Some(text.into())
    }
}

/// Whether a stored value is a hash rather than the original string.
pub(crate) fn is_hashed(text: &str) -> bool {
    text.len() == HASH_PREFIX.len() + 2 * HASH_BYTES && text.starts_with(HASH_PREFIX)
}

/// Whether `value` equals `text` or is its hash.
pub(crate) fn is_value(value: &str, text: &str) -> bool {
    value == text || is_hashed(value) && value == hash_value(text)
}

fn hash_value(text: &str) -> String {
    let mut hashed = HASH_PREFIX.to_owned();
    for byte in &Sha256::digest(text.as_bytes())[..HASH_BYTES] {
        _ = write!(hashed, "{byte:02x}");
    }
    hashed
}

/// Normalizes one value of a list entry, treating a hole for a data source lookup as
/// unknown. A list removes the entries that differ from its own, and a hole can't prove a
/// difference.
fn entry_value<'a>(text: Cow<'a, str>, forms: &[NormalForm]) -> KeyValues<'a> {
    if has_hole_of(HoleKind::Lookup, &text) {
        return SmallVec::from([None]);
    }
    key_value(text, forms)
}

/// Normalizes a value for use in a key, and hashes the result if the value may identify a person.
pub fn key_value<'a>(text: Cow<'a, str>, forms: &[NormalForm]) -> KeyValues<'a> {
    if is_hashed(&text) {
        return SmallVec::from([Some(text)]);
    }
    let text = match find_id_in_link(&text) {
        // Only fall back to the ID in a self link if the link itself normalizes to unknown. Keys
        // computed from the link are stored in the organization index and must not change.
        Some(id) if normalize(text.clone(), forms).contains(&None) => id.to_owned().into(),
        _ => text,
    };
    let needs_hash = is_personal(&text, forms);
    let mut values = normalize(text, forms);
    if needs_hash {
        for text in values.iter_mut().flatten() {
            *text = hash_value(text).into();
        }
    }
    values
}
