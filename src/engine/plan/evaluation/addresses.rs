//! Determines a provider block's *endpoint*: the cluster or server that it talks to. It comes from
//! the `scopes` setting or from the address in the block.
//!
//! ```hcl
//! data "aws_eks_cluster" "main" { name = "prod" }
//! provider "kubernetes" { host = data.aws_eks_cluster.main.endpoint }
//! ```
//!
//! Here the endpoint is the EKS cluster `prod`. Two stacks that declare the same namespace only
//! manage the same object if their endpoints are equal.
//!
//! We never read a cloud object's actual network address, because it may be secret and two clusters
//! can share a private address. Instead, the attribute evaluates to an opaque string that encodes
//! the object's identity, and which flows through expressions to the provider block.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use gantrycd_base::text::describe_resource;
use gantrycd_identity::ProviderBehavior as _;
use gantrycd_identity::template::{KeyInput, KeyValues, at_path, split_path};
use gantrycd_identity::{Address, EndpointObject, EndpointSource, Identity};
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::ScopeSetting;
use gantrycd_language::eval::{Traced, Type, Value, ValueEntry};
use serde::{Deserialize, Serialize};

use crate::model::{Endpoint, EndpointProof};

use super::endpoint_objects::recorded_identity;
use super::{BlockInstance, Evaluation, Evaluations, Repetition, ResolvedProviderBlock};

/// The object that an opaque address refers to. It's encoded as JSON inside the opaque string.
#[derive(Serialize, Deserialize)]
struct ObjectAddress {
    resource_type: String,
    resource: String,
    scope: String,
}

/// Selects whether an evaluation resolves cluster and server addresses as of the current state or
/// the next apply.
#[derive(Clone, Copy)]
pub(crate) enum AddressTime {
    /// Use the objects in the state, even if the next apply removes them.
    Recorded,
    /// Use the objects that exist during the next apply.
    Lasting,
}

impl<'a> Evaluations<'a> {
    /// Derives copies of both evaluations that track cluster and server addresses, for use with
    /// [`Self::prove_in`].
    pub(crate) fn with_addresses(&self, time: AddressTime) -> [Evaluation<'a>; 2] {
        [self.with_defaults, self.without_defaults].map(|it| Evaluation {
            followed_addresses: Some(time),
            ..it.with_objects(Rc::default())
        })
    }
}

impl Evaluation<'_> {
    /// Determines the endpoint of a provider configuration from its block and its entry in the
    /// `scopes` setting, which usually takes precedence. For some providers, the endpoint also
    /// includes an owner, such as a GitHub organization.
    pub(super) fn find_endpoint(
        &self,
        source: &EndpointSource,
        serving: &ResolvedProviderBlock,
        setting: Option<&ScopeSetting>,
    ) -> Endpoint {
        let block = match serving {
            ResolvedProviderBlock::Known(block) => Some(block),
            ResolvedProviderBlock::Implicit => None,
            ResolvedProviderBlock::Unknown => return Endpoint::Unknown,
        };
        let declared = match setting.map(|it| &it.value) {
            Some(None) => return Endpoint::TurnedOff,
            value => value.and_then(Option::as_ref),
        };
        let owner = source.find_owner(&|input| self.provider_input(block, input));
        // A single scope setting can't describe every instance of a provider that uses `for_each`.
        let is_single = block.is_none_or(|it| matches!(it.repetition, Repetition::Single));
        let address = || self.read_address(source, block);
        let proven = || match (address(), owner.as_deref()) {
            (Endpoint::Known(server, proof), Some([Some(owner)])) => {
                Endpoint::Known(with_owner(&server, owner), proof)
            }
            (Endpoint::Known(..), Some([])) => Endpoint::Unnamed,
            (Endpoint::Known(..), Some(_)) => Endpoint::Unknown,
            (endpoint, _) => endpoint,
        };
        if !is_single {
            return proven();
        }
        let Some(value) = declared else {
            return proven();
        };
        let scope = match owner.as_deref() {
            Some([Some(owner)]) if !owner.eq_ignore_ascii_case(value) => {
                Some(with_owner(&source.declared_scope(value), owner))
            }
            // The label just repeats the owner that the block already names.
            Some([Some(_)]) if address().scope().is_some() => return proven(),
            // The label doesn't identify a server, so treat it as the owner's name.
            Some(_) if !source.is_scope_id(value) => address()
                .scope()
                .map(|it| with_owner(it, &value.to_lowercase())),
            _ => None,
        };
        let scope = scope.unwrap_or_else(|| source.declared_scope(value).into());
        Endpoint::Known(scope, EndpointProof::Setting(value.clone()))
    }

    fn provider_input<'v>(&self, block: Option<&BlockInstance>, input: KeyInput) -> KeyValues<'v> {
        match (block, input) {
            (Some(block), KeyInput::Attribute(path) | KeyInput::Provider(path)) => {
                at_path(&self.argument_at(block, path), "")
            }
            _ => KeyValues::new(),
        }
    }

    fn read_address(&self, source: &EndpointSource, block: Option<&BlockInstance>) -> Endpoint {
        let from_url = |url: &str, proof| {
            let scope = source.public_scope(url, &|input| self.provider_input(block, input));
            scope.map_or(Endpoint::Unnamed, |scope| {
                Endpoint::Known(scope.into(), proof)
            })
        };
        let address = match block.zip(source.argument) {
            Some((block, path)) => self.argument_at(block, path),
            None => Value::null(Type::Unknown),
        };
        match address.to_visible_text() {
            _ if address.is_opaque() => find_object(source, &address).unwrap_or(Endpoint::Unknown),
            _ if address.is_null() => {
                from_url(source.default.unwrap_or_default(), EndpointProof::Default)
            }
            Some(url) => from_url(&url, EndpointProof::Url),
            None => Endpoint::Unknown,
        }
    }

    /// The attribute paths of a resource type that this evaluation treats as opaque addresses.
    pub(super) fn address_paths(&self, resource_type: &str) -> impl Iterator<Item = &'static str> {
        let object = (self.followed_addresses).and_then(|_| EndpointObject::find(resource_type));
        object.into_iter().flat_map(EndpointObject::addresses)
    }

    /// Evaluates an attribute such as a cluster's `endpoint` to an opaque string. Returns `None`
    /// unless the attribute is an address, or contains one in its nested blocks.
    pub(super) fn address_attribute(&self, resource: &BlockInstance, name: &str) -> Option<Value> {
        let (_, resource_type, _) = resource.block.base().resource()?;
        let paths = paths_below(self.address_paths(resource_type), name);
        paths.first()?;
        let address = self.instance_address(resource)?;
        let identity = match self.followed_addresses? {
            AddressTime::Recorded => recorded_identity(self.find_recorded_row(&address)?)?,
            AddressTime::Lasting => self.find_lasting_identity(resource, &address)?,
        };
        Some(nest(
            &opaque_address(&address, self.stack.id, identity)?,
            &paths,
        ))
    }
}

