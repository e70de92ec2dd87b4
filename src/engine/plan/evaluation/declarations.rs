//! Determines whether the configuration declares a resource instance. This decides whether the next
//! apply keeps a [row](gantrycd_identity::StateRow) or destroys it.
//!
//! ```hcl
//! # The state contains aws_sqs_queue.jobs[0] and aws_sqs_queue.jobs[1].
//! resource "aws_sqs_queue" "jobs" { count = 1 }
//! ```
//!
//! `jobs[1]` isn't declared, so the next apply destroys it. The answer is unknown if `count` is
//! unknown, or if the block may be in a file or module that wasn't read.

use std::rc::Rc;

use gantrycd_identity::{Address, InstanceKey, ModulePath};
use gantrycd_inputs::config::{MergedBlock, MissingFiles};
use gantrycd_inputs::project::{ModuleNode, NodeId, ResourceId, StackTool};

use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, Evaluations, InstanceId, Repetition,
};
use crate::model::{Action, Exclusion, ResolvedRow, Uncertainty};

use super::moved_blocks::module_path_after_count_change;

/// Facts about a module instance that are needed for every resource in it.
#[derive(Default)]
pub(super) struct ModuleContext {
    module_node: Option<NodeId>,
    /// The module instance's ID in [`Evaluations::without_defaults`].
    instance: Option<InstanceId>,
    /// For each module call in the path, whether it has the required instance, or `None` if that is
    /// unknown.
    calls_have_instance: Vec<Option<bool>>,
}

