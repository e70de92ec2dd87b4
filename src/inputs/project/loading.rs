//! Lists and reads a workspace's files, and reloads them when they change.
//!
//! Loading starts by walking the directory tree (`walk`) and classifying what it finds (`disk`).
//! `reload` then fills the `Workspace` and keeps it in sync with the disk, using `load` to parse
//! each configuration or state file.

pub(crate) mod disk;
pub(super) mod downloaded_modules;
pub(super) mod file_patterns;
mod first_states;
mod inventory_headers;
pub(crate) mod layout;
pub(crate) mod load;
pub(crate) mod manifest;
pub(super) mod missing_content;
pub(super) mod overlay;
pub(super) mod paths;
pub(super) mod pending_changes;
pub(super) mod progress;
mod provider_files;
pub(crate) mod reload;
pub(super) mod repositories;
pub(super) mod schemas;
pub(super) mod state_cache;
mod state_links;
pub(super) mod units;
pub(super) mod unread;
pub(crate) mod walk;
pub(super) mod workspace_file;