/// Builds the opaque value that represents an object's network address.
pub(super) fn opaque_address(
    resource: &Address,
    stack: StackId,
    identity: Identity,
) -> Option<Value> {
    let realm = identity.realm.map(|realm| format!(" in realm {realm}"));
    let object = ObjectAddress {
        resource_type: resource.resource_type.to_string(),
        resource: describe_resource(resource, stack.name()),
        scope: format!("{}{}", identity.id, realm.unwrap_or_default()),
    };
    Some(Value::traced("", &serde_json::to_string(&object).ok()?))
}

/// Appends an owner, such as a GitHub organization, to a server's address. A URL from the settings
/// may already end with the owner, which isn't repeated.
fn with_owner(server: &str, owner: &str) -> Arc<str> {
    let end = format!("/{owner}");
    [server.trim_suffix(&end), &end].concat().into()
}

/// Finds the cluster or server that an opaque address refers to. A template may add a scheme, a
/// port and a trailing slash to the address, but nothing else.
fn find_object(source: &EndpointSource, address: &Value) -> Option<Endpoint> {
    let Traced {
        before,
        name,
        after,
        ..
    } = address.as_traced()?;
    let is_scheme = |it: &str| it.bytes().all(|byte| byte.is_ascii_alphabetic());
    let is_port = |it: &str| it.parse::<u16>().is_ok();
    let after = after.trim_end_matches('/');
    let object: ObjectAddress = serde_json::from_str(&name).ok()?;
    let fits = (before.is_empty() || before.strip_suffix("://").is_some_and(is_scheme))
        && (after.is_empty() || after.strip_prefix(':').is_some_and(is_port))
        && source.has_object(&object.resource_type);
    fits.then(|| {
        Endpoint::Known(
            object.scope.into(),
            EndpointProof::Object(object.resource.into()),
        )
    })
}

/// Returns the remainder of each dotted path whose first step is `name`.
fn paths_below<'p>(paths: impl Iterator<Item = &'p str>, name: &str) -> Vec<&'p str> {
    let parts = paths.map(split_path);
    parts
        .filter_map(|(first, rest)| (first == name).then_some(rest))
        .collect()
}

/// Builds a value that contains `value` at each of the paths, with one nested block per step.
fn nest(value: &Value, paths: &[&str]) -> Value {
    if paths == [""] {
        return value.clone();
    }
    let entries = paths
        .iter()
        .map(|path| split_path(path).0)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .map(|name| ValueEntry::new(name, nest(value, &paths_below(paths.iter().copied(), name))));
    Value::tuple([Value::partial(entries.collect(), true)])
}
