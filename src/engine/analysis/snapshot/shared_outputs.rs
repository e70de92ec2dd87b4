//! What a snapshot knows about the outputs that its stacks read from each other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_inputs::project::{ReadableStates, StackId, StateAddress};
use gantrycd_plan::ReadVerdicts;

/// The outputs that the stacks of a snapshot read from each other.
#[derive(Clone, Default)]
pub(crate) struct SharedOutputs {
    pub(crate) states: ReadableStates,

    /// With an older revision: the readers of each state, if they or its owner are edited.
    pub(crate) reviewed: Arc<ReviewedReads>,
    /// Caches the evaluation of each reader, which the check of every state that it reads needs.
    pub(crate) verdicts: Arc<DashMap<StackId, Arc<ReadVerdicts>>>,
}

pub(crate) type ReviewedReads = BTreeMap<StateAddress, BTreeSet<StackId>>;
