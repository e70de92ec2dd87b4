//! Background sources of changes that don't come from the editor: the file system, Git, Terraform
//! state backends, and the organization index (a shared database of the stacks in other
//! repositories).
//!
//! Each source manages its own state and records its updates in the session, where the analysis
//! picks them up just like edits.

pub(crate) mod file_watcher;
pub(crate) mod git;
pub(crate) mod organization_index;
pub(crate) mod state_fetch;
