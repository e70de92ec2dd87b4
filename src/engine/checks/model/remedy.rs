//! The way out of a finding, if that changes a state, as a `removed`, `moved` or `import` block
//! does. Only `remedies` builds these values.

use gantrycd_claims::RowRef;
use gantrycd_inputs::project::StackId;
use serde::{Deserialize, Serialize};

#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Remedy {
    /// No fix of the finding changes a state.
    #[default]
    Plain,
    /// The stacks of these rows forget their objects, or move them to their new addresses.
    Keep(Vec<RowRef>),
    /// One stack forgets objects, and the other imports them.
    FinishMove { from: StackId, to: StackId },
    /// The resource becomes a data source, and its stack forgets the object.
    Read,
    /// These fixes are withheld, because the finding may not come from the user's own edit.
    Unproven,
}
