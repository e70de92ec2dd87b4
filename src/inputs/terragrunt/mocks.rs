//! Models how the `mock_outputs` of a Terragrunt `dependency` block affect an apply.
//!
//! Mocks can substitute for outputs that the upstream unit lacks, so a missing output doesn't
//! necessarily fail the apply. They are ignored if `mock_outputs_allowed_terraform_commands` rules
//! out `apply`.

use gantrycd_language::eval::{KeyLookup, Value};

use super::sections::{LabeledBlock, field, may_contain_text};

#[derive(Clone, Default, Debug)]
pub(super) struct Mocks {
    values: Option<Box<Value>>,
    /// Whether mocks fill in individual missing outputs. Otherwise they only apply when the state
    /// has no outputs at all.
    pub(super) are_merged: bool,
    /// Whether mocks may override or alter outputs that do exist in the state, as with
    /// `skip_outputs` or a deep merge.
    may_win: bool,
}

impl Mocks {
    pub(super) fn read(block: &LabeledBlock) -> Self {
        let field = |name| field(&block.value, name);
        let strategy = field("mock_outputs_merge_strategy_with_state");
        Self {
            values: match field("mock_outputs_allowed_terraform_commands") {
                Some(commands)
                    if !commands.elements().is_empty() && !may_contain_text(&commands, "apply") =>
                {
                    None
                }
                _ => field("mock_outputs").map(Box::new),
            },
            are_merged: match &strategy {
                Some(strategy) => strategy.as_text() != Some("no_merge"),
                None => block.may_set("mock_outputs_merge_with_state"),
            },
            may_win: block.may_set("skip_outputs")
                || strategy.is_some_and(|it| !matches!(it.as_text(), Some("no_merge" | "shallow"))),
        }
    }

    pub(super) fn may_have(&self, output: &str) -> bool {
        (self.values.as_ref()).is_some_and(|it| !matches!(it.get(output), KeyLookup::Absent))
    }

    /// Combines the upstream state's `outputs` with the mocks to get the value that the unit sees.
    /// Returns `None` if the result is unknown.
    pub(super) fn apply(&self, outputs: Value) -> Option<Value> {
        match &self.values {
            _ if self.may_win => None,
            Some(mocks) if self.are_merged || outputs.entries().is_empty() => {
                Some(outputs.with_default_entries(mocks))
            }
            _ => Some(outputs),
        }
    }
}
