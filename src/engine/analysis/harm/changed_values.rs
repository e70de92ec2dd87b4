//! Finds downstream stacks that would destroy an object or fail once an upstream output or
//! parameter takes its next value.
//!
//! ```hcl
//! # base: the value changes from "shop" to "store".
//! output "prefix" { value = "store" }
//!
//! # app: the new name forces replacement of the table, and its items are lost.
//! resource "aws_dynamodb_table" "orders" {
//!   name = "${data.terraform_remote_state.base.outputs.prefix}-orders"
//! }
//! ```
//!
//! Each consumer is first planned with all of its new input values together. Only if that has an
//! effect is it planned with each value separately, to find out which one is responsible.

mod consumer_plan;
mod outputs;
mod parameters;

use std::collections::BTreeMap;

use gantrycd_base::limits::Limit;
use gantrycd_claims::{RowRef, is_linked_by_state};
use gantrycd_identity::{Mode, ResourceType};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::{DELETE, ExceededLimits, GapReason, GivenValues, LazyStack, Limited};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};

use crate::harm::truncated_searches::SearchResult;
use crate::harm::uses::is_needed_by_others;
use crate::model::TruncatedSearches;
use crate::snapshot::Snapshot;
use consumer_plan::{ConsumerPlan, find_failure};
use outputs::{digest_given_outputs, find_affected_readers, list_given_outputs, to_values};
use parameters::{ValueRead, find_value, list_reads};

pub use outputs::OutputRef;

/// The effect that the next value of an output or parameter has on a consumer.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ValueHarm {
    pub source: ValueSource,
    /// Whether the effect is just the removal of an object that holds no data and that no other
    /// stack depends on.
    pub is_small: bool,
    pub effect: ValueEffect,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ValueSource {
    Output(OutputRef),
    Parameter(RowRef),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ValueEffect {
    /// An expression fails with a parameter's next value. Failures caused by outputs are found in
    /// `harm::outputs`.
    Fails(StackId, Location),
    Removes {
        row: RowRef,
        /// The argument that forces replacement, or [`DELETE`] if the instance disappears from
        /// `count` or `for_each`.
        cause: Box<str>,
    },
}

/// Returns a sorted list of what changed values do to their consumers: failures, dropped instances,
/// and replacements of objects that hold data or that other stacks depend on.
pub(crate) fn find_value_harms(
    snapshot: &Snapshot,
    truncated: &mut TruncatedSearches,
) -> Vec<ValueHarm> {
    let reached = find_affected_readers(snapshot, truncated);
    let by_consumer = snapshot
        .stacks
        .iter_lazy()
        .as_slice()
        .par_iter()
        .map(|stack| {
            SearchResult::new(|truncated| {
                let reads = list_reads(snapshot, stack, truncated);
                let outputs = (reached.contains(&stack.id)
                    && may_lose_data_or_used_object(snapshot, stack))
                .then(|| digest_given_outputs(snapshot, stack.id, Limit::PassingStacks.maximum()));
                if reads.is_empty() && outputs.is_none() {
                    return Vec::new();
                }
                let harms = snapshot.query(("value harms", outputs, &reads), stack, || {
                    try_next_values(snapshot, stack, &reads, outputs.is_some())
                });
                truncated.add(stack.id, &harms.limits);
                harms.found
            })
        });
    let mut harms = Vec::new();
    for result in by_consumer.collect::<Vec<_>>() {
        harms.extend(result.found);
        truncated.0.extend(result.truncated.0);
    }
    harms.retain_mut(|harm| match harm.effect {
        ValueEffect::Fails(..) => true,
        ValueEffect::Removes { row, ref cause } => {
            harm.is_small = !holds_data_or_has_consumers(snapshot, row);
            **cause == *DELETE || !harm.is_small
        }
    });
    harms.sort_unstable();
    harms
}

fn try_next_values(
    snapshot: &Snapshot,
    stack: &LazyStack,
    reads: &[ValueRead],
    with_outputs: bool,
) -> Limited<Vec<ValueHarm>> {
    let mut limits = ExceededLimits::new();
    let mut outputs = Vec::new();
    if with_outputs {
        outputs = list_given_outputs(
            snapshot,
            stack.id,
            Limit::PassingStacks.maximum(),
            &mut limits,
        );
    }
    let mut all = to_values(&outputs);
    let mut suspects: Vec<_> = outputs.iter().flat_map(|it| it.list_each_alone()).collect();
    for read in reads {
        if let Some(value) = find_value(snapshot, read.owner) {
            let parameters =
                BTreeMap::from([(snapshot.planned_address(read.reader).clone(), value)]);
            all.parameters.extend(parameters.clone());
            suspects.push((
                ValueSource::Parameter(read.owner),
                GivenValues {
                    parameters,
                    ..GivenValues::default()
                },
            ));
        }
    }
    let plan = ConsumerPlan::find(snapshot, stack, all);
    limits.extend(plan.limits.clone());
    Limited {
        found: blame(snapshot, stack, plan.effects.clone(), &suspects),
        limits,
    }
}

/// Attributes each effect to the first value that causes it on its own. Any remaining effects are
/// attributed to the first suspect.
fn blame(
    snapshot: &Snapshot,
    stack: &LazyStack,
    mut unexplained: Vec<ValueEffect>,
    suspects: &[(ValueSource, GivenValues)],
) -> Vec<ValueHarm> {
    let to_harm = |source: &ValueSource, effect| ValueHarm {
        source: source.clone(),
        is_small: false,
        effect,
    };
    let mut harms = Vec::new();
    for (source, alone) in suspects {
        if unexplained.is_empty() || suspects.len() == 1 {
            break;
        }
        let effects = match unexplained[..] {
            // A plan only finds removals, so it can't help to explain a failure.
            [ValueEffect::Fails(..)] => Vec::from_iter(find_failure(
                snapshot,
                stack,
                alone,
                &mut ExceededLimits::new(),
            )),
            _ => ConsumerPlan::new(snapshot, stack, alone).effects,
        };
        let explained = unexplained.extract_if(.., |it| effects.binary_search(it).is_ok());
        harms.extend(explained.map(|effect| to_harm(source, effect)));
    }
    if let Some((first, _)) = suspects.first() {
        harms.extend(unexplained.into_iter().map(|effect| to_harm(first, effect)));
    }
    harms
}

/// Whether a resource's object holds data or is needed by other stacks.
pub(crate) fn holds_data_or_has_consumers(snapshot: &Snapshot, row: RowRef) -> bool {
    ResourceType::find(&snapshot.address(row).resource_type).has_content()
        || is_needed_by_others(snapshot, row)
}

/// A cheap filter that avoids planning the stack: whether it has state, and either
/// [`holds_data_or_has_consumers`] could hold for one of its resources or some of its instances may
/// be unknown.
fn may_lose_data_or_used_object(snapshot: &Snapshot, stack: &LazyStack) -> bool {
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
            || is_linked_by_state(&snapshot.claims, stack.id)
            || snapshot
                .dependencies_on_stack(stack.id)
                .any(|it| it.owner.row().is_some()))
}
