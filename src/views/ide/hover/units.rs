//! Builds the hover for a Terragrunt block that represents one or more units, such as a `terraform`
//! or `unit` block.
//!
//! A unit's resources are usually declared in a module elsewhere, so this is where users can see
//! which objects the unit manages and which other stacks depend on it.

use gantrycd_base::text::{capitalize, count_noun, join_names};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_plan::Stack;

use crate::report::BlockObjects;
use crate::report::markdown::{prose, stack_with_noun};

use super::{Hover, HoverPrinter};

impl HoverPrinter<'_> {
    pub(super) fn units(&self, file: &ConfigFile, offset: u32) -> Option<Hover> {
        let block = file.block_at(offset)?;
        if !block.header.touches(offset) {
            return None;
        }
        let units = match block.keyword {
            "terraform" => self
                .snapshot
                .units_reading(&file.path)
                .map(|it| it.0)
                .collect::<Vec<_>>(),
            // `dependency` blocks have their own hover.
            "dependency" => return None,
            _ => self.snapshot.units_of_block(file, &block),
        };
        let stacks: Vec<_> = units
            .iter()
            .map(|unit| &**self.snapshot.stacks.plan(*unit))
            .collect();
        let rows: Vec<_> = stacks
            .iter()
            .flat_map(|stack| claiming_rows(stack))
            .collect();
        let mut markdown = join_names(stacks.iter().map(|it| describe_unit(it)), "  \n");
        let objects = BlockObjects::for_units(self.snapshot, units);
        if let Some(objects) = self.describe_objects(&rows, &objects) {
            markdown += &format!("\n\n{objects}");
        }
        let span = block.header;
        (!stacks.is_empty()).then_some(Hover { markdown, span })
    }
}

/// Lists the managed resource instances in a stack that have an identity, either now or after the
/// next apply.
pub(super) fn claiming_rows(stack: &Stack) -> impl Iterator<Item = RowRef> {
    let rows = stack.rows.unpack_all().iter_enumerated();
    let claiming = rows.filter(|(_, row)| row.recorded_claim().or(row.predicted_claim()).is_some());
    claiming.map(|(row, _)| RowRef {
        stack: stack.id,
        row,
    })
}

fn describe_unit(stack: &Stack) -> String {
    let objects = count_noun(claiming_rows(stack).count(), "known object");
    let mut text =
        capitalize(&stack_with_noun("the unit", &stack.name)) + &format!(" manages {objects}.");
    if stack.is_never_applied() {
        text += " It has never been applied.";
    } else if stack.state.is_none() {
        text += " It has no state.";
    }
    if let Some(gap) = stack.unit.as_ref().and_then(|unit| unit.gap) {
        text += &format!(
            " Its next apply can't be predicted, because {}.",
            prose(&gap.to_string())
        );
    }
    text
}
