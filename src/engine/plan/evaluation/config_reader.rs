//! Evaluates the gantrycd tags on each resource and provider block. They declare a resource's
//! identity: the ID of its object, and the realm that distinguishes it from other objects with that
//! ID.
//!
//! ```hcl
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "localstack" }
//!   }
//! }
//! resource "aws_vpc" "main" { tags = { "gantrycd:resource-identity" = "net/main" } }
//! ```
//!
//! The VPC takes its ID from its own tag and inherits its realm from the provider. Only these two
//! tags are kept, along with keys that look like misspellings of them.

use std::sync::Arc;

use gantrycd_identity::{
    Address, DefaultTagsSyntax, IDENTITY_TAG, InstanceKey, LookalikeKey, REALM_TAG, TagScheme,
};
use gantrycd_inputs::config::{Argument, ConfigFile, MergedBlock, ProviderRef, provider_name};
use gantrycd_inputs::project::{ModuleTree, NodeId, ResourceId, RowId};
use gantrycd_language::eval::{KeyLookup, Value, ValueData, ValueEntry};
use gantrycd_language::syntax::{BlockId, Expression};
use rustc_hash::FxHashMap;

use crate::model::{
    IgnoredTags, ProviderConfig, ResolvedTagValue, ResourceConfig, SectionTags, ServingProvider,
    Tag, UnrecognizedKey,
};

use super::Evaluation;
use super::blocks::{BlockInstance, ResolvedProviderBlock};
use super::instances::{BlockInstances, InstanceId, Repetition};

/// Evaluates the tags in one stack, caching the results for provider blocks.
pub(crate) struct StackConfigReader<'a> {
    tree: &'a ModuleTree,
    evaluation: &'a Evaluation<'a>,
    provider_tags: FxHashMap<ProviderBlockKey, ProviderTags>,
    /// The provider configuration for each provider reference, keyed by module node and instance.
    serving_providers: FxHashMap<(NodeId, InstanceId, Option<ProviderRef>), Arc<ServingProvider>>,
    /// The same provider configurations keyed by block and provider source, so that module
    /// instances can share them.
    shared_providers: FxHashMap<(ProviderBlockKey, Option<String>), Arc<ServingProvider>>,
    /// The value shared by all resources without gantrycd tags.
    no_tags: Arc<SectionTags>,
    unknown_tags: Arc<SectionTags>,
    no_ignored_tags: Arc<IgnoredTags>,
}

/// Identifies an instance of a provider block by the module instance, the file's memory address,
/// the block's ID and the instance key.
type ProviderBlockKey = (InstanceId, usize, BlockId, Option<InstanceKey>);

fn provider_block_key(provider: &BlockInstance) -> ProviderBlockKey {
    let block = provider.block.base();
    let file = Arc::as_ptr(&block.file) as usize;
    let key = provider.repetition.key();
    (provider.module_instance, file, block.id(), key.cloned())
}

/// The tag settings that a provider block applies to all of its resources.
#[derive(Clone)]
struct ProviderTags {
    default_tags: Arc<SectionTags>,
    ignored_tags: Arc<IgnoredTags>,
}

impl<'a> StackConfigReader<'a> {
    pub(crate) fn new(tree: &'a ModuleTree, evaluation: &'a Evaluation<'a>) -> Self {
        Self {
            tree,
            evaluation,
            provider_tags: FxHashMap::default(),
            serving_providers: FxHashMap::default(),
            shared_providers: FxHashMap::default(),
            no_tags: Arc::new(SectionTags::ABSENT),
            unknown_tags: Arc::new(SectionTags::UNKNOWN),
            no_ignored_tags: Arc::default(),
        }
    }

    /// Evaluates the tags of the resource instance at `address`.
    pub(crate) fn resource_config(
        &mut self,
        resource_id: ResourceId,
        address: &Address,
        row: Option<RowId>,
    ) -> ResourceConfig {
        let instance = self.evaluation.find_instance(&address.module);
        let instance =
            instance.unwrap_or_else(|| self.evaluation.any_instance(resource_id.module_node));
        let resource = &self.tree.nodes()[resource_id.module_node]
            .module
            .resources()[resource_id.position()];
        let instance = self
            .evaluation
            .block_instance(instance, resource, &address.key);
        self.instance_config(resource_id, &instance, row)
    }

