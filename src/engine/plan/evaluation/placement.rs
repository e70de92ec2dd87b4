//! Determines a provider configuration's *placement*: where it creates objects, such as the account
//! and region. Each part comes from the provider block if possible, and is otherwise inferred from
//! the [rows](gantrycd_identity::StateRow) in the stack's state.
//!
//! ```hcl
//! provider "aws" { region = "eu-west-1" }
//!
//! # In the state, this topic's ARN is arn:aws:sns:eu-west-1:111122223333:orders.
//! resource "aws_sns_topic" "orders" { name = "orders" }
//! resource "aws_sns_topic" "refunds" { name = "refunds" } # new
//! ```
//!
//! Here the provider block sets the region and the existing topic reveals the account, which lets
//! us predict the new topic's ARN before it is created.

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{
    Address, InstanceKey, LOCATION_ARGUMENTS, Mode, Placement, PlacementPart, ProviderRules,
    ResourceType, StateRow,
};
use gantrycd_inputs::config::{ProviderRef, provider_name};
use gantrycd_inputs::settings::ScopeSetting;
use gantrycd_language::eval::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::model::{Endpoint, ScopeKey};

use super::{BlockInstance, Evaluation, InstanceId, Repetition, ResolvedProviderBlock};

/// A provider configuration and what its block says about placement. Only built for providers that
/// have `ProviderRules`.
pub(crate) struct PlacedProvider {
    pub key: ProviderKey,
    pub source: String,
    pub rules: &'static ProviderRules,
    /// The parts of the placement that the provider block sets to known values.
    pub configured: Placement,
    /// Whether the block may point the provider at an endpoint outside its cloud, such as an
    /// emulator.
    pub may_be_emulated: bool,
    /// Whether the block may set a region or zone. If not, the environment chooses them.
    pub may_set_location: bool,
    /// The endpoint, for providers that are scoped to a cluster or server instead of an account.
    pub endpoint: Option<Endpoint>,
    /// The key for this configuration in the `scopes` setting. `None` for a block in a child
    /// module, unless it uses the same credentials as the root module's default configuration.
    pub(super) scope_key: Option<ScopeKey>,
    pub(super) setting: Option<ScopeSetting>,
    /// The cached result of `Evaluation::inherited_scope`, computed on first use.
    pub(super) inherited_scope: RefCell<Option<CommonValue>>,
}

/// Identifies a provider block by its module instance, its position in that module and its instance
/// key. `None` is the implicit configuration, which has no block.
type ProviderKey = Option<(InstanceId, usize, Option<InstanceKey>)>;

/// A provider reference, together with the module instance in which it is resolved.
type ProviderInModule = (InstanceId, ProviderRef);

