//! Describes state that is left behind when a stack's backend address changes, for example after an
//! edit to `key`. Unless the state is migrated, the next apply tries to create every resource
//! again.
//!
//! A *relocated stack* is one that has the old state's configuration but a different state address.

use gantrycd_inputs::project::StackId;

/// A state that no stack writes to anymore.
#[derive(Clone)]
pub struct AbandonedState {
    /// The stack that used to write to the state.
    pub former: StackId,
    /// The old state address, formatted for display.
    pub address: String,
    /// The number of managed resources in the state, or `None` if the state is only known from the
    /// base revision.
    pub resource_count: Option<usize>,
    /// The stacks that have the state's configuration. There is at least one, and several if the
    /// stack was split.
    pub relocated_stacks: Vec<StackId>,
    /// Why the state may not be suitable for the first relocated stack.
    pub difference: Option<DeploymentDifference>,
    /// Whether this represents the states of all named Terraform workspaces, none of which is
    /// cached.
    pub is_for_workspaces: bool,
}

/// A difference between an old stack and the new one that has its configuration. If the new stack
/// took over the old state, it could change or destroy objects.
#[derive(Clone, PartialEq, Eq)]
pub enum DeploymentDifference {
    /// The stacks deploy to different accounts or regions.
    Place,
    /// The variable or argument with this name differs.
    Input(String),
    /// The stacks use different profiles or roles.
    Login,
    /// The new stack lacks the resource or module call with this address.
    MissingBlock(String),
}
