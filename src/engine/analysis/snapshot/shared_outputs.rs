//! Holds what a snapshot knows about outputs that one stack reads from another's state, for example
//! through `terraform_remote_state`. The output checks use this data to decide whether changing or
//! removing an output breaks a downstream stack.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_inputs::project::{ReadableStates, StackId, StateAddress};
use gantrycd_plan::ReadVerdicts;

/// The states whose outputs can be read within a snapshot, plus data for checking their consumers.
#[derive(Clone, Default)]
pub(crate) struct SharedOutputs {
    pub(crate) states: ReadableStates,

    /// The reads to check because either the consumer or the state's owner was edited since the
    /// base revision. Empty if there is no base revision.
    pub(crate) reviewed: Arc<ReviewedReads>,
    /// Caches the result of evaluating each downstream stack against its upstream stacks' next
    /// outputs. The result is needed once for every state that the stack reads.
    pub(crate) verdicts: Arc<DashMap<StackId, Arc<ReadVerdicts>>>,
}

/// Maps a state address to the downstream stacks whose reads of that state need checking.
pub(crate) type ReviewedReads = BTreeMap<StateAddress, BTreeSet<StackId>>;
