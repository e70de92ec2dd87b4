//! Reads the blocks in `configuration`, and which provider configuration serves each resource
//! block.

use arcstr::ArcStr;
use gantrycd_identity::{Address, Mode};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::state::json_stream::{JsonStream, StreamError};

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
        let mut steps = address.module.steps().iter();
        let module = steps.try_fold(self, |module, (call, _)| module.calls.get(&**call))?;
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

    /// Reads the configuration, a module call or a module.
    pub(super) fn read(json: &mut JsonStream) -> Result<Self, StreamError> {
        let mut keys = Self::default();
        json.for_each_key(|json, key| match key {
            b"root_module" | b"module" => Self::read(json).map(|module| keys = module),
            b"resources" => json.for_each_element(|json| keys.read_resource(json)),
            b"outputs" => json.for_each_key(|json, name| {
                keys.outputs.insert(String::from_utf8_lossy(name).into());
                json.skip()
            }),
            b"module_calls" => json.for_each_key(|json, name| {
                keys.calls
                    .insert(String::from_utf8_lossy(name).into(), Self::read(json)?);
                Ok(())
            }),
            _ => json.skip(),
        })?;
        Ok(keys)
    }

    fn read_resource(&mut self, json: &mut JsonStream) -> Result<(), StreamError> {
        let (mut address, mut provider) = (None, None);
        json.for_each_key(|json, key| match key {
            b"address" => json.parse().map(|text| address = text),
            b"provider_config_key" => json.parse().map(|text| provider = text),
            _ => json.skip(),
        })?;
        self.resources.extend(address.zip(provider));
        Ok(())
    }
}
