//! Real plans that the user passes for stacks. The prior state of a plan replaces the stored state.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::canonical_path;
use gantrycd_identity::Address;
use gantrycd_language::eval::Location;

use crate::project::discovery::discover::FoundStack;
use crate::project::{
    DEFAULT_WORKSPACE, NodeId, StackDefinition, StackInput, StackOrigin, StackState,
    UnreadableState, Workspace, is_editable,
};
use crate::settings::ScopeValues;
use crate::state::State;
use crate::state::saved_plan::SavedPlan;

/// A plan, and the stack that the user passes it for.
#[derive(Debug)]
pub struct GivenPlan {
    /// The names that the user's text can stand for. The first one that exists counts.
    pub stack_names: Vec<Box<str>>,
    /// The absolute path of the file.
    pub path: Arc<Path>,
    pub prior_state: Arc<State>,
    pub saved: SavedPlan,
    /// The values of `--scope`.
    pub scopes: ScopeValues,
}

/// The plan of a stack.
#[derive(Clone, Debug)]
pub struct AttachedPlan {
    pub(crate) given: Arc<GivenPlan>,
    /// The state that the stack has without the plan.
    pub(crate) stored: Option<StackState>,
    /// The states that the stack cannot read without the plan.
    pub(crate) unreadable: Vec<UnreadableState>,
}

impl PartialEq for AttachedPlan {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.given, &other.given) && self.stored == other.stored
    }
}

impl Workspace {
    /// Uses plans instead of predictions. Call it before the states are loaded: a plan whose file
    /// has the name of a state is then neither read as one nor cached.
    pub fn use_plans(&mut self, plans: &[Arc<GivenPlan>]) {
        self.plans = plans.to_vec();
        let files: Vec<_> = plans
            .iter()
            .filter_map(|plan| canonical_path(&plan.path).ok())
            .collect();
        if !files.is_empty() {
            self.unread_states
                .retain(|(path, _)| !canonical_path(path).is_ok_and(|it| files.contains(&it)));
        }
    }
}

impl StackDefinition {
    pub fn saved_plan(&self) -> Option<&SavedPlan> {
        Some(&self.plan.as_ref()?.given.saved)
    }

    /// The plan that the user passed for the stack, also if it does not fit.
    pub fn given_plan(&self) -> Option<&Arc<GivenPlan>> {
        let attached = self.plan.as_ref().map(|plan| &plan.given);
        attached.or(self.rejected_plan.as_ref().map(|plan| &plan.given))
    }

    /// The state on disk, also if a plan replaces it. A plan has no lineage and no location.
    pub fn stored_state(&self) -> Option<&StackState> {
        if self.assumed.is_some() {
            return None;
        }
        self.plan
            .as_ref()
            .map_or(&self.state, |plan| &plan.stored)
            .as_ref()
    }
}

impl StackInput {
    /// The input for a prediction from the prior state of its plan. The plan itself has read the values
    /// of today, whatever other stacks do next.
    pub fn without_plan(&self) -> Self {
        let mut input = self.clone();
        if input.plan.is_some() {
            Arc::make_mut(&mut input.definition).plan = None;
        }
        input
    }

    /// The innermost editable `module` block on the way to an address.
    pub fn module_call_location(&self, address: &Address) -> Option<Location> {
        self.module_call_locations(address).pop()
    }

    /// All editable `module` blocks on the way to an address, the outermost first.
    pub fn module_call_locations(&self, address: &Address) -> Vec<Location> {
        let Some(tree) = &self.tree else {
            return Vec::new();
        };
        let mut node = Some(NodeId::ROOT);
        let calls = address.module.steps().iter().map_while(|(name, _)| {
            let call = self.node_module(node?).calls.get(name)?;
            node = tree.child(node?, name);
            Some(call.base().header_location())
        });
        calls
            .filter(|location| is_editable(&location.path))
            .collect()
    }
}

/// Adds the Terraform workspaces that are known only through their plans.
pub(crate) fn add_planned_workspaces(workspace: &Workspace, stacks: &mut Vec<FoundStack>) {
    for plan in &workspace.plans {
        if !stacks
            .iter()
            .any(|stack| plan.stack_names.contains(&stack.name))
        {
            let found = plan
                .stack_names
                .iter()
                .find_map(|name| new_workspace(name, stacks));
            stacks.extend(found);
        }
    }
}

fn new_workspace<'a>(name: &str, stacks: &[FoundStack<'a>]) -> Option<FoundStack<'a>> {
    let origin = StackOrigin::parse(name, |prefix| {
        stacks
            .iter()
            .any(|it| it.origin.directory() == Some(prefix))
    });
    let mut siblings = stacks
        .iter()
        .filter(|stack| stack.origin.directory() == origin.directory());
    if origin.workspace() == DEFAULT_WORKSPACE
        || siblings.clone().any(|stack| stack.origin.is_backend_file())
    {
        return None;
    }
    let sibling = siblings.find(|stack| stack.module.is_some())?;
    Some(FoundStack::new(
        origin,
        &sibling.directory,
        sibling.module,
        Default::default(),
    ))
}

/// Gives each plan to its stack. Of two plans for one stack, the second stays without a stack.
pub(crate) fn attach_plans(workspace: &Workspace, stacks: &mut [StackDefinition]) {
    for given in &workspace.plans {
        let position = given
            .stack_names
            .iter()
            .find_map(|name| stacks.iter().position(|stack| stack.name == *name));
        let Some(stack) = position
            .map(|at| &mut stacks[at])
            .filter(|stack| stack.plan.is_none())
        else {
            continue;
        };
        let stored = stack.state.replace(StackState {
            path: given.path.clone(),
            file: given.prior_state.clone(),
            modified: None,
        });
        if workspace.shows_older_files {
            // An older revision has the same state, but another next apply.
            continue;
        }
        stack.plan = Some(AttachedPlan {
            given: given.clone(),
            stored,
            unreadable: std::mem::take(&mut stack.unreadable),
        });
    }
}