/// A provider name and one part of its placement.
type PartKey = (&'static str, PlacementPart);

/// The value shared by a group of resource instances, or `None` if they have no value or disagree.
type CommonValue = Option<Arc<str>>;

#[derive(Default)]
pub(super) struct PlacementCache {
    providers: RefCell<FxHashMap<ProviderInModule, Option<Rc<PlacedProvider>>>>,
    /// The same configurations keyed by provider block, since many modules share one block.
    blocks: RefCell<FxHashMap<ProviderKey, Rc<PlacedProvider>>>,
    /// The default tags that each provider configuration applies to its resources.
    pub(super) inherited_tags: RefCell<FxHashMap<ProviderKey, Option<Value>>>,
    of_stack: RefCell<FxHashMap<PartKey, CommonValue>>,
    by_provider: RefCell<FxHashMap<PartKey, FxHashMap<ProviderKey, CommonValue>>>,
    /// The resource types for which some instance in the state records its scope.
    pub(super) types_with_scope: OnceCell<FxHashSet<ArcStr>>,
}

impl<'a> Evaluation<'a> {
    /// Returns the provider configuration that a resource uses, or `None` if it is unknown or the
    /// provider has no `ProviderRules`.
    pub(crate) fn placed_provider(&self, resource: &BlockInstance) -> Option<Rc<PlacedProvider>> {
        self.named_provider(resource.module_instance, &self.provider_of(resource)?)
    }

    /// Whether we have `ProviderRules` for a resource's provider, even if its configuration is
    /// unknown.
    pub(crate) fn has_provider_rules(&self, resource: &BlockInstance) -> bool {
        self.find_provider_rules(resource) == Some(true)
    }

    /// Like [`Self::has_provider_rules`], but returns `None` if the provider's source is unknown.
    pub(crate) fn find_provider_rules(&self, resource: &BlockInstance) -> Option<bool> {
        let module = &self.tree.nodes()[self.module_node(resource.module_instance)].module;
        let source = module.provider_source(&self.provider_of(resource)?.name)?;
        Some(ProviderRules::in_any_registry(&source).is_some())
    }

    /// Returns the provider configuration for a resource address. If no block declares the address,
    /// this falls back to the root module's default configuration.
    pub(crate) fn provider_at(&self, address: &Address) -> Option<Rc<PlacedProvider>> {
        if let Some(resource) = self.resource_at(address) {
            return self.placed_provider(&resource);
        }
        let default = ProviderRules::for_type(&address.resource_type).name;
        self.named_provider(InstanceId::ROOT, &ProviderRef::from_name(default))
    }

    /// Resolves a provider reference, such as `aws.dns`, within a module instance. The result is
    /// cached.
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
        // Cache `None` first, so that a cyclic provider configuration terminates.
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
        let serving = self.resolve_provider_block(instance, Some(wanted));
        let key = self.provider_key(&serving)?;
        if let Some(known) = self.placements.blocks.borrow().get(&key)
            && known.source == source
        {
            return Some(known.clone());
        }
        let (configured, may_be_emulated) = match &serving {
            ResolvedProviderBlock::Known(it) => (
                self.configured_placement(rules, it),
                self.may_use_custom_endpoint(rules, it),
            ),
            ResolvedProviderBlock::Implicit | ResolvedProviderBlock::Unknown => {
                (Placement::default(), false)
            }
        };
        let may_set_location = match &serving {
            ResolvedProviderBlock::Known(it) => {
                let mut names = LOCATION_ARGUMENTS.iter();
                !it.block.is_complete() || names.any(|name| it.block.attribute(name).is_some())
            }
            ResolvedProviderBlock::Implicit => false,
            ResolvedProviderBlock::Unknown => true,
        };
        let (scope_key, setting) = self.find_scope_setting(rules, &source, &serving);
        let provider = Rc::new(PlacedProvider {
            key: key.clone(),
            source,
            rules,
            configured,
            may_be_emulated,
            may_set_location,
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
                Some((keyword, name)) => self.nested_glob(block, keyword, name),
                None => self.argument(block, name),
            })
    }

    /// Evaluates an argument in a nested block, with `*` for each unknown part of a string. That
    /// reveals the account in `"arn:aws:iam::111122223333:role/${var.role}"`.
    fn nested_glob(&self, provider: &BlockInstance, keyword: &str, name: &str) -> Value {
        let value = self.nested_argument(provider, keyword, name);
        match value.known_parts() {
            Some(text) => Value::text(&text.to_glob()).with_marks(value.marks),
            None => value,
        }
    }

    /// Returns one part of a provider configuration's placement, ignoring the `scopes` setting. A
    /// value in the provider block takes precedence. Otherwise, the configuration's resource
    /// instances in the state must all agree on one.
    pub(crate) fn placement_from_block_or_state(
        &self,
        provider: &PlacedProvider,
        part: PlacementPart,
    ) -> Option<Arc<str>> {
        if let Some(value) = self.stack_wide_placement(provider, part) {
            return Some(value);
        }
        let cache = &self.placements.by_provider;
        let key = (provider.rules.name, part);
        if !cache.borrow().contains_key(&key) {
            // Identifying a provider block may itself require a placement, so cache an empty map
            // first to break the cycle.
            cache.borrow_mut().insert(key, FxHashMap::default());
            self.recorded_values(provider.rules, part).next()?;
            let values = self.values_by_provider(provider.rules, part);
            cache.borrow_mut().insert(key, values);
        }
        cache.borrow().get(&key)?.get(&provider.key)?.clone()
    }

    /// A cheaper version of [`Self::placement_from_block_or_state`] that uses just the provider
    /// block and values that hold for the whole stack. It doesn't resolve the provider
    /// configuration of every resource instance.
    pub(super) fn stack_wide_placement(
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
        // A resource's argument may itself depend on the placement, so cache `None` first to break
        // the cycle.
        cache.borrow_mut().insert(key, None);
        let value = self.value_of_stack(provider.rules, part);
        cache.borrow_mut().insert(key, value.clone());
        value
    }

    /// Infers a placement value for the whole stack, if all of the provider's resource instances in
    /// the state agree. Except for the partition, this requires that the provider has a single
    /// configuration.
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

    /// Returns the block of a resource instance in the state, provided that it is known to inherit
    /// `part` from its provider instead of overriding it.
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

    /// Whether the root module's default configuration is this provider's only one. Any provider
    /// block in a child module makes this false.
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

    /// Lists all configurations of a provider, or returns `None` if a child module declares any
    /// provider block.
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
            if let Some(key) = self.provider_key(
                &self.resolve_provider_block(resource.module_instance, wanted.as_ref()),
            ) {
                let common = values.entry(key).or_insert_with(|| Some(value.into()));
                common.take_if(|common| **common != *value);
            }
        }
        // Discard a value that a provider block in the root module sets explicitly. The resources
        // may have been created through that block and then switched to another configuration by an
        // edit.
        for block in self.tree.root_module().providers() {
            let named = self
                .configured_placement(rules, &self.block_instance(InstanceId::ROOT, block, &None));
            values.retain(|_, value| value.as_ref() != named.get(part));
        }
        values
    }

    /// Iterates over the provider's resource instances in the state that reveal `part` of their
    /// placement, paired with its value.
    fn recorded_values(
        &self,
        rules: &'static ProviderRules,
        part: PlacementPart,
    ) -> impl Iterator<Item = (&'a StateRow, &'a str)> {
        let rows = self.stack.records().map(|record| &record.row);
        // Ignore assumed state, which is predicted from the base revision. Its placement comes from
        // provider blocks that may no longer exist.
        let rows = rows.take_while(|_| self.stack.assumed.is_none());
        rows.filter(|row| rules.has_source(&row.provider))
            .filter_map(move |row| Some((row, rules.behavior.recorded_placement(row, part)?)))
    }

    /// Identifies one instance of a provider block. Returns `None` if the block or its instance is
    /// unknown.
    fn provider_key(&self, serving: &ResolvedProviderBlock) -> Option<ProviderKey> {
        match serving {
            ResolvedProviderBlock::Known(provider)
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
            ResolvedProviderBlock::Implicit => Some(None),
            _ => None,
        }
    }
}
