//! Describes what we know about each Terraform provider, and finds the provider for a resource type
//! or source address.
//!
//! Providers are supported at two levels. The [`CLOUDS`] (AWS, Google Cloud and Azure) have
//! identity rules, which tell when two resources manage the same object. Other providers are
//! described by a JSON file, and their resources are compared by keys computed from their
//! arguments. Utility providers such as `random` have nothing that two stacks could share.

use super::behavior::DefaultBehavior;
use super::mention::IdRules;
use super::tables::TABLES;
use super::{
    EndpointSource, IdentityRule, ProviderBehavior, TagScheme, UserFile, aws, azurerm, google,
};

/// The providers that have identity rules. Other supported providers are described by a
/// [file](super::provider_file).
///
/// This is a `static` because a `const` would copy the tables into every crate that uses it.
pub static CLOUDS: &[ProviderRules] = &[aws::PROVIDER, google::PROVIDER, azurerm::PROVIDER];

/// The fallback for a provider that we have no rules for.
const UNKNOWN: ProviderRules = ProviderRules::with_only_keys("", &[]);

/// The providers whose resources only exist in the state or on the machine that runs the apply.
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

/// Whether a provider's resources can be compared across stacks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Support {
    Rules,
    NoRules,
    /// The provider has no objects that stacks could share, or the user has disabled it.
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
    /// The prefix of the provider's resource types, which is also its key in `gantrycd.hcl`.
    pub name: &'static str,
    /// The provider's source addresses: either `namespace/type`, which matches any registry, or a
    /// full address with a registry host.
    pub(super) sources: &'static [&'static str],
    /// The contents of `types.json`, which describes individual resource types.
    pub types: &'static str,
    /// The contents of `ids.json`, which lists generated ID formats.
    pub id_forms: &'static str,
    /// The contents of `replaces.json`, which lists the arguments that force replacement.
    pub replaces: &'static str,
    /// The contents of `replaces_by_version.json`, which lists where older provider versions
    /// differ.
    pub replaces_by_version: &'static str,
    /// The contents of `imports.json`.
    pub imports: &'static str,
    /// The identity rules in the order they are tried. The last one always produces a result. Empty
    /// for a provider without identities.
    pub(super) rules: &'static [IdentityRule],
    /// The prefix by which a full ID is recognized in an argument.
    pub(super) id_prefix: Option<&'static str>,
    /// How to recognize and normalize the provider's IDs. `None` if references to its objects can't
    /// be detected by ID.
    pub(super) ids: Option<IdRules>,
    /// How the provider handles tags. `None` if its resources can't declare an identity or realm
    /// through tags.
    pub tags: Option<TagRules>,
    /// The argument and value pairs that make the provider keep an object when its resource is
    /// destroyed.
    pub keeping_arguments: &'static [(&'static str, &'static str)],
    /// Provider-specific hooks for predicting the next apply.
    pub behavior: &'static dyn ProviderBehavior,
}

/// How one provider supports tags.
pub struct TagRules {
    pub(crate) scheme: &'static TagScheme,
    /// The contents of `tags.json`, which lists the types that accept tags.
    pub table: &'static str,
    /// The oldest major version whose schema has no tags on the types for which the table has none.
    pub oldest_major: u64,
}

impl ProviderRules {
    /// Creates a provider without identities, tags or hooks, whose resources can only be compared
    /// by overlap keys.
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

    /// Returns the providers that are built into the binary.
    pub fn built_in() -> impl Iterator<Item = &'static Self> {
        TABLES.iter().map(|table| table.provider)
    }

    fn find(is_wanted: impl Fn(&Self) -> bool) -> Option<&'static Self> {
        let built_in = Self::built_in().find(|it| is_wanted(it));
        built_in.or_else(|| Some(UserFile::find(&is_wanted)?.provider()))
    }

    /// Describes how the provider's server endpoint is configured. Returns `None` for a cloud, and
    /// for a provider whose keys are globally unique.
    pub fn endpoint(&self) -> Option<&'static EndpointSource> {
        self.behavior.endpoint_source()
    }

    /// Returns the provider's usual key in the `scopes` setting. Providers for the same kind of
    /// server share one key.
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

    /// Whether a fully qualified source address refers to this provider or a mirror of it.
    pub fn has_source(&self, source: &str) -> bool {
        source
            .split_once('/')
            .is_some_and(|(_, name)| self.sources.contains(&name))
            || self.sources.contains(&source)
    }

    /// Returns the provider's first source address, fully qualified. Returns `None` for an unknown
    /// provider.
    pub fn public_source(&self) -> Option<String> {
        let source = self.sources.first()?;
        let host = if source.split('/').count() == 2 {
            "registry.terraform.io/"
        } else {
            ""
        };
        Some(format!("{host}{source}"))
    }

    /// Finds a provider by its fully qualified source address, treating a mirror like the original.
    pub fn in_any_registry(source: &str) -> Option<&'static Self> {
        Self::find(|it| it.has_source(source))
    }

    /// Returns the hooks for a fully qualified source address, or the defaults if the provider is
    /// unknown.
    pub fn behavior_for(source: &str) -> &'static dyn ProviderBehavior {
        Self::in_any_registry(source).unwrap_or(&UNKNOWN).behavior
    }

    /// Finds the provider with identity rules for a fully qualified source address. Only the public
    /// Terraform and OpenTofu registries match, so mirrors have no identity rules.
    pub(super) fn for_source(source: &str) -> Option<&'static Self> {
        let public = source.strip_prefix("registry.terraform.io/");
        let public = public.or_else(|| source.strip_prefix("registry.opentofu.org/"))?;
        CLOUDS.iter().find(|it| it.sources.contains(&public))
    }

    /// Finds a provider by the prefix of a resource type, falling back to one without any rules.
    pub fn for_type(resource_type: &str) -> &'static Self {
        Self::find(|it| it.has_type(resource_type)).unwrap_or(&UNKNOWN)
    }
}
