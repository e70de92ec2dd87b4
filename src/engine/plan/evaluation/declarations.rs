//! Finds out whether the configuration declares an address.
//!
//! ```hcl
//! # The state has aws_sqs_queue.jobs[0] and aws_sqs_queue.jobs[1].
//! resource "aws_sqs_queue" "jobs" { count = 1 }
//! ```
//!
//! `jobs[1]` is not declared, so the next apply destroys it. The answer is unknown if `count` is
//! unknown, or if the block may be in a file or a module that was not read.

use std::rc::Rc;

use gantrycd_identity::{Address, InstanceKey, ModulePath};
use gantrycd_inputs::config::{MergedBlock, MissingFiles};
use gantrycd_inputs::project::{ModuleNode, NodeId, ResourceId, StackTool};

use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, Evaluations, InstanceId, Repetition,
};
use crate::model::{Action, Exclusion, ResolvedRow, Uncertainty};

use super::moved_blocks::recounted_module;

/// Facts about a module instance that all its rows need.
#[derive(Default)]
pub(super) struct ModuleContext {
    module_node: Option<NodeId>,
    /// The instance in [`Evaluations::without_defaults`].
    instance: Option<InstanceId>,
    /// Whether each module call above has the instance.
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

    /// Whether a module call above gained or lost `count`, and it is unknown whether the tool moves
    /// its resources.
    pub(crate) fn may_move_with_module(&self, address: &Address) -> bool {
        let may_exist = |path: ModulePath| {
            !self
                .module_context(&path)
                .calls_have_instance
                .contains(&Some(false))
        };
        recounted_module(self.stack, &address.module).is_some_and(may_exist)
            && self
                .stack
                .tool()
                .and_then(StackTool::moves_counted_modules)
                .is_none()
    }

    /// The instance at an address in [`Evaluations::without_defaults`].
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

    /// The argument that excludes an instance that certainly is not declared.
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

    /// The cause to name if blocks may be missing.
    pub(crate) fn missing_files(&self) -> MissingFiles {
        let root = self.tree.root_module();
        root.missing_files.unwrap_or(MissingFiles::Unreadable)
    }

    /// The reason why the block of a row cannot be read. `None` if it was read, or certainly is
    /// gone.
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

    /// The reason why the modules of an address were not read completely.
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

    /// The doubt about a block with a syntax error.
    pub(crate) fn explain_broken_block(&self, id: ResourceId) -> Uncertainty {
        let file = &self.resource(id).base().file;
        if file.syntax_errors().is_empty() {
            // The error is in an override file.
            Uncertainty::for_incomplete_module(self.stack, self.stack.node_module(id.module_node))
        } else {
            Uncertainty::for_syntax_error(self.stack, &file.path)
        }
    }

    /// Whether a module call certainly excludes an address. Its module need not be readable.
    pub(crate) fn is_module_excluded(&self, address: &Address) -> bool {
        let calls = &self.module_context(&address.module).calls_have_instance;
        calls.contains(&Some(false)) && !self.may_move_with_module(address)
    }

    /// Whether a module instance certainly is declared.
    pub(crate) fn has_module_instance(&self, path: &ModulePath) -> bool {
        let calls = &self.module_context(path).calls_have_instance;
        calls.iter().all(|it| *it == Some(true))
    }

    /// Whether a new instance counts, although a default may decide whether it exists.
    pub(crate) fn is_certainly_created(&self, address: &Address) -> bool {
        self.stack.completeness.is_deployed() && self.accepts(self.is_declared(address))
    }

    /// Whether an instance certainly is declared.
    pub(crate) fn is_declared(&self, address: &Address) -> bool {
        let resource_id = self.find_resource(address);
        resource_id.and_then(|id| self.instance_presence(address, id)) == Some(true)
    }

    /// Whether the block of an address and all module calls above have the instance. `None` if it
    /// is unknown.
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

    /// Whether an instance is declared if all variables keep their defaults.
    pub(crate) fn is_declared_with_defaults(&self, address: &Address, id: ResourceId) -> bool {
        self.presence_with_defaults(address, id) == Some(true)
    }

    /// Whether the default of a variable turns a recorded resource off.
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

    /// Whether an instance is declared if all variables keep their defaults. It also handles a
    /// `for_each` over an output, of whose keys only the hashes are known.
    pub(crate) fn presence_by_keys(&self, address: &Address, id: ResourceId) -> Option<bool> {
        self.find_presence(address, id, |evaluation, instance, block, key| {
            has_instance(evaluation, instance, block, key).or_else(|| {
                let Some(InstanceKey::Name(name)) = key else {
                    return None;
                };
                let each = block.attribute("for_each")?;
                let each = evaluation.evaluate(instance, &Repetition::Single, each);
                // A missing key proves nothing, because the owner of the output may still add it.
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

    /// Whether an address certainly is not declared. This requires that all its modules were read
    /// completely.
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

/// Whether a block has an instance with this key. `None` if it is unknown.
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
