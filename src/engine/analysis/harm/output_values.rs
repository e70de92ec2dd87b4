//! Finds the readers that do not fail with the next outputs of other stacks, but destroy an object.
//!
//! ```hcl
//! # base: the value was "shop".
//! output "prefix" { value = "store" }
//!
//! # app: the new name replaces the table, and its items are lost.
//! resource "aws_dynamodb_table" "orders" {
//!   name = "${data.terraform_remote_state.base.outputs.prefix}-orders"
//! }
//! ```
//!
//! A stored state keeps no values of outputs, so only a second plan of the reader shows that. A
//! value is also followed through the stacks that pass it on in their own outputs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::cache::{Digest, DigestBuilder};
use gantrycd_base::limits::Limit;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Mode, ResourceType};
use gantrycd_inputs::project::{ReadableOutputs, RowId, StackId, StateAddress};
use gantrycd_language::eval::{Value, ValueEntry};
use gantrycd_plan::{
    Action, ExceededLimits, GapReason, LazyStack, Limited, NextOutputs, OutputChanges, Stack,
    plan_stack,
};
use parking_lot::Mutex;
use rayon::prelude::*;
use serde::{Deserialize, Serialize};

use super::outputs::{digest_read_outputs, find_applied_owner, find_output_changes};
use super::uses::is_needed_by_others;
use crate::{CutSearches, Snapshot};

/// With the next value of an output, the plan of a reader removes an object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct OutputLoss {
    pub output: OutputRef,
    /// Whether the object holds no data, and no further stack needs it.
    pub is_small: bool,
    pub row: RowRef,
    /// Whether `count` or `for_each` loses its key.
    is_dropped: bool,
}

/// An output of the stack that decides a value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct OutputRef {
    pub owner: StackId,
    pub state: StateAddress,
    pub name: ArcStr,
}

/// The next outputs of one state that a stack reads.
#[derive(Clone, PartialEq)]
struct GivenOutputs {
    state: StateAddress,
    owner: StackId,
    value: Value,
    /// The outputs that the reader uses and that may differ, each with its origin.
    causes: Vec<(ArcStr, OutputRef)>,
}

impl GivenOutputs {
    /// Returns the outputs with each cause but `name` unknown, to try that output alone.
    fn hide_other_causes(&self, name: &ArcStr) -> Value {
        let others = self.causes.iter().filter(|(other, _)| other != name);
        let unknown = others.map(|(other, _)| ValueEntry::new(other, Value::unknown()));
        Value::object(
            self.value
                .entries()
                .iter()
                .cloned()
                .chain(unknown)
                .collect(),
        )
    }
}

/// The plan of a stack with the next outputs of others.
#[derive(Default)]
struct LaterPlan {
    /// The rows that its usual plan does not remove.
    removed: Vec<(RowId, Action)>,
    /// Its own outputs, and the names of those that its usual plan does not know.
    outputs: Option<(NextOutputs, BTreeSet<ArcStr>)>,
    /// See [`OutputChanges::digest`].
    digest: Option<Digest>,
    limits: ExceededLimits,
}

/// The part of a [`LaterPlan`] that the readers of its stack need first. It has no values, so it is
/// cached.
#[derive(Clone, Default, Hash, Serialize, Deserialize)]
struct PassedOutputs {
    /// The outputs that only this plan knows, each with its origin.
    causes: Vec<(ArcStr, OutputRef)>,
    digest: Option<Digest>,
    limits: ExceededLimits,
}

/// The last later plan of a stack, with the outputs that it got. It can often be reused, because
/// most edits of an owner leave its outputs as they are.
type LastPlan = Mutex<Option<(Vec<GivenOutputs>, Arc<LaterPlan>)>>;

