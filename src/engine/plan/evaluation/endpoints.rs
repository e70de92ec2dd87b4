//! Evaluates the custom API endpoints in provider blocks, to detect providers that don't talk to
//! the real cloud.
//!
//! ```hcl
//! provider "aws" {
//!   endpoints { s3 = "http://localhost:4566" }
//! }
//! ```
//!
//! This provider talks to an emulator such as LocalStack. Its buckets can have the same ARNs as
//! real buckets, even though they are separate objects.

use std::sync::Arc;

use gantrycd_identity::{Address, EndpointKind, EndpointRules, ProviderRules};
use gantrycd_inputs::config::{Argument, ProviderRef, provider_name};
use gantrycd_language::eval::{Location, Value};

use super::{BlockInstance, Evaluation, InstanceId, ResolvedProviderBlock};

impl Evaluation<'_> {
    /// Finds the first endpoint in a provider block that points to an emulator, and returns its
    /// address along with the location that defines it.
    pub(crate) fn find_emulator(
        &self,
        source: &str,
        provider: &BlockInstance,
    ) -> Option<(Arc<str>, Location)> {
        let rules = ProviderRules::behavior_for(source).endpoints()?;
        let mut addresses = self.endpoint_addresses(rules, provider);
        addresses.retain(|address| rules.classify(address) == EndpointKind::Emulator);
        addresses
            .into_iter()
            .find_map(|address| Some((address.to_visible_text()?, address.origin?.location)))
    }

    /// Whether a provider block may talk to a server other than the real cloud.
    pub(super) fn may_use_custom_endpoint(
        &self,
        rules: &ProviderRules,
        provider: &BlockInstance,
    ) -> bool {
        rules.behavior.endpoints().is_some_and(|rules| {
            let addresses = self.endpoint_addresses(rules, provider);
            addresses
                .iter()
                .any(|address| rules.classify(address) != EndpointKind::Cloud)
        })
    }

    /// Whether any of the stack's blocks for a provider may talk to a server other than the real
    /// cloud.
    pub(crate) fn may_use_emulator(&self, rules: &ProviderRules) -> bool {
        self.tree.nodes().iter_enumerated().any(|(id, node)| {
            node.module.providers().iter().any(|block| {
                let source = node.module.provider_source(provider_name(block));
                source.is_some_and(|source| rules.has_source(&source))
                    && self.may_use_custom_endpoint(
                        rules,
                        &self.block_instance(self.any_instance(id), block, &None),
                    )
            })
        })
    }

    /// Whether the object at `address` may be on a custom server whose IDs the identity rules
    /// reject. An address without a `resource` block uses the root module's default provider
    /// configuration.
    pub(crate) fn may_be_in_other_cloud(&self, address: &Address) -> bool {
        let rules = ProviderRules::for_type(&address.resource_type);
        let (instance, wanted) = match self.resource_at(address) {
            Some(resource) => (resource.module_instance, self.provider_of(&resource)),
            None => (InstanceId::ROOT, Some(ProviderRef::from_name(rules.name))),
        };
        let ResolvedProviderBlock::Known(provider) =
            self.resolve_provider_block(instance, wanted.as_ref())
        else {
            return false;
        };
        let endpoints = rules.behavior.endpoints();
        endpoints.is_some_and(|it| it.refuses_other_ids)
            && self.may_use_custom_endpoint(rules, &provider)
    }

    /// Evaluates a provider block's endpoint addresses: those in arguments first, then those in
    /// nested blocks. A `dynamic` block that may generate a block adds one unknown address.
    fn endpoint_addresses(&self, rules: &EndpointRules, provider: &BlockInstance) -> Vec<Value> {
        let mut names = provider.block.attribute_names();
        names.retain(|name| (rules.is_endpoint_argument)(name));
        let mut addresses: Vec<_> = names
            .iter()
            .map(|name| self.argument(provider, name))
            .collect();
        if let Some(keyword) = rules.block {
            for (file, block) in provider.block.blocks(keyword) {
                addresses.extend(block.body.attributes.iter().map(|attribute| {
                    let argument = Argument {
                        file,
                        value: attribute.value.clone(),
                    };
                    self.evaluate(provider.module_instance, &provider.repetition, argument)
                }));
                addresses.extend((!block.body.errors.is_empty()).then(Value::unknown));
            }
            if !provider.block.dynamic_blocks(keyword).is_empty()
                && !self.argument_or_blocks(provider, keyword).is_null()
            {
                addresses.push(Value::unknown());
            }
        }
        addresses
    }
}
