//! The stacks that stop using an object in the same change that destroys it.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_claims::{AffectedConsumer, RowRef};
use gantrycd_inputs::project::StackId;

#[derive(Clone, Default)]
pub(crate) struct Retirements {
    pub(crate) stacks: BTreeSet<(StackId, StackId)>,
    /// The applied resources that have needed each destroyed object.
    pub(crate) users: BTreeMap<RowRef, Vec<AffectedConsumer>>,
}
