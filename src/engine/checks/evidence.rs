//! Who suffers from a finding, how certain is that, and which text causes it?
//!
//! For a replaced VPC, that can be the data source of another stack, the age of that stack's state,
//! and the line of a `.tfvars` file with the new range.

pub(crate) mod anchors;
pub(crate) mod calls;
pub(crate) mod candidates;
pub(crate) mod conflict;
mod impact;
pub(crate) mod new_edits;
pub(crate) mod outdated_copies;
pub(crate) mod sides;
pub(crate) mod sites;
pub(crate) mod state_age;
