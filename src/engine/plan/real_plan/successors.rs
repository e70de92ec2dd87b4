//! Finds successors in a saved plan: new objects that another stack may find by name instead of one
//! that the plan removes.
//!
//! ```hcl
//! # The plan was made with -replace=aws_sqs_queue.jobs.
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The old queue is destroyed, but a data source in another stack that looks up `jobs` finds the
//! new one after the apply. Knowing this avoids reporting that the lookup will fail.

use gantrycd_identity::Address;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::state::saved_plan::ID_ATTRIBUTES;
use gantrycd_language::eval::PartialText;
use index_vec::IndexSlice;

use crate::evaluation::PlannedObject;
use crate::model::{Action, Place, ResolvedRow, Successor, Uncertainty, removed_types};

use super::new_objects::ObjectResolver;

/// Whether an argument holds the name of a new object. ID attributes are excluded, because their
/// planned value is either unknown or still the old ID.
pub(super) fn is_successor_name(resource_type: &str, argument: &str) -> bool {
    is_name_argument(resource_type, argument) && !ID_ATTRIBUTES.contains(&argument)
}

impl ObjectResolver<'_> {
    /// Lists the names of the new and renamed objects that have the same type as a removed one.
    /// `positions` holds the `RowId` of each change in the plan, in order.
    pub(super) fn find_successors(
        &self,
        rows: &IndexSlice<RowId, [ResolvedRow]>,
        positions: &[RowId],
    ) -> Vec<Successor> {
        let types = removed_types(rows);
        let mut successors = Vec::new();
        for (entry, row) in self
            .plan
            .changes
            .iter()
            .zip(positions.iter().map(|id| &rows[*id]))
        {
            let resource_type = &*entry.address.resource_type;
            let is_new = !matches!(
                row.change.action,
                Action::Keep | Action::Update | Action::Import
            );
            if is_new
                && types.contains(resource_type)
                && let Some(object) = self.placements.object(entry)
            {
                let arguments = entry.after.iter().flat_map(|after| &after.arguments);
                let names = arguments.filter(|(name, value)| {
                    is_successor_name(resource_type, name)
                        && (value.is_some() || !self.placements.is_unset(&entry.address, name))
                });
                successors.extend(
                    names.filter_map(|(name, _)| to_successor(&object, &entry.address, name)),
                );
            }
        }
        successors
    }
}

/// Describes `object` as a successor whose name is the value of `argument`, or returns `None` if
/// that argument is unset. An unknown name is treated as possibly matching any lookup.
fn to_successor(
    object: &impl PlannedObject,
    address: &Address,
    argument: &str,
) -> Option<Successor> {
    let name = Some(object.argument(argument)).filter(|name| !name.is_null())?;
    let name = name.to_visible_text();
    let uncertainty = || Uncertainty::UnknownArgument(format!("{address}.{argument}").into());
    Some(Successor {
        resource_type: address.resource_type.clone(),
        address: Some(address.clone()),
        place: Place::for_type(&address.resource_type)
            .with_scope(&address.resource_type, object.scope()),
        parent: object.parent(),
        uncertainty: name.is_none().then(uncertainty),
        name: name
            .as_deref()
            .map_or_else(PartialText::unknown, PartialText::from),
    })
}
