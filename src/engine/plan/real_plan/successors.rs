//! Finds the names of the objects that a real plan creates in place of removed ones.

use std::collections::BTreeSet;

use crate::engine::plan::model::{Action, ResolvedRow, StackContext, Successor, SuccessorName};
use crate::identity::naming::is_name_argument;
use crate::inputs::state::saved_plan::{ID_ATTRIBUTES, ResourceChange};

/// Whether an argument names a new object. Its planned id is unknown, or still the old one.
pub(super) fn is_successor_name(resource_type: &str, argument: &str) -> bool {
    is_name_argument(resource_type, argument) && !ID_ATTRIBUTES.contains(&argument)
}

pub(super) fn find_successors(
    stack: &StackContext,
    changes: &[(&ResourceChange, &ResolvedRow)],
) -> Vec<Successor> {
    let removed = changes
        .iter()
        .filter(|(_, row)| row.change.action.removes_object());
    let types: BTreeSet<_> = removed
        .map(|(entry, _)| &entry.address.resource_type)
        .collect();
    let mut successors = Vec::new();
    for (entry, row) in changes {
        let resource_type = &entry.address.resource_type;
        if !types.contains(resource_type)
            || matches!(
                row.change.action,
                Action::Keep | Action::Update | Action::Import
            )
        {
            continue;
        }
        let arguments = entry.after.iter().flat_map(|after| &after.arguments);
        let names = arguments.filter(|(name, _)| is_successor_name(resource_type, name));
        successors.extend(names.map(|(argument, value)| Successor {
            resource_type: resource_type.clone(),
            address: Some(entry.address.clone()),
            name: match value.as_ref().and_then(|it| it.as_str()) {
                Some(name) => SuccessorName::Known(name.into()),
                None if value.is_some() || is_unset(stack, row, argument) => SuccessorName::New,
                None => SuccessorName::Unknown,
            },
        }));
    }
    successors
}

/// Whether the block certainly leaves an argument to the provider.
fn is_unset(stack: &StackContext, row: &ResolvedRow, argument: &str) -> bool {
    let block = row.resource_id.map(|id| stack.resource(id));
    block.is_some_and(|block| block.is_complete() && block.attribute(argument).is_none())
}