impl<'a> Evaluations<'a> {
    pub(crate) fn resource(&self, resource_id: ResourceId) -> &'a MergedBlock {
        self.stack.resource(resource_id)
    }

    pub(crate) fn find_resource(&self, address: &Address) -> Option<ResourceId> {
        let node = self.module_context(&address.module).module_node?;
        let module = &self.tree.nodes()[node].module;
        let resource_type = &*address.resource_type;
        let name = &*address.name;
        let resource = module.resource_index(address.mode, resource_type, name)?;
        Some(ResourceId::new(node, resource))
    }

    /// Whether `count` was added to or removed from an enclosing module call, and we can't tell
    /// whether the stack's version of Terraform or OpenTofu moves the resources automatically.
    pub(crate) fn may_move_with_module(&self, address: &Address) -> bool {
        let may_exist = |path: ModulePath| {
            !self
                .module_context(&path)
                .calls_have_instance
                .contains(&Some(false))
        };
        module_path_after_count_change(self.stack, &address.module).is_some_and(may_exist)
            && self
                .stack
                .tool()
                .and_then(StackTool::moves_counted_modules)
                .is_none()
    }

    /// Looks up the resource instance at `address` in [`Evaluations::without_defaults`].
    pub(crate) fn instance_without_defaults(
        &self,
        address: &Address,
        id: ResourceId,
    ) -> Option<BlockInstance<'a>> {
        let module = self.module_context(&address.module).instance?;
        Some(
            self.without_defaults
                .block_instance(module, self.resource(id), &address.key),
        )
    }

    /// Explains why an instance isn't declared even though its block exists. The caller must
    /// already know that it isn't.
    pub(crate) fn find_exclusion(&self, address: &Address, id: ResourceId) -> Exclusion {
        let calls = &self.module_context(&address.module).calls_have_instance;
        let Some(instance) = self.instance_without_defaults(address, id) else {
            return Exclusion::ModuleCall;
        };
        if calls.contains(&Some(false)) {
            return Exclusion::ModuleCall;
        }
        match self
            .without_defaults
            .argument(&instance, "count")
            .as_integer()
        {
            Some(0) => Exclusion::ZeroCount,
            Some(_) => Exclusion::Count,
            None if instance.block.attribute("for_each").is_some() => Exclusion::ForEach,
            None if address.key.is_some() => Exclusion::NoRepetition,
            None => Exclusion::Disabled,
        }
    }

    /// The reason to report if blocks may be missing from the configuration.
    pub(crate) fn missing_files(&self) -> MissingFiles {
        let root = self.tree.root_module();
        root.missing_files.unwrap_or(MissingFiles::Unreadable)
    }

    /// Explains why a resource instance's block couldn't be read. Returns `None` if it was read, or
    /// if it has certainly been deleted.
    pub(crate) fn find_unread_block(&self, row: &ResolvedRow) -> Option<Uncertainty> {
        let address = row.planned_address();
        let is_read = match row.resource_id {
            Some(id) if self.tree.nodes()[id.module_node].is_outdated => false,
            Some(id) if !self.resource(id).is_complete() => {
                return Some(self.explain_broken_block(id));
            }
            Some(_) => true,
            None => row.extras.refactoring_block.is_some() || self.is_undeclared(address),
        };
        (!is_read).then(|| self.explain_unread_files(address))
    }

    /// Explains why the modules that lead to `address` weren't read completely.
    pub(crate) fn explain_unread_files(&self, address: &Address) -> Uncertainty {
        if let Some(uncertainty) = self.stack.explain_unread_module(address) {
            return uncertainty;
        }
        let mut node = NodeId::ROOT;
        for (call, _) in address.module.steps() {
            match self.tree.child(node, call) {
                Some(child) => node = child,
                None => break,
            }
        }
        let mut modules = self.tree.with_callers(node).map(|node| &node.module);
        match modules.find(|module| !module.has_all_blocks() || module.has_invalid_blocks) {
            Some(module) => Uncertainty::for_incomplete_module(self.stack, module),
            None => Uncertainty::for_outdated_module(self.stack, node),
        }
    }

    /// Returns the uncertainty to report for a block with a syntax error.
    pub(crate) fn explain_broken_block(&self, id: ResourceId) -> Uncertainty {
        let file = &self.resource(id).base().file;
        if file.syntax_errors().is_empty() {
            // The block's own file is valid, so the error is in an override file.
            Uncertainty::for_incomplete_module(self.stack, self.stack.node_module(id.module_node))
        } else {
            Uncertainty::for_syntax_error(self.stack, &file.path)
        }
    }

    /// Whether an enclosing module call certainly excludes `address`. This works even if the called
    /// module can't be read.
    pub(crate) fn is_module_excluded(&self, address: &Address) -> bool {
        let calls = &self.module_context(&address.module).calls_have_instance;
        calls.contains(&Some(false)) && !self.may_move_with_module(address)
    }

    /// Whether a module instance is certainly declared.
    pub(crate) fn has_module_instance(&self, path: &ModulePath) -> bool {
        let calls = &self.module_context(path).calls_have_instance;
        calls.iter().all(|it| *it == Some(true))
    }

    /// Whether a new instance can be relied on to be created. The stack must be known to be
    /// deployed, and either the instance is declared regardless of variable defaults, or the
    /// defaults can be trusted.
    pub(crate) fn is_certainly_created(&self, address: &Address) -> bool {
        self.stack.completeness.is_deployed() && self.accepts(self.is_declared(address))
    }

    /// Whether a resource instance is certainly declared, without relying on variable defaults.
    pub(crate) fn is_declared(&self, address: &Address) -> bool {
        let resource_id = self.find_resource(address);
        resource_id.and_then(|id| self.instance_presence(address, id)) == Some(true)
    }

    /// Whether the resource's block and all enclosing module calls have the instances that
    /// `address` refers to, without relying on variable defaults. Returns `None` if that is
    /// unknown.
    pub(crate) fn instance_presence(
        &self,
        address: &Address,
        resource_id: ResourceId,
    ) -> Option<bool> {
        let context = self.module_context(&address.module);
        let has = |instance| {
            has_instance(
                self.without_defaults,
                instance,
                self.resource(resource_id),
                &address.key,
            )
        };
        let has_block_instance = context.instance.and_then(has);
        let calls = &context.calls_have_instance;
        if calls.contains(&Some(false)) || has_block_instance == Some(false) {
            return Some(false);
        }
        if calls.contains(&None) {
            return None;
        }
        has_block_instance
    }

    /// Whether a resource instance is declared if all variables keep their defaults.
    pub(crate) fn is_declared_with_defaults(&self, address: &Address, id: ResourceId) -> bool {
        self.presence_with_defaults(address, id) == Some(true)
    }

    /// Whether a resource instance in the state would be disabled by a variable's default, while
    /// its existence is unknown without the defaults.
    pub(crate) fn is_excluded_by_default(&self, row: &ResolvedRow) -> bool {
        let presence = |id| self.presence_with_defaults(row.planned_address(), id);
        row.change.action == Action::Unknown
            && row.resource_id.and_then(presence) == Some(false)
            && row
                .resource_id
                .and_then(|id| self.instance_presence(row.planned_address(), id))
                .is_none()
    }

    pub(crate) fn presence_with_defaults(&self, address: &Address, id: ResourceId) -> Option<bool> {
        self.find_presence(address, id, has_instance)
    }

    /// Whether a resource instance is declared if all variables keep their defaults. This also
    /// handles a `for_each` over another stack's output, for which only the hashes of the keys are
    /// known.
    pub(crate) fn presence_by_keys(&self, address: &Address, id: ResourceId) -> Option<bool> {
        self.find_presence(address, id, |evaluation, instance, block, key| {
            has_instance(evaluation, instance, block, key).or_else(|| {
                let Some(InstanceKey::Name(name)) = key else {
                    return None;
                };
                let each = block.attribute("for_each")?;
                let each = evaluation.evaluate(instance, &Repetition::Single, each);
                // A missing key proves nothing, because the upstream stack may still add it.
                each.entry_value(name).map(|_| true)
            })
        })
    }

    fn find_presence(
        &self,
        address: &Address,
        id: ResourceId,
        has_instance: fn(
            &Evaluation,
            InstanceId,
            &MergedBlock,
            &Option<InstanceKey>,
        ) -> Option<bool>,
    ) -> Option<bool> {
        let evaluation = self.with_defaults;
        let mut module = InstanceId::ROOT;
        for step @ (name, key) in address.module.steps() {
            let caller = &self.tree.nodes()[evaluation.module_node(module)].module;
            if !has_instance(evaluation, module, caller.calls.get(name)?, key)? {
                return Some(false);
            }
            module = evaluation.called_instance(module, step)?;
        }
        has_instance(evaluation, module, self.resource(id), &address.key)
    }

    fn module_context(&self, path: &ModulePath) -> Rc<ModuleContext> {
        if let Some((last, context)) = &*self.last_module.borrow()
            && last == path
        {
            return context.clone();
        }
        let evaluation = self.without_defaults;
        let mut instance = Some(InstanceId::ROOT);
        let calls = path.steps().iter().map(|step @ (name, key)| {
            let caller = instance?;
            instance = evaluation.called_instance(caller, step);
            let module = &self.tree.nodes()[evaluation.module_node(caller)].module;
            has_instance(evaluation, caller, module.calls.get(name)?, key)
        });
        let context = Rc::new(ModuleContext {
            calls_have_instance: calls.collect(),
            module_node: self.tree.find(path),
            instance,
        });
        self.last_module
            .replace(Some((path.clone(), context.clone())));
        context
    }

    /// Whether an address for which no block was found is certainly undeclared. That requires every
    /// module on its path to have been read completely, up to the first call that no longer exists.
    pub(crate) fn is_undeclared(&self, address: &Address) -> bool {
        let steps = address.module.steps();
        for length in 0..=steps.len() {
            let module_path: ModulePath = steps[..length].iter().cloned().collect();
            let Some(node) = self.tree.find(&module_path) else {
                return false;
            };
            let ModuleNode {
                module,
                is_outdated,
                ..
            } = &self.tree.nodes()[node];
            if *is_outdated || !module.has_all_blocks() || module.has_invalid_blocks {
                return false;
            }
            if let Some((call, _)) = steps.get(length)
                && !module.calls.contains(call)
            {
                return true;
            }
        }
        true
    }
}

/// Whether a block has an instance with the given key, or `None` if its instances are unknown.
fn has_instance(
    evaluation: &Evaluation,
    instance: InstanceId,
    block: &MergedBlock,
    key: &Option<InstanceKey>,
) -> Option<bool> {
    match evaluation.block_instances(instance, block) {
        BlockInstances::Known(known) => Some(match key {
            Some(key) => known.get(key).is_some(),
            None => known.all.iter().any(|instance| instance.key().is_none()),
        }),
        BlockInstances::Unknown => None,
    }
}
