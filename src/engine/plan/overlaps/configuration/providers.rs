//! Reads a resource's provider configuration, which is often needed to tell whether resources in
//! two stacks refer to the same object.
//!
//! ```hcl
//! provider "github" { owner = "acme" }
//! resource "github_repository" "shop" { name = "shop" }
//! ```
//!
//! Only the provider block shows that this repository is `acme/shop` and not another owner's
//! `shop`. The lookup still works after the `resource` block is deleted: it then uses the provider
//! configuration named in the state or saved plan, or a value that all candidate configurations
//! agree on.

use std::sync::Arc;

use gantrycd_identity::naming::id_prefixes;
use gantrycd_identity::overlap::{KeyValues, OverlapType, PROVIDER_ATTRIBUTE};
use gantrycd_identity::{Address, PlacementPart, ProviderRules};
use gantrycd_inputs::config::ProviderRef;

use crate::evaluation::{AddressTime, Evaluation, InstanceId, ResolvedProviderBlock};
use crate::model::{Endpoint, ResourceEndpoint};
use crate::overlaps::values;

use super::{StackConfiguration, are_known, read_path};

impl StackConfiguration<'_> {
    /// Evaluates an argument of the provider block that a resource uses. The result is empty if the
    /// provider is configured implicitly, without a block.
    pub(crate) fn provider_argument<'v>(&self, address: &Address, path: &str) -> KeyValues<'v> {
        self.prove(are_known, |evaluation| {
            let read = |instance, wanted: &ProviderRef| {
                Some(
                    match evaluation.resolve_provider_block(instance, Some(wanted)) {
                        ResolvedProviderBlock::Known(provider) => {
                            read_path(evaluation, &provider, path)
                        }
                        ResolvedProviderBlock::Implicit => KeyValues::new(),
                        ResolvedProviderBlock::Unknown => return None,
                    },
                )
            };
            self.read_provider(evaluation, address, read)
                .unwrap_or_else(values::unknown)
        })
    }

    /// Returns one part of a resource's placement, such as its account or region, from its provider
    /// configuration. An unknown account falls back to the label that the user gave its scope.
    pub(crate) fn placement(&self, address: &Address, part: PlacementPart) -> Option<Arc<str>> {
        if part == PlacementPart::Account
            && let Some(endpoint) = self.endpoint(address)
        {
            return endpoint.scope().cloned();
        }
        self.evaluations.prove(Option::is_some, |evaluation| {
            self.read_provider(evaluation, address, |instance, wanted| {
                let provider = evaluation.named_provider(instance, wanted)?;
                evaluation.placement(&provider, part).or_else(|| {
                    let label = || evaluation.label(&provider, &address.resource_type);
                    (part == PlacementPart::Account).then(label)?
                })
            })
        })
    }

    /// Returns the cluster or server that a resource's provider connects to, or `None` if the
    /// provider has another kind of scope, such as an AWS account.
    pub(crate) fn endpoint(&self, address: &Address) -> Option<Endpoint> {
        self.endpoint_at(address, AddressTime::Lasting)
    }

    /// Returns the ID of the cloud object that hosts a resource in the state, such as the EKS
    /// cluster of a Kubernetes namespace.
    pub(crate) fn host(&self, address: &Address) -> Option<Arc<str>> {
        // Try both evaluations, since the state can hide the address, for example in a sensitive
        // map.
        let scope = [AddressTime::Recorded, AddressTime::Lasting]
            .into_iter()
            .find_map(|time| self.endpoint_at(address, time)?.scope().cloned())?;
        (id_prefixes().any(|prefix| scope.starts_with(prefix))).then_some(scope)
    }

    fn endpoint_at(&self, address: &Address, time: AddressTime) -> Option<Endpoint> {
        ProviderRules::for_type(&address.resource_type).endpoint()?;
        let is_decided = |endpoint: &Endpoint| *endpoint != Endpoint::Unknown;
        let find = |evaluation: &Evaluation| {
            let read = |instance, wanted: &ProviderRef| {
                evaluation
                    .named_provider(instance, wanted)?
                    .endpoint
                    .clone()
            };
            self.read_provider(evaluation, address, read)
                .unwrap_or(Endpoint::Unknown)
        };
        let plain = Some(self.evaluations.prove(is_decided, find)).filter(is_decided);
        Some(plain.unwrap_or_else(|| {
            let [with_defaults, without_defaults] = self.with_addresses[time as usize]
                .get_or_init(|| self.evaluations.with_addresses(time));
            self.evaluations
                .prove_in(with_defaults, without_defaults, is_decided, find)
        }))
    }

    /// Returns a resource's endpoint, along with the `scopes` key that would identify it if that
    /// setting is missing.
    pub(crate) fn explain_endpoint(&self, address: &Address) -> Option<ResourceEndpoint> {
        let evaluation = self.evaluations.with_defaults;
        Some(ResourceEndpoint {
            endpoint: self.endpoint(address)?,
            missing_scope: self.read_provider(evaluation, address, |instance, wanted| {
                evaluation
                    .named_provider(instance, wanted)?
                    .missing_scope()
                    .cloned()
            }),
        })
    }

    /// Reads a value from a resource's provider configuration by calling `read` with a module
    /// instance and a provider reference.
    ///
    /// If the resource block is gone and we can't tell which configuration it used, all
    /// configurations of that provider in the root module must yield the same value.
    fn read_provider<T: PartialEq>(
        &self,
        evaluation: &Evaluation,
        address: &Address,
        read: impl Fn(InstanceId, &ProviderRef) -> Option<T>,
    ) -> Option<T> {
        if let Some(resource) = evaluation.resource_at(address) {
            return read(
                resource.module_instance,
                &evaluation.provider_of(&resource)?,
            );
        }
        let rules = ProviderRules::for_type(&address.resource_type);
        let configurations = match rules
            .endpoint()
            .and_then(|_| self.find_provider_key(address))
        {
            Some(key) => vec![ProviderRef::from_root_key(key)?],
            None => evaluation.root_configurations(rules)?,
        };
        let mut values = configurations
            .iter()
            .map(|wanted| read(InstanceId::ROOT, wanted));
        let first = values.next()??;
        values
            .all(|value| value.as_ref() == Some(&first))
            .then_some(first)
    }

    /// Looks up which provider configuration a resource without a block used, first in the saved
    /// plan and then in the state.
    fn find_provider_key(&self, address: &Address) -> Option<&str> {
        if let Some(key) = self
            .stack
            .saved_plan()
            .and_then(|it| it.provider_keys.get(address))
        {
            return Some(key);
        }
        let recorded = self.recorded_providers.get_or_init(|| {
            let records = match self.stack.stored_state() {
                Some(stored) if self.stack.plan.is_some() => stored.file.rows.unpack_all().iter(),
                _ => self.stack.records(),
            };
            let keys = records.filter_map(|record| {
                let key =
                    OverlapType::recorded_reference(&record.row.attributes, PROVIDER_ATTRIBUTE);
                Some((&record.row.address, key?))
            });
            keys.collect()
        });
        recorded.get(address).copied()
    }
}
