//! Types for a provider configuration's scope (its account, project, subscription or endpoint), and
//! for comparing new resources by name when their identity is unknown.
//!
//! For example, we can't build the ARN of a new queue `jobs` without knowing its account. Its name
//! is still enough to detect a second queue `jobs` that uses the same provider block.

use std::sync::Arc;

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_base::cache::Digest;
use gantrycd_identity::overlap::{OverlapKey, RuleId};
use gantrycd_identity::{Address, Realm};
use gantrycd_inputs::project::ResourceId;
use gantrycd_inputs::settings::ScopeSetting;
use serde::{Deserialize, Serialize};

/// Identifies a provider configuration of the root module in the `scopes` setting, such as `aws` or
/// `aws.eu`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ScopeKey(ArcStr);

impl ScopeKey {
    pub fn new(provider: &str, alias: Option<&str>) -> Self {
        Self(alias.map_or_else(|| provider.into(), |it| format!("{provider}.{it}").into()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn provider(&self) -> &str {
        self.0.split_once('.').map_or(&self.0, |(name, _)| name)
    }
}

/// A `scopes` setting, together with the scope ID that the provider block, the state or an import
/// reveals for the same provider configuration.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ShownScope {
    pub key: ScopeKey,
    pub setting: ScopeSetting,
    pub id: Arc<str>,
    /// Whether `id` comes from an `import` block, which may be left over from another scope.
    pub is_imported: bool,
}

/// Describes how a provider configuration of the root module selects its credentials.
#[derive(Debug)]
pub struct ProviderLogin {
    pub key: ScopeKey,
    /// A digest of the profile, role and similar arguments, whose values may be secret.
    pub digest: Digest,
    /// Whether no argument selects the credentials, which leaves them to the environment.
    pub is_inherited: bool,
    /// The profile name, if no other argument affects the credentials.
    pub profile: Option<Arc<str>>,
}

/// A name that a new resource with an unknown identity takes, and that must be unique: its ID, or a slot
/// (a name or setting that only one resource can own). It may have holes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NewName {
    pub block: ResourceId,
    pub address: Address,
    /// The slot's [`OverlapKey`], or a hash of the type, the ID and the realm.
    pub key: u64,
    /// The ID, unless the name is a slot.
    pub id: Option<ArcStr>,
    pub realm: Option<Realm>,
    /// The rule that defines the slot.
    pub rule: Option<RuleId>,
    /// Whether the resource is in a downloaded module whose call has an ignore comment.
    pub is_ignored: bool,
    /// A hash of the provider configuration, if the name depends on an unknown part of its
    /// placement, such as the account or region.
    pub configuration: Option<u64>,
    /// The `scopes` entry that would supply the scope, if the name depends on an unknown one.
    pub missing_scope: Option<ScopeKey>,
    /// Whether every part of the name is known, except possibly the scope and an unset location.
    pub lacks_only_scope: bool,
    /// Whether the name contains a region or zone that the configuration leaves to the environment.
    pub has_unset_location: bool,
    /// Whether a second resource with this name in the same stack is certainly a mistake.
    pub is_exclusive: bool,
    /// The address and block of an already applied resource with the same name in the same stack.
    pub owner: Option<(Address, ResourceId)>,
}

/// The scope that is part of an `OverlapKey`, the hash that matches up conflicting resources.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct KeyScope {
    /// The scope's ID, or the hole for its label.
    pub scope: CompactString,
    /// The key that a slot would have if its scope were unknown.
    pub unscoped_key: Option<OverlapKey>,
}
