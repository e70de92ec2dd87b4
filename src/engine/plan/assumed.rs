//! Builds an *assumed state*: the state that a stack would have if the base revision had been
//! applied. This lets a change be reviewed even if the real state isn't available.
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" {
//!   name = "tasks"  # was "jobs", and the remote state hasn't been fetched
//! }
//! ```
//!
//! The assumed state contains the queue `jobs`, so the next apply replaces it. The planner receives
//! this state instead of the missing one, which means that the same prediction rules apply with or
//! without real state.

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

/// What the edits since the base revision do to a stack, judged against its assumed state.
#[derive(Clone, Default)]
pub struct ChangeEffect {
    /// The resource instances whose object is removed, or that give up a name or an overlap key
    /// (such as a bucket's only policy).
    pub lost: BTreeSet<Address>,
    /// The old address of each resource instance that moves, keyed by its new one.
    pub old_addresses: BTreeMap<Address, Address>,
    pub forgets_objects: bool,
    /// Whether the outputs, or the values of parameters such as `aws_ssm_parameter`, change.
    pub changes_outputs: bool,
    pub has_parameters: bool,
    /// The plan against the assumed state, kept only if `lost` isn't empty and the stack also has
    /// real state. If the change has already been applied to the real state, no other plan shows
    /// what caused the losses.
    pub plan: Option<Arc<Stack>>,
}

/// Returns what can be assumed about the new version of a stack, given that its old version was
/// applied.
pub fn assume_applied(stacks: Versions<&LazyStack>, registry: &IdentityRegistry) -> Assumptions {
    let Versions { old, new } = stacks;
    let mut used_defaults = BTreeSet::new();
    // Unless the stack may receive inputs that we can't see, the assumed state is consistent with
    // the variables' defaults.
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

/// Returns the resource instances and outputs that applying a stack would write to its state. They
/// depend only on this version of the stack, so the result is cached.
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
    /// Plans the new version of a stack against the assumed state of the old one, and summarizes
    /// the result. The result for the most recent pair of versions is cached.
    ///
    /// If the stack has no real state and loses something, the review will need the same plan, so a
    /// newly computed one is passed to `keep_plan`.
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
            // A saved plan refers to resource instances in the real state, which the assumed state
            // is about to replace.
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
        let moved = rows
            .clone()
            .filter(|it| *it.planned_address() != it.address);
        let old_outputs = stack
            .assumed
            .as_ref()
            .and_then(|it| it.applied.output_digest);
        Self {
            lost: stack
                .losing_rows()
                .map(|row| stack.address(row).clone())
                .collect(),
            old_addresses: moved
                .map(|it| (it.planned_address().clone(), it.address.clone()))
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
