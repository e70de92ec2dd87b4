//! Finds the readers that fail, or destroy an object, with the next value of another stack's
//! parameter.
//!
//! ```hcl
//! # base
//! resource "aws_ssm_parameter" "table" {
//!   name  = "/shop/table"
//!   type  = "String"
//!   value = "orders-v2" # was "orders"
//! }
//!
//! # app: the new name replaces the table.
//! data "aws_ssm_parameter" "table" { name = "/shop/table" }
//! resource "aws_dynamodb_table" "orders" { name = data.aws_ssm_parameter.table.value }
//! ```
//!
//! No state keeps such a value here, so only a second evaluation of the reader shows that.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_base::cache::Digest;
use gantrycd_claims::{RowRef, Timing};
use gantrycd_identity::ResourceType;
use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_language::eval::{Location, Value};
use gantrycd_plan::{
    ExceededLimits, LazyStack, Limited, PassedValue, find_value_failure, plan_stack,
};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};

use super::cut_searches::SearchResult;
use super::output_values::{is_great_loss, list_further_removals};
use crate::{CutSearches, Snapshot};

/// The harm that the value of `owner` does to a reader.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ValueHarm {
    pub owner: RowRef,
    pub effect: ValueEffect,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ValueEffect {
    Fails(StackId, Location),
    Removes(RowRef),
}

/// A data source, and the resource whose value it returns.
#[derive(Clone, Copy, Hash)]
struct ValueRead {
    reader: RowRef,
    owner: RowRef,
    value: Digest,
}

/// Lists the failures and the great losses that the next values of parameters cause, sorted. A loss
/// is great if the object holds data, or further stacks need it.
pub(crate) fn find_value_harms(snapshot: &Snapshot, cuts: &mut CutSearches) -> Vec<ValueHarm> {
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let by_reader =
        stacks.map(|stack| SearchResult::new(|cuts| find_in_reader(snapshot, stack, cuts)));
    let mut harms = Vec::new();
    for result in by_reader.collect::<Vec<_>>() {
        harms.extend(result.found);
        cuts.0.extend(result.cuts.0);
    }
    harms.retain(|harm| match harm.effect {
        ValueEffect::Fails(..) => true,
        ValueEffect::Removes(row) => is_great_loss(snapshot, row),
    });
    harms.sort_unstable();
    harms
}

fn find_in_reader(
    snapshot: &Snapshot,
    stack: &LazyStack,
    cuts: &mut CutSearches,
) -> Vec<ValueHarm> {
    let reads = list_reads(snapshot, stack, cuts);
    if reads.is_empty() {
        return Vec::new();
    }
    let harms = snapshot.query(("value harms", &reads), stack, || {
        try_values(snapshot, stack, &reads)
    });
    cuts.add(stack.id, &harms.limits);
    harms.found
}

/// The reads of known values.
fn list_reads(snapshot: &Snapshot, stack: &LazyStack, cuts: &mut CutSearches) -> Vec<ValueRead> {
    let mut reads = Vec::new();
    let dependencies = snapshot.dependencies_of(stack.id).iter();
    for dependency in dependencies.filter(|it| it.timing == Timing::Always) {
        let Some((reader, owner)) = dependency.reader.row().zip(dependency.owner.row()) else {
            continue;
        };
        let mut keys = snapshot.claims.object_keys(owner);
        if keys.all(|key| {
            ResourceType::find(&key.resource_type)
                .passed_values
                .is_empty()
        }) {
            continue;
        }
        let known = snapshot.stacks.lazy(owner.stack).passed_values();
        cuts.add(owner.stack, &known.limits);
        if let Some(passed) = known.found.get(&owner.row) {
            reads.push(ValueRead {
                reader,
                owner,
                value: passed.digest,
            });
        }
    }
    reads
}

fn find_value(snapshot: &Snapshot, row: RowRef) -> Option<Value> {
    let owner = snapshot.stacks.lazy(row.stack);
    let values = owner.answers.get_or_init(|| {
        let passed = &owner.passed_values().found;
        let values = PassedValue::evaluate_all(&owner.evaluation_context(), passed.values());
        passed
            .keys()
            .copied()
            .zip(values)
            .collect::<BTreeMap<_, _>>()
    });
    values.get(&row.row)?.clone()
}

/// Evaluates a reader with the next values, and blames one value for each effect.
fn try_values(
    snapshot: &Snapshot,
    stack: &LazyStack,
    reads: &[ValueRead],
) -> Limited<Vec<ValueHarm>> {
    let values: Vec<_> = reads
        .iter()
        .filter_map(|read| Some((*read, find_value(snapshot, read.owner)?)))
        .collect();
    let mut limits = ExceededLimits::new();
    let mut find = |values: &[_]| find_effects(snapshot, stack, values, &mut limits);
    let effects = find(&values);
    let mut harms = Vec::new();
    for effect in effects {
        // The first value that does it alone is to blame, or else the first of all.
        let mut alone = values.iter().filter(|value| {
            values.len() == 1 || find(std::slice::from_ref(*value)).contains(&effect)
        });
        if let Some((read, _)) = alone.next().or(values.first()) {
            harms.push(ValueHarm {
                owner: read.owner,
                effect,
            });
        }
    }
    Limited {
        found: harms,
        limits,
    }
}

fn find_effects(
    snapshot: &Snapshot,
    stack: &LazyStack,
    values: &[(ValueRead, Value)],

    limits: &mut ExceededLimits,
) -> Vec<ValueEffect> {
    let by_address = values
        .iter()
        .map(|(read, value)| (snapshot.planned_address(read.reader).clone(), value.clone()));
    let input = StackInput {
        read_values: Some(Arc::new(by_address.collect())),
        ..stack.pinned_input().without_plan()
    };
    if let Some(location) = find_value_failure(&input, limits) {
        return vec![ValueEffect::Fails(
            stack.id,
            snapshot.written_location(location),
        )];
    }

    let later = plan_stack(input, &snapshot.registry, None);
    limits.extend(later.exceeded_limits());
    list_further_removals(snapshot, stack, &later)
        .into_iter()
        .map(|row| {
            ValueEffect::Removes(RowRef {
                stack: stack.id,
                row,
            })
        })
        .collect()
}
