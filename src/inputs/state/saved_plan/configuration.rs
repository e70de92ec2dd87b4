//! Reads the blocks in `configuration`, and which provider configuration serves each resource
//! block.

use arcstr::ArcStr;
use gantrycd_identity::{Address, Mode};
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Deserialize;
use serde::de::IgnoredAny;

/// The keys of provider configurations, such as `aws.europe`, for a module and its calls.
#[derive(Debug, Default)]
pub struct ProviderKeys {
    /// By the address of the block in its module.
    resources: FxHashMap<String, ArcStr>,
    calls: FxHashMap<String, ProviderKeys>,
    /// The names of the module's `output` blocks.
    pub(crate) outputs: FxHashSet<String>,
}

impl ProviderKeys {
    /// The key for a resource. `None` if the planned configuration has no block for it.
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

    /// The addresses of the module's own resource blocks and module calls.
    pub(crate) fn blocks(&self) -> impl Iterator<Item = String> {
        let calls = self.calls.keys().map(|name| format!("module.{name}"));
        self.resources.keys().cloned().chain(calls)
    }

    /// The keys of a called module.
    pub(crate) fn call(&self, name: &str) -> Option<&Self> {
        self.calls.get(name)
    }
}

/// A module call, or the whole configuration.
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
