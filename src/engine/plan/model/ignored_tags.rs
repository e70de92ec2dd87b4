//! The tags that `ignore_tags` of a provider configuration hides from the state.
//!
//! ```hcl
//! provider "aws" {
//!   ignore_tags { key_prefixes = ["gantrycd:"] }
//! }
//! ```
//!
//! No gantrycd tag of this provider's resources reaches the state, so these tags have no effect.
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
    /// Whether it may have unknown entries.
    may_have_more: bool,
}

impl IgnoredTags {
    /// Reads the arguments `keys` and `key_prefixes`.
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

    /// The entry that certainly hides a tag, with its location.
    pub fn matching_entry(&self, key: &str) -> Option<(&str, Option<&Location>)> {
        let keys = self.keys.iter().filter(|(entry, _)| **entry == *key);
        let prefixes = self
            .prefixes
            .iter()
            .filter(|(it, _)| key.starts_with(&**it));
        let entry = keys.chain(prefixes).next();
        entry.map(|(text, location)| (&**text, location.as_ref()))
    }

    /// Whether it may hide a tag.
    pub fn may_ignore(&self, key: &str) -> bool {
        self.may_have_more || self.matching_entry(key).is_some()
    }

    /// Whether it may hide one of the two gantrycd tags.
    pub fn may_ignore_gantrycd_tags(&self) -> bool {
        self.may_ignore(IDENTITY_TAG) || self.may_ignore(REALM_TAG)
    }
}
