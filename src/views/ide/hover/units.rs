//! The hover text for the block that stands for some Terragrunt units: their objects and their readers.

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
            // These have a hover of their own.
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

/// The rows that manage an object now, or after the next apply.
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