/// The losses of objects that hold data, or that further stacks need, and all dropped instances.
/// Sorted.
pub(crate) fn find_output_losses(snapshot: &Snapshot, cuts: &mut CutSearches) -> Vec<OutputLoss> {
    let reached = find_reached_readers(snapshot, cuts);
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let readers = stacks.filter(|it| reached.contains(&it.id) && may_lose_much(snapshot, it));
    let by_reader = readers.map(|stack| {
        let given = digest_given_outputs(snapshot, stack.id, Limit::PassingStacks.maximum());
        (
            stack.id,
            snapshot.query(("output losses", given), stack, || {
                find_losses(snapshot, stack)
            }),
        )
    });
    let mut losses = Vec::new();
    for (reader, result) in by_reader.collect::<Vec<_>>() {
        losses.extend(result.found);
        cuts.add(reader, &result.limits);
    }
    losses.retain_mut(|loss| {
        loss.is_small = !is_great_loss(snapshot, loss.row);
        loss.is_dropped || !loss.is_small
    });
    losses.sort_unstable();
    losses
}

/// The states that a stack reads from other stacks, with their owners.
fn list_owners(snapshot: &Snapshot, reader: StackId) -> Vec<(&StateAddress, StackId)> {
    let states: BTreeSet<_> = snapshot.claims.facts(reader).read_states().collect();
    let owners = states
        .into_iter()
        .filter_map(|state| Some((state, find_applied_owner(snapshot, state)?)));
    owners
        .filter(|(_, owner)| !snapshot.is_same_state(*owner, reader))
        .collect()
}

/// The stacks that may get other values, also through stacks that pass them on.
fn find_reached_readers(snapshot: &Snapshot, cuts: &mut CutSearches) -> BTreeSet<StackId> {
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let predicted = stacks.filter(|it| snapshot.claims.has_stack(it.id));
    let readers: Vec<_> = predicted
        .map(|it| (it.id, list_owners(snapshot, it.id)))
        .collect();
    let direct = readers.par_iter().filter(|(reader, owners)| {
        let facts = snapshot.claims.facts(*reader);
        owners.iter().any(|(state, owner)| {
            find_output_changes(snapshot, *owner)
                .list_telling()
                .into_iter()
                .any(|name| facts.may_use_output(state, name))
        })
    });
    let mut reached: BTreeSet<_> = direct.map(|(reader, _)| *reader).collect();
    let mut farthest = reached.clone();
    for _ in 0..Limit::PassingStacks.maximum() {
        let next = readers
            .iter()
            .filter(|(_, owners)| owners.iter().any(|(_, it)| farthest.contains(it)));
        farthest = next.map(|(reader, _)| *reader).collect();
        reached.extend(&farthest);
    }
    let mut unfollowed = BTreeMap::new();
    for (reader, owners) in &readers {
        let facts = snapshot.claims.facts(*reader);
        for (state, owner) in owners.iter().filter(|(_, it)| farthest.contains(it)) {
            let names = unfollowed
                .entry(owner)
                .or_insert_with(|| find_unfollowed_outputs(snapshot, *owner));
            if names.iter().any(|name| facts.may_use_output(state, name)) {
                cuts.add_without_location(*reader, Limit::PassingStacks);
            }
        }
    }
    reached
}

/// The outputs of a stack whose next values come from too far away for the search of its readers.
fn find_unfollowed_outputs(snapshot: &Snapshot, stack: StackId) -> BTreeSet<ArcStr> {
    let depth = Limit::PassingStacks.maximum();
    let [followed, all] = [depth, depth + 1].map(|depth| {
        let passed = find_passed_outputs(snapshot, stack, depth);
        passed
            .causes
            .into_iter()
            .map(|(name, _)| name)
            .collect::<BTreeSet<_>>()
    });
    &all - &followed
}

/// Whether the object of a row holds data, or further stacks need it.
pub(crate) fn is_great_loss(snapshot: &Snapshot, row: RowRef) -> bool {
    ResourceType::find(&snapshot.address(row).resource_type).has_content()
        || is_needed_by_others(snapshot, row)
}

/// Decides without a plan whether [`is_great_loss`] can hold for a row of a stack, or whether its
/// instances may be unknown.
fn may_lose_much(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
    let mut blocks = nodes
        .flat_map(|node| node.module.resources())
        .filter_map(|it| it.base().resource());
    stack.state.is_some()
        && (blocks
            .any(|(mode, name, _)| mode == Mode::Managed && ResourceType::find(name).has_content())
            || stack
                .outline
                .coverage
                .gaps
                .contains_key(&GapReason::UnknownValue)
            || snapshot.claims.is_linked_by_state(stack.id)
            || snapshot
                .dependencies_on_stack(stack.id)
                .any(|it| it.owner.row().is_some()))
}

