//! Finds the placement of a provider configuration, such as its account and its region. Each part
//! comes from the provider block, or else from the resources in the state.
//!
//! ```hcl
//! provider "aws" { region = "eu-west-1" }
//!
//! # The state has arn:aws:sns:eu-west-1:111122223333:orders.
//! resource "aws_sns_topic" "orders" { name = "orders" }
//! resource "aws_sns_topic" "refunds" { name = "refunds" } # new
//! ```
//!
//! The block gives the region, and the applied topic shows the account. So the ARN of the new topic
//! is known before its apply.

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{
    Address, InstanceKey, Mode, Placement, PlacementPart, ProviderRules, ResourceType, StateRow,
};
use gantrycd_inputs::config::{ProviderRef, provider_name};
use gantrycd_inputs::settings::ScopeSetting;
use gantrycd_language::eval::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::model::{Endpoint, ScopeKey};

use super::{BlockInstance, Evaluation, InstanceId, Repetition, ServingBlock};

/// A configuration of a provider that has rules.
pub(crate) struct PlacedProvider {
    pub key: ProviderKey,
    pub source: String,
    pub rules: &'static ProviderRules,
    /// The parts that its block sets to known values.
    pub configured: Placement,
    /// Whether an endpoint may be outside of its cloud.
    pub may_be_emulated: bool,
    /// `None` unless its scope is a cluster or a server.
    pub endpoint: Option<Endpoint>,
    /// `None` for a block of a called module.
    pub(super) scope_key: Option<ScopeKey>,
    pub(super) setting: Option<ScopeSetting>,
    /// Set when it is first needed.
    pub(super) inherited_scope: RefCell<Option<CommonValue>>,
}

/// The module instance, position and key of a provider block. `None` without a block.
type ProviderKey = Option<(InstanceId, usize, Option<InstanceKey>)>;

/// A module instance, and a reference to a provider in it.
type ProviderInModule = (InstanceId, ProviderRef);

