//! Which state would the apply of an older revision write, and what does the next apply do to that?
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" {
//!   name = "tasks"  # It was "jobs". The remote state is not fetched.
//! }
//! ```
//!
//! The assumed state has the queue `jobs`, so the next apply replaces it. The planner gets this
//! state in place of a missing one. So no rule exists a second time.

mod outputs;
mod rows;
mod values;

pub use values::{ChangedValues, apply_with_values, find_parameter_value};

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_base::versions::Versions;
use gantrycd_identity::{Address, IdentityRegistry, ResourceType};
use gantrycd_inputs::project::{AppliedConfiguration, AssumedState, Assumptions};
use parking_lot::Mutex;

use crate::model::{Action, Stack};
use crate::predict::with_evaluations;
use crate::stacks::{LazyStack, plan_stack};

/// The effect of a change on the assumed state of its stack.
#[derive(Clone, Default)]
pub struct ChangeEffect {
    /// The resources whose object, name or key ends.
    pub lost: BTreeSet<Address>,
    pub forgets_objects: bool,
    /// Whether an output or a parameter gets another value.
    pub changes_outputs: bool,
    pub has_parameters: bool,
    /// The plan with these losses. Only a stack with a real state keeps it: if that state has the
    /// change already, no other plan shows its causes.
    pub plan: Option<Arc<Stack>>,
}

/// The assumptions about today's version of a stack, if its older version was applied.
pub fn assume_applied(stacks: Versions<&LazyStack>, registry: &IdentityRegistry) -> Assumptions {
    let Versions { old, new } = stacks;
    let mut used_defaults = BTreeSet::new();
    // The assumed rows agree with the defaults, unless the stack gets other values.
    if let Some(root) = new.module()
        && [old, new]
            .iter()
            .all(|it| !it.completeness.inputs.is_partial())
    {
        used_defaults.extend(root.variables.names().map(Box::from));
    }
    Assumptions {
        state: Some(AssumedState {
            applied: applied_configuration(old, registry).clone(),
            reads: BTreeMap::new(),
            found_ids: BTreeMap::new(),
            collided: BTreeSet::new(),
            copy: None,
        }),
        used_defaults,
    }
}

/// Returns the rows and outputs that the apply of a stack writes. They depend only on this version
/// of the stack, so they are built once.
pub fn applied_configuration<'a>(
    stack: &'a LazyStack,
    registry: &IdentityRegistry,
) -> &'a Arc<AppliedConfiguration> {
    stack
        .query_cache
        .get_or_init(|| Arc::new(stack.search(|it| apply(it, registry))))
}

fn apply(stack: &Stack, registry: &IdentityRegistry) -> AppliedConfiguration {
    let mut applied = AppliedConfiguration::default();
    with_evaluations(stack, |evaluations| {
        rows::add_rows(&mut applied, evaluations, registry, stack);
        outputs::add_outputs(&mut applied, evaluations, stack);
    });
    applied
}

impl ChangeEffect {
    /// Plans today's version of a stack with the assumed state of the older one, once for each such
    /// pair. `keep_plan` receives that plan if the review is going to need it.
    pub fn find(
        stacks: Versions<&LazyStack>,
        registry: &IdentityRegistry,
        keep_plan: impl FnOnce(Stack),
    ) -> Self {
        let new = stacks.new;
        let assumptions = assume_applied(stacks, registry);
        let known = new
            .query_cache
            .get_or_init(Mutex::<(Option<AssumedState>, Self)>::default);
        let (state, effect) = known.lock().clone();
        if state == assumptions.state {
            return effect;
        }
        let mut input = new.pinned_input();
        if new.state.is_some() {
            // A saved plan refers to the rows of the real state, which is replaced here.
            Arc::make_mut(&mut input.definition).plan = None;
        }
        input.assume(&assumptions);
        let plan = plan_stack(input, registry, None);
        let mut effect = Self::new(&plan);
        if !effect.lost.is_empty() {
            match new.state {
                Some(_) => effect.plan = Some(Arc::new(plan)),
                None => keep_plan(plan),
            }
        }
        new.drop_inactive_bodies();
        *known.lock() = (assumptions.state, effect.clone());
        effect
    }

    fn new(stack: &Stack) -> Self {
        let mut rows = stack.rows.unpack_all().iter();
        let old_outputs = stack
            .assumed
            .as_ref()
            .and_then(|it| it.applied.output_digest);
        Self {
            lost: stack
                .losing_rows()
                .map(|row| stack.address(row).clone())
                .collect(),
            forgets_objects: rows.any(|row| row.change.action == Action::Forget),
            has_parameters: stack.records().any(|it| {
                !ResourceType::find(&it.row.address.resource_type)
                    .passed_values
                    .is_empty()
            }),
            changes_outputs: with_evaluations(stack, outputs::digest_outputs) != old_outputs,
            plan: None,
        }
    }
}
