//! Names the losses behind a conflict between stacks.
//!
//! One edit can be reported in several ways, depending on which states are known and on what has
//! been applied. A deleted queue is a planned destruction in one run, and a former object in the
//! next. Both get the same name, so that one comment accepts them.
//!
//! Where one source knows less, the comparison is lenient: a missing instance key matches any key,
//! a comment only has to name one of the arguments that a plan blames, and any cause matches if no
//! plan shows the loss.

use gantrycd_claims::{Conflict, ConflictSubject, RowRef};
use gantrycd_identity::{Address, ModulePath, ResourceType, output_address, parse_output_address};
use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_plan::{Action, DELETE};

use crate::harm::changed_values::{ValueEffect, ValueHarm};
use crate::harm::data_losses::name_row_loss;
use crate::harm::overview::value_harms;
use crate::model::NamedLoss;
use crate::revision::affected::ObjectChange;
use crate::revision::former_objects::former_objects;
use crate::snapshot::Snapshot;

/// The address that stands for a stack's state as a whole.
pub(crate) const BACKEND: &str = "backend";

/// The cause of a loss whose object or output stays, but is no longer what others need.
const CHANGE: &str = "change";

/// Names the loss of whatever is at `address`, assuming that no other stack is affected.
pub fn name_loss(stack: StackId, address: &str, cause: &str) -> NamedLoss {
    NamedLoss {
        stack,
        address: address.to_owned(),
        action: match cause {
            DELETE => Action::Destroy,
            CHANGE => Action::Update,
            _ => Action::Replace,
        },
        causes: vec![cause.into()],
        is_cause_assumed: false,
        has_content: Address::parse(address)
            .is_some_and(|it| ResourceType::find(&it.resource_type).has_content()),
        consumers: Vec::new(),
    }
}

/// Names the loss of a stack's state, or of what its new state holds.
pub fn name_state_loss(stack: StackId) -> NamedLoss {
    name_loss(stack, BACKEND, CHANGE)
}

/// Names the object that a stack loses once another one has applied a new value.
pub fn name_downstream_loss(snapshot: &Snapshot, harm: &ValueHarm) -> Option<NamedLoss> {
    let ValueEffect::Removes { row, cause } = &harm.effect else {
        return None;
    };
    Some(name_loss(row.stack, &snapshot.address_text(*row)?, cause))
}

/// Names the losses that a finding about `conflict` reports. `address` is the finding's own.
pub fn name_conflict_losses(
    snapshot: &Snapshot,
    conflict: &Conflict,
    address: Option<&str>,
) -> Vec<NamedLoss> {
    let owner = conflict.causes[0].stack;
    let rows = || conflict.causes.iter().filter_map(|it| it.row());
    let named = |cause| Vec::from_iter(address.map(|it| name_loss(owner, it, cause)));
    let mut losses = match &conflict.subject {
        ConflictSubject::Move { .. } if conflict.causing_row().is_some() => {
            return rows().map(|row| name_row_loss(snapshot, row)).collect();
        }
        ConflictSubject::Move { .. } | ConflictSubject::ReplacedImport => return named("import"),
        ConflictSubject::OutputValue(_) | ConflictSubject::PassedValue
            if conflict.consumer_rows().next().is_some() =>
        {
            let is_affected = |row| conflict.consumer_rows().any(|it| it == row);
            let harms = value_harms(snapshot).found.iter().filter(
                |it| matches!(it.effect, ValueEffect::Removes { row, .. } if is_affected(row)),
            );
            return (harms.filter_map(|it| name_downstream_loss(snapshot, it))).collect();
        }
        ConflictSubject::FormerObject if is_applied_value(snapshot, owner, address) => {
            let consumers = conflict.consumers.iter();
            let losses = consumers.filter_map(|it| {
                Some(assume_cause(name_loss(
                    it.party.stack,
                    it.part.as_ref()?,
                    "replace",
                )))
            });
            return losses.collect();
        }
        ConflictSubject::FormerObject => {
            let stack = snapshot.stacks.get_lazy(owner);
            let cause = stack
                .zip(address)
                .map(|(it, address)| guess_cause(it, address));
            named(cause.unwrap_or(DELETE))
                .into_iter()
                .map(assume_cause)
                .collect()
        }
        ConflictSubject::Output(output) => {
            let cause = output.shape_change.map_or(DELETE, |_| CHANGE);
            vec![name_loss(
                output.owner,
                &output_address(&output.name),
                cause,
            )]
        }
        ConflictSubject::State => vec![name_state_loss(owner)],
        _ if conflict.causing_row().is_none() => {
            vec![name_loss(owner, address.unwrap_or("*"), CHANGE)]
        }
        _ => rows().map(|row| name_cause(snapshot, row)).collect(),
    };
    let consumers = conflict.consumers.iter();
    let consumers = consumers.filter(|it| it.is_harmed() || conflict.harm.is_none());
    let mut consumers: Vec<_> = consumers.map(|it| it.party.stack).collect();
    consumers.sort_unstable();
    consumers.dedup();
    for loss in &mut losses {
        // The object's contents have a finding of their own.
        loss.has_content = false;
        loss.consumers.clone_from(&consumers);
    }
    losses
}

/// Names the change to a resource instance that affects another stack.
fn name_cause(snapshot: &Snapshot, row: RowRef) -> NamedLoss {
    let address = snapshot.address_text(row).unwrap_or_else(|| "*".to_owned());
    let action = (!row.stack.is_elsewhere()).then(|| snapshot.row(row).change.action);
    match action {
        Some(action) if action.removes_object() => name_row_loss(snapshot, row),
        Some(Action::Unknown) => assume_cause(name_loss(row.stack, &address, DELETE)),
        _ => name_loss(row.stack, &address, CHANGE),
    }
}

fn assume_cause(loss: NamedLoss) -> NamedLoss {
    NamedLoss {
        is_cause_assumed: true,
        ..loss
    }
}

fn is_applied_value(snapshot: &Snapshot, owner: StackId, address: Option<&str>) -> bool {
    former_objects(snapshot).iter().any(|it| {
        (it.owner, it.change_kind) == (owner, ObjectChange::NewValue)
            && Some(&*it.address.to_string()) == address
    })
}

/// Guesses what a plan would blame for the loss of a former object: its deletion if the block is
/// gone, and otherwise its name.
fn guess_cause(stack: &StackInput, address: &str) -> &'static str {
    let Some(tree) = &stack.tree else {
        return DELETE;
    };
    let cause = if let Some(name) = parse_output_address(address) {
        tree.root_module().outputs.get(name).map(|_| CHANGE)
    } else if let Some(path) = ModulePath::parse(address) {
        path.steps().split_last().and_then(|((name, _), callers)| {
            let caller = tree.find(&callers.iter().cloned().collect())?;
            stack.node_module(caller).calls.get(name).map(|_| "name")
        })
    } else {
        Address::parse(address).and_then(|address| {
            let (_, block) = tree.find_resource(&address)?;
            let mut names = ResourceType::find(&address.resource_type).used_arguments();
            Some(
                names
                    .find(|it| block.attribute(it).is_some())
                    .unwrap_or(CHANGE),
            )
        })
    };
    cause.unwrap_or(DELETE)
}
