//! The two gantrycd tags in the configuration of a resource.
//!
//! `gantrycd:resource-identity` gives an object an id of the user's choice.
//! `gantrycd:resource-identity-realm` keeps equal ids apart, as on two LocalStack emulators.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity as identity;
use gantrycd_identity::{SENSITIVE, TagScheme};
use gantrycd_language::eval::{Location, ValueOrigin};

use super::unknown_reference::UnknownReference;

/// One gantrycd tag in one section.
#[derive(Clone, Debug)]
pub struct Tag {
    pub value: ResolvedTagValue,
    /// The location of the key, with quotes.
    pub key: Option<Location>,
    /// The expression that computes an unknown or sensitive value.
    pub(crate) unknown_origin: Option<Box<ValueOrigin>>,
}

/// The evaluated value of a tag.
#[derive(Clone, Debug)]
pub enum ResolvedTagValue {
    /// The tag is missing or null.
    Absent,
    /// The text, and where it was written.
    Text(Arc<str>, Option<ValueOrigin>),
    Sensitive,
    /// The references that make it unknown. They are collected only for explanations, and the list
    /// may be incomplete.
    Unknown(Vec<UnknownReference>),
}

/// The gantrycd tags of one section: the own tags of a resource, or the `default_tags` of its
/// provider.
#[derive(Clone, Debug)]
pub struct SectionTags {
    /// `gantrycd:resource-identity`
    pub identity: Tag,
    /// `gantrycd:resource-identity-realm`
    pub realm: Tag,
    /// Keys that look like gantrycd tags but have no effect.
    pub unrecognized_keys: Vec<UnrecognizedKey>,
}

/// A key that looks like a gantrycd tag but has no effect.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct UnrecognizedKey {
    /// The location of the key, with quotes.
    pub location: Location,
    pub key: Arc<str>,
    /// The tag that the user probably meant.
    pub intended_key: Option<&'static str>,
}

impl Tag {
    /// A valid realm, and where it is written.
    pub fn as_realm(&self, scheme: &TagScheme) -> Option<(&str, Option<Location>)> {
        let realm = self
            .text()
            .filter(|text| scheme.parse_realm(text).is_ok())?;
        Some((realm, self.location().cloned()))
    }

    pub(crate) const fn without_key(value: ResolvedTagValue) -> Self {
        Self {
            value,
            key: None,
            unknown_origin: None,
        }
    }

    /// The text, if it is known.
    pub fn text(&self) -> Option<&str> {
        match &self.value {
            ResolvedTagValue::Text(text, _) => Some(text),
            _ => None,
        }
    }

    /// The references that make the value unknown, as far as they were collected. `None` unless the
    /// value is unknown.
    pub fn unknown_references(&self) -> Option<&[UnknownReference]> {
        match &self.value {
            ResolvedTagValue::Unknown(references) => Some(references),
            _ => None,
        }
    }

    /// The location of the known text.
    pub fn location(&self) -> Option<&Location> {
        match &self.value {
            ResolvedTagValue::Text(_, Some(origin)) => Some(&origin.location),
            _ => None,
        }
    }

    /// Where the value was written or computed, also if it is unknown.
    pub fn origin(&self) -> Option<&ValueOrigin> {
        match &self.value {
            ResolvedTagValue::Text(_, origin) => origin.as_ref(),
            _ => self.unknown_origin.as_deref(),
        }
    }

    /// Whether this identity tag opts its resource out. `None` if it is unknown.
    pub fn opts_out(&self) -> Option<bool> {
        match &self.value {
            ResolvedTagValue::Absent | ResolvedTagValue::Sensitive => Some(false),
            ResolvedTagValue::Text(text, _) => Some(identity::opts_out(text)),
            ResolvedTagValue::Unknown(_) => None,
        }
    }

    /// Whether the tag certainly is missing.
    pub fn is_absent(&self) -> bool {
        matches!(self.value, ResolvedTagValue::Absent)
    }

    /// The value that the state will have. The outer `None` means unknown.
    pub(crate) fn planned_value(&self) -> Option<Option<ArcStr>> {
        match &self.value {
            ResolvedTagValue::Absent => Some(None),
            ResolvedTagValue::Text(text, _) => Some(Some((&**text).into())),
            ResolvedTagValue::Sensitive => Some(Some(SENSITIVE.into())),
            ResolvedTagValue::Unknown(_) => None,
        }
    }
}

impl SectionTags {
    /// Whether the section has no gantrycd key at all, not even a null or misspelled one.
    pub fn is_empty(&self) -> bool {
        let is_unwritten = |tag: &Tag| tag.is_absent() && tag.key.is_none();
        is_unwritten(&self.identity)
            && is_unwritten(&self.realm)
            && self.unrecognized_keys.is_empty()
    }

    /// A section without gantrycd tags.
    pub(crate) const ABSENT: Self = Self {
        identity: Tag::without_key(ResolvedTagValue::Absent),
        realm: Tag::without_key(ResolvedTagValue::Absent),
        unrecognized_keys: Vec::new(),
    };

    pub(crate) const UNKNOWN: Self = Self {
        identity: Tag::without_key(ResolvedTagValue::Unknown(Vec::new())),
        realm: Tag::without_key(ResolvedTagValue::Unknown(Vec::new())),
        unrecognized_keys: Vec::new(),
    };

    /// Both tags with their keys.
    pub fn with_keys(&self, scheme: &TagScheme) -> [(&'static str, &Tag); 2] {
        [
            (scheme.identity_key, &self.identity),
            (scheme.realm_key, &self.realm),
        ]
    }

    /// The tags that the state will have, with these own tags over `default`. `None` if a tag that
    /// counts is unknown.
    pub fn planned_over(&self, default: &Self) -> Option<(identity::RowTags, identity::RowTags)> {
        let over = |own: &Tag, default: &Tag| match own.planned_value()? {
            None => Some((None, default.planned_value()?)),
            own => Some((own.clone(), own)),
        };
        let (own_identity, identity) = over(&self.identity, &default.identity)?;
        let realms = over(&self.realm, &default.realm);
        // The realm of an opted-out resource does not matter.
        let needs_realm = !identity.as_deref().is_some_and(identity::opts_out);
        let (own_realm, realm) = match realms {
            None if !needs_realm => (None, None),
            realms => realms?,
        };
        let own = identity::RowTags {
            identity: own_identity,
            realm: own_realm,
        };
        Some((own, identity::RowTags { identity, realm }))
    }
}
