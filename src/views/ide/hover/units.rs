//! Builds the hover for a Terragrunt block that represents one or more units, such as a `terraform`
//! or `unit` block.
//!
//! A unit's resources are usually declared in a module elsewhere, so this is where users can see
//! which objects the unit manages and which other stacks depend on it.

use gantrycd_base::text::{capitalize, count_noun, join_names};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_plan::{ResolvedRow, Stack};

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
        let mut markdown = join_names(stacks.iter().map(|it| describe_unit(it)), "  \n");
        let objects = BlockObjects::for_units(self.snapshot, units);
        if let Some(objects) = self.describe_objects(&objects) {
            markdown += &format!("\n\n{objects}");
        }
        let span = block.header;
        (!stacks.is_empty()).then_some(Hover { markdown, span })
    }
}

/// Whether a managed resource instance has an identity, either now or after the next apply.
pub(super) fn has_claim(row: &ResolvedRow) -> bool {
    row.recorded_claim().or(row.predicted_claim()).is_some()
}

fn describe_unit(stack: &Stack) -> String {
    let rows = stack.rows.unpack_all().iter();
    let objects = count_noun(rows.filter(|row| has_claim(row)).count(), "known object");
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
