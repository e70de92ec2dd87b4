//! Evaluates values that one stack passes to another through a resource and a data source, such as
//! an SSM parameter. As with an output, changing such a value can break the downstream stack.
//!
//! ```hcl
//! # network: before the edit, the value was "a,b".
//! resource "aws_ssm_parameter" "zones" {
//!   name  = "/network/zones"
//!   value = "a"
//! }
//!
//! # app
//! data "aws_ssm_parameter" "zones" { name = "/network/zones" }
//! locals { second = split(",", data.aws_ssm_parameter.zones.value)[1] }
//! ```
//!
//! The parameter still exists, but its new value has no second element, so planning `app` fails.

use std::collections::BTreeMap;

use gantrycd_base::cache::Digest;
use gantrycd_identity::{Address, Mode, ResourceType};
use gantrycd_inputs::project::{RowId, StackInput};
use gantrycd_language::eval::{Location, Value};
use serde::{Deserialize, Serialize};

use crate::evaluation::Evaluations;
use crate::model::{Action, ExceededLimits, Limited, Stack, StackContext};
use crate::predict::{search_stack, with_evaluations};

use super::OutputSimulation;
use super::failures::{Defaults, FailureKind, find_failures};

/// A resource whose value after the next apply is known. The value may be a secret, so it is never
/// stored or shown.
#[derive(Serialize, Deserialize)]
pub struct PassedValue {
    address: Address,
    /// A digest of the value. See [`StackContext::start_value_digest`].
    pub digest: Digest,
}

impl PassedValue {
    /// Re-evaluates the given values, all of which must belong to the stack `owner`.
    pub fn evaluate_all<'a>(
        owner: &StackContext,
        all: impl Iterator<Item = &'a Self>,
    ) -> Vec<Option<Value>> {
        let values = with_evaluations(owner, |evaluations| {
            all.map(|it| read_value(evaluations, &it.address)).collect()
        });
        values.unwrap_or_default()
    }
}

pub(crate) fn find_passed_values(stack: &Stack) -> Limited<BTreeMap<RowId, PassedValue>> {
    search_stack(stack, |evaluations| {
        let mut found = BTreeMap::new();
        let start = stack.start_value_digest();
        for (id, _) in stack.records_enumerated() {
            let row = &stack.rows[id];
            if row.address.mode == Mode::Managed
                && matches!(row.change.action, Action::Keep | Action::Update)
                && !ResourceType::find(&row.address.resource_type)
                    .passed_values
                    .is_empty()
                && evaluations.find_unread_block(row).is_none()
                && let Some(value) = read_value(evaluations, row.planned_address())
            {
                let address = row.planned_address().clone();
                let mut digest = start.clone();
                digest.add(value);
                found.insert(
                    id,
                    PassedValue {
                        address,
                        digest: digest.build(),
                    },
                );
            }
        }
        found
    })
}

fn read_value(evaluations: &Evaluations, address: &Address) -> Option<Value> {
    let evaluation = evaluations.without_defaults;
    let names = &ResourceType::find(&address.resource_type).passed_values;
    let resource = evaluation.resource_at(address)?;
    // With `ignore_changes`, the configured value is often a placeholder and the real one is set by
    // hand.
    if names
        .iter()
        .any(|name| resource.block.may_ignore_path(name))
    {
        return None;
    }
    let mut values = names
        .iter()
        .map(|name| evaluation.argument(&resource, name));
    Some(Value::text(
        &values.find_map(|value| value.to_visible_text())?,
    ))
}

/// Finds the first argument that is certain to fail when the stack's data sources return its
/// `read_values`, and doesn't fail without them.
pub fn find_value_failure(reader: &StackInput, limits: &mut ExceededLimits) -> Option<Location> {
    let simulation = OutputSimulation {
        states: BTreeMap::new(),
        edited: Default::default(),
        has_readers: false,
    };
    let run = |input| {
        find_failures(
            &StackContext::without_observed_types(input),
            &simulation,
            Defaults::Unknown,
        )
    };
    let failures = run(reader.clone());
    limits.extend(failures.limits);
    let mut after = failures.expressions;
    after.retain(|_, failure| failure.uncertainty.is_none() && failure.kind == FailureKind::Error);
    if after.is_empty() {
        return None;
    }
    let before = run(StackInput {
        read_values: None,
        ..reader.clone()
    });
    let mut new = after
        .into_keys()
        .filter(|part| !before.expressions.contains_key(part));
    Some(new.next()?.0)
}
