//! Describes how a provider block names its cluster or server: `endpoint` in a provider file.
//!
//! An endpoint is a scope. Its text is the id of a cloud object, a public address without its scheme,
//! or the stand-in for a label. No text has two of these forms.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use rustc_hash::FxHashMap;
use serde::Deserialize;

use super::endpoint::{host, public_address};
use super::naming::{hash_name, id_prefixes};
use super::placeholder::{has_placeholder, placeholder};
use super::template::{KeySource, KeyValues, ValueTemplate, normalize};
use super::{ProviderBehavior, ProviderRules, normalize_azure_id};

/// Starts an entry of `objects` that names the attribute with the id of a data source.
pub(super) const ID_ENTRY: &str = "id:";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EndpointSource {
    /// Its key in the setting `scopes`. Providers of one kind can meet.
    pub kind: &'static str,
    /// The word for it in messages.
    noun: Option<&'static str>,
    /// The path of the address in the provider block. Without it, only the setting counts.
    pub argument: Option<&'static str>,
    /// The address if the argument is not set.
    pub default: Option<&'static str>,
    /// The port, from the arguments of the provider block.
    pub(super) port: Option<ValueTemplate>,
    /// The customer on the server, from the arguments of the provider block. It ends the endpoint.
    owner: Option<ValueTemplate>,
    /// A start of the host that selects no other server.
    optional_prefix: Option<&'static str>,
    /// The starts of the hosts that serve many customers.
    #[serde(default)]
    shared: Vec<&'static str>,
    /// The cloud types that can be the endpoint, each with the attributes that have its address.
    #[serde(default)]
    pub(super) objects: BTreeMap<&'static str, Vec<&'static str>>,
}

impl EndpointSource {
    /// The endpoint for a value of the setting `scopes`.
    pub fn declared_scope(&self, value: &str) -> String {
        self.find_global_scope(value)
            .unwrap_or_else(|| placeholder(value))
    }

    /// The value of the setting for an endpoint. `None` if it has a label.
    pub fn to_setting(&self, scope: &str) -> Option<String> {
        let mut values = [scope.to_owned(), format!("https://{scope}")].into_iter();
        values.find(|it| !has_placeholder(it) && self.declared_scope(it) == scope)
    }

    /// The owner that a provider block names. `None` if its server has no owners.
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

    /// The endpoint for an address. `None` unless all networks reach one server through it.
    /// `block` finds the arguments of the provider block.
    pub fn public_scope(&self, address: &str, block: KeySource) -> Option<String> {
        // A query can select a customer.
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

    /// Whether an object of a cloud type can be an endpoint of this kind.
    pub fn has_object(&self, resource_type: &str) -> bool {
        ProviderRules::built_in()
            .filter_map(ProviderRules::endpoint)
            .any(|it| it.kind == self.kind && it.objects.contains_key(resource_type))
    }
}

/// The attributes of a cloud type whose objects can be endpoints.
#[derive(Clone, Copy)]
pub struct EndpointObject(pub(super) &'static [&'static str]);

/// By their type.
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

    /// The paths of the attributes with its address.
    pub fn addresses(self) -> impl Iterator<Item = &'static str> {
        self.0
            .iter()
            .copied()
            .filter(|it| !it.starts_with(ID_ENTRY))
    }

    /// Hashes the host of a URL, so all URLs with one host are equal. Returns `None` for a text
    /// without a host.
    pub fn hash_address(text: &str) -> Option<String> {
        let host = host(text);
        host.contains('.').then(|| hash_name(&host))
    }

    /// The attribute with the id, if its data source has another one than its resource.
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
