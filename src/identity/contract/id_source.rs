//! The parts of a state that the identity rules read.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::template::ValueTemplate;
use crate::{Mode, ResourceType, StateRow};

/// The part of a row that contains its id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IdSource {
    /// The first attribute has the id. The rules read the others to decide whether to refuse it.
    Attributes(&'static [&'static str]),
    /// The `identity` beside the attributes.
    TerraformIdentity(&'static IdentityKeys),
}

/// The keys of the Terraform identity of a resource type, as in `resource_identity_schemas` of
/// `terraform providers schema -json` for hashicorp/aws 6.58.0.
#[derive(Default, PartialEq, Eq, Debug, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct IdentityKeys {
    pub(crate) required: Vec<&'static str>,
    pub(crate) optional: Vec<&'static str>,
    /// The attribute with the id of a row that has no Terraform identity. It never wins, because
    /// inventories and baselines have ids from the identity.
    fallback: Vec<&'static str>,
    /// The arguments that the keys repeat.
    pub(crate) names: Vec<ValueTemplate>,
    /// The attributes that have another name than their key.
    pub(crate) attributes: BTreeMap<&'static str, &'static str>,
}

impl IdentityKeys {
    /// Whether the type has this key.
    pub(crate) fn contains(&self, key: &str) -> bool {
        self.required.contains(&key) || self.optional.contains(&key)
    }
}

impl IdSource {
    /// The part of a Terraform identity that a row keeps. `None` if the rules do not read it.
    pub fn select_identity<'a>(
        self,
        values: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Option<Vec<(&'a str, &'a str)>> {
        let Self::TerraformIdentity(keys) = self else {
            return None;
        };
        // The rules must see an unknown key to refuse the identity, but its value may be secret.
        Some(
            values
                .map(|(key, value)| (key, if keys.contains(key) { value } else { "" }))
                .collect(),
        )
    }

    /// The source for the resources or the data sources of a type.
    pub fn for_type(resource_type: &str, mode: Mode) -> Self {
        ResourceType::find(resource_type).id_source(mode)
    }

    /// The source that counts for one row.
    pub fn for_row(row: &StateRow) -> Self {
        Self::for_type(&row.address.resource_type, row.address.mode).choose(row)
    }

    /// The fallback for a row that needs it and has it, or else this source.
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

    /// The attributes that the rules read.
    pub fn attributes(self) -> &'static [&'static str] {
        match self {
            IdSource::Attributes(names) => names,
            IdSource::TerraformIdentity(keys) => &keys.fallback,
        }
    }

    /// Its name in a state, such as `arn` or `identity`.
    pub fn name(self) -> &'static str {
        match self {
            IdSource::Attributes(names) => names.first().unwrap_or(&"id"),
            IdSource::TerraformIdentity(_) => "identity",
        }
    }
}
