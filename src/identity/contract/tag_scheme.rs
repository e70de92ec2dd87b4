//! Describes how each provider names and restricts tags, so that the rest of the code can handle
//! gantrycd's identity and realm tags the same way everywhere. The identity tag overrides an
//! object's ID, and the realm tag tells apart objects with equal IDs, such as those on different
//! emulators.
//!
//! For example, AWS uses `tags`, `tags_all` and a `default_tags` block, whereas Google Cloud uses
//! `labels`, `terraform_labels` and `default_labels`, and allows fewer characters. The code says
//! "tag" for both, but messages use [`TagScheme::noun`].

use crate::contract::realm::RealmError;
use crate::{IDENTITY_TAG, REALM_TAG, Realm, ResourceType};

/// One provider's names and restrictions for the tags that declare an identity.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TagScheme {
    /// The word to use in messages: `tag` or `label`.
    pub noun: &'static str,
    /// The tag key that declares an ID or opts out.
    pub identity_key: &'static str,
    /// The tag key that declares a realm.
    pub realm_key: &'static str,
    /// The argument that holds a resource's own tags, such as `tags`.
    pub own: &'static str,
    /// The attribute that merges a resource's own tags with the default tags, such as `tags_all`.
    pub all: Option<&'static str>,
    /// The attribute that holds the tags the provider sends to the cloud.
    pub sent: &'static str,
    /// Whether [`Self::own`] only holds tags on resources that also have [`Self::all`], and means
    /// something else on others.
    pub own_needs_all: bool,
    /// How the provider block sets default tags.
    pub defaults: DefaultTagsSyntax,
    /// Whether the cloud limits values to 63 lowercase letters, digits, `_` and `-`.
    pub has_strict_values: bool,
    /// Whether the planner can predict how the provider computes [`Self::all`], even with
    /// `ignore_changes`.
    pub is_merge_known: bool,
    /// Whether the provider omits empty default tags from the state.
    pub drops_empty_defaults: bool,
    /// Whether some resource types take their tags as nested blocks.
    pub may_have_blocks: bool,
}

/// How a provider block sets default tags.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DefaultTagsSyntax {
    /// The provider has no default tags.
    None,
    /// A `default_tags { tags = … }` block. Only providers with this syntax have `ignore_tags`.
    Block,
    /// An argument with the given name, such as `default_labels`.
    Argument(&'static str),
}

const MAX_STRICT_LENGTH: usize = 63;

impl TagScheme {
    /// The default scheme. Providers without tag support use it too, so that a check can find
    /// gantrycd tags that have no effect.
    pub(crate) const USUAL: Self = Self {
        noun: "tag",
        identity_key: IDENTITY_TAG,
        realm_key: REALM_TAG,
        own: "tags",
        all: Some("tags_all"),
        sent: "tags_all",
        own_needs_all: false,
        defaults: DefaultTagsSyntax::Block,
        has_strict_values: false,
        is_merge_known: false,
        drops_empty_defaults: false,
        may_have_blocks: true,
    };

    /// Returns the scheme for a resource type.
    pub fn for_type(resource_type: &str) -> &'static Self {
        ResourceType::find(resource_type).tag_scheme()
    }

    /// Returns the scheme for a provider, given its source or its local name.
    pub fn for_provider(source: &str) -> &'static Self {
        let name = source.rsplit('/').next().unwrap_or(source);
        Self::for_type(name.split('-').next().unwrap_or(name))
    }

    /// Returns the identity key and the realm key, in that order.
    pub fn keys(&self) -> [&'static str; 2] {
        [self.identity_key, self.realm_key]
    }

    /// The name of the provider's default tags setting, for use in messages.
    pub fn defaults_name(&self) -> &'static str {
        match self.defaults {
            DefaultTagsSyntax::Argument(name) => name,
            DefaultTagsSyntax::Block | DefaultTagsSyntax::None => "default_tags",
        }
    }

    /// Parses a realm, and also checks that the cloud accepts it as a tag value.
    pub fn parse_realm(&self, text: &str) -> Result<Realm, RealmError> {
        let realm = Realm::parse(text)?;
        let refusal = self.refusal_by_cloud(text).map(RealmError::RefusedByCloud);
        refusal.map_or(Ok(realm), Err)
    }

    /// Explains why the cloud would reject `value` as a tag value, failing the apply. Returns
    /// `None` if no known restriction is violated.
    pub fn refusal_by_cloud(&self, value: &str) -> Option<String> {
        if !self.has_strict_values {
            return None;
        }
        // Non-ASCII letters are allowed.
        let is_refused = |c: &char| c.is_ascii() && !matches!(c, 'a'..='z' | '0'..='9' | '_' | '-');
        let content = match value.chars().find(is_refused) {
            Some(' ') => "a space".to_owned(),
            Some(c) => format!("`{}`", c.escape_debug()),
            None if value.chars().count() > MAX_STRICT_LENGTH => {
                format!("more than {MAX_STRICT_LENGTH} characters")
            }
            None => return None,
        };
        Some(format!("a {} value cannot contain {content}", self.noun))
    }

    /// Adapts an ASCII realm to the cloud's restrictions by truncating it and, for strict schemes,
    /// lowercasing it and replacing `.` with `-`.
    pub fn fit_realm(&self, realm: &mut String) {
        if self.has_strict_values {
            *realm = realm.to_ascii_lowercase().replace('.', "-");
            realm.truncate(MAX_STRICT_LENGTH);
        }
        realm.truncate(Realm::MAX_LENGTH);
    }
}
