//! Reduces one revision of a stack to digests (hashes) of its resources, outputs, provider
//! configurations, imports and unread module calls.
//!
//! `StackEdits` builds a [`StackVersion`] for the base revision and another for the current one.
//! Wherever their digests differ, something was edited, even if only indirectly through a variable
//! or a local.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

use arcstr::ArcStr;
use gantrycd_identity::{Address, Mode, ProviderRules};
use gantrycd_inputs::config::{MergedBlock, provider_name};
use gantrycd_inputs::project::{InputVariables, NodeId, ResourceId, RowId};

use super::argument_digests::{
    ArgumentDigests, Digester, InputEdits, combine, hash, list_differences,
};
use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, Instance, InstanceId, Moves, Repetition,
    ResolvedProviderBlock,
};
use crate::model::uncertainty::module_address;
use crate::model::{Action, GapReason, ScopeKey, Stack, StackContext, Uncertainty};

/// The arguments that select an account, region or server in any provider. Each provider's rules
/// add its own, such as those that select credentials.
const TARGET_ARGUMENTS: [&str; 4] = ["allowed_account_ids", "endpoints", "for_each", "region"];

/// One revision of a stack, prepared for comparison with another.
pub(super) struct StackVersion<'a> {
    /// `None` if only the code is compared, in which case there are no rows.
    pub(super) plan: Option<&'a Stack>,
    /// The rows, keyed by their address after the apply.
    pub(super) rows: BTreeMap<&'a Address, RowId>,
    /// The rows that the apply moves, keyed by their address in the state.
    pub(super) moved_rows: BTreeMap<&'a Address, RowId>,
    pub(super) digester: Digester<'a>,
}

/// A resource instance that the configuration declares.
#[derive(Clone, Copy)]
pub(super) struct Declared {
    pub(super) block: ResourceId,
    /// Whether this represents all the instances of the block, because their keys are unknown.
    pub(super) is_placeholder: bool,
}

impl<'a> StackVersion<'a> {
    /// Returns `None` if the stack has no configuration.
    pub(super) fn new(
        stack: &'a StackContext,
        inputs: &'a InputVariables,
        plan: Option<&'a Stack>,
        input_edits: Option<&'a InputEdits>,
    ) -> Option<Self> {
        let evaluation = Evaluation::new(stack.tree.as_ref()?, inputs, stack);
        let rows = plan.map_or_default(index_rows);
        let recorded = (rows.values()).filter_map(|row| Some((&plan?.rows[*row], *row)));
        let moved = recorded.filter(|(row, _)| row.extras.moved_to.is_some());
        Some(Self {
            plan,
            moved_rows: moved.map(|(row, id)| (&row.address, id)).collect(),
            rows,
            digester: Digester::new(evaluation, input_edits),
        })
    }

