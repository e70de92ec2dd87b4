//! The evaluated values of the two gantrycd tags in a resource's or provider's configuration.
//!
//! `gantrycd:resource-identity` assigns an object an ID of the user's choice.
//! `gantrycd:resource-identity-realm` distinguishes objects that share an ID, such as those on two
//! LocalStack emulators. Source locations are kept so that diagnostics and fixes can point at the
//! key or value.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity as identity;
use gantrycd_identity::{SENSITIVE, TagScheme};
use gantrycd_language::eval::{Location, PartialText, Value, ValueOrigin};

use super::unknown_reference::UnknownReference;

/// One gantrycd tag in a resource's tags or a provider's `default_tags`.
#[derive(Clone, Debug)]
pub struct Tag {
    pub value: ResolvedTagValue,
    /// The location of the key, including its quotes.
    pub key: Option<Location>,
    /// An unknown or sensitive value that an expression computes.
    pub(crate) computed: Option<Box<Value>>,
    /// A value from a file outside the repository. It is treated as unknown, and never shown.
    pub external_text: Option<Arc<str>>,
}

/// The evaluated value of a tag.
#[derive(Clone, Debug)]
pub enum ResolvedTagValue {
    /// The tag is missing or null.
    Absent,
    /// A known string, and where it was written.
    Text(Arc<str>, Option<ValueOrigin>),
    Sensitive,
    /// The value is unknown because of these references. They are only collected for explanations,
    /// so the list may be incomplete.
    Unknown(Vec<UnknownReference>),
}

/// The gantrycd tags in one section, which is either a resource's own tags or its provider's
/// `default_tags`.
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
    /// The location of the key, including its quotes.
    pub location: Location,
    pub key: Arc<str>,
    /// The tag that the user probably meant.
    pub intended_key: Option<&'static str>,
}

impl Tag {
    /// Returns the value and its location, if the value is a valid realm.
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
            computed: None,
            external_text: None,
        }
    }

    /// Returns the value if it is a known string.
    pub fn text(&self) -> Option<&str> {
        match &self.value {
            ResolvedTagValue::Text(text, _) => Some(text),
            _ => None,
        }
    }

    /// Returns the collected references that make the value unknown, or `None` if the value isn't
    /// unknown.
    pub fn unknown_references(&self) -> Option<&[UnknownReference]> {
        match &self.value {
            ResolvedTagValue::Unknown(references) => Some(references),
            _ => None,
        }
    }

    /// Returns the location of the value if it is a known string.
    pub fn location(&self) -> Option<&Location> {
        match &self.value {
            ResolvedTagValue::Text(_, Some(origin)) => Some(&origin.location),
            _ => None,
        }
    }

    /// Returns where the value was written or computed, even if it is unknown.
    pub fn origin(&self) -> Option<&ValueOrigin> {
        match &self.value {
            ResolvedTagValue::Text(_, origin) => origin.as_ref(),
            _ => self.computed.as_ref()?.origin.as_ref(),
        }
    }

    /// Returns the value as far as it is known.
    pub fn partial_text(&self) -> Option<PartialText> {
        let known_parts = || self.computed.as_ref()?.known_parts().cloned();
        self.text().map(PartialText::from).or_else(known_parts)
    }

    /// Whether this identity tag declares that its resource has no identity. Returns `None` if the
    /// value is unknown.
    pub fn opts_out(&self) -> Option<bool> {
        match &self.value {
            ResolvedTagValue::Absent | ResolvedTagValue::Sensitive => Some(false),
            ResolvedTagValue::Text(text, _) => Some(identity::opts_out(text)),
            ResolvedTagValue::Unknown(_) => None,
        }
    }

    /// Whether the tag is known to be missing or null.
    pub fn is_absent(&self) -> bool {
        matches!(self.value, ResolvedTagValue::Absent)
    }

    /// Returns the value that the state will record: `None` if it is unknown, and `Some(None)` if
    /// the tag is absent.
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

    /// Returns both tags, each with its key as spelled in `scheme`.
    pub fn with_keys(&self, scheme: &TagScheme) -> [(&'static str, &Tag); 2] {
        [
            (scheme.identity_key, &self.identity),
            (scheme.realm_key, &self.realm),
        ]
    }

    /// Returns a copy without the unknown tags. Returns `None` if the identity tag is written out
    /// with an unknown value, since it then replaces the ID.
    pub(crate) fn without_unknown(&self) -> Option<Self> {
        let is_unknown = |tag: &Tag| tag.unknown_references().is_some();
        if is_unknown(&self.identity) && self.identity.key.is_some() {
            return None;
        }
        let mut known = self.clone();
        for tag in [&mut known.identity, &mut known.realm] {
            if is_unknown(tag) {
                tag.value = ResolvedTagValue::Absent;
            }
        }
        Some(known)
    }

    /// Predicts the tags in the state when these resource tags override the provider's `default`
    /// tags. Returns the resource's own tags and the merged tags, or `None` if a relevant value is
    /// unknown.
    pub fn planned_over(&self, default: &Self) -> Option<(identity::RowTags, identity::RowTags)> {
        let over = |own: &Tag, default: &Tag| match own.planned_value()? {
            None => Some((None, default.planned_value()?)),
            own => Some((own.clone(), own)),
        };
        let (own_identity, identity) = over(&self.identity, &default.identity)?;
        let realms = over(&self.realm, &default.realm);
        // The realm is irrelevant if the resource opts out of having an identity.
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
