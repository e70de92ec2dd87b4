//! Reads the `configuration` section of a JSON plan: which resources, outputs and module calls were
//! declared, and which provider configuration each resource uses.
//!
//! The entries in `resource_changes` only name the provider. We need the specific configuration,
//! such as `aws.europe`, to tell which account and region a resource deploys to.

use arcstr::ArcStr;
use gantrycd_identity::{Address, Mode};
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Deserialize;
use serde::de::IgnoredAny;

/// The provider configuration key, such as `aws.europe`, of each resource block in a module and in
/// the modules it calls.
#[derive(Debug, Default)]
pub struct ProviderKeys {
    /// The provider configuration keys, by the block's address within its module.
    resources: FxHashMap<String, ArcStr>,
    calls: FxHashMap<String, ProviderKeys>,
    /// The names of the module's `output` blocks.
    pub(crate) outputs: FxHashSet<String>,
}

impl ProviderKeys {
    /// Returns a resource's provider configuration key, or `None` if the plan's configuration has
    /// no block for it.
    pub fn get(&self, address: &Address) -> Option<&ArcStr> {
        let module = address
            .module
            .steps()
            .iter()
            .try_fold(self, |module, (call, _)| module.calls.get(&**call))?;
        let prefix = if address.mode == Mode::Data {
            "data."
        } else {
            ""
        };
        module
            .resources
            .get(&[prefix, &address.resource_type, ".", &address.name].concat())
    }

    /// Iterates over the addresses of the resource blocks and module calls directly in this module.
    pub(crate) fn blocks(&self) -> impl Iterator<Item = String> {
        let calls = self.calls.keys().map(|name| format!("module.{name}"));
        self.resources.keys().cloned().chain(calls)
    }

    /// Returns the keys for the module call with the given name.
    pub(crate) fn call(&self, name: &str) -> Option<&Self> {
        self.calls.get(name)
    }
}

/// An entry in `module_calls`, or the top-level `configuration` object.
#[derive(Default, Deserialize)]
pub(super) struct CallEntry {
    #[serde(alias = "root_module")]
    module: Option<ModuleEntry>,
}

#[derive(Default, Deserialize)]
struct ModuleEntry {
    resources: Option<Vec<BlockEntry>>,
    outputs: Option<FxHashMap<String, IgnoredAny>>,
    module_calls: Option<FxHashMap<String, CallEntry>>,
}

#[derive(Deserialize)]
struct BlockEntry {
    address: Option<String>,
    provider_config_key: Option<ArcStr>,
}

impl CallEntry {
    pub(super) fn into_keys(self) -> ProviderKeys {
        let module = self.module.unwrap_or_default();
        let blocks = module.resources.into_iter().flatten();
        let calls = module.module_calls.into_iter().flatten();
        ProviderKeys {
            resources: blocks
                .filter_map(|block| block.address.zip(block.provider_config_key))
                .collect(),
            calls: calls.map(|(name, call)| (name, call.into_keys())).collect(),
            outputs: module.outputs.unwrap_or_default().into_keys().collect(),
        }
    }
}
