//! Who suffers from a finding, how certain is that, and which text causes it?

pub(crate) mod calls;
pub(crate) mod candidates;
pub(crate) mod conflict;
mod impact;
pub(crate) mod new_edits;
pub(crate) mod outdated_copies;
pub(crate) mod places;
pub(crate) mod sides;
pub(crate) mod sites;
pub(crate) mod state_age;
