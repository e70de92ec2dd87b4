//! The `mock_outputs` of a `dependency` block, as they count for an apply.

use gantrycd_language::eval::{KeyLookup, Value};

use super::sections::{LabeledBlock, field, may_mention};

#[derive(Clone, Default, Debug)]
pub(super) struct Mocks {
    values: Option<Box<Value>>,
    /// Whether they fill in missing outputs. Otherwise they only replace a state without any.
    pub(super) are_merged: bool,
    /// Whether they may replace or change recorded outputs.
    may_win: bool,
}

impl Mocks {
    pub(super) fn read(block: &LabeledBlock) -> Self {
        let field = |name| field(&block.value, name);
        let strategy = field("mock_outputs_merge_strategy_with_state");
        Self {
            values: match field("mock_outputs_allowed_terraform_commands") {
                Some(commands)
                    if !commands.elements().is_empty() && !may_mention(&commands, "apply") =>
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

    /// The value that the unit gets for the outputs of a state. `None` if it is unknown.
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
