//! Identifies the cluster or server that a provider configuration connects to. For providers that
//! aren't scoped to a cloud account, two stacks can only manage the same object if they use the
//! same endpoint.
//!
//! For `provider "kubernetes"`, the endpoint is the cluster behind `host`, or the one named in the
//! `scopes` setting.

use std::sync::Arc;

use super::ScopeKey;

#[derive(Clone, PartialEq, Debug)]
pub enum Endpoint {
    /// The endpoint is identified. Holds the string used to compare resources across stacks, and
    /// where it came from.
    Known(Arc<str>, EndpointProof),
    /// The provider block has no address, or a private one that doesn't identify a server.
    Unnamed,
    /// The address can't be evaluated.
    Unknown,
    /// The user has set the scope to `null`.
    TurnedOff,
}

/// How a known [`Endpoint`] was determined.
#[derive(Clone, PartialEq, Debug)]
pub enum EndpointProof {
    /// The `scopes` setting names the endpoint with this value.
    Setting(Arc<str>),
    /// The provider block takes its address from a resource, such as a cluster. Holds a description
    /// of that resource and its stack.
    Object(Box<str>),
    Url,
    Default,
}

/// The endpoint of one resource.
pub struct ResourceEndpoint {
    pub endpoint: Endpoint,
    /// The `scopes` key that the user could add to declare the endpoint.
    pub missing_scope: Option<ScopeKey>,
}

impl Endpoint {
    pub(crate) fn scope(&self) -> Option<&Arc<str>> {
        match self {
            Self::Known(scope, _) => Some(scope),
            Self::Unnamed | Self::Unknown | Self::TurnedOff => None,
        }
    }
}