    pub(super) fn evaluation(&self) -> &Evaluation<'a> {
        &self.digester.evaluation
    }

    pub(super) fn find_removal(&self, address: &Address) -> Option<Action> {
        let action = self.plan?.rows.change(*self.rows.get(address)?).action;
        (action.removes_object() || action == Action::Forget).then_some(action)
    }

    /// Whether a resource's provider is configured for a different region or account than the one
    /// its existing object is in.
    pub(super) fn is_displaced(&self, address: &Address) -> bool {
        let row = self.plan.zip(self.rows.get(address));
        row.is_some_and(|(plan, row)| {
            plan.rows[*row].extras.uncertainty == Some(Uncertainty::OtherPlacement)
        })
    }

    pub(super) fn instance(&self, address: &Address, id: ResourceId) -> BlockInstance<'a> {
        let evaluation = self.evaluation();
        let instance = evaluation.instance_at(address, evaluation.stack.resource(id));
        instance.unwrap_or_else(|| evaluation.any_resource_instance(id))
    }

    pub(super) fn digest_resource(&self, address: &Address, declared: Declared) -> ArgumentDigests {
        let evaluation = self.evaluation();
        let resource = self.instance(address, declared.block);
        let mut digests = self.digester.digest_block(&resource);
        if declared.is_placeholder {
            let name = resource
                .block
                .attribute("for_each")
                .map_or("count", |_| "for_each");
            digests.extend(self.digest_instances(&resource).map(|it| (name.into(), it)));
        }
        let triggers = self.digester.digest_triggers(&resource);
        digests.extend(triggers.map(|it| ("replace_triggered_by".into(), it)));
        let wanted = evaluation.provider_of(&resource);
        if let ResolvedProviderBlock::Known(provider) =
            evaluation.resolve_provider_block(resource.module_instance, wanted.as_ref())
        {
            let alias = self.digester.digest_argument(&provider, "alias");
            digests.extend(alias.map(|it| ("provider".into(), it)));
        }
        digests
    }

    /// Digests the `count` or `for_each` of a block and of the module calls that lead to it.
    fn digest_instances(&self, block: &BlockInstance<'a>) -> Option<u64> {
        let blocks = successors(Some(block.clone()), |it| {
            self.evaluation().calling_block(it.module_instance)
        });
        combine(blocks.filter_map(|it| self.digester.digest_repetition(&it)))
    }

    /// Returns a placeholder that represents every instance of a block in the module `node`.
    fn any_instance(&self, node: NodeId, block: &'a MergedBlock) -> BlockInstance<'a> {
        BlockInstance {
            block,
            module_instance: self.evaluation().any_instance(node),
            repetition: Repetition::Unknown,
        }
    }

    /// Lists the module calls whose module wasn't read, along with the reason. A call is only
    /// digested if `is_reached` reports that the edit may affect it.
    pub(super) fn list_unread_calls(
        &self,
        is_reached: impl Fn(NodeId, &str) -> bool,
    ) -> BTreeMap<String, (GapReason, Option<CallDigest>)> {
        let mut calls = BTreeMap::new();
        let evaluation = self.evaluation();
        for (id, node) in evaluation.tree.current_nodes() {
            for (name, block) in node.module.calls.iter() {
                if let Some(uncertainty) = Uncertainty::for_call(evaluation.stack, id, name) {
                    let call = self.any_instance(id, block);
                    let address = module_address(evaluation.stack, id, Some(name)).to_string();
                    let digest = is_reached(id, &address).then(|| CallDigest {
                        arguments: self.digester.digest_block(&call),
                        repetition: self.digest_instances(&call),
                        instances: self.digest_call_instances(id, block),
                    });
                    calls.insert(address, (uncertainty.gap(), digest));
                }
            }
        }
        calls
    }

    fn digest_call_instances(
        &self,
        node: NodeId,
        block: &MergedBlock,
    ) -> Option<BTreeMap<u64, ArgumentDigests>> {
        let evaluation = self.evaluation();
        let mut instances = BTreeMap::new();
        for (module_instance, path) in evaluation.module_instances(node)? {
            let BlockInstances::Known(known) = evaluation.block_instances(module_instance, block)
            else {
                return None;
            };
            for repetition in known.all.iter().cloned() {
                let address = hash((&path, repetition.key()));
                let call = BlockInstance {
                    block,
                    module_instance,
                    repetition,
                };
                instances.insert(address, self.digester.digest_block(&call));
            }
        }
        Some(instances)
    }

    /// Whether the module call at `address` is declared, or is moved to another address.
    pub(super) fn has_call(&self, address: &str) -> bool {
        let Evaluation { tree, stack, .. } = self.evaluation();
        let mut calls = tree.current_nodes().flat_map(|(id, node)| {
            let names = node.module.calls.names();
            names.map(move |name| module_address(stack, id, Some(name)))
        });
        // Moves are resolved for resources, so ask about one that the module might contain.
        let inside = Address::parse(&format!("{address}.any_type.any_name"));
        calls.any(|it| it.to_string() == address)
            || (Moves::new(tree, stack).moved_addresses(inside.iter(), &|_| false))
                .iter()
                .any(Option::is_some)
    }

    /// Digests the arguments that determine where each provider configuration deploys.
    pub(super) fn digest_providers(&self) -> BTreeMap<(Vec<Box<str>>, ScopeKey), ArgumentDigests> {
        let mut digests = BTreeMap::new();
        let evaluation = self.evaluation();
        for (id, node) in evaluation.tree.current_nodes() {
            for block in node.module.providers() {
                let provider = self.any_instance(id, block);
                let alias = evaluation.argument(&provider, "alias");
                let key = ScopeKey::new(provider_name(block), alias.as_text());
                digests.insert(
                    (evaluation.tree.call_path(id), key),
                    self.digest_target(&provider),
                );
            }
        }
        digests
    }

    fn digest_target(&self, provider: &BlockInstance) -> ArgumentDigests {
        let behavior = ProviderRules::for_type(provider_name(provider.block)).behavior;
        if behavior.login_arguments().is_empty() {
            // Without rules for this provider, any argument may select the server, such as a
            // kubeconfig context.
            let mut digests = self.digester.digest_block(provider);
            digests.remove("version");
            return digests;
        }
        let placement = behavior.placement_settings().iter().map(|(_, name)| name);
        let paths = placement
            .chain(behavior.login_arguments())
            .chain(&TARGET_ARGUMENTS);
        let digest =
            |path: &str| Some((path.into(), self.digester.digest_argument(provider, path)?));
        paths.filter_map(|path| digest(path)).collect()
    }

    /// Whether `key` is a provider's default configuration, and may be used in or below the module
    /// that the calls in `module` lead to.
    pub(super) fn may_use_default(&self, module: &[Box<str>], key: &ScopeKey) -> bool {
        let Evaluation { tree, stack, .. } = self.evaluation();
        let nodes = tree.nodes().iter_enumerated();
        let mut nodes = nodes.filter(|(id, _)| tree.call_path(*id).starts_with(module));
        key.as_str() == key.provider()
            && nodes.any(|(id, node)| {
                let resources = node.module.resources().iter();
                let mut providers = resources.filter_map(|it| node.module.provider_of(it));
                let mut calls = node.module.calls.names();
                providers.any(|it| it.name == key.provider() && it.alias.is_none())
                    || calls.any(|name| Uncertainty::for_call(stack, id, name).is_some())
            })
    }

    pub(super) fn output(&self, name: &str) -> Option<BlockInstance<'a>> {
        Some(BlockInstance {
            block: self.evaluation().tree.root_module().outputs.get(name)?,
            module_instance: InstanceId::ROOT,
            repetition: Repetition::Single,
        })
    }

    pub(super) fn digest_outputs(&self) -> BTreeMap<ArcStr, Option<u64>> {
        let names = self.evaluation().tree.root_module().outputs.names();
        let digest = |name| self.digester.digest_argument(&self.output(name)?, "value");
        names.map(|name| (name.into(), digest(name))).collect()
    }

    /// Digests each `import` block, keyed by the source text of its `to` argument.
    pub(super) fn digest_imports(&self) -> BTreeMap<String, u64> {
        let blocks = self.evaluation().tree.root_module().refactorings.iter();
        let imports = blocks.filter(|it| it.block().keyword == "import");
        let digests = imports.filter_map(|block| {
            let target = block
                .file
                .source()
                .slice(block.body().attribute("to")?.span);
            let import = BlockInstance {
                block: &MergedBlock::new(block.clone()),
                module_instance: InstanceId::ROOT,
                repetition: Repetition::Unknown,
            };
            let digests =
                ["id", "identity", "for_each"].map(|it| self.digester.digest_argument(&import, it));
            Some((target.to_owned(), hash(digests)))
        });
        digests.collect()
    }
}

