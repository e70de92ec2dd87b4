//! Describes a resource's endpoint, and how it was determined, as text or JSON.
//!
//! For providers such as Kubernetes, a resource's scope is the cluster or server that the provider
//! connects to instead of a cloud account. Two namespaces named `web` are only the same object if
//! their endpoints match, so users need to see which one was found, or why none was.

use gantrycd_analysis::Snapshot;
use gantrycd_checks::scope_fix::format_key;
use gantrycd_identity::{Address, EndpointSource, ProviderRules};
use gantrycd_inputs::project::{ResourceId, StackId, WORKSPACE_FILE};
use gantrycd_plan::predict::find_endpoint;
use gantrycd_plan::{Endpoint, EndpointProof, ResourceEndpoint};
use serde_json::{Value, json};

use super::Markup;
use super::query::block_address;

pub(crate) struct EndpointReport {
    source: &'static EndpointSource,
    found: ResourceEndpoint,
}

impl EndpointReport {
    /// Finds a resource's endpoint. Returns `None` if its provider isn't scoped to a cluster or
    /// server.
    pub(crate) fn new(snapshot: &Snapshot, stack: StackId, address: &Address) -> Option<Self> {
        Some(Self {
            source: ProviderRules::for_type(&address.resource_type).endpoint()?,
            found: find_endpoint(snapshot.stacks.plan(stack), address)?,
        })
    }

    /// Like [`Self::new`], for a block that may have no known instances.
    pub(crate) fn for_block(snapshot: &Snapshot, stack: StackId, id: ResourceId) -> Option<Self> {
        let input = snapshot.stacks.plan(stack);
        let block = input.resource(id).base().block();
        let address = block_address(input, id.module_node, &block)?;
        Self::new(snapshot, stack, &address)
    }

    pub(crate) fn is_known(&self) -> bool {
        matches!(self.found.endpoint, Endpoint::Known(..))
    }

    /// Returns the key in `scopes` that would name the endpoint.
    pub(crate) fn missing_key(&self) -> Option<String> {
        self.found.missing_scope.as_ref().map(format_key)
    }

    /// Describes the endpoint and where it came from, or why it is unknown.
    pub(crate) fn describe(&self, markup: Markup) -> String {
        let quote = |value: &str| markup.code(value);
        let argument = format!(
            "its provider's `{}`",
            self.source.argument.unwrap_or_default()
        );
        let unknown = |reason: &str| match &self.found.missing_scope {
            Some(key) => format!(
                "unknown, because {reason}. Set `scopes = {{ {} = \"NAME\" }}` in {WORKSPACE_FILE}",
                format_key(key)
            ),
            None => format!("unknown, because {reason}"),
        };
        match &self.found.endpoint {
            Endpoint::Known(_, EndpointProof::Setting(value)) => {
                format!("{}, set by `scopes` in `{WORKSPACE_FILE}`", quote(value))
            }
            Endpoint::Known(id, EndpointProof::Object(resource)) => format!(
                "{}, because {argument} points to {}",
                quote(id),
                markup.reason(resource)
            ),
            Endpoint::Known(url, _) if self.source.has_owners() => {
                format!("{}, from its provider block", quote(url))
            }
            Endpoint::Known(url, EndpointProof::Url) => format!("{}, from {argument}", quote(url)),
            Endpoint::Known(url, EndpointProof::Default) => {
                format!("{}, because {argument} is not set", quote(url))
            }
            Endpoint::Unnamed | Endpoint::Unknown if self.source.has_owners() => {
                unknown("its provider isn't configured with a known owner on a public server")
            }
            Endpoint::Unnamed => unknown("its provider isn't configured with a public address"),
            Endpoint::Unknown => {
                unknown("its provider's address can't be traced to a known resource")
            }
            Endpoint::TurnedOff => "none, because `scopes` sets it to `null`".to_owned(),
        }
    }

    pub(super) fn to_json(&self) -> Value {
        let known = match &self.found.endpoint {
            Endpoint::Known(_, EndpointProof::Setting(value)) => Some((value, "setting")),
            Endpoint::Known(id, EndpointProof::Object(_)) => Some((id, "object")),
            Endpoint::Known(url, EndpointProof::Url) => Some((url, "url")),
            Endpoint::Known(url, EndpointProof::Default) => Some((url, "default")),
            Endpoint::Unnamed | Endpoint::Unknown | Endpoint::TurnedOff => None,
        };
        let (value, proof) = known.unzip();
        let message = self.describe(Markup::Plain);
        json!({ "kind": self.source.kind, "value": value, "proof": proof, "message": message })
    }
}