/// The name of a provider, and a part of its placement.
type PartKey = (&'static str, PlacementPart);

/// The value on which some rows agree. `None` if they have none, or several.
type CommonValue = Option<Arc<str>>;

#[derive(Default)]
pub(super) struct PlacementCache {
    providers: RefCell<FxHashMap<ProviderInModule, Option<Rc<PlacedProvider>>>>,
    /// The same configurations by their block. Many modules use one.
    blocks: RefCell<FxHashMap<ProviderKey, Rc<PlacedProvider>>>,
    /// The tags that each configuration gives to all its resources.
    pub(super) inherited_tags: RefCell<FxHashMap<ProviderKey, Option<Value>>>,
    of_stack: RefCell<FxHashMap<PartKey, CommonValue>>,
    by_provider: RefCell<FxHashMap<PartKey, FxHashMap<ProviderKey, CommonValue>>>,
    /// The types of the rows that show their scope.
    pub(super) types_with_scope: OnceCell<FxHashSet<ArcStr>>,
}

impl<'a> Evaluation<'a> {
    /// The configuration that serves a resource. `None` if it is unknown, or has no rules.
    pub(crate) fn placed_provider(&self, resource: &BlockInstance) -> Option<Rc<PlacedProvider>> {
        self.named_provider(resource.module_instance, &self.provider_of(resource)?)
    }

    /// Whether the provider of a resource has rules. Its configuration can be unknown.
    pub(crate) fn has_provider_rules(&self, resource: &BlockInstance) -> bool {
        let module = &self.tree.nodes()[self.module_node(resource.module_instance)].module;
        let source = self
            .provider_of(resource)
            .and_then(|provider| module.provider_source(&provider.name));
        source.is_some_and(|source| ProviderRules::in_any_registry(&source).is_some())
    }

    /// The configuration for an address. Without a block, it is the default configuration of the
    /// root module.
    pub(crate) fn provider_at(&self, address: &Address) -> Option<Rc<PlacedProvider>> {
        if let Some(resource) = self.resource_at(address) {
            return self.placed_provider(&resource);
        }
        let default = ProviderRules::for_type(&address.resource_type).name;
        self.named_provider(InstanceId::ROOT, &ProviderRef::from_name(default))
    }

    /// The configuration that a reference in a module instance leads to.
    pub(crate) fn named_provider(
        &self,
        instance: InstanceId,
        wanted: &ProviderRef,
    ) -> Option<Rc<PlacedProvider>> {
        let key = (instance, wanted.clone());
        let cache = &self.placements.providers;
        if let Some(known) = cache.borrow().get(&key) {
            return known.clone();
        }
        // Marks the configuration while it is evaluated, so that a cycle ends here.
        cache.borrow_mut().insert(key.clone(), None);
        let provider = self.read_provider(key.0, &key.1);
        cache.borrow_mut().insert(key, provider.clone());
        provider
    }

    pub(crate) fn read_provider(
        &self,
        instance: InstanceId,
        wanted: &ProviderRef,
    ) -> Option<Rc<PlacedProvider>> {
        let module = &self.tree.nodes()[self.module_node(instance)].module;
        let source = module.provider_source(&wanted.name)?;
        let rules = ProviderRules::in_any_registry(&source)?;
        let serving = self.serving_block(instance, Some(wanted));
        let key = self.provider_key(&serving)?;
        if let Some(known) = self.placements.blocks.borrow().get(&key)
            && known.source == source
        {
            return Some(known.clone());
        }
        let (configured, may_be_emulated) = match &serving {
            ServingBlock::Known(it) => (
                self.configured_placement(rules, it),
                self.may_leave_cloud(rules, it),
            ),
            ServingBlock::Implicit | ServingBlock::Unknown => (Placement::default(), false),
        };
        let (scope_key, setting) = self.find_scope_setting(rules, &source, &serving);
        let provider = Rc::new(PlacedProvider {
            key: key.clone(),
            source,
            rules,
            configured,
            may_be_emulated,
            endpoint: rules
                .endpoint()
                .map(|it| self.find_endpoint(it, &serving, setting.as_ref())),
            scope_key,
            setting,
            inherited_scope: RefCell::default(),
        });
        self.placements
            .blocks
            .borrow_mut()
            .insert(key, provider.clone());
        Some(provider)
    }

    fn configured_placement(&self, rules: &ProviderRules, block: &BlockInstance) -> Placement {
        rules
            .behavior
            .configured_placement(&|name| match name.split_once('.') {
                Some((keyword, name)) => self.nested_argument(block, keyword, name),
                None => self.argument(block, name),
            })
    }

    /// A part of the placement: the configured one, else the only one in the provider's rows.
    pub(crate) fn shown_placement(
        &self,
        provider: &PlacedProvider,
        part: PlacementPart,
    ) -> Option<Arc<str>> {
        if let Some(value) = self.evident_placement(provider, part) {
            return Some(value);
        }
        let cache = &self.placements.by_provider;
        let key = (provider.rules.name, part);
        if !cache.borrow().contains_key(&key) {
            // The key of a provider may depend on a placement. Such a cycle ends here.
            cache.borrow_mut().insert(key, FxHashMap::default());
            self.recorded_values(provider.rules, part).next()?;
            let values = self.values_by_provider(provider.rules, part);
            cache.borrow_mut().insert(key, values);
        }
        cache.borrow().get(&key)?.get(&provider.key)?.clone()
    }

    /// Finds a part of the placement like [`Self::shown_placement`], but only if the result does
    /// not need the block of every row.
    pub(super) fn evident_placement(
        &self,
        provider: &PlacedProvider,
        part: PlacementPart,
    ) -> Option<Arc<str>> {
        if let Some(configured) = provider.configured.get(part) {
            return Some(configured.clone());
        }
        let cache = &self.placements.of_stack;
        let key = (provider.rules.name, part);
        if let Some(known) = cache.borrow().get(&key) {
            return known.clone();
        }
        // The argument of a resource may depend on the placement. Such a cycle ends here.
        cache.borrow_mut().insert(key, None);
        let value = self.value_of_stack(provider.rules, part);
        cache.borrow_mut().insert(key, value.clone());
        value
    }

    /// The value that holds for the whole stack.
    fn value_of_stack(&self, rules: &'static ProviderRules, part: PlacementPart) -> CommonValue {
        if part != PlacementPart::Partition && !self.has_one_configuration(rules) {
            return None;
        }
        let value = self.value_of_state(rules, part)?;
        if rules.behavior.placement_argument(part).is_none() {
            return Some(value);
        }
        self.recorded_values(rules, part)
            .any(|(row, _)| self.inheriting_block(rules, row, part).is_some())
            .then_some(value)
    }

    fn value_of_state(&self, rules: &'static ProviderRules, part: PlacementPart) -> CommonValue {
        let mut known = self.stack.state_placement.lock();
        let value = known.entry((rules.name, part)).or_insert_with(|| {
            let mut values = self.recorded_values(rules, part).map(|(_, value)| value);
            let first = values.next()?;
            values.all(|other| other == first).then(|| first.into())
        });
        value.clone()
    }

    /// The block of a row, if it certainly takes this part of its placement from its provider.
    pub(super) fn inheriting_block(
        &self,
        rules: &ProviderRules,
        row: &StateRow,
        part: PlacementPart,
    ) -> Option<BlockInstance<'a>> {
        let resource = self.resource_at(&row.address)?;
        let argument = rules.behavior.placement_argument(part);
        let overrides = match row.address.mode {
            Mode::Managed => argument.as_slice(),
            Mode::Data => {
                &ResourceType::find(&row.address.resource_type)
                    .placement
                    .as_ref()?
                    .selectors
            }
        };
        let inherits = overrides
            .iter()
            .all(|name| self.argument(&resource, name).is_null());
        inherits.then_some(resource)
    }

    /// Whether the default configuration of the root module is the only one.
    fn has_one_configuration(&self, rules: &ProviderRules) -> bool {
        self.tree.nodes().iter().all(|node| {
            node.module.providers().iter().all(|provider| {
                let source = node.module.provider_source(provider_name(provider));
                let is_default = provider.attribute("alias").is_none();
                node.caller.is_none()
                    && (is_default || source.is_some_and(|it| !rules.has_source(&it)))
            })
        })
    }

    /// All configurations of a provider. `None` if a called module has its own.
    pub(crate) fn root_configurations(&self, rules: &ProviderRules) -> Option<Vec<ProviderRef>> {
        let (root, called) = self.tree.nodes().split_first()?;
        if called
            .iter()
            .any(|node| !node.module.providers().is_empty())
        {
            return None;
        }
        let mut configurations = vec![ProviderRef::from_name(rules.name)];
        for block in root.module.providers() {
            let name = provider_name(block);
            if rules.has_source(&root.module.provider_source(name)?) {
                let alias = self.argument(
                    &self.block_instance(InstanceId::ROOT, block, &None),
                    "alias",
                );
                configurations.push(ProviderRef {
                    alias: alias.as_text().map(Into::into),
                    ..ProviderRef::from_name(name)
                });
            }
        }
        Some(configurations)
    }

    fn values_by_provider(
        &self,
        rules: &'static ProviderRules,
        part: PlacementPart,
    ) -> FxHashMap<ProviderKey, CommonValue> {
        let mut values: FxHashMap<_, CommonValue> = FxHashMap::default();
        for (row, value) in self.recorded_values(rules, part) {
            let Some(resource) = self.inheriting_block(rules, row, part) else {
                continue;
            };
            let wanted = self.provider_of(&resource);
            if let Some(key) =
                self.provider_key(&self.serving_block(resource.module_instance, wanted.as_ref()))
            {
                let common = values.entry(key).or_insert_with(|| Some(value.into()));
                common.take_if(|common| **common != *value);
            }
        }
        // Ignores a value that a root provider block names. An edit may have moved that block's
        // rows to another provider configuration.
        for block in self.tree.root_module().providers() {
            let named = self
                .configured_placement(rules, &self.block_instance(InstanceId::ROOT, block, &None));
            values.retain(|_, value| value.as_ref() != named.get(part));
        }
        values
    }

    /// The rows of a provider that show a part of their placement, with its value.
    fn recorded_values(
        &self,
        rules: &'static ProviderRules,
        part: PlacementPart,
    ) -> impl Iterator<Item = (&'a StateRow, &'a str)> {
        let rows = self.stack.records().map(|record| &record.row);
        // An assumed row has the placement of a provider block that may be gone.
        let rows = rows.take_while(|_| self.stack.assumed.is_none());
        rows.filter(|row| rules.has_source(&row.provider))
            .filter_map(move |row| Some((row, rules.behavior.recorded_placement(row, part)?)))
    }

    /// Identifies one instance of a provider block. Returns `None` if the block or its instance is
    /// unknown.
    fn provider_key(&self, serving: &ServingBlock) -> Option<ProviderKey> {
        match serving {
            ServingBlock::Known(provider)
                if !matches!(provider.repetition, Repetition::Unknown) =>
            {
                let instance = provider.module_instance;
                let key = provider.repetition.key();
                let module = &self.tree.nodes()[self.module_node(instance)].module;
                let position = module
                    .providers()
                    .iter()
                    .position(|block| std::ptr::eq(block, provider.block))?;
                Some(Some((instance, position, key.cloned())))
            }
            ServingBlock::Implicit => Some(None),
            _ => None,
        }
    }
}
