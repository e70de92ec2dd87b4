//! The planner's full result for one resource instance: the predicted `Change`, together with the
//! evaluated configuration it was derived from.
//!
//! Keeping the configuration lets an explanation show which `tags` and `default_tags` determine the
//! resource's identity after the next apply.

use gantrycd_identity::{Identity, StateRow};

use super::change::{Action, Change, IdentityAfter};
use super::configs::ResourceConfig;
use super::reason::PlanReason;
use super::uncertainty::Uncertainty;

#[derive(Debug)]
pub struct PlannedOutcome {
    pub change: Change,
    /// See [`RowExtras::uncertainty`](super::row_extras::RowExtras::uncertainty).
    pub(crate) uncertainty: Option<Uncertainty>,
    /// See [`RowExtras::untagged_claim`](super::row_extras::RowExtras::untagged_claim).
    pub(crate) untagged_claim: Option<Box<Identity>>,
    /// The resource's evaluated tags, if the prediction needed them.
    pub config: Option<ResourceConfig>,
    /// The resource instance as it will appear in the state, if its tags determine its identity.
    /// When the tags don't change, this is only filled in for explanations.
    pub planned_row: Option<Box<StateRow>>,
}

impl PlannedOutcome {
    pub(crate) fn new(action: Action, identity_after: IdentityAfter, reason: PlanReason) -> Self {
        Change::predicted(action, identity_after, reason).into()
    }

    pub(crate) fn kept(reason: PlanReason) -> Self {
        Self::new(Action::Keep, IdentityAfter::Unchanged, reason)
    }

    pub(crate) fn destroyed(reason: PlanReason) -> Self {
        Self::new(Action::Destroy, IdentityAfter::Gone, reason)
    }

    /// An outcome whose action is unknown. With no proof of a change, the resource keeps the
    /// identity it has in the state.
    pub(crate) fn unknown(reason: PlanReason, uncertainty: Uncertainty) -> Self {
        Self {
            uncertainty: Some(uncertainty),
            ..Self::new(Action::Unknown, IdentityAfter::Unchanged, reason)
        }
    }
}

impl From<Change> for PlannedOutcome {
    fn from(change: Change) -> Self {
        Self {
            uncertainty: None,
            untagged_claim: None,
            change,
            config: None,
            planned_row: None,
        }
    }
}
