//! The two tags that declare an identity, and which of their values counts.

use crate::{NoIdentity, Realm, RowTags, TagScheme};

/// The tag that declares the id of a resource, or opts it out.
pub const IDENTITY_TAG: &str = "gantrycd:resource-identity";

/// The tag that declares the realm in which the id of a resource is unique.
pub const REALM_TAG: &str = "gantrycd:resource-identity-realm";

/// Whether this value of the identity tag opts a resource out.
pub fn opts_out(value: &str) -> bool {
    value.is_empty() || value == "null"
}

/// A tag key that looks like one of gantrycd's keys, but has no effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LookalikeKey {
    /// The key that was probably meant: the same except for case, separators and two typing errors.
    pub intended: Option<&'static str>,
}

impl LookalikeKey {
    /// Checks a key. `None` for the keys of the scheme and for unrelated ones.
    pub fn detect(key: &str, scheme: &TagScheme) -> Option<Self> {
        let known_keys = scheme.keys();
        if known_keys.contains(&key) {
            return None;
        }
        // comparing is slow, and nearly all keys are much shorter
        let is_similar = |known: &str| {
            key.len().abs_diff(known.len()) <= 8 && strsim::damerau_levenshtein(key, known) <= 2
        };
        // The first letter rules out most keys without an allocation.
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

/// A key in lower case and with `-` as the only separator.
pub(crate) fn normalize_key(key: &str) -> String {
    key.to_lowercase().replace([':', '.', '_', '/'], "-")
}

/// The map of tags that a value comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Section {
    /// The resource's own `tags`.
    Own,
    /// The `default_tags` of its provider.
    Default,
}

/// The values of gantrycd's tags that count for one resource.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Declaration<'a> {
    /// The value of the identity tag.
    pub(crate) identity: Option<(&'a str, Section)>,
    /// The value of the realm tag.
    pub realm: Option<(&'a str, Section)>,
}

impl<'a> Declaration<'a> {
    /// Merges tags. A resource's own tags win over `all`, which is its `tags_all` or the
    /// `default_tags` of its provider.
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

    /// Whether the identity tag opts out.
    pub fn opts_out(&self) -> bool {
        self.identity.is_some_and(|(value, _)| opts_out(value))
    }

    /// The id that the resource's own tags declare.
    pub fn id(&self) -> Option<&'a str> {
        match self.identity {
            Some((value, Section::Own)) if !opts_out(value) => Some(value),
            _ => None,
        }
    }

    /// Whether only the default tags have an id.
    pub(crate) fn has_id_in_default_tags(&self) -> bool {
        matches!(self.identity, Some((value, Section::Default)) if !opts_out(value))
    }

    /// The realm.
    ///
    /// # Errors
    /// If the tag has an invalid value.
    pub(crate) fn realm(&self, scheme: &TagScheme) -> Result<Option<Realm>, NoIdentity> {
        let realm = self
            .realm
            .map(|(value, _)| scheme.parse_realm(value))
            .transpose();
        realm.map_err(|error| NoIdentity::MalformedRealm(error.to_string().into()))
    }
}
