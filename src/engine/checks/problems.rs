//! Shows all harm of one edit as one problem, at that edit.
//!
//! Each check reports its own findings at their resources. Baselines, fingerprints and the formats for
//! programs keep these. People read [`Problem`]s:
//!
//! ```text
//! finding ─► impact, sites, calls, new_edits ─► places ─► sides ─► problem ─► story
//! ```

mod calls;
mod effects;
mod impact;
mod joined;
mod new_edits;
mod places;
mod problem;
mod sides;
mod sites;
mod story;

pub use calls::locate_claim;
pub(super) use calls::{CallSite, find_unread_call};
pub(super) use impact::Impact;
pub(super) use new_edits::place_at_edits;
pub use places::choose_causes;
pub(super) use places::{Place, locate_line};
pub use problem::{Medium, Problem};
pub use sides::{FindingGroup, group_by_key};
pub(super) use sites::{CauseSite, ChangingParty};
