//! Describes a provider, and finds the one of a type or a source.

use super::behavior::DefaultBehavior;
use super::mention::IdRules;
use super::tables::TABLES;
use super::{
    EndpointSource, IdentityRule, ProviderBehavior, TagScheme, UserFile, aws, azurerm, google,
};

/// The providers with identity rules. Each other provider is a [file](super::provider_file).
///
/// As a `const`, it would copy the tables into each crate that uses it.
pub static CLOUDS: &[ProviderRules] = &[aws::PROVIDER, google::PROVIDER, azurerm::PROVIDER];

/// Stands for each provider without rules.
const UNKNOWN: ProviderRules = ProviderRules::with_only_keys("", &[]);

/// The providers whose resources exist only in a state or on the machine of the apply.
const WITHOUT_OBJECTS: &[&str] = &[
    "builtin/terraform",
    "hashicorp/archive",
    "hashicorp/cloudinit",
    "hashicorp/local",
    "hashicorp/null",
    "hashicorp/random",
    "hashicorp/template",
    "hashicorp/terraform",
    "hashicorp/time",
    "hashicorp/tls",
];

/// Whether the resources of a provider can be compared.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Support {
    Rules,
    NoRules,
    /// No two stacks can share its objects, or the user turns the provider off.
    NothingToCompare,
}

pub(super) fn has_no_objects(source: &str) -> bool {
    let name = source.split_once('/').map(|(_, name)| name);
    name.is_some_and(|name| WITHOUT_OBJECTS.contains(&name))
}

pub fn is_type_without_objects(resource_type: &str) -> bool {
    let (name, _) = resource_type.split_once('_').unwrap_or_default();
    let mut namespaces = WITHOUT_OBJECTS
        .iter()
        .filter_map(|it| it.strip_suffix(name));
    namespaces.any(|namespace| namespace.ends_with('/'))
}

/// Everything that gantrycd-ls knows about one Terraform provider.
pub struct ProviderRules {
    /// The first word of its resource types, and its key in `gantrycd.hcl`.
    pub name: &'static str,
    /// Its sources: `namespace/type` in any registry, or with the host of one registry.
    pub(super) sources: &'static [&'static str],
    /// The text of its `types.json`.
    pub types: &'static str,
    /// The text of its `ids.json`.
    pub id_forms: &'static str,
    /// The text of its `replaces.json`.
    pub replaces: &'static str,
    /// The text of its `replaces_by_version.json`.
    pub replaces_by_version: &'static str,
    /// The text of its `imports.json`.
    pub imports: &'static str,
    /// The identity rules in order. The last one always decides. Empty if it has no identities.
    pub(super) rules: &'static [IdentityRule],
    /// The start of a full id in an argument.
    pub(super) id_prefix: Option<&'static str>,
    /// `None` if no resource can mention its objects.
    pub(super) ids: Option<IdRules>,
    /// `None` if its resources cannot declare an identity or a realm.
    pub tags: Option<TagRules>,
    /// Pairs of argument and value that make the provider keep the object of a destroyed resource.
    pub keeping_arguments: &'static [(&'static str, &'static str)],
    /// The hooks for the next apply.
    pub behavior: &'static dyn ProviderBehavior,
}

/// The tags of one provider.
pub struct TagRules {
    pub(crate) scheme: &'static TagScheme,
    /// The text of its `tags.json`, which has the types that take tags.
    pub table: &'static str,
}

impl ProviderRules {
    /// A provider without identities, tags and hooks.
    pub(super) const fn with_only_keys(
        name: &'static str,
        sources: &'static [&'static str],
    ) -> Self {
        Self {
            name,
            sources,
            types: "{}",
            id_forms: "{}",
            replaces: "{}",
            replaces_by_version: "{}",
            imports: "{}",
            rules: &[],
            id_prefix: None,
            ids: None,
            tags: None,
            keeping_arguments: &[],
            behavior: &DefaultBehavior,
        }
    }

    /// The providers that ship with the program.
    pub fn built_in() -> impl Iterator<Item = &'static Self> {
        TABLES.iter().map(|table| table.provider)
    }

    fn find(is_wanted: impl Fn(&Self) -> bool) -> Option<&'static Self> {
        let built_in = Self::built_in().find(|it| is_wanted(it));
        built_in.or_else(|| Some(UserFile::find(&is_wanted)?.provider()))
    }

    /// Where the provider gets its endpoint. Returns `None` for a cloud, and for a provider whose
    /// keys are unique in the world.
    pub fn endpoint(&self) -> Option<&'static EndpointSource> {
        self.behavior.endpoint_source()
    }

    /// Its usual key in the setting `scopes`. Providers for one kind of server share it.
    pub fn scope_name(&self) -> &'static str {
        self.endpoint().map_or(self.name, |endpoint| endpoint.kind)
    }

    pub fn has_type(&self, resource_type: &str) -> bool {
        let rest = resource_type.strip_prefix(self.name);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
    }

    pub const fn has_identities(&self) -> bool {
        !self.rules.is_empty()
    }

    /// Whether a full source names this provider, or a mirror of it.
    pub fn has_source(&self, source: &str) -> bool {
        source
            .split_once('/')
            .is_some_and(|(_, name)| self.sources.contains(&name))
            || self.sources.contains(&source)
    }

    /// Its first source in full. `None` for an unknown provider.
    pub fn public_source(&self) -> Option<String> {
        let source = self.sources.first()?;
        let host = if source.split('/').count() == 2 {
            "registry.terraform.io/"
        } else {
            ""
        };
        Some(format!("{host}{source}"))
    }

    /// The provider with this full source. A mirror behaves like its original.
    pub fn in_any_registry(source: &str) -> Option<&'static Self> {
        Self::find(|it| it.has_source(source))
    }

    /// The hooks of the provider with this full source.
    pub fn behavior_for(source: &str) -> &'static dyn ProviderBehavior {
        Self::in_any_registry(source).unwrap_or(&UNKNOWN).behavior
    }

    /// The provider with identity rules and this full source. Mirrors in other registries have none.
    pub(super) fn for_source(source: &str) -> Option<&'static Self> {
        let public = source.strip_prefix("registry.terraform.io/");
        let public = public.or_else(|| source.strip_prefix("registry.opentofu.org/"))?;
        CLOUDS.iter().find(|it| it.sources.contains(&public))
    }

    /// The provider that a resource type is named after, or else one that knows nothing.
    pub fn for_type(resource_type: &str) -> &'static Self {
        Self::find(|it| it.has_type(resource_type)).unwrap_or(&UNKNOWN)
    }
}
