//! Computes the next values of the parameters that a stack reads from other stacks. A parameter is
//! a resource that passes a value to whichever data source reads it, so changing the value can
//! affect a downstream stack just as changing an output can:
//!
//! ```hcl
//! # base
//! resource "aws_ssm_parameter" "table" {
//!   name  = "/shop/table"
//!   type  = "String"
//!   value = "orders-v2" # was "orders"
//! }
//!
//! # app: the new name forces replacement of the table.
//! data "aws_ssm_parameter" "table" { name = "/shop/table" }
//! resource "aws_dynamodb_table" "orders" { name = data.aws_ssm_parameter.table.value }
//! ```

use std::collections::BTreeMap;

use gantrycd_base::cache::Digest;
use gantrycd_claims::{RowRef, Timing};
use gantrycd_identity::ResourceType;
use gantrycd_language::eval::Value;
use gantrycd_plan::{LazyStack, PassedValue};

use crate::model::TruncatedSearches;
use crate::snapshot::Snapshot;

/// A data source (`reader`) and the resource whose value it returns (`owner`).
#[derive(Clone, Copy, Hash)]
pub(super) struct ValueRead {
    pub reader: RowRef,
    pub owner: RowRef,
    value: Digest,
}

/// Lists the stack's reads of parameters whose next values are known.
pub(super) fn list_reads(
    snapshot: &Snapshot,
    stack: &LazyStack,
    truncated: &mut TruncatedSearches,
) -> Vec<ValueRead> {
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
        truncated.add(owner.stack, &known.limits);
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

pub(super) fn find_value(snapshot: &Snapshot, row: RowRef) -> Option<Value> {
    let owner = snapshot.stacks.lazy(row.stack);
    let values = owner.query_cache.get_or_init(|| {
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