/// The outputs that a stack passes on from others. `depth` counts it and the stacks before it that
/// do so.
fn find_passed_outputs(snapshot: &Snapshot, id: StackId, depth: usize) -> PassedOutputs {
    if depth == 0 || !snapshot.claims.has_stack(id) || list_owners(snapshot, id).is_empty() {
        return PassedOutputs::default();
    }
    let stack = snapshot.stacks.lazy(id);
    let given = digest_given_outputs(snapshot, id, depth - 1);
    snapshot.query(("passed outputs", given), stack, || {
        let mut passed = PassedOutputs::default();
        let earlier = list_given_outputs(snapshot, id, depth - 1, &mut passed.limits);
        let later = plan_later(snapshot, stack, &earlier);
        passed.limits.extend(later.limits.clone());
        if let Some((_, names)) = &later.outputs
            && let Some((_, origin)) = earlier.iter().find_map(|outputs| outputs.causes.first())
        {
            passed
                .causes
                .extend(names.iter().map(|name| (name.clone(), origin.clone())));
            passed.digest = later.digest;
        }
        passed
    })
}

/// Stands for the result of [`list_given_outputs`]. Most edits of an owner leave it equal.
fn digest_given_outputs(snapshot: &Snapshot, reader: StackId, depth: usize) -> Digest {
    let mut builder = DigestBuilder::default();
    for (state, owner) in list_owners(snapshot, reader) {
        builder.add((
            state,
            owner,
            digest_read_outputs(
                snapshot,
                reader,
                state,
                find_output_changes(snapshot, owner),
            ),
        ));
        builder.add(find_passed_outputs(snapshot, owner, depth));
    }
    builder.build()
}

/// Plans a reader with the next outputs, and blames one output for each further removal.
fn find_losses(snapshot: &Snapshot, stack: &LazyStack) -> Limited<Vec<OutputLoss>> {
    let depth = Limit::PassingStacks.maximum();
    let mut limits = ExceededLimits::new();
    let given = list_given_outputs(snapshot, stack.id, depth, &mut limits);
    let later = plan_later(snapshot, stack, &given);
    limits.extend(later.limits.clone());
    let mut blamed = blame(snapshot, stack, &later.removed, &given);
    let mut losses = Vec::new();
    for &(row, action) in &later.removed {
        let row = RowRef {
            stack: stack.id,
            row,
        };
        losses.extend(blamed.remove(&row.row).map(|output| OutputLoss {
            output,
            row,
            is_small: false,
            is_dropped: action == Action::Destroy,
        }));
    }
    Limited {
        found: losses,
        limits,
    }
}

/// Blames each removal on the first output that causes it alone, or else on the first of all. The
/// stack is planned at most once for each output.
fn blame(
    snapshot: &Snapshot,
    stack: &LazyStack,
    removed: &[(RowId, Action)],
    given: &[GivenOutputs],
) -> BTreeMap<RowId, OutputRef> {
    let causes: Vec<_> = given
        .iter()
        .flat_map(|outputs| outputs.causes.iter().map(move |it| (outputs, it)))
        .collect();
    let mut unexplained: Vec<_> = removed.iter().map(|(row, _)| *row).collect();
    let mut blamed = BTreeMap::new();
    for &(outputs, (name, origin)) in &causes {
        if unexplained.is_empty() || causes.len() == 1 {
            break;
        }
        let alone = GivenOutputs {
            value: outputs.hide_other_causes(name),
            ..outputs.clone()
        };
        let plan = plan_with(snapshot, stack, &[alone]);
        let explained =
            unexplained.extract_if(.., |row| plan.rows.change(*row).action.removes_object());
        blamed.extend(explained.map(|row| (row, origin.clone())));
    }
    if let Some((_, (_, first))) = causes.first() {
        blamed.extend(unexplained.into_iter().map(|row| (row, first.clone())));
    }
    blamed
}

