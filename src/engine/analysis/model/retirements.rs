//! Records the stacks that stop using an object in the same change that destroys it.
//!
//! For example, a change deletes a topic in `events` and removes its ARN from an alarm in `app`.
//! The deployed alarm needs the topic until `app` is applied, so `app` should go first.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_claims::{AffectedConsumer, RowRef};
use gantrycd_inputs::project::StackId;

#[derive(Clone, Default)]
pub(crate) struct Retirements {
    /// Pairs of a stack that destroys an object and a stack that stops using it.
    pub(crate) stacks: BTreeSet<(StackId, StackId)>,
    /// For each destroyed object, the deployed resources that depended on it in the base revision.
    pub(crate) users: BTreeMap<RowRef, Vec<AffectedConsumer>>,
}
