//! Finds the objects that a downstream stack would lose because of an output change that has
//! already been applied, and so no longer shows up in the upstream plan.
//!
//! ```hcl
//! # The value was changed from `aws_sns_topic.shop.name`, and that edit has been applied.
//! output "prefix" { value = aws_sns_topic.store.name }
//! ```
//!
//! The downstream plan now replaces a table named with this prefix, even at the base revision. To
//! attribute that to the edit, the downstream stack is planned with both the old and the new value.

use gantrycd_base::versions::Versions;
use gantrycd_claims::RowRef;
use gantrycd_plan::assumed::ChangedValues;
use gantrycd_plan::{GivenValues, LazyStack, Stack, replan};

use crate::harm::changed_values::holds_data_or_has_consumers;
use crate::revision::affected::{Affected, FormerAddress, ObjectChange, for_row};
use crate::snapshot::Snapshot;

/// Adds the objects that downstream stacks lose because of an output whose new value is already
/// in the state.
pub(super) fn add_applied_outputs(
    reviewed: &Snapshot,
    stacks: Versions<&LazyStack>,
    found: &mut Affected,
) {
    let claims = &reviewed.claims;
    for state in claims.facts(stacks.new.id).state.addresses() {
        let readers = claims
            .states
            .readers(state)
            .iter()
            .filter_map(|id| reviewed.stacks.get_lazy(*id));
        for reader in readers.filter(|it| it.outline.removes_objects) {
            let old = ChangedValues::find(stacks.old, stacks.new);
            let Some(name) = old
                .output_names
                .iter()
                .find(|name| claims.facts(reader.id).may_use_output(state, name))
            else {
                continue;
            };
            let new = ChangedValues::find(stacks.new, stacks.old);
            let [before, after] = [&old, &new].map(|values| {
                let given = GivenValues::for_outputs(state, stacks.new.id, values.outputs.clone());
                replan(reader, &given, &reviewed.registry)
            });
            for id in after.losing_rows() {
                let removes = |plan: &Stack| plan.rows.change(id).action.removes_object();
                let row = RowRef {
                    stack: reader.id,
                    row: id,
                };
                // If the reader's usual plan doesn't remove the object, the upstream change
                // hasn't been applied yet, and is reported as a changed value instead.
                if removes(&after)
                    && !removes(&before)
                    && removes(reader.force())
                    && holds_data_or_has_consumers(reviewed, row)
                {
                    let consumer = for_row(reviewed, row);
                    let address = FormerAddress::Output(name.clone());
                    found.add(stacks.new.id, ObjectChange::NewValue, address, consumer);
                }
            }
        }
    }
}
