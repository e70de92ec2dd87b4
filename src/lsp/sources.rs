//! News from outside of the client. Each source owns its state, and sends changes to the session.

pub(crate) mod file_watcher;
pub(crate) mod git;
pub(crate) mod organization_index;
pub(crate) mod state_fetch;
