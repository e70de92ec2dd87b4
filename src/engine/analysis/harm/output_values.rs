//! Finds the readers that do not fail with the next outputs of other stacks, but destroy an object.
//!
//! A state keeps no values of outputs, so only a second plan of the reader shows that.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::cache::Digest;
use gantrycd_base::limits::Limit;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Mode, ResourceType};
use gantrycd_inputs::project::{ReadableOutputs, RowId, StackId, StateAddress};
use gantrycd_language::eval::{Value, ValueEntry};
use gantrycd_plan::{
    Action, ExceededLimits, GapReason, LazyStack, Limited, NextOutputs, Stack, plan_stack,
    predict_output_changes,
};
use parking_lot::Mutex;
use rayon::prelude::*;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::outputs::{find_applied_owner, find_output_changes};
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
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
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
    limits: ExceededLimits,
}

/// Most edits of an owner leave its outputs as they are.
type LastPlan = Mutex<Option<(Vec<GivenOutputs>, Arc<LaterPlan>)>>;

/// The losses of objects that hold data, or that further stacks need, and all dropped instances.
/// Sorted.
pub(crate) fn find_output_losses(snapshot: &Snapshot, cuts: &mut CutSearches) -> Vec<OutputLoss> {
    let reached = find_reached_readers(snapshot, cuts);
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let readers = stacks.filter(|it| reached.contains(&it.id) && may_lose_much(snapshot, it));
    let by_reader = readers.map(|stack| {
        (
            stack.id,
            query_with_owners(snapshot, "output losses", stack, find_losses),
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
    let states = BTreeSet::from_iter(snapshot.claims.facts(reader).read_states());
    let owners = states
        .into_iter()
        .filter_map(|state| Some((state, find_applied_owner(snapshot, state)?)));
    Vec::from_iter(owners.filter(|(_, owner)| !snapshot.is_same_state(*owner, reader)))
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
            let mut names = find_output_changes(snapshot, *owner)
                .list_telling()
                .into_iter();
            names.any(|name| facts.may_use_output(state, name))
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
            let names = unfollowed.entry(owner).or_insert_with(|| {
                let owner = snapshot.stacks.lazy(*owner);
                query_with_owners(
                    snapshot,
                    "unfollowed outputs",
                    owner,
                    find_unfollowed_outputs,
                )
            });
            if names.iter().any(|name| facts.may_use_output(state, name)) {
                cuts.add_without_location(*reader, Limit::PassingStacks);
            }
        }
    }
    reached
}

/// The outputs of a stack whose next values come from too far away for the search of its readers.
fn find_unfollowed_outputs(snapshot: &Snapshot, stack: &LazyStack) -> BTreeSet<ArcStr> {
    let list_given =
        |depth| list_given_outputs(snapshot, stack.id, depth, &mut ExceededLimits::new());
    let depth = Limit::PassingStacks.maximum();
    let followed = depth.checked_sub(1).map(list_given).unwrap_or_default();
    let all = list_given(depth);
    if all == followed {
        return BTreeSet::new();
    }
    let [followed, all] = [followed, all].map(|given| {
        let plan = plan_later(snapshot, stack, &given);
        let passed_on = plan.outputs.as_ref().map(|(_, names)| names.clone());
        passed_on.unwrap_or_default()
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

/// Caches a result that also depends on the stacks behind the outputs that a stack reads.
fn query_with_owners<T: Serialize + DeserializeOwned>(
    snapshot: &Snapshot,
    kind: &str,
    stack: &LazyStack,
    find: fn(&Snapshot, &LazyStack) -> T,
) -> T {
    let find = || find(snapshot, stack);
    match digest_owners(snapshot, stack.id, Limit::PassingStacks.maximum()) {
        Some(owners) => snapshot.query((kind, owners), stack, find),
        None => find(),
    }
}

/// `None` if one of the stacks behind the outputs cannot be cached.
fn digest_owners(snapshot: &Snapshot, reader: StackId, depth: usize) -> Option<Digest> {
    let mut digests = Vec::new();
    for (_, owner) in list_owners(snapshot, reader) {
        digests.push(snapshot.stacks.lazy(owner).cacheable_digest()?);
        if depth > 0 {
            digests.push(digest_owners(snapshot, owner, depth - 1)?);
        }
    }
    Some(Digest::new(digests))
}

fn find_losses(snapshot: &Snapshot, stack: &LazyStack) -> Limited<Vec<OutputLoss>> {
    let (depth, mut limits) = (Limit::PassingStacks.maximum(), ExceededLimits::new());
    let given = list_given_outputs(snapshot, stack.id, depth, &mut limits);
    let later = plan_later(snapshot, stack, &given);
    limits.extend(later.limits.clone());
    let mut losses = Vec::new();
    for &(row, action) in &later.removed {
        let row = RowRef {
            stack: stack.id,
            row,
        };
        losses.extend(blame(snapshot, row, &given).map(|output| OutputLoss {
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

/// The first output that removes the object alone, or else the first of all.
fn blame(snapshot: &Snapshot, row: RowRef, given: &[GivenOutputs]) -> Option<OutputRef> {
    let causes = Vec::from_iter(
        given
            .iter()
            .flat_map(|outputs| outputs.causes.iter().map(move |it| (outputs, it))),
    );
    let removes_alone = |(outputs, (name, _)): &&(&GivenOutputs, &(ArcStr, OutputRef))| {
        let value = outputs.hide_other_causes(name);
        let alone = GivenOutputs {
            value,
            ..(*outputs).clone()
        };
        plan_with(snapshot, snapshot.stack(row), &[alone]).rows[row.row]
            .change
            .action
            .removes_object()
    };
    let cause = match &causes[..] {
        [only] => Some(only),
        several => several.iter().find(removes_alone).or(several.first()),
    };
    cause.map(|(_, (_, origin))| origin.clone())
}

fn list_given_outputs(
    snapshot: &Snapshot,
    reader: StackId,
    depth: usize,
    limits: &mut ExceededLimits,
) -> Vec<GivenOutputs> {
    let mut given = Vec::new();
    for (state, owner) in list_owners(snapshot, reader) {
        let is_used = |name: &ArcStr| snapshot.claims.facts(reader).may_use_output(state, name);
        let (stack, changes) = (
            snapshot.stacks.lazy(owner),
            find_output_changes(snapshot, owner),
        );
        let (names, mut causes) = (changes.list_telling(), Vec::new());
        for &name in names.iter().filter(|name| is_used(name)) {
            let (state, name) = (state.clone(), name.clone());
            causes.push((name.clone(), OutputRef { owner, state, name }));
        }
        let mut value = None;
        if depth > 0 && snapshot.claims.has_stack(owner) {
            let earlier = list_given_outputs(snapshot, owner, depth - 1, limits);
            let later = plan_later(snapshot, stack, &earlier);
            limits.extend(later.limits.clone());
            let mut origins = earlier.iter().flat_map(|outputs| &outputs.causes);
            if let (Some((outputs, passed_on)), Some((_, origin))) =
                (&later.outputs, origins.next())
            {
                let used = passed_on.iter().filter(|name| is_used(name));
                causes.extend(used.map(|name| (name.clone(), origin.clone())));
                value = Some(outputs.to_next_value(state));
            }
        }
        if !causes.is_empty() {
            let value = value.unwrap_or_else(|| {
                NextOutputs::new(stack.force(), changes, &names).to_next_value(state)
            });
            given.push(GivenOutputs {
                state: state.clone(),
                owner,
                value,
                causes,
            });
        }
    }
    given
}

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
    let usual = stack.force();
    let later = plan_with(snapshot, usual, given);
    let removed = list_further_removals(snapshot, usual, &later).into_iter();
    let removed = removed
        .map(|row| (row, later.rows.change(row).action))
        .collect();
    let (changes, own) = (
        predict_output_changes(&later),
        find_output_changes(snapshot, stack.id).list_telling(),
    );
    let names = changes.list_telling();
    let passed_on = BTreeSet::from_iter(names.difference(&own).map(|name| (*name).clone()));
    let mut plan = LaterPlan {
        removed,
        outputs: None,
        limits: later.exceeded_limits(),
    };
    plan.limits.extend(changes.limits.clone());
    if !passed_on.is_empty() {
        plan.outputs = Some((NextOutputs::new(&later, &changes, &names), passed_on));
    }
    let plan = Arc::new(plan);
    *last.lock() = Some((given.to_vec(), plan.clone()));
    plan
}

fn plan_with(snapshot: &Snapshot, stack: &Stack, given: &[GivenOutputs]) -> Stack {
    let mut input = stack.without_plan();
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
    usual: &Stack,
    later: &Stack,
) -> Vec<RowId> {
    let removes = |stack: &Stack, row: RowId| stack.rows.change(row).action.removes_object();
    let recorded = usual.rows.indices().take(usual.record_count());
    let mut rows =
        Vec::from_iter(recorded.filter(|row| removes(later, *row) && !removes(usual, *row)));
    // The second plan is a prediction, which also differs from a real plan with `-target`.
    if usual.plan.is_some() && !rows.is_empty() {
        let predicted = plan_with(snapshot, usual, &[]);
        rows.retain(|row| !removes(&predicted, *row));
    }
    rows
}
