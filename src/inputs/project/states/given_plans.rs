//! Attaches the saved plans passed with `--plan` to their stacks.
//!
//! A real plan says exactly what the next apply will do, so it replaces our prediction. The prior
//! state embedded in the plan also replaces the stack's own state, which is kept in case the plan
//! turns out not to match the stack.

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

/// A saved plan from the command line, and the stack it was passed for.
#[derive(Debug)]
pub struct GivenPlan {
    /// The stack names that the user's argument could mean. The first one that exists is used.
    pub stack_names: Vec<Box<str>>,
    /// The absolute path of the plan file.
    pub path: Arc<Path>,
    pub prior_state: Arc<State>,
    pub saved: SavedPlan,
    /// The values passed with `--scope`.
    pub scopes: ScopeValues,
}

/// A saved plan that is in use for a stack, along with what it replaced.
#[derive(Clone, Debug)]
pub struct AttachedPlan {
    pub(crate) given: Arc<GivenPlan>,
    /// The state that the stack would have without the plan.
    pub(crate) stored: Option<StackState>,
    /// The stack's unreadable state files, which don't matter while the plan is in use.
    pub(crate) unreadable: Vec<UnreadableState>,
}

impl PartialEq for AttachedPlan {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.given, &other.given) && self.stored == other.stored
    }
}

impl Workspace {
    /// Uses these saved plans instead of predictions. Call this before loading state, so that a
    /// plan file that is named like a state file isn't read as state or cached.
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

    /// Returns the plan that the user passed for this stack, even if it was rejected as not
    /// matching.
    pub fn given_plan(&self) -> Option<&Arc<GivenPlan>> {
        let attached = self.plan.as_ref().map(|plan| &plan.given);
        attached.or(self.rejected_plan.as_ref().map(|plan| &plan.given))
    }

    /// Returns the stack's own state, even if a saved plan has replaced it. This is needed because
    /// a plan records neither a lineage nor a location. Returns `None` if the stack has assumed
    /// state.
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
    /// Returns a copy without the saved plan, so that the next apply is predicted from the plan's
    /// prior state. The plan itself is fixed to the values it read, and can't show the effect of
    /// upcoming changes in other stacks.
    pub fn without_plan(&self) -> Self {
        let mut input = self.clone();
        if input.plan.is_some() {
            Arc::make_mut(&mut input.definition).plan = None;
        }
        input
    }

    /// Locates the innermost `module` block in the user's own code that leads to `address`.
    pub fn module_call_location(&self, address: &Address) -> Option<Location> {
        self.module_call_locations(address).pop()
    }

    /// Locates every `module` block in the user's own code that leads to `address`, outermost
    /// first.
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

/// Adds a stack for each Terraform workspace that is only known because a plan was passed for it.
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

/// Attaches each plan to its stack, and replaces the stack's state with the plan's prior state. If
/// two plans name the same stack, the second is ignored.
///
/// When the workspace shows an older revision, no plan is attached and only the prior state is
/// used. In that case, the last plan for a stack wins.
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
            // The prior state also applies to an older revision, but the planned changes don't.
            continue;
        }
        stack.plan = Some(AttachedPlan {
            given: given.clone(),
            stored,
            unreadable: std::mem::take(&mut stack.unreadable),
        });
    }
}
