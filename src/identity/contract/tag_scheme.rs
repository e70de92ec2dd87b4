//! How a provider spells tags. The code says "tag" for Google's labels, too; texts for users do not.

use crate::contract::realm::RealmError;
use crate::{IDENTITY_TAG, REALM_TAG, Realm, ResourceType};

/// The names and limits of the tags that declare an identity.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TagScheme {
    /// `tag` or `label`.
    pub noun: &'static str,
    /// The key that declares an id, or opts out.
    pub identity_key: &'static str,
    /// The key that declares a realm.
    pub realm_key: &'static str,
    /// The argument with the resource's own tags.
    pub own: &'static str,
    /// The attribute with the own and the default tags.
    pub all: Option<&'static str>,
    /// The attribute that the provider sends to the cloud.
    pub sent: &'static str,
    /// Whether [`Self::own`] means something else in a row without [`Self::all`].
    pub own_needs_all: bool,
    /// The default tags in a provider block.
    pub defaults: DefaultTagsSyntax,
    /// Whether the cloud accepts only 63 lower-case letters, digits, `_` and `-` as a value.
    pub has_strict_values: bool,
    /// Whether the planner knows how the provider computes [`Self::all`], also with `ignore_changes`.
    pub is_merge_known: bool,
    /// Whether the provider keeps an empty default tag out of the state.
    pub drops_empty_defaults: bool,
    /// Whether some types take their tags as nested blocks.
    pub may_have_blocks: bool,
}

/// How a provider block sets default tags.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DefaultTagsSyntax {
    /// The provider has no default tags.
    None,
    /// `default_tags { tags = … }`. Only such a provider has `ignore_tags`.
    Block,
    /// An argument with this name.
    Argument(&'static str),
}

const MAX_STRICT_LENGTH: usize = 63;

impl TagScheme {
    /// The spelling in most providers. For a provider without tags, it lets a check find the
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

    /// The scheme of a resource type.
    pub fn for_type(resource_type: &str) -> &'static Self {
        ResourceType::find(resource_type).tag_scheme()
    }

    /// The scheme of a provider block, by its source or its local name.
    pub fn for_provider(source: &str) -> &'static Self {
        let name = source.rsplit('/').next().unwrap_or(source);
        Self::for_type(name.split('-').next().unwrap_or(name))
    }

    /// The identity key and the realm key.
    pub fn keys(&self) -> [&'static str; 2] {
        [self.identity_key, self.realm_key]
    }

    /// The name of the default tags, for messages.
    pub fn defaults_name(&self) -> &'static str {
        match self.defaults {
            DefaultTagsSyntax::Argument(name) => name,
            DefaultTagsSyntax::Block | DefaultTagsSyntax::None => "default_tags",
        }
    }

    /// Parses a realm that the cloud accepts as the value of a tag.
    pub fn parse_realm(&self, text: &str) -> Result<Realm, RealmError> {
        let realm = Realm::parse(text)?;
        let refusal = self.refusal_by_cloud(text).map(RealmError::RefusedByCloud);
        refusal.map_or(Ok(realm), Err)
    }

    /// Why the cloud refuses a value, so that the apply fails.
    pub fn refusal_by_cloud(&self, value: &str) -> Option<String> {
        if !self.has_strict_values {
            return None;
        }
        // Letters outside of ASCII are allowed.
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

    /// Changes an ASCII realm so that the cloud accepts it.
    pub fn fit_realm(&self, realm: &mut String) {
        if self.has_strict_values {
            *realm = realm.to_ascii_lowercase().replace('.', "-");
            realm.truncate(MAX_STRICT_LENGTH);
        }
        realm.truncate(Realm::MAX_LENGTH);
    }
}
