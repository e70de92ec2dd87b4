//! Evaluates one instance of a block: its arguments, its nested blocks and its provider.
//!
//! For `aws_s3_bucket.logs["eu"]`, the arguments see `"eu"` as `each.key`, and
//! `provider = aws.by_region[each.key]` leads to that instance of the provider block.

use std::cell::RefCell;

use gantrycd_base::text::Span;
use gantrycd_identity::{Address, InstanceKey};
use gantrycd_inputs::config::{ConfigFile, MergedBlock, ProviderInstance, ProviderRef};
use gantrycd_inputs::project::{NodeId, ProviderLookup, ResourceId};
use gantrycd_language::eval::{Type, Value};
use gantrycd_language::syntax::{Body, Expression, ExpressionKind};
use rustc_hash::FxHashMap;

use super::scope::EvaluationScope;
use super::{Evaluation, InstanceId, Repetition};

/// One instance of a `resource`, `data`, `module` or `provider` block.
#[derive(Clone)]
pub(crate) struct BlockInstance<'a> {
    pub block: &'a MergedBlock,
    pub module_instance: InstanceId,
    pub repetition: Repetition,
}

/// The provider block that serves a resource.
pub(crate) enum ServingBlock<'a> {
    Known(BlockInstance<'a>),
    /// The default configuration without a block.
    Implicit,
    Unknown,
}

/// The result of each reference to a provider in a module.
pub(super) type ProviderBlocks = RefCell<FxHashMap<(NodeId, ProviderRef), ProviderLookup>>;

