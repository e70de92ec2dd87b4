//! The description of a provider: its rules, and the parts of a state that they read.

use super::behavior::DefaultBehavior;
use super::{IdentityRule, Mode, ProviderBehavior, StateRow, TagScheme, aws, azurerm, google};

/// All providers with identity rules.
pub const PROVIDERS: &[ProviderRules] = &[aws::PROVIDER, google::PROVIDER, azurerm::PROVIDER];

/// The identity rules of one Terraform provider.
pub struct ProviderRules {
    /// The first word of its resource types, and its key in `gantrycd.hcl`.
    pub name: &'static str,
    /// Its sources in the public registries, as `namespace/type`.
    pub(super) sources: &'static [&'static str],
    /// The rules in order. The last one always decides.
    pub(super) rules: &'static [IdentityRule],
    /// The tags of a resource type.
    pub(super) tag_scheme: fn(&str) -> &'static TagScheme,
    /// The values that the rules read for a resource type. The state reader keeps only these.
    pub(super) id_source: fn(&str, Mode) -> IdSource,
    /// The types whose rules read more than the provider's usual attributes.
    pub(super) special_types: fn() -> Vec<&'static str>,
    /// Pairs of argument and value that make the provider keep the object of a destroyed resource.
    pub(crate) keeping_arguments: &'static [(&'static str, &'static str)],
    /// The JSON table of the types that take tags.
    pub(crate) tag_table: fn() -> &'static str,
    /// The hooks for the next apply.
    pub(crate) behavior: &'static dyn ProviderBehavior,
}

/// The noun for an object of a type in messages: "bucket" for `aws_s3_bucket`.
pub(crate) fn object_noun(resource_type: &str) -> &str {
    let noun = ProviderRules::for_type(resource_type)
        .behavior
        .noun(resource_type);
    noun.or(resource_type.rsplit('_').next())
        .unwrap_or_default()
}

impl ProviderRules {
    /// Whether a full source names this provider, or a mirror of it.
    pub(crate) fn has_source(&self, source: &str) -> bool {
        source
            .split_once('/')
            .is_some_and(|(_, name)| self.sources.contains(&name))
    }

    /// The provider with this full source. A mirror behaves like its original.
    pub(crate) fn in_any_registry(source: &str) -> Option<&'static Self> {
        PROVIDERS.iter().find(|it| it.has_source(source))
    }

    /// The hooks of the provider with this full source.
    pub(crate) fn behavior_for(source: &str) -> &'static dyn ProviderBehavior {
        Self::in_any_registry(source).map_or(&DefaultBehavior, |it| it.behavior)
    }

    /// The provider with this full source. Mirrors in other registries have no rules.
    pub(super) fn for_source(source: &str) -> Option<&'static Self> {
        let public = source.strip_prefix("registry.terraform.io/");
        let public = public.or_else(|| source.strip_prefix("registry.opentofu.org/"))?;
        PROVIDERS.iter().find(|it| it.sources.contains(&public))
    }

    /// The provider that a resource type is named after, or else AWS.
    pub(crate) fn for_type(resource_type: &str) -> &'static Self {
        let named = PROVIDERS.iter().find(|provider| {
            let rest = resource_type.strip_prefix(provider.name);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
        });
        named.unwrap_or(&aws::PROVIDER)
    }

    /// Everything that the rules read for any type. A state can name the type of a resource after
    /// its attributes, so the reader collects these first.
    pub fn possible_inputs(&self) -> impl Iterator<Item = (IdSource, &'static TagScheme)> {
        let types = (self.special_types)().into_iter().chain([self.name]);
        types.map(|name| {
            (
                (self.id_source)(name, Mode::Managed),
                (self.tag_scheme)(name),
            )
        })
    }
}

/// The part of a row that contains its id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IdSource {
    /// The first attribute has the id. The rules read the others to decide whether to refuse it.
    Attributes(&'static [&'static str]),
    /// The `identity` beside the attributes.
    TerraformIdentity(IdentityKeys),
}

/// The keys of the Terraform identity of a resource type.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct IdentityKeys {
    pub(super) required: &'static [&'static str],
    pub(super) optional: &'static [&'static str],
    /// The attribute with the id of a row that has no Terraform identity. Empty if there is none.
    pub(super) fallback: &'static [&'static str],
}

impl IdentityKeys {
    /// Whether the type has this key.
    pub fn contains(&self, key: &str) -> bool {
        self.required.contains(&key) || self.optional.contains(&key)
    }
}

impl IdSource {
    /// The source for the resources or the data sources of a type.
    pub fn for_type(resource_type: &str, mode: Mode) -> Self {
        (ProviderRules::for_type(resource_type).id_source)(resource_type, mode)
    }

    /// The source that counts for one row.
    pub(crate) fn for_row(row: &StateRow) -> Self {
        let attributes = &row.attributes;
        match Self::for_type(&row.address.resource_type, row.address.mode) {
            IdSource::TerraformIdentity(IdentityKeys { fallback, .. })
                if attributes.terraform_identity.is_none()
                    && fallback.iter().any(|name| attributes.text(name).is_some()) =>
            {
                IdSource::Attributes(fallback)
            }
            source => source,
        }
    }

    /// The attributes that the rules read.
    pub fn attributes(self) -> &'static [&'static str] {
        match self {
            IdSource::Attributes(names) => names,
            IdSource::TerraformIdentity(keys) => keys.fallback,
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
