//! Gathers the evidence behind a finding: who is affected, how certain that is, and which source
//! line causes it. The checks use this to choose a finding's location, severity and notes.
//!
//! For a VPC that is about to be replaced, the evidence might be a data source in another stack,
//! the age of that stack's state, and the `.tfvars` line that sets the new CIDR range.

pub(crate) mod acceptance;
pub(crate) mod anchors;
pub(crate) mod calls;
pub(crate) mod candidates;
pub(crate) mod certainty;
pub(crate) mod conflict;
pub(crate) mod defaults;
mod impact;
pub(crate) mod new_edits;
pub(crate) mod outdated_copies;
pub(crate) mod sides;
pub(crate) mod sites;
pub(crate) mod state_age;
