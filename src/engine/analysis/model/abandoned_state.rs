//! A state that is left behind when a stack gets another backend address.

use gantrycd_inputs::project::StackId;

/// A state that no stack writes any more.
#[derive(Clone)]
pub struct AbandonedState {
    /// The stack that wrote it.
    pub former: StackId,
    /// The old address, for users.
    pub address: String,
    /// The number of its managed resources. `None` if only an older revision shows the state.
    pub resource_count: Option<usize>,
    /// The stacks that have its configuration now. Never empty. A split gives several.
    pub relocated_stacks: Vec<StackId>,
    /// The reason why the first heir may not fit the state.
    pub difference: Option<DeploymentDifference>,
    /// Whether it stands for the states of all named workspaces, none of which is stored.
    pub is_for_workspaces: bool,
}

/// A difference between an old and a new stack. With a copy of the old state, the new stack could
/// change or destroy objects.
#[derive(Clone, PartialEq, Eq)]
pub enum DeploymentDifference {
    /// The accounts or the regions differ.
    Place,
    /// Has the name of a variable or an argument.
    Input(String),
    /// The profiles or the roles differ.
    Login,
    /// Has a resource or a module call that the new stack lacks.
    MissingBlock(String),
}