/// Lists the next outputs of each state from which a reader may get another value. It follows them
/// through `depth` stacks that pass them on.
fn list_given_outputs(
    snapshot: &Snapshot,
    reader: StackId,
    depth: usize,
    limits: &mut ExceededLimits,
) -> Vec<GivenOutputs> {
    let mut given = Vec::new();
    for (state, owner) in list_owners(snapshot, reader) {
        let is_used = |name: &ArcStr| snapshot.claims.facts(reader).may_use_output(state, name);
        let stack = snapshot.stacks.lazy(owner);
        let changes = find_output_changes(snapshot, owner);
        let names = changes.list_telling();
        let mut causes = Vec::new();
        for &name in names.iter().filter(|name| is_used(name)) {
            let state = state.clone();
            let name = name.clone();
            causes.push((name.clone(), OutputRef { owner, state, name }));
        }
        let passed = find_passed_outputs(snapshot, owner, depth);
        limits.extend(passed.limits);
        causes.extend(
            passed
                .causes
                .iter()
                .filter(|(name, _)| is_used(name))
                .cloned(),
        );
        if causes.is_empty() {
            continue;
        }
        let mut earlier = Vec::new();
        if !passed.causes.is_empty() {
            earlier = list_given_outputs(snapshot, owner, depth - 1, limits);
        }
        let value = match &plan_later(snapshot, stack, &earlier).outputs {
            Some((outputs, _)) => outputs.to_next_value(state),
            None => stack.next_outputs(&names).to_next_value(state),
        };
        given.push(GivenOutputs {
            state: state.clone(),
            owner,
            value,
            causes,
        });
    }
    given
}

/// Plans a stack with the `given` outputs, and compares the result with its usual plan.
fn plan_later(snapshot: &Snapshot, stack: &LazyStack, given: &[GivenOutputs]) -> Arc<LaterPlan> {
    if given.is_empty() {
        return Arc::default();
    }
    let last = stack.answers.get_or_init(LastPlan::default);
    if let Some((question, plan)) = &*last.lock()
        && question == given
    {
        return plan.clone();
    }
    let later = plan_with(snapshot, stack, given);
    let removed = list_further_removals(snapshot, stack, &later)
        .into_iter()
        .map(|row| (row, later.rows.change(row).action))
        .collect();
    let changes = OutputChanges::find(&later);
    let own = find_output_changes(snapshot, stack.id).list_telling();
    let names = changes.list_telling();
    let passed_on: BTreeSet<_> = names.difference(&own).map(|name| (*name).clone()).collect();
    let mut plan = LaterPlan {
        removed,
        outputs: None,
        digest: Some(changes.digest(|_| true)),
        limits: later.exceeded_limits(),
    };
    plan.limits.extend(changes.limits.clone());
    if !passed_on.is_empty() {
        plan.outputs = Some((
            NextOutputs::new(&later, &changes, &changes.evaluate(&later), &names),
            passed_on,
        ));
    }
    let plan = Arc::new(plan);
    *last.lock() = Some((given.to_vec(), plan.clone()));
    plan
}

fn plan_with(snapshot: &Snapshot, stack: &LazyStack, given: &[GivenOutputs]) -> Stack {
    let mut input = stack.pinned_input().without_plan();
    for outputs in given {
        let value = ReadableOutputs::Planned(outputs.value.clone());
        input
            .readable_states
            .replace_outputs(&outputs.state, outputs.owner, value);
    }
    plan_stack(input, &snapshot.registry, None)
}

/// The rows whose object only the second plan of a stack removes.
pub(crate) fn list_further_removals(
    snapshot: &Snapshot,
    usual: &LazyStack,
    later: &Stack,
) -> Vec<RowId> {
    let removes = |stack: &Stack, row: RowId| stack.rows.change(row).action.removes_object();
    let recorded = (0..usual.record_count()).map(RowId::new);
    let mut rows: Vec<_> = recorded
        .filter(|row| removes(later, *row) && !removes(usual.force(), *row))
        .collect();
    // The second plan is a prediction, which also differs from a real plan with `-target`.
    if usual.plan.is_some() && !rows.is_empty() {
        let predicted = plan_with(snapshot, usual, &[]);
        rows.retain(|row| !removes(&predicted, *row));
    }
    rows
}
