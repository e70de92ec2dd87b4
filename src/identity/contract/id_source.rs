//! Describes where a resource's ID is stored in the state.
//!
//! For most types the ID is an attribute such as `arn` or `id`. Others use the *Terraform
//! identity*, the `identity` object that Terraform and OpenTofu record next to the attributes. The
//! identity rules use this to find the ID, and the state reader uses it to decide which values to
//! keep.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::template::ValueTemplate;
use crate::{Mode, ResourceType, StateRow};

/// Where a resource instance's ID is stored in the state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IdSource {
    /// The ID is in the first of these attributes. The rules read the others to decide whether to
    /// reject it.
    Attributes(&'static [&'static str]),
    /// The ID is built from the `identity` object that is recorded next to the attributes.
    TerraformIdentity(&'static IdentityKeys),
}

/// The keys in a resource type's Terraform identity, as listed under `resource_identity_schemas` by
/// `terraform providers schema -json` for `hashicorp/aws` 6.58.0.
#[derive(Default, PartialEq, Eq, Debug, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct IdentityKeys {
    pub(crate) required: Vec<&'static str>,
    pub(crate) optional: Vec<&'static str>,
    /// The attribute to read the ID from when an instance has no Terraform identity. The identity
    /// takes precedence, because cached state and baselines contain IDs that were built from it.
    fallback: Vec<&'static str>,
    /// Templates for the resource arguments whose values reappear in the identity.
    pub(crate) names: Vec<ValueTemplate>,
    /// Maps an identity key to the corresponding attribute, where their names differ.
    pub(crate) attributes: BTreeMap<&'static str, &'static str>,
}

impl IdentityKeys {
    /// Whether `key` is one of the required or optional keys.
    pub(crate) fn contains(&self, key: &str) -> bool {
        self.required.contains(&key) || self.optional.contains(&key)
    }
}

impl IdSource {
    /// Selects what to keep of a Terraform identity when reading state, blanking the values of
    /// unknown keys. Returns `None` if this source doesn't use the identity.
    pub fn select_identity<'a>(
        self,
        values: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Option<Vec<(&'a str, &'a str)>> {
        let Self::TerraformIdentity(keys) = self else {
            return None;
        };
        // Keep an unknown key so that the rules can reject the identity, but drop its value, which
        // may be a secret.
        Some(
            values
                .map(|(key, value)| (key, if keys.contains(key) { value } else { "" }))
                .collect(),
        )
    }

    /// Returns the ID source for a resource type or a data source type, depending on `mode`.
    pub fn for_type(resource_type: &str, mode: Mode) -> Self {
        ResourceType::find(resource_type).id_source(mode)
    }

    /// Returns the ID source for one resource instance, taking the fallback attribute into account.
    pub fn for_row(row: &StateRow) -> Self {
        Self::for_type(&row.address.resource_type, row.address.mode).choose(row)
    }

    /// Switches to the fallback attribute if `row` has a value for it but lacks a Terraform
    /// identity. Otherwise returns `self`.
    pub(crate) fn choose(self, row: &StateRow) -> Self {
        let attributes = &row.attributes;
        let names = self.attributes();
        match self {
            IdSource::TerraformIdentity(_)
                if attributes.terraform_identity.is_none()
                    && names.iter().any(|name| attributes.text(name).is_some()) =>
            {
                IdSource::Attributes(names)
            }
            _ => self,
        }
    }

    /// The attributes that the identity rules read. For a Terraform identity, these are the
    /// fallback attributes.
    pub fn attributes(self) -> &'static [&'static str] {
        match self {
            IdSource::Attributes(names) => names,
            IdSource::TerraformIdentity(keys) => &keys.fallback,
        }
    }

    /// The name of the field in the state that holds the ID, such as `arn` or `identity`.
    pub fn name(self) -> &'static str {
        match self {
            IdSource::Attributes(names) => names.first().unwrap_or(&"id"),
            IdSource::TerraformIdentity(_) => "identity",
        }
    }
}
