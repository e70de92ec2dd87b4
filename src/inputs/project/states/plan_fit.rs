//! Checks that a plan passed with `--plan` was created for this stack in its current form. A stale
//! plan, or one for another stack, could hide a destructive change.
//!
//! Plan JSON doesn't include a serial, lineage or backend. Instead, we compare the plan's objects
//! with the stack's known state, and its blocks with the configuration.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_base::text::quote;
use gantrycd_identity::{Address, Mode, output_address};

use crate::config::{BackendConfig, Module};
use crate::project::{GivenPlan, ModuleTree, NodeId, StackDefinition, StackState, is_editable};
use crate::state::saved_plan::{ProviderKeys, SavedPlan};
use crate::state::{ObjectSet, State};

/// Why a saved plan doesn't match the stack it was passed for.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SavedPlanMismatch {
    #[error("it was created without state, but the stack has state")]
    NoState,
    #[error(
        "it seems to belong to another stack: most objects in this stack's state are missing from \
         it"
    )]
    OtherObjects,
    #[error("it seems to belong to another stack: most of its blocks are not in this directory")]
    OtherBlocks,
    #[error("it is older than this stack's state, and doesn't include {}", quote(.0))]
    OlderState(String),
    #[error("it was created from a different configuration, which still had {}", quote(.0))]
    DeletedBlock(String),
    #[error("it was created from a different configuration, which didn't have {}", quote(.0))]
    AddedBlock(String),
}

/// A saved plan that isn't used because it doesn't match its stack.
#[derive(Clone, Debug)]
pub struct RejectedPlan {
    pub(crate) given: Arc<GivenPlan>,
    pub misfit: SavedPlanMismatch,
}

impl PartialEq for RejectedPlan {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.given, &other.given) && self.misfit == other.misfit
    }
}

impl StackDefinition {
    /// Rejects the attached plan if it doesn't match the stack, and restores the state that it
    /// replaced.
    pub(crate) fn reject_mismatched_plan(
        self: Arc<Self>,
        tree: Option<&ModuleTree>,
        backend: Option<&BackendConfig>,
    ) -> Arc<Self> {
        let Some(plan) = &self.plan else {
            return self;
        };
        let known = self.local_state().filter(|it| !it.is_left_over(backend));
        let misfit = known.and_then(|known| compare_states(known, &plan.given));
        let misfit = misfit.or_else(|| compare_blocks(tree?, known, &plan.given.saved));
        let Some(misfit) = misfit else {
            return self;
        };
        let given = plan.given.clone();
        Arc::new(Self {
            state: plan.stored.clone(),
            unreadable: plan.unreadable.clone(),
            plan: None,
            rejected_plan: Some(RejectedPlan { given, misfit }),
            ..Self::clone(&self)
        })
    }
}

fn compare_states(known: &StackState, given: &GivenPlan) -> Option<SavedPlanMismatch> {
    let plan = &given.saved;
    let prior = ObjectSet::new(&given.prior_state);
    if known.file.has_content() && !given.prior_state.has_content() && plan.vanished.is_empty() {
        return Some(SavedPlanMismatch::NoState);
    }
    let rows = known.file.managed_rows();
    let rows = rows.filter(|row| !plan.vanished.contains(&row.address));
    let (found, lost): (Vec<_>, Vec<_>) = rows.partition(|row| prior.contains(row));
    // If the plan no longer has a block for a missing object, a later apply may simply have
    // destroyed it. That explanation is only accepted if some other object matches.
    let unexplained = lost
        .iter()
        .filter(|row| found.is_empty() || plan.provider_keys.get(&row.address).is_some());
    if unexplained.count() > found.len() {
        return Some(SavedPlanMismatch::OtherObjects);
    }
    let newer = lost
        .iter()
        .find(|row| prior.is_gone_without_replacement(row))?;
    (plan.made_at? < known.modified?)
        .then(|| SavedPlanMismatch::OlderState(newer.address.to_string()))
}

