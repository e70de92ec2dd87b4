//! Shows all harm of one edit as one finding, at that edit.
//!
//! Each check reports its own findings at their resources. Baselines, fingerprints and the formats for
//! programs keep these. For people, the findings with one cause become a **story**:
//!
//! ```text
//! finding ─► impact, sites ─┬─► editors: joined ──┬─► story
//!                           └─► reports: chosen ──┘
//! ```

mod calls;
mod chosen;
mod effects;
mod impact;
mod joined;
mod sites;
mod story;

pub use calls::locate_claim;
pub(super) use calls::{CallSite, find_unread_call};
pub(super) use chosen::Cause;
pub use chosen::{choose_causes, tell_at_cause};
pub(super) use impact::Impact;
pub use joined::{OutputBlockKey, group_by_key, join_findings, joined_harms};
pub(super) use sites::{CauseSite, ChangingParty};