    /// Evaluates the tags of a resource instance that has already been looked up.
    pub(crate) fn instance_config(
        &mut self,
        resource_id: ResourceId,
        block: &BlockInstance,
        row: Option<RowId>,
    ) -> ResourceConfig {
        let resource = block.block;
        let instance = block.module_instance;
        let repetition = &block.repetition;
        let scheme = resource.tag_scheme();
        let own_tags = self.tags_argument(resource, (scheme.own, scheme), instance, repetition);
        let wanted = self.evaluation.provider_of(block);
        ResourceConfig {
            resource_id,
            row,
            scheme,
            own_tags,
            block_tags: self.block_tags(instance, repetition, resource).into(),
            provider: self.serving_provider(resource_id.module_node, instance, wanted),
        }
    }

    /// Evaluates the tag map in the argument `name` and extracts the gantrycd tags.
    fn tags_argument(
        &self,
        block: &MergedBlock,
        (name, scheme): (&str, &TagScheme),
        instance: InstanceId,
        repetition: &Repetition,
    ) -> Arc<SectionTags> {
        let is_ordinary = |key: &str| {
            !scheme.keys().contains(&key) && LookalikeKey::detect(key, scheme).is_none()
        };
        let are_ordinary = |tags: &_| self.evaluation.has_only_keys(instance, tags, &is_ordinary);
        match block.attribute(name) {
            Some(tags) if block.is_complete() && are_ordinary(&tags.value) => self.no_tags.clone(),
            Some(tags) => {
                let tags = self.evaluation.evaluate(instance, repetition, tags);
                let tags = SectionTags::from_map(&tags, scheme, self.evaluation);
                // Almost all resources have no gantrycd tags, so they share a single value.
                if tags.is_empty() {
                    self.no_tags.clone()
                } else {
                    Arc::new(tags)
                }
            }
            // A nested block with this name is either a mistake or means that the type has no such
            // argument, so the tags are unknown in that case.
            None if block.is_complete() && block.blocks(name).is_empty() => self.no_tags.clone(),
            None => self.unknown_tags.clone(),
        }
    }

    /// Returns the provider configuration that `wanted` refers to in a module instance.
    pub(crate) fn serving_provider(
        &mut self,
        node: NodeId,
        instance: InstanceId,
        wanted: Option<ProviderRef>,
    ) -> Arc<ServingProvider> {
        let key = (node, instance, wanted);
        if let Some(known) = self.serving_providers.get(&key) {
            return known.clone();
        }
        let provider = self.find_provider(node, instance, key.2.as_ref());
        self.serving_providers.insert(key, provider.clone());
        provider
    }

    fn find_provider(
        &mut self,
        node: NodeId,
        instance: InstanceId,
        wanted: Option<&ProviderRef>,
    ) -> Arc<ServingProvider> {
        let module = &self.tree.nodes()[node].module;
        let source = wanted.and_then(|it| module.provider_source(&it.name));
        let name = wanted.map_or("", |it| &it.name);
        let scheme = TagScheme::for_provider(source.as_deref().unwrap_or(name));
        let serve = |tags: ProviderTags, block| {
            Arc::new(ServingProvider {
                default_tags: tags.default_tags,
                block,
                ignored_tags: tags.ignored_tags,
                source: source.as_deref().map(Into::into),
            })
        };
        match self.evaluation.resolve_provider_block(instance, wanted) {
            // Unknown `default_tags` already account for any tag that may be ignored.
            ResolvedProviderBlock::Unknown if scheme.defaults != DefaultTagsSyntax::None => {
                serve(self.tags_without_block(self.unknown_tags.clone()), None)
            }
            ResolvedProviderBlock::Unknown | ResolvedProviderBlock::Implicit => {
                serve(self.tags_without_block(self.no_tags.clone()), None)
            }
            ResolvedProviderBlock::Known(provider) => {
                let tags = self.provider_tags(scheme, &provider);
                let key = (provider_block_key(&provider), source.clone());
                let shared = self.shared_providers.entry(key);
                shared
                    .or_insert_with(|| serve(tags, Some(provider.block.base().clone())))
                    .clone()
            }
        }
    }