fn compare_blocks(
    tree: &ModuleTree,
    known: Option<&StackState>,
    plan: &SavedPlan,
) -> Option<SavedPlanMismatch> {
    let root = Some(tree.root_module()).filter(|root| root.is_complete())?;
    let declared = declared_blocks(root);
    let planned = plan.provider_keys.blocks();
    let planned = planned.filter(|block| !block.starts_with("ephemeral."));
    let (found, missing): (Vec<_>, Vec<_>) = planned.partition(|block| declared.contains(block));
    if found.len() < missing.len() {
        return Some(SavedPlanMismatch::OtherBlocks);
    }
    let deleted = known.and_then(|known| find_deleted_block(tree, &known.file, plan));
    let added = || find_added_block(tree, NodeId::ROOT, &plan.provider_keys);
    let deleted = deleted.map(SavedPlanMismatch::DeletedBlock);
    deleted.or_else(|| added().map(SavedPlanMismatch::AddedBlock))
}

/// Finds a resource or output that is in the state and in the plan's configuration, but no longer
/// in ours. Using the plan would hide its deletion. Extra blocks in the plan that aren't in the
/// state are tolerated, because they may come from generated files.
fn find_deleted_block(tree: &ModuleTree, known: &State, plan: &SavedPlan) -> Option<String> {
    let mut addresses = known.managed_rows().map(|row| &row.address);
    let resource = addresses
        .find(|address| plan.provider_keys.get(address).is_some() && lacks_block(tree, address));
    resource.map(Address::to_string).or_else(|| {
        let output = known.outputs.iter().flatten().find(|name| {
            plan.provider_keys.outputs.contains(name.as_str())
                && tree.root_module().outputs.get(name).is_none()
        })?;
        Some(output_address(output))
    })
}

/// Whether the configuration definitely has no block for the resource at `address`.
fn lacks_block(tree: &ModuleTree, address: &Address) -> bool {
    let mut node = Some(NodeId::ROOT);
    let mut calls = address.module.steps().iter();
    while let Some((parent, module)) = node.and_then(|it| Some((it, own_module(tree, it)?))) {
        let Some((call, _)) = calls.next() else {
            let block = module.resource(address.mode, &address.resource_type, &address.name);
            return block.is_none();
        };
        if module.calls.get(call).is_none() {
            return true;
        }
        node = tree.child(parent, call);
    }
    false
}

/// Finds a resource, data source or module call in the user's configuration that is missing from
/// the plan.
fn find_added_block(tree: &ModuleTree, node: NodeId, planned: &ProviderKeys) -> Option<String> {
    let blocks: BTreeSet<_> = planned.blocks().collect();
    // A pipeline may strip the configuration from the plan JSON.
    if blocks.is_empty() {
        return None;
    }
    let module = own_module(tree, node)?;
    declared_blocks(module)
        .into_iter()
        .find(|it| !blocks.contains(it))
        .or_else(|| {
            module.calls.names().find_map(|name| {
                let block = find_added_block(tree, tree.child(node, name)?, planned.call(name)?)?;
                Some(format!("module.{name}.{block}"))
            })
        })
}

/// Returns the module at `node` if it is the user's own code and was read completely. Downloaded
/// modules are skipped, because the plan may have used a different version.
fn own_module(tree: &ModuleTree, node: NodeId) -> Option<&Module> {
    let module = &*tree.nodes()[node].module;
    (module.is_complete() && is_editable(&module.directory)).then_some(module)
}

fn declared_blocks(module: &Module) -> BTreeSet<String> {
    let resources = module
        .resources()
        .iter()
        .filter_map(|block| block.base().resource());
    let resources = resources.map(|(mode, resource_type, name)| match mode {
        Mode::Managed => format!("{resource_type}.{name}"),
        Mode::Data => format!("data.{resource_type}.{name}"),
    });
    let calls = module.calls.names().map(|name| format!("module.{name}"));
    resources.chain(calls).collect()
}
