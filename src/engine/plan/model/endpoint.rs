//! The cluster or server of a provider configuration.
//!
//! For `provider "kubernetes"`, that is the cluster behind `host`, or the one that the setting
//! `scopes` names.

use std::sync::Arc;

use super::ScopeKey;

#[derive(Clone, PartialEq, Debug)]
pub enum Endpoint {
    /// Has the text for keys, and the proof.
    Known(Arc<str>, EndpointProof),
    /// The block has no address, or a private one.
    Unnamed,
    /// The address is an unknown value.
    Unknown,
    /// The user sets its scope to `null`.
    TurnedOff,
}

#[derive(Clone, PartialEq, Debug)]
pub enum EndpointProof {
    /// Has the value in `scopes`.
    Setting(Arc<str>),
    /// Has the resource whose address the provider block uses, with its stack.
    Object(Box<str>),
    Url,
    Default,
}

/// The endpoint of one resource.
pub struct ResourceEndpoint {
    pub endpoint: Endpoint,
    /// The setting that would declare it.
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
