//! Reads the two tags with which users control a resource's identity. The identity tag overrides
//! the ID or opts out, and the realm tag distinguishes objects that share an ID.
//!
//! Either tag can be set on the resource or in the provider's default tags, and [`Declaration`]
//! works out which value applies. [`LookalikeKey`] detects misspelled keys, which would otherwise
//! silently have no effect.

use crate::{NoIdentity, Realm, RowTags, TagScheme};

/// The key of the tag that declares a resource's ID or opts it out.
pub const IDENTITY_TAG: &str = "gantrycd:resource-identity";

/// The key of the tag that declares the realm within which a resource's ID is unique.
pub const REALM_TAG: &str = "gantrycd:resource-identity-realm";

/// Whether this value of the identity tag opts a resource out of having an identity.
pub fn opts_out(value: &str) -> bool {
    value.is_empty() || value == "null"
}

/// A tag key that resembles one of gantrycd's keys but has no effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LookalikeKey {
    /// The key that was probably intended, if one matches apart from case, separators and up to two
    /// typos.
    pub intended: Option<&'static str>,
}

impl LookalikeKey {
    /// Checks whether `key` is a lookalike. Returns `None` for the scheme's real keys and for
    /// unrelated ones.
    pub fn detect(key: &str, scheme: &TagScheme) -> Option<Self> {
        let known_keys = scheme.keys();
        if known_keys.contains(&key) {
            return None;
        }
        // Check the length first, because edit distance is slow and nearly all keys are much
        // shorter.
        let is_similar = |known: &str| {
            key.len().abs_diff(known.len()) <= 8 && strsim::damerau_levenshtein(key, known) <= 2
        };
        // Checking the first letter rules out most keys without allocating.
        let has_prefix = key.starts_with(['g', 'G']) && normalize_key(key).starts_with("gantrycd-");
        if !has_prefix && !known_keys.into_iter().any(is_similar) {
            return None;
        }
        let normal = normalize_key(key);
        let is_intended =
            |known: &&str| strsim::damerau_levenshtein(&normal, &normalize_key(known)) <= 2;
        Some(Self {
            intended: known_keys.into_iter().find(is_intended),
        })
    }
}

/// Lowercases a key and replaces its separators with `-`.
pub(crate) fn normalize_key(key: &str) -> String {
    key.to_lowercase().replace([':', '.', '_', '/'], "-")
}

/// The tag map that a value comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Section {
    /// The resource's own `tags`.
    Own,
    /// The provider's `default_tags`.
    Default,
}

/// The effective values of one resource's gantrycd tags, each with the map it came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Declaration<'a> {
    /// The value of the identity tag.
    pub(crate) identity: Option<(&'a str, Section)>,
    /// The value of the realm tag.
    pub realm: Option<(&'a str, Section)>,
}

impl<'a> Declaration<'a> {
    /// Merges two tag maps, giving precedence to the resource's `own` tags. `all` is either its
    /// `tags_all` or its provider's `default_tags`.
    pub fn overlay(own: Option<&'a RowTags>, all: Option<&'a RowTags>) -> Self {
        let pick = |tag: fn(&RowTags) -> Option<&str>| {
            let own = own.and_then(tag).map(|value| (value, Section::Own));
            own.or_else(|| Some((all.and_then(tag)?, Section::Default)))
        };
        Self {
            identity: pick(|tags| tags.identity.as_deref()),
            realm: pick(|tags| tags.realm.as_deref()),
        }
    }

    /// Whether the identity tag opts the resource out.
    pub fn opts_out(&self) -> bool {
        self.identity.is_some_and(|(value, _)| opts_out(value))
    }

    /// The ID declared in the resource's own tags, if any.
    pub fn id(&self) -> Option<&'a str> {
        match self.identity {
            Some((value, Section::Own)) if !opts_out(value) => Some(value),
            _ => None,
        }
    }

    /// Whether the ID comes from the default tags, which isn't allowed because every resource would
    /// share it.
    pub(crate) fn has_id_in_default_tags(&self) -> bool {
        matches!(self.identity, Some((value, Section::Default)) if !opts_out(value))
    }

    /// Parses the declared realm, if there is one.
    ///
    /// # Errors
    /// Fails if the tag's value isn't a valid realm.
    pub(crate) fn realm(&self, scheme: &TagScheme) -> Result<Option<Realm>, NoIdentity> {
        let realm = self
            .realm
            .map(|(value, _)| scheme.parse_realm(value))
            .transpose();
        realm.map_err(|error| NoIdentity::MalformedRealm(error.to_string().into()))
    }
}