    fn tags_without_block(&self, default: Arc<SectionTags>) -> ProviderTags {
        ProviderTags {
            default_tags: default,
            ignored_tags: self.no_ignored_tags.clone(),
        }
    }

    /// Evaluates the `default_tags` and `ignore_tags` of a provider block instance.
    fn provider_tags(&mut self, scheme: &TagScheme, provider: &BlockInstance) -> ProviderTags {
        let key = provider_block_key(provider);
        if let Some(known) = self.provider_tags.get(&key) {
            return known.clone();
        }
        let argument = |keyword, name| self.evaluation.nested_argument(provider, keyword, name);
        if scheme.defaults == DefaultTagsSyntax::None {
            return self.tags_without_block(self.no_tags.clone());
        }
        let default_tags = self.evaluation.default_tags(provider, scheme);
        // The provider writes sensitive default tags to the state in plain text.
        let default_tags = default_tags.to_nonsensitive();
        let [keys, prefixes] = ["keys", "key_prefixes"].map(|it| argument("ignore_tags", it));
        let mut default_tags = SectionTags::from_map(&default_tags, scheme, self.evaluation);
        if scheme.drops_empty_defaults && default_tags.identity.text() == Some("") {
            // An empty default tag never reaches the state, so it doesn't opt the resource out of
            // having an identity.
            default_tags.identity.value = ResolvedTagValue::Absent;
        }
        let sections = ProviderTags {
            default_tags: Arc::new(default_tags),
            ignored_tags: Arc::new(IgnoredTags::new(&keys, &prefixes)),
        };
        self.provider_tags.insert(key, sections.clone());
        sections
    }

    /// Evaluates every instance of every provider block in a module.
    pub(crate) fn provider_configs(&mut self, node: NodeId) -> Vec<ProviderConfig> {
        let mut configs = Vec::new();
        let module = &self.tree.nodes()[node].module;
        for provider in module.providers() {
            let instance = self.evaluation.any_instance(node);
            let source = module.provider_source(provider_name(provider));
            let source: Option<Arc<str>> = source.map(Into::into);
            let scheme =
                TagScheme::for_provider(source.as_deref().unwrap_or(provider_name(provider)));
            let each = match self.evaluation.block_instances(instance, provider) {
                BlockInstances::Known(each) => each.all.to_vec(),
                BlockInstances::Unknown => vec![Repetition::Unknown],
            };
            for repetition in &each {
                let block = BlockInstance {
                    block: provider,
                    module_instance: instance,
                    repetition: repetition.clone(),
                };
                let sections = self.provider_tags(scheme, &block);
                configs.push(ProviderConfig {
                    module_node: node,
                    block: provider.base().clone(),
                    scheme,
                    default_tags: sections.default_tags,
                    ignored_tags: sections.ignored_tags,
                    emulator: source
                        .as_ref()
                        .and_then(|it| self.evaluation.find_emulator(it, &block)),
                    source: source.clone(),
                });
            }
        }
        configs
    }

    /// Finds the gantrycd tags in nested `tag` and `tags` blocks, including `dynamic` ones.
    fn block_tags(
        &self,
        instance: InstanceId,
        repetition: &Repetition,
        resource: &MergedBlock,
    ) -> Vec<(&'static str, Tag)> {
        if !resource.has_blocks(&["tag", "tags"]) {
            return Vec::new();
        }
        let evaluate = |file: &Arc<ConfigFile>, value: &Arc<Expression>| {
            let value = value.clone();
            let argument = Argument { file, value };
            self.evaluation.evaluate(instance, repetition, argument)
        };
        let mut maps = Vec::new();
        for keyword in ["tag", "tags"] {
            for (file, block) in resource.blocks(keyword) {
                maps.extend(single_tag_map(|name| {
                    Some(evaluate(file, block.body.attribute(name)?))
                }));
            }
            for (file, block) in resource.dynamic_blocks(keyword) {
                let Some(each) = block.body.attribute("for_each") else {
                    continue;
                };
                let each = evaluate(file, each);
                // `for_each` may be a list of objects that each describe one tag.
                for element in each.elements() {
                    let tag = single_tag_map(|name| element.entry_value(name).cloned());
                    maps.extend(tag.map(|it| it.with_marks(each.marks | element.marks)));
                }
                maps.push(each);
            }
        }
        let tags = maps.iter().flat_map(|map| {
            [IDENTITY_TAG, REALM_TAG].map(|key| (key, Tag::from_map(map, key, self.evaluation)))
        });
        tags.filter(|(_, tag)| tag.key.is_some()).collect()
    }
}