impl<'a> Evaluation<'a> {
    /// The instance of a block with this key.
    pub(crate) fn block_instance<'b>(
        &self,
        module_instance: InstanceId,
        block: &'b MergedBlock,
        key: &Option<InstanceKey>,
    ) -> BlockInstance<'b> {
        BlockInstance {
            block,
            module_instance,
            repetition: self.find_repetition(module_instance, block, key),
        }
    }

    /// Represents all instances of a resource, without a key.
    pub(crate) fn any_resource_instance(&self, id: ResourceId) -> BlockInstance<'a> {
        BlockInstance {
            block: &self.tree.nodes()[id.module_node].module.resources()[id.position()],
            module_instance: self.any_instance(id.module_node),
            repetition: Repetition::Unknown,
        }
    }

    /// The `module` block that calls a module instance. `None` for the root module.
    pub(crate) fn calling_block(&self, instance: InstanceId) -> Option<BlockInstance<'a>> {
        let called = self.instance_data(instance);
        Some(BlockInstance {
            block: &self.tree.nodes()[called.module_node].caller.as_ref()?.1,
            module_instance: called.parent?,
            repetition: called.repetition,
        })
    }

    /// The resource at an address. `None` if no block declares it.
    pub(crate) fn resource_at(&self, address: &Address) -> Option<BlockInstance<'a>> {
        let module_instance = self.find_instance(&address.module)?;
        let module = &self.tree.nodes()[self.module_node(module_instance)].module;
        let block = module.resource(address.mode, &address.resource_type, &address.name)?;
        Some(self.block_instance(module_instance, block, &address.key))
    }

    /// The value of an argument. It is null if the block does not set it.
    pub(crate) fn argument(&self, instance: &BlockInstance, name: &str) -> Value {
        match instance.block.attribute(name) {
            Some(it) => self.evaluate(instance.module_instance, &instance.repetition, it),
            None if instance.block.is_complete() => Value::null(Type::Unknown),
            None => Value::unknown(),
        }
    }

    /// The value of an argument in the only nested block with a keyword, which may be `dynamic`. It
    /// is null without such a block, and unknown if there are several.
    pub(crate) fn nested_argument(
        &self,
        instance: &BlockInstance,
        keyword: &str,
        name: &str,
    ) -> Value {
        let block = instance.block;
        let value = match (
            &block.blocks(keyword)[..],
            &block.dynamic_blocks(keyword)[..],
        ) {
            // An argument in place of the block is a mistake.
            ([], []) if block.is_complete() && block.attribute(keyword).is_none() => {
                Some(Value::null(Type::Unknown))
            }
            ([(file, nested)], []) => self.scope(instance, file).body_argument(&nested.body, name),
            ([], [(file, dynamic)]) => {
                self.scope(instance, file)
                    .dynamic_argument(&dynamic.body, keyword, name)
            }
            _ => None,
        };
        value.unwrap_or_else(Value::unknown)
    }

    pub(crate) fn scope<'s>(
        &'s self,
        instance: &'s BlockInstance,
        file: &'s ConfigFile,
    ) -> EvaluationScope<'s> {
        EvaluationScope {
            evaluation: self,
            instance: instance.module_instance,
            repetition: &instance.repetition,
            file,
            loop_variables: &[],
        }
    }

    /// The provider configuration that a resource names, with its key if that is known.
    pub(crate) fn provider_of(&self, resource: &BlockInstance) -> Option<ProviderRef> {
        let module = &self.tree.nodes()[self.module_node(resource.module_instance)].module;
        let mut provider = module.provider_of(resource.block)?;
        if let ProviderInstance::Computed(_) = provider.instance
            && let Some(argument) = resource.block.attribute("provider")
            && let Some(key) = self
                .scope(resource, argument.file)
                .provider_key(&argument.value)
        {
            provider.instance = ProviderInstance::Named(key);
        }
        Some(provider)
    }

    /// The provider block that a reference in a module instance leads to.
    pub(crate) fn serving_block(
        &self,
        instance: InstanceId,
        wanted: Option<&ProviderRef>,
    ) -> ServingBlock<'a> {
        let lookup = |provider: &ProviderRef| {
            let node = self.module_node(instance);
            let mut known = self.provider_blocks.borrow_mut();
            let find = || self.tree.lookup_provider(node, provider.clone());
            known
                .entry((node, provider.clone()))
                .or_insert_with(find)
                .clone()
        };
        let (node, provider, key) = match wanted.map(lookup) {
            Some(ProviderLookup::Block {
                node,
                position,
                instance,
            }) => (node, self.tree.provider(node, position), instance),
            Some(ProviderLookup::Implicit) => return ServingBlock::Implicit,
            Some(ProviderLookup::Unknown) | None => return ServingBlock::Unknown,
        };
        let key = match key {
            ProviderInstance::Single => None,
            ProviderInstance::Named(key) => Some(key),
            ProviderInstance::Computed(span) => self.passed_provider_key(instance, node, span),
        };
        let key = key.map(|key| InstanceKey::Name((*key).into()));
        let above = self.enclosing_instance(instance, node);
        let above = above.unwrap_or_else(|| self.any_instance(node));
        ServingBlock::Known(self.block_instance(above, provider, &key))
    }

    /// The key of the provider at `span`, in the call of the module `node` that leads to
    /// `instance`.
    fn passed_provider_key(
        &self,
        instance: InstanceId,
        node: NodeId,
        span: Span,
    ) -> Option<Box<str>> {
        let mut call = self.calling_block(instance)?;
        while self.module_node(call.module_instance) != node {
            call = self.calling_block(call.module_instance)?;
        }
        let providers = call.block.attribute("providers")?;
        let passed = providers.value.entry_at(span)?;
        self.scope(&call, providers.file)
            .provider_key(&passed.entry().value)
    }
}

impl EvaluationScope<'_> {
    /// The key in `provider.alias[key]`.
    fn provider_key(&self, reference: &Expression) -> Option<Box<str>> {
        let ExpressionKind::Index(_, key) = &reference.kind else {
            return None;
        };
        Some(self.evaluation.evaluate_in(self, key).as_text()?.into())
    }

    fn body_argument(&self, body: &Body, name: &str) -> Option<Value> {
        if let Some(value) = body.attribute(name) {
            return Some(self.evaluation.evaluate_in(self, value));
        }
        // A block in place of the argument is a mistake.
        (body.errors.is_empty() && body.blocks.is_empty()).then(|| Value::null(Type::Unknown))
    }

    /// An argument in the content of a `dynamic` block that creates at most one block.
    fn dynamic_argument(&self, dynamic: &Body, keyword: &str, name: &str) -> Option<Value> {
        let iterators = self.iterators(dynamic, keyword)?;
        if iterators.len() != 1 {
            return iterators.is_empty().then(|| Value::null(Type::Unknown));
        }
        let scope = EvaluationScope {
            loop_variables: &iterators,
            ..*self
        };
        scope.body_argument(&dynamic.blocks("content").next()?.body, name)
    }
}
