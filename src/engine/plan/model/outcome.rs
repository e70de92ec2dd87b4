//! The change of a resource, with the configuration behind it.
//!
//! With it, an explanation can show the `tags` and `default_tags` that lead to the next identity.

use gantrycd_identity::StateRow;

use super::change::{Action, Change, IdentityAfter};
use super::configs::ResourceConfig;
use super::reason::PlanReason;
use super::uncertainty::Uncertainty;

#[derive(Debug)]
pub struct PlannedOutcome {
    pub change: Change,
    /// See [`RowExtras::uncertainty`](super::row_extras::RowExtras::uncertainty).
    pub(crate) uncertainty: Option<Uncertainty>,
    /// The configuration of the resource, if it was needed.
    pub config: Option<ResourceConfig>,
    /// The row with its planned tags, if these decide its identity. Only an explanation has it if
    /// the tags stay.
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

    /// An outcome whose action is unknown. Without proof of a change, the recorded identity counts.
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
            change,
            config: None,
            planned_row: None,
        }
    }
}