/// Builds a one-entry map from a tag that is written as separate `key` and `value` arguments.
fn single_tag_map(argument: impl Fn(&str) -> Option<Value>) -> Option<Value> {
    let key = argument("key")?;
    Some(Value::object(vec![ValueEntry {
        key: key.as_text()?.into(),
        key_location: key.origin.map(|origin| origin.location),
        value: argument("value").unwrap_or_else(Value::unknown),
    }]))
}

impl UnrecognizedKey {
    fn from_entry(entry: &ValueEntry, scheme: &TagScheme) -> Option<Self> {
        Some(Self {
            intended_key: LookalikeKey::detect(&entry.key, scheme)?.intended,
            location: entry.key_location.clone()?,
            key: entry.key.clone(),
        })
    }
}

impl Tag {
    fn from_map(tags: &Value, key: &str, evaluation: &Evaluation) -> Self {
        let unknown = |marks| ResolvedTagValue::Unknown(evaluation.unknown_references(marks));
        let entry = match tags.get(key) {
            KeyLookup::Entry(entry) => entry,
            KeyLookup::Absent => return Self::without_key(ResolvedTagValue::Absent),
            KeyLookup::Unknown => return Self::without_key(unknown(tags.marks)),
        };
        let value = &entry.value;
        let resolved = match &value.data {
            ValueData::Null(_) => ResolvedTagValue::Absent,
            // Unlike a sensitive value, this one reaches the state, so it is no mistake.
            data if (tags.marks | value.marks).is_external() => {
                return Self {
                    key: entry.key_location.clone(),
                    external_text: match data {
                        ValueData::Text(text) => Some(text.clone()),
                        _ => None,
                    },
                    ..Self::without_key(ResolvedTagValue::Unknown(Vec::new()))
                };
            }
            _ if tags.is_sensitive() || value.is_sensitive() => ResolvedTagValue::Sensitive,
            ValueData::Text(text) => ResolvedTagValue::Text(text.clone(), value.origin.clone()),
            ValueData::Number(number) => {
                ResolvedTagValue::Text(number.to_string().into(), value.origin.clone())
            }
            ValueData::Bool(it) => {
                ResolvedTagValue::Text(it.to_string().into(), value.origin.clone())
            }
            _ if value.all_marks().has_references() => unknown(value.all_marks()),
            _ => unknown(tags.marks),
        };
        let is_unknown = matches!(
            resolved,
            ResolvedTagValue::Unknown(_) | ResolvedTagValue::Sensitive
        );
        let is_computed = value.origin.as_ref().is_some_and(|it| it.is_computed);
        Self {
            computed: (is_unknown && is_computed).then(|| value.clone().into()),
            external_text: None,
            value: resolved,
            key: entry.key_location.clone(),
        }
    }
}

impl SectionTags {
    /// Extracts the gantrycd tags, and keys that look like them, from a tag map.
    fn from_map(tags: &Value, scheme: &TagScheme, evaluation: &Evaluation) -> Self {
        Self {
            identity: Tag::from_map(tags, scheme.identity_key, evaluation),
            realm: Tag::from_map(tags, scheme.realm_key, evaluation),
            unrecognized_keys: tags
                .entries()
                .iter()
                .filter_map(|entry| UnrecognizedKey::from_entry(entry, scheme))
                .collect(),
        }
    }
}
