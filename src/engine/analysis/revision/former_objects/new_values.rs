//! Finds the objects that a reader loses through a new value, if the plan of the owner cannot show
//! that.
//!
//! ```hcl
//! output "prefix" { value = aws_sns_topic.store.name }  # Applied. It was aws_sns_topic.shop.name.
//! ```
//!
//! The plan of a reader now replaces the table with this prefix, also with the code of the base.

use gantrycd_claims::RowRef;
use gantrycd_inputs::project::{ReadableOutputs, StackInput};
use gantrycd_language::eval::Value;
use gantrycd_plan::assumed::ChangedValues;
use gantrycd_plan::{LazyStack, plan_stack};

use super::{StackEdit, VictimsByAddress, to_victim};
use crate::Snapshot;
use crate::harm::output_values::is_great_loss;

impl StackEdit<'_> {
    /// Adds the objects that readers lose through an output whose new value the state has already.
    pub(super) fn add_applied_outputs(&self, reviewed: &Snapshot, found: &mut VictimsByAddress) {
        let claims = &reviewed.claims;
        for state in claims.facts(self.new.id).state.addresses() {
            let readers = claims
                .states
                .readers(state)
                .iter()
                .filter_map(|id| reviewed.stacks.get_lazy(*id));
            for reader in readers.filter(|it| it.outline.removes_objects) {
                let old = ChangedValues::find(self.old, self.new);
                let Some(name) = old
                    .output_names
                    .iter()
                    .find(|name| claims.facts(reader.id).may_use_output(state, name))
                else {
                    continue;
                };
                let new = ChangedValues::find(self.new, self.old);
                let mut rows = list_lost_rows(
                    reviewed,
                    reader,
                    &old.outputs,
                    &new.outputs,
                    |input, value| {
                        input.readable_states.replace_outputs(
                            state,
                            self.new.id,
                            ReadableOutputs::Planned(value),
                        );
                    },
                );
                // Any other loss still awaits the apply of the owner, and has its finding.
                rows.retain(|row| reviewed.row(*row).change.action.removes_object());
                add_victims(reviewed, found, format!("output.{name}"), rows);
            }
        }
    }
}

/// The objects with data or users that a reader removes with the new value, but not with the old
/// one.
fn list_lost_rows(
    snapshot: &Snapshot,
    reader: &LazyStack,
    old: &Value,
    new: &Value,
    give: impl Fn(&mut StackInput, Value),
) -> Vec<RowRef> {
    let plan = |value: &Value| {
        let mut input = reader.pinned_input().without_plan();
        give(&mut input, value.clone());
        plan_stack(input, &snapshot.registry, None)
    };
    let before = plan(old);
    let after = plan(new);
    after
        .losing_rows()
        .filter(|row| {
            after.rows.change(*row).action.removes_object()
                && !before.rows.change(*row).action.removes_object()
        })
        .map(|row| RowRef {
            stack: reader.id,
            row,
        })
        .filter(|row| is_great_loss(snapshot, *row))
        .collect()
}

fn add_victims(
    snapshot: &Snapshot,
    found: &mut VictimsByAddress,
    source: String,
    rows: Vec<RowRef>,
) {
    let victims = rows.into_iter().map(|row| {
        to_victim(
            row.stack,
            snapshot.address(row).to_string(),
            snapshot.target_location(row),
        )
    });
    found.entry(source.into()).or_default().extend(victims);
}
