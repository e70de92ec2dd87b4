//! Describes how a provider such as `kubernetes` or `postgresql` selects its cluster or server.
//! This is the `endpoint` entry in the provider's JSON file.
//!
//! For these providers, the endpoint is the *scope*, like an account in AWS: two resources with the
//! same name only conflict if they use the same endpoint. An endpoint is represented as the ID of a
//! cloud object, a public address without its scheme, or a hole for a user-chosen label,
//! such as `<prod>`. No string can be more than one of these.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use gantrycd_language::eval::{HoleKind, has_holes};
use rustc_hash::FxHashMap;
use serde::Deserialize;

use super::endpoint::{host, public_address};
use super::naming::{hash_name, id_prefixes};
use super::template::{KeySource, KeyValues, ValueTemplate, normalize};
use super::{ProviderBehavior, ProviderRules, normalize_azure_id};

/// The prefix of an entry in `objects` that names the attribute holding a data source's ID, as in
/// `id:db_instance_arn`.
pub(super) const ID_ENTRY: &str = "id:";

/// The rules for deriving a provider's endpoint from its provider block or the `scopes` setting.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EndpointSource {
    /// The provider's key in the `scopes` setting. Providers of the same kind, such as `kubernetes`
    /// and `helm`, can share an endpoint.
    pub kind: &'static str,
    /// The word that messages use for the endpoint, such as "cluster". Defaults to "server".
    noun: Option<&'static str>,
    /// The path of the provider block argument that holds the address. If there is none, the
    /// endpoint can only come from the `scopes` setting.
    pub argument: Option<&'static str>,
    /// The address to use if `argument` isn't set.
    pub default: Option<&'static str>,
    /// A template that reads the port from the provider block, for addresses that don't include
    /// one.
    pub(super) port: Option<ValueTemplate>,
    /// A template that reads the tenant on the server, such as a GitHub organization, from the
    /// provider block. The result is appended to the endpoint.
    owner: Option<ValueTemplate>,
    /// A host prefix, such as `api.`, that is ignored because it doesn't select a different server.
    optional_prefix: Option<&'static str>,
    /// Prefixes of hosts that serve many customers, and therefore don't identify a scope.
    #[serde(default)]
    shared: Vec<&'static str>,
    /// The cloud resource types that can be the endpoint, each with the attributes that hold its
    /// address.
    #[serde(default)]
    pub(super) objects: BTreeMap<&'static str, Vec<&'static str>>,
}

impl EndpointSource {
    /// Converts a value from the `scopes` setting to an endpoint. Anything other than a public URL
    /// or a cloud ID is treated as a label.
    pub fn declared_scope(&self, value: &str) -> String {
        self.find_global_scope(value)
            .unwrap_or_else(|| HoleKind::Label.hole(value))
    }

    /// Converts an endpoint back to a value for the `scopes` setting. Returns `None` if it contains
    /// a hole, or if no value would produce it.
    pub fn to_setting(&self, scope: &str) -> Option<String> {
        let mut values = [scope.to_owned(), format!("https://{scope}")].into_iter();
        values.find(|it| !has_holes(it) && self.declared_scope(it) == scope)
    }

    /// Reads the owner (the tenant on the server) from a provider block. Returns `None` if the
    /// provider has no concept of owners.
    pub fn find_owner<'a>(&self, block: KeySource<'_, 'a>) -> Option<KeyValues<'a>> {
        Some(self.owner.as_ref()?.evaluate(block, normalize))
    }

    pub fn has_owners(&self) -> bool {
        self.owner.is_some()
    }

    fn find_global_scope(&self, value: &str) -> Option<String> {
        if value.contains("://") {
            return self.public_scope(value, &|_| KeyValues::new());
        }
        let id = normalize_azure_id(value).unwrap_or_else(|_| value.into());
        id_prefixes()
            .any(|it| id.starts_with(it))
            .then(|| id.to_string())
    }

    /// Converts an address to an endpoint. Returns `None` unless the address identifies the same
    /// server from every network. `block` looks up the provider block's arguments.
    pub fn public_scope(&self, address: &str, block: KeySource) -> Option<String> {
        // A query string can select a tenant.
        if address.contains('?') {
            return None;
        }
        let mut scope = public_address(address)?;
        let is_plain = |it: char| it.is_ascii_alphanumeric() || "-._:/~%".contains(it);
        if !scope.chars().all(is_plain) || self.shared.iter().any(|it| scope.starts_with(it)) {
            return None;
        }
        if let Some(rest) = self.optional_prefix.and_then(|it| scope.strip_prefix(it)) {
            scope = rest.to_owned();
        }
        if self.has_owners() {
            scope.make_ascii_lowercase();
        }
        if let Some(port) = self.port.as_ref()
            && !scope.contains(':')
            && let Some(port) = port.evaluate(block, normalize).pop()
        {
            scope.insert_str(
                scope.find('/').unwrap_or(scope.len()),
                &format!(":{}", port?),
            );
        }
        Some(scope)
    }

    /// Whether an object of the given cloud resource type can be an endpoint of this kind.
    pub fn has_object(&self, resource_type: &str) -> bool {
        ProviderRules::built_in()
            .filter_map(ProviderRules::endpoint)
            .any(|it| it.kind == self.kind && it.objects.contains_key(resource_type))
    }
}

/// Lists the attributes that identify a cloud object, such as a database instance, as another
/// provider's endpoint.
#[derive(Clone, Copy)]
pub struct EndpointObject(pub(super) &'static [&'static str]);

/// The cloud resource types whose objects can be endpoints, by type name.
pub static ENDPOINT_OBJECTS: LazyLock<FxHashMap<&str, EndpointObject>> = LazyLock::new(|| {
    let sources = ProviderRules::built_in().filter_map(ProviderRules::endpoint);
    let objects = sources.flat_map(|source| &source.objects);
    objects
        .map(|(name, attributes)| (*name, EndpointObject(attributes)))
        .collect()
});

impl EndpointObject {
    pub fn find(resource_type: &str) -> Option<Self> {
        ENDPOINT_OBJECTS.get(resource_type).copied()
    }

    /// Lists the paths of the attributes that hold the object's address.
    pub fn addresses(self) -> impl Iterator<Item = &'static str> {
        self.0
            .iter()
            .copied()
            .filter(|it| !it.starts_with(ID_ENTRY))
    }

    /// Hashes a URL's host, so that all URLs with the same host compare equal. Returns `None` if
    /// the host doesn't contain a dot.
    pub fn hash_address(text: &str) -> Option<String> {
        let host = host(text);
        host.contains('.').then(|| hash_name(&host))
    }

    /// Returns the attribute that holds the object's ID in the data source, if it isn't the same
    /// one as in the resource.
    pub fn data_id(self) -> Option<&'static str> {
        self.0.iter().find_map(|it| it.strip_prefix(ID_ENTRY))
    }
}

impl ProviderBehavior for EndpointSource {
    fn endpoint_source(&self) -> Option<&EndpointSource> {
        Some(self)
    }

    fn scope_noun(&self) -> &'static str {
        self.noun.unwrap_or("server")
    }

    fn is_scope_id(&self, value: &str) -> bool {
        self.find_global_scope(value).is_some()
    }
}
