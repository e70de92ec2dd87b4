//! Defines an [`Environment`], a [`Family`] of them, and the [`Basis`] that they are derived from.

use std::sync::Arc;

use gantrycd_base::versions::Versions;
use gantrycd_language::eval::Value;
use gantrycd_plan::StackContext;
use gantrycd_plan::causes::{EnvironmentLabel, Input, InputEdits};

use super::sources::EnvironmentSources;

/// How many environments of one family are compared.
pub(super) const MAX_ENVIRONMENTS: usize = 64;

/// One way of applying a stack.
pub(super) struct Environment {
    pub(super) label: EnvironmentLabel,
    pub(super) stacks: Versions<StackContext>,
    pub(super) input_edits: InputEdits,
    /// Whether the change edits the environment's files, or code that a store depends on.
    pub(super) may_change: bool,
}

pub(super) struct Family {
    pub(super) environments: Vec<Environment>,
    pub(super) is_exhaustive: bool,
}

/// What all environments of a stack are derived from.
pub(super) struct Basis<'a> {
    pub(super) sources: &'a EnvironmentSources<'a>,
    /// The stack with its plain inputs, but without its state.
    pub(super) stacks: Versions<&'a StackContext>,
    pub(super) input_edits: &'a InputEdits,
    /// Whether the change may affect a store in environments whose files it doesn't edit.
    pub(super) edits_stores: bool,
}

/// Gives an input the same value in both revisions.
pub(super) fn assume(
    stacks: Versions<&StackContext>,
    input: &Input,
    value: &str,
) -> Versions<StackContext> {
    stacks.map(|stack| {
        let mut changed = stack.input.clone();
        let variables = Arc::make_mut(&mut changed.input_variables);
        match input {
            Input::Variable(name) => variables.set(name, Value::text(value)),
            Input::Workspace => variables.assumed_workspace = Some(value.into()),
        }
        stack.with_input(changed)
    })
}