/// Lists the managed resource instances of the types that satisfy `is_wanted`.
pub(super) fn list_resources(
    evaluation: &Evaluation,
    is_wanted: impl Fn(&str) -> bool,
) -> BTreeMap<Address, Declared> {
    let mut resources = BTreeMap::new();
    for (node, called) in evaluation.tree.nodes().iter_enumerated() {
        let modules = LazyCell::new(|| evaluation.module_instances(node));
        for (position, block) in called.module.resources().iter().enumerate() {
            if !matches!(block.base().resource(), Some((Mode::Managed, it, _)) if is_wanted(it)) {
                continue;
            }
            for instance in evaluation.list_instances(node, &modules, block) {
                let declared = Declared {
                    block: ResourceId::new(node, position),
                    is_placeholder: matches!(instance, Instance::Any(..)),
                };
                let (Instance::Known(address) | Instance::Any(address, _)) = instance;
                resources.insert(address, declared);
            }
        }
    }
    resources
}

pub(super) fn index_rows(stack: &Stack) -> BTreeMap<&Address, RowId> {
    let rows = stack.rows.unpack_all().iter_enumerated();
    // Iterate in reverse so that the current object, which is listed before its deposed ones, takes
    // precedence.
    rows.rev()
        .map(|(id, row)| (row.planned_address(), id))
        .collect()
}

/// Summarizes a call to a module that wasn't read, so that edits to the call can be detected.
#[derive(PartialEq, Eq)]
pub(super) struct CallDigest {
    /// The inputs of any instance.
    arguments: ArgumentDigests,
    repetition: Option<u64>,
    /// The inputs of each instance by a hash of its address, if all of them are known.
    pub(super) instances: Option<BTreeMap<u64, ArgumentDigests>>,
}

impl CallDigest {
    /// Lists the inputs that change for an instance that the `newer` version still has.
    pub(super) fn list_edited_inputs(&self, newer: &Self) -> Vec<Box<str>> {
        let (Some(old), Some(new)) = (&self.instances, &newer.instances) else {
            return list_differences(&self.arguments, &newer.arguments);
        };
        let pairs = old
            .iter()
            .filter_map(|(address, old)| Some((old, new.get(address)?)));
        let names = pairs.flat_map(|(old, new)| list_differences(old, new));
        Vec::from_iter(BTreeSet::from_iter(names))
    }

    /// Whether an instance of this call may be missing from its `newer` version.
    pub(super) fn may_lose_instances(&self, newer: &Self) -> bool {
        match (&self.instances, &newer.instances) {
            (Some(old), Some(new)) => old.keys().any(|it| !new.contains_key(it)),
            _ => self.repetition != newer.repetition,
        }
    }
}
