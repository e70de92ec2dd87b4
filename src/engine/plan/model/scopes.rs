//! The scopes of provider configurations, and the names that no identity or key compares.
//!
//! A scope is an account, a project, a subscription or an endpoint. While it is unknown, a new
//! queue `jobs` has no ARN. Its name still shows a second queue `jobs` with the same provider
//! block.

use std::sync::Arc;

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_base::cache::Digest;
use gantrycd_identity::overlap::OverlapKey;
use gantrycd_identity::{Address, Realm};
use gantrycd_inputs::project::ResourceId;
use gantrycd_inputs::settings::ScopeSetting;
use serde::{Deserialize, Serialize};

/// A provider configuration of the root module, as the setting `scopes` names it.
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

/// A setting for a provider configuration whose block, state or import shows its scope too.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ShownScope {
    pub key: ScopeKey,
    pub setting: ScopeSetting,
    pub id: Arc<str>,
    /// Whether the id is from an `import` block, which can be left over from another scope.
    pub is_imported: bool,
}

/// How a provider configuration of the root module logs in.
#[derive(Debug)]
pub struct ProviderLogin {
    pub key: ScopeKey,
    /// Stands for the profile, the role and the like, which can be secrets.
    pub digest: Digest,
    /// Whether the block leaves the login to the environment.
    pub is_inherited: bool,
    /// The name of the profile, if nothing else decides the login.
    pub profile: Option<Arc<str>>,
}

/// A name that can exist only once. It may have stand-ins for its unknown parts.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum UniqueName {
    Id {
        id: ArcStr,
        realm: Option<Realm>,
        resource_type: ArcStr,
    },
    Slot(OverlapKey),
}

/// The name of a new resource without an identity.
#[derive(Clone, Debug)]
pub struct NewName {
    pub block: ResourceId,
    pub address: Address,
    pub name: UniqueName,
    /// For a slot: the arguments that make its key.
    pub arguments: Box<[&'static str]>,
    /// The provider configuration, if the name needs an unknown part of its placement.
    pub configuration: Option<u64>,
    /// The setting that would give the scope, if the name needs it.
    pub missing_scope: Option<ScopeKey>,
    /// Whether all other parts of the name are known.
    pub lacks_only_scope: bool,
    /// Whether a second resource with this name in the same stack is certainly a mistake.
    pub is_exclusive: bool,
    /// The applied resource of the same stack that has this name too, and its block.
    pub owner: Option<(Address, ResourceId)>,
}

/// The scope in the key of a slot, a list or a parent.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct KeyScope {
    /// An id, or the stand-in for a label.
    pub scope: CompactString,
    /// For a slot: its key if the scope were unknown.
    pub unscoped_key: Option<OverlapKey>,
}
