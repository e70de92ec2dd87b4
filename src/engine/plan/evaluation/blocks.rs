//! Evaluates one instance of a block: its arguments, its nested blocks and the provider
//! configuration that it uses.
//!
//! In `aws_s3_bucket.logs["eu"]`, for example, `each.key` evaluates to `"eu"`, so
//! `provider = aws.by_region[each.key]` resolves to the `"eu"` instance of that provider block.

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

/// The provider block that a resource uses.
pub(crate) enum ResolvedProviderBlock<'a> {
    Known(BlockInstance<'a>),
    /// The resource uses the provider's default configuration, for which there is no block.
    Implicit,
    Unknown,
}

/// Caches what each provider reference in a module resolves to.
pub(super) type ProviderBlocks = RefCell<FxHashMap<(NodeId, ProviderRef), ProviderLookup>>;

impl<'a> Evaluation<'a> {
    /// Returns the instance of `block` with the given key.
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

    /// Returns a placeholder with an unknown key, which represents every instance of a resource.
    pub(crate) fn any_resource_instance(&self, id: ResourceId) -> BlockInstance<'a> {
        BlockInstance {
            block: &self.tree.nodes()[id.module_node].module.resources()[id.position()],
            module_instance: self.any_instance(id.module_node),
            repetition: Repetition::Unknown,
        }
    }

    /// Returns the `module` block that calls a module instance, or `None` for the root module.
    pub(crate) fn calling_block(&self, instance: InstanceId) -> Option<BlockInstance<'a>> {
        let called = self.instance_data(instance);
        Some(BlockInstance {
            block: &self.tree.nodes()[called.module_node].caller.as_ref()?.1,
            module_instance: called.parent?,
            repetition: called.repetition,
        })
    }

    /// Returns the resource instance at `address`, or `None` if no block declares the resource.
    pub(crate) fn resource_at(&self, address: &Address) -> Option<BlockInstance<'a>> {
        let module_instance = self.find_instance(&address.module)?;
        let module = &self.tree.nodes()[self.module_node(module_instance)].module;
        let block = module.resource(address.mode, &address.resource_type, &address.name)?;
        Some(self.block_instance(module_instance, block, &address.key))
    }

    /// Evaluates an argument. If the block doesn't set it, the result is null, or unknown if a
    /// syntax error may hide it.
    pub(crate) fn argument(&self, instance: &BlockInstance, name: &str) -> Value {
        match instance.block.attribute(name) {
            Some(it) => self.evaluate(instance.module_instance, &instance.repetition, it),
            None if instance.block.is_complete() => Value::null(Type::Unknown),
            None => Value::unknown(),
        }
    }

    /// Evaluates an argument in the nested block of type `keyword`, which may be `dynamic`. The
    /// result is null if there is no such block, and unknown if there are several.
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
            // Writing the block as an argument is a mistake, so the result is unknown in that case.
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

    /// Returns the provider configuration that a resource refers to, including its instance key if
    /// that is known.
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

    /// Resolves a provider reference in a module instance to the provider block that it refers to.
    pub(crate) fn resolve_provider_block(
        &self,
        instance: InstanceId,
        wanted: Option<&ProviderRef>,
    ) -> ResolvedProviderBlock<'a> {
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
            Some(ProviderLookup::Implicit) => return ResolvedProviderBlock::Implicit,
            Some(ProviderLookup::Unknown) | None => return ResolvedProviderBlock::Unknown,
        };
        let key = match key {
            ProviderInstance::Single => None,
            ProviderInstance::Named(key) => Some(key),
            ProviderInstance::Computed(span) => self.passed_provider_key(instance, node, span),
        };
        let key = key.map(|key| InstanceKey::Name((*key).into()));
        let above = self.enclosing_instance(instance, node);
        let above = above.unwrap_or_else(|| self.any_instance(node));
        ResolvedProviderBlock::Known(self.block_instance(above, provider, &key))
    }

    /// Evaluates the instance key of a provider that is passed in a module call's `providers`. The
    /// entry is at `span`, in the call that leads from the module `node` toward `instance`.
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
    /// Evaluates the key in `provider.alias[key]`.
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
        // A nested block may be the argument written with the wrong syntax, so the argument is only
        // null if there are none.
        (body.errors.is_empty() && body.blocks.is_empty()).then(|| Value::null(Type::Unknown))
    }

    /// Evaluates an argument in the `content` of a `dynamic` block. Returns `None` unless the block
    /// is known to generate at most one block.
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
