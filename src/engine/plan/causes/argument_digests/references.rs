//! Digests (hashes) a reference whose value is unknown by following it to its definition. Comparing
//! the digests from two revisions then shows whether an edit may have changed the value.
//!
//! For example, `local.name` is digested as the expression that defines it, and `module.network.id`
//! as the expression of that output. An attribute that the provider computes, such as
//! `aws_vpc.main.id`, is digested by the resource's address and the attribute's path.

use gantrycd_identity::{InstanceKey, Mode, ResourceType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::syntax::ExpressionKind;

use super::{Context, Digester, Selector, combine, digest_value, hash};
use crate::evaluation::{
    BlockInstance, EvaluationScope, InstanceId, ModuleSymbol, Repetition, is_repeated,
};

/// The maximum number of keys to follow. A longer path is truncated, so it selects everything below
/// its first keys. Without a limit, a reference cycle could extend the path forever.
const MAX_SELECTORS: usize = 6;

/// The definition that a reference leads to.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Referent {
    Symbol(InstanceId, ModuleSymbol),
    Resource(InstanceId, *const MergedBlock),
}

impl Digester<'_> {
    pub(super) fn digest_reference(&self, context: Context, root: &str, path: &[Selector]) -> u64 {
        // Loop variables, and the outputs of modules that weren't read, have no definition to
        // follow.
        self.follow(context, root, path)
            .unwrap_or_else(|| hash((root, path)))
    }

    fn follow(&self, context: Context, root: &str, path: &[Selector]) -> Option<u64> {
        let instance = context.scope.instance;
        let module = self
            .evaluation
            .stack
            .node_module(self.evaluation.module_node(instance));
        let (name, rest) = split_name(path)?;
        Some(match root {
            "local" => self.digest_symbol(instance, ModuleSymbol::Local(name.into()), rest),
            "var" => self.digest_symbol(instance, ModuleSymbol::Variable(name.into()), rest),
            "each" if name == "value" => {
                let argument = context.block?.attribute("for_each")?;
                let path = [&[context.scope.repetition.key().cloned()], rest].concat();
                let scope = EvaluationScope {
                    repetition: &Repetition::Single,
                    file: argument.file,
                    ..context.scope
                };
                self.digest_expression(Context { scope, block: None }, &argument.value, &path)
            }
            "module" => self.digest_outputs(instance, module.calls.get(name)?, rest)?,
            "data" => {
                let (label, rest) = split_name(rest)?;
                self.digest_attribute(instance, module.resource(Mode::Data, name, label)?, rest)
            }
            _ => self.digest_attribute(instance, module.resource(Mode::Managed, root, name)?, rest),
        })
    }

    /// Caches the digest of a definition. While it's being computed, the cache holds 0, which
    /// breaks reference cycles.
    fn memoize(
        &self,
        referent: Referent,
        path: &[Selector],
        digest: impl FnOnce(&[Selector]) -> u64,
    ) -> u64 {
        if path.len() > MAX_SELECTORS {
            return hash((self.memoize(referent, &path[..MAX_SELECTORS], digest), path));
        }
        let key = (referent, path.to_vec());
        if let Some(known) = self.followed.borrow().get(&key) {
            return *known;
        }
        self.followed.borrow_mut().insert(key.clone(), 0);
        let digest = digest(path);
        self.followed.borrow_mut().insert(key, digest);
        digest
    }

    fn digest_symbol(&self, instance: InstanceId, symbol: ModuleSymbol, path: &[Selector]) -> u64 {
        self.memoize(
            Referent::Symbol(instance, symbol.clone()),
            path,
            |path| match (self.evaluation.find_definition(instance, &symbol), &symbol) {
                (Some(definition), _) => {
                    let context = Context {
                        scope: definition.scope(),
                        block: definition.call,
                    };
                    self.digest_expression(context, &definition.argument.value, path)
                }
                (None, ModuleSymbol::Variable(name)) if instance == InstanceId::ROOT => {
                    self.digest_root_variable(name, path)
                }
                (None, _) => hash((&symbol, path)),
            },
        )
    }

    /// Digests a root variable whose value is unknown. The default is included, because the
    /// variable may turn out to use it.
    fn digest_root_variable(&self, name: &str, path: &[Selector]) -> u64 {
        let evaluation = &self.evaluation;
        let block = evaluation.tree.root_module().variables.get(name);
        let default = block.and_then(|it| it.attribute("default"));
        let default =
            default.map(|it| evaluation.evaluate(InstanceId::ROOT, &Repetition::Single, it));
        let known_parts =
            evaluation.symbol_value(InstanceId::ROOT, ModuleSymbol::Variable(name.into()));
        let values = [default, known_parts].map(|value| value.map(|it| digest_value(&it, path)));
        let is_edited = self
            .input_edits
            .is_some_and(|it| it.variables.contains(name));
        hash((name, path, values, is_edited))
    }

    /// Digests the selected outputs of a module call. Returns `None` if the module wasn't read.
    fn digest_outputs(
        &self,
        caller: InstanceId,
        call: &MergedBlock,
        path: &[Selector],
    ) -> Option<u64> {
        let evaluation = &self.evaluation;
        let (key, path) = split_instance(call, path);
        let instance = evaluation
            .called_instance(caller, &(call.base().block().label()?.into(), key.clone()))?;
        let node = &evaluation.tree.nodes()[evaluation.module_node(instance)];
        if node.is_outdated {
            return None;
        }
        let digest = |name: &str, rest| {
            self.digest_symbol(instance, ModuleSymbol::Output(name.into()), rest)
        };
        let outputs = match split_name(path) {
            Some((name, rest)) => digest(name, rest),
            None => combine(
                node.module
                    .outputs
                    .names()
                    .map(|name| hash((name, digest(name, &[])))),
            )?,
        };
        Some(self.with_instances(outputs, &evaluation.block_instance(caller, call, &key)))
    }

    /// Digests an attribute of a resource or a data source.
    fn digest_attribute(&self, module: InstanceId, block: &MergedBlock, path: &[Selector]) -> u64 {
        self.memoize(Referent::Resource(module, block), path, |path| {
            let (key, path) = split_instance(block, path);
            let resource = self.evaluation.block_instance(module, block, &key);
            let header = block.base().resource();
            let written = split_name(path).and_then(|(name, rest)| {
                let is_input = name == "output" && matches!(header, Some((_, "terraform_data", _)));
                Some((
                    block.attribute(if is_input { "input" } else { name })?,
                    rest,
                ))
            });
            let digest = match (written, header, self.evaluation.instance_address(&resource)) {
                (Some((argument, rest)), ..) => self.digest_written(&resource, &argument, rest),
                (_, Some((Mode::Data, data_type, _)), _) => {
                    hash((data_type, self.digest_block(&resource), path))
                }
                // A generated value, such as a random ID, is regenerated whenever an argument
                // changes.
                (_, Some((_, resource_type, _)), _)
                    if ResourceType::find(resource_type).is_generated =>
                {
                    hash((header, self.digest_block(&resource), path))
                }
                (.., Some(address)) => {
                    hash((self.old_addresses.get(&address).unwrap_or(&address), path))
                }
                (.., None) => hash((header, path)),
            };
            self.with_instances(digest, &resource)
        })
    }

    /// Digests the resources and attributes that `replace_triggered_by` refers to.
    pub(crate) fn digest_triggers(&self, block: &BlockInstance) -> Option<u64> {
        let evaluation = &self.evaluation;
        let instance = block.module_instance;
        let module = evaluation
            .stack
            .node_module(evaluation.module_node(instance));
        let argument = block.block.lifecycle("replace_triggered_by")?;
        let resources = argument.value.elements().iter().filter_map(|trigger| {
            let reference = match &trigger.kind {
                ExpressionKind::Index(resource, _) => resource,
                _ => trigger,
            };
            let ExpressionKind::Attribute(resource_type, name) = &reference.kind else {
                return None;
            };
            let resource = module.resource(Mode::Managed, resource_type.variable()?, &name.text)?;
            Some(hash(self.digest_block(
                &evaluation.block_instance(instance, resource, &None),
            )))
        });
        combine(resources.chain([self.digest_written(block, &argument, &[])]))
    }

    /// Mixes the block's `count` or `for_each` into `digest` if the reference may select any
    /// instance.
    fn with_instances(&self, digest: u64, block: &BlockInstance) -> u64 {
        match block.repetition {
            Repetition::Unknown => hash((digest, self.digest_repetition(block))),
            _ => digest,
        }
    }
}

fn split_name(path: &[Selector]) -> Option<(&str, &[Selector])> {
    match path {
        [Some(InstanceKey::Name(name)), rest @ ..] => Some((name, rest)),
        _ => None,
    }
}

/// Splits the instance key off the front of `path`, if the block is repeated.
fn split_instance<'p>(block: &MergedBlock, path: &'p [Selector]) -> (Selector, &'p [Selector]) {
    match path {
        [key, rest @ ..] if is_repeated(block) => (key.clone(), rest),
        _ => (None, path),
    }
}
