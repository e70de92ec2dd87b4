//! Records which state-changing fix a finding may offer, meaning one that writes `removed`, `moved`
//! or `import` blocks.
//!
//! Used in the wrong situation, such a fix can orphan an object or take it from a colleague. The
//! `remedies` module checks the evidence, and is the only place that grants one.

use gantrycd_claims::RowRef;
use gantrycd_inputs::project::StackId;
use serde::{Deserialize, Serialize};

#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Remedy {
    /// None of the finding's fixes changes any state.
    #[default]
    Plain,
    /// Keep the objects of these resource instances, by removing them from the state or moving them
    /// to their new addresses.
    Keep(Vec<RowRef>),
    /// Remove objects from the state of `from` without destroying them, and import them into `to`.
    FinishMove { from: StackId, to: StackId },
    /// Replace the resource with a data source, and remove it from the state without destroying the
    /// object.
    Read,
    /// State-changing fixes are withheld, because the finding may not result from the user's own
    /// edit.
    Unproven,
}
