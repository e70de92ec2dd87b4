//! Names the stacks that take part in a finding.

use gantrycd_base::text::describe_stacks;
use gantrycd_inputs::project::StackId;

/// Calls [`describe_stacks`] with the names of `stacks`.
pub(crate) fn describe_stack_ids<'a>(
    stacks: impl IntoIterator<Item = &'a StackId, IntoIter: ExactSizeIterator>,
) -> String {
    let stacks = stacks.into_iter();
    describe_stacks(stacks.len(), stacks.map(|stack| stack.name()))
}
