//! Models a provider's `ignore_tags` block, which keeps matching tags out of the state.
//!
//! ```hcl
//! provider "aws" {
//!   ignore_tags { key_prefixes = ["gantrycd:"] }
//! }
//! ```
//!
//! gantrycd reads its tags from the state, so with this configuration they have no effect on any of
//! the provider's resources.
//!
//! See
//! <https://registry.terraform.io/providers/hashicorp/aws/latest/docs#ignore_tags-configuration-block>.

use std::sync::Arc;

use gantrycd_identity::{IDENTITY_TAG, REALM_TAG};
use gantrycd_language::eval::{Location, Value, ValueData};

/// The `ignore_tags` block of a provider configuration.
#[derive(Clone, Debug, Default)]
pub struct IgnoredTags {
    keys: Vec<(Arc<str>, Option<Location>)>,
    prefixes: Vec<(Arc<str>, Option<Location>)>,
    /// Whether the lists may contain further entries that couldn't be evaluated.
    may_have_more: bool,
}

impl IgnoredTags {
    /// Builds the lists from the evaluated `keys` and `key_prefixes` arguments.
    pub(crate) fn new(keys: &Value, prefixes: &Value) -> Self {
        let mut may_have_more = false;
        let mut texts = |value: &Value| {
            if value.is_null() {
                return Vec::new();
            }
            may_have_more |= !matches!(
                value.data,
                ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..)
            );
            let mut found = Vec::new();
            for element in value.elements() {
                let location = element.origin.as_ref().map(|it| it.location.clone());
                match &element.data {
                    ValueData::Text(text) => found.push((text.clone(), location)),
                    _ => may_have_more = true,
                }
            }
            found
        };
        let keys = texts(keys);
        let prefixes = texts(prefixes);
        Self {
            keys,
            prefixes,
            may_have_more,
        }
    }

    /// Returns the first known entry that matches the tag `key`, along with its location.
    pub fn matching_entry(&self, key: &str) -> Option<(&str, Option<&Location>)> {
        let keys = self.keys.iter().filter(|(entry, _)| **entry == *key);
        let prefixes = self
            .prefixes
            .iter()
            .filter(|(it, _)| key.starts_with(&**it));
        let entry = keys.chain(prefixes).next();
        entry.map(|(text, location)| (&**text, location.as_ref()))
    }

    /// Whether the tag `key` may be ignored, either by a known entry or by an unknown one.
    pub fn may_ignore(&self, key: &str) -> bool {
        self.may_have_more || self.matching_entry(key).is_some()
    }

    /// Whether the identity tag or the realm tag may be ignored.
    pub fn may_ignore_gantrycd_tags(&self) -> bool {
        self.may_ignore(IDENTITY_TAG) || self.may_ignore(REALM_TAG)
    }
}
