//! Evaluates the values that data sources of other stacks return, such as that of a parameter. Like an
//! output, such a value can make its reader fail.

use std::collections::BTreeMap;

use gantrycd_identity::{Mode, ResourceType};
use gantrycd_inputs::project::{RowId, StackInput};
use gantrycd_language::eval::{Location, Value};

use crate::evaluation::Evaluations;
use crate::model::{Action, ExceededLimits, Limited, Stack, StackContext};
use crate::predict::search_stack;

use super::Rehearsal;
use super::failures::{Defaults, FailureKind, find_failures};

/// The certain values after the next apply. They can be secrets, so they are never stored or shown.
pub struct PassedValues(pub Limited<BTreeMap<RowId, Value>>);

impl PassedValues {
    pub fn find(stack: &Stack) -> Self {
        let stack = &stack.temporary();
        let find = |evaluations: &Evaluations| {
            let rows = stack.records_enumerated();
            rows.filter_map(|(row, _)| Some((row, read_value(evaluations, stack, row)?)))
                .collect()
        };
        Self(search_stack(stack, find))
    }
}

fn read_value(evaluations: &Evaluations, stack: &Stack, row: RowId) -> Option<Value> {
    let (row, evaluation) = (&stack.rows[row], evaluations.without_defaults);
    let names = &ResourceType::find(&row.address.resource_type).passed_values;
    let is_kept = row.address.mode == Mode::Managed
        && matches!(row.change.action, Action::Keep | Action::Update);
    if names.is_empty() || !is_kept || evaluations.find_unread_block(row).is_some() {
        return None;
    }
    let resource = evaluation.resource_at(row.planned_address())?;
    // Many blocks have only a placeholder, and a person sets the real value.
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

/// The first argument that certainly fails because of the `read_values` of a stack.
pub fn find_value_failure(reader: &StackInput, limits: &mut ExceededLimits) -> Option<Location> {
    let rehearsal = Rehearsal {
        states: BTreeMap::new(),
        edited: Default::default(),
        has_readers: false,
    };
    let run = |input| {
        find_failures(
            &StackContext::without_observed_types(input),
            &rehearsal,
            Defaults::Unknown,
        )
    };
    let failures = run(reader.clone());
    limits.extend(failures.limits);
    let mut after = failures.expressions;
    after.retain(|_, failure| failure.doubt.is_none() && failure.kind == FailureKind::Error);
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
